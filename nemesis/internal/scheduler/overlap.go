package scheduler

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// overlaps makes two operations meet on one member: it holds a goroutine in the middle of the first, and causes the
// second. By chance, that almost never happens, because each operation is rare and short. Enumerating the places to
// hold finds more than choosing them at random does (Dong et al., ATC 2025).
type overlaps struct {
	firsts, seconds []operation
	tried           map[[2]string]int // by the names of two operations
	points          map[string]int    // by operation: the number of failpoints at which it was held
	// careful says that a goroutine must not resume if it was held in the Raft library.
	careful bool
}

// newOverlaps returns nil for a cluster without failpoints.
func newOverlaps(c Catalogue, v fault.View) *overlaps {
	if !c.supports(v, "freeze") || !c.supports(v, "kill") {
		return nil
	}
	o := &overlaps{
		tried: map[[2]string]int{}, points: map[string]int{}, careful: slices.Contains(v.Avoid, target.StalledGoroutines),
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
	for first, points := range c.Families["freeze"].Tried {
		o.points[first] = len(points)
		for _, counts := range points {
			for second, n := range counts {
				o.tried[[2]string{first, second}] += n
			}
		}
	}
	return o
}

// crashWeight is how many times as often as another operation a crash follows. It shows what each step has left on the
// disk, so its outcome differs at more failpoints, and it takes little time.
const crashWeight = 4

// next returns the pair that was tried least, relative to the number of places at which its first can be held.
func (o *overlaps) next(r *rand.Rand) (first, second operation) {
	const mostPoints = 20 // or the load, which passes hundreds, would take all the time
	least := math.Inf(1)
	for _, a := range o.firsts {
		for _, b := range o.seconds {
			// The random term breaks ties, also between searches that continue from the same counts.
			tried := (float64(o.tried[[2]string{a.name, b.name}]) + r.Float64()) / float64(mostPoints/2+
				min(o.points[a.name], mostPoints))
			if b.name == crashName {
				tried /= crashWeight
			}
			// A process that is shutting down cannot end again, and does not stay to catch up.
			impossible := a.ends && (b.ends || b.writes)
			if tried < least && !impossible {
				least, first, second = tried, a, b
			}
		}
	}
	o.tried[[2]string{first.name, second.name}]++
	return first, second
}

// fillers returns quick operations to cause before the second, because reaching the hold takes longer than they do.
// Each is sometimes left out, since one may repair or prevent the harm of another.
func (o *overlaps) fillers(r *rand.Rand, first, second operation) []operation {
	if second.name == crashName && r.IntN(2) == 0 { // they flush and sync, and give timers time to do so
		return nil
	}
	quick := slices.DeleteFunc(random.Shuffled(r, o.seconds), func(op operation) bool {
		return !op.quick || op.name == second.name || r.IntN(3) == 0
	})
	for _, op := range quick {
		o.tried[[2]string{first.name, op.name}]++
	}
	return quick
}

// scenario plays the next overlap. Sometimes the clients pause, or the subject restarts at the end, which shows what
// the overlap has left on its disk.
func (o *overlaps) scenario(r *rand.Rand) []step {
	first, second := o.next(r)
	then := append(o.fillers(r, first, second), second)
	if !second.ends && r.IntN(2) == 0 { // the hold may keep it from finishing, and it then meets itself
		then = append(then, second)
	}
	// A careful overlap either ends with a crash, or holds a goroutine outside the library. A shutdown lets it resume.
	mustCrash := o.careful && !first.ends && (second.name == crashName || !second.ends && r.IntN(2) == 0)
	if mustCrash && second.name != crashName {
		then = append(then, operations[slices.IndexFunc(operations, func(op operation) bool { return op.name == crashName })])
	}
	steps := []step{chooseSubject(first.leads), recast}
	if first.prepare != nil {
		steps = append(steps, first.prepare(r)...)
	}
	if writes := first.writes || slices.ContainsFunc(then, func(op operation) bool { return op.writes }); !writes &&
		r.IntN(3) == 0 {
		steps = append(steps, launch(idle, all), awaitLaunched(idle, all))
	}
	steps = append(steps, o.hold(r, first, then, mustCrash), awaitArmed)
	for _, s := range first.cause(r) {
		steps = append(steps, untilCaught(s))
	}
	var meanwhile []step
	for _, op := range then {
		own := []step{recast}
		if op.prepare != nil {
			own = append(own, op.prepare(r)...)
		}
		for _, s := range append(own, op.cause(r)...) {
			if !op.ends {
				s = whileHeld(s)
			}
			meanwhile = append(meanwhile, s)
		}
	}
	if !then[len(then)-1].ends {
		meanwhile = append(meanwhile, sleep(r, 0.1, 1))
	}
	steps = append(steps, ifCaught(meanwhile), release(holdInside, subject), heal(crash, subject), surface(idle),
		awaitEffect, healAll, awaitUp(all))
	if !first.ends && !then[len(then)-1].ends && r.IntN(4) > 0 {
		steps = append(steps, wait(r, 0.5, 2), begin(crash, subject), heal(crash, subject), awaitUp(subject))
	}
	return append(steps, surface())
}

// chooseSubject chooses the leader or, unless it must lead, more often a follower.
func chooseSubject(leads bool) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		p.roles[subject] = p.roles[follower]
		if leads || alone(v) || r.IntN(3) == 0 {
			p.roles[subject] = p.roles[leader]
		}
		return fault.Move{}, true
	}
}

// raftPackage is the package of a server's Raft library, as the names of failpoints have it.
const raftPackage = "raft"

// hold sets the trap. Its fault stays in the background, and takes effect when it has caught a goroutine.
func (o *overlaps) hold(r *rand.Rand, first operation, then []operation, mustCrash bool) step {
	settings := struct {
		Goroutines int            `json:"goroutines"`
		Draw       uint32         `json:"draw"`
		During     string         `json:"during"`
		Then       []string       `json:"then"`
		Delay      fault.Duration `json:"delay,omitempty"`
		Outside    string         `json:"outside,omitempty"`
	}{Goroutines: 1, Draw: r.Uint32(), During: first.name}
	if o.careful && !mustCrash {
		settings.Outside = raftPackage
	}
	for _, op := range then {
		settings.Then = append(settings.Then, op.name)
	}
	settings.Then = slices.Compact(settings.Then)
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		if first.delay != nil {
			settings.Delay = fault.Duration(min(first.delay(v), LongestDelay))
		}
		if mustCrash && v.Left < time.Duration(settings.Delay)+2*crashTime { // the end of the run would release it
			return fault.Move{}, true
		}
		with, _ := json.Marshal(settings) // plain data always marshals
		key, nodes := faultKey{holdInside, subject}, p.roles[subject]
		p.starting, p.background[key] = &key, true
		return fault.Move{Start: &fault.Fault{
			Family: "freeze", Shape: first.name, Aim: subject, Nodes: nodes,
			Deeds: []fault.Action{{Kind: "freeze", Nodes: nodes, With: with}},
		}}, true
	}
}

// awaitArmed leaves the trap time to be set. Nothing confirms that, because a fault is confirmed by its effect.
func awaitArmed(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	const arming = 60 * time.Millisecond
	left := p.began.Elapsed + arming - v.Elapsed
	return fault.Move{Wait: left}, left <= 0
}

// untilCaught returns a step that acts as s does, but stops waiting once the trap has caught a goroutine.
func untilCaught(s step) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		m, done := s(p, r, v)
		trap, ok := p.inBackground(holdInside, subject)
		return m, done || ok && !trap.Changing && m.Wait > minHold && !changing(v)
	}
}

// crashTime is enough to kill the subject.
const crashTime = 2 * time.Second

// whileHeld returns a step that acts as s does, but is skipped shortly before the hold or the run ends. With long
// election timeouts, the goroutine would otherwise resume before a crash that is meant to come first.
func whileHeld(s step) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		trap, _ := p.inBackground(holdInside, subject)
		left := min(trap.Since+LongestHold-v.Elapsed, v.Left) - crashTime
		if left <= 0 {
			return fault.Move{}, true
		}
		m, done := s(p, r, v)
		m.Wait = min(m.Wait, left)
		return m, done
	}
}

// ifCaught waits for the trap, and continues with the steps only if it has caught a goroutine.
func ifCaught(steps []step) step {
	return func(p *play, _ *rand.Rand, _ fault.View) (fault.Move, bool) {
		trap, ok := p.inBackground(holdInside, subject)
		if ok && trap.Changing {
			return fault.Move{Wait: pollInterval}, false
		}
		if ok && !trap.Unconfirmed {
			p.steps = slices.Insert(p.steps, 1, steps...)
		}
		return fault.Move{}, true
	}
}
