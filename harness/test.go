package harness

import (
	"encoding/json"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// Test describes one run: target, fleet, workload, nemesis and seed.
type Test struct {
	// About describes the test in the history. The run fills in the fields that it knows, such as nodes and seed.
	About history.Test

	Target   target.Target
	Fleet    node.Fleet
	Workload workload.Workload
	// Workloads run concurrently, in place of Workload. The first gets half of the clients, and the others share the
	// rest. Each is judged by its own checkers, so they must use different keys. At most one may be [CompanionStarter].
	Workloads []workload.Named

	// Lanes, Schedule and Interactive are the fault streams. Each is optional. Deeds are the actions that Schedule may
	// name.
	Lanes       []fault.Stream
	Schedule    *fault.Schedule
	Deeds       fault.ActionKinds
	Interactive *Interactive

	// RequiredVersion, if set, ends the run with an error if the launched members of a [target.VersionReporter] report
	// another release.
	RequiredVersion string
	// OtherVersions are the versions that nodes can be restarted with, besides the one that is launched.
	OtherVersions []string
	// Sites divides the nodes into data centres. The zero value is one site.
	Sites node.Sites

	Nodes   int
	Clients int
	// Rate limits the calls per second of all clients together. 0 means no limit.
	Rate float64
	// Load varies the load during the run. If it is nil, all clients call at Rate.
	Load workload.VariableLoad
	// Roam lets some clients follow the leader, and some switch between nodes. Otherwise each stays with one node.
	Roam bool
	// Canaries adds a client at each node that keeps reading while the others wait for answers, if the workload is a
	// [workload.CanaryReader]. Rate and Load do not apply to these clients.
	Canaries bool
	// MinRate is how many calls per second must succeed, while a quorum is reachable, for the run to be valid. If it is
	// 0, the checkers choose.
	MinRate float64
	// TimeLimit is how long clients call. Faults end a little earlier, so that the healed cluster has load too.
	// A rolling upgrade, or a fault stream with a series, extends it until it is complete.
	TimeLimit time.Duration
	// MemoryLimit ends the load before TimeLimit, once checking the history would take about that many bytes. The run
	// then finishes as usual. 0 means no limit.
	MemoryLimit uint64
	// OpTimeout is how long a client waits for an answer.
	OpTimeout time.Duration
	// Speed runs the clocks of all members that many times as fast as real time, so that a run has more elections and
	// shorter waits. 0 means 1. The target must be [target.Accelerable], and the fleet a [node.Accelerator]. All
	// durations of the test, and all times in its history, remain real time.
	Speed int
	// LaunchTimeout and RecoverTimeout limit the wait for the cluster to serve, at the start and after the last heal.
	// The launch counts from the end of the fleet's Plan, which gets the same time, but at least two minutes.
	LaunchTimeout, RecoverTimeout time.Duration
	Seed                          uint64
	// Dir is the run directory. It must exist when [Run] is called.
	Dir string
	// Progress, if set, is called a few times a second.
	Progress func(Progress)
	// Judge, if set, checks the history while it grows. FailFast ends the load at its first finding; the cluster is
	// still healed, read, and judged.
	Judge    LiveChecker
	FailFast bool
	// Restore saves a snapshot during the load. At the end, it rebuilds the cluster from that and reads it. The target
	// must be [target.Restorable], and a workload [workload.Enumerable].
	Restore bool
	// FailOnKnownBugs provokes and counts the upstream bugs that would otherwise be avoided or tolerated; see
	// [target.UpstreamBugLister].
	FailOnKnownBugs bool
	// FailOnBugs does that only for the bugs with these IDs, and aims at them from the start.
	FailOnBugs []string
	// Supplied says that the servers are the user's own program or image, which may differ from the release whose
	// version it reports. The run then avoids no bug for that version's sake.
	Supplied bool
	// RecordFailpoints adds to the history which failpoints the members have passed, and saves the counters of their
	// blocks in the file failpoint.ProfileFile.
	RecordFailpoints bool
}

// Progress is the state of a run that is under way.
type Progress struct {
	Phase          history.Phase
	Elapsed        time.Duration
	OK, Fail, Info int64
	Faults         []string // the names of the active faults
	Leader         string   // of the highest term seen
	Term           uint64
	// Mismatch counts the calls in Fail that were compare-and-sets which found another value.
	Mismatch int64
	// Finding is the first violation that the [LiveChecker] found, or nil.
	Finding *history.Finding
}

// LiveChecker checks the history while it grows. Its findings are reported at once, but the verdict comes from the
// whole history.
type LiveChecker interface {
	// See is called with each recorded event, in order, once the cluster serves. It must not block.
	See(e history.Event)
	// Findings delivers violations as soon as they are found.
	Findings() <-chan history.Finding
}

// CompanionStarter is a workload that starts companions; see [workload.Companion].
type CompanionStarter interface {
	// Companions returns the companions for a test. It must be pure.
	Companions(t *Test) []workload.Companion
	// ParseOutput parses a line of a companion's output into a note for the history. The function at converts a time of
	// [node.Monotonic] to a time of the run.
	ParseOutput(line []byte, at func(monotonic int64) time.Duration) (f string, note json.RawMessage, ok bool)
}

// AllWorkloads returns the test's Workloads, or else its one Workload, if it has any.
func (t *Test) AllWorkloads() []workload.Named {
	if len(t.Workloads) > 0 || t.Workload == nil {
		return t.Workloads
	}
	return []workload.Named{{Name: t.About.Workload, Workload: t.Workload}}
}

// Layout returns the nodes of the test that faults can select.
func (t *Test) Layout() fault.Layout {
	l := fault.Layout{Nodes: node.Names(t.Nodes), Sites: t.Sites}
	if t.Target != nil {
		l.Companions = control.ExposedNames(t.Target, t.companions())
	}
	return l
}

// findWorkload returns the first workload of a test that implements T.
func findWorkload[T any](t *Test) (found T, ok bool) {
	for _, w := range t.AllWorkloads() {
		found, ok = w.Workload.(T)
		if ok {
			break
		}
	}
	return found, ok
}

func (t *Test) workloadNeeds() (needs []capability.Name) {
	for _, w := range t.AllWorkloads() {
		needs = append(needs, w.Needs()...)
	}
	return needs
}

func (t *Test) companions() []workload.Companion {
	all := control.RoleCompanions(t.Target)
	if a, ok := findWorkload[CompanionStarter](t); ok {
		all = append(all, a.Companions(t)...)
	}
	return all
}

// companionsOf returns the companions of a workload, and whether it is [CompanionStarter].
func (t *Test) companionsOf(w workload.Workload) ([]workload.Companion, bool) {
	if a, ok := w.(CompanionStarter); ok {
		return a.Companions(t), true
	}
	return nil, false
}

func (t *Test) scheduled() []fault.Scheduled {
	if t.Schedule == nil {
		return nil
	}
	return t.Schedule.Faults
}

// rounds returns how often a valid schedule is played.
func (t *Test) rounds() int {
	if t.Schedule == nil || t.Schedule.Every == 0 {
		return 1
	}
	return max(1, int(t.faultTime()/time.Duration(t.Schedule.Every)))
}

// faultTime is how long faults are injected, counted from the start of the load.
func (t *Test) faultTime() time.Duration { return t.TimeLimit - min(2*time.Second, t.TimeLimit/8) }

// ProgramChecker is a workload whose companions are, on the local fleet, processes of the running program.
type ProgramChecker interface {
	// CheckProgram returns an error if the program would not serve them.
	CheckProgram(t *Test) error
}
