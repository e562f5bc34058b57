// Package sim is a deterministic simulator for Raft implementations. It is meant for users: implement [Server], set
// [Options.New], and call [Run] or [Search]. By default it simulates the built-in Raft.
//
// A whole cluster runs in one goroutine on a virtual clock. The network drops, delays, duplicates, reorders and
// partitions messages, and disks lose unsynced writes in a crash. One seed decides everything, so a run replays
// exactly.
//
// After every step, the simulator asserts the five properties of the Raft paper's Figure 3, and that no read is stale
// (§8). At the end it heals the cluster and requires progress.
package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/targets/raft/internal/core"
)

const (
	defaultNodes = 5
	defaultSteps = 4000
)

// Options configures a simulation. By default it has 5 nodes and 4000 steps.
type Options struct {
	Nodes int
	Steps int // the length of the run, in ticks
	// New returns the constructor of the servers, and is nil for the built-in Raft. It is called once per simulation,
	// so that any state that the servers share starts fresh.
	New func(seed uint64) func(Boot) (Server, error)
	// Bugs are planted in the built-in Raft.
	Bugs core.Bugs
	// SyncLate plants the bug of sending before syncing, so that acknowledged state can be lost.
	SyncLate bool
	// Reliable turns off the loss and duplication of messages.
	Reliable bool
	// Without suppresses events by number. Cuts, crashes, pauses, heals, commands, reads and operator requests are
	// numbered from 1 in the order in which they occur. See [Shrink].
	Without map[int]bool
	// Trace keeps the last events for [Violation.Trace].
	Trace bool
}

// Violation is a property that did not hold.
type Violation struct {
	Seed     uint64
	Tick     int
	Property string
	Detail   string
	Trace    []string
}

// Error describes the violation, including the seed that replays it.
func (v *Violation) Error() string {
	text := fmt.Sprintf("seed %d, tick %d: %s: %s", v.Seed, v.Tick, v.Property, v.Detail)
	if len(v.Trace) > 0 {
		text += "\n\t" + strings.Join(v.Trace, "\n\t")
	}
	return text
}

// Run simulates one seed and returns the first violation, or nil.
func Run(seed uint64, o Options) *Violation { return simulate(seed, o).violation }

func simulate(seed uint64, o Options) *world {
	o.Nodes, o.Steps = cmp.Or(o.Nodes, defaultNodes), cmp.Or(o.Steps, defaultSteps)
	w := newWorld(seed, o)
	for w.now < o.Steps && w.violation == nil {
		w.step(true)
	}
	if w.violation == nil && len(o.Bugs) == 0 && !o.SyncLate {
		w.checkProgress()
	}
	return w
}

// A profile holds a run's fault rates and settings. It is randomized once per seed, so that some runs have no
// partitions and others hardly a quiet moment (swarm testing).
type profile struct {
	loss, duplicate     float64 // probabilities per message
	delay               int     // the maximum, in ticks
	partition, crash    float64 // these and the following rates are probabilities per tick
	pause, heal         float64
	propose, read       float64
	snapshotEvery, keep uint64
	transfer            float64 // leadership transfers
	change              float64 // membership changes
	fewer               int     // how far operators may shrink the set of voters
	// The nodes' configuration.
	preVote, checkQuorum bool
	// The size limits of an Append and of the entries kept after compaction. 0 means no limit.
	maxBytes, keepBytes int
}

func randomProfile(r *rand.Rand) profile {
	some := func(p, most float64) float64 {
		if r.Float64() < p {
			return r.Float64() * most
		}
		return 0
	}
	return profile{
		loss: some(0.5, 0.2), duplicate: some(0.5, 0.1), delay: 1 + r.IntN(1+r.IntN(12)),
		partition: some(0.8, 0.02), crash: some(0.8, 0.01), pause: some(0.5, 0.01), heal: 0.005 + r.Float64()*0.03,
		propose: 0.02 + some(0.7, 0.4), read: 0.02 + some(0.7, 0.3),
		snapshotEvery: 5 + uint64(r.IntN(60)), keep: uint64(r.IntN(20)),
		preVote: r.Float64() < 0.7, checkQuorum: r.Float64() < 0.7,
		maxBytes: int(some(0.5, 500)), keepBytes: int(some(0.5, 1000)), transfer: some(0.5, 0.02),
		change: some(0.5, 0.05), fewer: r.IntN(3),
	}
}

type world struct {
	Options
	seed uint64
	rand *rand.Rand // for the network, the clocks and the disks
	// schedule decides which events happen and when. Its sequence of calls does not depend on what the nodes do, so
	// omitting one event changes none of the others.
	schedule *rand.Rand
	events   int // the number of events scheduled so far
	profile  profile
	now      int
	nodes    []*node // nodes[i] has slot i+1; the last slot starts vacant
	members  members // as the operator knows them
	flying   []flight
	cut      map[link]bool
	ledger   ledger
	command  uint64
	served   int // the number of reads served

	newServer func(Boot) (Server, error)
	reads     bool // the servers implement Reader

	violation *Violation
	trace     []string
}

type link struct{ from, to core.ID } // between slots

// A flight is a message in transit.
type flight struct {
	due int
	m   Message
}

func newWorld(seed uint64, o Options) *world {
	schedule := rand.New(rand.NewPCG(seed, 0xfa7e))
	w := &world{
		Options: o, seed: seed, rand: rand.New(rand.NewPCG(seed, 0x5eed)), schedule: schedule,
		profile: randomProfile(schedule), cut: map[link]bool{}, ledger: newLedger(), newServer: newBuiltin,
	}
	if o.New != nil {
		w.newServer = o.New(seed)
		w.profile.change = 0 // only the built-in Raft supports membership changes
	}
	if o.Reliable {
		w.profile.loss, w.profile.duplicate = 0, 0
	}
	for i := range o.Nodes + 1 {
		n := &node{id: core.ID(i + 1), world: w, vacant: i == o.Nodes, joined: true}
		w.nodes = append(w.nodes, n)
		if !n.vacant {
			n.start()
			w.members.Voters = append(w.members.Voters, n.id)
		}
	}
	// Turn off the requests that these servers do not support.
	if _, ok := w.nodes[0].raft.(Mover); !ok {
		w.profile.transfer = 0
	}
	_, w.reads = w.nodes[0].raft.(Reader)
	if !w.reads {
		w.profile.read = 0
	}
	return w
}

// step simulates one tick: faults, client requests, clocks, and message delivery.
func (w *world) step(hostile bool) {
	w.now++
	if hostile {
		w.injectFaults()
	}
	if w.scheduled(w.profile.propose) {
		if n := w.randomNode(); w.happens() {
			w.propose(n)
		}
	}
	if w.scheduled(w.profile.read) {
		if n := w.randomNode(); w.happens() {
			w.read(n)
		}
	}
	if w.scheduled(w.profile.transfer) {
		if n := w.randomNode(); w.happens() && n.runs() {
			n.do(func() { w.transfer(n) })
		}
	}
	if w.scheduled(w.profile.change) {
		if i := randomIntent(w.schedule, w.nodes); w.happens() {
			w.operate(i)
		}
	}
	for _, n := range w.nodes {
		if n.runs() && !w.chance(0.05) { // clocks drift
			n.do(func() { n.raft.Tick() })
		}
	}
	w.deliver()
}

func (w *world) chance(p float64) bool { return p > 0 && w.rand.Float64() < p }

func (w *world) scheduled(p float64) bool { return p > 0 && w.schedule.Float64() < p }

// happens numbers a scheduled event, and reports whether Without allows it.
func (w *world) happens() bool {
	w.events++
	return !w.Without[w.events]
}

func (w *world) at(id core.ID) *node { return w.nodes[id.Place()-1] }

// randomNode picks one of the existing servers.
func (w *world) randomNode() *node {
	lot := w.schedule.IntN(840) // independent of the number of servers, and uniform for up to eight
	there := slices.DeleteFunc(slices.Clone(w.nodes), func(n *node) bool { return n.vacant })
	return there[lot%len(there)]
}

func (w *world) injectFaults() {
	if w.scheduled(w.profile.partition) {
		if cut := w.partition(); w.happens() {
			w.cut = cut
			w.note("network cut: %d links", len(w.cut))
		}
	}
	if w.scheduled(w.profile.crash) {
		victims := 1
		if w.scheduled(0.2) {
			victims = len(w.nodes)
		}
		for range victims {
			n, atOnce := w.randomNode(), w.scheduled(0.3)
			if !w.happens() {
				continue
			}
			n.crash("")
			if atOnce && n.raft == nil && !n.vacant { // a supervisor starts it again within a tick
				n.start()
			}
		}
	}
	if w.scheduled(w.profile.pause) {
		if n := w.randomNode(); w.happens() {
			n.paused = true
			w.note("%v pauses", n.id)
		}
	}
	if w.scheduled(w.profile.heal) && w.happens() {
		w.cut = map[link]bool{}
		w.note("network heals")
	}
	for _, n := range w.nodes {
		if n.raft == nil && !n.vacant && w.chance(0.03) {
			n.start()
		}
		if n.paused && w.chance(0.02) {
			n.paused = false
			w.note("%v goes on", n.id)
		}
	}
}

// partition returns a random cut: an isolated node, two halves, a one-way cut, or random links.
func (w *world) partition() map[link]bool {
	side := func(from, to core.ID) bool { return false }
	switch w.schedule.IntN(4) {
	case 0:
		isolated := w.randomNode().id.Place()
		side = func(from, to core.ID) bool { return from == isolated || to == isolated }
	case 1:
		left := map[core.ID]bool{}
		for _, i := range w.schedule.Perm(len(w.nodes))[:len(w.nodes)/2] {
			left[core.ID(i+1)] = true
		}
		side = func(from, to core.ID) bool { return left[from] != left[to] }
	case 2:
		deaf := w.randomNode().id.Place()
		side = func(_, to core.ID) bool { return to == deaf }
	case 3:
		side = func(core.ID, core.ID) bool { return w.scheduled(0.3) }
	}
	cut := map[link]bool{}
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			if from, to := a.id.Place(), b.id.Place(); a != b && side(from, to) {
				cut[link{from, to}] = true
			}
		}
	}
	return cut
}

// propose sends a client's command to a node. Only a leader accepts it.
func (w *world) propose(n *node) {
	if !n.runs() {
		return
	}
	w.command++
	data := fmt.Appendf(nil, "c%d", w.command)
	w.note("a client sends %v command %s", n.id, data)
	n.do(func() { n.raft.Propose(data) })
}

// transfer asks a node to transfer leadership.
func (w *world) transfer(n *node) {
	if to := n.raft.(Mover).Transfer(); to != core.None {
		w.note("%v hands leadership over to %v", n.id, to)
	}
}

// read asks a node for a linearizable read.
func (w *world) read(n *node) {
	if !n.runs() {
		return
	}
	w.command++
	id := w.command
	n.reads[id] = w.ledger.committed()
	w.note("a client reads at %v, and must see index %d", n.id, n.reads[id])
	n.do(func() { n.raft.(Reader).Read(id) })
}

func (w *world) transmit(m Message) {
	if w.chance(w.profile.loss) {
		return
	}
	copies := 1
	if w.chance(w.profile.duplicate) {
		copies = 2
	}
	for range copies {
		w.flying = append(w.flying, flight{w.now + w.rand.IntN(w.profile.delay), m})
	}
}

func (w *world) deliver() {
	var due []Message
	later := w.flying[:0]
	for _, f := range w.flying {
		to := w.at(f.m.To)
		switch {
		case w.cut[link{f.m.From.Place(), f.m.To.Place()}] || to.raft == nil || to.id != f.m.To:
			// The message is lost.
		case f.due > w.now || to.paused: // a paused process receives its messages later
			later = append(later, f)
		default:
			due = append(due, f.m)
		}
	}
	w.flying = later
	if len(later) > 20_000 {
		w.fail("Progress", "%d messages are in flight: the nodes reply to each other endlessly", len(later))
	}
	w.rand.Shuffle(len(due), func(i, j int) { due[i], due[j] = due[j], due[i] })
	for _, m := range due {
		if n := w.at(m.To); n.runs() {
			n.do(func() { n.raft.Step(m) })
		}
	}
}

// checkProgress heals everything and requires, in turn, that all nodes catch up without new commands, that a new
// command is applied everywhere, and that reads are served.
func (w *world) checkProgress() {
	w.cut = map[link]bool{}
	w.profile.loss, w.profile.duplicate, w.profile.crash = 0, 0, 0
	w.profile.delay, w.profile.propose, w.profile.read, w.profile.change = 1, 0, 0, 0
	for _, n := range w.nodes {
		n.paused = false
		if n.raft == nil && !n.vacant {
			n.start()
		}
	}
	everywhere := func(ok func(*node) bool) func() bool {
		return func() bool {
			w.members.shutDown(w) // stop the removed servers
			return !slices.ContainsFunc(w.nodes, func(n *node) bool { return w.members.has(n.id) && !n.vacant && !ok(n) })
		}
	}
	w.await(
		"all nodes apply what is committed",
		everywhere(func(n *node) bool { return n.applied == w.ledger.committed() }),
	)
	w.profile.propose = 0.2
	goal := w.ledger.committed() + 1
	w.await("a new command is applied everywhere", everywhere(func(n *node) bool { return n.applied >= goal }))
	if !w.reads {
		return
	}
	w.profile.read = 0.2
	before := w.served
	w.await("reads are served", func() bool { return w.served > before+len(w.nodes) })
}

// await runs without faults until ok reports true, and fails if that takes too long.
func (w *world) await(what string, ok func() bool) {
	for range 3000 {
		if w.violation != nil || ok() {
			return
		}
		w.step(false)
	}
	w.fail("Progress", "3000 ticks after the last fault, still waiting until %s", what)
}

func (w *world) note(format string, args ...any) {
	if !w.Trace {
		return
	}
	w.trace = append(w.trace, fmt.Sprintf("%5d  ", w.now)+fmt.Sprintf(format, args...))
	if len(w.trace) > 200 {
		w.trace = w.trace[100:]
	}
}

func (w *world) fail(property, format string, args ...any) {
	if w.violation == nil {
		detail := fmt.Sprintf(format, args...)
		w.violation = &Violation{Seed: w.seed, Tick: w.now, Property: property, Detail: detail, Trace: w.trace}
	}
}
