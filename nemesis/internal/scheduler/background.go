package scheduler

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
)

// split divides the active faults into those in the foreground and those in the background.
func (p *play) split(active []fault.Active) (foreground, background []fault.Active) {
	if len(p.background) == 0 {
		return active, nil
	}
	var ids []int
	for key := range p.background {
		ids = append(ids, p.faults[key]...)
	}
	for _, f := range active {
		if slices.Contains(ids, f.ID) {
			background = append(background, f)
		} else {
			foreground = append(foreground, f)
		}
	}
	return foreground, background
}

// inBackground returns the newest active fault that launch started with these arguments.
func (p *play) inBackground(a action, role string) (fault.Active, bool) {
	for _, f := range slices.Backward(p.hidden) {
		if slices.Contains(p.faults[faultKey{a, role}], f.ID) {
			return f, true
		}
	}
	return fault.Active{}, false
}

// launch is like begin, but the fault goes into the background. It is for faults that may block until a later step.
func launch(a action, role string) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		p.background[faultKey{a, role}] = true
		return begin(a, role)(p, r, v)
	}
}

// blocked is how long a fault in the background may take to be confirmed. After that, it probably waits for a later
// step.
const blocked = 200 * time.Millisecond

// awaitLaunched waits until a fault in the background has taken effect or seems blocked.
func awaitLaunched(a action, role string) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		f, ok := p.inBackground(a, role)
		left := p.began.Elapsed + blocked - v.Elapsed
		return fault.Move{Wait: left}, !ok || !f.Changing || left <= 0
	}
}

// release begins the heal of a fault in the background, unless it is still being injected.
func release(a action, role string) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		f, ok := p.inBackground(a, role)
		switch {
		case !ok || f.Changing:
			return fault.Move{}, true
		case v.Elapsed < f.Since+minHold:
			return fault.Move{Wait: minHold}, false
		}
		return fault.Move{Heal: []int{f.ID}}, true
	}
}

// foreground brings all faults into the foreground, except those of some actions.
func foreground(except ...action) step {
	return func(p *play, _ *rand.Rand, _ fault.View) (fault.Move, bool) {
		maps.DeleteFunc(p.background, func(key faultKey, _ bool) bool { return !slices.Contains(except, key.action) })
		return fault.Move{}, true
	}
}
