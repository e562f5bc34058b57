package harness

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Nemesis picks faults. It decides and does nothing: with the same randomness and the same view
// it picks the same fault.
type Nemesis interface {
	// Next returns the next fault, or nil if the view allows none.
	Next(r *rand.Rand, v View) *Fault
}

// Director decides for itself when faults begin and when they are healed, where a [Nemesis] has the rhythm of its lane.
// It decides and does nothing: with the same randomness and the same views it makes the same moves.
type Director interface {
	// Next returns what is to be done now, and when it is to be asked again.
	Next(r *rand.Rand, v View) Move
}

// Move is a decision of a director. If it starts a fault and heals others, the new fault is in force before the
// others are healed, so that the cluster does not recover in between.
type Move struct {
	Start *Fault // nil begins none
	Heal  []int  // ids of faults in force
	// Wait is how long to wait before the director is asked again. It is asked earlier if one of the events in Until
	// happens, or if one of its faults comes into force or is healed. Events that happened while it was deciding
	// count too.
	Wait  time.Duration
	Until []Trigger
}

// Standing is a fault in force, or on its way.
type Standing struct {
	ID    int
	Fault Fault
	// Since is when it came into force, after so much of the load; 0 before that.
	Since time.Duration
	// Changing says that it is being brought about, or healed: it cannot be healed now.
	Changing bool
}

// View is what a nemesis sees of the cluster.
type View struct {
	Nodes []string // all, in order
	Up    []string // those that run, are not paused, and have a network
	// Unplugged are those that have no network.
	Unplugged []string
	// Stranded are those that clients, and who asks for this view, do not reach.
	Stranded []string
	// Leaders are the nodes that say they lead, the one with the highest term first.
	Leaders []string
	// Companions are those that are clients and run, and Holders those of them that hold something, as far as clients
	// know.
	Companions []string
	Holders    []string
	// Statuses are the answers of nodes about themselves, as far as they answered. A [Director] gets the latest
	// ones that the run has, so that it never waits for a node.
	Statuses map[string]history.Status
	// Elapsed is how long the load has lasted, and Left is how much longer there will be faults. Elapsed, Left, Timing,
	// LogKept, Lease and Events are set for a [Director], but not for a [Nemesis].
	Elapsed, Left time.Duration
	// Standing are the faults of its lane that are in force or on their way, the oldest first. Some of them may be healed
	// as soon as the next one is in force.
	Standing []Standing
	// Out are nodes that are being replaced, and do not belong to the cluster, or not for sure.
	Out []string
	// Sites are the nodes that are near each other; nil if all are.
	Sites [][]string
	// OtherVersions are those that nodes can be restarted as.
	OtherVersions []string
	OfOther       []string // those that are of one
	// Can is what fleet and target can do.
	Can []Capability
	// Timing is how the members find out that their leader is gone; nil if that is not known.
	Timing *history.Timing
	// LogKept is how many log entries the members keep for those that fall behind. A member that lacks older entries
	// is sent a snapshot. 0 means that the number is not known.
	LogKept uint64
	// Lease is how long a holder that nobody hears of keeps what it holds; 0 if nobody holds anything.
	Lease time.Duration
	// Events says how often each event has happened so far. Of the keys, only Event and What are set.
	Events map[Trigger]uint64
}

// Lane is a nemesis with its own rhythm. Lanes act side by side.
type Lane struct {
	Name    string
	Nemesis Nemesis
	// Hold is how long a fault lasts on average, and Rest is how long the cluster is then left alone. Each time is
	// drawn between half and one and a half times its average. If Rest is 0 and When is nil, a fault is healed only
	// after the next one is in force.
	Hold, Rest time.Duration
	// When is what each fault waits for, after the rest; nil if for nothing.
	When *Trigger
	// Deeds are those that its faults are made of.
	Deeds Deeds
	// Direct, if there is one, makes the director of a run, which decides instead of Nemesis, Hold, Rest and When.
	Direct func() Director
	// Aiming is what the target must be able to do for the faults to be aimed.
	Aiming []Capability
}

// Needs returns what the faults of a lane need.
func (l Lane) Needs() []Capability {
	needs := slices.Clone(l.Aiming)
	if l.Direct != nil {
		return needs // it makes do with what there is
	}
	for _, k := range l.Deeds {
		needs = append(append(needs, k.Needs...), k.Asks...)
	}
	return needs
}

// Layout is who there is in a run.
type Layout struct {
	Nodes      []string
	Companions []string
	Sites      Sites
}

// CanAct reports whether a nemesis ever finds anything to do where all nodes run, and any of them may lead, and any
// companion hold something.
func CanAct(n Nemesis, l Layout) bool {
	nodes := l.Nodes
	r := rand.New(rand.NewPCG(1, 1)) // whether it can is no matter of chance
	for i := range 1000 {
		lead := nodes[i%len(nodes)]
		v := View{
			Nodes: nodes, Up: nodes, Leaders: []string{lead}, Sites: l.Sites.Of(nodes), OtherVersions: []string{"another"},
			Companions: l.Companions, Holders: l.Companions,
		}
		if n.Next(r, v) != nil {
			return true
		}
	}
	return false
}
