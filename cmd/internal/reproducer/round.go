package reproducer

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports/story"
)

// A round is recorded faults that a schedule repeats. A literal replay seldom shows a violation again: other nodes win
// the elections, at other times, and a race is mostly lost. So a round follows the leader, waits for the events that
// its faults followed, and keeps the failpoints that they hit.
type round struct {
	steps []step
	nodes []string
	// lead is the calm before the first step, and rest that after the last one.
	lead, rest time.Duration
	// timed ignores the steps' events.
	timed bool
}

// A step is a recorded fault. Its time is the recorded one even if it waits for an event.
type step struct {
	fault.Scheduled
	// id is the index of its event, and told says that the story of the violation has it.
	id      int
	inStory bool
	// overhead is how long its injection and its heal took.
	overhead time.Duration
}

func (s step) end() fault.Duration { return s.At + s.For }

const (
	// A cluster gets some election timeouts to recover before each round.
	leadElections       = 4
	leastLead, mostLead = 500 * time.Millisecond, 2 * time.Second
	// mostRest limits the wait for a violation that came after its faults.
	mostRest = 3 * time.Second
	// mostGap limits the time in which nothing begins or ends. A lease can expire in it.
	mostGap = 5 * time.Second
	// overrun is how long a fault lasts beyond the violation.
	overrun = 300 * time.Millisecond
)

// roundOf returns the faults that began before a violation. It has none if they cannot be read.
func roundOf(h *history.History, violation time.Duration, facts []story.Fact) (r round) {
	recorded, err := fault.ScheduleOf(h)
	if err != nil {
		return r
	}
	notes := h.Notes()
	load, _ := notes.Phase(history.PhaseLoad)
	r = round{nodes: recorded.Nodes, lead: mostLead}
	if timing := notes.Test.Timing; timing != nil {
		r.lead = min(max(leadElections*timing.Election, leastLead), mostLead)
	}

	byStart := map[time.Duration]history.Fault{}
	for _, f := range notes.Faults {
		byStart[f.Began] = f
	}
	var steps []step
	byIndex := map[int]history.Fault{}
	repeatable := map[int][]fault.Fault{}
	for _, planned := range recorded.Faults {
		if f := byStart[load.From+time.Duration(planned.At)]; f.Began <= violation {
			byIndex[f.Index] = f
			faults, lead := nemesis.Repeatable(*planned.Fault)
			repeatable[f.Index] = faults
			planned.At -= min(fault.Duration(lead), planned.At)
			steps = append(steps, step{Scheduled: planned, id: f.Index})
		}
	}
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.At, b.At) })

	elections := electionsOf(notes)
	previous, healed := load.From, load.From
	for _, s := range steps {
		f := byIndex[s.id]
		f.Began = load.From + time.Duration(s.At)
		s.inStory = slices.ContainsFunc(facts, func(fact story.Fact) bool { return fact.Index == f.Index })
		s.For = min(s.For, fault.Duration(max(violation-f.InForce, 0)+overrun))
		s.Leader = leaderAt(elections, f.Began)
		s.When = eventBefore(notes, elections, previous, f.Began)
		if f.Healing <= violation {
			s.Until = electionBefore(elections, f.Began, f.Healing)
		}
		if f.Healed != history.Never {
			s.overhead = f.InForce - f.Began + f.Healed - f.Healing
		}
		for _, one := range repeatable[s.id] {
			s.Fault = &one
			r.steps = append(r.steps, s)
		}
		previous = f.Began
		healed = max(healed, min(f.Healed, violation))
	}
	r.rest = min(max(violation-healed, 0), mostRest)
	return r
}

// electionsOf returns the first sign of the leader of each new term.
func electionsOf(notes *history.Notes) (all []history.Observed[history.Claim]) {
	claims := slices.Clone(notes.Claims)
	for _, s := range notes.Statuses {
		if s.What.Role == "leader" && len(notes.Claims) == 0 {
			claim := history.Claim{Term: s.What.Term}
			claims = append(claims, history.Observed[history.Claim]{At: s.At, Node: s.Node, What: claim})
		}
	}
	var last history.Observed[history.Claim]
	for _, c := range claims {
		isNew := c.What.Term > last.What.Term || c.What.Term == last.What.Term && c.Node != last.Node
		if isNew && slices.Contains(notes.Test.Nodes, c.Node) {
			last = c
			all = append(all, c)
		}
	}
	return all
}

func leaderAt(elections []history.Observed[history.Claim], at time.Duration) (leader string) {
	for _, c := range elections {
		if c.At <= at {
			leader = c.Node
		}
	}
	return leader
}

// electionBefore returns the trigger that fires at the end of a period, counted from its first election, or nil.
func electionBefore(elections []history.Observed[history.Claim], from, to time.Duration) *fault.Trigger {
	for _, c := range elections {
		if from < c.At && c.At <= to {
			return &fault.Trigger{Event: fault.LeaderElected, After: to - c.At}
		}
	}
	return nil
}

// eventBefore returns the trigger that fires as long after an event as a fault began after it, or nil. That is the
// first election since the previous fault, or else a step of the protocol to which the fault seems to react.
func eventBefore(
	notes *history.Notes, elections []history.Observed[history.Claim], previous, began time.Duration,
) *fault.Trigger {
	if election := electionBefore(elections, previous, began); election != nil {
		return election
	}

	const reaction = 30 * time.Millisecond
	for _, t := range notes.LoggedSteps {
		isEvent := slices.Contains(history.AllSteps(), t.What.What) && t.What.What != history.StepFollower
		if isEvent && max(previous, began-reaction) < t.At && t.At <= began {
			return &fault.Trigger{Event: fault.Logged, What: t.What.What, After: began - t.At}
		}
	}
	return nil
}

// encode returns the JSON of a value that has only strings, numbers and valid JSON.
func encode[T any](value T) json.RawMessage {
	text, _ := json.Marshal(value)
	return text
}

// windows returns the parts of a recorded round that may suffice for its violation, the most promising first.
func (r round) windows() (all []round) {
	if len(r.steps) == 0 {
		return nil
	}
	reported := r.keep(func(_ int, s step) bool { return s.inStory })

	// A loss may be seen long after the fault that the story blames.
	last := len(r.steps) - 1
	anchor := last
	for i, s := range r.steps {
		if s.inStory {
			anchor = min(i+1, last)
		}
	}
	if anchor >= last-2 {
		anchor = last
	}

	all = []round{r.upTo(anchor, 5), reported, r.upTo(last, 3), r.upTo(anchor, 10)}
	seen := map[string]bool{}
	for i := range slices.Backward(r.steps[:anchor+1]) {
		if name := r.steps[i].Name(); !seen[name] {
			seen[name] = true
			all = append(all, r.keep(func(k int, _ step) bool { return k == i }))
		}
	}
	all = slices.DeleteFunc(append(all, r), func(w round) bool { return len(w.steps) == 0 })
	for i, w := range all {
		all[i] = w.retime(func(gap time.Duration) time.Duration { return min(gap, mostGap) })
	}
	return all
}

// upTo returns n steps up to the one with an index, and the earlier ones that last until then.
func (r round) upTo(last, n int) round {
	first := max(0, last+1-n)
	return r.keep(func(i int, s step) bool { return i <= last && (i >= first || s.end() > r.steps[last].At) })
}

// ofMembers returns the round without the steps that hit other processes than members.
func (r round) ofMembers() round {
	isOther := func(name string) bool { return !slices.Contains(r.nodes, name) }
	return r.keep(func(_ int, s step) bool { return !slices.ContainsFunc(s.Fault.Nodes, isOther) })
}

func (r round) keep(wanted func(i int, s step) bool) round {
	var kept []step
	for i, s := range r.steps {
		if wanted(i, s) {
			kept = append(kept, s)
		}
	}
	r.steps = kept
	return r
}

// retime changes the gaps between the starts and ends of the steps, but not their order.
func (r round) retime(change func(gap time.Duration) time.Duration) round {
	var times []fault.Duration
	for _, s := range r.steps {
		times = append(times, s.At, s.end())
	}
	slices.Sort(times)
	times = slices.Compact(times)
	moved := map[fault.Duration]fault.Duration{}
	for i := 1; i < len(times); i++ {
		moved[times[i]] = moved[times[i-1]] + fault.Duration(change(time.Duration(times[i]-times[i-1])))
	}

	r.steps = slices.Clone(r.steps)
	for i, s := range r.steps {
		r.steps[i].At = moved[s.At]
		r.steps[i].For = moved[s.end()] - moved[s.At]
		r.steps[i].When = delayed(s.When, change)
		r.steps[i].Until = delayed(s.Until, change)
	}
	r.lead = change(r.lead)
	r.rest = change(r.rest)
	return r
}

// delayed returns a trigger, which may be nil, with its delay changed and rounded.
func delayed(t *fault.Trigger, change func(time.Duration) time.Duration) *fault.Trigger {
	if t == nil {
		return nil
	}
	changed := *t
	changed.After = change(t.After).Round(time.Millisecond)
	return &changed
}

func (r round) stretch(factor float64) round {
	return r.retime(func(gap time.Duration) time.Duration { return time.Duration(factor * float64(gap)) })
}

// schedule returns the steps with their times in a round, and the period. That is 0 if they cannot be repeated. From
// the first event on, each step counts from the one before it, so that they keep their order.
func (r round) schedule() (steps []fault.Scheduled, every time.Duration) {
	const leastHold, unit = 5 * time.Millisecond, 100 * time.Millisecond
	waits := false
	for i, s := range r.steps {
		f := fault.Scheduled{Leader: s.Leader, Fault: s.Fault, For: rounded(max(time.Duration(s.For), leastHold))}
		if s.Stream == "failover" { // it selects the servers' stock timeouts
			f.Stream = s.Stream
		}
		switch {
		case s.When != nil && i > 0 && !r.timed: // the cause of the first step's event is not in the round
			waits = true
			f.When = s.When
		case waits:
			f.At = rounded(time.Duration(s.At - r.steps[i-1].At))
		default:
			f.At = rounded(r.lead + time.Duration(s.At-r.steps[0].At))
		}
		f.Relative = waits
		if s.Until != nil && !r.timed {
			f.Until = s.Until
			f.For += rounded(r.lead / 2)
		}
		steps = append(steps, f)
	}

	if slices.ContainsFunc(r.steps, func(s step) bool { return s.Fault.Family == "upgrade" }) { // each node has one turn
		return steps, 0
	}
	rest := r.rest
	if waits || slices.ContainsFunc(steps, func(f fault.Scheduled) bool { return f.Until != nil }) { // events may be late
		rest = max(rest, r.lead)
	}
	return steps, (r.length() + rest + leastHold + unit).Truncate(unit)
}

// length returns the time until the last step is healed.
func (r round) length() (length time.Duration) {
	for _, s := range r.steps {
		length = max(length, r.lead+time.Duration(s.end()-r.steps[0].At)+s.overhead)
	}
	return length
}

// rounded drops the digits that a person would not read.
func rounded(d time.Duration) fault.Duration { return fault.Duration(d.Round(time.Millisecond)) }

// shortestLoad returns the time limit that a number of rounds need.
func (r round) shortestLoad(rounds int) time.Duration {
	const coolDown = 2 * time.Second // no fault begins in it
	if len(r.steps) == 0 {
		return 0
	}
	_, every := r.schedule()
	return cmp.Or(time.Duration(rounds)*every, r.length()) + coolDown
}
