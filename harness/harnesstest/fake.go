// Package harnesstest provides a fake cluster in memory, which is both a target and a fleet. It is meant for tests of
// workloads, faults and the harness: they need no processes and, in a testing/synctest bubble, no real time.
package harnesstest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Mistakes are bugs that can be planted in a fake cluster. The zero value has none.
type Mistakes struct {
	StaleReads  bool // reads return the value before the last one
	LoseWrites  bool // every tenth write is acknowledged and forgotten
	StuckWrites bool // writes fail from the 500th on, but reads do not
	LoseWakeups bool // blocked clients are not woken by changes
	TwoLeaders  bool // every node claims every term
	BlindCuts   bool // cutting a link does nothing
	LeakyCuts   bool // some traffic passes cut links
	NoCounters  bool // traffic counters cannot be read
	NewCounters bool // the counters of a cut link are reset at the second read
	Inert       bool // no fault has any effect
	NeverPauses bool // pausing a node fails with [node.ErrNoEffect]
	NeverSyncs  bool // a slow disk has no effect
	Meddled     bool // the fleet reports outside interference
	StuckHeals  bool // healing a link fails
	NoRecovery  bool // a node that was killed never answers again
	KeepsOut    bool // adding a member fails
	LaunchFails bool
	Exits       bool // n1 exits after a second
	NeverServes bool // no node ever leads
	SilentAgain bool // restarted nodes do not log that they serve
	Diverged    bool // the last node's state has another hash
	// MissedPauses: pausing a node succeeds, but it still serves.
	MissedPauses bool
	// NoRestart: a node that was killed exits at every later start.
	NoRestart bool
	// TurnedAway is how many times a joining node exits at once.
	TurnedAway int
	// WrongVersion: nodes that are restarted with another version report v1.
	WrongVersion bool
	// DivergedAt is the first revision at which the last node's state has another hash, or 0. A snapshot repairs it at
	// revision HealedAt.
	DivergedAt, HealedAt uint64
	// Stalls is the number of initial latency probes that measure an extra second, as on a stalled machine.
	Stalls int
	// SlowProbes is how long a latency probe takes to return.
	SlowProbes time.Duration
	// SlowToElect is how long there is no leader after a link was healed.
	SlowToElect time.Duration
}

// Fake is a cluster in memory. Its nodes share one map. A node serves if it can reach a majority, and the first such
// node leads.
type Fake struct {
	Mistakes Mistakes
	// Claims makes leaders log their terms.
	Claims bool
	// Announcing makes nodes log that they serve, a second after their start.
	Announcing bool

	mu      sync.Mutex
	names   []string
	nodes   map[string]*fakeNode
	cut     map[node.Link]bool
	state   map[node.Link]node.Impairment
	dropped map[node.Link]uint64
	held    map[node.Link]uint64
	passed  map[node.Link]uint64
	values  map[string][]string // all values of a key, the oldest first
	alarms  map[uint64]bool
	writes  int
	term    uint64
	leader  string
	calm    time.Time // there is no leader before this time
	Closed  bool

	beside   []string
	outside  map[string]string // removed or learner, for nodes that are not members
	launched []node.Spec
	restored []string // nodes whose files were restored
}

var _ interface {
	target.ClaimParser
	target.DirectCaller
	target.Hasher
	target.MembershipChanger
	target.Operator
	target.PastHasher
	target.QuotaAlarmer
	target.ReadinessParser
	target.StatusReporter
	target.VersionReporter
	node.CompanionPlanner
	node.Inspector
	node.LatencyMeter
	node.Shaper
	target.BallastStorer
} = (*Fake)(nil)

// New returns a fake cluster with the given mistakes.
func New(m Mistakes) *Fake {
	return &Fake{
		Mistakes: m,
		Claims:   true,
		nodes:    map[string]*fakeNode{},
		cut:      map[node.Link]bool{},
		state:    map[node.Link]node.Impairment{},
		dropped:  map[node.Link]uint64{},
		held:     map[node.Link]uint64{},
		passed:   map[node.Link]uint64{},
		values:   map[string][]string{},
		alarms:   map[uint64]bool{},
		outside:  map[string]string{},
	}
}

// Ports implements [target.Target].
func (f *Fake) Ports() []string { return []string{"peer", "client"} }

// Spec implements [target.Target].
func (f *Fake) Spec(p node.Placement) node.Spec {
	s := node.Spec{Name: p.Node, Env: []string{p.Version}}
	if p.Joins {
		s.Command = []string{"joins"}
	}
	return s
}

// Plan implements [node.Fleet].
func (f *Fake) Plan(_ context.Context, nodes, _ []string) error {
	f.names = slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(f.beside, n) })
	return nil
}

// PlanBeside implements [node.CompanionPlanner].
func (f *Fake) PlanBeside(companions []string) { f.beside = companions }

// Print writes a line to the output of a node or a companion.
func (f *Fake) Print(node, line string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fmt.Fprintln(f.nodes[node].log, line)
}

// Placement implements [node.Fleet].
func (f *Fake) Placement(nodeName string) node.Placement {
	p := node.Placement{Node: nodeName, DataDir: "/" + nodeName}
	for _, name := range slices.Concat(f.names, f.beside) {
		p.Members = append(p.Members, node.Member{Name: name, Addr: map[string]string{
			"peer": name + ":peer", "client": name + ":client",
		}})
	}
	return p
}

// Launch implements [node.Fleet].
func (f *Fake) Launch(_ context.Context, s node.Spec, log io.Writer) (node.Node, error) {
	if f.Mistakes.LaunchFails {
		return nil, errors.New("out of paper")
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Closed {
		return nil, errors.New("the fleet is closed")
	}
	n := &fakeNode{fake: f, name: s.Name, log: log, exited: make(chan struct{})}
	f.nodes[s.Name] = n
	if f.Mistakes.Exits && s.Name == "n1" {
		exited := n.exited
		time.AfterFunc(time.Second, func() {
			f.mu.Lock()
			defer f.mu.Unlock()
			if !n.killed {
				n.killed = true
				close(exited)
			}
		})
	}
	n.announce()
	return n, nil
}

// Shape implements [node.Shaper].
func (f *Fake) Shape(_ context.Context, links map[node.Link]node.Impairment) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Mistakes.Inert {
		return nil
	}
	for l, i := range links {
		if !i.Drop && !i.Hold && f.Mistakes.StuckHeals {
			return errors.New("the scissors are stuck")
		}
		if i == (node.Impairment{}) && f.Mistakes.SlowToElect > 0 {
			f.calm = time.Now().Add(f.Mistakes.SlowToElect)
		}
		f.cut[l] = (i.Drop || i.Hold || i.Loss > 0) && !f.Mistakes.BlindCuts
		f.state[l] = i
	}
	return nil
}

// Reopen lets a closed fleet launch nodes again, which a real fleet must refuse.
func (f *Fake) Reopen() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Closed = false
}

// Delays implements [node.LatencyMeter]. The latency of a link is exactly its injected delay.
func (f *Fake) Delays(_ context.Context, links []node.Link) (map[node.Link]time.Duration, error) {
	defer time.Sleep(f.Mistakes.SlowProbes)
	f.mu.Lock()
	defer f.mu.Unlock()
	durations := make(map[node.Link]time.Duration, len(links))
	stall := time.Duration(0)
	if f.Mistakes.Stalls > 0 {
		f.Mistakes.Stalls--
		stall = time.Second
	}
	for _, l := range links {
		if !f.state[l].Drop && !f.state[l].Hold {
			durations[l] = f.state[l].Delay + stall
		}
	}
	return durations, nil
}

// State returns the impairment of a link.
func (f *Fake) State(l node.Link) node.Impairment {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state[l]
}

// Wiped returns the killed nodes whose disks are empty.
func (f *Fake) Wiped() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.names), func(name string) bool {
		return !f.nodes[name].wiped || !f.nodes[name].killed
	})
}

// Restored returns the nodes whose damaged files were restored, in order.
func (f *Fake) Restored() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.restored
}

// Slow returns the nodes whose disks are slow, or fail, or have damaged files.
func (f *Fake) Slow() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.names), func(name string) bool {
		n := f.nodes[name]
		return !n.slow && !n.failing && !n.erred && !n.damaged
	})
}

// Bent returns the nodes whose clocks are skewed.
func (f *Fake) Bent() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.names), func(name string) bool { return !f.nodes[name].bent })
}

// Unplugged returns the nodes without a network.
func (f *Fake) Unplugged() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.names), func(name string) bool { return !f.nodes[name].unplugged })
}

// Cut reports whether a link is cut.
func (f *Fake) Cut(l node.Link) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.cut[l]
}

// Traffic implements [node.Shaper]: nodes that run send all the time.
func (f *Fake) Traffic(_ context.Context, links []node.Link) (map[node.Link]node.Traffic, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Mistakes.NoCounters {
		return nil, errors.New("the counters are gone")
	}
	seen := make(map[node.Link]node.Traffic, len(links))
	for _, l := range links {
		from, to := f.nodes[l.From], f.nodes[l.To]
		sends := l.From == history.Clients || from != nil && !from.killed && !from.paused && !from.unplugged
		if sends && (l.To == history.Clients || !to.unplugged) {
			switch i := f.state[l]; {
			case f.cut[l] && (i.Drop || i.Loss > 0):
				f.dropped[l]++
			case f.cut[l]:
				f.held[l]++
			}
			if !f.cut[l] || f.state[l].Loss > 0 && !f.state[l].Drop && !f.state[l].Hold {
				f.passed[l]++
			}
		}
		if f.cut[l] && f.Mistakes.LeakyCuts {
			f.passed[l]++
		}
		if f.cut[l] && f.Mistakes.NewCounters && f.dropped[l] > 1 {
			f.dropped[l] = 0
		}
		t := node.Traffic{Passed: f.passed[l], Dropped: f.dropped[l], Held: f.held[l]}
		for _, c := range []struct {
			count *uint64
			bad   bool
		}{
			{&t.Queued, f.state[l].Rate > 0}, {&t.Overtaken, f.state[l].Reorder > 0},
			{&t.Duplicated, f.state[l].Duplicate > 0}, {&t.Corrupted, f.state[l].Corrupt > 0},
			{&t.Stalled, f.state[l].HoldConnection > 0}, {&t.Resets, f.state[l].ResetConnection > 0},
		} {
			if c.bad {
				*c.count = f.passed[l]
			}
		}
		seen[l] = t
	}
	return seen, nil
}

// Close implements [node.Fleet].
func (f *Fake) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Closed = true
	for _, n := range f.nodes {
		if !n.killed {
			n.killed = true
			close(n.exited)
		}
	}
	return nil
}

// serves reports whether a node runs and is in contact, both ways, with a majority; the caller
// holds mu.
func (f *Fake) serves(name string) bool {
	reach := 0
	for _, other := range f.names {
		n := f.nodes[other]
		if n != nil && !n.killed && !n.paused && !n.broken && !n.unplugged &&
			!f.cut[node.Link{From: name, To: other}] && !f.cut[node.Link{From: other, To: name}] {
			reach++
		}
	}
	n := f.nodes[name]
	return n != nil && !n.killed && !n.paused && !n.broken && !n.unplugged && !f.Mistakes.NeverServes &&
		!time.Now().Before(f.calm) &&
		reach > len(f.names)/2
}

// elect updates the leader; the caller holds mu.
func (f *Fake) elect() {
	if f.leader != "" && f.serves(f.leader) {
		return
	}
	f.leader = ""
	for _, name := range f.names {
		if f.serves(name) {
			f.lead(name)
			return
		}
	}
}

// lead lets a node lead a new term; the caller holds mu.
func (f *Fake) lead(name string) {
	f.leader = name
	f.term++
	for _, liar := range f.names {
		if f.Claims && (liar == name || f.Mistakes.TwoLeaders) {
			fmt.Fprintf(f.nodes[liar].log, "leader %d\n", f.term)
		}
	}
}

// DirectCalls implements [target.DirectCaller].
func (*Fake) DirectCalls() bool { return true }

// Can implements [target.Target] and [node.Fleet].
func (f *Fake) Can() []capability.Name {
	return []capability.Name{
		capability.KV, capability.CAS, capability.Await, capability.Leader,
		capability.NodeKill, capability.NodeStop, capability.NodePause, capability.NodeUnplug,
		capability.LinkCut, capability.LinkLoss, capability.LinkDelay, capability.LinkRate,
		capability.LinkReorder, capability.LinkDuplicate, capability.LinkCorrupt, capability.ClientCut,
		capability.LinkHold, capability.LinkHoldConnection, capability.LinkReset, capability.LinkRefuse,
		capability.NodeWipe, capability.NodeRot, capability.NodeDisk, capability.NodeFileNames,
		capability.NodeClock, capability.Clock, capability.TimeOfDay, capability.NodeFailpoint, capability.Failpoints,
		capability.NodeRelaunch, capability.MoveLeader, capability.Defragment, capability.SaveSnapshot, capability.Compact,
		capability.QuotaAlarm, capability.ReplaceMember, capability.MixVersions, capability.LargeEntry,
		capability.SmallEntry,
		capability.LargeState,
	}
}

// SetBallast implements [target.BallastStorer]. The fake only answers.
func (f *Fake) SetBallast(ctx context.Context, n node.Node, _ bool) error {
	return f.Operate(ctx, n, capability.LargeEntry)
}

// Operate implements [target.Operator]. Leadership moves to the next node that serves; other requests do nothing.
func (f *Fake) Operate(ctx context.Context, hn node.Node, what capability.Name) error {
	n := hn.(*fakeNode)
	if f.Mistakes.Inert {
		return fmt.Errorf("not today: %w", target.ErrNotApplied)
	}
	if err := n.wait(ctx); err != nil || what != capability.MoveLeader {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.elect()
	if f.leader != n.name {
		return fmt.Errorf("it does not lead: %w", target.ErrNotApplied)
	}
	at := slices.Index(f.names, n.name)
	for _, next := range slices.Concat(f.names[at+1:], f.names[:at]) {
		if f.serves(next) {
			f.lead(next)
			return nil
		}
	}
	return fmt.Errorf("nobody else serves: %w", target.ErrNotApplied)
}

// Ready implements [target.Target].
func (f *Fake) Ready(ctx context.Context, n node.Node) error {
	if err := ctx.Err(); err != nil {
		return err // like any call over a network
	}
	return target.KnowsLeader(ctx, f, n)
}

// Claim implements [target.ClaimParser].
func (f *Fake) Claim(line []byte) (term uint64, ok bool) {
	_, err := fmt.Sscanf(string(line), "leader %d", &term)
	return term, err == nil
}

// Announces implements [target.ReadinessParser].
func (f *Fake) Announces() bool { return f.Announcing }

// Serves implements [target.ReadinessParser].
func (f *Fake) Serves(line []byte) bool { return string(line) == "serving" }

// Status implements [target.StatusReporter].
func (f *Fake) Status(ctx context.Context, hn node.Node) (history.Status, error) {
	n := hn.(*fakeNode)
	if err := n.wait(ctx); err != nil {
		return history.Status{}, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.elect()
	s := history.Status{Role: "follower", Term: f.term, Applied: uint64(f.writes), Hash: fmt.Sprint(f.writes)}
	if f.serves(n.name) {
		s.Leader = f.leader
	}
	if f.leader == n.name {
		s.Role = "leader"
	}
	return s, nil
}

// Hash implements [target.Hasher].
func (f *Fake) Hash(ctx context.Context, hn node.Node, revision uint64) (history.Hash, error) {
	n := hn.(*fakeNode)
	if err := n.wait(ctx); err != nil {
		return history.Hash{}, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if revision == 0 || revision > uint64(f.writes) {
		revision = uint64(f.writes)
	}
	h := history.Hash{Revision: revision, Sum: fmt.Sprint(revision)}
	from, to := f.Mistakes.DivergedAt, f.Mistakes.HealedAt
	diverged := f.Mistakes.Diverged || from > 0 && revision >= from && uint64(f.writes) < to
	if diverged && n.name == f.names[len(f.names)-1] {
		h.Sum = "something else"
	}
	return h, nil
}

// HashesPast implements [target.PastHasher].
func (f *Fake) HashesPast() bool { return true }

// Dial implements [target.Target].
func (f *Fake) Dial(_ context.Context, n node.Node) (target.Client, error) {
	return &Client{node: n.(*fakeNode)}, nil
}

// Inspect implements [node.Inspector].
func (f *Fake) Inspect(context.Context) error {
	if f.Mistakes.Meddled {
		return errors.New("n2 was disconnected")
	}
	return nil
}
