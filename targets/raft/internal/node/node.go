// Package node runs a member of the built-in Raft as a process. It adds a write-ahead log, a TCP transport and an HTTP
// API to package core.
package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

// The planted bugs of the node. Package core has those of the protocol.
const (
	// ackBeforeFsync responds while the entry is still in the process's write buffer.
	ackBeforeFsync core.Bug = "ack-before-fsync"
	// ackBeforeCommit answers as soon as the leader has the entry in its own log.
	ackBeforeCommit core.Bug = "ack-before-commit"
	// casUnchecked does not compare before it sets.
	casUnchecked core.Bug = "cas-unchecked"
	// applyTwice applies a command again when it was proposed again.
	applyTwice core.Bug = "apply-twice"
	// termAndVoteApart persists a new term at once, but its vote only with the next record.
	termAndVoteApart core.Bug = "term-and-vote-apart"
	// skipFsync writes the log but never syncs it.
	skipFsync core.Bug = "skip-fsync"
	// namesNotSynced does not sync the directory after renaming a compacted log.
	namesNotSynced core.Bug = "names-not-synced"
	// renameNotSynced is like namesNotSynced for a preallocated log, where real file systems lose the rename.
	renameNotSynced core.Bug = "rename-not-synced"
	// flushLate writes the log to disk twenty times a second.
	flushLate core.Bug = "flush-late"
	// replayDropsLast loses the last log entry on restart.
	replayDropsLast core.Bug = "replay-drops-last"
	// tornRecordAccepted replays records of the log without verifying their checksums.
	tornRecordAccepted core.Bug = "torn-record-accepted"
	// resendAfterReconnect resends the last forwarded command on each new connection, as a new command.
	resendAfterReconnect core.Bug = "resend-after-reconnect"
	// compactForgetsVote starts a new log file without term and vote.
	compactForgetsVote core.Bug = "compact-forgets-vote"
	// snapshotBehind stores an older state than the snapshot's index claims.
	snapshotBehind core.Bug = "snapshot-behind-its-index"
	// snapshotLosesSessions leaves the clients' sessions out of snapshots.
	snapshotLosesSessions core.Bug = "snapshot-loses-sessions"
	// sessionsExpireEarly expires sessions while their commands may still be retried. sessionsExpireByClock expires
	// them by each node's local clock.
	sessionsExpireEarly   core.Bug = "sessions-expire-early"
	sessionsExpireByClock core.Bug = "sessions-expire-by-clock"
	// retryIsNew proposes a retried command as a new one.
	retryIsNew core.Bug = "retry-is-new"
	// answerAnySerial answers a pending command with the result of any command in its session.
	answerAnySerial core.Bug = "answer-any-serial"
	// When a leader steps down, ackOnStepDown reports success for its pending requests, and noOnStepDown reports
	// failure.
	ackOnStepDown core.Bug = "ack-on-step-down"
	noOnStepDown  core.Bug = "no-on-step-down"
	// ackOnForward answers once a command was forwarded to the leader.
	ackOnForward core.Bug = "ack-on-forward"
	// readBeforeApply serves a read before its index is applied.
	readBeforeApply core.Bug = "read-before-apply"
	// dirtyRead serves reads from entries that are not committed.
	dirtyRead core.Bug = "dirty-read"
	// casComparesEarly compares when a request arrives, but writes when it is applied.
	casComparesEarly core.Bug = "cas-compares-early"
	// readCache serves recently read keys from a local cache.
	readCache core.Bug = "read-cache"
)

// Config configures a node.
type Config struct {
	ID core.ID
	// Peers maps each slot in the cluster (see [core.ID.Place]) to its server's address. This node listens on its own.
	// The first incarnations of the slots are the initial members.
	Peers  map[core.ID]string
	Client string // where to listen for clients
	Dir    string // for the log and the snapshot

	Heartbeat, ElectionTimeout time.Duration // elections start after 1 to 2 times ElectionTimeout
	RequestTimeout             time.Duration // after this, a request is reported as indeterminate
	SnapshotEvery              uint64        // entries between snapshots
	SnapshotKeep               uint64        // entries kept in the log behind a snapshot
	SnapshotBytes              int           // the log size that triggers an early snapshot
	MaxEntries, MaxBytes       int           // per message
	PreVote, CheckQuorum       bool
	Seed                       uint64
	Vary                       bool // randomize the protocol's settings at each start
	Bugs                       core.Bugs
	Clock                      *clock.Clock // the protocol's clock; nil means the system clock
}

// DefaultConfig returns the Raft paper's timeouts (§9.3) and defaults for the other settings.
func DefaultConfig() Config {
	return Config{
		Heartbeat:       50 * time.Millisecond,
		ElectionTimeout: 150 * time.Millisecond,
		RequestTimeout:  2 * time.Second,
		SnapshotEvery:   5000,
		SnapshotKeep:    500,
		SnapshotBytes:   64 << 20,
		MaxEntries:      256,
		MaxBytes:        1 << 20,
		PreVote:         true,
		CheckQuorum:     true,
	}
}

// ticksPerHeartbeat is the resolution of a node's clock.
const ticksPerHeartbeat = 5

func (c *Config) tick() time.Duration { return c.Heartbeat / ticksPerHeartbeat }

func (c *Config) validate() error {
	switch {
	case c.Peers[c.ID.Place()] == "":
		return fmt.Errorf("node %v: its own address is not among the peers", c.ID)
	case c.Client == "":
		return errors.New("node: no address to listen on for clients")
	case c.Dir == "":
		return errors.New("node: no data directory")
	case c.tick() < time.Millisecond:
		return fmt.Errorf("node: heartbeat %v must be at least %v", c.Heartbeat, ticksPerHeartbeat*time.Millisecond)
	case c.ElectionTimeout <= c.Heartbeat:
		return fmt.Errorf("node: election timeout %v must be longer than the heartbeat %v", c.ElectionTimeout, c.Heartbeat)
	case c.RequestTimeout <= 0:
		return errors.New("node: the request timeout must be positive")
	case c.SnapshotEvery == 0:
		return errors.New("node: the number of entries between snapshots must be positive")
	case c.SnapshotBytes <= 0 || c.MaxBytes <= 0:
		return errors.New("node: the size limits of the log and of messages must be positive")
	}
	return nil
}

// A node is a running member. Only the goroutine in loop touches its state; others send it functions to call.
type node struct {
	cfg       Config
	log       *slog.Logger
	raft      *core.Raft
	wal       *wal
	store     *store
	snapshot  core.Snapshot // the latest stored snapshot
	transport *transport
	events    chan func()
	ctx       context.Context

	requests requests
	asked    []chan<- struct{} // snapshot requests, each closed once the snapshot is up to date
	polls    []chan<- Status   // status requests, answered once the state is persisted
	image    []byte            // a stale copy of the state, for the bug snapshotBehind
	cache    map[string]cached
	role     core.Role // as last logged
	term     uint64
	leader   core.ID
	vote     core.ID
}

// Run runs a node until ctx ends or its storage fails.
func Run(ctx context.Context, cfg Config, log *slog.Logger) (err error) {
	if cfg.Vary {
		if err := cfg.vary(); err != nil {
			return fmt.Errorf("vary: %w", err)
		}
	}
	if err := cfg.validate(); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	n := &node{
		cfg: cfg, log: log.With("node", cfg.ID.String()), store: newStore(),
		events: make(chan func(), 1024), ctx: ctx, requests: newRequests(),
	}
	n.store.bugs = cfg.Bugs
	n.requests.bugs = cfg.Bugs
	if err := n.open(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.wal.close()) }()

	var listen net.ListenConfig
	peers, err := listen.Listen(ctx, "tcp", cfg.Peers[cfg.ID.Place()])
	if err != nil {
		return fmt.Errorf("listen for peers: %w", err)
	}
	clients, err := listen.Listen(ctx, "tcp", cfg.Client)
	if err != nil {
		peers.Close()
		return fmt.Errorf("listen for clients: %w", err)
	}
	n.transport = newTransport(cfg.ID, cfg.Peers, n.receive, n.log)
	n.transport.resends = cfg.Bugs[resendAfterReconnect]
	api := &http.Server{Handler: n.handler(), ReadHeaderTimeout: 5 * time.Second}
	var running sync.WaitGroup
	running.Go(func() { n.transport.run(ctx, peers) })
	running.Go(func() { _ = api.Serve(clients) })
	n.log.Info("serving", "peer", cfg.Peers[cfg.ID.Place()], "client", cfg.Client, "bugs", cfg.Bugs.String(), "term",
		n.raft.Term, "settings", cfg.settings())

	err = n.loop()
	stop()
	api.Close()
	running.Wait()
	return err
}

// open reads the storage and builds the core and the state machine from it.
func (n *node) open() error {
	w, stored, err := openWAL(n.cfg.Dir, n.cfg.Bugs)
	if err != nil {
		return err
	}
	n.wal, n.snapshot = w, stored.Snapshot
	if err := n.store.restore(stored.Snapshot.Data); err != nil {
		return err
	}
	peers := slices.Collect(maps.Keys(n.cfg.Peers))
	n.raft, err = core.New(core.Config{
		ID: n.cfg.ID, Peers: peers, HeartbeatTicks: ticksPerHeartbeat,
		ElectionTicks: int(n.cfg.ElectionTimeout / n.cfg.tick()), MaxEntries: n.cfg.MaxEntries, MaxBytes: n.cfg.MaxBytes,
		PreVote: n.cfg.PreVote, CheckQuorum: n.cfg.CheckQuorum,
		Rand: rand.New(rand.NewPCG(n.cfg.Seed, uint64(n.cfg.ID))), Bugs: n.cfg.Bugs,
	}, stored, func() core.Snapshot { return n.snapshot })
	n.term, n.vote = stored.HardState.Term, stored.HardState.Vote // the previous process has already logged them
	return err
}

// loop owns the node's state.
func (n *node) loop() error {
	tick := n.cfg.Clock.NewTicker(n.cfg.tick())
	defer tick.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return nil
		case <-tick.C:
			tick.Ticked()
			n.raft.Tick()
			n.noteRole()
			n.resubmit()
		case f := <-n.events:
			f()
			n.noteRole()
			// Batch the queued events into one sync of the log.
			for len(n.events) > 0 {
				f = <-n.events
				f()
				n.noteRole()
			}
		}
		if err := n.process(); err != nil {
			n.log.Error("storage failed", "err", err)
			return err
		}
	}
}

// do schedules f on the loop. It reports false if the node is stopping.
func (n *node) do(f func()) bool {
	select {
	case n.events <- f:
		return true
	case <-n.ctx.Done():
		return false
	}
}

// receive handles a frame from a peer.
func (n *node) receive(kind byte, content []byte) {
	if kind == frameForward {
		n.do(func() { n.raft.Propose(content) })
		return
	}
	m, err := decodeMessage(content)
	if err != nil {
		n.log.Warn("message refused", "err", err)
		return
	}
	n.do(func() { n.raft.Step(m) })
}

// process carries out the core's output in the required order: persist, send, apply.
func (n *node) process() error {
	for {
		rd := n.raft.Ready()
		if rd.Empty() {
			for _, poll := range n.polls {
				poll <- n.status()
			}
			n.polls = nil
			return nil
		}
		if rd.Snapshot != nil {
			if err := n.install(*rd.Snapshot); err != nil {
				return err
			}
		}
		if err := n.wal.save(rd.HardState, rd.Entries); err != nil {
			return fmt.Errorf("write-ahead log: %w", err)
		}
		for _, m := range rd.Messages {
			if m.Type == core.Install {
				n.log.Info("sends snapshot", "index", m.Snapshot.Index, "to", m.To.String())
			}
			n.transport.send(m.To, frameMessage, encodeMessage(m))
		}
		for _, e := range rd.Committed {
			n.apply(e)
		}
		for _, r := range rd.Reads {
			n.requests.confirmRead(r)
		}
		n.requests.serveReads(n.store.Applied, n.found)
		if n.cfg.Bugs[snapshotBehind] && n.image == nil && n.store.Applied >= n.snapshot.Index+n.cfg.SnapshotEvery/2 {
			n.image, _ = n.store.snapshot()
		}
		heavy := n.raft.LogBytes() > n.cfg.SnapshotBytes && n.store.Applied > n.snapshot.Index
		asked := len(n.asked) > 0 && n.store.Applied > n.snapshot.Index
		if heavy || asked || n.store.Applied >= n.snapshot.Index+n.cfg.SnapshotEvery {
			if err := n.takeSnapshot(); err != nil {
				return err
			}
		}
		for _, taken := range n.asked {
			close(taken)
		}
		n.asked = nil
	}
}

// apply applies a committed entry and answers its client, if that is waiting at this node.
func (n *node) apply(e core.Entry) {
	if e.Members != nil {
		n.log.Info("members changed", "index", e.Index, "members", e.Members.String())
	}
	if len(e.Data) == 0 {
		n.store.Applied = e.Index
		return
	}
	var c command
	if err := json.Unmarshal(e.Data, &c); err != nil {
		n.log.Error("entry skipped: invalid command", "index", e.Index, "err", err)
		n.store.Applied = e.Index
		return
	}
	out, at := n.store.apply(e.Index, c, n.cfg.Bugs[casUnchecked])
	n.requests.answer(c, at, out)
}

// install replaces all state by a snapshot from the leader.
func (n *node) install(s core.Snapshot) error {
	if err := n.wal.compact(s, n.raft.HardState, nil); err != nil {
		return err
	}
	n.snapshot = s
	n.log.Info("installed snapshot", "index", s.Index, "term", s.Term)
	return n.store.restore(s.Data)
}

// takeSnapshot stores the applied state and drops the log before it.
func (n *node) takeSnapshot() error {
	data, err := n.store.snapshot()
	if err != nil {
		return fmt.Errorf("snapshot: %w", err)
	}
	if n.image != nil {
		data, n.image = n.image, nil
	}
	s, ok := n.raft.Snapshot(n.store.Applied, data)
	if !ok {
		return nil // only a planted bug truncates applied entries
	}
	var after []core.Entry
	for i := s.Index + 1; i <= n.raft.Status().LastIndex; i++ {
		e, _ := n.raft.Entry(i)
		after = append(after, e)
	}
	if err := n.wal.compact(s, n.raft.HardState, after); err != nil {
		return err
	}
	n.snapshot = s
	n.raft.Compact(s, n.cfg.SnapshotKeep, n.cfg.SnapshotBytes/2)
	n.log.Info("took snapshot", "index", s.Index, "bytes", len(data))
	return nil
}

// noteRole logs each change of role, term or leader. The harness parses "became leader" to check election safety.
func (n *node) noteRole() {
	s := n.raft.Status()
	if s.Vote != core.None && s.Vote != s.ID && (s.Vote != n.vote || s.Term != n.term) {
		n.log.Info("voted", "term", s.Term, "for", s.Vote.String(), "last_index", s.LastIndex, "last_term", s.LastTerm)
	}
	n.vote = s.Vote
	if s.Role == n.role && s.Term == n.term && s.Leader == n.leader {
		return
	}
	if n.role == core.Leader && s.Role != core.Leader {
		n.requests.leadershipLost(n.term)
	}
	n.role, n.term, n.leader = s.Role, s.Term, s.Leader
	attrs := []any{"term", s.Term, "last_index", s.LastIndex, "last_term", s.LastTerm}
	if s.Leader != core.None {
		attrs = append(attrs, "leader", s.Leader.String())
	}
	n.log.Info("became "+s.Role.String(), attrs...)
}

// cached is an entry in the cache of the bug readCache.
type cached struct {
	value *string
	at    time.Time
}

const cacheLife = 50 * time.Millisecond

// found evaluates a read against this node's state.
func (n *node) found(r *readRequest) *string {
	if r.txn == nil {
		return n.get(r.key)
	}
	done, _ := n.store.transact(r.txn)
	return &done
}

// get returns the value of a key in this node's state.
func (n *node) get(key string) *string {
	value := n.store.get(key)
	if n.cfg.Bugs[dirtyRead] {
		for i := n.store.Applied + 1; i <= n.raft.Status().LastIndex; i++ {
			var c command
			if e, ok := n.raft.Entry(i); ok && json.Unmarshal(e.Data, &c) == nil && c.Key == key && c.Op == opPut {
				value = &c.Value
			}
		}
	}
	if n.cfg.Bugs[readCache] {
		if n.cache == nil {
			n.cache = map[string]cached{}
		}
		n.cache[key] = cached{value, time.Now()}
	}
	return value
}
