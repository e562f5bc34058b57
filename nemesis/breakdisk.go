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

// breakDisk fails disk calls until the heal, and leaves it to the server what to do about that. A kill would turn the
// incident into a crash: a leader that steps down may win again, and fail again (hashicorp/raft#614).
var breakDisk = nodeAction(fault.ActionKind{
	About: "fail disk calls until the heal, and then restart the nodes that have exited",
	Needs: []capability.Name{capability.NodeKill, capability.NodeDisk},
}, func(nodes []string, s breakSettings) (history.Impact, error) {
	impact := history.Impact{Disk: nodes, Full: ifFull(s.Error, nodes)}
	switch {
	case !slices.Contains(diskErrorVariants, string(s.Error)):
		return impact, fmt.Errorf("unknown disk error %q; choose from %s", s.Error, strings.Join(diskErrorVariants, ", "))
	case s.restarts():
		impact.Down = nodes
	default:
		impact.Erring = nodes
	}
	return impact, nil
}, breakDisks)

type breakSettings struct {
	// Error says which calls fail: "sync", "read", "write", or "full" for writes that find no space.
	Error node.DiskError `json:"error"`
	// Restart counts the nodes as down meanwhile, and ends the fault with a power failure. The error "read" implies it.
	Restart bool `json:"restart,omitempty"`
}

// restarts reports whether the server cannot be expected to go on. A failed read of a mapped file is a signal, and
// not an error that it could handle.
func (s breakSettings) restarts() bool { return s.Restart || s.Error == node.ReadsFail }

// lastingDiskError chooses the disk error of a sentence, which says how long the errors last.
func lastingDiskError(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	variant = random.Or(r, variant, diskErrorVariants)
	if slices.Contains(singleErrors, variant) {
		return randomDiskError(r, v, variant, sel)
	}
	sel = selector.Choose(r, v, sel, anyNodes)
	settings := breakSettings{
		Error: node.DiskError(variant), Restart: slices.Contains(v.Can, capability.ReadOnlyAfterError),
	}
	return nodeFault("disk-error", variant, sel, running(r, v, sel), "break-disk", settings)
}

// breakDisks returns once a call has failed on each node, or callWait has passed. The disk of a node that has made no
// such call yet keeps failing too.
func breakDisks(ctx context.Context, in *fault.Injection, nodes []string, s breakSettings) error {
	how := s.Error
	if how == node.SyncFails {
		how = node.EverySyncFails
	}

	var mu sync.Mutex
	failed := []string{}
	state := node.State{Name: "failing_disk", Serves: true, Fatal: true, Leave: brokenDisk(how).Leave}
	state.Enter = func(ctx context.Context, n node.Node) error {
		disk, ok := n.(node.FaultyDisk)
		if !ok {
			return errNoDisk
		}
		select {
		case <-disk.FailDisk(how):
			mu.Lock()
			defer mu.Unlock()
			failed = append(failed, n.Name())
		case <-time.After(callWait):
		case <-ctx.Done():
		}
		return nil
	}
	if s.restarts() {
		state = node.State{Name: "failed_disk", Ends: true, Repairs: true, Enter: state.Enter, Leave: powerCycle}
	} else {
		for _, n := range nodes {
			in.RestartIfExits(n) // a server may give up only after the heal
		}
	}
	if err := in.Hold(ctx, state, nodes...); err != nil {
		return err
	}

	slices.Sort(failed)
	in.Saw("disk_failed", failed)
	if len(failed) == 0 {
		return fmt.Errorf("%v made no disk call that could fail within %v", nodes, callWait)
	}
	return nil
}

// powerCycle restarts a node with a healthy disk, and only its synced data.
func powerCycle(ctx context.Context, n node.Node) error {
	disk, ok := n.(node.FaultyDisk)
	if !ok {
		return errNoDisk
	}
	err := n.Kill(ctx)
	disk.FailDisk("")
	_, lossErr := disk.LoseUnsynced(nil)
	return errors.Join(err, lossErr, n.Start(ctx))
}
