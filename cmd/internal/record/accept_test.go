package record

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

const crash = "log/panic/panic-oh"

// crashedRun returns the attempt of a run in which n1 crashed some times, after it had installed some snapshots.
func crashedRun(t *testing.T, known []history.KnownBug, snapshots, crashes int) Attempt {
	test, err := json.Marshal(history.Test{
		Version: 1, Target: "db@v1.2.0", Nodes: []string{"n1"}, Checkers: []string{"log"}, KnownBugs: known,
	})
	require.NoError(t, err)
	text := fmt.Sprintf(`{"at":0,"process":-3,"kind":"note","f":"test","value":%s}
{"at":1,"process":-3,"kind":"note","f":"phase","value":"load"}
`, test)
	const note = `{"at":%d,"process":-2,"kind":"note","f":%q,"node":"n1","value":%s}` + "\n"
	for i := range snapshots {
		text += fmt.Sprintf(note, 10+i, history.FStep, `{"what":"installed-snapshot"}`)
	}
	for i := range crashes {
		text += fmt.Sprintf(note, 20+i, history.FAlarm, `{"what":"panic","line":"panic: oh"}`)
	}

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, history.File), []byte(text), 0o600))
	plan := Plan{Cases: []reports.Outcome{{Expect: "valid"}}}
	return plan.conclude(t.Context(), Machine{}, dir, Attempt{Role: OfCase}, examine(t.Context(), Machine{}, dir), nil)
}

func TestOneListDecidesWhetherAnInvalidRunPasses(t *testing.T) {
	entry := history.KnownBug{About: "it crashes", Signatures: []string{crash}, When: "second-snapshot", AtMost: "2"}
	builtIn := entry
	builtIn.Ref, builtIn.Tolerated = "db#1", true
	for name, c := range map[string]struct {
		snapshots, crashes int
		want               reports.Status
	}{
		"covered":                  {2, 2, reports.Passed},
		"without the precondition": {1, 2, reports.Failed},
		"beyond the bound":         {2, 3, reports.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			a := crashedRun(t, []history.KnownBug{builtIn}, c.snapshots, c.crashes)
			require.Equal(t, c.want, a.End.Status, "as a known bug: %s", a.End.Why)
			require.Equal(t, 1, a.End.Totals.Invalid)
			require.True(t, a.outcome(reports.Outcome{}).Invalid())

			a = crashedRun(t, nil, c.snapshots, c.crashes)
			b := Background{Known: tracking.Known{Tickets: []tracking.Ticket{{KnownBug: entry}}}}
			require.Equal(t, c.want, b.apply(a, *a.End).Status, "as a ticket")
		})
	}

	a := crashedRun(t, []history.KnownBug{builtIn}, 2, 1)
	fixed := tracking.Ticket{KnownBug: history.KnownBug{Signatures: []string{crash}}, Settles: reports.StateFixed, Claim: "fixed"}
	end := Background{Known: tracking.Known{Tickets: []tracking.Ticket{fixed}}}.apply(a, *a.End)
	require.Equal(t, reports.Failed, end.Status, "a claim of a fix outweighs a known bug")
	require.Equal(t, []string{crash}, end.Signatures())
}

func TestAFloodFailsAWholeNight(t *testing.T) {
	ticket := history.KnownBug{About: "OPS-1", Signatures: []string{crash}, Tolerated: true}
	for name, accepted := range map[string][]history.KnownBug{"a ticket": nil, "an accept file": {ticket}} {
		t.Run(name, func(t *testing.T) {
			j := Job{Plan: Plan{Kind: Suite, Name: "nightly"}, State: Finished}
			hit := crashedRun(t, accepted, 0, 1)
			for i := range 10 {
				j.Cases = append(j.Cases, reports.Outcome{Name: fmt.Sprint(i), Class: "db", Expect: "valid"})
				hit.Case, hit.Started = i, time.Unix(int64(1+i), 0)
				j.add(hit)
			}
			r := Record{Jobs: []Job{j}}
			if accepted == nil {
				r.Background.Tickets = []tracking.Ticket{{KnownBug: ticket}}
			}
			require.Equal(t, reports.Passed, r.Result().Worst(), "no rate has been seen")

			seen := tracking.Sample{Runs: 10, Hits: 1, Most: 1}
			r.Background.Rates = []tracking.Rate{{Job: "nightly", Target: "db", Signature: crash, Reasons: []string{"OPS-1"}, Seen: seen}}
			result := r.Result()
			require.Equal(t, reports.Failed, result.Worst())
			require.Contains(t, result.Outcomes[10].Why, "in 10 of the last 10 runs, but was accepted at 1 of 10")
			for _, f := range result.Findings {
				require.True(t, f.Open() && f.Changed, f)
			}

			r.Jobs[0].Partial = true
			require.Equal(t, reports.Passed, r.Result().Worst(), "chosen test cases have another rate")
		})
	}
}
