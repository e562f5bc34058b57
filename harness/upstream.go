package harness

import (
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

// affects reports whether a release has the bug, and which later release of its series is the first without it.
func affects(b target.UpstreamBug, version string) (affected bool, fixedIn string) {
	if !semver.IsValid(version) || semver.Compare(version, b.Since) < 0 {
		return false, ""
	}
	later := len(b.Fixed) == 0
	for _, fixed := range b.Fixed {
		if semver.MajorMinor(fixed) == semver.MajorMinor(version) {
			return semver.Compare(version, fixed) < 0, fixed
		}
		later = later || semver.Compare(version, fixed) < 0
	}
	return later, ""
}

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
	versions = running.correct(versions)
	planted := strings.FieldsFunc(t.About.Bug, func(r rune) bool { return r == ',' })
	for _, b := range bugs {
		k, affected, unfixed := history.KnownBug{Ref: b.Ref, About: b.About, Signatures: b.Signatures}, false, false
		for _, v := range versions {
			if has, fixedIn := affects(b, v); has {
				affected, unfixed, k.FixedIn = true, unfixed || fixedIn == "", fixedIn
			}
		}
		if !affected || slices.Contains(planted, b.Planted) {
			continue
		}
		if unfixed {
			k.FixedIn = ""
		}
		if !t.FailOnKnownBugs && (unfixed || len(planted) > 0) {
			k.Tolerated = b.Narrow
			if b.Trigger != "" && avoid(b.Trigger) {
				k.Avoided, k.Tolerated = b.Trigger, false // if it shows all the same, it is another bug
			}
		}
		known = append(known, k)
	}
	return known
}

// avoid has the workloads avoid a trigger, and reports whether they or the directors do.
func (t *Test) avoid(trigger string) (avoided bool) {
	if trigger == target.StalledGoroutines { // faults that the user has named are injected as they are
		directed := func(l fault.Stream) bool { return l.Direct != nil }
		return len(t.Lanes) > 0 && len(lists.Filter(t.Lanes, directed)) == len(t.Lanes) && t.Schedule == nil && t.Hands == nil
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
