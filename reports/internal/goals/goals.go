// Package goals defines coverage goals: situations that a run should reach before a valid verdict means much, such as a
// leader that is killed with writes in flight. It detects them in a history.
//
// The goals are situations in which field studies and papers on consensus have found bugs: competing elections, deposed
// leaders, nodes that come back. Each is a name and a predicate in one table.
package goals

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// goal is a coverage goal.
type goal struct {
	Name string
	// Needs names the kind of log line or status without which the goal cannot be detected. It may be empty.
	Needs string
	met   func(s *state, now moment) bool
}

// Reach says how often a run reached a goal, and when it first did.
type Reach struct {
	Name  string        `json:"name"`     // the coverage goal
	Times int           `json:"times"`    // how often the run reached it
	First time.Duration `json:"first_ns"` // when it first did
	// Unseen says that the goal cannot be detected with this target.
	Unseen bool `json:"unseen,omitempty"`
}

// tracker counts the goals that a sequence of events reaches.
type tracker struct {
	state state
	reach []Reach
}

func newTracker() *tracker {
	t := &tracker{state: newState(), reach: make([]Reach, len(all))}
	for i, w := range all {
		t.reach[i].Name = w.Name
	}
	return t
}

// see processes the next event.
func (t *tracker) see(e history.Event) {
	now, relevant := t.state.apply(e)
	if !relevant {
		return
	}
	for i := range all {
		if !all[i].met(&t.state, now) {
			continue
		}
		t.reach[i].Times++
		if t.reach[i].Times == 1 {
			t.reach[i].First = e.At
		}
	}
	t.state.after(now)
}

// KnowsLeaders reports whether the run knew its leaders, so that the goals about leaders could be detected.
func KnowsLeaders(of []Reach) bool {
	return slices.ContainsFunc(of, func(r Reach) bool {
		return !r.Unseen && slices.ContainsFunc(all, func(w goal) bool { return w.Name == r.Name && w.Needs == leaders })
	})
}

// result returns all goals with their counts.
func (t *tracker) result() []Reach {
	result := slices.Clone(t.reach)
	for i, w := range all {
		result[i].Unseen = w.Needs != "" && !t.state.logged[w.Needs]
	}
	return result
}

// Of returns how often a recorded run reached each goal, or nil if it had no faults.
func Of(h *history.History) []Reach {
	if len(h.Notes().Faults) == 0 {
		return nil
	}
	t := newTracker()
	for e := range h.Events() {
		t.see(e)
	}
	return t.result()
}

// moment is an event, decoded for the predicates of the goals.
type moment struct {
	at   time.Duration
	kind momentKind
	// node is the node that claims, logs, or is called. term is the term of its claim or log line.
	node string
	term uint64
	what string // the logged step
	// fault is set for the events of the nemesis.
	fault *fault
}

type momentKind uint8

const (
	claims        momentKind = iota + 1
	reportsLeader            // a node reports being leader, without a term
	logs
	called // a client calls node
	indeterminate
	injecting // the injection of a fault starts
	injected  // a fault has taken effect
	healing   // the heal of a fault starts
	healed
)

// fault is an active fault.
type fault struct {
	impact  history.Impact
	actions []string
	began   time.Duration
	acts    bool
	led     map[string]uint64 // the leaders and their terms when it was injected
	apart   []string          // set when its heal starts: deposed leaders that it cut off from a majority
	writes  int               // the number of writes in flight when it was injected
}

func (f *fault) does(action string) bool { return slices.Contains(f.actions, action) }

// kills reports whether the fault ends processes, which later restart with their data.
func (f *fault) kills() bool {
	ends := []string{
		"kill", "lose-power", "lose-names", "crash-at", "fail-at", "lose-power-at", "fail-disk", "damage-files",
	}
	return slices.ContainsFunc(ends, f.does)
}

// state is the known state of a cluster at one moment.
type state struct {
	nodes      []string
	election   time.Duration // the election timeout
	leads      map[string]uint64
	claimed    map[uint64]string // the first claimant of each term
	terms      []time.Duration   // when each new term was first claimed
	top        uint64
	candidates map[uint64][]string // the candidates of each term
	votes      map[string]uint64   // the term of each node's last vote
	reads      []string            // the operations that change nothing
	writes     map[int]bool        // processes whose write is in flight
	faults     map[int]*fault
	healedAt   time.Duration            // the last heal
	lostAt     time.Duration            // when the quorum was lost, or -1
	sending    map[string]time.Duration // when each node began to send a snapshot
	logged     map[string]bool          // the values of Needs that the target provides
}

func newState() state {
	return state{
		election: 150 * time.Millisecond, leads: map[string]uint64{}, claimed: map[uint64]string{},
		candidates: map[uint64][]string{}, votes: map[string]uint64{}, writes: map[int]bool{},
		faults: map[int]*fault{}, sending: map[string]time.Duration{}, logged: map[string]bool{},
		reads: []string{"read"}, healedAt: -1, lostAt: -1,
	}
}

// apply updates the state with an event, and reports whether the event may complete a goal. It ignores malformed
// events, which the checkers report.
func (s *state) apply(e history.Event) (m moment, relevant bool) {
	m = moment{at: e.At, node: e.Node}
	switch {
	case e.Process >= 0:
		return s.call(e, m)
	case e.Process == history.Nemesis:
		return s.fault(e, m)
	case e.F == history.FTest:
		var t history.Test
		if json.Unmarshal(e.Value, &t) == nil {
			s.nodes = t.Nodes
			if t.Timing != nil && t.Timing.Election > 0 {
				s.election = t.Timing.Election
			}
			if len(t.Reads) > 0 {
				s.reads = t.Reads
			}
			for _, what := range t.StepKinds {
				s.logged[what] = true
			}
		}
	case e.F == history.FClaim:
		var c history.Claim
		if json.Unmarshal(e.Value, &c) != nil {
			return m, false
		}
		m.kind, m.term = claims, c.Term
		s.leads[e.Node] = c.Term
		s.logged[leaders] = true
		return m, true
	case e.F == history.FStatus:
		var st history.Status
		switch {
		case json.Unmarshal(e.Value, &st) != nil:
		case st.Role != "leader":
			delete(s.leads, e.Node)
		case len(s.claimed) == 0: // the target has no terms
			s.leads[e.Node] = max(1, st.Term)
			s.logged[leaders] = true
			m.kind = reportsLeader
			return m, true
		}
	case e.F == history.FExit:
		delete(s.leads, e.Node)
	case e.F == history.FStep:
		var t history.Step
		if json.Unmarshal(e.Value, &t) != nil {
			return m, false
		}
		m.kind, m.term, m.what = logs, t.Term, t.What
		switch t.What {
		case history.StepCandidate:
			if !slices.Contains(s.candidates[t.Term], e.Node) {
				s.candidates[t.Term] = append(s.candidates[t.Term], e.Node)
			}
			delete(s.leads, e.Node)
		case history.StepFollower:
			delete(s.leads, e.Node)
		case history.StepVote:
			s.votes[e.Node] = t.Term
		case history.StepSendsSnapshot:
			s.sending[e.Node] = e.At
		}
		return m, true
	}
	return m, false
}

func (s *state) call(e history.Event, m moment) (moment, bool) {
	switch e.Kind {
	case history.Invoke:
		if !slices.Contains(s.reads, e.F) {
			s.writes[e.Process] = true
		}
		m.kind = called
		return m, len(s.leads) > 1
	case history.Info:
		m.kind = indeterminate
		delete(s.writes, e.Process)
		return m, true
	}
	delete(s.writes, e.Process)
	return m, false
}

func (s *state) fault(e history.Event, m moment) (moment, bool) {
	var v history.FaultEvent
	if json.Unmarshal(e.Value, &v) != nil {
		return m, false
	}
	f := s.faults[v.ID]
	switch {
	case e.F != history.FHeal && e.Kind == history.Invoke && v.DeclaredImpact != nil:
		var what struct {
			Deeds []struct {
				Kind string `json:"deed"`
			} `json:"deeds"`
		}
		_ = json.Unmarshal(v.Fault, &what) // a fault without known actions matches no goal
		f = &fault{impact: *v.DeclaredImpact, began: e.At, led: make(map[string]uint64), writes: len(s.writes)}
		for _, d := range what.Deeds {
			f.actions = append(f.actions, d.Kind)
		}
		maps.Copy(f.led, s.leads)
		s.faults[v.ID] = f
		m.kind = injecting
	case f == nil:
		return m, false
	case e.F != history.FHeal && e.Kind == history.OK:
		f.acts = true
		m.kind = injected
	case e.F == history.FHeal && e.Kind == history.Invoke:
		m.kind = healing
		for n, term := range f.led {
			if len(f.impact.Cut) > 0 && term < s.top && s.cutOff(n) {
				f.apart = append(f.apart, n)
			}
		}
	case e.F == history.FHeal && e.Kind == history.OK:
		m.kind = healed
		delete(s.faults, v.ID)
	default:
		return m, false
	}
	m.fault = f
	return m, true
}

// after updates the state once the goals have been evaluated for a moment.
func (s *state) after(m moment) {
	switch m.kind {
	case claims:
		if _, known := s.claimed[m.term]; !known {
			s.claimed[m.term] = m.node
			s.terms = append(s.terms, m.at)
		}
		s.top = max(s.top, m.term)
	case logs:
		if m.what == history.StepInstalledSnapshot {
			clear(s.sending)
		}
	case injected, healed:
		if m.kind == injected && (m.fault.kills() || m.fault.does("replace") || m.fault.does("amnesia")) {
			for _, n := range m.fault.impact.Down {
				delete(s.leads, n)
				delete(s.sending, n)
			}
		}
		if m.fault.does("run-version") { // the node restarts at the injection and at the heal
			for _, n := range m.fault.impact.Version {
				delete(s.leads, n)
			}
		}
		if m.kind == healed {
			s.healedAt = m.at
		}
		switch quorate := s.impact().Quorate(s.nodes); {
		case !quorate && s.lostAt < 0:
			s.lostAt = m.at
		case quorate:
			s.lostAt = -1
		}
	}
}

// activeExcept returns the faults that are in effect, without the given one, which may be nil.
func (s *state) activeExcept(but *fault) (list []*fault) {
	for _, f := range s.faults {
		if f.acts && f != but {
			list = append(list, f)
		}
	}
	return list
}

// impact returns the combined impact of the faults in effect, and impactWithout leaves one of them out.
func (s *state) impact() history.Impact { return s.impactWithout(nil) }

func (s *state) impactWithout(but *fault) (sum history.Impact) {
	for _, f := range s.activeExcept(but) {
		sum = sum.And(f.impact)
	}
	return sum
}
