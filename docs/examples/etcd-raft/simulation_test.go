package main

import (
	cryptorand "crypto/rand"
	"encoding/binary"
	"io"
	"log"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/sunder-dev/sunder/targets/raft/sim"
)

// server adapts a raft.RawNode to sunder's simulation of disks, networks and crashes.
type server struct {
	*raft.RawNode
	disk      *simulated
	pending   *raft.Ready // returned by Ready, and not yet advanced
	forgetful bool        // planted bug: term and vote are not persisted
}

// simulated is a server's log storage and initial voters.
type simulated struct {
	*raft.MemoryStorage
	voters *raftpb.ConfState
}

func (d *simulated) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hard, _, err := d.MemoryStorage.InitialState()
	return hard, d.voters, err
}

// newServer starts a server from its persisted state.
func newServer(b sim.Boot, forgetful bool) (sim.Server, error) {
	d := &simulated{MemoryStorage: raft.NewMemoryStorage(), voters: &raftpb.ConfState{}}
	for _, peer := range b.Peers {
		d.voters.Voters = append(d.voters.Voters, uint64(peer))
	}
	snapshot := b.Stored.Snapshot
	if snapshot.Index > 0 {
		at := &raftpb.SnapshotMetadata{Index: &snapshot.Index, Term: &snapshot.Term, ConfState: d.voters}
		if err := d.ApplySnapshot(&raftpb.Snapshot{Data: snapshot.Data, Metadata: at}); err != nil {
			return nil, err
		}
	}
	if hard := b.Stored.HardState; hard.Term > 0 {
		state := &raftpb.HardState{Term: &hard.Term, Vote: new(uint64(hard.Vote)), Commit: &snapshot.Index}
		if err := d.SetHardState(state); err != nil {
			return nil, err
		}
	}
	var entries []*raftpb.Entry
	for _, e := range b.Stored.Entries {
		entries = append(entries, &raftpb.Entry{Index: &e.Index, Term: &e.Term, Data: e.Data})
	}
	if err := d.Append(entries); err != nil {
		return nil, err
	}
	node, err := raft.NewRawNode(&raft.Config{
		ID: uint64(b.ID), Storage: d, Applied: snapshot.Index, ElectionTick: b.ElectionTicks, HeartbeatTick: b.HeartbeatTicks,
		MaxSizePerMsg: 200, MaxInflightMsgs: 8, PreVote: b.PreVote, CheckQuorum: b.CheckQuorum,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	return &server{RawNode: node, disk: d, forgetful: forgetful}, err
}

// settle tells Raft that the pending Ready has been processed.
func (s *server) settle() {
	if s.pending != nil {
		s.Advance(*s.pending)
		s.pending = nil
	}
}

func (s *server) Tick() {
	s.settle()
	s.RawNode.Tick()
}

func (s *server) Step(m sim.Message) {
	s.settle()
	_ = s.RawNode.Step(m.Body.(*raftpb.Message)) // a rejected message counts as lost
}

func (s *server) Propose(data []byte) {
	s.settle()
	if s.BasicStatus().RaftState == raft.StateLeader {
		_ = s.RawNode.Propose(data) // proposals may be dropped
	}
}

func (s *server) Read(id uint64) {
	s.settle()
	s.ReadIndex(binary.BigEndian.AppendUint64(nil, id))
}

func (s *server) Status() sim.Status {
	b := s.BasicStatus()
	return sim.Status{Leads: b.RaftState == raft.StateLeader, Term: b.GetTerm(), Committed: b.GetCommit()}
}

func (s *server) Ready() (out sim.Ready) {
	s.settle()
	if !s.HasReady() {
		return out
	}
	rd := s.RawNode.Ready()
	s.pending = &rd
	if !raft.IsEmptyHardState(rd.HardState) {
		if vote := sim.ID(rd.GetVote()); !s.forgetful {
			out.HardState = &sim.HardState{Term: rd.GetTerm(), Vote: vote}
		}
		must(s.disk.SetHardState(rd.HardState))
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		at := rd.Snapshot.Metadata
		out.Snapshot = &sim.Snapshot{Index: at.GetIndex(), Term: at.GetTerm(), Data: rd.Snapshot.Data}
		must(s.disk.ApplySnapshot(rd.Snapshot))
	}
	out.Entries, out.Committed = entriesOf(rd.Entries), entriesOf(rd.CommittedEntries)
	must(s.disk.Append(rd.Entries))
	for _, m := range rd.Messages {
		out.Messages = append(out.Messages, sim.Message{From: sim.ID(m.GetFrom()), To: sim.ID(m.GetTo()), Body: m})
		if m.GetType() == raftpb.MsgSnap { // the follower's next response shows whether it arrived
			s.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
		}
	}
	for _, r := range rd.ReadStates {
		out.Reads = append(out.Reads, sim.ReadState{ID: binary.BigEndian.Uint64(r.RequestCtx), Index: r.Index})
	}
	return out
}

// Snapshot implements sim.Compacter.
func (s *server) Snapshot(index uint64, data []byte) (out sim.Snapshot, held bool) {
	s.settle()
	made, err := s.disk.CreateSnapshot(index, s.disk.voters, data)
	if err != nil {
		return out, false // a later snapshot exists
	}
	return sim.Snapshot{Index: index, Term: made.Metadata.GetTerm(), Data: data}, true
}

// Compact implements sim.Compacter.
func (s *server) Compact(snapshot sim.Snapshot, keep uint64, _ int) {
	first, err := s.disk.FirstIndex()
	must(err)
	if snapshot.Index >= first+keep {
		must(s.disk.Compact(snapshot.Index - keep))
	}
}

func entriesOf(all []*raftpb.Entry) (out []sim.Entry) {
	for _, e := range all {
		out = append(out, sim.Entry{Index: e.GetIndex(), Term: e.GetTerm(), Data: e.Data})
	}
	return out
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// simulation returns the options for three such servers. Raft takes its election timeouts from crypto/rand, so that is
// replaced by a seeded generator to make runs repeatable.
func simulation(forgetful bool) sim.Options {
	return sim.Options{Nodes: 3, New: func(seed uint64) func(sim.Boot) (sim.Server, error) {
		var key [32]byte
		binary.BigEndian.PutUint64(key[:], seed)
		cryptorand.Reader = rand.NewChaCha8(key)
		return func(b sim.Boot) (sim.Server, error) { return newServer(b, forgetful) }
	}}
}

// keepRandomness restores crypto/rand.Reader when the test ends.
func keepRandomness(t *testing.T) {
	before := cryptorand.Reader
	t.Cleanup(func() { cryptorand.Reader = before })
}

// Raft's five safety properties hold under message loss and crashes.
func TestThePropertiesHold(t *testing.T) {
	keepRandomness(t)
	if v := sim.Search(t.Context(), 200, simulation(false)); v != nil {
		t.Fatal(v)
	}
}

// The simulation catches a store that does not persist its votes, which elects two leaders in one term.
func TestForgottenVotesAreFound(t *testing.T) {
	keepRandomness(t)
	v := sim.Search(t.Context(), 500, simulation(true))
	require.NotNil(t, v)
	t.Log(v)
	require.Equal(t, *v, *sim.Search(t.Context(), v.Seed, simulation(true)), "a seed replays")
}
