package fault

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Event is a kind of event that a fault can wait for.
type Event string

// The values of Event.
const (
	// LeaderElected: a node claims a term that is higher than all before.
	LeaderElected Event = "leader-elected"
	// FollowerBehind: a node that answers has applied fewer entries than another one, by at least the given number. This
	// is a state, and may already exist when a fault begins to wait for it.
	FollowerBehind Event = "behind"
	// WriteAcknowledged: a write has succeeded. A trigger may name its operation.
	WriteAcknowledged Event = "write-acknowledged"
	// RoleChanged: a node reports another role, term or leader than before, or logs a step of its protocol, such as a
	// vote; see [target.StepParser].
	RoleChanged Event = "role-changed"
	// Logged: a node logs the given step of its protocol, such as [history.StepSendsSnapshot]; see [target.StepParser].
	Logged Event = "logged"
	// InEffect: a fault of the given family, name or stream is in effect. This too is a state.
	InEffect Event = "fault"
	// VoteGranted, AppendAcknowledged and CommitAdvanced: a voter sends its vote, a follower acknowledges new entries,
	// or a leader sends a higher commit index than any before. A trigger may name that node. These events need
	// [capability.LinkTap], and are noticed a few milliseconds after the message has left its sender.
	VoteGranted        Event = "vote-granted"
	AppendAcknowledged Event = "append-acknowledged"
	CommitAdvanced     Event = "commit-advanced"
)

// Trigger is an event that a fault waits for. Its text has the form event[:argument][/delay], such as "behind:5000" or
// "write-acknowledged/300ms".
type Trigger struct {
	Event   Event
	Entries uint64        // of [FollowerBehind]
	Fault   string        // of [InEffect]
	What    string        // the operation of [WriteAcknowledged], the step of [Logged], or the sender of a message
	After   time.Duration // the delay after the event
}

// ParseTrigger reads the text of a trigger.
func ParseTrigger(text string) (t Trigger, err error) {
	event, after, delayed := strings.Cut(text, "/")
	event, argument, _ := strings.Cut(event, ":")
	t.Event = Event(event)
	if delayed {
		t.After, err = time.ParseDuration(after)
		if err != nil || t.After < 0 {
			return t, fmt.Errorf("trigger %q: %s is not a valid delay", text, after)
		}
	}
	switch t.Event {
	case WriteAcknowledged, VoteGranted, AppendAcknowledged, CommitAdvanced:
		t.What = argument
	case Logged:
		t.What = argument
		if !slices.Contains(history.AllSteps(), argument) {
			return t, fmt.Errorf("trigger %q: logged needs one of %s", text, strings.Join(history.AllSteps(), ", "))
		}
	case LeaderElected, RoleChanged:
		if argument != "" {
			return t, fmt.Errorf("trigger %q: %s takes no argument", text, event)
		}
	case FollowerBehind:
		t.Entries, err = strconv.ParseUint(argument, 10, 63)
		if err != nil || t.Entries == 0 {
			return t, fmt.Errorf("trigger %q: behind needs a number of entries, such as behind:5000", text)
		}
	case InEffect:
		t.Fault = argument
		if argument == "" {
			return t, fmt.Errorf("trigger %q: fault needs a name, such as fault:kill", text)
		}
	default:
		return t, fmt.Errorf("trigger %q: unknown event; use one of %s, %s, %s:ENTRIES, %s, %s:NAME, "+
			"%s:STEP, %s, %s, %s", text, LeaderElected, RoleChanged, FollowerBehind, WriteAcknowledged, InEffect,
			Logged, VoteGranted, AppendAcknowledged, CommitAdvanced)
	}
	return t, nil
}

// String returns the text of a trigger.
func (t Trigger) String() string {
	text := string(t.Event)
	switch t.Event {
	case FollowerBehind:
		text += ":" + strconv.FormatUint(t.Entries, 10)
	case InEffect:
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
