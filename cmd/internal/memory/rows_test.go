package memory

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
	"github.com/sunder-dev/sunder/reports/story"
)

const green = `<header class="valid"`

func shows(signatures ...string) recordtest.Run { return recordtest.Run{Signatures: signatures} }

// rows returns the state and the signatures of each row.
func rows(r record.Result) (all []string) {
	for _, f := range r.Findings {
		if f.With == "" {
			all = append(all, strings.TrimSpace(fmt.Sprint(f.State, " ", f.Signature, " ", f.Others)))
		}
	}
	return all
}

func ticket(signatures ...string) tracking.Ticket {
	return tracking.Ticket{About: "https://example.org/7", Target: "raft", Signatures: signatures}
}

func fixed(commit string, signatures ...string) tracking.Ticket {
	t := ticket(signatures...)
	t.Settles = reports.StateFixed
	t.Claim = "fixed in " + commit
	t.About = t.Claim
	return t
}

// top returns the part of the page above the test cases.
func (n *nightly) top() string {
	top, _, _ := strings.Cut(n.page(), "<h2>Test cases")
	return top
}

var (
	clue    = &story.Story{Clue: "n2 won term 3 with a log that was behind.", ClueKind: "outdated-winner"}
	setting = &story.Story{Settings: []history.Hazard{{Setting: "no-fsync", Value: "true", Reason: "it loses writes"}}}
)

func because(s *story.Story, signatures ...string) recordtest.Run {
	return recordtest.Run{Signatures: signatures, Story: s}
}

func identified(r recordtest.Run) recordtest.Run {
	r.Known = &history.KnownBug{Ref: "raft#1", About: "it forgets", Narrow: true, Signatures: r.Signatures}
	return r
}

func TestEveryOutputBeginsARowWithItsCause(t *testing.T) {
	symptom := shows("linear/stale-read")
	symptom.Known = &history.KnownBug{Ref: "raft#2", About: "it is stale", Signatures: symptom.Signatures}
	for want, runs := range map[string][]recordtest.Run{
		"Most likely a dangerous setting. The servers ran with no-fsync=true: it loses writes.": {because(setting, "set/lost-write")},
		"Most likely a known bug of the server. This matches raft":                              {identified(shows("set/lost-write"))},
		"consensus code: n2 won term 3 with a log that was behind.":                             {shows("set/lost-write"), because(clue, "set/lost-write")},
		"Perhaps a known bug of the server. This has the same symptom as raft":                  {shows("set/lost-write"), shows("set/lost-write", "linear/stale-read"), symptom},
		"Probably a new bug in the server":                                                      {shows("set/lost-write")},
	} {
		n := newNightly(t)
		result := n.night(runs...)
		var junit strings.Builder
		require.NoError(t, index.JUnit(&junit, result.Suite))
		for _, output := range []string{n.top(), index.Markdown(result.Suite), junit.String()} {
			require.Regexp(t, "(?s)Lost write in raft.{0,120}"+regexp.QuoteMeta(want), output)
		}
		require.Equal(t, result.Outcomes[len(runs)-1].Dir, result.Findings[0].Report, "the run with the evidence")
	}
}

func TestAKnownBugOfALesserSymptomHidesNoClue(t *testing.T) {
	result := newNightly(t).night(
		identified(shows("linear/stale-read")), because(clue, "leader/double-leader", "linear/stale-read"))
	require.Equal(t, []string{"new leader/double-leader linear/stale-read"}, rows(result))
	require.Equal(t, reports.CauseClue, result.Findings[0].Cause.Kind)
	require.Equal(t, "seen in 2 of 2 runs", result.Findings[0].Progress(), "although its first signature showed once")
	require.Contains(t, result.Findings[0].KnownBug, "Only about linear/stale-read: This matches raft#1")
}

func TestARowSaysWhatHasChanged(t *testing.T) {
	const since = "Since the last night without it "
	n := newNightly(t)
	n.build, n.inputs = "v1", record.Identity{"target raft": "1", "server-config a.yaml": "1", "--tls true": ""}
	require.Empty(t, n.night(bugA).Findings[0].Change, "there is no earlier night")

	change := func(signature string, runs ...recordtest.Run) string {
		result := n.night(runs...)
		i := slices.IndexFunc(result.Findings, func(f reports.SuiteFinding) bool { return f.Signature == signature })
		return result.Findings[i].Change
	}
	require.Regexp(t, since+".*, the server and its settings have not changed.$", change("log/b", shows("log/b")))

	n.inputs = record.Identity{"target raft": "1", "server-config a.yaml": "2", "--auth true": ""}
	n.night(slow) // it shows nothing about the new inputs
	const changed = since + ".*, --auth true was added, --tls true was removed and server-config a.yaml changed.$"
	require.Regexp(t, changed, change("log/c", shows("log/c")))
	require.Regexp(t, changed, change("log/c", shows("log/c")), "later nights keep it")
	require.Contains(t, n.top(), "server-config a.yaml changed")

	n.tickets = []tracking.Ticket{fixed("4f2a9c1", "log/c")}
	require.Empty(t, change("log/c", shows("log/c")), "no night was without it")
}

func TestWhichSignaturesShareARow(t *testing.T) {
	const crashA, crashB = "log/panic/a", "log/panic/b"
	for name, c := range map[string]struct {
		nights [][]recordtest.Run
		want   []string
	}{
		"anomalies of one run stay together": {
			[][]recordtest.Run{{bugAB}, {shows("log/b")}}, []string{"ongoing log/b log/a"},
		},
		"so do those that a later run links": {
			[][]recordtest.Run{{bugA, shows("log/b"), bugAB}}, []string{"new log/a log/b"},
		},
		"anomalies of different runs are apart": {
			[][]recordtest.Run{{bugA}, {shows("log/b")}}, []string{"new log/b", "ongoing log/a"},
		},
		"another checker in the same runs": {
			[][]recordtest.Run{{shows("log/a", "wire/x")}}, []string{"new log/a wire/x"},
		},
		"old rows that a later night links": {
			[][]recordtest.Run{{bugA, shows("wire/x")}, {shows("wire/x", "log/a")}}, []string{"ongoing log/a wire/x"},
		},
		"the worst symptom comes first": {
			[][]recordtest.Run{{shows("recovery/no-recovery", "set/lost-write")}}, []string{"new set/lost-write recovery/no-recovery"},
		},
		"different runs with one clue": {
			[][]recordtest.Run{{because(clue, "log/a"), because(clue, "wire/x"), shows("log/b")}},
			[]string{"new log/a wire/x", "new log/b"},
		},
		"crashes that one setting explains": {
			[][]recordtest.Run{{because(setting, crashA), because(setting, crashB)}}, []string{"new " + crashA + " " + crashB},
		},
		"a known bug beside a setting": {
			[][]recordtest.Run{{because(setting, "log/a")}, {identified(because(setting, "log/a", "wire/x"))}},
			[]string{"new wire/x", "ongoing log/a"},
		},
		"a panic and the failure to restart": {
			[][]recordtest.Run{{shows(crashA, "recovery/no-restart/a")}}, []string{"new " + crashA + " recovery/no-restart/a"},
		},
		"crashes in different places": {
			[][]recordtest.Run{{shows(crashA, crashB)}}, []string{"new " + crashA, "new " + crashB},
		},
		"a further anomaly makes its row new": {
			[][]recordtest.Run{{bugA}, {bugA}, {bugAB}}, []string{"new log/b log/a"},
		},
		"an old row does not hide a new crash": {
			[][]recordtest.Run{{shows(crashA)}, {shows(crashA, crashB)}}, []string{"new " + crashB, "ongoing " + crashA},
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNightly(t)
			var last record.Result
			for _, runs := range c.nights {
				last = n.night(runs...)
			}
			require.Equal(t, c.want, rows(last))
			require.Equal(t, len(c.want), strings.Count(n.top(), `<div class="finding">`))
			require.Equal(t, len(c.want), strings.Count(index.Markdown(last.Suite), "**Open: "))
		})
	}
}

func TestARowIsRepeatedAndClosedAsAWhole(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	n.night(bugA, shows("log/a", "log/b"), shows("log/c", "log/a"))

	n.repeat = &valid
	result := n.night(valid)
	require.Equal(t, []string{"no longer reproduced log/a log/c log/b"}, rows(result))
	require.Len(t, n.tries, 5)
	require.Contains(t, n.page(), green)
	require.Equal(t, []string{"returned log/c"}, rows(n.night(shows("log/c"))), "the others have not returned")
	require.Contains(t, n.top(), "findings: 1 open, 1 gone")
}

func TestEachFindingOfARowHasItsOwnCount(t *testing.T) {
	n := newNightly(t)
	first := n.night(bugAB).Findings[0].Last
	result := n.night(shows("log/b"), shows("log/b"))

	require.Equal(t, "failed; ongoing log/b 3/3; ongoing log/a 1/3", morning(result))
	require.WithinDuration(t, first.At, result.Findings[1].Last.At, 0)
	require.Contains(t, n.top(), "log/b&lt;/b&gt; happened")
	require.Regexp(t, "log/a</code>.* showed in 1 run, last on ", n.top())
}

func TestARepeatAddsNoFailureToThatOfItsSignature(t *testing.T) {
	n := newNightly(t)
	n.repeat = &bugA
	require.Equal(t, 2, n.night(bugA, bugA).Count(reports.Failed))

	n = newNightly(t)
	n.repeat = &bugAB
	result := n.night(bugA)
	require.Equal(t, 2, result.Count(reports.Failed))
	require.Equal(t, "log/b", result.Outcomes[1].Signatures)
}

func TestARowClosesOnlyWhenEachSourceIsClean(t *testing.T) {
	on := func(version string, run recordtest.Run) recordtest.Run {
		run.Server = "raft@" + version
		return run
	}
	n := newNightly(t)
	n.classes = []string{"old", "new"}
	n.shrinker = recordtest.Shrinker()
	n.repeat = &valid
	n.repeatOf = map[string]recordtest.Run{"old": on("v1.0.0", bugA), "new": on("v2.0.0", bugA)}
	sources := n.night(on("v1.0.0", bugA), on("v2.0.0", bugA)).Rows[0].Sources
	require.Equal(t, sources[0].Example.ID, sources[1].Example.ID, "one reproducer serves both")
	require.Equal(t, 3, sources[1].RepeatHits, "but its rate is measured again on the second")

	n.repeatOf["new"] = on("v2.0.1", valid)
	f := n.night(on("v1.0.0", valid), on("v2.0.1", valid)).Findings[0]
	require.Equal(t, reports.StateOngoing, f.State)
	require.Contains(t, f.Progress(), "seen on raft@v1.0.0 and raft@v2.0.0; clean on raft@v2.0.1")
	require.Contains(t, n.page(), "--target raft@v2.0.1")

	n.repeatOf["old"] = on("v1.0.0", valid)
	require.Equal(t, reports.StateClosed, n.night(on("v1.0.0", valid), on("v2.0.1", valid)).Findings[0].State)
	require.Len(t, n.tries, 5, "the clean source is not repeated")
}

func TestARowStaysOpenUntilItsServerChanges(t *testing.T) {
	n := newNightly(t)
	n.build = "v1"
	n.repeat = &bugA
	n.night(bugA)

	n.repeat = &valid
	require.Equal(t, []string{"ongoing log/a"}, rows(n.night(valid)))
	require.Contains(t, n.top(), "clean repeats prove no fix")

	n.build = "v2"
	require.Equal(t, []string{"no longer reproduced log/a"}, rows(n.night(valid)))
}

func TestAReproducerThatMissesALiveBugIsReplaced(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	first := n.night(bugAB).Rows[0].Sources[0].Example

	n.shrinker.Budget = 0
	n.repeat = &valid // one of two bugs was fixed
	s := n.night(shows("log/b")).Rows[0].Sources[0]
	require.NotEqual(t, first.ID, s.Example.ID)
	require.Equal(t, "log/b", s.Example.Signature)
	require.Zero(t, s.Needed(), "no try has shown it")
}

func TestProgressEstimatesTheNights(t *testing.T) {
	n := newNightly(t)
	n.repeat = &bugA
	n.night(bugA)
	n.repeat = &slow
	n.firstRepeats = []recordtest.Run{valid, valid}
	require.Equal(t, 2, n.night(valid).Findings[0].NightsLeft, "three more, at two a night")
}

func TestAFixedFindingLeavesAndReturns(t *testing.T) {
	n := newNightly(t)
	n.night(bugAB, valid)
	n.repeat = &valid
	n.tickets = []tracking.Ticket{ticket("log/a", "log/b"), fixed("4f2a9c1", "log/a", "log/b")}
	require.Equal(t, []string{"fixed log/a log/b"}, rows(n.night(valid)))
	require.Contains(t, n.page(), green)
	require.NotContains(t, n.top(), "log/a")
	require.NotEmpty(t, n.tries)

	n.repeat = &bugAB
	result := n.night(valid)
	require.Equal(t, reports.Failed, result.Worst(), "its old ticket does not hide it")
	require.Equal(t, []string{"returned log/a log/b"}, rows(result))
	require.Contains(t, n.top(), "It was declared fixed in 4f2a9c1, but showed again")

	n.repeat = nil
	require.Equal(t, []string{"ongoing log/a log/b"}, rows(n.night(valid)), "the same claim does not settle it again")
	n.tickets = append(n.tickets, fixed("77e01b2", "log/a", "log/b"))
	require.Equal(t, []string{"fixed log/a log/b"}, rows(n.night(valid)))
	require.Equal(t, []string{"returned log/a log/b"}, rows(n.night(bugAB)))
	require.Equal(t, []string{"ongoing log/a log/b"}, rows(n.night(valid)), "nor does the first")
}

func TestAFixedFindingIsRepeatedForAWhile(t *testing.T) {
	n := newNightly(t)
	n.night(bugA)
	n.repeat = &valid
	n.tickets = []tracking.Ticket{fixed("4f2a9c1", "log/a")}
	for range 7 {
		require.Equal(t, []string{"fixed log/a"}, rows(n.night(valid)))
		require.NotEmpty(t, n.tries)
		n.tickets = nil
	}
	require.Empty(t, n.night(valid).Findings)
	require.Empty(t, n.tries)
	n.repeat = nil
	require.Equal(t, "failed; returned log/a 1/1", morning(n.night(bugA)))
}

func TestASettledFindingReturnsWithoutItsMemory(t *testing.T) {
	obsolete := fixed("", "log/a")
	obsolete.Settles = reports.StateObsolete
	for _, settled := range []tracking.Ticket{obsolete, fixed("4f2a9c1", "log/a")} {
		n := newNightly(t)
		n.tickets = []tracking.Ticket{settled}
		require.Equal(t, "failed; returned log/a 1/1", morning(n.night(bugA)))
	}
}

func TestAFixInAVersion(t *testing.T) {
	inVersion := fixed("v1.2.0", "log/a")
	inVersion.Fixed = []string{"v1.2.0"}
	n := newNightly(t)
	n.tickets = []tracking.Ticket{inVersion}
	for range 2 {
		result := n.night(recordtest.Run{Signatures: bugA.Signatures, Server: "raft@v1.1.0"})
		require.Equal(t, reports.Passed, result.Worst())
		require.Contains(t, result.Findings[0].Progress(), "it still shows in raft@v1.1.0")
	}
	require.Equal(t, "failed; returned log/a 1/1", morning(n.night(recordtest.Run{Signatures: bugA.Signatures, Server: "raft@v1.2.0"})))
	n.night(recordtest.Run{Signatures: bugA.Signatures, Server: "raft@v1.1.0"})
	require.NotContains(t, n.page(), green)
}

func TestATicketCoversOnlyWhatItLists(t *testing.T) {
	for name, c := range map[string]struct {
		before, run recordtest.Run
		want        []string
	}{
		"a further anomaly in its run": {bugA, bugAB, []string{"new log/b", "accepted log/a"}},
		"that anomaly alone":           {bugAB, shows("log/b"), []string{"ongoing log/b", "accepted log/a"}},
		"a finding of another row":     {shows("log/b"), bugAB, []string{"ongoing log/b", "accepted log/a"}},
		"another checker":              {bugA, shows("log/a", "wire/x"), []string{"new wire/x", "accepted log/a"}},
		"a crash":                      {bugA, shows("log/a", "log/panic/f"), []string{"new log/panic/f", "accepted log/a"}},
		"another target":               {bugA, recordtest.Run{Signatures: bugA.Signatures, Server: "etcd"}, []string{"new log/a", "accepted log/a"}},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNightly(t)
			n.night(c.before)
			n.tickets = []tracking.Ticket{ticket("log/a")}
			result := n.night(c.run)
			require.Equal(t, c.want, rows(result))
			require.Equal(t, reports.Failed, result.Worst())
			const longer = `{target: raft, signatures: [log/a, log/b], ticket: "https://example.org/7"}`
			require.Equal(t, result.Findings[0].Signature == "log/b", strings.Contains(index.Markdown(result.Suite), longer))
			require.Contains(t, n.page(), `<a href="https://example.org/7"`)
		})
	}
}

func TestATicketPassesNoTestCaseThatFailedFast(t *testing.T) {
	cutShort := recordtest.Run{Signatures: bugA.Signatures, Reason: checking.StoppedAtFinding, FailedFast: true}
	n := newNightly(t)
	require.Equal(t, reports.Failed, n.night(cutShort).Worst())

	n.tickets = []tracking.Ticket{ticket("log/a")}
	require.Equal(t, reports.Unknown, n.merge(n.out).Worst(), "the ticket may come only with the merge")
	result := n.night(cutShort)
	require.Equal(t, "unknown; accepted log/a 2/2", morning(result))
	require.Contains(t, result.Outcomes[0].Why, "run without fail-fast")
	require.NotContains(t, n.page(), green)

	n.repeat = &cutShort
	require.Equal(t, reports.Passed, n.night(valid).Worst(), "a repeat is meant to end at its hit")
}

func TestAFurtherTestCaseOfARowIsNews(t *testing.T) {
	n := newNightly(t)
	n.classes = []string{"registers", "regression"}
	n.tickets = []tracking.Ticket{ticket("log/a")}
	n.night(bugA, valid)
	require.False(t, n.night(bugA, valid).Findings[0].Changed)
	require.True(t, n.night(bugA, bugA).Findings[0].Changed)
	require.False(t, n.night(bugA, bugA).Findings[0].Changed)
}

func TestTicketsDivideARow(t *testing.T) {
	n := newNightly(t)
	n.night(bugAB, shows("wire/x"))
	n.tickets = []tracking.Ticket{fixed("4f2a9c1", "log/a"), ticket("log/b", "wire/x")}
	for range 2 {
		require.Equal(t, []string{"accepted wire/x", "accepted log/b", "fixed log/a"}, rows(n.night(shows("wire/x"))))
	}
}

func TestATicketWithoutATargetIsNamed(t *testing.T) {
	n := newNightly(t)
	n.tickets = accepting("log/a")
	result := n.night(bugA, recordtest.Run{Signatures: bugA.Signatures, Server: "etcd"})
	require.Contains(t, result.Warnings[1], "names no target, so it covers etcd and raft")
}

func TestATicketForAnUnknownTargetIsNamed(t *testing.T) {
	n := newNightly(t)
	n.night(at("etcd", "log/a"))
	n.tickets = []tracking.Ticket{ticket("log/a"), ticket("log/a"), fixed("4f2a9c1", "log/b")}
	n.tickets[1].Target = "etcd"
	n.tickets[2].Target = "Raft"
	require.Equal(t, []string{`the entry for log/b has no effect: its target is "Raft", but this job tests raft`}, n.night(valid).Warnings)
}

func TestAnotherFindingBlocksRepeatsWithoutLoweringTheRate(t *testing.T) {
	n := newNightly(t)
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	n.night(bugA)
	n.shrinker.Budget = 0
	n.tickets = []tracking.Ticket{ticket("log/b")}
	n.repeat = new(shows("log/b"))
	n.night(shows("log/b"))
	require.Contains(t, n.page(), "blocked, because its repeats show log/b, which may hide it")

	n.repeat = nil
	require.Equal(t, 5, n.night(bugA).Findings[0].RateRuns)
}

func TestARepeatThatHangsIsKeptAndUndoesCleanOnes(t *testing.T) {
	for _, reason := range []checking.Reason{checking.NotServing, checking.NodeExited} {
		n := newNightly(t)
		n.repeat = &bugA
		n.night(bugA)
		n.repeat = &valid
		n.firstRepeats = []recordtest.Run{valid, valid, {Reason: reason}}
		result := n.night(valid)

		require.Equal(t, "unknown; ongoing log/a 4/7", morning(result))
		require.Zero(t, result.Findings[0].CleanRepeats)
		listed := result.Outcomes[1]
		require.Equal(t, "unknown run 1, a repeat of log/a", listed.Name)
		require.FileExists(t, filepath.Join(n.out, listed.Dir, history.File))
	}
}

func TestAnotherJobRepeatsAFindingOfTheSameDeployment(t *testing.T) {
	n := newNightly(t)
	n.series = "once"
	n.repeat = &bugA
	n.night(bugA)

	n.series = "nightly"
	n.repeat = &valid
	require.Equal(t, reports.StateClosed, n.night(valid).Findings[0].State)
	n.night(valid)
	require.Contains(t, n.page(), green)
	require.Contains(t, n.top(), "once</a> failed")
}

func TestAFindingOfAnotherDeploymentDoesNotStayNew(t *testing.T) {
	n := newNightly(t)
	n.series = "once"
	n.night(recordtest.Run{Signatures: bugA.Signatures, Variant: "tls=true"})
	n.series = "nightly"
	n.repeat = &valid
	n.night(valid)
	require.Contains(t, n.top(), "state is <b>new</b>", "both may be jobs of one night")
	n.night(valid)
	require.Contains(t, n.top(), "state is <b>ongoing</b>")
	require.Contains(t, n.top(), `<header class="unknown"`)
}

func TestAFindingOfATargetThatIsGoneLeavesTheList(t *testing.T) {
	n := newNightly(t)
	n.night(bugA)
	n.repeat = &valid
	n.planErr = repeats.ErrNoTarget
	renamed := recordtest.Run{Server: "renamed"}
	for range 6 {
		require.Equal(t, "passed; ongoing log/a 1/1", morning(n.night(renamed)))
		require.Contains(t, n.top(), "blocked, because night no longer tests raft")
	}
	require.Equal(t, "passed; not seen log/a 1/1", morning(n.night(renamed)))
	require.Contains(t, n.page(), green)
}

func TestAnExampleThatCannotBeRunIsReplaced(t *testing.T) {
	n := newNightly(t)
	n.repeat = &bugA
	first := n.night(bugA).Rows[0].Sources[0].Example.ID
	n.planErr = errors.New("its reproducer is lost")
	for range tracking.QuietNights - 1 {
		require.Equal(t, reports.StateOngoing, n.night(valid).Findings[0].State)
	}
	require.NotEqual(t, first, n.night(bugA).Rows[0].Sources[0].Example.ID)
}

func TestANightThatCouldNotStart(t *testing.T) {
	n := newNightly(t)
	fail := func(name string, age time.Duration) {
		m := Open(t.Context(), &recordtest.System{}, n.path, n.Options)
		defer m.Close()
		require.NoError(t, m.KeepFailure(record.NotStarted(name, time.Now().Add(-age), errors.New("no flag <time-limt>"))))
		require.NotContains(t, n.page(), green)
		require.Contains(t, n.top(), "could not start")
		require.Contains(t, n.top(), "no flag &lt;time-limt&gt;")
	}
	n.night(valid)
	fail("mistyped", 21*time.Hour)
	n.night(valid)
	require.Contains(t, n.page(), green)

	fail("", 0)
	n.night(valid)
	require.NotContains(t, n.page(), green, "only a merge replaces a merge")
	n.merge(n.out)
	require.Contains(t, n.page(), green)

	fail("night", 0)
	n.resume(valid)
	require.Contains(t, n.page(), green)

	fail("night", 0)
	n.series = "another"
	n.night(valid)
	require.Contains(t, n.top(), time.Now().UTC().Format(time.DateOnly)+": night could not start")
}

func TestOverdue(t *testing.T) {
	const day = 24 * time.Hour
	for want, days := range map[time.Duration][]int{3 * day / 2: {0}, 9 * day / 2: {0, 1, 4, 5}, retired: {0, 7, 14}} {
		var nights []nightLink
		for _, d := range days {
			nights = append(nights, nightLink{Started: time.Unix(0, 0).AddDate(0, 0, d)})
		}
		require.Equal(t, want, overdue(nights).Sub(nights[len(nights)-1].Started))
	}
}

func TestRepairLinks(t *testing.T) {
	m := Open(t.Context(), record.Machine{}, t.TempDir(), Options{})
	defer m.Close()
	from := t.TempDir()
	const page = `<a href="a%20b.log">1</a><a class="x" href="gone.log#L1">2</a><a href="../index.html">3</a><a href="#x">4</a>`
	require.NoError(t, os.WriteFile(filepath.Join(from, "report.html"), []byte(page), 0o644))
	require.NoError(t, os.WriteFile(filepath.Join(from, "a b.log"), nil, 0o644))
	require.NoError(t, m.store("findings/1", from, []string{"report.html", "a b.log"}, func(string) error { return nil }))

	stored, err := os.ReadFile(filepath.Join(m.path, "findings/1/report.html"))
	require.NoError(t, err)
	require.Equal(t, `<a href="a%20b.log">1</a><a class="x" title="The memory does not keep this file.">2</a>`+
		`<a href="../../index.html">3</a><a href="#x">4</a>`, string(stored))
}
