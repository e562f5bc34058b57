package reports

import (
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// Totals is what some runs of one server have shown.
type Totals struct {
	Server string `json:"server"`          // the target, with its version and its planted bugs
	Runs   int    `json:"runs,omitempty"`  // the number of runs
	Calls  int    `json:"calls,omitempty"` // the number of calls
	// Invalid counts the runs with a violation, whether or not it failed the job.
	Invalid int `json:"invalid,omitempty"`
	// Linearizable, OneLeader, Leases and Watches count the runs that checked each property. Leases includes locks.
	Linearizable Answers `json:"linearizable,omitzero"`
	OneLeader    Answers `json:"one_leader,omitzero"`
	Leases       Answers `json:"leases,omitzero"`
	Watches      Answers `json:"watches,omitzero"`
	// KnownBugRuns counts the runs that showed each known or accepted bug, and KnownBugTimes its violations. Their keys
	// describe the bug.
	KnownBugRuns  map[string]int `json:"known_bug_runs,omitempty"`
	KnownBugTimes map[string]int `json:"known_bug_times,omitempty"`
	// Keys counts the register keys that Porcupine was given, and ConfirmedKeys those that it found linearizable.
	Keys          int `json:"keys,omitempty"`
	ConfirmedKeys int `json:"confirmed_keys,omitempty"`
	// Terms counts the terms that had a leader, in the runs in which none had two.
	Terms int `json:"terms,omitempty"`
	// Partitions, Crashes and PowerFailures count the confirmed faults with that impact. A power failure does not also
	// count as a crash.
	Partitions    int `json:"partitions,omitempty"`
	Crashes       int `json:"crashes,omitempty"`
	PowerFailures int `json:"power_failures,omitempty"`
	// OtherFaults counts the remaining confirmed faults by their family, without maintenance.
	OtherFaults map[string]int `json:"other_faults,omitempty"`
	// Settings counts the runs by whose settings they had, and Hazards by their dangerous settings.
	Settings map[string]int `json:"settings,omitempty"`
	Hazards  map[string]int `json:"hazards,omitempty"`
	// Starved counts the runs that were short of CPU time.
	Starved int `json:"starved,omitempty"`
	// Gaps counts the runs by what they did not test.
	Gaps map[string]int `json:"gaps,omitempty"`
	// OmittedFaults and OmittedWorkloads count the runs by the kinds of fault and the workloads that they left out.
	OmittedFaults    map[string]int `json:"omitted_faults,omitempty"`
	OmittedWorkloads map[string]int `json:"omitted_workloads,omitempty"`
	// Controls counts the runs that had to find a violation, and Expected those that did, by its signature. A control
	// counts in the other fields only if it found another violation in a server without planted bugs.
	Controls int            `json:"controls,omitempty"`
	Expected map[string]int `json:"expected,omitempty"`
}

// Answers counts runs by whether they had a property.
type Answers struct {
	Yes     int `json:"yes,omitempty"`     // the property held
	No      int `json:"no,omitempty"`      // it was violated, even if that is accepted or tolerated
	Unknown int `json:"unknown,omitempty"` // it was not decided, or the run tested too little
	// Tolerated counts the runs of Yes that had wrong answers through a known bug. Only earlier releases stored any.
	Tolerated int `json:"tolerated,omitempty"`
}

// totals returns the totals of one run. The rest of its summary must be complete.
func (r Run) totals(s Summary) *Totals {
	test, _ := r.History.Test()
	t := &Totals{Server: serverOf(test), Runs: 1, Calls: s.OK + s.Fail + s.Info}
	t.Linearizable = r.answer(r.about(checking.Linearizability))
	t.OneLeader = r.answer(r.about(checking.OneLeaderPerTerm, checking.OneLeaderAtATime))
	t.Leases = r.answer(r.about(checking.LeasesAndLocks))
	t.Watches = r.answer(r.about(checking.Watches))
	t.KnownBugTimes = r.toleratedBugs()
	t.KnownBugRuns = oneEach(slices.Collect(maps.Keys(t.KnownBugTimes)))
	if s.Verdict == checking.Invalid {
		t.Invalid = 1
	}
	if s.Starved != "" {
		t.Starved = 1
	}

	for _, result := range r.Results {
		if result.Porcupine != nil {
			t.Keys += result.Porcupine.Keys
			t.ConfirmedKeys += result.Porcupine.Confirmed
		}
		if result.Subject == checking.OneLeaderPerTerm && result.Verdict == checking.Valid && result.Tally != nil {
			t.Terms += result.Tally.Checked
		}
	}
	if t.OneLeader.No > 0 {
		t.Terms = 0
	}

	t.Settings = oneEach([]string{whoseSettings(test)})
	t.Hazards = oneEach(chosenHazards(test))
	t.addFaults(r.History.Notes().Faults)
	t.Gaps = oneEach(slices.Concat(r.History.Notes().Omissions(), r.gapsOfChecks(), t.unchecked()))
	t.OmittedFaults = oneEach(r.omittedFaults())
	t.OmittedWorkloads = oneEach(test.OmittedWorkloads)
	return t
}

// chosenHazards describes the dangerous settings of a run. Among sunder's own test settings, those that only cause
// outages are there on purpose.
func chosenHazards(t history.Test) (all []string) {
	for _, h := range t.Hazards {
		if !h.OnlyOutages || whoseSettings(t) != testSettings || t.Options["target-flag"] != "" && !randomizedFlags(t) {
			all = append(all, h.String())
		}
	}
	return all
}

func oneEach(names []string) map[string]int {
	counts := map[string]int{}
	for _, name := range names {
		counts[name] = 1
	}
	return counts
}

// serverOf names the server of a test. The version that it reported is added if the target has none.
func serverOf(t history.Test) string {
	name := t.Target
	if t.ServerVersion != "" && !strings.Contains(name, "@") {
		name += " " + t.ServerVersion
	}
	if t.Bug != "" {
		name += " with the planted bug " + t.Bug
	}
	return name
}

// answer says whether the run had the property that some results are about.
func (r Run) answer(results []checking.Result) Answers {
	thorough := r.about(checking.Thoroughness)
	incomplete := r.Trouble != "" || r.cutShort() || len(thorough) > 0 && checking.Worst(thorough) != checking.Valid
	switch verdict := checking.Worst(results); {
	case len(results) == 0:
		return Answers{}
	case verdict == checking.Invalid:
		return Answers{No: 1}
	case verdict == checking.Unknown || incomplete:
		return Answers{Unknown: 1}
	}
	return Answers{Yes: 1}
}

// addFaults counts faults by their impact, so that a crash at a failpoint is a crash too.
func (t *Totals) addFaults(faults []history.Fault) {
	t.OtherFaults = map[string]int{}
	for _, f := range faults {
		if !f.Confirmed || f.Maintenance() {
			continue
		}
		partitions := len(f.Impact.Cut)+len(f.Impact.Unplugged) > 0
		if partitions {
			t.Partitions++
		}
		switch {
		case len(f.Impact.Unsynced) > 0:
			t.PowerFailures++
		case len(f.Impact.Killed) > len(f.Impact.Stopped):
			t.Crashes++
		case !partitions && !f.Acknowledged:
			family, _, _ := strings.Cut(f.F, ":")
			t.OtherFaults[family]++
		}
	}
}

// unchecked names the properties that a run did not check, which its report says in their own lines.
func (t *Totals) unchecked() []string {
	var properties []string
	if t.Linearizable == (Answers{}) {
		properties = append(properties, "linearizability")
	}
	if t.OneLeader == (Answers{}) {
		properties = append(properties, "the number of leaders")
	}
	if properties == nil {
		return nil
	}
	return []string{"No check of " + prose.List(properties) + "."}
}
