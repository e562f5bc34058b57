package harnesstest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// fakeNode is one node of a fake cluster.
type fakeNode struct {
	fake           *Fake
	name           string
	log            io.Writer
	killed, paused bool
	broken         bool
	unplugged      bool
	wiped          bool // since it was killed
	damaged, finds bool // its files are damaged; it notices that and exits
	slow, failing  bool // its disk is slow; its disk fails
	erred          bool // its process got a storage error at a failpoint
	bent           bool // its clock is skewed
	exited         chan struct{}
	next, version  []string // the environments, which name the version, of the next and the current process
}

var _ interface {
	node.BlockCounter
	node.ClockSetter
	node.Corruptible
	node.FailpointSetter
	node.FaultyDisk
	node.Relauncher
	node.Stopper
	node.Unplugger
	node.Wiper
} = (*fakeNode)(nil)

// Name implements [node.Node].
func (n *fakeNode) Name() string { return n.name }

// Addr implements [node.Node].
func (n *fakeNode) Addr(port string) string { return n.name + ":" + port }

// Exited implements [node.Node].
func (n *fakeNode) Exited() <-chan struct{} {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	return n.exited
}

// Kill implements [node.Node].
func (n *fakeNode) Kill(context.Context) error {
	if n.fake.Mistakes.Inert {
		return errInert
	}
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		n.killed, n.paused = true, false
		n.broken = n.fake.Mistakes.NoRecovery
		close(n.exited)
	}
	return nil
}

// Stop implements [node.Stopper].
func (n *fakeNode) Stop(ctx context.Context) error { return n.Kill(ctx) }

// Start implements [node.Node].
func (n *fakeNode) Start(context.Context) error {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.killed {
		n.killed, n.wiped, n.erred, n.version = false, false, false, n.next
		n.exited = make(chan struct{})
		if !n.fake.Mistakes.SilentAgain {
			n.announce()
		}
	}
	turnedAway := n.fake.outside[n.name] == learner && n.fake.Mistakes.TurnedAway > 0
	if turnedAway {
		n.fake.Mistakes.TurnedAway--
	}
	if turnedAway || n.finds || n.fake.Mistakes.NoRestart {
		n.killed = true
		close(n.exited)
	}
	return nil
}

// announce logs in a second that the node serves, if the fake is set to do so.
func (n *fakeNode) announce() {
	if n.fake.Announcing {
		time.AfterFunc(time.Second, func() {
			n.fake.mu.Lock() // it guards the log
			defer n.fake.mu.Unlock()
			_, _ = io.WriteString(n.log, "serving\nand then") // the second line is unfinished
		})
	}
}

// LaunchAs implements [node.Relauncher].
func (n *fakeNode) LaunchAs(s node.Spec) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	n.fake.launched = append(n.fake.launched, s)
	n.next = s.Env
}

// Pause implements [node.Node].
func (n *fakeNode) Pause(context.Context) error {
	if n.fake.Mistakes.NeverPauses {
		return fmt.Errorf("unable to freeze: %w", node.ErrNoEffect)
	}
	return n.set(!n.fake.Mistakes.MissedPauses)
}

var errInert = fmt.Errorf("the node does not care: %w", node.ErrNoEffect)

// Resume implements [node.Node].
func (n *fakeNode) Resume(context.Context) error { return n.set(false) }

// Unplug implements [node.Unplugger].
func (n *fakeNode) Unplug(context.Context) error { return n.plug(false) }

// Wipe implements [node.Wiper].
func (n *fakeNode) Wipe(context.Context) (bytes int64, err error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		return 0, errors.New("it runs")
	}
	if n.wiped {
		return 0, nil
	}
	n.wiped = true
	return 1, nil
}

// Damage implements [node.Corruptible]. The node detects flipped bits at its next start, and exits.
func (n *fakeNode) Damage(how node.Damage, _ *rand.Rand) (what string, err error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		return "", errors.New("it runs")
	}
	n.damaged, n.finds = true, how == node.BitFlipped
	return string(how), nil
}

// Restore implements [node.Corruptible].
func (n *fakeNode) Restore() error {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	n.damaged, n.finds = false, false
	n.fake.restored = append(n.fake.restored, n.name)
	return nil
}

// Accept implements [node.Corruptible].
func (n *fakeNode) Accept() error {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	n.damaged = false
	return nil
}

// LoseUnsynced implements [node.FaultyDisk]. The node never syncs, so it always loses something.
func (n *fakeNode) LoseUnsynced(*rand.Rand) (node.DiskLoss, error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		return node.DiskLoss{}, errors.New("it runs")
	}
	return node.DiskLoss{Files: 1, Pages: 1}, nil
}

// LoseNames implements [node.FaultyDisk].
func (n *fakeNode) LoseNames() (int, error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		return 0, errors.New("it runs")
	}
	return 1, nil
}

// SlowSyncs implements [node.FaultyDisk].
func (n *fakeNode) SlowSyncs(by time.Duration) (felt <-chan struct{}) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.fake.Mistakes.Inert || n.fake.Mistakes.NeverSyncs {
		return nil
	}
	n.slow = by > 0
	now := make(chan struct{})
	close(now)
	return now
}

// FailDisk implements [node.FaultyDisk]. A running node notices at once, and is not harmed.
func (n *fakeNode) FailDisk(how node.DiskError) (felt <-chan struct{}) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.fake.Mistakes.Inert {
		return nil
	}
	n.failing = how != ""
	if n.killed || n.paused {
		return nil
	}
	now := make(chan struct{})
	close(now)
	return now
}

// SetClock implements [node.ClockSetter]. A running node sees the setting at once.
func (n *fakeNode) SetClock(s clock.Setting) (seen func() bool, err error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.fake.Mistakes.Inert {
		n.bent = s != clock.Setting{}
	}
	return func() bool {
		n.fake.mu.Lock()
		defer n.fake.mu.Unlock()
		return !n.fake.Mistakes.Inert && !n.killed && !n.paused
	}, nil
}

// Failpoints implements [node.FailpointSetter].
func (n *fakeNode) Failpoints(context.Context) ([]failpoint.Point, error) {
	return []failpoint.Point{{Name: "beforeSave", CanFail: true}, {Name: "store.Write.1", Wakes: true}}, nil
}

// Profile implements [node.BlockCounter], for a program of one block.
func (n *fakeNode) Profile(context.Context, string) (failpoint.Profile, error) {
	table := failpoint.Table([]failpoint.Block{{Function: "store.Write", File: "store/write.go", ID: "1"}})
	return failpoint.Profile{Program: "fake", Table: table, Passes: []uint32{failpoint.MaxPasses}}, nil
}

// SetTrap implements [node.FailpointSetter]: a node that runs reaches all failpoints at once.
func (n *fakeNode) SetTrap(_ context.Context, trap failpoint.Trap) (wait func() (string, error), err error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.fake.Mistakes.Inert || n.killed || n.paused {
		return nil, errInert
	}
	n.erred = n.erred || trap.Fail
	places := slices.Sorted(maps.Keys(trap.After))
	if slices.Contains(trap.Blocks, 1) {
		places = append(places, "0")
	}
	if len(places) == 0 {
		return func() (string, error) { return "", failpoint.ErrNotReached }, nil
	}
	return func() (string, error) { return places[0], nil }, nil
}

// Plug implements [node.Unplugger].
func (n *fakeNode) Plug(context.Context) error { return n.plug(true) }

func (n *fakeNode) plug(in bool) error {
	if n.fake.Mistakes.Inert {
		return errInert
	}
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.unplugged != in {
		return errors.New("it is so already")
	}
	n.unplugged = !in
	return nil
}

func (n *fakeNode) set(paused bool) error {
	if n.fake.Mistakes.Inert {
		return errInert
	}
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.killed && paused {
		return errors.New("the dead cannot be paused")
	}
	n.paused = paused
	return nil
}

// stranded reports whether clients are cut off from the node; the caller holds the fake's mu.
func (n *fakeNode) stranded() bool {
	return n.fake.state[node.Link{From: history.Clients, To: n.name}].Drop ||
		n.fake.state[node.Link{From: n.name, To: history.Clients}].Drop
}

// wait simulates the latency of a call. A killed node refuses it, and a paused one never answers.
func (n *fakeNode) wait(ctx context.Context) error {
	n.fake.mu.Lock()
	killed, silent := n.killed, n.paused || n.broken || n.unplugged || n.stranded()
	n.fake.mu.Unlock()
	switch {
	case killed:
		return fmt.Errorf("%s refuses: %w", n.name, target.ErrNotApplied) // connection refused
	case silent:
		<-ctx.Done()
		return ctx.Err()
	}
	time.Sleep(time.Millisecond)
	return nil
}
