package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// noteReader reads notes in their order.
type noteReader struct {
	*Notes
	h        *History
	faults   map[int]int   // by id: index in Faults
	began    map[Phase]int // by phase: the event with which it began
	claims   decodeCache[Claim]
	statuses decodeCache[Status]
}

// phases are all phases in their order.
var phases = []Phase{PhaseLaunch, PhaseLoad, PhaseHeal, PhaseRecover, PhaseFinal, PhaseEnd}

func readNotes(h *History) *Notes {
	r := noteReader{Notes: &Notes{}, h: h, faults: make(map[int]int), began: make(map[Phase]int)}
	for _, i := range h.others {
		if err := r.read(int(i), h.record(int(i))); err != nil {
			r.Problems = append(r.Problems, Problem{int(i), err.Error()})
		}
	}
	for i := range r.Phases {
		r.Phases[i].To = h.End()
		if i+1 < len(r.Phases) {
			r.Phases[i].To = r.Phases[i+1].From
		}
	}
	for i := range r.Faults {
		f := &r.Faults[i]
		f.migrate()
		if held := f.Healing - f.InForce; f.Confirmed && held < minHeld {
			f.Confirmed, f.Err = false, fmt.Sprintf("it was active for only %v", held)
		}
	}
	r.refuteFaults()
	r.observeTransfers()
	if load, ok := r.began[PhaseLoad]; r.Test != nil && h.first > 0 && (!ok || h.first-1 < load) {
		r.Problems = append(r.Problems, Problem{h.first - 1, "a client calls before phase load"})
	}
	if end, ok := r.began[PhaseEnd]; ok && h.last-1 > end {
		r.Problems = append(r.Problems, Problem{h.last - 1, "a client calls, or is answered, after phase end"})
	}
	if len(h.others) > 0 && r.Test == nil && len(r.Problems) == 0 {
		r.Problems = append(
			r.Problems,
			Problem{0, "the history has notes, but does not begin with a description of the run"},
		)
	}
	return r.Notes
}

// in returns the phase that the run is in; empty before the first.
func (r *noteReader) in() Phase {
	if n := len(r.Phases); n > 0 {
		return r.Phases[n-1].Phase
	}
	return ""
}

// member returns an error if the run lists its nodes, and node is not one of them.
func (r *noteReader) member(node string) error {
	if r.Test != nil && len(r.Test.Nodes) > 0 && !slices.Contains(r.Test.Nodes, node) {
		return fmt.Errorf("%s is not a node of the run", quote(node))
	}
	return nil
}

// companion returns an error if node is not a companion of the run.
func (r *noteReader) companion(node string) error {
	if r.Test != nil && !slices.Contains(r.Test.Companions, node) {
		return fmt.Errorf("%s is not a companion of the cluster", quote(node))
	}
	return nil
}

// either returns an error if node is neither a member nor a companion.
func (r *noteReader) either(node string) error {
	if r.companion(node) == nil {
		return nil
	}
	return r.member(node)
}

// read reads one event that is not from a client.
func (r *noteReader) read(i int, rec *record) error {
	f := r.h.names.text(uint32(rec.f))
	if rec.process == Nemesis {
		return r.fault(r.h.Event(i))
	}
	if rec.kind != Note {
		return fmt.Errorf("%s of process %d is a %s, but must be a note", quote(f), rec.process, rec.kind)
	}
	if rec.process == Observer {
		return r.observed(i, rec, f)
	}
	value := r.h.valueOf(rec).Text()
	switch f {
	case FTest:
		return r.test(i, value)
	case FPhase:
		return r.phase(i, rec.at, value)
	case FMachine:
		if err := once(&r.Machine, f, value, "late_p99_ns", "late_max_ns"); err != nil {
			return err
		}
		return r.Machine.validate()
	case FStall:
		s, err := Strictly[Stall](value, "took_ns")
		if err != nil {
			return fmt.Errorf("the stall: %w", err)
		}
		r.Stalls = append(r.Stalls, Observed[Stall]{i, rec.at, "", s})
		return nil
	case FProvocation:
		p, err := Strictly[Provocation](value, "trigger")
		if err != nil {
			return fmt.Errorf("the provocation: %w", err)
		}
		r.Provocations = append(r.Provocations, Observed[Provocation]{i, rec.at, "", p})
		return nil
	case FCapacity:
		return once(&r.Capacity, f, value, "throughput", "limit")
	case FUpgrade:
		return once(&r.Upgrade, f, value, "to")
	case FRestore:
		return once(&r.Restore, f, value, "began_ns", "ended_ns")
	case FInterference:
		return once(&r.Interference, f, value, "why")
	case FFailpoints:
		return once(&r.Failpoints, f, value)
	case FRecovery:
		if r.in() == PhaseFinal && r.Recovery != nil && r.Recovery.Served {
			r.Recovery = nil // a final write has failed, so the cluster had not recovered after all
		} else if r.in() != PhaseRecover {
			return fmt.Errorf("the recovery is recorded outside of phase %s", PhaseRecover)
		}
		return once(&r.Recovery, f, value, "served")
	case FMembers:
		return r.members(&r.Memberships, i, rec.at, "", value)
	case FProbe:
		return r.probe(i, rec)
	case FTap:
		return r.tap(i, rec.at, value)
	case FFinding:
		f, err := Strictly[Finding](value, "checker", "why")
		if err != nil {
			return fmt.Errorf("the finding: %w", err)
		}
		r.Findings = append(r.Findings, f)
		return nil
	case FLast:
		if r.in() != PhaseFinal {
			return fmt.Errorf("the final calls are recorded outside of phase %s", PhaseFinal)
		}
		return r.last(value)
	}
	return fmt.Errorf("unknown note %s of the controller", quote(f))
}

func (r *noteReader) observed(i int, rec *record, f string) error {
	node := r.h.names.text(uint32(rec.node))
	value := r.h.valueOf(rec)
	if node == "" {
		return fmt.Errorf("the %s names no node", quote(f))
	}
	known := r.member
	switch f {
	case FLost, FGuarded:
		known = r.companion
	case FExit:
		known = r.either
	}
	if err := known(node); err != nil {
		return fmt.Errorf("the %s: %w", quote(f), err)
	}
	switch f {
	case FClaim:
		c, err := r.claims.read(value, "term", "source")
		switch {
		case err != nil:
			return fmt.Errorf("the claim of %s: %w", quote(node), err)
		case c.Term == 0:
			return fmt.Errorf("the claim of %s is for term 0, but terms start at 1", quote(node))
		case c.Source != "log" && c.Source != "status":
			return fmt.Errorf("the claim of %s has the source %s, which is neither log nor status", quote(node), quote(c.Source))
		}
		r.Claims = append(r.Claims, Observed[Claim]{i, rec.at, node, c})
	case FStatus:
		s, err := r.statuses.read(value, "role", "term")
		if err != nil {
			return fmt.Errorf("the status of %s: %w", quote(node), err)
		}
		r.Statuses = append(r.Statuses, Observed[Status]{i, rec.at, node, s})
	case FHash:
		s, err := Strictly[Hash](value.Text(), "revision", "sum")
		switch {
		case err != nil:
			return fmt.Errorf("the hash of %s: %w", quote(node), err)
		case s.Sum == "":
			return fmt.Errorf("the hash of %s has no sum", quote(node))
		}
		r.Hashes = append(r.Hashes, Observed[Hash]{i, rec.at, node, s})
	case FVoters:
		return r.members(&r.Voters, i, rec.at, node, value.Text())
	case FStored:
		return r.stored(i, rec, node)
	case FGap:
		return r.gap(i, rec, node)
	case FReload:
		return r.reload(i, rec, node)
	case FLeadership:
		return r.leadership(i, rec, node)
	case FCPUWait:
		return r.cpuWait(i, rec, node)
	case FHang:
		return r.hang(i, rec, node)
	case FMessage:
		return r.message(i, rec.at, node, value.Text())
	case FAlias:
		a, err := Strictly[Alias](value.Text(), "alias")
		if err != nil {
			return fmt.Errorf("the alias of %s: %w", quote(node), err)
		}
		r.Aliases = append(r.Aliases, Observed[Alias]{i, rec.at, node, a})
	case FAlarm:
		a, err := Strictly[Alarm](value.Text(), "what", "line")
		if err != nil {
			return fmt.Errorf("the alarm of %s: %w", quote(node), err)
		}
		r.Alarms = append(r.Alarms, Observed[Alarm]{i, rec.at, node, a})
	case FBacktrace:
		return r.backtrace(rec, node)
	case FStep:
		t, err := Strictly[Step](value.Text(), "what")
		if err != nil {
			return fmt.Errorf("the logged step of %s: %w", quote(node), err)
		}
		r.LoggedSteps = append(r.LoggedSteps, Observed[Step]{i, rec.at, node, t})
	case FLost:
		l, err := Strictly[Lost](value.Text(), "process", "lock", "token", "at_ns")
		if err == nil {
			err = l.validate(rec.at)
		}
		if err != nil {
			return fmt.Errorf("the loss at %s: %w", quote(node), err)
		}
		r.Lost = append(r.Lost, Observed[Lost]{i, rec.at, node, l})
	case FGuarded:
		g, err := Strictly[Guarded](value.Text(), "seq", "process", "lock", "token", "highest", "value", "accepted")
		last := uint64(0)
		if n := len(r.Guarded); n > 0 {
			last = r.Guarded[n-1].What.Seq
		}
		if err == nil {
			err = g.validate(last)
		}
		if err != nil {
			return fmt.Errorf("the write to %s: %w", quote(node), err)
		}
		r.Guarded = append(r.Guarded, Observed[Guarded]{i, rec.at, node, g})
	case FExit:
		var e Exit
		if !value.Empty() {
			var err error
			if e, err = Strictly[Exit](value.Text()); err != nil {
				return fmt.Errorf("the exit of %s: %w", quote(node), err)
			}
		}
		r.Exits = append(r.Exits, Observed[Exit]{i, rec.at, node, e})
		r.inferBacktrace(node, e)
	case FEarlyExit:
		e, err := Strictly[Exit](value.Text())
		switch {
		case err != nil:
			return fmt.Errorf("the early exit of %s: %w", quote(node), err)
		case r.in() != PhaseLaunch:
			return fmt.Errorf("the early exit of %s is recorded outside of phase %s", quote(node), PhaseLaunch)
		}
		r.EarlyExits = append(r.EarlyExits, Observed[Exit]{i, rec.at, node, e})
	default:
		return fmt.Errorf("unknown note %s of the observer", quote(f))
	}
	return nil
}

// formatVersion is the version of the history format.
const formatVersion = 1

func (r *noteReader) test(i int, value json.RawMessage) error {
	t, err := Strictly[Test](value)
	switch {
	case i != 0:
		return errors.New("the description of the run must be the first event, once")
	case err != nil:
		return fmt.Errorf("the description of the run: %w", err)
	}
	t.migrate()
	r.Test = &t // even an invalid description helps a report
	switch {
	case t.Version != formatVersion:
		return fmt.Errorf("the history has format version %d, but this sunder reads only version %d",
			t.Version, formatVersion)
	case len(t.Nodes) > limits.Nodes || len(t.Companions) > limits.Clients+1: // +1 for the guarded resource
		r.Test = nil
		return fmt.Errorf("the description of the run has more than %d nodes, or more companions than %d clients need",
			limits.Nodes, limits.Clients)
	case len(t.Checkers) == 0:
		return errors.New("the description of the run names no checkers")
	case t.MinRate < 0 || t.RecoverWithin < 0:
		return errors.New("the description of the run has a negative minimum rate or recovery time")
	case t.Speed < 0:
		return errors.New("the description of the run has a negative speed")
	}
	if err := validateWorkloads(t.Workloads); err != nil {
		t.Workloads = nil
		return err
	}
	known := make(map[string]bool)
	for _, n := range slices.Concat(t.Nodes, t.Companions) {
		if n == "" || known[n] {
			return fmt.Errorf("the description of the run names node %s twice, or one without a name", quote(n))
		}
		known[n] = true
	}
	return nil
}

// members reads a membership change.
func (r *noteReader) members(
	into *[]Observed[Members], i int, at time.Duration, by string, value json.RawMessage,
) error {
	m, err := Strictly[Members](value, "nodes")
	switch {
	case err != nil:
		return fmt.Errorf("the members: %w", err)
	case len(m.Nodes) == 0:
		return errors.New("the cluster has no members")
	}
	for k, node := range m.Nodes {
		if err := r.member(node); err != nil {
			return fmt.Errorf("the members: %w", err)
		}
		if slices.Contains(m.Nodes[:k], node) {
			return fmt.Errorf("the members: %s is named twice", quote(node))
		}
	}
	*into = append(*into, Observed[Members]{i, at, by, m})
	return nil
}

// last reads the plan of the final calls.
func (r *noteReader) last(value json.RawMessage) error {
	var raw struct {
		Calls []json.RawMessage `json:"calls"`
	}
	last, err := Strictly[Last](value, "calls")
	several := r.Test != nil && len(r.Test.Workloads) > 0
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", FLast, err)
	case several && !slices.ContainsFunc(r.Test.Workloads, func(w Workload) bool { return w.Name == last.Workload }),
		!several && last.Workload != "":
		return fmt.Errorf("%s names workload %s, which the run does not have", FLast, quote(last.Workload))
	case r.Last != nil || r.lasts[last.Workload] != nil:
		return fmt.Errorf("%s appears twice", FLast)
	case !several:
		r.Last = &last
	case r.lasts == nil:
		r.lasts = map[string]*Last{last.Workload: &last}
	default:
		r.lasts[last.Workload] = &last
	}
	if err := json.Unmarshal(value, &raw); err != nil {
		return err
	}
	for _, c := range raw.Calls {
		if _, err := Strictly[LastCall](c, "f", "key"); err != nil {
			return fmt.Errorf("a final call: %w", err)
		}
	}
	return nil
}

// validate checks that the figures are possible.
func (m *Machine) validate() error {
	for _, share := range []float64{m.Idle, m.Ours, m.Others} {
		if share < 0 || share > 1 {
			return fmt.Errorf("a share of CPU time must be from 0 to 1, got %v", share)
		}
	}
	if m.LateP99 < 0 || m.LateMax < m.LateP99 {
		return fmt.Errorf("timer lateness cannot have a 99th percentile of %v and a maximum of %v", m.LateP99, m.LateMax)
	}
	return nil
}

func (r *noteReader) phase(i int, at time.Duration, value json.RawMessage) error {
	p, err := Strictly[Phase](value)
	if err != nil {
		return fmt.Errorf("the phase: %w", err)
	}
	place := slices.Index(phases, p)
	if place < 0 {
		return fmt.Errorf("there is no phase %s", quote(string(p)))
	}
	if n := len(r.Phases); n > 0 && slices.Index(phases, r.Phases[n-1].Phase) >= place {
		return fmt.Errorf("phase %s comes after phase %s", p, r.Phases[n-1].Phase)
	}
	r.Phases = append(r.Phases, Span{Phase: p, From: at})
	r.began[p] = i
	return nil
}
