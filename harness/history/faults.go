package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// Fault is a recorded fault, with the times of its injection and its heal.
type Fault struct {
	FaultEvent
	F     string
	Index int // of the event with which it began
	// Began and InForce are when the injection started and ended, and Healing and Healed the same for the heal. The
	// time of a step that did not happen is [Never]. If the fault ended by itself, Healing is that time.
	Began, InForce, Healing, Healed time.Duration
	// Confirmed says that the fault's effect was observed, and lasted for some time. With Acknowledged, only a part of
	// it was: the request, or the kill that begins a replacement.
	Confirmed bool
	// Err says why the fault is unconfirmed, or why its heal failed.
	Err string
	// Impact has the nodes and links that the fault impairs.
	Impact Impact
}

// Since returns the best estimate of when the fault took effect, or [Never]. A network fault takes effect as soon as
// its injection starts. It is confirmed only after it has dropped or delayed some traffic, and the cluster may notice
// it before that.
func (f Fault) Since() time.Duration {
	if t := f.Impact; f.InForce != Never && len(t.Cut)+len(t.Lossy)+len(t.Slow)+len(t.Garbled) > 0 {
		return f.Began
	}
	return f.InForce
}

// LongFault is a typical timeout of a client, or of a node that forwards a request.
const LongFault = 30 * time.Second

// Long reports whether the fault was confirmed, and lasted for more than [LongFault].
func (f Fault) Long() bool {
	return f.Confirmed && f.Healing != Never && f.Healing-f.InForce > LongFault
}

// Maintenance reports whether the fault is an orderly operation, such as a leadership transfer, a compaction or a
// graceful restart, as opposed to a failure.
func (f Fault) Maintenance() bool {
	if f.Orderly == nil {
		return f.inferredMaintenance()
	}
	return *f.Orderly
}

// minHeld is the least time that a fault must be in effect to count.
const minHeld = time.Millisecond

// fault reads an event of the nemesis. Each fault has four, in this order: the start and the outcome of its injection,
// and the start and the outcome of its heal.
func (r *noteReader) fault(e Event) error {
	v, err := Strictly[FaultEvent](e.Value, "id")
	if err != nil {
		return fmt.Errorf("%s of the nemesis: %w", quote(e.F), err)
	}
	place, known := r.faults[v.ID]
	if e.F != FHeal && e.Kind == Invoke {
		if known {
			return fmt.Errorf("fault %d begins twice", v.ID)
		}
		if r.Test != nil && r.in() != PhaseLoad {
			return fmt.Errorf("fault %d begins outside of phase %s", v.ID, PhaseLoad)
		}
		if v.Nothing || len(v.Evidence) > 0 {
			return fmt.Errorf("fault %d has evidence before it has begun", v.ID)
		}
		f := Fault{
			FaultEvent: v,
			F:          e.F,
			Index:      e.Index,
			Began:      e.At,
			InForce:    Never,
			Healing:    Never,
			Healed:     Never,
			Err:        e.Err,
		}
		if err := f.readImpact(r.either); err != nil {
			return fmt.Errorf("fault %d: %w", v.ID, err)
		}
		r.faults[v.ID] = len(r.Faults)
		r.Faults = append(r.Faults, f)
		return nil
	}
	if !known {
		return fmt.Errorf("%s of fault %d, which has not begun", quote(e.F), v.ID)
	}
	if r.in() == PhaseEnd {
		return fmt.Errorf("%s of fault %d comes after the end", quote(e.F), v.ID)
	}
	f := &r.Faults[place]
	if e.Err != "" {
		f.Err = e.Err
	}
	switch outcome := e.Kind == OK || e.Kind == Info; {
	case e.F == FHeal && e.Kind == Invoke && f.Healing == Never:
		f.Early = v.Early
		f.Healing = e.At - v.Early
	case e.F == FHeal && outcome && f.Healing != Never && f.Healed == Never:
		if e.Kind == OK {
			f.Healed = e.At
		}
	case e.F == f.F && outcome && f.InForce == Never && f.Healing == Never && (e.Kind != OK || !v.Nothing):
		f.InForce, f.Evidence, f.Nothing, f.Lesser, f.Pinned = e.At, v.Evidence, v.Nothing, v.Lesser, v.Pinned
		f.Acknowledged = v.Acknowledged
		f.Confirmed = e.Kind == OK
		if f.Confirmed && !isEvidence(v.Evidence) {
			f.Confirmed, f.Err = false, "it was recorded as confirmed, but has no evidence"
		}
	default:
		return fmt.Errorf("%s (%s) of fault %d is out of order", quote(e.F), e.Kind, v.ID)
	}
	return nil
}

// readImpact sets Impact, and checks its nodes with member.
func (f *Fault) readImpact(member func(node string) error) (err error) {
	if len(f.FaultEvent.Fault) == 0 {
		return errors.New("it does not describe the fault")
	}
	if f.FaultEvent.Fault[0] != '{' {
		return errors.New("its description is not an object")
	}
	if f.DeclaredImpact != nil {
		f.Impact = *f.DeclaredImpact
	} else if f.Impact, err = legacyImpact(f.FaultEvent.Fault); err != nil {
		return err
	}
	for _, node := range f.Impact.members() {
		if err := member(node); err != nil {
			return err
		}
	}
	return nil
}

// ends returns the endpoints of links.
func ends(links []Link) (nodes []string) {
	for _, l := range links {
		nodes = append(nodes, l.From, l.To)
	}
	return nodes
}

// isEvidence reports whether a JSON object has at least one observation.
func isEvidence(text json.RawMessage) bool {
	var seen map[string]json.RawMessage
	if json.Unmarshal(text, &seen) != nil {
		return false
	}
	for what, v := range seen {
		if what != "" && string(v) != "null" {
			return true
		}
	}
	return false
}
