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

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/history"
)

// node is one node of a fake cluster.
type node struct {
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

// Name implements [harness.Node].
func (n *node) Name() string { return n.name }

// Addr implements [harness.Node].
func (n *node) Addr(port string) string { return n.name + ":" + port }

// Exited implements [harness.Node].
func (n *node) Exited() <-chan struct{} {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	return n.exited
}

// Kill implements [harness.Node].
func (n *node) Kill(context.Context) error {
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

// Stop implements [harness.Stopper].
func (n *node) Stop(ctx context.Context) error { return n.Kill(ctx) }

// Start implements [harness.Node].
func (n *node) Start(context.Context) error {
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
func (n *node) announce() {
	if n.fake.Announcing {
		time.AfterFunc(time.Second, func() {
			n.fake.mu.Lock() // it guards the log
			defer n.fake.mu.Unlock()
			_, _ = io.WriteString(n.log, "serving\nand then") // the second line is unfinished
		})
	}
}

// LaunchAs implements [harness.Relauncher].
func (n *node) LaunchAs(s harness.NodeSpec) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	n.fake.launched = append(n.fake.launched, s)
	n.next = s.Env
}

// Pause implements [harness.Node].
func (n *node) Pause(context.Context) error {
	if n.fake.Mistakes.NeverPauses {
		return fmt.Errorf("unable to freeze: %w", harness.ErrDidNothing)
	}
	return n.set(!n.fake.Mistakes.MissedPauses)
}

var errInert = fmt.Errorf("the node does not care: %w", harness.ErrDidNothing)

// Resume implements [harness.Node].
func (n *node) Resume(context.Context) error { return n.set(false) }

// Unplug implements [harness.Unplugger].
func (n *node) Unplug(context.Context) error { return n.plug(false) }

// Wipe implements [harness.Wiper].
func (n *node) Wipe(context.Context) (bytes int64, err error) {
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

// Damage implements [harness.Rotting]. The node detects flipped bits at its next start, and exits.
func (n *node) Damage(how harness.Damage, _ *rand.Rand) (what string, err error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		return "", errors.New("it runs")
	}
	n.damaged, n.finds = true, how == harness.BitFlipped
	return string(how), nil
}

// Restore implements [harness.Rotting].
func (n *node) Restore() error {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	n.damaged, n.finds = false, false
	n.fake.restored = append(n.fake.restored, n.name)
	return nil
}

// Accept implements [harness.Rotting].
func (n *node) Accept() error {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	n.damaged = false
	return nil
}

// LoseUnsynced implements [harness.Disked]. The node never syncs, so it always loses something.
func (n *node) LoseUnsynced(*rand.Rand) (harness.DiskLoss, error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		return harness.DiskLoss{}, errors.New("it runs")
	}
	return harness.DiskLoss{Files: 1, Pages: 1}, nil
}

// LoseNames implements [harness.Disked].
func (n *node) LoseNames() (int, error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if !n.killed {
		return 0, errors.New("it runs")
	}
	return 1, nil
}

// SlowSyncs implements [harness.Disked].
func (n *node) SlowSyncs(by time.Duration) (felt <-chan struct{}) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.fake.Mistakes.Inert {
		return nil
	}
	n.slow = by > 0
	now := make(chan struct{})
	close(now)
	return now
}

// FailDisk implements [harness.Disked]. A running node notices at once, and is not harmed.
func (n *node) FailDisk(how harness.DiskError) (felt <-chan struct{}) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.fake.Mistakes.Inert {
		return nil
	}
	if n.failing = how != ""; n.killed || n.paused {
		return nil
	}
	now := make(chan struct{})
	close(now)
	return now
}

// SetClock implements [harness.Clocked]. A running node sees the setting at once.
func (n *node) SetClock(s clock.Setting) (seen func() bool, err error) {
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

// Failpoints implements [harness.Failpointed].
func (n *node) Failpoints(context.Context) ([]failpoint.Point, error) {
	return []failpoint.Point{{Name: "beforeSave", CanFail: true}, {Name: "store.Write.1", Wakes: true}}, nil
}

// SetTrap implements [harness.Failpointed]: a node that runs reaches all failpoints at once.
func (n *node) SetTrap(_ context.Context, trap failpoint.Trap) (wait func() (string, error), err error) {
	n.fake.mu.Lock()
	defer n.fake.mu.Unlock()
	if n.fake.Mistakes.Inert || n.killed || n.paused {
		return nil, errInert
	}
	n.erred = n.erred || trap.Fail
	return func() (string, error) { return slices.Sorted(maps.Keys(trap.After))[0], nil }, nil
}

// Plug implements [harness.Unplugger].
func (n *node) Plug(context.Context) error { return n.plug(true) }

func (n *node) plug(in bool) error {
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

func (n *node) set(paused bool) error {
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
func (n *node) stranded() bool {
	return n.fake.state[harness.Link{From: history.Clients, To: n.name}].Drop ||
		n.fake.state[harness.Link{From: n.name, To: history.Clients}].Drop
}

// wait simulates the latency of a call. A killed node refuses it, and a paused one never answers.
func (n *node) wait(ctx context.Context) error {
	n.fake.mu.Lock()
	killed, silent := n.killed, n.paused || n.broken || n.unplugged || n.stranded()
	n.fake.mu.Unlock()
	switch {
	case killed:
		return fmt.Errorf("%s refuses: %w", n.name, harness.ErrNotApplied) // connection refused
	case silent:
		<-ctx.Done()
		return ctx.Err()
	}
	time.Sleep(time.Millisecond)
	return nil
}
