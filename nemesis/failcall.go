package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// singleErrors are the variants of [diskError] that fail one call. Reads are left out: a server that has mapped its
// files gets a signal instead of an error.
var singleErrors = []string{
	string(node.OneSyncFails), string(node.OneWriteFails), string(node.FullOnce), string(node.ShortWrite),
}

// failCall fails one disk call and lets the server run on, because a kill would erase whatever its error handler has
// left behind. Most catastrophic failures come from such handlers (Yuan et al., OSDI 2014).
var failCall = nodeAction(fault.ActionKind{
	About: "fail one disk call of one node, and restart it only if it exits",
	Needs: []capability.Name{capability.NodeDisk},
}, func(nodes []string, s callSettings) (history.Impact, error) {
	if !slices.Contains(singleErrors, string(s.Error)) {
		return history.Impact{}, fmt.Errorf("unknown single error %q; choose from %s",
			s.Error, strings.Join(singleErrors, ", "))
	}
	if err := checkSkipped(s.SkipBusiest); err != nil {
		return history.Impact{}, err
	}
	return history.Impact{Disk: nodes, Erring: nodes, Full: ifFull(s.Error, nodes)}, exactlyOne(nodes)
}, failOneCall)

type callSettings struct {
	// Error is "one-sync", "one-write", "one-full" or "short-write".
	Error node.DiskError `json:"error"`
	// SkipBusiest is how many of the busiest files get the error only if no other one is used for a while.
	SkipBusiest int `json:"spare,omitempty"`
}

// randomCall returns the settings for a single error. Stores commonly keep two files busy: a log and a database.
func randomCall(r *rand.Rand, variant string) callSettings {
	return callSettings{Error: node.DiskError(variant), SkipBusiest: random.OneOf(r, 0, 1, 2, 2)}
}

const (
	// callWait is how long an error stays armed, first for the files that are not spared, and then for all.
	callWait = 1500 * time.Millisecond
	// reportWait is how long a remote node may take to report an error that came just before it was disarmed.
	reportWait = 100 * time.Millisecond
)

// failOneCall returns once the error was delivered. It does not hold the node in a state, which would keep other faults
// from acting on it meanwhile: one of them may have to release the goroutine that makes the call.
func failOneCall(ctx context.Context, in *fault.Injection, nodes []string, s callSettings) error {
	n := in.Node(nodes[0])
	disked, ok := n.(node.FaultyDisk)
	if !ok {
		return errNoDisk
	}
	in.RestartIfExits(n.Name())
	exited := n.Exited() // the error is not meant for the next process
	for _, spared := range slices.Compact([]int{s.SkipBusiest, 0}) {
		if deliver(ctx, disked, s.Error.Sparing(spared), exited) {
			in.Saw("disk_failed", nodes)
			in.Saw("spared_files", spared)
			return nil
		}
	}
	in.DidNot("disk_failed", []string{})
	return fmt.Errorf("%s made no call that could fail: %w", n.Name(), node.ErrNoEffect)
}

// deliver arms an error for a while, and reports whether a call got it. It leaves the disk healthy.
func deliver(ctx context.Context, disk node.FaultyDisk, how node.DiskError, exited <-chan struct{}) bool {
	felt := disk.FailDisk(how)
	select {
	case <-felt:
	case <-exited:
	case <-time.After(callWait):
	case <-ctx.Done():
	}
	disk.FailDisk("")
	select {
	case <-felt:
		return true
	case <-time.After(reportWait):
		return false
	}
}
