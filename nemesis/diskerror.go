package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

var diskErrorVariants = []string{
	string(node.SyncFails), string(node.ReadsFail), string(node.WritesFail), string(node.DiskFull),
}

// allDiskErrors also has the [singleErrors], which are injected only by name, and by a search.
var allDiskErrors = slices.Concat(diskErrorVariants, singleErrors)

// diskError makes disk calls fail. A server may then exit, as etcd does, or continue, but it must not acknowledge data
// that it could not write. To test that, a power failure follows, so the server restarts with only its synced data.
// No kill follows a single error; see [failCall].
var diskError = newFamily(Family{
	About:     "fail disk calls before a power failure, or for as long as a sentence says; or fail a single call",
	Variants:  allDiskErrors,
	Selectors: anyNodes,
	Rare:      true,
	timed:     lastingDiskError,
	Deeds: fault.ActionKinds{"fail-call": failCall, "break-disk": breakDisk, "fail-disk": nodeAction(fault.ActionKind{
		About: "fail disk calls, then kill the nodes and drop their unsynced writes",
		Needs: []capability.Name{capability.NodeKill, capability.NodeDisk},
	}, func(nodes []string, s diskErrorSettings) (impact history.Impact, err error) {
		switch {
		case !slices.Contains(allDiskErrors, string(s.Error)):
			return impact, fmt.Errorf("unknown disk error %q; choose from %s", s.Error, strings.Join(allDiskErrors, ", "))
		case s.For < 0 || s.For > fault.Duration(maxDiskErrorTime):
			return impact, fmt.Errorf(`"for" must be between 0s and %v, got %v`, maxDiskErrorTime, time.Duration(s.For))
		}
		return history.Impact{Down: nodes, Disk: nodes, Full: ifFull(s.Error, nodes)}, nil
	}, failDisks)},
}, randomDiskError)

func randomDiskError(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variant = random.Or(r, variant, diskErrorVariants)
	if slices.Contains(v.Avoid, history.FollowerDiskErrors) && sel != selector.Follower {
		sel = selector.Leader
	}
	if slices.Contains(singleErrors, variant) && !slices.Contains(v.Can, capability.ReadOnlyAfterError) {
		sel = random.Or(r, sel, singleNode)
		hit := running(r, v, sel)
		return nodeFault("disk-error", variant, sel, hit[:min(1, len(hit))], "fail-call", randomCall(r, variant))
	}
	sel = selector.Choose(r, v, sel, anyNodes)
	runOn := time.Duration(random.LogUniform(r, 10, 1000)) * time.Millisecond
	settings := diskErrorSettings{Error: node.DiskError(variant), For: fault.Duration(runOn)}
	return nodeFault("disk-error", variant, sel, running(r, v, sel), "fail-disk", settings)
}

// ifFull returns the nodes if the error is a lack of space.
func ifFull(how node.DiskError, nodes []string) []string {
	if how == node.DiskFull || how == node.FullOnce || how == node.ShortWrite {
		return nodes
	}
	return nil
}

func failDisks(ctx context.Context, in *fault.Injection, nodes []string, s diskErrorSettings) error {
	var mu sync.Mutex
	var failed []string
	err := in.Hold(ctx, endedByDisk(s, func(n string) {
		mu.Lock()
		defer mu.Unlock()
		failed = append(failed, n)
	}), nodes...)
	if err := errors.Join(err, in.Hold(ctx, brokenDisk(s.Error), nodes...)); err != nil {
		return err
	}
	if len(failed) == 0 {
		in.CameTo("the nodes were killed before any disk call had failed")
	}
	slices.Sort(failed)
	in.Saw("disk_failed", failed)
	return loseUnsynced(in, nodes, powerSettings{})
}

type diskErrorSettings struct {
	// Error is a variant of the family "disk-error".
	Error node.DiskError `json:"error"`
	// For is how long the server may keep running after a call has failed, at most 10s.
	For fault.Duration `json:"for,omitempty"`
}

const (
	// maxDiskErrorTime is the maximum of For.
	maxDiskErrorTime = 10 * time.Second
	// diskErrorWait is how long a server has to use its disk. An idle server is killed anyway.
	diskErrorWait = time.Second
)

// brokenDisk is the state of a node whose disk calls fail. It is undone before any fault restarts the node.
func brokenDisk(how node.DiskError) node.State {
	set := func(n node.Node, how node.DiskError) error {
		disked, ok := n.(node.FaultyDisk)
		if !ok {
			return errNoDisk
		}
		disked.FailDisk(how)
		return nil
	}
	return node.State{
		Name: "broken_disk", Serves: true,
		Enter: func(_ context.Context, n node.Node) error { return set(n, how) },
		Leave: func(_ context.Context, n node.Node) error { return set(n, "") },
	}
}

// endedByDisk is the state of a node that is killed after its disk has failed. It calls noticed for each node that made
// a failing call.
func endedByDisk(s diskErrorSettings, noticed func(node string)) node.State {
	state := killed
	state.Enter = func(ctx context.Context, n node.Node) error {
		disked, ok := n.(node.FaultyDisk)
		if !ok {
			return errNoDisk
		}
		select {
		case <-disked.FailDisk(s.Error):
			noticed(n.Name())
			select {
			case <-n.Exited():
			case <-time.After(time.Duration(s.For)):
			case <-ctx.Done():
			}
		case <-time.After(diskErrorWait):
		case <-ctx.Done():
		}
		return n.Kill(ctx)
	}
	return state
}
