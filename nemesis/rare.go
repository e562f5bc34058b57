package nemesis

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
)

// A pointChooser chooses where to hold operations. It adds what its run tries to that of earlier runs.
type pointChooser struct {
	mu    sync.Mutex
	tried Tried
}

func newPointChooser(tried Tried) *pointChooser { return &pointChooser{tried: tried.clone()} }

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

	known := c.known(points, s)
	misses := c.tried[s.During][""][scheduler.Any]
	seldom := rare(points)
	var wanted []string
	if len(known) > 0 && r.IntN(2+misses) > 0 { // misses suggest that no failpoint is left to discover
		wanted = []string{c.leastTried(r, known, seldom, s)}
	}
	t := trapAt(s, wanted)
	if t.InsideFor == 0 {
		return t
	}

	// The first armed failpoint masks the later ones, so only a random part of the new ones is armed at once. An
	// operation that recurs, or begins late, is caught at any of the others if it passes none of that part.
	density := 1 / float64(int(1)<<r.IntN(4))
	changed := among(points, s.Prefer.sample(r))
	for _, p := range points {
		isNew := !slices.Contains(known, p) && r.Float64() < density*promise(p, seldom)
		t.After[p.Name] = patience * 2 / 3
		if isNew || slices.Contains(wanted, p.Name) || slices.Contains(changed, p) {
			t.After[p.Name] = 0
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

// known returns the failpoints that an operation is known to pass.
func (c *pointChooser) known(points []failpoint.Point, s freezeSettings) []failpoint.Point {
	passed := c.tried[scheduler.Base(s.During)]
	return slices.DeleteFunc(slices.Clone(points), func(p failpoint.Point) bool {
		return passed[p.Name] == nil && !s.names(p.Name)
	})
}

// leastTried returns the known failpoint that has met the next operation least often, relative to its promise.
func (c *pointChooser) leastTried(r *rand.Rand, known, seldom []failpoint.Point, s freezeSettings) (name string) {
	least := math.Inf(1)
	for _, p := range known {
		if effort := (c.tried.effort(s, p.Name) + r.ExpFloat64()) / promise(p, seldom); effort < least {
			least = effort
			name = p.Name
		}
	}
	return name
}

// promise rates a failpoint. Its authors have placed it for a reason, and a lock that every call takes says little
// about one operation.
func promise(p failpoint.Point, seldom []failpoint.Point) float64 {
	switch {
	case byAuthors(p):
		return 2
	case slices.Contains(seldom, p):
		return 1
	}
	return 0.25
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

// count counts an attempt.
func (c *pointChooser) count(s freezeSettings, caught string, missed []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tried.addInside(s, caught, missed)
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
