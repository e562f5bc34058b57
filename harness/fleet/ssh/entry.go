package ssh

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// capabilities are those of the fleet.
var capabilities = []capability.Name{
	capability.NodeAddress, capability.NodeProgram, capability.NodeKill, capability.NodePause, capability.NodeWipe,
	capability.NodeRelaunch, capability.NodeStop, capability.NodeRot, capability.NodeClock, capability.NodeFailpoint,
	capability.LinkCut, capability.LinkRefuse,
}

// onRequest are those that a run gets only if it may need them: they need root, cost time, or open a port.
var onRequest = []capability.Name{capability.LinkCut, capability.NodeClock, capability.NodeFailpoint}

// Entry is the fleet in a catalogue. The function read returns the valid configuration in the file of --hosts.
func Entry(read func(path string) (Config, error)) provider.Entry {
	return provider.Entry{
		About: "processes on your Linux hosts, through ssh; partitions need root or sudo there",
		Can:   capabilities, Weight: 4, MembersOnly: true, Explicit: true,
		New: func(flags *flag.FlagSet) provider.Options {
			o := &options{read: read}
			flags.StringVar(&o.path, "hosts", "", "run the nodes on the hosts that this `file` lists")
			flags.Var(&o.supplied, "program", programs.SuppliedUsage)
			return o
		},
	}
}

type options struct {
	read     func(path string) (Config, error)
	path     string
	supplied programs.Supplied
}

var _ interface {
	provider.DefaultsProvider
	provider.Preparer
} = (*options)(nil)

// Implied returns the number of nodes, if a file is named. The servers listen on real addresses, so they also get TLS
// and authentication if the target has them.
func (o *options) Implied(fixed bool, nodes int) (map[string]string, error) {
	if o.path == "" {
		return nil, nil
	}
	file, err := o.read(o.path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("--hosts: %w", err)
	case fixed && nodes > len(file.Hosts):
		return nil, fmt.Errorf("--hosts: %d nodes need as many hosts, but the file has %d", nodes, len(file.Hosts))
	}
	return map[string]string{"fleet": "ssh", "nodes": strconv.Itoa(len(file.Hosts)), "tls": "true", "auth": "true"}, nil
}

// Check implements [provider.Options].
func (o *options) Check(c provider.Config) error {
	plain := !c.Target.Self && !strings.HasSuffix(c.Version, target.BugsEdition)
	switch {
	case o.path == "":
		return errors.New("fleet ssh needs --hosts FILE")
	case c.Target.Installed || !c.Target.Self && c.Target.Recipe == nil:
		return errors.New("fleet ssh copies one binary to each host, and this target needs more")
	case len(o.supplied) > 0 && !plain:
		return errors.New("--program replaces a server that sunder would build, without planted bugs")
	}
	_, err := o.supplied.ByVersion("program", c.Version, c.OtherVersions)
	return err
}

// Available implements [provider.Options].
func (*options) Available(context.Context, provider.Config) error { return nil }

// Prepare implements [provider.Preparer]. It asks the hosts for their architecture.
func (o *options) Prepare(ctx context.Context, c provider.Config) error {
	file, err := o.read(o.path)
	if err != nil {
		return err
	}
	arch, err := newFleet(file, c.Nodes, nil).survey(ctx)
	if err != nil {
		return err
	}
	supplied, _ := o.supplied.ByVersion("program", c.Version, c.OtherVersions) // Check has reported the error
	if err := eachServer(ctx, c, supplied, arch, func(context.Context, string, string) error { return nil }); err != nil {
		return err
	}
	return c.BuildTools(ctx)
}

// Open implements [provider.Options].
func (o *options) Open(ctx context.Context, c provider.Config) (node.Fleet, map[string]string, error) {
	file, err := o.read(o.path)
	if err != nil {
		return nil, nil, err
	}
	supplied, _ := o.supplied.ByVersion("program", c.Version, c.OtherVersions) // Check has reported the error
	return open(ctx, file, c, supplied)
}
