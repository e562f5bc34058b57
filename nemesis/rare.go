package nemesis

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

// A pointChooser chooses where to hold operations. It adds what its run tries and learns to that of earlier runs.
type pointChooser struct {
	mu    sync.Mutex
	tried Tried
	// unrecorded has, by operation, the failpoints that the run has learned and that its history does not have yet.
	unrecorded map[string][]string
}

func newPointChooser(tried Tried) *pointChooser {
	return &pointChooser{tried: tried.clone(), unrecorded: map[string][]string{}}
}

// A placedTrap is a trap for an operation.
type placedTrap struct {
	failpoint.Trap
	// wanted are the failpoints that it is meant to catch at. It is empty if any will do.
	wanted []string
}

// forever exceeds the life of any trap.
const forever = time.Hour

// choose returns the trap for an operation in a process that has these failpoints. The operation has patience to
// reach it.
func (c *pointChooser) choose(points []failpoint.Point, s freezeSettings, patience time.Duration) placedTrap {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tried.Rename(newNames(points))
	r := rand.New(rand.NewPCG(s.Draw, 0))
	points = slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool {
		return s.Fail && !p.CanFail || s.Outside != "" && strings.HasPrefix(p.Name, s.Outside+".")
	})
	if s.Inside == "" {
		return trapAt(s, guess(r, points, s))
	}

	wanted := c.leastTried(r, points, s)
	t := trapAt(s, wanted)
	// A trace slows the server down, but an operation does not take the same path each time.
	const wellKnown, traceOneIn = 8, 3
	passed := c.tried[scheduler.Base(s.During)]
	if len(wanted) == 0 || len(passed) < wellKnown || r.IntN(traceOneIn) == 0 {
		t.Trace = patience + scheduler.LongestHold
	}
	if t.InsideFor == 0 {
		return t
	}

	// A trap that explores arms new failpoints first. An operation that recurs, or begins late, is caught at any of the
	// others if it passes none of the first.
	seldom := rare(points)
	for _, p := range points {
		switch {
		case len(wanted) == 0 && passed[p.Name] == nil && r.Float64() < c.ownness(p, seldom):
			t.After[p.Name] = 0
		case !slices.Contains(wanted, p.Name):
			t.After[p.Name] = patience * 2 / 3
		}
	}
	return t
}

// trapAt returns a trap that catches a goroutine at some failpoints, if it is inside the operation. A failpoint that
// the target names as a part of the operation needs no look at the stack.
func trapAt(s freezeSettings, names []string) placedTrap {
	t := placedTrap{wanted: names}
	t.Trap = failpoint.Trap{After: map[string]time.Duration{}, Inside: s.Inside, Hold: true, Fail: s.Fail}
	for _, name := range names {
		t.After[name] = 0
	}
	if s.Inside != "" && (len(names) == 0 || !s.names(names[0])) {
		t.InsideFor = forever
	}
	return t
}

// leastTried returns a few of the failpoints that an operation is known to pass: those that have met the next operation
// least often. While few are known, it often returns none, so that the trap explores.
func (c *pointChooser) leastTried(r *rand.Rand, points []failpoint.Point, s freezeSettings) (names []string) {
	passed := c.tried[scheduler.Base(s.During)]
	known := slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool {
		return passed[p.Name] == nil && !s.names(p.Name)
	})
	if r.IntN(1+len(known)) == 0 || len(passed) == 0 && r.IntN(2) == 0 {
		return nil
	}
	if changed := among(known, s.Prefer.sample(r)); len(changed) > 0 {
		known = changed
	}

	// An operation goes through several packages. One that takes many locks must not get all the holds.
	inPackage := map[string]float64{}
	for _, p := range known {
		inPackage[path.Dir(p.Source)]++
	}
	seldom := rare(points)
	effort := map[string]float64{}
	for _, p := range known {
		weight := c.ownness(p, seldom) / inPackage[path.Dir(p.Source)]
		if byAuthors(p) && !s.names(p.Name) { // named ones have a head start, because they are known without a trace
			weight *= 2
		}
		effort[p.Name] = (c.tried.effort(s, p.Name) + r.ExpFloat64()) / weight
	}
	names = slices.Sorted(maps.Keys(effort))
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(effort[a], effort[b]) })

	// An operation does not pass all of its failpoints each time. But the earlier of two masks the later one.
	hedge := 1 + r.IntN(2)
	names = names[:min(len(names), hedge)]
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return s.names(name) != s.names(names[0]) })
}

// ownness rates, up to 1, how likely a failpoint is in the code of one operation. That says more about the operation
// than a lock that every call takes.
func (c *pointChooser) ownness(p failpoint.Point, seldom []failpoint.Point) float64 {
	sharers := 0
	for operation, points := range c.tried {
		if points[p.Name] != nil && operation == scheduler.Base(operation) {
			sharers++
		}
	}
	if !slices.Contains(seldom, p) {
		sharers += 3
	}
	return 1 / float64(max(1, sharers))
}

// guess returns failpoints for an operation whose functions are unknown: some that the process seldom passes.
func guess(r *rand.Rand, points []failpoint.Point, s freezeSettings) (names []string) {
	if s.During != scheduler.Load {
		points = rare(points)
	}
	oneIn := 1 << r.IntN(4) // the first armed failpoint of a procedure masks all later ones
	if changed := among(points, s.Prefer.sample(r)); len(changed) > 0 {
		points = changed
		oneIn = 1
	}
	for _, p := range points {
		if r.IntN(oneIn) == 0 {
			names = append(names, p.Name)
		}
	}
	return names
}

// among returns the failpoints that have one of some names.
func among(points []failpoint.Point, names []string) []failpoint.Point {
	names = renamed(points, names...)
	return slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool { return !slices.Contains(names, p.Name) })
}

// learn notes the failpoints that a trace has seen an operation pass.
func (c *pointChooser) learn(s freezeSettings, points []failpoint.Point) {
	c.mu.Lock()
	defer c.mu.Unlock()
	operation := scheduler.Base(s.During)
	for _, p := range points {
		if p.Traced == s.Inside && c.tried[operation][p.Name] == nil {
			c.tried.counts(operation, p.Name)
			c.unrecorded[operation] = append(c.unrecorded[operation], p.Name)
		}
	}
}

// count counts an attempt, and returns what the run has learned since the last one.
func (c *pointChooser) count(s freezeSettings, caught string, missed []string) (learned map[string][]string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tried.addInside(s, caught, missed)
	learned = c.unrecorded
	c.unrecorded = map[string][]string{}
	return learned
}

// rare returns the failpoints that a process has passed at most a few times, or that it passes seldom.
func rare(points []failpoint.Point) []failpoint.Point {
	const few, seldom = 3.5, 0.2
	// Rates are averages since the start, and every process passes some failpoint only once, when it starts.
	once := 1.0
	for _, p := range points {
		if p.Rate > 0 {
			once = min(once, p.Rate)
		}
	}
	return slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool { return p.Rate > max(few*once, seldom) })
}
