package remote

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/programs"
)

// capabilities are those of the fleet.
var capabilities = []harness.Capability{
	harness.NodeAddress, harness.NodeProgram, harness.NodeKill, harness.NodePause, harness.NodeWipe, harness.NodeRelaunch,
	harness.NodeStop,
	harness.LinkCut,
}

// Entry is the fleet in a catalogue.
func Entry() harness.FleetEntry {
	return harness.FleetEntry{
		About: "processes on your Linux hosts, through ssh; partitions need root or sudo there",
		Can:   capabilities, Weight: 4, MembersOnly: true, Explicit: true,
		New: func(flags *flag.FlagSet) harness.FleetOptions {
			o := &options{}
			flags.StringVar(&o.path, "hosts", "", "run the nodes on the hosts that this `file` lists")
			flags.Var(&o.supplied, "program", programs.SuppliedUsage)
			return o
		},
	}
}

type options struct {
	path     string
	supplied programs.Supplied
}

// Implied returns the number of nodes, if a file is named.
func (o *options) Implied(fixed bool, nodes int) (map[string]string, error) {
	if o.path == "" {
		return nil, nil
	}
	file, err := readHosts(o.path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("--hosts: %w", err)
	case fixed && nodes > len(file.Hosts):
		return nil, fmt.Errorf("--hosts: %d nodes need as many hosts, but the file has %d", nodes, len(file.Hosts))
	}
	return map[string]string{"fleet": "ssh", "nodes": strconv.Itoa(len(file.Hosts))}, nil
}

// Check implements [harness.FleetOptions].
func (o *options) Check(c harness.FleetConfig) error {
	plain := !c.Target.Self && !strings.HasSuffix(c.Version, harness.BugsEdition)
	switch {
	case o.path == "":
		return errors.New("fleet ssh needs --hosts FILE")
	case c.Target.Installed || !c.Target.Self && c.Target.Recipe == nil:
		return errors.New("fleet ssh copies one binary to each host, and this target needs more")
	case len(o.supplied) > 0 && !plain:
		return errors.New("--program replaces a server that sunder would build, without planted bugs")
	}
	_, err := o.supplied.ByVersion(c.Version, c.OtherVersions)
	return err
}

// Available implements [harness.FleetOptions].
func (*options) Available(context.Context, harness.FleetConfig) error { return nil }

// Open implements [harness.FleetOptions]. It installs the programs, and starts the agents.
func (o *options) Open(ctx context.Context, c harness.FleetConfig) (harness.Fleet, map[string]string, error) {
	file, err := readHosts(o.path)
	if err != nil {
		return nil, nil, err
	}
	f := newFleet(file, c.Nodes, slices.Contains(c.Faults, harness.LinkCut))
	arch, err := f.survey(ctx)
	if err != nil {
		return nil, nil, err
	}
	if err := f.installAgent(ctx, arch, c.Say); err != nil {
		return nil, nil, err
	}
	if err := o.installServers(ctx, c, f, arch); err != nil {
		return nil, nil, err
	}
	facts := map[string]string{}
	for _, n := range f.nodes {
		facts["host_"+n.name] = n.Host + " " + n.Address.String()
	}
	if err := f.each(func(n *node) error { return n.connect(ctx) }); err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	f.program = f.programs[c.Version]
	if c.Target.Self {
		f.program = f.programs[agentProgram]
	}
	return f, facts, nil
}
