package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads/guard"
	"github.com/sunder-dev/sunder/workloads/holder"
)

// The commands that start the companions of the workloads lock and election.
const (
	guardCommand  = "guardd"
	holderCommand = "holderd"
)

// ServeIfNode runs a companion of the workloads lock and election, and exits, if the program was started as one.
// Otherwise it returns at once. On the local fleet these companions are processes of the running program, so a program
// or a test that uses [NewLock] or [NewElection] calls it first, in main or TestMain. A test of a target from package
// described need not. A test binary that lacks the call runs its tests again as a companion; sunder refuses to start
// a cluster there, so the launch fails with that remedy.
//
// The function newTarget creates the target whose locks a companion takes. Its argument is the name of the test's
// target, About.Target, which defaults to the target's Name method or its type, such as "raft.Target".
func ServeIfNode(newTarget func(name string) (target.Target, error)) {
	if len(os.Args) != 3 || os.Getenv(node.WatchdogEnv) == "" {
		return
	}
	var err error
	switch config := []byte(os.Args[2]); os.Args[1] {
	case guardCommand:
		err = serveGuard(config)
	case holderCommand:
		err = serveHolder(config, newTarget)
	default:
		return
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[1], err)
		os.Exit(1)
	}
	os.Exit(0)
}

func serveGuard(config []byte) error {
	var c guard.Config
	if err := json.Unmarshal(config, &c); err != nil {
		return fmt.Errorf("config: %w", err)
	}
	ctx, err := node.Watchdog(context.Background())
	if err != nil {
		return err
	}
	return guard.Serve(ctx, c, os.Stdout)
}

func serveHolder(config []byte, newTarget func(name string) (target.Target, error)) error {
	var c holder.Config
	if err := json.Unmarshal(config, &c); err != nil {
		return fmt.Errorf("config: %w", err)
	}
	target, err := newTarget(c.Target)
	if err != nil {
		return fmt.Errorf("target %s: %w", c.Target, err)
	}
	ctx, err := node.Watchdog(context.Background())
	if err != nil {
		return err
	}
	return holder.Run(ctx, c, target, os.Stdout)
}

// Host tells the workload that the running program serves the companions without [ServeIfNode], and finds the target by
// this name, which may be the path of a target description.
func (w *tenures) Host(target string) { w.hostedTarget = target }

// companionEnv returns the environment of a test's companions; nil if the target does not serve them itself.
func (w *tenures) companionEnv(t *harness.Test) []string {
	if s, ok := t.Target.(target.CompanionHost); ok && w.hostedTarget == "" {
		return s.CompanionEnv()
	}
	return nil
}
