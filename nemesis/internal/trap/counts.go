package trap

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// These operations need special traps.
const (
	Load  = "load"  // serving calls; only its traps also use failpoints that are passed often
	Error = "error" // a failure of the node's next disk call or connection
)

// WithoutPeerState shortens the name of an operation, such as "send-snapshot/stalled" to "send-snapshot".
func WithoutPeerState(operation string) string {
	base, _, _ := strings.Cut(operation, "/")
	return base
}

// A Site is a failpoint in an operation.
type Site struct{ Operation, Point string }

// Nowhere is the Point of the attempts that caught nothing.
const Nowhere = ""

// An Overlap is a hold at a site, and another operation that was caused meanwhile.
type Overlap struct {
	Site
	Then string
}

// Counts has the outcomes of attempts. [Counts.Add] needs maps that are not nil, which [Counts.Clone] provides.
type Counts struct {
	// Attempts has a key for each site that is known, even if no attempt has ended there.
	Attempts map[Site]int
	Overlaps map[Overlap]int
	// InVain counts the attempts that were meant to catch at a site, and did not.
	InVain map[Site]int
	// Fatal counts the errors at a site after which the server exited.
	Fatal map[Site]int
}

// Clone returns a copy without nil maps.
func (c Counts) Clone() Counts {
	return Counts{Attempts: clone(c.Attempts), Overlaps: clone(c.Overlaps), InVain: clone(c.InVain), Fatal: clone(c.Fatal)}
}

func clone[K comparable](counts map[K]int) map[K]int { return maps.Collect(maps.All(counts)) }

// An Attempt is the outcome of a freeze inside an operation.
type Attempt struct {
	FreezeSettings
	Evidence Evidence
	// Point is where it caught a goroutine, or [Nowhere].
	Point string
	// CutShort is set if no fault began after the hold. The load may then have ended before the other operations.
	CutShort bool
	// Fatal is set if the goroutine got an error, and its process exited.
	Fatal bool
}

// Evidence is what a history has of an attempt whose operation has known functions.
type Evidence struct {
	// Inside is the operation, if a goroutine was caught in it.
	Inside string `json:"inside"`
	// Missed has the failpoints at which the trap was meant to catch, if it caught at none of them.
	Missed []string `json:"missed"`
}

// Add counts an attempt.
func (c Counts) Add(a Attempt) {
	site := Site{a.During, a.Point}
	if a.Fatal && a.Point != Nowhere {
		c.Fatal[site]++
	}
	if a.CutShort {
		return
	}

	c.Attempts[site]++
	if a.Point != Nowhere {
		c.markKnown(Site{WithoutPeerState(a.During), a.Point})
	}
	for _, then := range a.Then {
		c.Overlaps[Overlap{site, then}]++
	}
	for _, point := range a.Evidence.Missed {
		c.InVain[Site{a.During, point}]++
	}
}

// markKnown gives a site a key in Attempts, without counting an attempt.
func (c Counts) markKnown(site Site) { c.Attempts[site] += 0 }

// effort returns how much was spent on a failpoint of an operation. Each attempt counts once. A wait in vain adds two,
// and so does each earlier overlap with the operation that these settings cause last.
func (c Counts) effort(s FreezeSettings, point string) float64 {
	site := Site{s.During, point}
	effort := c.Attempts[site] + 2*c.InVain[site]
	if len(s.Then) > 0 {
		effort += 2 * c.Overlaps[Overlap{site, s.Then[len(s.Then)-1]}]
	}
	if s.getsError() { // a server that gives up there has no handler to test
		effort += 10 * c.Fatal[site]
	}
	return float64(effort)
}

// AttemptsOf returns the attempts of a recorded run.
func AttemptsOf(h *history.History) iter.Seq[Attempt] {
	const exitWait = time.Second // how long a process may take to exit after an error
	return func(yield func(Attempt) bool) {
		faults := h.Notes().Faults
		for _, f := range faults {
			var what fault.Fault
			if json.Unmarshal(f.FaultEvent.Fault, &what) != nil || len(what.Deeds) != 1 || what.Deeds[0].Kind != FreezeAction {
				continue
			}
			s, err := fault.Settings[FreezeSettings](what.Deeds[0])
			if err != nil || s.During == "" || len(what.Deeds[0].Nodes) != 1 {
				continue
			}

			node := what.Deeds[0].Nodes[0]
			a := Attempt{FreezeSettings: s, CutShort: faults[len(faults)-1].Began < f.Healing}
			var caught map[string][]string
			_ = json.Unmarshal(f.Pinned[0][caughtSetting], &caught) // it is missing if nothing was caught
			_ = json.Unmarshal(f.Evidence, &a.Evidence)             // only operations with known functions have it
			if points := caught[node]; len(points) > 0 {
				a.Point = points[0]
			}
			a.Fatal = s.getsError() && slices.ContainsFunc(h.Notes().Exits, func(e history.Observed[history.Exit]) bool {
				return e.Node == node && e.At >= f.Began && e.At-exitWait <= f.Healing
			})
			if !yield(a) {
				return
			}
		}
	}
}
