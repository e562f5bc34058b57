// Package netns is the fleet that runs each node as a process in its own network namespace. It tests real servers under
// the kernel's packet rules, without root, a container engine or images. The whole run is inside namespaces, which end
// with it. It is meant for users: see [Arrive], [Enter] and [New], or [Entry] for a catalogue.
package netns

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/internal/packets"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// Entry is the netns fleet in a catalogue.
func Entry() provider.Entry {
	return provider.Entry{
		About:  "processes in network namespaces, with packet rules on each link; needs Linux, but no root or containers",
		Can:    capabilities(),
		Weight: 1,
		New: func(flags *flag.FlagSet) provider.Options {
			o := &options{}
			flags.Var(&o.programs, "program", programs.SuppliedUsage)
			flags.BoolVar(&o.noTap, "no-tap", false,
				"do not read the Raft messages between members; saves some CPU time")
			return o
		},
		Examine: examine,
	}
}

// capabilities returns the capabilities of the fleet, if the kernel has all features.
func capabilities() []capability.Name {
	return append(packets.Can(),
		capability.NodeAddress, capability.NodeProgram, capability.NodeKill, capability.NodeStop, capability.NodePause,
		capability.NodeUnplug,
		capability.NodeWipe, capability.NodeRot, capability.NodeDisk, capability.NodeFileNames, capability.NodeClock,
		capability.NodeFailpoint, capability.NodeRelaunch, capability.ClientCut, capability.LinkTap,
	)
}

type options struct {
	programs programs.Supplied
	noTap    bool
}

var _ interface {
	provider.Preparer
	provider.SandboxJoiner
	provider.Sandboxed
} = (*options)(nil)

// Check implements [provider.Options].
func (o *options) Check(c provider.Config) error {
	switch {
	case runtime.GOOS != "linux":
		return errors.New("network namespaces need Linux")
	case len(o.programs) <= len(c.OtherVersions) && !c.Target.Self && !c.Target.Installed && c.Target.Recipe == nil:
		return errors.New("sunder cannot build this target; name its program with --program")
	case len(o.programs) > 0 && c.Target.Installed:
		return errors.New("--program is for targets that sunder builds; this one names its own program")
	case len(o.programs) > 0 && strings.HasSuffix(c.Version, "+"+target.BugsEdition):
		return errors.New("--bug needs a server that sunder builds, and --program names another one")
	case o.noTap && slices.Contains(c.Faults, capability.LinkTap):
		return errors.New("--no-tap: a trigger waits for a Raft message, which only the tap can see")
	case c.Nodes > maxNodes:
		return fmt.Errorf("--nodes: the netns fleet supports at most %d nodes", maxNodes)
	}
	_, err := o.programs.ByVersion("program", c.Version, c.OtherVersions)
	return err
}

// maxNodes is limited by the size of the subnet.
const maxNodes = 200

// Available implements [provider.Options].
func (o *options) Available(ctx context.Context, c provider.Config) error {
	if _, err := works(ctx); err != nil {
		return err
	}
	return installed(c)
}

// installed returns an error if the target's program is not installed.
func installed(c provider.Config) error {
	if !c.Target.Installed || c.Target.Files == nil {
		return nil
	}
	_, err := c.Target.Files()
	return err
}

// Inside implements [provider.Sandboxed].
func (o *options) Inside() bool { return Inside() }

// Prepare implements [provider.Preparer].
func (o *options) Prepare(ctx context.Context, c provider.Config) error {
	for _, version := range append([]string{c.Version}, c.OtherVersions...) {
		if _, _, err := o.find(ctx, c, version, true); err != nil {
			return err
		}
	}
	c.Tools = slices.Concat(c.Target.RoleRecipes, c.Tools)
	return c.BuildTools(ctx)
}

// Enter implements [provider.Sandboxed]. It builds the program first, because no module proxy can be reached inside.
func (o *options) Enter(
	ctx context.Context, c provider.Config, args []string, stdout, stderr io.Writer,
) (code int, err error) {
	if err := o.Prepare(ctx, c); err != nil {
		return 0, err
	}
	return Enter(ctx, args, c.Typed, stdout, stderr)
}

// Door implements [provider.SandboxJoiner].
func (o *options) Door() string { return door() }

// Open implements [provider.Options].
func (o *options) Open(ctx context.Context, c provider.Config) (node.Fleet, map[string]string, error) {
	if !Inside() {
		return nil, nil, errors.New("the netns fleet works inside namespaces only; see netns.Enter")
	}
	program, from, err := o.find(ctx, c, c.Version, false)
	if err != nil {
		return nil, nil, err
	}
	dir, err := filepath.Abs(filepath.Join(c.Dir, history.DataDir))
	if err != nil {
		return nil, nil, err
	}
	facts := map[string]string{"program": program, "program_from": from}
	others := make(map[string]string)
	for _, version := range c.OtherVersions {
		if others[version], from, err = o.find(ctx, c, version, false); err != nil {
			return nil, nil, err
		}
		facts["program_"+version], facts["program_from_"+version] = others[version], from
	}
	offered := wanted(c, facts)
	ruledOut := nodehost.RuleOut(c.Faults, "sunder did not build the server", capability.Missing(c.Faults, offered)...)
	return newStocked(dir, program, others, offered, nodehost.ByChoice(ruledOut), !o.noTap), facts, nil
}

// The origins of programs that sunder did not build.
const (
	fromFlag = "--program"
	fromPath = "PATH"
)

// wanted returns the capabilities that the run's faults may need and its programs support. A program that sunder did
// not build has neither clock faults nor failpoints.
func wanted(c provider.Config, facts map[string]string) []capability.Name {
	for _, from := range facts {
		if from == fromFlag || from == fromPath {
			return capability.Missing(c.Faults, []capability.Name{capability.NodeClock, capability.NodeFailpoint})
		}
	}
	return c.Faults
}

// find returns the nodes' program and its origin: --program, sunder itself, or the cache. If build is set, it builds a
// program that is not cached. Without Go, it falls back to PATH.
func (o *options) find(
	ctx context.Context, c provider.Config, version string, build bool,
) (program, from string, err error) {
	supplied, err := o.programs.ByVersion("program", c.Version, c.OtherVersions)
	if err != nil {
		return "", "", err
	}
	if path := supplied[version]; path != "" {
		program, err = filepath.Abs(path)
		if info, statErr := os.Stat(program); err == nil && (statErr != nil || info.IsDir() || info.Mode()&0o111 == 0) {
			err = fmt.Errorf("--program %s: it is not an executable file: %w", path, errors.Join(statErr, os.ErrInvalid))
		}
		return program, fromFlag, err
	}
	if c.Target.Installed {
		return "", "the target's description", installed(c)
	}
	if c.Target.Self {
		program, err = os.Executable()
		return program, "sunder itself", err
	}
	recipe := c.Target.Source(version)
	program, there, err := programs.Cached(recipe, runtime.GOARCH)
	if there && build && recipe.Checkout != nil { // repeat the warnings about the user's own program
		program, err = programs.Program(ctx, recipe, runtime.GOARCH, false, c.Say)
	}
	if err != nil || there {
		return program, recipe.Origin(), err
	}
	_, noGo := exec.LookPath("go")
	if build && noGo == nil {
		program, err = programs.Program(ctx, recipe, runtime.GOARCH, false, c.Say)
		return program, recipe.Origin(), err
	}
	if program, err = exec.LookPath(filepath.Base(recipe.Path)); err == nil && recipe.Edition == "" {
		fmt.Fprintf(c.Say, "%s is taken from PATH, whatever its version, because Go is not installed to build %s\n", program,
			recipe.Version)
		return program, fromPath, nil
	}
	if os.Getenv("SUDO_USER") != "" {
		return "", "", fmt.Errorf("%s %s is not built yet, and Go is not on the PATH, which sudo replaces; "+
			`if Go is installed, begin the command with: sudo env "PATH=$PATH" sunder`, recipe.Name, recipe.Version)
	}
	return "", "", fmt.Errorf("%s %s is not installed, and building it needs Go (https://go.dev/dl); "+
		"'sunder build %s@%s' on a similar machine builds a binary that you can pass with --program",
		recipe.Name, recipe.Version, recipe.Name, recipe.Version)
}
