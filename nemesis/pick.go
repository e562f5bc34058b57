package nemesis

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
)

// pick draws a fault, or takes the next part of one. The faults in over are healed once it is in force.
func (s *swarm) pick(r *rand.Rand, v harness.View, over []int) *harness.Fault {
	if len(s.pending) > 0 {
		next := s.pending[0]
		if s.pending = s.pending[1:]; noticeable(v, next) {
			return next
		}
		return nil
	}
	if len(s.episode.names) == 0 {
		return nil
	}
	for range 5 { // the view may allow one and not another
		name, aim := s.choose(r, v)
		fault := s.make(r, v, name, aim)
		if fault == nil || s.pointless(v, fault) || inTheWay(v, fault) || unstoppable(v, fault) || !noticeable(v, fault) {
			continue
		}
		if !s.lose && !s.quorate(staying(v, over), fault) {
			continue // without a quorum nothing is served, and little is found
		}
		if r.Float64() < s.episode.pieces {
			fault = s.split(r, v, fault)
		}
		return fault
	}
	return nil
}

// staying returns the view as it is when some faults are over.
func staying(v harness.View, over []int) harness.View {
	v.Standing = slices.DeleteFunc(slices.Clone(v.Standing), func(f harness.Standing) bool {
		return slices.Contains(over, f.ID)
	})
	return v
}

// holderShare is how many faults come on one that is aimed at a client which holds something, where any does.
const holderShare = 4

// spice is how many faults come on one that is rare.
const spice = 10

// choose draws a family and an aim.
func (s *swarm) choose(r *rand.Rand, v harness.View) (family, aim string) {
	if len(v.Holders) > 0 && r.IntN(holderShare) == 0 {
		if able := slices.DeleteFunc([]string{"pause", "pause", "partition", "kill"}, func(name string) bool {
			return !s.families.able(v, name)
		}); len(able) > 0 {
			return able[r.IntN(len(able))], holder
		}
	}
	family, aim = s.episode.names[r.IntN(len(s.episode.names))], one
	if r.IntN(spice) == 0 && len(s.episode.rare) > 0 {
		family = s.episode.rare[r.IntN(len(s.episode.rare))]
	}
	switch {
	case r.Float64() < s.episode.leaders:
		aim = leader
	case s.episode.single:
	case r.Float64() >= s.episode.one:
		aim = []string{minority, majority, all}[r.IntN(3)]
	}
	switch {
	case s.episode.single:
	case s.lose && r.IntN(2) == 0:
		aim = []string{majority, all}[r.IntN(2)]
	case victimOf(v) != "" && r.Float64() < s.episode.chain:
		aim = victim
	}
	return family, aim
}

// victim is the aim at a node that another fault hits.
const victim = "victim"

// victimOf returns the first node that a fault hits; empty if there is none.
func victimOf(v harness.View) string {
	for _, n := range v.Nodes {
		if slices.ContainsFunc(v.Standing, func(f harness.Standing) bool {
			return f.Fault.Aim != everyLink && slices.Contains(f.Fault.Nodes, n)
		}) {
			return n
		}
	}
	return ""
}

// make makes a fault of a family that hits whom it is aimed at; nil if it cannot.
func (s *swarm) make(r *rand.Rand, v harness.View, name, aim string) *harness.Fault {
	family := s.families[name]
	spec := aim
	if aim == victim && !slices.Equal(family.Aims, []string{leader}) {
		spec = victimOf(v)
	} else if len(family.Aims) > 0 && !slices.Contains(family.Aims, aim) {
		spec = one
	}
	if name == "delay" { // by a share of the election timeout, the same for all, or for each message another one
		settings := delaySettings{By: harness.Time(s.episode.delay)}
		if r.IntN(2) == 0 {
			settings.Jitter = settings.By
		}
		return oneWayOf(r, v, hitLinks(v, name, "", aim, targets(r, v, spec), "delay", settings))
	}
	fault := family.New("", spec).Next(r, v)
	if fault != nil && named(spec) != nil {
		fault.Aim = aim
	}
	return fault
}

// oneWayOf limits half of the faults that delay links to one direction: to the nodes that are hit, or from them.
func oneWayOf(r *rand.Rand, v harness.View, f *harness.Fault) *harness.Fault {
	which := r.IntN(4)
	if f == nil || which > 1 {
		return f
	}
	d := &f.Deeds[0]
	links := slices.DeleteFunc(slices.Clone(d.Links), func(l harness.Link) bool {
		return slices.Contains(f.Nodes, l.To) != (which == 0) && slices.Contains(f.Nodes, l.From) == (which == 0)
	})
	if noticed(v, links) {
		d.Links = links
	}
	return f
}

// split makes a partition come in two parts, one after the other, each of which is healed for itself
// (swizzle-clogging: FoundationDB, Zhou and others, SIGMOD 2021).
func (s *swarm) split(r *rand.Rand, v harness.View, f *harness.Fault) *harness.Fault {
	if len(f.Deeds) != 1 || f.Deeds[0].Kind != "cut" || len(f.Deeds[0].Links) < 2 {
		return f
	}
	links := slices.Clone(f.Deeds[0].Links)
	r.Shuffle(len(links), func(i, j int) { links[i], links[j] = links[j], links[i] })
	half := 1 + r.IntN(len(links)-1)
	part := func(links []history.Link) *harness.Fault {
		p := *f
		p.Deeds = []harness.Deed{{Kind: f.Deeds[0].Kind, Links: links, With: f.Deeds[0].With}}
		return &p
	}
	first, second := part(links[:half]), part(links[half:])
	if !noticeable(v, first) || !noticeable(v, second) {
		return f
	}
	s.pending = append(s.pending, second)
	return first
}

// everyLink is the aim of what makes all links slow for an episode.
const everyLink = "every-link"

// slowAll makes all links slow.
func slowAll(v harness.View, by time.Duration) *harness.Fault {
	var links []harness.Link
	for _, a := range v.Nodes {
		for _, b := range v.Nodes {
			if a != b {
				links = append(links, harness.Link{From: a, To: b})
			}
		}
	}
	if len(links) == 0 || by <= 0 {
		return nil
	}
	f := delayLinks(v.Nodes, links, by)
	f.Aim = everyLink
	return f
}

// delayLinks returns a fault that hits nodes by delaying links.
func delayLinks(nodes []string, links []harness.Link, by time.Duration) *harness.Fault {
	with, _ := json.Marshal(delaySettings{By: harness.Time(by.Round(time.Microsecond))}) // a time
	return &harness.Fault{Family: "delay", Nodes: nodes, Deeds: []harness.Deed{{Kind: "delay", Links: links, With: with}}}
}
