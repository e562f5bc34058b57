package target

import (
	"context"
	"flag"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/programs"
)

// Entry describes a target in a catalogue. New declares the target's command-line options and returns a
// function that creates the target once the options have been parsed.
type Entry struct {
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
	Role *Subcommand
	// Image returns the name of a version's official image. It may be nil.
	Image func(version string) string
	// Recipe says how a version is built from source, without planted bugs; see [Entry.Source]. It may be nil.
	Recipe func(version string) programs.Recipe
	// WorkTree finds the server in the top directory of a working tree, for --source. It returns the directory of the
	// main package, and the version that the tree declares. Recipe and New then get that version with [SourceSuffix].
	// WorkTree may be nil.
	WorkTree func(dir string) (mainDir, version string, err error)
	// RoleRecipes are the programs that must be built for the target's [NodeRole]s. It finds them in the cache.
	RoleRecipes []programs.Recipe
	// Shell returns a command line of the system's own client, such as etcdctl, for these client addresses. It may be
	// nil.
	Shell func(clients []string) string
	// RandomFlags chooses reasonable random values for flags of the server, such as timeouts and the snapshot interval. It
	// must be pure, and may be nil.
	RandomFlags func(r *rand.Rand) map[string]string
	// Search chooses further settings for the runs of a search, which test rare code: values of the flags of 'sunder run',
	// such as "limits" and "target-flag", by name. Its target flags are added to those of RandomFlags, and override them.
	// It must be pure, and may be nil.
	Search func(r *rand.Rand, version string) map[string]string
	// Speed returns the harness.Test.Speed of most default runs, given the flags that RandomFlags chose. If it is nil,
	// they run at real speed.
	Speed func(flags map[string]string) int
	// MostClients is the largest number of clients that default runs choose, for targets where each client is
	// expensive. 0 means that the target sets no limit.
	MostClients int
	// Defaults take precedence over the choices of a profile.
	Defaults Defaults
	// Workloads lists the values of --workload that default runs choose from, depending on the seed. A value is one
	// workload, or several concurrent ones joined by commas. A value that is listed twice is chosen twice as often. If
	// Workloads is nil, the command line's default is used.
	Workloads []string
	// BugsVersion is the version that Bugs are planted in if a run names none. If it is empty, that is Version.
	BugsVersion string
	// Hazards are the dangerous settings of the servers. A run warns of those that it has, and its story names them.
	Hazards []history.Hazard
	// KnownBugs are those of [UpstreamBugLister]. They let commands verify an ID, and bound the bugs of old runs.
	KnownBugs []UpstreamBug
	// Bugs lists the bugs that can be planted in the target. If sunder builds the target's program from source, only
	// the version's "+bugs" edition contains them; see [Entry.Built].
	Bugs []Bug
	// Incidental names the options that do not change the system under test, such as a log level. Every other option is
	// a part of a run's variant, so a run with one value never counts as a repeat of a run with another.
	Incidental []string
	// New declares the target's options. The function that it returns fails if they or the config are invalid.
	New func(options *flag.FlagSet) func(Config) (Target, error)
}

// Built returns the version of the program that a run with the given bugs uses. This is the "+bugs" edition of
// version if there are bugs to plant and the program is built from source, and version itself otherwise.
func (e Entry) Built(version string, bugs []string) string {
	edition := "+" + BugsEdition
	if len(bugs) == 0 || e.Recipe == nil || strings.HasSuffix(version, edition) {
		return version
	}
	return version + edition
}

// SourceSuffix ends the version of a server that is built from a working tree. The server reports its version with the
// suffix, so that an upgrade can tell it from the release that the tree began with.
const SourceSuffix = "+" + programs.SourceEdition

// RaceEdition names the edition of a server that is built with Go's race detector, as in "v3.7.5+race".
const RaceEdition = "race"

// Source returns the recipe for building a version: "v3.6.16", "v3.6.16+race" or, with all planted bugs,
// "v3.6.16+bugs" and "v3.6.16+race+bugs". The target must have a Recipe.
func (e Entry) Source(version string) programs.Recipe {
	plain, buggy := strings.CutSuffix(version, "+"+BugsEdition)
	if buggy && len(e.Bugs) == 0 {
		return e.Recipe(version)
	}
	plain, race := strings.CutSuffix(plain, "+"+RaceEdition)
	r := e.Recipe(plain)
	if race {
		r.Race, r.Edition = true, strings.TrimPrefix(r.Edition+"+"+RaceEdition, "+")
	}
	if buggy {
		r.Edition = strings.TrimPrefix(r.Edition+"+"+BugsEdition, "+")
		for _, b := range e.Bugs {
			r.Edits = append(r.Edits, b.Edits...)
		}
	}
	return r
}

// Subcommand is a subcommand of sunder that runs one member of a target.
type Subcommand struct {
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

// Config has the settings that all targets share.
type Config struct {
	Version string
	// OtherVersions are the versions that members may be restarted with.
	OtherVersions []string
	// WorkTree is the top directory of the source of a version with [SourceSuffix].
	WorkTree string
	// Flags are passed to the nodes' program.
	Flags map[string]string
	// Bugs are the names of the bugs to plant.
	Bugs []string
}

// Arguments returns Flags as arguments of the form --name=value, with the given dashes, sorted by name.
func (c Config) Arguments(dashes string) (args []string) {
	for _, name := range slices.Sorted(maps.Keys(c.Flags)) {
		args = append(args, dashes+name+"="+c.Flags[name])
	}
	return args
}
