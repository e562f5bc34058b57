package scheduler

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// An overlap is the plan to make operations coincide once.
type overlap struct {
	first operation
	then  []operation // caused, in this order, while the first is held
	// words describe the functions of the first operation; see failpoint.Trap.Inside.
	words string
	// mustCrash says that the held goroutine must not resume, and outside that it must not be in the Raft library.
	mustCrash, outside bool
	// quiet pauses the clients from when no operation needs them until the end, because later writes would repair some
	// kinds of damage.
	quiet bool
}

// scenario plays the next overlap.
func (o *overlaps) scenario(r *rand.Rand) []step { return o.plan(r).steps(r) }

func (o *overlaps) plan(r *rand.Rand) overlap {
	first, second := o.next(r)
	l := overlap{
		first:     first,
		then:      append(o.fillers(r, first, second), second),
		words:     strings.ToLower(strings.Join(o.functions[trap.WithoutPeerState(first.name)], "|")),
		mustCrash: o.mustCrash(r, first, second),
		quiet:     r.IntN(8) == 0 || first.topic == storage && r.IntN(3) == 0,
	}
	if second.name == trap.Error && r.IntN(2) == 0 { // otherwise the load may use up the error
		l.quiet = true
	}
	l.outside = o.careful && !l.mustCrash
	if second.quick && r.IntN(2) == 0 { // the hold may keep it from finishing, and it then meets itself
		l.then = append(l.then, second)
	}
	if l.mustCrash && second.name != crashName {
		l.then = append(l.then, crashing)
	}
	return l
}

func (l overlap) last() operation { return l.then[len(l.then)-1] }

func (l overlap) steps(r *rand.Rand) []step {
	steps := []step{chooseSubject(l.role()), reassignLeader}
	if l.first.prepare != nil {
		steps = append(steps, l.first.prepare(r)...)
	}
	if l.quiet && !l.first.writes && l.lastWriter() < 0 {
		steps = append(steps, l.pause(r)...)
	}
	steps = append(steps, l.hold(r), awaitArmed)
	for _, s := range l.first.cause(r) {
		steps = append(steps, untilCaught(s))
	}
	// The faults in the foreground are healed first, because those in the background may need a quorum.
	steps = append(steps, ifCaught(l.meanwhile(r)), release(holdInside, subject), healAll, foreground(idle), awaitEffect,
		healAll, awaitUp(all))
	return append(steps, l.aftermath(r)...)
}

// role returns the role that the subject must have, or "". The first operation decides.
func (l overlap) role() string {
	if l.first.role == "" && l.last().name == receiveName {
		return follower
	}
	return l.first.role
}

// lastWriter returns the index of the last of the later operations that needs the load, or -1.
func (l overlap) lastWriter() int {
	for i, op := range slices.Backward(l.then) {
		if op.writes {
			return i
		}
	}
	return -1
}

// pause pauses the clients. Their last change is often a deletion: unlike a write, it leaves nothing behind that says
// how far the store had come, once it is compacted.
func (l overlap) pause(r *rand.Rand) []step {
	steps := []step{launch(idle, all), awaitLaunched(idle, all)}
	if l.first.topic != storage || r.IntN(4) == 0 {
		return steps
	}
	return slices.Concat([]step{begin(onlyDeletes, all), awaitFewCalls}, steps, []step{heal(onlyDeletes, all)})
}

// awaitFewCalls waits for as long as a few calls take, which does not depend on the election timeout.
func awaitFewCalls(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	const fewCalls = 200 * time.Millisecond
	left := p.began.Elapsed + fewCalls - v.Elapsed
	return fault.Move{Wait: left}, left <= 0
}

// meanwhile returns the steps from the catch until the goroutine resumes. That happens after the last operation or in
// its midst, while its faults are still active.
func (l overlap) meanwhile(r *rand.Rand) (steps []step) {
	if l.quiet && l.first.writes && l.lastWriter() < 0 {
		steps = append(steps, launch(idle, all))
	}
	for i, op := range l.then {
		own := []step{reassignLeader}
		if op.prepare != nil {
			own = append(own, op.prepare(r)...)
		}
		if l.quiet && i == l.lastWriter() {
			own = append(own, launch(idle, all))
		}
		cause := op.cause(r)
		if i == len(l.then)-1 && !op.ends && !op.resumes {
			cause = append(cause, sleep(r, 0.1, 1))
			at := len(cause)
			if r.IntN(2) == 0 {
				at = 1 + r.IntN(len(cause)-1)
			}
			cause = slices.Insert(cause, at, sleep(r, 0.05, 0.3), release(holdInside, subject), sleep(r, 0.1, 0.5))
		}
		for _, s := range append(own, cause...) {
			if !op.ends {
				s = whileHeld(s)
			}
			steps = append(steps, s)
		}
	}
	return steps
}

// aftermath returns the steps after all is healed. A restart shows what the overlap has left on the subject's disk, but
// cures a member that is stuck, so a probe comes first.
func (l overlap) aftermath(r *rand.Rand) []step {
	var restart []step
	onDisk := l.quiet && l.first.topic == storage && !l.last().resumes
	if restarted := l.first.ends || l.last().ends; !restarted && (onDisk || l.last().resumes || r.IntN(5) == 0) {
		restart = []step{wait(r, 0.5, 2), begin(crash, subject), heal(crash, subject), awaitUp(subject)}
	}
	if onDisk {
		// A probe writes, so here it follows the restart. Watches read the history before any write can change it.
		return append(restart, begin(onlyWatches, all), awaitEffect, release(idle, all), awaitFewCalls, awaitFewCalls,
			foreground())
	}
	if restart == nil { // every play ends with a probe
		return []step{foreground()}
	}
	return append([]step{foreground(), healAll, probe}, restart...)
}

// chooseSubject chooses a node of a role or, without one, the leader or more often a follower.
func chooseSubject(role string) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		p.roles[subject] = p.roles[follower]
		if role == leader || alone(v) || role == "" && r.IntN(3) == 0 {
			p.roles[subject] = p.roles[leader]
		}
		return fault.Move{}, true
	}
}

// raftPackage is the package of a server's Raft library, as the names of failpoints have it.
const raftPackage = "raft"

// hold sets the trap. Its fault stays in the background, and takes effect when it has caught a goroutine.
func (l overlap) hold(r *rand.Rand) step {
	settings := trap.FreezeSettings{
		Goroutines: 1, Seed: uint64(r.Uint32()), During: l.first.name, Inside: l.words, Fail: l.last().name == failName,
	}
	if l.outside {
		settings.Outside = raftPackage
	}
	for _, op := range l.then {
		settings.Then = append(settings.Then, op.name)
	}
	settings.Then = slices.Compact(settings.Then)
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		if l.first.delay != nil {
			settings.Delay = fault.Duration(min(l.first.delay(v), trap.MaxDelay))
		}
		if l.mustCrash && v.Left < time.Duration(settings.Delay)+2*crashTime { // the end of the run would release it
			return fault.Move{}, true
		}
		with, _ := json.Marshal(settings) // plain data always marshals
		key, nodes := faultKey{holdInside, subject}, p.roles[subject]
		p.starting, p.background[key] = &key, true
		return fault.Move{Start: &fault.Fault{
			Family: "freeze", Variant: trap.WithoutPeerState(l.first.name), Selector: subject, Nodes: nodes,
			Deeds: []fault.Action{{Kind: trap.FreezeAction, Nodes: nodes, With: with}},
		}}, true
	}
}

// awaitArmed leaves the trap time to be set. Nothing confirms that, because a fault is confirmed by its effect.
func awaitArmed(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	const arming = 100 * time.Millisecond
	left := p.began.Elapsed + arming - v.Elapsed
	return fault.Move{Wait: left}, left <= 0
}

// untilCaught returns a step that acts as s does, but stops waiting once the trap has caught a goroutine.
func untilCaught(s step) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		m, done := s(p, r, v)
		held, ok := p.inBackground(holdInside, subject)
		return m, done || ok && !held.Changing && m.Wait > minHold && !changing(v)
	}
}

// crashTime is enough to kill the subject.
const crashTime = 2 * time.Second

// whileHeld returns a step that acts as s does, but is skipped shortly before the hold or the run ends. With long
// election timeouts, the goroutine would otherwise resume before a crash that is meant to come first.
func whileHeld(s step) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		held, ok := p.inBackground(holdInside, subject)
		if !ok {
			return s(p, r, v)
		}
		left := min(held.Since+trap.LongestHold-v.Elapsed, v.Left) - crashTime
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
		held, ok := p.inBackground(holdInside, subject)
		if ok && held.Changing {
			return fault.Move{Wait: pollInterval}, false
		}
		if ok && !held.Unconfirmed {
			p.steps = slices.Insert(p.steps, 1, steps...)
		}
		return fault.Move{}, true
	}
}
