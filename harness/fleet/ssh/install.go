package ssh

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/programs"
)

// agentProgram is the key of sunder itself among the programs, whose other keys are versions.
const agentProgram = "sunder"

var errUnsuited = errors.New("this build of sunder does not run on the hosts")

// install copies a program to all hosts. None may start it before all have it: in a shared directory, a later copy
// would replace a running program.
func (f *fleet) install(ctx context.Context, key, local string) error {
	remote, err := remoteName(local)
	if err != nil {
		return err
	}
	f.programs[key] = remote
	return f.each(func(n *hostNode) error { return n.install(ctx, local, remote) })
}

// eachServer calls use with the local program of each version of the target. It builds those that the user has not
// supplied.
func eachServer(
	ctx context.Context, c provider.Config, supplied map[string]string, arch string,
	use func(ctx context.Context, version, path string) error,
) (err error) {
	if c.Target.Self {
		return nil
	}
	for _, version := range append([]string{c.Version}, c.OtherVersions...) {
		path := supplied[version]
		if path == "" {
			path, err = programs.Program(ctx, c.Target.Source(version), arch, false, c.Say)
		}
		if err == nil {
			err = use(ctx, version, path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// installAgent installs Config.Agent, or else the running program, which may have a catalogue of its own. If that
// needs another system or C library than the hosts have, it installs a static build.
func (f *fleet) installAgent(ctx context.Context, arch string, say io.Writer) error {
	if agent := f.config.Agent; agent != "" {
		if !filepath.IsAbs(agent) {
			agent = filepath.Join(f.config.LocalDir, agent)
		}
		return f.tryAgent(ctx, agent)
	}
	why := errUnsuited
	if runtime.GOOS == "linux" && runtime.GOARCH == arch {
		self, err := os.Executable()
		if err != nil {
			return err
		}
		why = f.tryAgent(ctx, self)
	}
	if !errors.Is(why, errUnsuited) {
		return why
	}
	dir, err := os.MkdirTemp("", "sunder-agent-")
	if err != nil {
		return err
	}
	static, _, err := programs.Self(ctx, arch, dir, say)
	if err == nil {
		err = f.tryAgent(ctx, static)
	} else {
		err = fmt.Errorf("%w\n%w\nThe field agent can also name a static build for linux/%s", why, err, arch)
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// tryAgent installs a build of sunder, and returns errUnsuited unless it starts on every host.
func (f *fleet) tryAgent(ctx context.Context, local string) error {
	if err := f.install(ctx, agentProgram, local); err != nil {
		return err
	}
	script := "if " + foreign.Quote(f.programs[agentProgram]) + " agent stdio </dev/null 2>&1; then echo runs; fi"
	return f.each(func(n *hostNode) error {
		text, err := n.run(ctx, script, nil)
		if err == nil && text != "runs" {
			err = fmt.Errorf("%w: %s says %q", errUnsuited, n.name, text)
		}
		return err
	})
}
