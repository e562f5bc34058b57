package scheduler

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// overlaps makes two operations meet on one member: it holds a goroutine in the middle of the first, and causes the
// second. By chance, that almost never happens, because each operation is rare and short. Enumerating the places to
// hold finds more than choosing them at random does (Dong et al., ATC 2025).
type overlaps struct {
	firsts, seconds []operation
	tried           map[[2]string]int    // by the names of two operations
	known           map[string]knowledge // by the base name of an operation
	functions       map[string][]string  // see [fault.View]
	// careful says that a goroutine must not resume if it was held in the Raft library.
	careful bool
}

// knowledge is what earlier overlaps have shown of an operation.
type knowledge struct {
	// points counts the failpoints that it is known to pass, and inLibrary those of them in the Raft library.
	points, inLibrary int
	// catches and misses count the attempts to hold it.
	catches, misses int
}

// newOverlaps returns nil for a cluster without failpoints.
func newOverlaps(c Catalogue, v fault.View) *overlaps {
	if !c.supports(v, "freeze") || !c.supports(v, "kill") {
		return nil
	}
	o := &overlaps{
		tried: map[[2]string]int{}, known: map[string]knowledge{}, functions: v.Functions,
		careful: slices.Contains(v.Avoid, target.StalledGoroutines),
	}
	for _, op := range operations {
		if !c.supports(v, op.family) || op.needs != nil && !op.needs(v) || op.peers && alone(v) {
			continue
		}
		if !op.onlySecond {
			o.firsts = append(o.firsts, op)
		}
		if !op.onlyFirst {
			o.seconds = append(o.seconds, op)
		}
	}
	o.remember(c.Families["freeze"].Counts)
	return o
}

// remember takes the attempts of earlier runs.
func (o *overlaps) remember(counts trap.Counts) {
	for m, n := range counts.Overlaps {
		o.tried[[2]string{m.Operation, m.Then}] += n
	}
	for site, attempts := range counts.Attempts {
		k := o.known[trap.WithoutPeerState(site.Operation)]
		if site.Point == trap.Nowhere {
			k.misses += attempts
		} else {
			k.catches += attempts
		}
		hasHealthyPeer := site.Operation == trap.WithoutPeerState(site.Operation) // that variant has all failpoints
		if site.Point != trap.Nowhere && hasHealthyPeer {
			k.points++
			if trap.InPackage(site.Point, raftPackage) {
				k.inLibrary++
			}
		}
		o.known[trap.WithoutPeerState(site.Operation)] = k
	}
}

// next returns the pair that was tried least, relative to its weight.
func (o *overlaps) next(r *rand.Rand) (first, second operation) {
	least := math.Inf(1)
	for _, a := range o.firsts {
		for _, b := range o.seconds {
			if !o.possible(a, b) {
				continue
			}
			// The random term breaks ties, also between searches that continue from the same counts.
			tried := (float64(o.tried[[2]string{a.name, b.name}]) + r.ExpFloat64()) / o.weight(a, b)
			if tried < least {
				least, first, second = tried, a, b
			}
		}
	}
	o.tried[[2]string{first.name, second.name}]++
	return first, second
}

// possible reports whether the second operation can be caused while the first is held.
func (o *overlaps) possible(first, second operation) bool {
	// A process that is shutting down cannot end again, and does not stay to catch up.
	if first.ends && (second.ends || second.writes || second.resumes) {
		return false
	}
	twoImpaired := first.name != trap.WithoutPeerState(first.name) && second.name != trap.WithoutPeerState(second.name)
	if second.name == failName && (first.topic != storage || len(o.functions[trap.WithoutPeerState(first.name)]) == 0) {
		return false
	}
	mustResume := first.ends || second.resumes || second.ends && second.name != crashName
	unsafe := mustResume && o.onlyInLibrary(first)
	return !twoImpaired && !unsafe
}

// onlyInLibrary reports whether a careful overlap cannot hold an operation and let it resume.
func (o *overlaps) onlyInLibrary(op operation) bool {
	k := o.known[trap.WithoutPeerState(op.name)]
	return o.careful && k.misses > 0 && k.points > 0 && k.inLibrary == k.points
}

// crashWeight is how many times as often as another operation a crash follows one on the storage. It shows what each
// step has left on the disk, so its outcome differs at more failpoints, and it takes little time.
const crashWeight = 8

// weight returns the share of the overlaps that a pair gets, relative to the others.
func (o *overlaps) weight(first, second operation) float64 {
	weight := o.yield(first)
	switch {
	case second.name == crashName && first.topic == storage:
		weight *= crashWeight
	case second.name == crashName:
		weight *= crashWeight / 2
	case first.topic == storage && second.name == receiveName: // it replaces all that the held goroutine works on
		weight *= 12
	case first.topic == storage && second.name == trap.Error:
		weight *= 4
	case first.topic == leadership && second.topic == leadership:
		weight *= 5
	case first.topic == storage && second.topic == storage:
		weight *= 3
	}
	for _, op := range []operation{first, second} {
		weight /= 1 + op.slowness
		if op.name != trap.WithoutPeerState(op.name) {
			weight /= 2
		}
	}
	return weight
}

// yield rates a first operation by the number of places at which it can be held, and by how often that has worked.
func (o *overlaps) yield(first operation) float64 {
	const fewestPoints, mostPoints = 10, 30 // or the load, which passes hundreds, would take all the time
	k := o.known[trap.WithoutPeerState(first.name)]
	if len(o.functions[trap.WithoutPeerState(first.name)]) == 0 { // its holds are guesses
		return fewestPoints
	}
	if k.catches+k.misses == 0 {
		return mostPoints
	}
	const benefitOfDoubt = 4
	success := float64(k.catches+benefitOfDoubt) / float64(k.catches+k.misses+benefitOfDoubt)
	return success * float64(min(fewestPoints+k.points, mostPoints))
}

// fillers returns quick operations to cause before the second, because reaching the hold takes longer than they do.
// They are often left out, since one may repair or prevent the harm of another: they flush and sync, and give timers
// and queues time to run out.
func (o *overlaps) fillers(r *rand.Rand, first, second operation) []operation {
	some := r.IntN(3) == 0
	quick := slices.DeleteFunc(random.Shuffled(r, o.seconds), func(op operation) bool {
		switch op.name {
		case second.name:
			return true
		case returnName: // the held goroutine then belongs to an earlier term of the same leader
			return first.topic != leadership || r.IntN(2) == 0
		}
		return !some || !op.quick || r.IntN(3) == 0
	})
	for _, op := range quick {
		o.tried[[2]string{first.name, op.name}]++
	}
	return quick
}

// mustCrash decides whether a careful overlap ends with a crash. Otherwise it holds a goroutine outside the library.
func (o *overlaps) mustCrash(r *rand.Rand, first, second operation) bool {
	switch k := o.known[trap.WithoutPeerState(first.name)]; {
	case !o.careful || first.ends || second.resumes:
		return false
	case second.ends: // a shutdown lets the goroutine resume
		return second.name == crashName
	case len(o.functions[trap.WithoutPeerState(first.name)]) == 0:
		return r.IntN(2) == 0
	case o.onlyInLibrary(first):
		return true
	default: // only a crash lets the library's failpoints have their turn
		return k.inLibrary > 0 && r.IntN(4) == 0
	}
}
