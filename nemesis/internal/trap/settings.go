package trap

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

// These are the kinds of the actions that hold goroutines.
const FreezeAction, StallAction = "freeze", "stall-block"

const (
	// MaxStop is the maximum of [StopSettings].For. Together with namedWait, it fits within the timeout of an injection.
	MaxStop = 4 * time.Second
	// MaxFrozen is the maximum of [FreezeSettings].Goroutines.
	MaxFrozen = 3
	// MaxDelay is the maximum of [FreezeSettings].Delay.
	MaxDelay = 6 * time.Second
)

// StopSettings are the settings of the actions that stop nodes at a failpoint.
type StopSettings struct {
	// Point names a failpoint. If it is empty, Seed chooses failpoints, and Rare prefers the failpoints that the
	// process seldom passes.
	Point string `json:"point,omitempty"`
	Seed  uint64 `json:"draw,omitempty"`
	Rare  bool   `json:"rare,omitempty"`
	// Applying prefers the goroutine that applies a committed entry.
	Applying bool `json:"applying,omitempty"`
	// Syncs prefers the failpoints before syncs.
	Syncs bool `json:"syncs,omitempty"`
	// During lists requests to make of the node until it reaches the failpoint: "store.compact", "store.defragment"
	// or "store.snapshot".
	During []capability.Name `json:"during,omitempty"`
	// For is how long the other goroutines keep running before this one resumes or the process is killed.
	For fault.Duration `json:"for,omitempty"`
	// Caught has, by node, the failpoint at which a recorded run stopped it.
	Caught map[string]string `json:"caught,omitempty"`
	// Prefer names failpoints, of which half of the traps try some first.
	Prefer []string `json:"prefer,omitempty"`
}

// Maintenance lists the requests that [StopSettings].During may contain.
var Maintenance = []capability.Name{capability.Compact, capability.Defragment, capability.SaveSnapshot}

// Impact validates the settings, and adds their impact to the impact of the action itself.
func (s StopSettings) Impact(own history.Impact) (history.Impact, error) {
	if s.For < 0 || s.For > fault.Duration(MaxStop) {
		return history.Impact{}, fmt.Errorf(`"for" must be between 0s and %v, got %v`, MaxStop, time.Duration(s.For))
	}
	if unknown := capability.Missing(s.During, Maintenance); len(unknown) > 0 {
		return history.Impact{}, fmt.Errorf(`unknown operations %v in "during"; choose from %v`, unknown, Maintenance)
	}
	own.Past = slices.Contains(s.During, capability.Compact) // a compaction discards old versions
	return own, nil
}

// Repeatable returns settings that name the failpoint at which a recorded run stopped the first node, if it did.
func (s StopSettings) Repeatable() StopSettings {
	if len(s.Caught) == 0 {
		return s
	}
	first := slices.Min(slices.Collect(maps.Keys(s.Caught)))
	return StopSettings{Point: s.Caught[first], Syncs: s.Syncs, During: s.During, For: s.For}
}

// FreezeSettings are the settings of [FreezeAction].
type FreezeSettings struct {
	// Goroutines is how many to hold in each node, and Seed chooses their failpoints.
	Goroutines int    `json:"goroutines"`
	Seed       uint64 `json:"draw,omitempty"`
	// During names an operation that other faults are about to cause. The freeze is then an attempt to catch in it.
	During string `json:"during,omitempty"`
	// Inside has words from the names of that operation's functions, with "|" between them. Without it, the goroutine
	// is caught in code that the load seldom passes.
	Inside string `json:"inside,omitempty"`
	// Then names the operations that other faults will cause while the goroutine is held.
	Then []string `json:"then,omitempty"`
	// Delay is how long the operation may take to begin.
	Delay fault.Duration `json:"delay,omitempty"`
	// Outside names a package in which no goroutine is caught.
	Outside string `json:"outside,omitempty"`
	// Fail makes the code return an error when the goroutine resumes. It needs During.
	Fail bool `json:"fail,omitempty"`
	// Caught has, by node, the failpoints at which a recorded run held goroutines.
	Caught map[string][]string `json:"caught,omitempty"`
	// Prefer names failpoints, of which half of the traps try some first.
	Prefer []string `json:"prefer,omitempty"`
}

// Impact validates the settings, and returns the impact of the action on nodes.
func (s FreezeSettings) Impact(nodes []string) (history.Impact, error) {
	switch {
	case s.Goroutines < 1 || s.Goroutines > MaxFrozen:
		return history.Impact{}, fmt.Errorf(`"goroutines" must be from 1 to %d, got %d`, MaxFrozen, s.Goroutines)
	case s.During != "" && (s.Goroutines > 1 || len(nodes) > 1):
		return history.Impact{}, errors.New(`with "during", the action holds one goroutine of one node`)
	case s.Fail && s.During == "":
		return history.Impact{}, errors.New(`"fail" needs "during"`)
	case s.Delay < 0 || s.Delay > fault.Duration(MaxDelay):
		return history.Impact{}, fmt.Errorf(`"delay" must be from 0s to %v, got %v`, MaxDelay, time.Duration(s.Delay))
	case s.Fail: // these are storage errors
		return history.Impact{Frozen: nodes, Disk: nodes, Erring: nodes}, nil
	}
	return history.Impact{Frozen: nodes}, nil
}

// Repeatable returns the settings of an attempt that holds a goroutine of a node at one failpoint, and at no other.
func (s FreezeSettings) Repeatable(node, point string) FreezeSettings {
	return FreezeSettings{
		Goroutines: 1, During: cmp.Or(s.During, Load), Inside: s.Inside, Then: s.Then, Delay: s.Delay, Fail: s.Fail,
		Caught: map[string][]string{node: {point}},
	}
}

// getsError reports whether the goroutine meets an error when it resumes.
func (s FreezeSettings) getsError() bool { return s.Fail || slices.Contains(s.Then, Error) }

// insideLists reports whether Inside has the name of a failpoint as one of its words.
func (s FreezeSettings) insideLists(point string) bool {
	return slices.Contains(strings.Split(s.Inside, "|"), strings.ToLower(point))
}

// StallSettings are the settings of [StallAction].
type StallSettings struct {
	// Block names the block. Without it, Seed chooses many, each with a chance of Density divided by the mean
	// number of times that a process passes it.
	Block   string  `json:"block,omitempty"`
	Seed    uint64  `json:"draw,omitempty"`
	Density float64 `json:"density,omitempty"`
	// Outside names a package in which no block is chosen.
	Outside string `json:"outside,omitempty"`
	// Waited is how long a recorded run waited for the goroutine.
	Waited fault.Duration `json:"waited,omitempty"`
	// Prefer has no effect. Stored schedules may have it, and are decoded strictly.
	Prefer []string `json:"prefer,omitempty"`
}

// Impact validates the settings, and returns the impact of the action on nodes.
func (s StallSettings) Impact(nodes []string) (history.Impact, error) {
	switch {
	case len(nodes) > 1:
		return history.Impact{}, errors.New("the action holds one goroutine of one node")
	case s.Block == "" && s.Density <= 0:
		return history.Impact{}, errors.New(`the action needs "block", or a "density" above 0`)
	}
	return history.Impact{Frozen: nodes}, nil
}

// Repeatable returns settings that name only the recorded block, if there is one. A history has only the moment of the
// catch. In a replay the goroutine may arrive sooner, so the action should begin earlier by lead.
func (s StallSettings) Repeatable() (_ StallSettings, lead time.Duration) {
	const maxLead = 500 * time.Millisecond
	if s.Block == "" {
		return s, 0
	}
	return StallSettings{Block: s.Block}, min(time.Duration(s.Waited), maxLead)
}

// InPackage reports whether the name of a generated failpoint or of a block is in a package. None is in the package "".
func InPackage(name, pkg string) bool { return pkg != "" && strings.HasPrefix(name, pkg+".") }
