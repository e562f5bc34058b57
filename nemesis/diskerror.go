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

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

var diskErrorVariants = []string{
	string(harness.SyncFails), string(harness.ReadsFail), string(harness.WritesFail), string(harness.DiskFull),
}

// diskError makes disk calls fail. A server may then exit, as etcd does, or continue, but it must not acknowledge data
// that it could not write. To test that, a power failure follows, so the server restarts with only its synced data.
var diskError = nodeFamily("disk-error", Family{
	About:  "fail one fsync, fail all reads or writes, or fill the disk; a power failure follows",
	Shapes: diskErrorVariants,
	Aims:   anyNodes,
	Rare:   true,
	Deeds: harness.Deeds{"fail-disk": nodeAction(harness.DeedKind{
		About: "fail disk calls, then kill the nodes and drop their unsynced writes",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeDisk},
	}, func(nodes []string, s diskErrorSettings) (impact history.Takes, err error) {
		switch {
		case !slices.Contains(diskErrorVariants, string(s.Error)):
			return impact, fmt.Errorf("unknown disk error %q; choose from %s", s.Error, strings.Join(diskErrorVariants, ", "))
		case s.For < 0 || s.For > harness.Time(maxDiskErrorTime):
			return impact, fmt.Errorf(`"for" must be between 0s and %v, got %v`, maxDiskErrorTime, time.Duration(s.For))
		}
		return history.Takes{Down: nodes, Disk: nodes}, nil
	}, failDisks)},
}, func(r *rand.Rand, variant string) any {
	runOn := time.Duration(random.LogUniform(r, 10, 1000)) * time.Millisecond
	return diskErrorSettings{Error: harness.DiskError(variant), For: harness.Time(runOn)}
})

func failDisks(ctx context.Context, in *harness.Injection, nodes []string, s diskErrorSettings) error {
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
	return loseUnsynced(in, nodes, 0)
}

type diskErrorSettings struct {
	Error harness.DiskError `json:"error"`
	// For is how long the server may keep running after a call has failed.
	For harness.Time `json:"for,omitempty"`
}

const (
	// maxDiskErrorTime is the maximum of For.
	maxDiskErrorTime = 10 * time.Second
	// diskErrorWait is how long a server has to use its disk. An idle server is killed anyway.
	diskErrorWait = time.Second
)

// brokenDisk is the state of a node whose disk calls fail. It is undone before any fault restarts the node.
func brokenDisk(how harness.DiskError) harness.State {
	set := func(n harness.Node, how harness.DiskError) error {
		disked, ok := n.(harness.Disked)
		if !ok {
			return errNoDisk
		}
		disked.FailDisk(how)
		return nil
	}
	return harness.State{
		Name: "broken_disk", Serves: true,
		Enter: func(_ context.Context, n harness.Node) error { return set(n, how) },
		Leave: func(_ context.Context, n harness.Node) error { return set(n, "") },
	}
}

// endedByDisk is the state of a node that is killed after its disk has failed. It calls noticed for each node that made
// a failing call.
func endedByDisk(s diskErrorSettings, noticed func(node string)) harness.State {
	state := killed
	state.Enter = func(ctx context.Context, n harness.Node) error {
		disked, ok := n.(harness.Disked)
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
