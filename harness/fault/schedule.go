package fault

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/limits"
)

// ScheduleVersion is the version of the schedule format.
const ScheduleVersion = 1

// Schedule is a list of faults with their times, for --schedule. It is written by hand or recorded by a run.
type Schedule struct {
	// Version is the version of the format, 1. A file may leave it out.
	Version int `json:"version"`
	// Nodes names the members. If it is given, the cluster must have exactly these.
	Nodes []string `json:"nodes,omitempty"`
	// Every repeats the faults with this period, for as long as a whole round fits into the load. By default they
	// happen once. A fault whose trigger has not fired by the end of its round is left out of that round.
	Every Duration `json:"every,omitempty"`
	// Faults lists the faults. In a file, each may also be a sentence, such as "at 5s isolate leader for 3s". See
	// docs/reference/runs.md#schedules.
	Faults []Scheduled `json:"faults"`
	// Required says that a run is unknown unless each fault acts, as the steps of a reproducer must.
	Required bool `json:"-"`
}

// Scheduled is one fault of a schedule.
type Scheduled struct {
	// Stream names the fault stream, which is the sequence of faults that this one belongs to. It is optional.
	Stream string `json:"lane,omitempty"`
	// At is when the fault is injected, counted from the start of the load. If When is set, At is when the wait for
	// that event starts.
	At Duration `json:"at"`
	// Relative counts At from the moment at which the previous fault of the list began. If that is left out, so is this.
	Relative bool `json:"relative,omitempty"`
	// When is an optional trigger to wait for, such as "leader-elected" or, with a delay, "write-acknowledged/300ms".
	When *Trigger `json:"when,omitempty"`
	// For is how long the fault is held.
	For Duration `json:"for"`
	// Until is an optional trigger that ends the fault sooner.
	Until *Trigger `json:"until,omitempty"`
	// Leader is the node that Fault assumes to lead, if any. If another node leads when the fault is due, the two swap
	// their names in this fault and in all later ones that have a Leader. They do not swap while an active fault treats
	// them differently.
	Leader string `json:"leader,omitempty"`
	// Fault is the fault to inject. In Go, it may be nil; the nemesis of Pick then chooses one when it is due.
	Fault *Fault  `json:"fault,omitempty"`
	Pick  *Stream `json:"-"`
}

// Duration is a duration that is encoded as text, such as "2.5s".
type Duration time.Duration

// MarshalText implements [encoding.TextMarshaler].
func (t Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(t).String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (t *Duration) UnmarshalText(text []byte) error {
	d, err := time.ParseDuration(string(text))
	*t = Duration(d)
	return err
}

// ScheduleOf returns the schedule of a recorded run. Faults that certainly had no effect are left out. A fault that was
// never healed is held until the end of the history.
func ScheduleOf(h *history.History) (*Schedule, error) {
	notes := h.Notes()
	if err := notes.Err(); err != nil {
		return nil, fmt.Errorf("the history cannot be read: %w", err)
	}
	load, ok := notes.Phase(history.PhaseLoad)
	if !ok || notes.Test == nil {
		return nil, errors.New("the history has no load phase")
	}
	s := &Schedule{Version: ScheduleVersion, Nodes: notes.Test.Nodes, Faults: []Scheduled{}}
	for _, f := range notes.Faults {
		if f.Nothing {
			continue
		}
		var what Fault
		if json.Unmarshal(f.FaultEvent.Fault, &what) == nil && f.DeclaredImpact != nil && len(what.Deeds) == 0 {
			continue // it was scheduled, but never chosen
		}
		if err := json.Unmarshal(f.FaultEvent.Fault, &what); err != nil || len(what.Deeds) == 0 {
			return nil, fmt.Errorf("fault %d (%s) does not list its actions, because an earlier sunder recorded it", f.ID, f.F)
		}
		if err := what.pin(f.Pinned); err != nil {
			return nil, fmt.Errorf("fault %d (%s): %w", f.ID, f.F, err)
		}
		begun := min(f.InForce, h.End())
		s.Faults = append(s.Faults, Scheduled{
			Stream: f.Stream, At: Duration(f.Began - load.From), For: Duration(max(min(f.Healing, h.End())-begun, 0)),
			Fault: &what,
		})
	}
	return s, nil
}

// pin adds settings to the actions of a fault; see [history.FaultEvent].Pinned.
func (f *Fault) pin(pinned map[int]map[string]json.RawMessage) error {
	for i, more := range pinned {
		if i < 0 || i >= len(f.Deeds) {
			return fmt.Errorf("it pins settings of action %d, which it does not have", i)
		}
		settings, err := Settings[map[string]json.RawMessage](f.Deeds[i])
		if err != nil {
			return err
		}
		all := map[string]json.RawMessage{}
		maps.Copy(all, settings)
		maps.Copy(all, more)
		if f.Deeds[i].With, err = json.Marshal(all); err != nil {
			return err
		}
	}
	return nil
}

// Check validates a schedule for a cluster with this layout and these kinds of actions. Faults must start before until,
// counted from the start of the load.
func (s *Schedule) Check(kinds ActionKinds, l Layout, until time.Duration) error {
	if s.Version != ScheduleVersion {
		return fmt.Errorf("the schedule has version %d, but only version %d is supported", s.Version, ScheduleVersion)
	}
	if len(s.Faults) == 0 {
		return errors.New("the schedule has no faults")
	}
	if s.Nodes != nil && !slices.Equal(s.Nodes, l.Nodes) {
		return fmt.Errorf("the schedule is for a cluster of %d nodes, %v, but this one has %v; use --nodes %d",
			len(s.Nodes), s.Nodes, l.Nodes, len(s.Nodes))
	}
	var errs []error
	if err := s.checkPeriod(until); err != nil {
		errs = append(errs, err)
	}
	if s.Faults[0].Relative {
		errs = append(errs, errors.New("the first fault of the schedule cannot come after another one"))
	}
	for i, f := range s.Faults {
		if err := f.check(kinds, l, until); err != nil {
			errs = append(errs, fmt.Errorf("fault %d of the schedule: %w", i+1, err))
		}
	}
	return errors.Join(errs...)
}

func (s *Schedule) checkPeriod(until time.Duration) error {
	switch {
	case s.Every == 0:
	case s.Every < 0 || slices.ContainsFunc(s.Faults, func(f Scheduled) bool { return f.At+f.For > s.Every }):
		return fmt.Errorf(`all faults must end within "every", which is %v`, time.Duration(s.Every))
	case int(until/time.Duration(s.Every)) > limits.Faults/len(s.Faults):
		return fmt.Errorf(`"every" would make more than %d faults`, limits.Faults)
	}
	return nil
}

func (f Scheduled) check(kinds ActionKinds, l Layout, until time.Duration) error {
	switch {
	case f.Fault == nil && f.Pick == nil:
		return errors.New("it names no fault")
	case f.Leader != "" && !slices.Contains(l.Nodes, f.Leader):
		return fmt.Errorf(`"leader" must be one of the nodes %v, got %q`, l.Nodes, f.Leader)
	case f.At < 0 || f.For <= 0:
		return fmt.Errorf(`"at" must not be negative and "for" must be positive, got %v and %v`,
			time.Duration(f.At), time.Duration(f.For))
	case time.Duration(f.At) >= until:
		return fmt.Errorf("it begins at %v, but faults end %v after the start of the load; use a longer --time-limit",
			time.Duration(f.At), until)
	case time.Duration(f.For) > until+maxOverrun:
		return fmt.Errorf("it is held for %v, but faults end %v after the start of the load; use a longer --time-limit",
			time.Duration(f.For), until)
	case f.Fault != nil:
		return kinds.Check(*f.Fault, slices.Concat(l.Nodes, l.Companions))
	case !CanAct(f.Pick.Nemesis, l):
		return fmt.Errorf("%s is not possible on the nodes %v", f.Pick.Name, l.Nodes)
	}
	return nil
}

// maxOverrun is how much longer a scheduled fault may be held than the time in which faults may begin.
const maxOverrun = 5 * time.Second

// Needs returns the capabilities that the fault needs.
func (f Scheduled) Needs(kinds ActionKinds) []capability.Name {
	switch {
	case f.Fault == nil && f.Pick == nil:
		return nil
	case f.Fault == nil:
		return f.Pick.Needs()
	}
	return kinds.Needs(*f.Fault)
}

// Name returns the name of the fault, or of the nemesis that will choose it.
func (f Scheduled) Name() string {
	switch {
	case f.Fault == nil && f.Pick == nil:
		return ""
	case f.Fault == nil:
		return f.Pick.Name
	}
	return f.Fault.Name()
}

// Write writes the schedule to a file, with one fault on each line.
func (s *Schedule) Write(path string) error {
	head, err := json.Marshal(s.Nodes)
	if err != nil {
		return err
	}
	if s.Every != 0 {
		head = fmt.Appendf(head, ",\n \"every\": %q", time.Duration(s.Every))
	}
	var faults []string
	for _, f := range s.Faults {
		text, err := json.Marshal(f)
		if err != nil {
			return err
		}
		faults = append(faults, "\n  "+string(text))
	}
	const layout = "{\n \"version\": %d,\n \"nodes\": %s,\n \"faults\": [%s\n ]\n}\n"
	text := fmt.Sprintf(layout, s.Version, head, strings.Join(faults, ","))
	return os.WriteFile(path, []byte(text), 0o644)
}
