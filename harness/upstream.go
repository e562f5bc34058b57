package harness

import (
	"cmp"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// knownBugs returns the upstream bugs of a test's versions, and calls avoid with the triggers of tolerated ones.
//
// A bug is tolerated if an upgrade within the series does not help. A run with a planted bug is about that bug alone,
// and tolerates fixed ones too.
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

		mustFail := t.FailOnKnownBugs || slices.Contains(t.FailOnBugs, b.ID)
		bearable := !mustFail && (b.FixedIn == "" || t.About.Bug != "")
		b.Tolerated = bearable && b.Narrow
		if b.Trigger != "" && (bearable || b.NeverTriggered) && avoid(b.Trigger) {
			b.Avoided = b.Trigger
			b.Tolerated = false // if it shows all the same, it is another bug
		}
		known = append(known, b)
	}
	return known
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

// faultTriggers are the triggers of known bugs that directors avoid.
var faultTriggers = []string{
	target.StalledGoroutines, target.LateAnswers, target.RepeatedTransfers, target.SlowStart, history.FollowerDiskErrors,
}

// avoid has the workloads avoid a trigger, and reports whether they or the fault streams do.
func (t *Test) avoid(trigger string) (avoided bool) {
	onlyStreams := len(t.Lanes) > 0 && t.Schedule == nil && t.Interactive == nil
	switch {
	case slices.Contains(faultTriggers, trigger): // named faults are injected as they are
		return onlyStreams && !slices.ContainsFunc(t.Lanes, func(l fault.Stream) bool { return l.Direct == nil })
	case strings.HasPrefix(trigger, target.LostName): // a fault that needs the capability loses every name
		canLose := slices.Contains(t.Fleet.Can(), capability.NodeFileNames)
		return onlyStreams && canLose && !t.demands(capability.NodeFileNames)
	}
	for _, w := range t.AllWorkloads() {
		if a, ok := w.Workload.(workload.Avoider); ok && a.Avoid(trigger) {
			avoided = true
		}
	}
	return avoided
}

func avoidedTriggers(known []history.KnownBug) (triggers []string) {
	for _, k := range known {
		if k.Avoided != "" {
			triggers = append(triggers, k.Avoided)
		}
	}
	return triggers
}
