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
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// The variants of faults at failpoints.
const (
	crashVariant = "crash"
	stallVariant = "stall"
	errorVariant = "error"
)

// The kinds of the actions that stop nodes at failpoints.
const crashAction, stopAction, failAction, powerAction = "crash-at", "stall-at", "fail-at", "lose-power-at"

// failpoints stops a process in the middle of an operation, so that another goroutine or the restarted process sees the
// intermediate state. A kill at a random moment almost never hits such a place.
var failpoints = newFamily(Family{
	About:     "crash, stall or return an error at a failpoint in the server's code",
	Variants:  []string{crashVariant, stallVariant, errorVariant},
	Detail:    checkPoint,
	Selectors: anyNodes,
	Weight:    3,
	Deeds: fault.ActionKinds{
		crashAction: nodeAction(fault.ActionKind{
			About: "kill nodes when they reach a failpoint, and restart them",
			Needs: []capability.Name{capability.NodeKill, capability.NodeFailpoint},
			Asks:  []capability.Name{capability.Failpoints},
		}, func(nodes []string, s trap.StopSettings) (history.Impact, error) {
			return s.Impact(history.Impact{Down: nodes})
		}, trap.CrashAt),
		stopAction: nodeAction(fault.ActionKind{
			About:     "hold the first goroutine that reaches a failpoint for a while",
			Needs:     []capability.Name{capability.NodeFailpoint},
			Asks:      []capability.Name{capability.Failpoints},
			Operation: true, // the stall ends by itself
		}, func(_ []string, s trap.StopSettings) (history.Impact, error) {
			if s.For == 0 {
				return history.Impact{}, errors.New(`the action needs "for", the duration of the stall`)
			}
			return s.Impact(history.Impact{Held: true})
		}, trap.StopAt),
		failAction: nodeAction(fault.ActionKind{
			About: "return an error at a failpoint, then kill and restart the nodes",
			Needs: []capability.Name{capability.NodeKill, capability.NodeFailpoint},
			Asks:  []capability.Name{capability.Failpoints},
		}, func(nodes []string, s trap.StopSettings) (history.Impact, error) {
			return s.Impact(history.Impact{Down: nodes, Disk: nodes}) // these are storage errors, so the server may exit
		}, trap.FailAt),
	},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variant, detail, _ := strings.Cut(variant, ":")
	// Errors are never chosen at random, because many releases have no failpoint that can return one.
	variants := []string{crashVariant, stallVariant}
	if slices.Contains(v.Avoid, target.StalledGoroutines) {
		variants = variants[:1]
	}
	variant, sel = random.Or(r, variant, variants), random.Or(r, sel, anyNodes)
	kind := map[string]string{crashVariant: crashAction, stallVariant: stopAction, errorVariant: failAction}[variant]
	return nodeFault("failpoint", variant, sel, running(r, v, sel), kind, randomPoint(r, v, variant, detail))
})

// failpointPower is a power failure at a failpoint, such as between two writes of which only one is synced. It is a
// separate family because, unlike the other failpoint faults, it needs simulated disks.
var failpointPower = newFamily(Family{
	About:     "simulate a power failure at a failpoint in the server's code",
	Variants:  []string{lostVariant, tornVariant, metadataVariant, tornMetadataVariant},
	Detail:    checkPoint,
	Selectors: anyNodes,
	Deeds: fault.ActionKinds{powerAction: nodeAction(fault.ActionKind{
		About: "kill nodes when they reach a failpoint, and drop their unsynced writes",
		Needs: []capability.Name{capability.NodeKill, capability.NodeFailpoint, capability.NodeDisk},
		Asks:  []capability.Name{capability.Failpoints},
	}, func(nodes []string, s pointPowerSettings) (history.Impact, error) {
		if err := s.check(); err != nil {
			return history.Impact{}, err
		}
		return s.Impact(history.Impact{Down: nodes})
	}, func(ctx context.Context, in *fault.Injection, nodes []string, s pointPowerSettings) error {
		if err := trap.CrashAt(ctx, in, nodes, s.StopSettings); err != nil {
			return err
		}
		return loseUnsynced(in, nodes, s.powerSettings)
	})},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variant, detail, _ := strings.Cut(variant, ":")
	variant, sel = random.Or(r, variant, powerVariants(v)), random.Or(r, sel, anyNodes)
	settings := pointPowerSettings{randomPoint(r, v, crashVariant, detail), randomPower(r, v, variant)}
	return nodeFault("failpoint-power", variant, sel, running(r, v, sel), powerAction, settings)
})

type pointPowerSettings struct {
	trap.StopSettings
	powerSettings
}

// parsePoint parses a variant's argument: "raftBeforeSave", or "raftBeforeSave:300ms" to also set For.
func parsePoint(detail string) (s trap.StopSettings, err error) {
	name, text, timed := strings.Cut(detail, ":")
	if name == "" {
		return s, errors.New("the name of a failpoint is missing")
	}
	s.Point = name
	if !timed {
		return s, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 || d > trap.MaxStop {
		return s, fmt.Errorf("the duration must be above 0s and at most %v, got %q", trap.MaxStop, text)
	}
	s.For = fault.Duration(d)
	return s, nil
}

func checkPoint(detail string) error {
	_, err := parsePoint(detail)
	return err
}

// randomPoint returns the settings in detail, which may be empty, and randomizes the rest.
func randomPoint(r *rand.Rand, v fault.View, variant, detail string) trap.StopSettings {
	able := capability.Missing(trap.Maintenance, capability.Missing(trap.Maintenance, v.Can))
	s, _ := parsePoint(detail) // checkPoint has validated it
	if s.Point != "" {
		s.During = able
	} else {
		s.Seed, s.Rare = 1+uint64(r.Uint32()), r.IntN(4) == 0
		s.Applying = !s.Rare && r.IntN(3) > 0
		if s.Rare && len(able) > 0 && r.IntN(3) > 0 {
			s.During = []capability.Name{able[r.IntN(len(able))]}
		}
		// A user's service must itself sync its log before it sends, and no library checks that.
		if v.Adapt && variant == crashVariant && r.IntN(4) > 0 {
			s = trap.StopSettings{Seed: s.Seed, Syncs: true}
		}
	}
	// Most crashes are slightly delayed, so that other goroutines can store or send the intermediate state.
	if s.For == 0 && (variant != crashVariant || r.IntN(5) > 0) {
		s.For = fault.Duration(time.Duration(random.LogUniform(r, 50, 600)) * time.Millisecond)
	}
	return s
}
