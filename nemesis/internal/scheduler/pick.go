package scheduler

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// pick returns a random fault or the second part of a split one, or nil if none fits. over lists the IDs of the faults
// that will be healed once the new one is active.
func (s *swarm) pick(r *rand.Rand, v fault.View, over []int) *fault.Fault {
	if len(s.pending) > 0 {
		next := s.pending[0]
		s.pending = s.pending[1:]
		if s.observable(v, next) {
			return next
		}
		return nil
	}
	if len(s.episode.names) == 0 {
		return nil
	}
	for range 5 { // the view may rule out some choices
		name, sel := s.choose(r, v)
		fault := s.make(r, v, name, sel)
		if fault == nil || redundant(v, fault) || s.races(v, fault) || s.pausesSlowDisk(v, fault) || !s.observable(v, fault) {
			continue
		}
		if !s.mayLoseQuorum && !s.keepsQuorum(afterHealing(v, over), fault) {
			continue // a cluster without a quorum serves nothing, so it reveals few bugs
		}
		if r.Float64() < s.episode.splitShare {
			fault = s.split(r, v, fault)
		}
		return fault
	}
	return nil
}

// afterHealing returns the view without the faults whose IDs are in over.
func afterHealing(v fault.View, over []int) fault.View {
	v.Active = slices.DeleteFunc(slices.Clone(v.Active), func(f fault.Active) bool {
		return slices.Contains(over, f.ID)
	})
	return v
}

// While any client holds a lock or lease, one fault in holderOneIn hits such a client.
const holderOneIn = 4

// One fault in rareOneIn is from a rare family.
const rareOneIn = 10

// choose picks a family and a target selector at random.
func (s *swarm) choose(r *rand.Rand, v fault.View) (family, sel string) {
	if len(v.Holders) > 0 && r.IntN(holderOneIn) == 0 {
		var names []string
		for _, name := range slices.Backward(s.supported(v)) { // another order would change the faults of every seed
			names = append(names, slices.Repeat([]string{name}, s.Families[name].HolderWeight)...)
		}
		if len(names) > 0 {
			return random.OneOf(r, names...), selector.Holder
		}
	}
	family, sel = s.episode.names[r.IntN(len(s.episode.names))], selector.One
	if r.IntN(rareOneIn) == 0 && len(s.episode.rare) > 0 {
		family = s.episode.rare[r.IntN(len(s.episode.rare))]
	}
	switch {
	case r.Float64() < s.episode.leaders:
		sel = selector.Leader
	case s.episode.single:
	case r.Float64() >= s.episode.oneNode:
		sel = []string{selector.Minority, selector.Majority, selector.All}[r.IntN(3)]
	}
	switch {
	case s.episode.single:
	case s.mayLoseQuorum && r.IntN(2) == 0:
		sel = []string{selector.Majority, selector.All}[r.IntN(2)]
	case victimOf(v) != "" && r.Float64() < s.episode.chain:
		sel = victim
	}
	return family, sel
}

// victim selects a node that another fault already hits.
const victim = "victim"

// victimOf returns the first node that an active fault hits, or "".
func victimOf(v fault.View) string {
	for _, n := range v.Nodes {
		if slices.ContainsFunc(v.Active, func(f fault.Active) bool {
			return f.Fault.Selector != everyLink && slices.Contains(f.Fault.Nodes, n)
		}) {
			return n
		}
	}
	return ""
}

// make returns a fault of the named family for a target selector, or nil if the view allows none.
func (s *swarm) make(r *rand.Rand, v fault.View, name, sel string) *fault.Fault {
	family := s.Families[name]
	spec := sel
	if sel == victim && !slices.Equal(family.Selectors, []string{selector.Leader}) {
		spec = victimOf(v)
	} else if len(family.Selectors) > 0 && !slices.Contains(family.Selectors, sel) {
		spec = selector.One
	}
	var fault *fault.Fault
	if family.Scaled != nil {
		fault = family.Scaled(r, v, spec, s.episode.delay)
	} else {
		fault = family.New("", spec).Next(r, v)
	}
	if fault != nil && selector.Named(spec) != nil {
		fault.Selector = sel
	}
	return fault
}

// split divides a partition into two faults that start and heal separately. It returns the first and queues the second
// (swizzle-clogging in FoundationDB: Zhou et al., SIGMOD 2021).
func (s *swarm) split(r *rand.Rand, v fault.View, f *fault.Fault) *fault.Fault {
	if len(f.Deeds) != 1 || !s.effects(f)[0].cuts || len(f.Deeds[0].Links) < 2 {
		return f
	}
	links := random.Shuffled(r, f.Deeds[0].Links)
	half := 1 + r.IntN(len(links)-1)
	part := func(links []history.Link) *fault.Fault {
		p := *f
		p.Deeds = []fault.Action{{Kind: f.Deeds[0].Kind, Links: links, With: f.Deeds[0].With}}
		return &p
	}
	first, second := part(links[:half]), part(links[half:])
	if !s.observable(v, first) || !s.observable(v, second) {
		return f
	}
	s.pending = append(s.pending, second)
	return first
}

// everyLink is the target selector of the background delay.
const everyLink = "every-link"

// slowAll returns a fault that delays all links, or nil if there is nothing to delay.
func slowAll(v fault.View, by time.Duration) *fault.Fault {
	var links []node.Link
	for _, a := range v.Nodes {
		for _, b := range v.Nodes {
			if a != b {
				links = append(links, node.Link{From: a, To: b})
			}
		}
	}
	if len(links) == 0 || by <= 0 {
		return nil
	}
	f := delayLinks(v.Nodes, links, by)
	f.Selector = everyLink
	return f
}

// delayLinks returns a fault that delays links and is attributed to nodes.
func delayLinks(nodes []string, links []node.Link, by time.Duration) *fault.Fault {
	with, _ := json.Marshal(map[string]fault.Duration{"by": fault.Duration(by.Round(time.Microsecond))}) // cannot fail
	return &fault.Fault{Family: "delay", Nodes: nodes, Deeds: []fault.Action{{Kind: "delay", Links: links, With: with}}}
}
