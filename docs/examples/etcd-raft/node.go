package main

import (
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// A node is one member. Only the goroutine in run touches its state.
type node struct {
	id       uint64
	raft     *raft.RawNode
	disk     *disk
	wire     *wire
	requests chan request
	status   atomic.Pointer[raft.Status]

	state   store
	voters  *raftpb.ConfState
	applied uint64
	calls   uint64             // the number of requests so far
	changes map[string]request // writes waiting for their entry, by ID
	reads   map[string]request // reads waiting for their read index, by ID
	ready   []read             // reads waiting until their index is applied
}

// A request is a change, a transfer of the leadership, a snapshot, or else a read of a key.
type request struct {
	change     *command
	transferTo uint64
	snapshot   bool
	key        string
	local      bool
	done       chan outcome
	since      time.Time
}

type outcome struct {
	result
	dropped bool // the request did not and never will take effect
}

type read struct {
	request
	index uint64
}

// start restores a node and runs it in the background.
func start(id uint64, peers map[uint64]string, dir string) (*node, error) {
	d, err := open(dir, slices.Collect(maps.Keys(peers)))
	if err != nil {
		return nil, err
	}
	n := &node{
		id: id, disk: d, requests: make(chan request, 64),
		changes: map[string]request{}, reads: map[string]request{},
	}
	n.raft, err = raft.NewRawNode(&raft.Config{
		ID: id, Storage: d, ElectionTick: 6, HeartbeatTick: 1, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256,
		PreVote: true, CheckQuorum: true, StepDownOnRemoval: true,
		Logger: &raft.DefaultLogger{Logger: log.Default()}, // it logs the elections
	})
	if err != nil {
		return nil, err
	}
	if err := n.restore(); err != nil {
		return nil, err
	}
	if n.wire, err = listen(id, peers); err != nil {
		return nil, err
	}
	n.publishStatus()
	go n.run()
	return n, nil
}

func (n *node) run() {
	tick := time.NewTicker(50 * time.Millisecond)
	for {
		select {
		case <-tick.C:
			n.raft.Tick()
			n.forget()
		case m := <-n.wire.received:
			_ = n.raft.Step(m) // a rejected message counts as lost
		case to := <-n.wire.snapshots:
			// The leader waits until a snapshot is reported. If this one was lost, the follower's next reply shows it.
			n.raft.ReportSnapshot(to, raft.SnapshotFinish)
		case r := <-n.requests:
			if err := n.begin(r); err != nil {
				log.Fatal(err)
			}
		}
		for n.raft.HasReady() {
			if err := n.process(n.raft.Ready()); err != nil {
				log.Fatal(err) // never acknowledge what could not be stored
			}
		}
	}
}

// begin starts a request.
func (n *node) begin(r request) error {
	n.calls++
	r.since = time.Now()
	id := fmt.Sprint(n.id, "-", r.since.UnixNano(), "-", n.calls) // unique, even across restarts
	switch {
	case r.snapshot:
		if err := n.snapshot(); err != nil {
			return err
		}
		r.done <- outcome{result: result{Done: true}}
	case r.transferTo != raft.None:
		n.raft.TransferLeader(r.transferTo) // the status shows whether it succeeds
		r.done <- outcome{result: result{Done: true}}
	case r.local:
		r.done <- outcome{result: n.state.get(r.key)}
	case r.change == nil:
		n.reads[id] = r
		n.raft.ReadIndex([]byte(id))
	default:
		r.change.ID = id
		if err := n.propose(*r.change); err != nil {
			r.done <- outcome{dropped: true}
			return nil
		}
		n.changes[id] = r
	}
	return nil
}

// propose appends a command to the log, or sends it to the leader. An error means that it did neither.
func (n *node) propose(c command) error {
	data, err := json.Marshal(c)
	if err != nil {
		return err
	}
	var kind raftpb.ConfChangeType
	switch c.Op {
	case "add":
		kind = raftpb.ConfChangeAddNode
	case "remove":
		kind = raftpb.ConfChangeRemoveNode
	default:
		return n.raft.Propose(data)
	}
	return n.raft.ProposeConfChange(&raftpb.ConfChange{Type: &kind, NodeId: &c.Member, Context: data})
}

// process handles a Ready in the required order: store, send, apply.
func (n *node) process(rd raft.Ready) error {
	if err := n.disk.save(record{rd.HardState, rd.Entries, rd.Snapshot}, rd.MustSync); err != nil {
		return err
	}
	n.wire.send(rd.Messages)
	if !raft.IsEmptySnap(rd.Snapshot) {
		if err := n.restore(); err != nil {
			return err
		}
	}
	for _, e := range rd.CommittedEntries {
		if err := n.apply(e); err != nil {
			return err
		}
	}
	for _, s := range rd.ReadStates {
		if r, ok := n.reads[string(s.RequestCtx)]; ok {
			delete(n.reads, string(s.RequestCtx))
			n.ready = append(n.ready, read{r, s.Index})
		}
	}
	n.answerReads()
	n.raft.Advance(rd)
	n.publishStatus()
	if n.applied < n.disk.kept+snapshotEvery {
		return nil
	}
	return n.snapshot()
}

func (n *node) snapshot() error { return n.disk.compact(n.applied, n.voters, n.state) }

// restore loads the state from the stored snapshot.
func (n *node) restore() error {
	s, err := n.disk.Snapshot()
	if err != nil {
		return err
	}
	n.state = store{Values: map[string]string{}, Removed: map[uint64]bool{}}
	n.voters = s.Metadata.ConfState
	n.applied = s.Metadata.GetIndex()
	if len(s.Data) == 0 {
		return nil // the initial snapshot
	}
	return json.Unmarshal(s.Data, &n.state)
}

func (n *node) apply(e *raftpb.Entry) error {
	n.applied = e.GetIndex()
	if len(e.Data) == 0 {
		return nil // a new leader's no-op
	}
	data := e.Data
	var change raftpb.ConfChange
	if e.GetType() == raftpb.EntryConfChange {
		if err := proto.Unmarshal(e.Data, &change); err != nil {
			return fmt.Errorf("entry %d: %w", e.GetIndex(), err)
		}
		data = change.Context
	}
	var c command
	if err := json.Unmarshal(data, &c); err != nil {
		return fmt.Errorf("entry %d: %w", e.GetIndex(), err)
	}

	var out result
	if isLastVoter := slices.Equal(n.voters.Voters, []uint64{c.Member}); c.Op != "remove" || !isLastVoter {
		out = n.state.apply(c)
	}
	if e.GetType() == raftpb.EntryConfChange && out.Done {
		n.voters = n.raft.ApplyConfChange(&change) // a repeated change has no effect
		if err := n.snapshot(); err != nil {       // a new member refuses a snapshot that does not list it
			return err
		}
	}
	if r, ok := n.changes[c.ID]; ok {
		delete(n.changes, c.ID)
		r.done <- outcome{result: out}
	}
	return nil
}

// answerReads answers the reads whose read index is applied.
func (n *node) answerReads() {
	waiting := n.ready[:0]
	for _, r := range n.ready {
		if r.index > n.applied {
			waiting = append(waiting, r)
			continue
		}
		r.done <- outcome{result: n.state.get(r.key)}
	}
	n.ready = waiting
}

// forget drops the requests that have timed out.
func (n *node) forget() {
	for _, all := range []map[string]request{n.changes, n.reads} {
		for id, r := range all {
			if time.Since(r.since) > requestTimeout {
				delete(all, id)
			}
		}
	}
}

// publishStatus updates the response to /status.
func (n *node) publishStatus() {
	n.status.Store(&raft.Status{BasicStatus: n.raft.BasicStatus()})
}
