package harness

import (
	"context"
	"flag"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/programs"
)

// TargetEntry describes a target in a catalogue. New declares the target's command-line options and returns a
// function that creates the target once the options have been parsed.
type TargetEntry struct {
	About string
	// Version is the default version. It is empty if the target has no versions.
	Version string
	// Self says that the nodes' program is sunder itself.
	Self bool
	// Installed says that the nodes' program is installed on this machine. The target names it, or launches it through
	// its Role.
	Installed bool
	// Files returns the absolute paths of the files and directories on this machine that the nodes' program consists
	// of; a directory includes everything in it. If something is not installed, the error says what to install, and
	// how. Files is nil if the paths are not known; then no container image can be made of the program.
	Files func() ([]string, error)
	// Role is the subcommand of sunder that runs or launches a member. It may be nil.
	Role *Role
	// Image returns the name of a version's official image. It may be nil.
	Image func(version string) string
	// Recipe says how a version is built from source, without planted bugs; see [TargetEntry.Source]. It may be nil.
	Recipe func(version string) programs.Recipe
	// RoleRecipes are the programs that must be built for the target's [NodeRole]s. It finds them in the cache.
	RoleRecipes []programs.Recipe
	// Shell returns a command line of the system's own client, such as etcdctl, for these client addresses. It may be
	// nil.
	Shell func(clients []string) string
	// Draw chooses reasonable random values for flags of the server, such as timeouts and the snapshot interval. It
	// must be pure, and may be nil.
	Draw func(r *rand.Rand) map[string]string
	// Speed returns the [Test].Speed of most default runs, given the flags that Draw chose. If it is nil, they run at
	// real speed.
	Speed func(flags map[string]string) int
	// MostClients is the largest number of clients that default runs choose, for targets where each client is
	// expensive. 0 means that the target sets no limit.
	MostClients int
	// Workloads lists the values of --workload that default runs choose from, depending on the seed. A value is one
	// workload, or several concurrent ones joined by commas. A value that is listed twice is chosen twice as often. If
	// Workloads is nil, the command line's default is used.
	Workloads []string
	// BugsVersion is the version that Bugs are planted in if a run names none. If it is empty, that is Version.
	BugsVersion string
	// Hazards are the dangerous settings of the servers. A run warns of those that it has, and its story names them.
	Hazards []history.Hazard
	// Bugs lists the bugs that can be planted in the target. If sunder builds the target's program from source, only
	// the version's "+bugs" edition contains them; see [TargetEntry.Built].
	Bugs []Bug
	// New declares the target's options. The function that it returns fails if they or the config are invalid.
	New func(options *flag.FlagSet) func(TargetConfig) (Target, error)
}

// Built returns the version of the program that a run with the given bugs uses. This is the "+bugs" edition of
// version if there are bugs to plant and the program is built from source, and version itself otherwise.
func (e TargetEntry) Built(version string, bugs []string) string {
	edition := "+" + BugsEdition
	if len(bugs) == 0 || e.Recipe == nil || strings.HasSuffix(version, edition) {
		return version
	}
	return version + edition
}

// Source returns the recipe for building a version: "v3.6.16" or, with all planted bugs, "v3.6.16+bugs". The target
// must have a Recipe.
func (e TargetEntry) Source(version string) programs.Recipe {
	plain, buggy := strings.CutSuffix(version, "+"+BugsEdition)
	if !buggy || len(e.Bugs) == 0 {
		return e.Recipe(version)
	}
	r := e.Recipe(plain)
	r.Edition = BugsEdition
	for _, b := range e.Bugs {
		r.Edits = append(r.Edits, b.Edits...)
	}
	return r
}

// Role is a subcommand of sunder that runs one member of a target.
type Role struct {
	Name, About string // "raftd", "Run one node of the built-in Raft"
	// Help is the long description, and Example shows a command line. Their lines have at most 100 columns.
	Help, Example string
	// Arguments describes the positional arguments, if any, such as "-- [FLAGS OF REDIS-SERVER]".
	Arguments string
	// New declares the command's flags. The function that it returns reads the flags and the arguments, and returns
	// an error if they are wrong. Otherwise it returns the function that runs the member, until ctx ends or the
	// controller that started the member is gone.
	New func(flags *flag.FlagSet) func(args []string) (Serve, error)
}

// Serve runs a member until ctx ends. Its standard output goes to out, and its log to log.
type Serve func(ctx context.Context, out, log io.Writer) error

// TargetConfig has the settings that all targets share.
type TargetConfig struct {
	Version string
	// OtherVersions are the versions that members may be restarted with.
	OtherVersions []string
	// Flags are passed to the nodes' program.
	Flags map[string]string
	// Bugs are the names of the bugs to plant.
	Bugs []string
}

// Arguments returns Flags as arguments of the form --name=value, with the given dashes, sorted by name.
func (c TargetConfig) Arguments(dashes string) (args []string) {
	for _, name := range slices.Sorted(maps.Keys(c.Flags)) {
		args = append(args, dashes+name+"="+c.Flags[name])
	}
	return args
}

// FleetEntry describes a fleet in a catalogue.
type FleetEntry struct {
	About string
	Can   []Capability
	// Weight orders fleets. If none is named, a run uses the lightest one that is available and has the capabilities.
	Weight int
	// Explicit says that a run uses the fleet only if it is named, as one of the user's own machines.
	Explicit bool
	// MembersOnly says that the fleet cannot run companions, such as the clients of locks.
	MembersOnly bool
	// New declares the fleet's options.
	New func(options *flag.FlagSet) FleetOptions
	// Examine checks the fleet's prerequisites on this machine, and is nil if there are none. It builds nothing, and
	// returns soon after ctx ends, with the checks that it could not finish marked [Finding].Unknown.
	Examine func(ctx context.Context, e Examination) []Finding
	// Clean removes the leftovers of runs whose controller has died, and describes each. It may be nil.
	Clean func(ctx context.Context) (removed []string, err error)
}

// Examination is the input of [FleetEntry].Examine.
type Examination struct {
	Targets map[string]TargetEntry
	Sunder  string // sunder's version
	Say     io.Writer
}

// Finding is the result of checking one prerequisite.
type Finding struct {
	What string `json:"what"`
	Has  string `json:"has,omitempty"`  // what was found; empty if it is missing
	Lack string `json:"lack,omitempty"` // why it is missing
	Cost string `json:"cost,omitempty"` // the features that need it
	// Unknown says why the check has no result, such as a time-out. The other texts are empty then.
	Unknown string `json:"unknown,omitempty"`
}

// FleetOptions are a fleet's parsed options.
type FleetOptions interface {
	// Check validates the options for a run, without looking at the machine.
	Check(c FleetConfig) error
	// Available returns an error if the fleet certainly cannot run on this machine. It is called only if no fleet was
	// named. An error that wraps [context.DeadlineExceeded] does not rule the fleet out.
	Available(ctx context.Context, c FleetConfig) error
	// Open returns the fleet, and facts about it for the run's description.
	Open(ctx context.Context, c FleetConfig) (f Fleet, facts map[string]string, err error)
}

// Enclosed is implemented by the options of a fleet that needs the whole run inside a sandbox, such as a user
// namespace.
type Enclosed interface {
	// Inside reports whether this process is inside the sandbox.
	Inside() bool
	// Enter first fetches or builds whatever is available only outside. It then runs this program again inside the
	// sandbox, with the given arguments, and returns its exit code.
	Enter(ctx context.Context, c FleetConfig, args []string, stdout, stderr io.Writer) (code int, err error)
}

// Doored is implemented by [Enclosed] options if other programs can enter the sandbox.
type Doored interface {
	// Door returns a command prefix. A command that is appended to it can reach the nodes.
	Door() string
}

// FleetConfig describes the run that a fleet is opened for.
type FleetConfig struct {
	// Dir is the run directory; empty when options are checked.
	Dir    string
	Target TargetEntry
	// Version is the target's version, and Sunder is sunder's.
	Version, Sunder string
	// OtherVersions are the versions that nodes may be restarted with.
	OtherVersions []string
	Nodes         int
	// Tools are further programs that the target finds in the cache.
	Tools []programs.Recipe
	// Faults are the capabilities that the run's faults may need.
	Faults []Capability
	// Timing has the members' heartbeat interval and election timeout, or is nil if they are unknown.
	Timing *history.Timing
	// Say receives progress messages about slow steps.
	Say io.Writer
	// Typed is the standard input for a run inside a sandbox. It may be nil.
	Typed *os.File
}

// WorkloadEntry describes a workload in a catalogue.
type WorkloadEntry struct {
	About string
	// New declares the workload's options. The function that it returns fails if they are invalid.
	New func(options *flag.FlagSet) func(seed uint64) (Workload, error)
}
