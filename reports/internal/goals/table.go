package goals

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// leaders is the value of [goal].Needs for goals that need claims or statuses of leaders.
const leaders = "leaders"

// all are the coverage goals. Their names are stored in results.
var all = []goal{
	{Name: "a leader killed with writes in flight", Needs: leaders, met: func(_ *state, m moment) bool {
		return m.kind == injected && m.fault.kills() && m.fault.hitsLeader() && m.fault.writes > 0
	}},
	{Name: "a leader paused with writes in flight", Needs: leaders, met: func(_ *state, m moment) bool {
		return m.kind == injected && m.fault.does("pause") && m.fault.hitsLeader() && m.fault.writes > 0
	}},
	{Name: "a leader cut off from a majority with writes in flight", Needs: leaders, met: func(s *state, m moment) bool {
		if m.kind != injected || len(m.fault.impact.Cut) == 0 || m.fault.writes == 0 {
			return false
		}
		for leader := range m.fault.led {
			if s.cutOff(leader) && !s.impactWithout(m.fault).CutOff(leader, s.nodes) {
				return true
			}
		}
		return false
	}},
	{Name: "one direction of a link to a leader cut", Needs: leaders, met: func(s *state, m moment) bool {
		if m.kind != injected {
			return false
		}
		cut := s.impact().Cut
		for _, l := range cut {
			if !slices.Contains(cut, history.Link{From: l.To, To: l.From}) &&
				(m.fault.led[l.From] > 0 || m.fault.led[l.To] > 0) {
				return true
			}
		}
		return false
	}},
	{Name: "a slow link to a leader", Needs: leaders, met: func(_ *state, m moment) bool {
		return m.kind == injected && slices.ContainsFunc(m.fault.impact.Slow, func(l history.Link) bool {
			return m.fault.led[l.From] > 0 || m.fault.led[l.To] > 0
		})
	}},
	{Name: "leadership handed over with writes in flight", Needs: leaders, met: func(_ *state, m moment) bool {
		return m.kind == injected && m.fault.does("move-leader") && m.fault.writes > 0
	}},
	{Name: "two candidates in one term", Needs: history.StepCandidate, met: func(s *state, m moment) bool {
		return m.kind == logs && m.what == history.StepCandidate && len(s.candidates[m.term]) == 2
	}},
	{Name: "a term that nobody won", Needs: history.StepCandidate, met: func(s *state, m moment) bool {
		_, won := s.claimed[m.term-1]
		return m.kind == claims && s.claimed[m.term] == "" && !won && len(s.candidates[m.term-1]) > 0
	}},
	{Name: "a voter killed in the term of its vote", Needs: history.StepVote, met: func(s *state, m moment) bool {
		return m.kind == injected && m.fault.kills() && slices.ContainsFunc(m.fault.impact.Down, func(n string) bool {
			return s.votes[n] > 0 && s.votes[n] >= s.top && m.at-m.fault.began < s.election
		})
	}},
	{Name: "a voter restarted before its term had a leader", Needs: history.StepVote, met: func(s *state, m moment) bool {
		return m.kind == healed && m.fault.kills() && slices.ContainsFunc(m.fault.impact.Down, func(n string) bool {
			return s.votes[n] > s.top
		})
	}},
	{Name: "two nodes that believe they lead", Needs: leaders, met: func(s *state, m moment) bool {
		return (m.kind == claims || m.kind == reportsLeader) && len(s.leads) > 1
	}},
	{Name: "a client that calls a stale leader", Needs: leaders, met: func(s *state, m moment) bool {
		return m.kind == called && s.leads[m.node] > 0 && s.leads[m.node] < s.top
	}},
	{Name: "a leader paused for longer than its lease", Needs: leaders, met: func(s *state, m moment) bool {
		return m.kind == healing && m.fault.does("pause") && m.fault.hitsLeader() && m.at-m.fault.began > s.election
	}},
	{Name: "a leader resumed after another was elected", Needs: leaders, met: func(s *state, m moment) bool {
		if m.kind != healing || !m.fault.does("pause") {
			return false
		}
		return slices.ContainsFunc(m.fault.impact.Down, func(n string) bool {
			return m.fault.led[n] > 0 && m.fault.led[n] < s.top
		})
	}},
	{Name: "a deposed leader reachable again", Needs: leaders, met: func(s *state, m moment) bool {
		return m.kind == healed && slices.ContainsFunc(m.fault.apart, func(n string) bool { return !s.cutOff(n) })
	}},
	{Name: "a deposed leader that leads again within a second", Needs: leaders, met: func(s *state, m moment) bool {
		if m.kind != claims || len(s.terms) < 2 || m.at-s.terms[len(s.terms)-2] > time.Second {
			return false
		}
		return s.claimed[m.term-1] != m.node && s.claimed[m.term-2] == m.node
	}},
	{Name: "three terms within a second", Needs: leaders, met: func(s *state, m moment) bool {
		return m.kind == claims && s.claimed[m.term] == "" && len(s.terms) >= 2 && m.at-s.terms[len(s.terms)-2] < time.Second
	}},
	{Name: "a follower that needed a snapshot", Needs: history.StepInstalledSnapshot, met: func(_ *state, m moment) bool {
		return m.kind == logs && m.what == history.StepInstalledSnapshot
	}},
	{Name: "a snapshot cut short", Needs: history.StepSendsSnapshot, met: func(s *state, m moment) bool {
		if m.kind != injected {
			return false
		}
		for n, since := range s.sending {
			if m.at-since > 2*s.election {
				continue // the snapshot was sent long ago
			}
			if slices.Contains(m.fault.impact.Down, n) || s.cutOff(n) {
				return true
			}
		}
		return false
	}},
	{Name: "a node restarted while cut off", met: func(s *state, m moment) bool {
		return m.kind == healed && m.fault.kills() && slices.ContainsFunc(m.fault.impact.Down, s.cutOff)
	}},
	{Name: "a node paused while cut off", met: func(s *state, m moment) bool {
		return m.kind == injected && (m.fault.does("pause") || len(m.fault.impact.Cut) > 0) && s.anyBoth("pause")
	}},
	{Name: "a majority killed at once", met: func(s *state, m moment) bool {
		return m.kind == injected && m.fault.kills() && len(s.nodes) > 0 && len(m.fault.impact.Down) > len(s.nodes)/2
	}},
	{Name: "all nodes killed at once", met: func(s *state, m moment) bool {
		return m.kind == injected && m.fault.kills() && len(s.nodes) > 0 && len(m.fault.impact.Down) == len(s.nodes)
	}},
	// Only a power failure exposes a missing fsync: the kernel keeps the writes of a killed process.
	{Name: "a power failure of a majority", met: func(s *state, m moment) bool {
		return m.kind == injected &&
			slices.ContainsFunc([]string{"lose-power", "lose-power-at", "lose-names"}, m.fault.does) &&
			len(s.nodes) > 0 && len(m.fault.impact.Down) > len(s.nodes)/2
	}},
	{Name: "a quorum lost for two election timeouts, and back", met: func(s *state, m moment) bool {
		return m.kind == healed && s.lostAt >= 0 && m.at-s.lostAt > 2*s.election && s.impact().Quorate(s.nodes)
	}},
	{Name: "a fault upon another", met: func(s *state, m moment) bool {
		return m.kind == injected && len(s.activeExcept(m.fault)) > 0
	}},
	{Name: "three faults at once", met: func(s *state, m moment) bool {
		return m.kind == injected && len(s.activeExcept(m.fault)) > 1
	}},
	{Name: "a fault within an election timeout of a heal", met: func(s *state, m moment) bool {
		return m.kind == injected && s.healedAt >= 0 && m.at-s.healedAt < s.election
	}},
	{
		Name: "a leader lost within two election timeouts of its election", Needs: leaders,
		met: func(s *state, m moment) bool {
			return m.kind == injected && m.fault.hitsLeaderOf(s.top) && len(s.terms) > 0 &&
				m.at-s.terms[len(s.terms)-1] < 2*s.election
		},
	},
	{Name: "calls in doubt while the leader changed", Needs: leaders, met: func(s *state, m moment) bool {
		return m.kind == indeterminate && len(s.terms) > 1 && m.at-s.terms[len(s.terms)-1] < 2*time.Second
	}},
}

// hitsLeader reports whether a fault takes down a node that was leader when it was injected.
func (f *fault) hitsLeader() bool {
	return slices.ContainsFunc(f.impact.Down, func(n string) bool { return f.led[n] > 0 })
}

// hitsLeaderOf is hitsLeader for the leader of one term.
func (f *fault) hitsLeaderOf(term uint64) bool {
	return slices.ContainsFunc(f.impact.Down, func(n string) bool { return term > 0 && f.led[n] == term })
}

// cutOff reports whether a node has too few working two-way links to form a majority.
func (s *state) cutOff(node string) bool { return s.impact().CutOff(node, s.nodes) }

// anyBoth reports whether any node is both down because of the given action and cut off.
func (s *state) anyBoth(action string) bool {
	for _, f := range s.activeExcept(nil) {
		if f.does(action) && slices.ContainsFunc(f.impact.Down, s.cutOff) {
			return true
		}
	}
	return false
}
