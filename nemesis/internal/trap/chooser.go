package trap

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// A Guide has what earlier runs have tried, and what a change under test touches. Nothing modifies its fields.
type Guide struct {
	Counts Counts
	// Passes counts the passes through each block, by [failpoint.Block.Name].
	Passes map[string]uint64
	// Changed has the changed lines of each [failpoint.Block].File.
	Changed map[string][]int
}

// A Chooser chooses the places of one run's holds, and remembers their outcomes. Its exported methods are fault
// actions, and may be called concurrently. A stop needs no memory, so its places follow from its settings alone.
type Chooser struct {
	guide Guide

	mu       sync.Mutex
	counts   Counts              // of the guide and this run
	programs map[string]*program // by ID
	latest   string              // the ID of the program that was read last
}

// NewChooser returns the chooser for one run.
func NewChooser(g Guide) *Chooser {
	return &Chooser{guide: g, counts: g.Counts.Clone(), programs: map[string]*program{}}
}

const (
	// A process has pointWait to reach any failpoint, and namedWait to reach a named one.
	pointWait, namedWait = time.Second, 5 * time.Second
	// widenEvery is how often a trap doubles its number of armed failpoints.
	widenEvery = 20 * time.Millisecond
	// preferFor is how long a trap that prefers some failpoints or goroutines ignores the others.
	preferFor = 700 * time.Millisecond
	// forever exceeds the life of any trap.
	forever = time.Hour
)

// delays has the failpoints of a trap by name, each with the delay after which it is armed.
type delays map[string]time.Duration

// prefer arms some failpoints at once, and all others only after preferFor. It does nothing, and returns false, if the
// trap has none of them, as in another version of the server.
func (after delays) prefer(preferred points) bool {
	preferred = preferred.filter(func(p failpoint.Point) bool { _, ok := after[p.Name]; return ok })
	if len(preferred) == 0 {
		return false
	}
	for name := range after {
		after[name] = max(after[name], preferFor)
	}
	for _, p := range preferred {
		after[p.Name] = 0
	}
	return true
}

// sample returns some of the failpoints that the setting "prefer" names, or in half of the calls none. The part has a
// random size, because a busy failpoint masks the others.
func sample(r *rand.Rand, all points, names []string) points {
	if len(names) == 0 || r.IntN(2) == 0 {
		return nil
	}
	return all.among(random.Shuffled(r, names)[:max(1, len(names)>>r.IntN(4))]...)
}

// forStop adds places to the trap of a stop.
func forStop(r *rand.Rand, in server, s StopSettings, t failpoint.Trap) (failpoint.Trap, error) {
	kind, usable := "failpoint", in.points
	if t.Fail {
		kind = "failpoint with an error"
		usable = usable.filter(func(p failpoint.Point) bool { return p.CanFail })
	}

	var after delays
	switch named := usable.among(s.Point); {
	case len(usable) == 0:
		return t, fmt.Errorf("the server has no %s: %w", kind, capability.ErrUnsupported)
	case len(named) > 0:
		after = delays{named[0].Name: 0}
	case s.Point != "":
		return t, fmt.Errorf("the server has no %s named %q; its own failpoints are %s", kind, s.Point,
			usable.filter(byAuthors).list())
	case s.Rare:
		after = rareFirst(r, usable)
	default:
		after = widening(r, usable)
	}
	t.After = after

	if s.Applying {
		// A state machine on disk must store an entry's effects and its index atomically (Ongaro's thesis 3.8). Only
		// one goroutine among dozens does that, and implementations have "apply" in the names of its functions.
		t.Inside = "apply"
		t.InsideFor = preferFor
	}
	switch caught := s.Caught[in.name]; {
	case caught != "":
		after.prefer(usable.among(caught))
	case s.Point == "" && after.prefer(sample(r, usable, s.Prefer)):
		t.InsideFor = 0
	case s.Syncs:
		after.prefer(beforeSyncs(in.points))
	}
	return t, nil
}

// widening arms one failpoint and then more and more, in random order. If all were armed at once, the busiest would
// always fire. The authors' failpoints come first one time in four: a load passes only a few of them, so a larger share
// would repeat those while hundreds of others stay untried.
func widening(r *rand.Rand, all points) delays {
	authorsFirst := r.IntN(4) == 0
	first := all.filter(func(p failpoint.Point) bool { return authorsFirst && byAuthors(p) })
	others := all.filter(func(p failpoint.Point) bool { return !authorsFirst || !byAuthors(p) })
	after := delays{}
	for i, name := range slices.Concat(random.Shuffled(r, first.names()), random.Shuffled(r, others.names())) {
		after[name] = time.Duration(bits.Len(uint(i+1))-1) * widenEvery
	}
	return after
}

// rareFirst gives a head start to rarely passed failpoints, such as those in elections, snapshots and maintenance. Only
// a random subset gets it, or the first failpoint of a procedure would mask all later ones.
func rareFirst(r *rand.Rand, all points) delays {
	const handicap = 50 * time.Millisecond // for each pass in a second
	after := widening(r, all)
	for _, p := range all {
		oneIn := 16
		if byAuthors(p) {
			oneIn = 3
		}
		after[p.Name] += preferFor
		if start := p.Rate * float64(handicap); r.IntN(oneIn) == 0 && start < float64(preferFor) {
			after[p.Name] = time.Duration(start).Truncate(handicap)
		}
	}
	return after
}

// beforeSyncs returns the failpoints before the syncs of the server's own module. If the server leaves syncs to a
// storage engine, it returns the engine's.
func beforeSyncs(all points) points {
	syncs := all.filter(func(p failpoint.Point) bool { return p.Syncs })
	if own := syncs.filter(func(p failpoint.Point) bool { return p.Own }); len(own) > 0 {
		return own
	}
	return syncs
}

// forFreeze returns the traps of a freeze that is no attempt. Each arms a random half of the failpoints after select
// statements first, so that busy ones are likely but not certain.
func forFreeze(r *rand.Rand, in server, s FreezeSettings) (traps []failpoint.Trap, err error) {
	usable := in.points.filter(func(p failpoint.Point) bool { return p.Wakes })
	if len(usable) == 0 { // some programs only use locks
		usable = in.points
	}
	if len(usable) == 0 {
		return nil, fmt.Errorf("the server has no failpoint: %w", capability.ErrUnsupported)
	}

	for i := range s.Goroutines {
		after := delays{}
		for _, p := range usable {
			after[p.Name] = time.Duration(r.IntN(2)) * pointWait / 4
		}
		if caught := s.Caught[in.name]; i < len(caught) {
			after.prefer(usable.among(caught[i]))
		} else {
			after.prefer(sample(r, usable, s.Prefer))
		}
		traps = append(traps, failpoint.Trap{After: after, Hold: true})
	}
	return traps, nil
}

// forAttempt returns the trap of an attempt, whose operation has patience to reach it. The trap is meant to catch at
// the failpoints in wanted. If there are none, any will do.
func (c *Chooser) forAttempt(in server, s FreezeSettings, patience time.Duration) (t failpoint.Trap, wanted []string) {
	if caught := s.Caught[in.name]; len(caught) > 0 {
		wanted = in.points.among(caught...).names()
		return trapInside(s, wanted), wanted
	}
	r := rand.New(rand.NewPCG(s.Seed, 0))
	usable := in.points.filter(func(p failpoint.Point) bool {
		return (p.CanFail || !s.Fail) && !InPackage(p.Name, s.Outside)
	})
	if s.Inside == "" {
		return trapInside(s, guess(r, usable, s)), nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	isKnown := func(p failpoint.Point) bool {
		_, passed := c.counts.Attempts[Site{WithoutPeerState(s.During), p.Name}]
		return passed || s.insideLists(p.Name)
	}
	known, seldom := usable.filter(isKnown), rare(usable)
	misses := c.counts.Attempts[Site{s.During, Nowhere}] // they suggest that no failpoint is left to discover
	if len(known) > 0 && r.IntN(2+misses) > 0 {
		wanted = []string{c.leastTried(r, known, seldom, s)}
	}
	t = trapInside(s, wanted)
	if t.InsideFor == 0 {
		return t, wanted
	}

	// The first armed failpoint masks the later ones, so only a random part of the new ones is armed at once. An
	// operation that recurs, or begins late, is caught at any other failpoint if it passes none of that part.
	density := 1 / float64(int(1)<<r.IntN(4))
	preferred := sample(r, usable, s.Prefer)
	for _, p := range usable {
		explored := !isKnown(p) && r.Float64() < density*promise(p, seldom)
		t.After[p.Name] = patience * 2 / 3
		if explored || slices.Contains(wanted, p.Name) || slices.Contains(preferred, p) {
			t.After[p.Name] = 0
		}
	}
	return t, wanted
}

// trapInside returns a trap that catches a goroutine at some failpoints, if it is inside the operation. A failpoint
// that the target names as a part of the operation needs no look at the stack.
func trapInside(s FreezeSettings, names []string) failpoint.Trap {
	t := failpoint.Trap{After: delays{}, Inside: s.Inside, Hold: true, Fail: s.Fail}
	for _, name := range names {
		t.After[name] = 0
	}
	if s.Inside != "" && (len(names) == 0 || !s.insideLists(names[0])) {
		t.InsideFor = forever
	}
	return t
}

// leastTried returns the known failpoint that has had the least effort, relative to its promise. The caller holds mu.
func (c *Chooser) leastTried(r *rand.Rand, known, seldom points, s FreezeSettings) (name string) {
	least := math.Inf(1)
	for _, p := range known {
		if effort := (c.counts.effort(s, p.Name) + r.ExpFloat64()) / promise(p, seldom); effort < least {
			least = effort
			name = p.Name
		}
	}
	return name
}

// promise rates a failpoint. Its authors have placed it for a reason, and a lock that every call takes says little
// about one operation.
func promise(p failpoint.Point, seldom points) float64 {
	switch {
	case byAuthors(p):
		return 2
	case slices.Contains(seldom, p):
		return 1
	}
	return 0.25
}

// guess returns failpoints for an operation whose functions are unknown: some that the process seldom passes.
func guess(r *rand.Rand, usable points, s FreezeSettings) []string {
	if s.During != Load {
		usable = rare(usable)
	}
	oneIn := 1 << r.IntN(4) // the first armed failpoint of a procedure masks all later ones
	if preferred := sample(r, usable, s.Prefer); len(preferred) > 0 {
		return preferred.names()
	}
	return usable.filter(func(failpoint.Point) bool { return r.IntN(oneIn) == 0 }).names()
}

// rare returns the failpoints that a process has passed at most a few times, or that it passes seldom.
func rare(all points) points {
	const few, seldom = 3.5, 0.2
	// Rates are averages since the start, and every process passes some failpoint only once, when it starts.
	once := 1.0
	for _, p := range all {
		if p.Rate > 0 {
			once = min(once, p.Rate)
		}
	}
	return all.filter(func(p failpoint.Point) bool { return p.Rate <= max(few*once, seldom) })
}
