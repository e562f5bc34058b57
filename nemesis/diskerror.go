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
)

// The shapes are the ways in which a disk fails.
var diskErrorShapes = []string{
	string(harness.SyncFails), string(harness.ReadsFail), string(harness.WritesFail), string(harness.DiskFull),
}

// diskError makes calls to the disk fail. A server may then end, as etcd does, or continue without the data that it
// could not write, but it must not acknowledge this data. To test that, the power fails soon afterwards: when the
// server is started again, it finds only what it had synced.
var diskError = Family{
	About:  "fail one fsync, fail all reads or writes, or fill the disk; a power failure follows",
	Shapes: diskErrorShapes,
	Aims:   aims,
	Rare:   true,
	Deeds: harness.Deeds{"fail-disk": {
		About: "fail disk calls, then kill the nodes and drop their unsynced writes",
		Needs: []harness.Capability{harness.NodeKill, harness.NodeDisk},
		Takes: func(d harness.Deed) (history.Takes, error) {
			s, err := onNodes[diskErrorSettings](d)
			switch {
			case err != nil:
				return history.Takes{}, err
			case !slices.Contains(diskErrorShapes, string(s.Error)):
				return history.Takes{}, fmt.Errorf("disks do not fail by %q; known are %s", s.Error,
					strings.Join(diskErrorShapes, ", "))
			case s.For < 0 || s.For > harness.Time(mostDiskErrors):
				return history.Takes{}, fmt.Errorf("for %v: from 0s to %v", time.Duration(s.For), mostDiskErrors)
			}
			return history.Takes{Down: d.Nodes, Disk: d.Nodes}, nil
		},
		Do: func(ctx context.Context, in *harness.Injection, d harness.Deed) error {
			s, err := harness.Settings[diskErrorSettings](d)
			if err != nil {
				return err
			}
			var mu sync.Mutex
			var failed []string
			err = in.Hold(ctx, endedByDisk(s, func(n string) {
				mu.Lock()
				defer mu.Unlock()
				failed = append(failed, n)
			}), d.Nodes...)
			if err := errors.Join(err, in.Hold(ctx, brokenDisk(s.Error), d.Nodes...)); err != nil {
				return err
			}
			if len(failed) == 0 {
				in.CameTo("they were killed before any call to their disks had failed")
			}
			slices.Sort(failed)
			in.Saw("disk_failed", failed)
			return loseUnsynced(in, d.Nodes, 0)
		},
	}},
	New: func(shape, aim string) harness.Nemesis {
		return aimFunc(func(r *rand.Rand, v harness.View) *harness.Fault {
			shape, aim := draw(r, shape, diskErrorShapes), draw(r, aim, aims)
			settings := diskErrorSettings{
				Error: harness.DiskError(shape), For: harness.Time(time.Duration(logUniform(r, 10, 1000)) * time.Millisecond),
			}
			return hitWith("disk-error", shape, aim, up(v, targets(r, v, aim)), "fail-disk", settings)
		})
	},
}

type diskErrorSettings struct {
	Error harness.DiskError `json:"error"`
	// For is how long a server runs on, if it does, after a call has failed.
	For harness.Time `json:"for,omitempty"`
}

const (
	// mostDiskErrors is how long a server runs on at the most.
	mostDiskErrors = 10 * time.Second
	// diskErrorWait is how long a server has to call its disk. One that has nothing to write is ended all the same.
	diskErrorWait = time.Second
)

// brokenDisk is the state of nodes whose disks fail calls. It ends before any fault starts the nodes again.
func brokenDisk(how harness.DiskError) harness.State {
	set := func(n harness.Node, how harness.DiskError) error {
		disked, ok := n.(harness.Disked)
		if !ok {
			return fmt.Errorf("the disk of a node of this fleet cannot fail: %w", harness.ErrUnsupported)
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

// endedByDisk is the state of nodes that are killed after their disks have failed. It calls noticed for each node
// that had made a call that failed.
func endedByDisk(s diskErrorSettings, noticed func(node string)) harness.State {
	state := killed
	state.Enter = func(ctx context.Context, n harness.Node) error {
		disked, ok := n.(harness.Disked)
		if !ok {
			return fmt.Errorf("the disk of a node of this fleet cannot fail: %w", harness.ErrUnsupported)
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
