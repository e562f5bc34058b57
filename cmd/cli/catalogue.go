package cli

import (
	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/cmd/internal/attach"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/hostsfile"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/docker"
	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/fleet/netns"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/fleet/ssh"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports/page"
	"github.com/sunder-dev/sunder/targets/bully"
	"github.com/sunder-dev/sunder/targets/consul"
	"github.com/sunder-dev/sunder/targets/described"
	"github.com/sunder-dev/sunder/targets/etcd"
	"github.com/sunder-dev/sunder/targets/nats"
	"github.com/sunder-dev/sunder/targets/paxos"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/targets/redis"
	"github.com/sunder-dev/sunder/targets/zookeeper"
	"github.com/sunder-dev/sunder/workloads"
)

// Catalogue has the targets, fleets, workloads, faults and checkers that the command line offers, by name. A custom
// program adds its own entries to those of [Default].
type Catalogue struct {
	Targets map[string]target.Entry
	// Describe reads a target from a YAML file. If it is nil, such files are not supported.
	Describe  func(path string) (name string, e target.Entry, err error)
	Fleets    map[string]provider.Entry
	Workloads map[string]workload.Entry
	Nemeses   nemesis.Families
	Checkers  checkers.Registry
	// Demos are the runs of 'sunder demo', in the suggested order.
	Demos []Demo
	// Renderers draw the checkers' attachments in reports, by kind.
	Renderers map[string]page.Renderer
}

// Default returns a new catalogue of the built-in entries.
func Default() Catalogue {
	targets := map[string]target.Entry{
		"raft":      raft.Entry(),
		"bully":     bully.Entry(),
		"etcd":      etcd.Entry(),
		"consul":    consul.Entry(),
		"paxos":     paxos.Entry(),
		"redis":     redis.Entry(),
		"nats":      nats.Entry(),
		"zookeeper": zookeeper.Entry(),
	}
	return Catalogue{
		Targets:  targets,
		Describe: described.Builtins(targets).Entry,
		Fleets: map[string]provider.Entry{
			"local":  local.Entry(),
			"docker": docker.Entry(),
			"netns":  netns.Entry(),
			"attach": attach.Entry(),
			"ssh":    ssh.Entry(hostsfile.Read),
		},
		Workloads: workloads.Default(),
		Nemeses:   nemesis.Default(),
		Checkers:  checkers.Default(),
		Demos:     demos(),
		Renderers: page.Default(),
	}
}

func names[E any](entries map[string]E) string { return cmdline.Join(sorted(entries)) }

func (c Catalogue) targets() targetset.Set {
	return targetset.Set{Entries: c.Targets, Describe: c.Describe}
}

// parts declares the options of all entries as flags, and returns the entries with these options.
func (c Catalogue) parts(flags *pflag.FlagSet) spec.Parts {
	p := spec.Parts{Targets: c.targets(), Fleets: c.Fleets, Nemeses: c.Nemeses, Checkers: c.Checkers}
	p.Declare(flags, c.Workloads)
	return p
}
