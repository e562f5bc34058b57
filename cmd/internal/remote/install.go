package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/harness"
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
	return f.each(func(n *node) error { return n.install(ctx, local, remote) })
}

// installServers installs each version of the target. It builds those that the user has not supplied.
func (o *options) installServers(ctx context.Context, c harness.FleetConfig, f *fleet, arch string) (err error) {
	if c.Target.Self {
		return nil
	}
	supplied, _ := o.supplied.ByVersion(c.Version, c.OtherVersions) // Check has reported the error
	for _, version := range append([]string{c.Version}, c.OtherVersions...) {
		path := supplied[version]
		if path == "" {
			path, err = programs.Program(ctx, c.Target.Source(version), arch, false, c.Say)
		}
		if err == nil {
			err = f.install(ctx, version, path)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// installAgent installs the file's agent, or else the running program, which may have a catalogue of its own. If that
// needs another system or C library than the hosts have, it installs a static build.
func (f *fleet) installAgent(ctx context.Context, arch string, say io.Writer) error {
	if agent := f.file.Agent; agent != "" {
		if !filepath.IsAbs(agent) {
			agent = filepath.Join(f.file.dir, agent)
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
	script := "if " + child.Quote(f.programs[agentProgram]) + " version 2>&1; then echo runs; fi"
	return f.each(func(n *node) error {
		said, err := n.run(ctx, script, nil)
		if err == nil && said != "runs" {
			err = fmt.Errorf("%w: %s says %q", errUnsuited, n.Host, said)
		}
		return err
	})
}
