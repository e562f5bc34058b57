package harness

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Event is something that happens in a run and that a fault may wait for.
type Event string

// The events.
const (
	// LeaderElected: a node claims a term that is higher than all before.
	LeaderElected Event = "leader-elected"
	// FollowerBehind: a node that answers has applied fewer entries than another one, by at least the given number. This
	// is a state, and may already exist when a fault begins to wait for it.
	FollowerBehind Event = "behind"
	// WriteAcknowledged: a call that changes something has succeeded: any, or one of the given operation.
	WriteAcknowledged Event = "write-acknowledged"
	// RoleChanged: a node reports another role, term or leader than before, or logs a step of its protocol, such as a
	// vote; see [Teller].
	RoleChanged Event = "role-changed"
	// Logged: a node logs the given step of its protocol, such as [history.ToldSendsSnapshot]; see [Teller].
	Logged Event = "logged"
	// FaultInForce: a fault of the given family, name or lane is in force, or was already.
	FaultInForce Event = "fault"
)

// Trigger is what a fault waits for: data, with a text of the form event[:argument][/delay], such as
// "behind:5000" or "write-acknowledged/300ms".
type Trigger struct {
	Event   Event
	Entries uint64        // of [FollowerBehind]
	Fault   string        // of [FaultInForce]
	What    string        // the operation of [WriteAcknowledged], or the step of [Logged]
	After   time.Duration // how much later than the event
}

// ParseTrigger reads the text of a trigger.
func ParseTrigger(text string) (t Trigger, err error) {
	event, after, delayed := strings.Cut(text, "/")
	event, argument, _ := strings.Cut(event, ":")
	t.Event = Event(event)
	if delayed {
		if t.After, err = time.ParseDuration(after); err != nil || t.After < 0 {
			return t, fmt.Errorf("trigger %q: %s is no time to wait", text, after)
		}
	}
	switch t.Event {
	case WriteAcknowledged:
		t.What = argument
	case Logged:
		if t.What = argument; !slices.Contains(history.AllTold(), argument) {
			return t, fmt.Errorf("trigger %q: logged needs one of %s", text, strings.Join(history.AllTold(), ", "))
		}
	case LeaderElected, RoleChanged:
		if argument != "" {
			return t, fmt.Errorf("trigger %q: %s takes no argument", text, event)
		}
	case FollowerBehind:
		if t.Entries, err = strconv.ParseUint(argument, 10, 63); err != nil || t.Entries == 0 {
			return t, fmt.Errorf("trigger %q: behind needs a number of entries, such as behind:5000", text)
		}
	case FaultInForce:
		if t.Fault = argument; argument == "" {
			return t, fmt.Errorf("trigger %q: fault needs the name of one, such as fault:kill", text)
		}
	default:
		return t, fmt.Errorf("trigger %q: there is no such event; there are %s, %s, %s:ENTRIES, %s, %s:NAME, %s:STEP",
			text, LeaderElected, RoleChanged, FollowerBehind, WriteAcknowledged, FaultInForce, Logged)
	}
	return t, nil
}

// String returns the text of a trigger.
func (t Trigger) String() string {
	text := string(t.Event)
	switch t.Event {
	case FollowerBehind:
		text += ":" + strconv.FormatUint(t.Entries, 10)
	case FaultInForce:
		text += ":" + t.Fault
	}
	if t.What != "" {
		text += ":" + t.What
	}
	if t.After > 0 {
		text += "/" + t.After.String()
	}
	return text
}

// MarshalText implements [encoding.TextMarshaler].
func (t Trigger) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (t *Trigger) UnmarshalText(text []byte) (err error) {
	*t, err = ParseTrigger(string(text))
	return err
}

// happened is what has happened in a run so far, as far as triggers look at it.
type happened struct {
	counts  map[Trigger]uint64 // of events that are no states, by Event and What
	applied map[string]uint64  // by node
	faults  map[string]int     // in force, by family, name and lane
}

// fires reports whether the trigger has fired, given what had happened when it began to wait (then) and by now.
func (t Trigger) fires(then, now happened) bool {
	switch t.Event {
	case FaultInForce:
		return now.faults[t.Fault] > 0
	case FollowerBehind:
		most, least, first := uint64(0), uint64(0), true
		for _, n := range now.applied {
			if most = max(most, n); first || n < least {
				least, first = n, false
			}
		}
		return most-least >= t.Entries
	}
	event := Trigger{Event: t.Event, What: t.What}
	return now.counts[event] > then.counts[event]
}

// events is where a run tells what happens in it, for triggers to hear.
type events struct {
	mu      sync.Mutex
	now     happened
	changed chan struct{} // closed at the next change; nil if nobody waits
}

// tell changes what has happened.
func (e *events) tell(change func(*happened)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.now.applied == nil {
		e.now = happened{counts: map[Trigger]uint64{}, applied: map[string]uint64{}, faults: map[string]int{}}
	}
	change(&e.now)
	if e.changed != nil {
		close(e.changed)
		e.changed = nil
	}
}

// count tells that each of some events has happened once more.
func (e *events) count(events ...Trigger) {
	e.tell(func(h *happened) {
		for _, event := range events {
			h.counts[event]++
		}
	})
}

func (e *events) elected() { e.count(Trigger{Event: LeaderElected}) }

func (e *events) changedRole() { e.count(Trigger{Event: RoleChanged}) }

func (e *events) logged(step string) {
	e.count(Trigger{Event: RoleChanged}, Trigger{Event: Logged, What: step})
}

func (e *events) wrote(f string) {
	e.count(Trigger{Event: WriteAcknowledged}, Trigger{Event: WriteAcknowledged, What: f})
}

func (e *events) status(node string, s history.Status) {
	e.tell(func(h *happened) { h.applied[node] = s.Applied })
}

// silent tells that a node does not answer: how far it is, is not known.
func (e *events) silent(node string) { e.tell(func(h *happened) { delete(h.applied, node) }) }

// fault tells that a fault is in force (+1), or no more (-1).
func (e *events) fault(lane string, f Fault, n int) {
	e.tell(func(h *happened) {
		names := map[string]bool{lane: true, f.Family: true, f.Name(): true}
		for name := range names {
			h.faults[name] += n
		}
	})
}

// faulty reports whether a fault is in force.
func (e *events) faulty() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, n := range e.now.faults {
		if n > 0 {
			return true
		}
	}
	return false
}

// until returns what has happened until now, for [events.await].
func (e *events) until() happened {
	e.mu.Lock()
	defer e.mu.Unlock()
	return happened{counts: maps.Clone(e.now.counts)}
}

// await waits until the trigger fires for something that has happened since then, and after that for the trigger's
// own delay. It reports false if ctx ended first.
func (e *events) await(ctx context.Context, t Trigger, then happened) bool {
	return e.awaitAny(ctx, []Trigger{t}, then)
}

// awaitAny is await for whichever of some triggers fires first.
func (e *events) awaitAny(ctx context.Context, triggers []Trigger, then happened) bool {
	fired := -1
	fires := func() bool {
		fired = slices.IndexFunc(triggers, func(t Trigger) bool { return t.fires(then, e.now) })
		return fired >= 0
	}
	e.mu.Lock()
	for !fires() {
		if e.changed == nil {
			e.changed = make(chan struct{})
		}
		changed := e.changed
		e.mu.Unlock()
		select {
		case <-ctx.Done():
			return false
		case <-changed:
		}
		e.mu.Lock()
	}
	e.mu.Unlock()
	return sleep(ctx, triggers[fired].After)
}
