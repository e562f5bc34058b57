package record

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
)

func TestTotals(t *testing.T) {
	valid := reports.Totals{
		Server: "etcd", Runs: 1, Calls: 10, Linearizable: reports.Answers{Yes: 1, Tolerated: 1}, OneLeader: reports.Answers{Unknown: 1},
		Keys: 3, ConfirmedKeys: 2, Terms: 4, Partitions: 5, Crashes: 6, PowerFailures: 7, Starved: 1,
		OtherFaults: map[string]int{"pause": 8}, Gaps: map[string]int{"clocks": 1},
	}
	twice := reports.Totals{
		Server: "etcd", Runs: 2, Calls: 20, Linearizable: reports.Answers{Yes: 2, Tolerated: 2}, OneLeader: reports.Answers{Unknown: 2},
		Keys: 6, ConfirmedKeys: 4, Terms: 8, Partitions: 10, Crashes: 12, PowerFailures: 14, Starved: 2,
		OtherFaults: map[string]int{"pause": 16}, Gaps: map[string]int{"clocks": 2},
	}
	invalid := reports.Totals{Server: "etcd", Runs: 1, Linearizable: reports.Answers{No: 1}}
	attempt := func(role Role, status reports.Status, t *reports.Totals) Attempt {
		return Attempt{Role: role, End: &End{Server: "etcd", Status: status, Totals: t}}
	}
	hit := attempt(Repeat, reports.Failed, &invalid)
	hit.End.Violations = []Violation{{Signature: "linear/stale-read"}}
	alsoInBase := hit
	alsoInBase.Role = OfSearch
	alsoInBase.End = new(End{Violations: hit.End.Violations, Totals: &invalid, Excused: attempt(OfSearch, reports.Passed, nil).End}.
		Without(map[string]bool{"linear/stale-read": true}))
	control := reports.Summary{
		Verdict: checking.Invalid, Totals: &invalid, Violated: []string{"linear"}, Signatures: []string{"linear/stale-read"},
	}
	twoViolations := control
	twoViolations.Signatures = []string{"linear/stale-read", "log/panic"}
	planted := twoViolations
	planted.Bug = "bug"
	replaced := attempt(OfCase, reports.Broken, &valid)
	replaced.End.Unfinished = true

	for name, c := range map[string]struct {
		attempts []Attempt
		want     []reports.Totals
	}{
		"two runs":            {[]Attempt{attempt(OfCase, reports.Passed, &valid), attempt(OfSearch, reports.Passed, &valid)}, []reports.Totals{twice}},
		"a run was cut short": {[]Attempt{attempt(OfCase, reports.NotRun, &valid)}, nil},
		"a clean repeat":      {[]Attempt{attempt(Repeat, reports.Passed, &valid)}, nil},
		"a repeat hits":       {[]Attempt{hit}, []reports.Totals{{Server: "etcd", Gaps: map[string]int{onlyRepeats: 1}}}},
		"the base has it too": {[]Attempt{alsoInBase}, []reports.Totals{invalid}},
		"an earlier release":  {[]Attempt{attempt(OfCase, reports.Passed, nil)}, []reports.Totals{{Server: "etcd", Gaps: map[string]int{notRecorded: 1}}}},
		"a control": {
			[]Attempt{attempt(OfCase, reports.Passed, totalsOf(control, "invalid:linear", reports.Passed))},
			[]reports.Totals{{Server: "etcd", Controls: 1, Expected: map[string]int{"linear/stale-read": 1}}},
		},
		"a control with the wrong violation": {
			[]Attempt{attempt(OfCase, reports.Failed, totalsOf(control, "invalid:mutex", reports.Failed))},
			[]reports.Totals{{Server: "etcd", Controls: 1, Runs: 1, Linearizable: invalid.Linearizable}},
		},
		"a control with a further violation": {
			[]Attempt{attempt(OfCase, reports.Passed, totalsOf(twoViolations, "finds:log/panic", reports.Passed))},
			[]reports.Totals{{Server: "etcd", Controls: 1, Expected: map[string]int{"log/panic": 1}, Runs: 1, Linearizable: invalid.Linearizable}},
		},
		"a planted bug with a further violation": {
			[]Attempt{attempt(OfCase, reports.Passed, totalsOf(planted, "finds:log/panic", reports.Passed))},
			[]reports.Totals{{Server: "etcd", Controls: 1, Expected: map[string]int{"log/panic": 1}}},
		},
		"an attempt that is made again": {[]Attempt{replaced}, nil},
		"a run that passes despite a violation": {
			[]Attempt{attempt(OfCase, reports.Passed, totalsOf(control, "lacks:log/panic", reports.Passed))},
			[]reports.Totals{invalid},
		},
	} {
		t.Run(name, func(t *testing.T) {
			all := totals{}
			for _, a := range c.attempts {
				all.add(a)
			}
			require.Equal(t, c.want, all.list())
		})
	}
}

func TestGapsAreBoundedButAllCounted(t *testing.T) {
	var sum map[string]int
	for i := range 100 {
		sum = addCounts(sum, map[string]int{fmt.Sprint("gap ", i): 1})
	}
	require.Len(t, sum, 40)
	require.Equal(t, 61, sum["others"])
}
