package fleettest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// An effect is a check of what a server sees of a capability. It runs if the fleet declares that.
type effect struct {
	name string
	of   capability.Name
	run  func(ctx context.Context, s *stubFleet) error
}

var effects = []effect{
	{"program", capability.NodeProgram, program},
	{"image", capability.NodeImage, image},
	{"tap", capability.LinkTap, tap},
	{"speed", capability.NodeClock, onNode(speed)},
	{"failpoints", capability.NodeFailpoint, onNode(failpoints)},
	{"unsynced-data", capability.NodeDisk, onNode(unsyncedData)},
	{"slow-disk", capability.NodeDisk, onNode(slowDisk)},
	{"failing-disk", capability.NodeDisk, onNode(failingDisk)},
	{"unsynced-names", capability.NodeFileNames, onNode(unsyncedNames)},
	{"relaunch", capability.NodeRelaunch, onNode(relaunch)},
	{"version", capability.NodeRelaunch, onNode(version)},
	{"copy-disk", capability.NodeWipe, onNode(copyDisk)},
	{"dump", capability.NodeKill, dump},
}

// errNotClaimed says that a check does not apply to a fleet.
var errNotClaimed = errors.New("the fleet does not claim this")

func (e effect) check(ctx context.Context, s *stubFleet) error {
	if !s.can(e.of) {
		return errNotClaimed
	}
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	return e.run(ctx, s)
}

// onNode adapts a check that needs an optional interface of n1.
func onNode[T any](run func(context.Context, *stubFleet, T) error) func(context.Context, *stubFleet) error {
	return func(ctx context.Context, s *stubFleet) error {
		n, ok := s.n1.(T)
		if !ok {
			return fmt.Errorf("the fleet declares the capability, but its nodes do not implement %v", reflect.TypeFor[T]())
		}
		return run(ctx, s, n)
	}
}

// program checks that a node runs the program that the fleet provides.
func program(ctx context.Context, s *stubFleet) error {
	return s.expect(ctx, "Program", "", s.fleet.Placement("n1").Program)
}

// dump checks that a node shows its stacks, and that they stay out of its log.
func dump(ctx context.Context, s *stubFleet) error {
	n, ok := s.n1.(node.Dumper)
	if !ok {
		return errNotClaimed
	}
	const frame = "fleettest.ServeIfStub("
	switch text, err := n.Dump(ctx, node.Dump{}); {
	case err != nil:
		return err
	case !strings.Contains(string(text), frame):
		return fmt.Errorf("the dump lacks the stub's main goroutine: %.1000q", text)
	case strings.Contains(s.log.String(), frame):
		return errors.New("the dump is in the node's log")
	}
	return s.whileDown(ctx, func() error { return nil })
}

// image checks that a node does not see the controller's files.
func image(ctx context.Context, s *stubFleet) error {
	f, err := os.CreateTemp("", "fleettest-")
	if err != nil {
		return err
	}
	return errors.Join(s.expect(ctx, "Read", f.Name(), noFile), f.Close(), os.Remove(f.Name()))
}

// tap checks that a message between members is seen.
func tap(ctx context.Context, s *stubFleet) error {
	if s.tap == nil {
		return errors.New("the fleet declares link.tap, but has no tap")
	}
	if err := s.do(ctx, s.fleet.Placement("n1").Members[1].Addr["peer"], "RequestVote"); err != nil {
		return err
	}
	select {
	case got := <-s.tap:
		if want := fmt.Sprintf("n1>n2 %s", history.MessageRequestVote); got != want {
			return fmt.Errorf("the tap reports %q, expected %q", got, want)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the tap has seen no message: %w", ctx.Err())
	}
}

// speed checks that a node's clock has the fleet's speed, and that a fault multiplies it.
func speed(ctx context.Context, s *stubFleet, n node.ClockSetter) error {
	second := time.Second
	if _, ok := s.fleet.(node.Accelerator); ok {
		second /= stubSpeed
	}
	for _, rate := range []int{2, 1} {
		if _, err := n.SetClock(clock.Setting{Rate: float64(rate)}); err != nil {
			return err
		}
		if err := s.expect(ctx, "Second", "", (second / time.Duration(rate)).String()); err != nil {
			return err
		}
	}
	return nil
}

// failpoints checks a trap that catches a goroutine, and one that is given up.
func failpoints(ctx context.Context, s *stubFleet, n node.FailpointSetter) error {
	if points, err := n.Failpoints(ctx); err != nil || len(points) != 1 || points[0].Name != stubFailpoint {
		return errors.Join(fmt.Errorf("the failpoints are %v, expected %s", points, stubFailpoint), err)
	}
	trap := failpoint.Trap{After: map[string]time.Duration{stubFailpoint: 0}, Fail: true}
	caught, err := n.SetTrap(ctx, trap)
	if err != nil {
		return err
	}
	reached := s.expect(ctx, "Reach", "", "true")
	if name, err := caught(); err != nil || reached != nil || name != stubFailpoint {
		return errors.Join(fmt.Errorf("the trap has caught %q", name), reached, err)
	}
	ctx, giveUp := context.WithCancel(ctx)
	caught, err = n.SetTrap(ctx, trap)
	giveUp()
	if err != nil {
		return err
	}
	if _, err := caught(); !errors.Is(err, failpoint.ErrNotReached) {
		return errors.Join(errors.New("a trap that was given up does not report ErrNotReached"), err)
	}
	return nil
}

// unsyncedData checks that a power failure destroys exactly the unsynced data, and that a kill does not.
func unsyncedData(ctx context.Context, s *stubFleet, d node.FaultyDisk) error {
	const file = "half-synced"
	return cmp.Or(
		s.do(ctx, file, "Append", "Sync", "Append"),
		s.whileDown(ctx, func() error { return nil }),
		s.expect(ctx, "Read", file, "aa"),
		s.whileDown(ctx, func() error {
			lost, err := d.LoseUnsynced(nil)
			if err == nil && lost.Files == 0 {
				err = errors.New("a power failure reports no loss")
			}
			return err
		}),
		s.expect(ctx, "Read", file, "a"),
	)
}

// unsyncedNames checks that a new file is lost. It retries, because a fleet may spare the names of a young node.
func unsyncedNames(ctx context.Context, s *stubFleet, d node.FaultyDisk) (err error) {
	var file string
	attempts, lost := 0, 0
	wait.Until(ctx, time.Second/2, func() bool {
		attempts++
		file = fmt.Sprint("unnamed-", attempts)
		err = cmp.Or(s.do(ctx, file, "Append"), s.whileDown(ctx, func() (err error) {
			lost, err = d.LoseNames()
			return err
		}))
		return err != nil || lost > 0
	})
	if err != nil || lost == 0 {
		return errors.Join(errors.New("no name was lost"), err)
	}
	return s.expect(ctx, "Read", file, noFile)
}

// slowDisk checks that a sync is delayed, and succeeds.
func slowDisk(ctx context.Context, s *stubFleet, d node.FaultyDisk) error {
	felt := d.SlowSyncs(time.Millisecond)
	defer d.SlowSyncs(0)
	if closed(felt) {
		return errors.New("a slow sync is reported before there was one")
	}
	return cmp.Or(s.do(ctx, "slow", "Append", "Sync"), awaitFelt(ctx, felt))
}

// failingDisk checks that each error reaches the server, and ends when it is healed.
func failingDisk(ctx context.Context, s *stubFleet, d node.FaultyDisk) error {
	defer d.FailDisk("")
	for how, method := range map[node.DiskError]string{
		node.SyncFails: "Sync", node.ReadsFail: "Read", node.WritesFail: "Append", node.DiskFull: "Append",
		node.OneSyncFails: "Sync", node.OneWriteFails: "Append", node.FullOnce: "Append",
	} {
		file := "failing-" + string(how)
		if err := s.do(ctx, file, "Append"); err != nil {
			return err
		}
		felt := d.FailDisk(how)
		if s.do(ctx, file, method) == nil {
			return fmt.Errorf("%s succeeds despite the disk error %q", method, how)
		}
		err := awaitFelt(ctx, felt)
		d.FailDisk("")
		if err := cmp.Or(err, s.do(ctx, file, method)); err != nil {
			return fmt.Errorf("disk error %q: %w", how, err)
		}
	}
	return nil
}

func awaitFelt(ctx context.Context, felt <-chan struct{}) error {
	return harnesstest.Eventually(ctx, patience, "the fault's effect is reported", func() bool { return closed(felt) })
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// relaunch checks that a restarted node has the environment and the files of its new specification.
func relaunch(ctx context.Context, s *stubFleet, n node.Relauncher) error {
	spec := s.spec("n1")
	spec.Env, spec.Files = []string{"FLEETTEST=new"}, map[string]string{"etc/config": "new"}
	return cmp.Or(
		s.restartAs(ctx, n, spec), s.expect(ctx, "Getenv", "FLEETTEST", "new"), s.expect(ctx, "Read", "etc/config", "new"),
	)
}

// version checks that a node changes to another program and back, with its data.
func version(ctx context.Context, s *stubFleet, n node.Relauncher) error {
	versions, ok := s.fleet.(node.VersionProvider)
	if !ok {
		return errNotClaimed
	}
	const file = "upgraded"
	first := s.spec("n1").Command[0]
	for i, path := range []string{versions.ProgramOf(OtherVersion), first} {
		spec := s.spec("n1")
		spec.Command[0] = path
		if err := cmp.Or(s.do(ctx, file, "Append"), s.restartAs(ctx, n, spec)); err != nil {
			return fmt.Errorf("restart as %q: %w", path, err)
		}
		if runs, err := s.call(ctx, "Program", ""); err != nil || (runs == first) != (path == first) {
			return errors.Join(fmt.Errorf("the node runs %s after a change to %s", runs, path), err)
		}
		if r, ok := n.(node.ProgramReporter); ok && (!r.Runs(path) || path != first && r.Runs(first)) {
			return fmt.Errorf("the node does not report the change to %s", path)
		}
		if err := s.expect(ctx, "Read", file, strings.Repeat("a", i+1)); err != nil {
			return err
		}
	}
	return nil
}

// copyDisk checks that the controller can read a node's files and fill its empty disk, as for a restore.
func copyDisk(ctx context.Context, s *stubFleet, n node.Wiper) error {
	disks, ok := s.fleet.(node.LocalDisks)
	if !ok {
		return errNotClaimed
	}
	copier, remote := n.(node.DiskCopier)
	if !remote {
		copier = inPlace{}
	}
	dir := disks.DataDir("n1")
	replace := func() error {
		if err := copier.Download(ctx, dir); err != nil {
			return err
		}
		if data, err := os.ReadFile(filepath.Join(dir, "stored")); string(data) != "a" {
			return errors.Join(fmt.Errorf("the controller reads %q from the node's file", data), err)
		}
		_, err := n.Wipe(ctx)
		return cmp.Or(
			err, copier.Download(ctx, dir), os.WriteFile(filepath.Join(dir, "restored"), []byte("b"), 0o644),
			copier.Upload(ctx, dir),
		)
	}
	return cmp.Or(
		s.do(ctx, "stored", "Append"), s.whileDown(ctx, replace),
		s.expect(ctx, "Read", "stored", noFile), s.expect(ctx, "Read", "restored", "b"),
	)
}

// inPlace is the [node.DiskCopier] of a disk on this machine.
type inPlace struct{}

func (inPlace) Download(context.Context, string) error { return nil }
func (inPlace) Upload(context.Context, string) error   { return nil }
