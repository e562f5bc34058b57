package harness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// knownBugs returns the upstream bugs of a test's versions, and calls avoid with each trigger that the run should leave
// out, for good or until its end.
//
// A job may pass despite a bug if an upgrade within the series does not help. A run with a planted bug is about that
// bug alone, and bears fixed ones too.
func (t *Test) knownBugs(running serverVersions, avoid func(trigger string) bool) (known []history.KnownBug) {
	tracked, ok := t.Target.(target.UpstreamBugLister)
	if !ok {
		return nil
	}
	bugs, versions := tracked.UpstreamBugs()
	versions = lists.Filter(running.correct(versions), semver.IsValid)
	t.noteLibraries(slices.Concat(bugs, t.About.KnownBugs))

	for _, listed := range bugs {
		listed.ID = listed.Name()
		listed.Ref = cmp.Or(listed.Ref, listed.ID)
		b, affected := listed.In(versions)
		if b.Library != "" {
			b, affected = listed.For(t.About)
		}
		if !affected || t.isUnlikely(b) {
			continue
		}

		named := slices.Contains(t.FailOnBugs, b.ID)
		bearable := !named && !t.FailOnKnownBugs && (b.FixedIn == "" || t.About.Bug != "")
		b.Tolerated = bearable && b.Narrow
		mustBeNamed := t.About.Attached && hasLastingHarm(b) || t.FailOnKnownBugs && b.HidesOthers
		switch {
		case b.Trigger == "":
		case mustBeNamed && !named, bearable && t.isKnownToHave(b, bugs, versions):
			if avoid(b.Trigger) {
				b.Avoided = b.Trigger
			}
		case bearable && spoilsRun(b) && t.isEquippedFor(b.Trigger) && avoid(b.Trigger):
			b.Deferred = b.Trigger
		}
		known = append(known, b)
	}
	return known
}

// isKnownToHave reports whether the servers have a bug for certain, and not only by assumption: they are unmodified
// releases, or contain a release of its library, in which it has been seen. all are the bugs of the target.
func (t *Test) isKnownToHave(b history.KnownBug, all []history.KnownBug, versions []string) bool {
	if library := t.About.Libraries[b.Library]; library != "" {
		return b.AssumedIn == "" && !module.IsPseudoVersion(library)
	}

	modified := func(v string) bool { return strings.Contains(v, target.SourceSuffix) || module.IsPseudoVersion(v) }
	if t.Supplied || slices.ContainsFunc(versions, modified) {
		return false
	}
	if b.Library == "" {
		return b.AssumedIn == ""
	}
	// A release determines its libraries, so their bugs were seen together with the server's own.
	return slices.ContainsFunc(all, func(own history.KnownBug) bool {
		later := func(v string) bool { return semver.Compare(v, own.LastSeen) > 0 }
		return own.Library == "" && len(versions) > 0 && !slices.ContainsFunc(versions, later)
	})
}

// hasLastingHarm reports whether a bug may do more than get one call wrong.
func hasLastingHarm(b history.KnownBug) bool {
	return b.Harm != history.WrongRefusal && b.Harm != history.WrongAnswer
}

// spoilsRun reports whether a bug can keep the checkers from judging the rest of a run. They only get past a wrong
// answer that follows from its request.
func spoilsRun(b history.KnownBug) bool {
	_, isFault := faultNeeds(b.Trigger)
	return isFault || hasLastingHarm(b)
}

// isUnlikely reports whether a run should not name a bug: its cluster has the wrong size, or a planted bug is the
// likelier cause of the symptom. That is a guess, so it never applies to a bug that a run may tolerate or avoid.
func (t *Test) isUnlikely(b history.KnownBug) bool {
	onlyNamed := !b.Identifiable() && b.Trigger == ""
	wrongSize := t.Nodes < b.MinNodes || t.Nodes > cmp.Or(b.MaxNodes, t.Nodes)
	wrongCluster := wrongSize && !t.About.Attached // an attached cluster may have further members
	return onlyNamed && (wrongCluster || t.About.Bug != "")
}

// noteLibraries adds the releases of the libraries that some bugs name to the description, if the target knows them.
func (t *Test) noteLibraries(bugs []history.KnownBug) {
	reporter, ok := t.Target.(target.LibraryReporter)
	for _, b := range bugs {
		if !ok || b.Library == "" {
			continue
		}
		release := reporter.ReleaseOf(b.Library)
		if release == "" && b.Ref != "" { // the target lists this bug, and cannot tell the release
			continue
		}
		if t.About.Libraries == nil {
			t.About.Libraries = map[string]string{}
		}
		t.About.Libraries[b.Library] = release
	}
}

// faultNeeds returns the capabilities that a trigger needs, and false if it is a request instead of a fault.
func faultNeeds(trigger string) (needs []capability.Name, isFault bool) {
	switch {
	case strings.HasPrefix(trigger, target.LostName):
		return []capability.Name{capability.NodeKill, capability.NodeDisk, capability.NodeFileNames}, true
	case trigger == history.FollowerDiskErrors:
		return []capability.Name{capability.NodeDisk}, true
	case trigger == target.StalledGoroutines, trigger == target.SlowStart:
		return []capability.Name{capability.NodeFailpoint, capability.Failpoints}, true
	case trigger == target.RepeatedTransfers:
		return []capability.Name{capability.MoveLeader}, true
	}
	return nil, trigger == target.LateAnswers
}

// isEquippedFor reports whether the fleet and the target have what a trigger needs.
func (t *Test) isEquippedFor(trigger string) bool {
	needs, _ := faultNeeds(trigger)
	return needs == nil || t.Fleet != nil &&
		len(capability.Missing(needs, target.CapabilitiesOn(t.Fleet.Can(), t.Target))) == 0
}

// avoid has the workloads avoid a trigger, and reports whether they or the fault streams do.
func (t *Test) avoid(trigger string) (avoided bool) {
	onlyStreams := len(t.Lanes) > 0 && t.Schedule == nil && t.Interactive == nil
	switch _, isFault := faultNeeds(trigger); {
	case strings.HasPrefix(trigger, target.LostName): // a fault that needs the capability loses every name
		canLose := slices.Contains(t.Fleet.Can(), capability.NodeFileNames)
		return onlyStreams && canLose && !t.demands(capability.NodeFileNames)
	case isFault: // named faults are injected as they are
		return onlyStreams && !slices.ContainsFunc(t.Lanes, func(l fault.Stream) bool { return l.Direct == nil })
	}
	for _, w := range t.AllWorkloads() {
		if a, ok := w.Workload.(workload.Avoider); ok && a.Avoid(trigger) {
			avoided = true
		}
	}
	return avoided
}

// avoidedTriggers returns the triggers that a run leaves out, unless or until it provokes them.
func avoidedTriggers(known []history.KnownBug) (triggers []string) {
	for _, b := range known {
		if trigger := cmp.Or(b.Avoided, b.Deferred); trigger != "" {
			triggers = append(triggers, trigger)
		}
	}
	return triggers
}

// longestProvocation limits the end of a run that belongs to deferred triggers. It has room for a few scenarios.
const longestProvocation = 30 * time.Second

// provocations returns the triggers that a run provokes on purpose, and from when, counted from the start of the load.
func (t *Test) provocations(known []history.KnownBug) map[string]time.Duration {
	end := min(t.faultTime()/3, longestProvocation)
	from := map[string]time.Duration{}
	for _, b := range known {
		switch _, isFault := faultNeeds(b.Trigger); {
		case b.Trigger == "" || b.Avoided != "":
		case slices.Contains(t.FailOnBugs, b.ID) || !spoilsRun(b):
			from[b.Trigger] = 0
		case isFault && b.Deferred != "":
			from[b.Trigger] = t.faultTime() - end
		case b.Deferred != "": // requests act at once, and would leave the faults a broken cluster
			from[b.Trigger] = t.faultTime() - end/4
		}
	}
	return from
}

// DemandsToProvoke returns what the faults need to provoke those of [Test].FailOnBugs that the target has. It returns
// an error if the test cannot provoke one of them on any fleet. sends reports whether a workload of the test has the
// requests of a trigger.
func (t *Test) DemandsToProvoke(sends func(trigger string) bool) (demands []Demand, err error) {
	if len(t.FailOnBugs) == 0 {
		return nil, nil
	}
	for _, b := range t.knownBugs(serverVersions{}, func(string) bool { return false }) {
		switch needs, isFault := faultNeeds(b.Trigger); {
		case b.Trigger == "" || !slices.Contains(t.FailOnBugs, b.ID):
		case t.Nodes < b.MinNodes && !t.About.Attached:
			return nil, fmt.Errorf("%s needs at least %d nodes, got %d", b.ID, b.MinNodes, t.Nodes)
		case !isFault && !sends(b.Trigger):
			return nil, fmt.Errorf("no workload of the run sends the requests that provoke %s (%s)", b.ID, b.Trigger)
		case !isFault, t.Schedule != nil, t.Interactive != nil: // the user has chosen each fault
		case !t.hasAction(lists.Without(needs, capability.NodeFileNames)): // any power failure loses names where it can
			return nil, fmt.Errorf("the nemesis has no fault that provokes %s (%s); use the default one", b.ID, b.Trigger)
		default:
			demands = append(demands, Demand{Name: "provoking " + b.ID, Needs: needs})
		}
	}
	return demands, nil
}

// hasAction reports whether a fault stream has an action that uses all the capabilities.
func (t *Test) hasAction(uses []capability.Name) bool {
	for _, l := range t.Lanes {
		for _, kind := range l.Deeds {
			if len(capability.Missing(uses, slices.Concat(kind.Needs, kind.Asks))) == 0 {
				return true
			}
		}
	}
	return false
}
