package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/machine"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// versionState is the prefix of the names of states in which nodes run another version.
const versionState = "version "

// RunVersion implements fault.Injection.RunVersion.
func (in *Injection) RunVersion(ctx context.Context, version string, nodes ...string) error {
	teller, ok := in.cluster.Target.(target.VersionReporter)
	if !ok {
		return fmt.Errorf("the target's members do not report their version: %w", capability.ErrUnsupported)
	}
	if err := in.requireVersion(version); err != nil {
		return err
	}
	if err := in.holdVersion(ctx, version, nodes); err != nil {
		return err
	}
	return in.awaitVersion(ctx, teller, version, nodes)
}

// requireVersion refuses a version for which the fleet has no program. A stored schedule may name any.
func (in *Injection) requireVersion(version string) error {
	others := in.cluster.OtherVersions
	if len(others) == 0 || slices.Contains(others, version) { // a hand-made cluster need not list them
		return nil
	}
	err := fmt.Errorf("version %q is not among the other versions of the run, %v", version, others)
	in.DidNot("refused", err.Error())
	return err
}

// errKeptDown means that a change of version could not be confirmed.
var errKeptDown = errors.New("not confirmed, because other faults keep the nodes down")

// awaitVersion waits until the nodes that are up run a version.
func (in *Injection) awaitVersion(
	ctx context.Context, teller target.VersionReporter, version string, nodes []string,
) error {
	set := &in.cluster.nodeSet
	reported := make(map[string]string)
	err := awaitEffect(ctx, func() (done bool, err error) {
		done = true
		for _, n := range nodes {
			switch state := set.state(n); {
			case state.heldDown() || state.replaced(): // by another fault
				continue
			case state.exited:
				return false, fmt.Errorf("%s exited with version %s", n, version)
			}
			asking, cancel := context.WithTimeout(ctx, StatusTimeout)
			v, err := teller.VersionOf(asking, in.Node(n))
			cancel()
			switch program := set.Placement(n).Program; {
			case err != nil && runsProgram(in.Node(n), program): // a server may not answer without a quorum
				reported[n] = "runs " + program
			case err != nil:
				done = false
			case !SameVersion(v, version):
				return false, fmt.Errorf("%s should run %s, but reports %s", n, version, v)
			default:
				reported[n] = v
			}
		}
		in.Saw("says", reported)
		return done, nil
	})
	switch {
	case errors.Is(err, errNotObserved):
		return fmt.Errorf("not all of %v reported version %s: %w", nodes, version, err)
	case err == nil && len(reported) == 0:
		return fmt.Errorf("%w: %v", errKeptDown, nodes)
	}
	return err
}

// holdVersion restarts nodes with another version, unless no member would keep the launched one.
func (in *Injection) holdVersion(ctx context.Context, version string, nodes []string) error {
	c := in.cluster
	c.reconfig.mu.Lock()
	defer c.reconfig.mu.Unlock()
	if len(lists.Without(c.OfLaunchedVersion(), nodes...)) == 0 {
		err := fmt.Errorf("without %v no member would run the version that was launched", nodes)
		in.DidNot("refused", err.Error())
		return err
	}
	enter := func(ctx context.Context, n node.Node) error {
		return c.reconfig.setVersion(ctx, c.byName[n.Name()], version)
	}
	leave := func(ctx context.Context, n node.Node) error {
		return c.reconfig.setVersion(ctx, c.byName[n.Name()], heldVersion(c.state(n.Name())))
	}
	return in.Hold(ctx, node.State{Name: versionState + version, Serves: true, Enter: enter, Leave: leave}, nodes...)
}

// heldVersion returns the version that some fault holds a node in, or "".
func heldVersion(n nodeState) (version string) {
	for _, s := range n.holds {
		if v, ok := strings.CutPrefix(s.Name, versionState); ok {
			version = max(version, v)
		}
	}
	return version
}

func runsProgram(n node.Node, program string) bool {
	if r, ok := n.(node.ProgramReporter); ok {
		return r.Runs(program)
	}
	p, ok := n.(node.Process)
	return ok && machine.Runs(p.Pid(), program)
}

// SameVersion compares two versions, with or without a leading v.
func SameVersion(a, b string) bool { return strings.TrimPrefix(a, "v") == strings.TrimPrefix(b, "v") }
