package member

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
)

// Network simulates a cluster of cores in one goroutine, on a logical clock. It delays, drops and reorders messages at
// random, and the caller cuts links and restarts members. It is deterministic for a given seed and sequence of calls.
type Network struct {
	// Loss is the probability that a message is dropped, and Slow is the maximum delay in ticks.
	Loss float64
	Slow int

	rand    *rand.Rand
	begin   func(id string, remembered json.RawMessage) Core
	members map[string]*simulated
	names   []string
	cut     map[[2]string]bool
	flying  []flight
	now     int
	// Led records each start of a leadership, in order.
	Led []Lead
	// Answers holds the responses to clients, by request ID.
	Answers map[uint64]Answer
}

// A Lead records that a member became leader.
type Lead struct {
	At   int // ticks
	Node string
	Term uint64
}

type simulated struct {
	core       Core // nil while it is down
	remembered json.RawMessage
}

type flight struct {
	due      int
	from, to string
	body     json.RawMessage
}

// NewNetwork starts a cluster. It calls begin to create a member's core at every start and restart.
func NewNetwork(seed uint64, names []string, begin func(id string, remembered json.RawMessage) Core) *Network {
	n := &Network{
		Slow: 2, rand: rand.New(rand.NewPCG(seed, 0)), begin: begin, members: map[string]*simulated{}, names: names,
		cut: map[[2]string]bool{}, Answers: map[uint64]Answer{},
	}
	for _, name := range names {
		n.members[name] = &simulated{}
		n.Start(name)
	}
	return n
}

// Core returns a member's core, or nil if the member is down.
func (n *Network) Core(name string) Core { return n.members[name].core }

// Now returns how many ticks have passed.
func (n *Network) Now() int { return n.now }

// Start starts a stopped member from its persistent state.
func (n *Network) Start(name string) {
	if m := n.members[name]; m.core == nil {
		m.core = n.begin(name, m.remembered)
	}
}

// Stop crashes a member. Only its persistent state survives.
func (n *Network) Stop(name string) { n.members[name].core = nil }

// Cut cuts the links between two groups, both ways.
func (n *Network) Cut(a, b []string) {
	for _, x := range a {
		for _, y := range b {
			n.cut[[2]string{x, y}], n.cut[[2]string{y, x}] = true, true
		}
	}
}

// Heal restores all links and starts all members.
func (n *Network) Heal() {
	clear(n.cut)
	for _, name := range n.names {
		n.Start(name)
	}
}

// Request sends a client's request to a member. A member that is down ignores it.
func (n *Network) Request(name string, r Request) {
	if m := n.members[name]; m.core != nil {
		n.do(name, m.core.Request(r))
	}
}

// Run advances the simulation by a number of ticks.
func (n *Network) Run(ticks int) {
	for range ticks {
		n.now++
		n.deliver()
		for _, name := range n.names {
			if m := n.members[name]; m.core != nil {
				n.do(name, m.core.Tick())
			}
		}
	}
}

// deliver delivers the messages that are due, in random order.
func (n *Network) deliver() {
	due := slices.DeleteFunc(slices.Clone(n.flying), func(f flight) bool { return f.due > n.now })
	n.flying = slices.DeleteFunc(n.flying, func(f flight) bool { return f.due <= n.now })
	n.rand.Shuffle(len(due), func(i, j int) { due[i], due[j] = due[j], due[i] })
	for _, f := range due {
		m := n.members[f.to]
		if m == nil {
			panic(fmt.Sprintf("%s sends to %s, which is not a member", f.from, f.to))
		}
		if m.core != nil && !n.cut[[2]string{f.from, f.to}] {
			n.do(f.to, m.core.Receive(f.from, f.body))
		}
	}
}

func (n *Network) do(name string, e Effects) {
	if e.Remember != nil {
		n.members[name].remembered = e.Remember
	}
	if e.Leads > 0 {
		n.Led = append(n.Led, Lead{n.now, name, e.Leads})
	}
	for _, m := range e.Send {
		if n.rand.Float64() >= n.Loss && !n.cut[[2]string{name, m.To}] {
			n.flying = append(n.flying, flight{n.now + 1 + n.rand.IntN(n.Slow), name, m.To, m.Body})
		}
	}
	for _, a := range e.Answers {
		n.Answers[a.ID] = a
	}
}
