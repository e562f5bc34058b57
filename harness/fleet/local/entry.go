package local

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"time"

	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// Entry is the local fleet in a catalogue.
func Entry() provider.Entry {
	return provider.Entry{
		About:  "child processes on the loopback interface, with a TCP proxy on each link",
		Can:    capabilities(),
		Weight: 2,
		New: func(flags *flag.FlagSet) provider.Options {
			o := &options{}
			flags.DurationVar(&o.latency, "latency", 0,
				"one-way latency between nodes (on other fleets, see --sites-apart and --nemesis delay)")
			return o
		},
	}
}

type options struct{ latency time.Duration }

// Check implements [provider.Options]. It refuses a latency at which a heartbeat, or the round trip of a vote,
// would take longer than an election timeout.
func (o *options) Check(c provider.Config) error {
	switch {
	case o.latency < 0:
		return fmt.Errorf("--latency must not be negative, got %s", o.latency)
	case !c.Target.Self && !c.Target.Installed:
		return errors.New("the local fleet runs only built-in targets and programs that are installed on this machine")
	case o.latency == 0 || c.Nodes == 1 || c.Timing == nil:
		return nil
	}
	if needed := c.Timing.Heartbeat + 2*o.latency; needed > c.Timing.Election {
		return fmt.Errorf(
			"--latency %s: a heartbeat interval of %s and a round trip of %s exceed the election timeout of %s, "+
				"so no leader would last; raise it, for example with --target-flag election-timeout=%s",
			o.latency,
			c.Timing.Heartbeat,
			2*o.latency,
			c.Timing.Election,
			2*needed,
		)
	}
	return nil
}

// Available implements [provider.Options].
func (o *options) Available(context.Context, provider.Config) error { return nil }

// Open implements [provider.Options].
func (o *options) Open(_ context.Context, c provider.Config) (node.Fleet, map[string]string, error) {
	data, err := filepath.Abs(filepath.Join(c.Dir, history.DataDir))
	if err != nil {
		return nil, nil, err
	}
	return New(data, o.latency), nil, nil
}
