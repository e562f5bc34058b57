package provider

import (
	"context"
	"flag"
	"io"
	"os"
	"runtime"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// Entry describes a fleet in a catalogue.
type Entry struct {
	About string
	Can   []capability.Name
	// Weight orders fleets. If none is named, a run uses the first that is available and has the capabilities. Fleets
	// that need no privilege come first, and among them the one with the most faults.
	Weight int
	// Explicit says that a run uses the fleet only if it is named, as one of the user's own machines.
	Explicit bool
	// MembersOnly says that the fleet cannot run companions, such as the clients of locks.
	MembersOnly bool
	// New declares the fleet's options.
	New func(options *flag.FlagSet) Options
	// Examine checks the fleet's prerequisites on this machine, and is nil if there are none. It builds nothing, and
	// returns soon after ctx ends, with the checks that it could not finish marked [Prerequisite].Unknown.
	Examine func(ctx context.Context, e Examination) []Prerequisite
	// Clean removes the leftovers of runs whose controller has died, and describes each. It may be nil.
	Clean func(ctx context.Context) (removed []string, err error)
	// CleanRun is like Clean, but only for the run whose [Config].Dir was dir. It does nothing if that run did not use
	// the fleet. It may be nil.
	CleanRun func(ctx context.Context, dir string) error
}

// Examination is the input of [Entry].Examine.
type Examination struct {
	Targets map[string]target.Entry
	Sunder  string // sunder's version
	Say     io.Writer
}

// Prerequisite is the result of checking one prerequisite.
type Prerequisite struct {
	What string `json:"what"`
	Has  string `json:"has,omitempty"`  // what was found; empty if it is missing
	Lack string `json:"lack,omitempty"` // why it is missing
	Cost string `json:"cost,omitempty"` // the features that need it
	// Unknown says why the check has no result, such as a time-out. The other texts are empty then.
	Unknown string `json:"unknown,omitempty"`
}

// Options are a fleet's parsed options.
type Options interface {
	// Check validates the options for a run, without looking at the machine.
	Check(c Config) error
	// Available returns an error if the fleet certainly cannot run on this machine. It is called only if no fleet was
	// named. An error that wraps [context.DeadlineExceeded] does not rule the fleet out.
	Available(ctx context.Context, c Config) error
	// Open returns the fleet, and facts about it for the run's description.
	Open(ctx context.Context, c Config) (f node.Fleet, facts map[string]string, err error)
}

// Preparer is implemented by the options of a fleet that builds or fetches servers.
type Preparer interface {
	// Prepare builds or fetches the servers and tools of a run, unless they are there. Opening the fleet does that too,
	// so a single run does not need it.
	Prepare(ctx context.Context, c Config) error
}

// Sandboxed is implemented by the options of a fleet that needs the whole run inside a sandbox, such as a user
// namespace.
type Sandboxed interface {
	// Inside reports whether this process is inside the sandbox.
	Inside() bool
	// Enter first fetches or builds whatever is available only outside. It then runs this program again inside the
	// sandbox, with the given arguments, and returns its exit code.
	Enter(ctx context.Context, c Config, args []string, stdout, stderr io.Writer) (code int, err error)
}

// SandboxJoiner is implemented by [Sandboxed] options if other programs can enter the sandbox.
type SandboxJoiner interface {
	// Door returns a command prefix. A command that is appended to it can reach the nodes.
	Door() string
}

// Config describes the run that a fleet is opened for.
type Config struct {
	// Dir is the run directory; empty when options are checked.
	Dir    string
	Target target.Entry
	// Version is the target's version, and Sunder is sunder's.
	Version, Sunder string
	// OtherVersions are the versions that nodes may be restarted with.
	OtherVersions []string
	Nodes         int
	// Tools are further programs that the target finds in the cache.
	Tools []programs.Recipe
	// Faults are the capabilities that the run's faults may need.
	Faults []capability.Name
	// Required are those that the run cannot do without, because the user has named a fault or a setting that needs them.
	Required []capability.Name
	// Timing has the members' heartbeat interval and election timeout, or is nil if they are unknown.
	Timing *history.Timing
	// Say receives progress messages about slow steps.
	Say io.Writer
	// Typed is the standard input for a run inside a sandbox. It may be nil.
	Typed *os.File
}

// BuildTools builds the Tools for this machine, unless they are cached.
func (c Config) BuildTools(ctx context.Context) error {
	for _, tool := range c.Tools {
		if _, err := programs.Program(ctx, tool, runtime.GOARCH, false, c.Say); err != nil {
			return err
		}
	}
	return nil
}

// DefaultsProvider is implemented by the options of a fleet whose nodes are listed in a file.
type DefaultsProvider interface {
	// Implied returns the defaults that suit the file, or nil if none was given. It fails if the number of nodes is
	// fixed, and the file has another.
	Implied(fixed bool, nodes int) (map[string]string, error)
}
