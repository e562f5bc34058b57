package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// The variants of faults at failpoints.
const (
	crashVariant = "crash"
	stallVariant = "stall"
	errorVariant = "error"
)

// failpoints stops a process in the middle of an operation, so that another goroutine or the restarted process sees the
// intermediate state. A kill at a random moment almost never hits such a place.
var failpoints = newFamily(Family{
	About:  "crash, stall or return an error at a failpoint in the server's code",
	Shapes: []string{crashVariant, stallVariant, errorVariant},
	Detail: checkPoint,
	Aims:   anyNodes,
	Weight: 3,
	Deeds: fault.ActionKinds{
		"crash-at": nodeAction(fault.ActionKind{
			About: "kill nodes when they reach a failpoint, and restart them",
			Needs: []capability.Name{capability.NodeKill, capability.NodeFailpoint},
			Asks:  []capability.Name{capability.Failpoints},
		}, func(nodes []string, s pointSettings) (history.Impact, error) {
			return s.impact(history.Impact{Down: nodes})
		}, crashAt),
		"stall-at": nodeAction(fault.ActionKind{
			About:     "hold the first goroutine that reaches a failpoint for a while",
			Needs:     []capability.Name{capability.NodeFailpoint},
			Asks:      []capability.Name{capability.Failpoints},
			Operation: true, // the stall ends by itself
		}, func(_ []string, s pointSettings) (history.Impact, error) {
			if s.For == 0 {
				return history.Impact{}, errors.New(`the action needs "for", the duration of the stall`)
			}
			return s.impact(history.Impact{Held: true})
		}, stallAt),
		"fail-at": nodeAction(fault.ActionKind{
			About: "return an error at a failpoint, then kill and restart the nodes",
			Needs: []capability.Name{capability.NodeKill, capability.NodeFailpoint},
			Asks:  []capability.Name{capability.Failpoints},
		}, func(nodes []string, s pointSettings) (history.Impact, error) {
			return s.impact(history.Impact{Down: nodes, Disk: nodes}) // these are storage errors, so the server may exit
		}, failAt),
	},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variant, detail, _ := strings.Cut(variant, ":")
	// Errors are never chosen at random, because many releases have no failpoint that can return one.
	variants := []string{crashVariant, stallVariant}
	if slices.Contains(v.Avoid, target.StalledGoroutines) {
		variants = variants[:1]
	}
	variant, sel = random.Or(r, variant, variants), random.Or(r, sel, anyNodes)
	kind := map[string]string{crashVariant: "crash-at", stallVariant: "stall-at", errorVariant: "fail-at"}[variant]
	return nodeFault("failpoint", variant, sel, running(r, v, sel), kind, randomPoint(r, v, variant, detail))
})

// failpointPower is a power failure at a failpoint, such as between two writes of which only one is synced. It is a
// separate family because, unlike the other failpoint faults, it needs simulated disks.
var failpointPower = newFamily(Family{
	About:  "simulate a power failure at a failpoint in the server's code",
	Shapes: []string{lostVariant, tornVariant, metadataVariant, tornMetadataVariant},
	Detail: checkPoint,
	Aims:   anyNodes,
	Deeds: fault.ActionKinds{"lose-power-at": nodeAction(fault.ActionKind{
		About: "kill nodes when they reach a failpoint, and drop their unsynced writes",
		Needs: []capability.Name{capability.NodeKill, capability.NodeFailpoint, capability.NodeDisk},
		Asks:  []capability.Name{capability.Failpoints},
	}, func(nodes []string, s pointPowerSettings) (history.Impact, error) {
		if err := s.check(); err != nil {
			return history.Impact{}, err
		}
		return s.impact(history.Impact{Down: nodes})
	}, func(ctx context.Context, in *fault.Injection, nodes []string, s pointPowerSettings) error {
		if err := crashAt(ctx, in, nodes, s.pointSettings); err != nil {
			return err
		}
		return loseUnsynced(in, nodes, s.powerSettings)
	})},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variant, detail, _ := strings.Cut(variant, ":")
	variant, sel = random.Or(r, variant, powerVariants(v)), random.Or(r, sel, anyNodes)
	settings := pointPowerSettings{randomPoint(r, v, crashVariant, detail), randomPower(r, v, variant)}
	return nodeFault("failpoint-power", variant, sel, running(r, v, sel), "lose-power-at", settings)
})

type pointSettings struct {
	// Point names a failpoint. If it is empty, the seed Draw chooses failpoints, and Rare prefers those that the
	// process seldom passes.
	Point string `json:"point,omitempty"`
	Draw  uint64 `json:"draw,omitempty"`
	Rare  bool   `json:"rare,omitempty"`
	// Applying prefers the goroutine that applies a committed entry.
	Applying bool `json:"applying,omitempty"`
	// Syncs prefers the failpoints before syncs: those of the server's own module, if it has any.
	Syncs bool `json:"syncs,omitempty"`
	// During lists operations to request from the node until it reaches the failpoint.
	During []capability.Name `json:"during,omitempty"`
	// For is how long the other goroutines keep running before this one resumes or the process is killed.
	For fault.Duration `json:"for,omitempty"`
	// Caught has, by node, the failpoint at which a recorded run stopped it. A replay prefers that one.
	Caught map[string]string `json:"caught,omitempty"`
	Prefer preferred         `json:"prefer,omitempty"`
}

type pointPowerSettings struct {
	pointSettings
	powerSettings
}

// maintenance lists the operations that During may contain.
var maintenance = []capability.Name{capability.Compact, capability.Defragment, capability.SaveSnapshot}

// maxStall is the maximum of For. Together with namedWait, it fits within the timeout of an injection.
const maxStall = 4 * time.Second

// impact validates the settings and adds their impact to that of the action itself.
func (s pointSettings) impact(base history.Impact) (history.Impact, error) {
	if s.For < 0 || s.For > fault.Duration(maxStall) {
		return history.Impact{}, fmt.Errorf(`"for" must be between 0s and %v, got %v`, maxStall, time.Duration(s.For))
	}
	if unknown := capability.Missing(s.During, maintenance); len(unknown) > 0 {
		return history.Impact{}, fmt.Errorf(`unknown operations %v in "during"; choose from %v`, unknown, maintenance)
	}
	base.Past = slices.Contains(s.During, capability.Compact)
	return base, nil
}

// parsePoint parses a variant's argument: "raftBeforeSave", or "raftBeforeSave:300ms" to also set For.
func parsePoint(detail string) (s pointSettings, err error) {
	name, text, timed := strings.Cut(detail, ":")
	if name == "" {
		return s, errors.New("the name of a failpoint is missing")
	}
	s.Point = name
	if !timed {
		return s, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 || d > maxStall {
		return s, fmt.Errorf("the duration must be above 0s and at most %v, got %q", maxStall, text)
	}
	s.For = fault.Duration(d)
	return s, nil
}

func checkPoint(detail string) error {
	_, err := parsePoint(detail)
	return err
}

// randomPoint returns the settings in detail, which may be empty, and randomizes the rest.
func randomPoint(r *rand.Rand, v fault.View, variant, detail string) pointSettings {
	able := capability.Missing(maintenance, capability.Missing(maintenance, v.Can))
	s, _ := parsePoint(detail) // checkPoint has validated it
	if s.Point != "" {
		s.During = able
	} else {
		s.Draw, s.Rare = 1+uint64(r.Uint32()), r.IntN(4) == 0
		s.Applying = !s.Rare && r.IntN(3) > 0
		if s.Rare && len(able) > 0 && r.IntN(3) > 0 {
			s.During = []capability.Name{able[r.IntN(len(able))]}
		}
		// A user's service must itself sync its log before it sends, and no library checks that.
		if v.Adapt && variant == crashVariant && r.IntN(4) > 0 {
			s = pointSettings{Draw: s.Draw, Syncs: true}
		}
	}
	// Most crashes are slightly delayed, so that other goroutines can store or send the intermediate state.
	if s.For == 0 && (variant != crashVariant || r.IntN(5) > 0) {
		s.For = fault.Duration(time.Duration(random.LogUniform(r, 50, 600)) * time.Millisecond)
	}
	return s
}

// crashAt kills nodes while they are held at failpoints.
func crashAt(ctx context.Context, in *fault.Injection, nodes []string, s pointSettings) error {
	const untilKilled = pointWait + time.Second // covers the wait for the other nodes
	t := newTrapper(in, nodes, s, failpoint.Trap{Stall: time.Duration(s.For) + untilKilled})
	if missed := t.catchAll(ctx); missed != nil {
		if err := t.settleForKill(missed); err != nil {
			return err
		}
		return in.Hold(ctx, killed, nodes...)
	}
	wait.Sleep(ctx, time.Duration(s.For))
	if err := in.Hold(ctx, killed, nodes...); !errors.Is(err, fault.ErrAlreadyDown) {
		return err
	}
	return nil // another fault has killed them at the failpoint
}

// stallAt holds nodes at failpoints, and returns when they resume.
func stallAt(ctx context.Context, in *fault.Injection, nodes []string, s pointSettings) error {
	if err := newTrapper(in, nodes, s, failpoint.Trap{Stall: time.Duration(s.For)}).catchAll(ctx); err != nil {
		return err
	}
	wait.Sleep(ctx, time.Duration(s.For))
	return nil
}

// failAt makes failpoints return an error. The nodes count as killed from the start, because the error may end them.
func failAt(ctx context.Context, in *fault.Injection, nodes []string, s pointSettings) error {
	t, failed := newTrapper(in, nodes, s, failpoint.Trap{Fail: true}), killed
	waiting, giveUp := context.WithCancel(ctx)
	defer giveUp()
	failed.Enter = func(ctx context.Context, n node.Node) error {
		if t.catch(waiting, n, giveUp) {
			wait.Sleep(ctx, time.Duration(s.For))
		}
		return killed.Enter(ctx, n)
	}
	if err := in.Hold(ctx, failed, nodes...); err != nil {
		return err
	}
	return t.settleForKill(t.record())
}
