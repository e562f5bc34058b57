package scheduler

import (
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// probe has the harness ask the healthy members for each kind of call, before a heal or a restart can cure them. It
// does nothing unless the active faults leave a healthy majority.
func probe(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	if !v.MajorityServes {
		return fault.Move{}, true
	}
	if changing(v) {
		return fault.Move{Wait: pollInterval}, false
	}
	return fault.Move{Probe: p.survivors(v, slices.Concat(v.Active, p.hidden))}, true
}

// survivors returns the members that must serve during some faults, or nil.
func (c Catalogue) survivors(v fault.View, faults []fault.Active) []string {
	var sum history.Impact
	for _, f := range faults {
		impact := c.impact(f.Fault.Deeds...)
		removesNode := len(impact.Down)+len(impact.Cut) > 0
		if f.Changing || f.Unconfirmed || !removesNode {
			return nil
		}
		sum = sum.And(impact)
	}
	return sum.Survivors(v.Nodes)
}

// cutShortOneIn is how many scenarios there are for each that is cut short.
const cutShortOneIn = 3

// cutShort returns a scenario that stops at a random step of s, and leaves the cluster with a bare majority or little
// more. A scenario otherwise ends with a heal, which hides a majority that cannot serve by itself.
func cutShort(s scenario) scenario {
	return func(r *rand.Rand) []step {
		steps := s(r)
		return append(steps[:r.IntN(len(steps)+1)], foreground(), keepMinority(true))
	}
}

// minority is the role of the nodes that keepMinority removes.
const minority = selector.Minority

// keepMinority heals all faults except some that keep a minority down or cut off, and probes the others. With grow, it
// first removes more nodes at times, beginning with the leader, and always if no fault could be kept.
func keepMinority(grow bool) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		if changing(v) {
			return fault.Move{Wait: pollInterval}, false
		}
		kept := p.keepable(r, v)
		var steps []step
		survivors := p.survivors(v, kept)
		if room := len(survivors) - len(v.Nodes)/2 - 1; grow && room > 0 && (len(kept) == 0 || r.IntN(2) == 0) {
			p.roles[minority] = leadersFirst(r, v, survivors)[:1+r.IntN(room)]
			steps = []step{begin(random.OneOf(r, kill, cutAway), minority), awaitEffect}
		}
		p.steps = slices.Insert(p.steps, 1, append(steps, healAllBut(v.Active, kept), healUnconfirmed, probe)...)
		return fault.Move{}, true
	}
}

// keepable returns a random set of the active faults that leaves a healthy majority. It tries pairs too, because two
// one-way cuts may cut a node off together.
func (p *play) keepable(r *rand.Rand, v fault.View) (kept []fault.Active) {
	rest := random.Shuffled(r, v.Active)
	for len(rest) > 0 {
		with := append(slices.Clip(kept), rest[0])
		rest = rest[1:]
		partner := slices.IndexFunc(rest, func(f fault.Active) bool {
			return p.survivors(v, append(slices.Clip(with), f)) != nil
		})
		switch {
		case p.survivors(v, with) != nil:
			kept = with
		case partner >= 0:
			kept = append(with, rest[partner])
			rest = slices.Delete(rest, partner, partner+1)
		}
	}
	return kept
}

// leadersFirst returns nodes in a random order. In three of four calls, the leaders come first.
func leadersFirst(r *rand.Rand, v fault.View, nodes []string) []string {
	nodes = random.Shuffled(r, nodes)
	if r.IntN(4) == 0 {
		return nodes
	}
	others := selector.Without(nodes, v.Leaders)
	return slices.Concat(selector.Without(nodes, others), others)
}

// healAllBut is done when none of the given faults is left, apart from those to keep.
func healAllBut(faults, kept []fault.Active) step {
	return healWhere(func(f fault.Active) bool {
		same := func(other fault.Active) bool { return other.ID == f.ID }
		return slices.ContainsFunc(faults, same) && !slices.ContainsFunc(kept, same)
	})
}

// healUnconfirmed heals the faults whose effect is unknown.
var healUnconfirmed = healWhere(func(f fault.Active) bool { return f.Unconfirmed })

// healWhere is like healAll, for the faults that match.
func healWhere(matches func(fault.Active) bool) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		v.Active = slices.DeleteFunc(slices.Clone(v.Active), func(f fault.Active) bool { return !matches(f) })
		return healAll(p, r, v)
	}
}

// splitVote removes the leader, and holds the messages of the others until all of them are candidates. They must then
// break the tie without it. Idle clients keep their logs equal, so that each of them can win (Raft §5.2).
func splitVote(r *rand.Rand) []step { return append(campaignTogether(r), keepMinority(false)) }

// slowSplitVote splits a vote on slow links. With pre-votes, the real election begins only after the hold, and on fast
// links the first member would win it before the second has begun.
func slowSplitVote(r *rand.Rand) []step {
	return slices.Concat(
		[]step{begin(slowDown, everyLink), awaitEffect},
		campaignTogether(r),
		[]step{wait(r, 1, 2), keepMinority(false)},
	)
}

func campaignTogether(r *rand.Rand) []step {
	return append(maybe(r, begin(idle, all), awaitEffect, sleep(r, 0.3, 1)),
		begin(random.OneOf(r, kill, cutAway), leadersSide), begin(holdAll, followers), wait(r, 2, 5),
		heal(idle, all), heal(holdAll, followers),
	)
}

// unevenTerms takes a minority that lags through terms in which it receives no entry, while another member is cut off.
// It then removes the leader. Of the survivors, the one with the best log has the oldest term (Ongaro's thesis 9.6).
func unevenTerms(r *rand.Rand) []step {
	elected := func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		return p.awaitCount(v, fault.Trigger{Event: fault.LeaderElected}, 2*patience)
	}
	steps := []step{
		begin(slowDown, everyLink), awaitEffect, begin(refuse, laggards), awaitEffect, awaitWrite, wait(r, 1, 2),
		begin(refuse, pivot), begin(kill, leadersSide), heal(refuse, laggards),
	}
	for range 2 + r.IntN(2) {
		steps = append(steps, heal(kill, leadersSide), elected, begin(kill, leadersSide))
	}
	return append(steps, heal(refuse, pivot), keepMinority(false))
}

// holdAmong returns the fault that holds all links among nodes, or nil if there are none.
func holdAmong(nodes []string) *fault.Fault {
	var links []node.Link
	for i := range nodes {
		links = append(links, selector.Between(nodes[i:i+1], nodes[i+1:])...)
	}
	if len(links) == 0 {
		return nil
	}
	return &fault.Fault{Family: "hold", Nodes: nodes, Deeds: []fault.Action{{Kind: "hold", Links: links}}}
}
