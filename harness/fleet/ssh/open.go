package ssh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"sync/atomic"
	"syscall"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Open returns a fleet with one node on each host. It copies program to the hosts, and a target finds the copy in
// [node.Placement]. An empty program means the agent's. With cuts, the fleet can cut links, which needs root or sudo
// on the hosts.
func Open(ctx context.Context, c Config, program string, cuts bool) (node.Fleet, error) {
	if field, err := c.Check(); err != nil {
		return nil, fmt.Errorf("%s: %w", field, err)
	}
	if c.Agent == "" && !servesAgents.Load() { // a test binary would run its tests on the hosts
		return nil, errNoAgent
	}
	run := provider.Config{Nodes: len(c.Hosts), Target: target.Entry{Self: program == ""}, Say: io.Discard}
	if cuts {
		run.Faults = []capability.Name{capability.LinkCut}
	}
	f, _, err := open(ctx, c, run, map[string]string{run.Version: program})
	return f, err
}

// open installs the programs, and starts the agents. supplied has the user's servers, by version.
func open(
	ctx context.Context, c Config, run provider.Config, supplied map[string]string,
) (node.Fleet, map[string]string, error) {
	f := newFleet(c, run.Nodes, wanted(run, supplied))
	arch, err := f.survey(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := f.installAgent(ctx, arch, run.Say); err != nil {
		return nil, nil, err
	}
	if err := eachServer(ctx, run, supplied, arch, f.install); err != nil {
		return nil, nil, err
	}
	if err := run.BuildTools(ctx); err != nil { // they run here, on copies of the disks
		return nil, nil, err
	}
	f.temporary = run.Dir == ""
	if f.temporary {
		f.copies, err = os.MkdirTemp("", "sunder-disks-")
	} else {
		f.copies, err = filepath.Abs(filepath.Join(run.Dir, history.DataDir))
	}
	if err != nil {
		return nil, nil, err
	}
	if err := f.each(func(n *hostNode) error { return n.connect(ctx) }); err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	f.program = f.programs[run.Version]
	if run.Target.Self {
		f.program = f.programs[agentProgram]
	}
	return f, nil, nil
}

// wanted returns the capabilities that the run's faults may need and its programs support. A program that sunder did
// not build has neither clock faults nor failpoints.
func wanted(run provider.Config, supplied map[string]string) []capability.Name {
	for _, path := range supplied {
		if path != "" {
			return capability.Missing(run.Faults, []capability.Name{capability.NodeClock, capability.NodeFailpoint})
		}
	}
	return run.Faults
}

var (
	servesAgents atomic.Bool
	errNoAgent   = errors.New("call ssh.ServeIfAgent first in main or TestMain, or set Config.Agent")
)

// ServeIfAgent calls [Serve] and exits, if the fleet started the program. Otherwise it returns at once. Call it first
// in main or TestMain.
func ServeIfAgent() {
	servesAgents.Store(true)
	if len(os.Args) != 3 || os.Args[1] != "agent" || os.Args[2] != "stdio" && os.Args[2] != "guard" {
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := Serve(ctx, os.Args[2])
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "agent:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Serve executes the command "agent stdio" or "agent guard", given its second word, on standard input and output. It
// is for programs that parse their own arguments.
func Serve(ctx context.Context, command string) error {
	if command == "guard" {
		return serveGuard(os.Stdin)
	}
	return serveAgent(ctx, os.Stdin, os.Stdout)
}
