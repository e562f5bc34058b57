package fault

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

// Nemesis chooses faults, and its [Stream] decides when. It must be pure: the same randomness and view give the same
// fault.
type Nemesis interface {
	// Next returns the next fault, or nil if none is possible now.
	Next(r *rand.Rand, v View) *Fault
}

// Director is like a [Nemesis], but also decides when faults start and when they are healed. It must be deterministic:
// the same randomness and sequence of views give the same moves.
type Director interface {
	// Next returns what to do now, and when to call Next again.
	Next(r *rand.Rand, v View) Move
}

// Move is a decision of a director. If it starts a fault and heals others, the new fault takes effect before the
// others are healed, so that the cluster does not recover in between.
type Move struct {
	Start *Fault // may be nil
	Heal  []int  // IDs of active faults
	// Rush, if set, is a node at which most clients make a write as soon as Start, if any, has taken effect.
	Rush string
	// Probe, if set, are healthy members that are asked for each kind of call. The director is not called again until
	// they have answered or have run out of time. It needs [View].MajorityServes, and a move without Start and Heal.
	Probe []string
	// Wait is how long to wait before the director is asked again. It is asked earlier if one of the events in Until
	// happens, or if one of its faults takes effect or is healed. Events that happened while it was deciding count too.
	Wait  time.Duration
	Until []Trigger
}

// Stream is a fault stream: a nemesis with its own timing. The streams of a test run concurrently.
type Stream struct {
	Name    string
	Nemesis Nemesis
	// Hold is the mean duration of a fault, and Rest is the mean pause after it. Each time is chosen at random between
	// half and one and a half times its mean. If Rest is 0 and When is nil, a fault is healed only after the next one
	// has taken effect.
	Hold, Rest time.Duration
	// When is an event that each fault waits for after the pause. It may be nil.
	When *Trigger
	// Deeds are the kinds of actions in the stream's faults.
	Deeds ActionKinds
	// Direct, if set, creates a director for each run. It replaces Nemesis, Hold, Rest and When.
	Direct func() Director
	// Failovers says that the director carries out [View].Failovers.
	Failovers bool
	// Series, if set, chooses one fault after the other in place of Nemesis, Hold, Rest and When. Each must stop the
	// leader, and lasts until another node leads. The run goes on beyond its time limit until all are done.
	Series []Nemesis
	// Optional names those faults of the Series that a run leaves out if it lacks their capability, and says so. A
	// leader may outlast them, so they are also healed after a few election timeouts without a successor.
	Optional Optional
	// Aiming are the capabilities that the target needs for the stream's target selectors, such as [capability.Leader].
	Aiming []capability.Name
}

// Optional names the faults that a [Stream] can do without.
type Optional struct {
	Faults string // such as "hung disk"
	Need   capability.Name
}

// Needs returns the capabilities without which the stream cannot run.
func (l Stream) Needs() []capability.Name {
	needs := slices.Clone(l.Aiming)
	if l.Direct != nil {
		return needs // a director uses whichever faults are available
	}
	for _, k := range l.Deeds {
		needs = append(append(needs, k.Needs...), k.Asks...)
	}
	return slices.DeleteFunc(needs, func(c capability.Name) bool { return c == l.Optional.Need })
}

// Layout lists the nodes of a run that faults can select.
type Layout struct {
	Nodes      []string
	Companions []string
	Sites      node.Sites
}

// CanAct reports whether a nemesis ever chooses a fault on a healthy cluster with this layout, where any node may be
// the leader and any companion may be a holder.
func CanAct(n Nemesis, l Layout) bool {
	r := rand.New(rand.NewPCG(1, 1)) // a fixed seed keeps the answer reproducible
	for i := range 1000 {
		v := View{
			Nodes: l.Nodes, Up: l.Nodes, Leaders: []string{l.Nodes[i%len(l.Nodes)]}, Sites: l.Sites.Of(l.Nodes),
			OtherVersions: []string{"another"}, Companions: l.Companions, Holders: l.Companions,
		}
		if n.Next(r, v) != nil {
			return true
		}
	}
	return false
}

// Finisher is a director that decides when its faults end, which may be after the time limit. Any other director is
// cut off at that limit.
type Finisher interface {
	Finished(View) bool
}
