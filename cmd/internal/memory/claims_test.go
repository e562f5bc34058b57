package memory

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/checkflags"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
)

func at(server string, signatures ...string) recordtest.Run {
	return recordtest.Run{Server: server, Signatures: signatures}
}

func inVersion(v string, signatures ...string) tracking.Ticket {
	t := fixed(v, signatures...)
	t.Fixed = []string{v}
	return t
}

func TestAReturnReplacesAPrunedReproducer(t *testing.T) {
	n := newNightly(t)
	n.Limit = 1
	n.shrinker = recordtest.Shrinker()
	n.repeat = &bugA
	n.night(bugA)
	n.repeat = &valid
	n.night(valid)
	n.repeat = &bugA
	r := n.night(bugA)
	f := r.Findings[0]
	require.Contains(t, n.top(), ">Open the report</a>")
	require.DirExists(t, filepath.Join(n.out, f.Dir))
	n.repeat = &valid
	for range 10 {
		r = n.night(valid)
	}
	require.Empty(t, r.Findings)
}

func TestAnEarlierReleaseRefutesNoFix(t *testing.T) {
	n := newNightly(t)
	n.night(at("raft@v1.1.0", "log/a", "log/b"))
	n.tickets = []tracking.Ticket{inVersion("v1.2.0", "log/a")}
	n.night(at("raft@v1.1.0", "log/a", "log/b"))
	r := n.night(at("raft@v1.1.0", "log/b"))
	require.Equal(t, []string{"ongoing log/b", "fixed log/a"}, rows(r))
	require.NotContains(t, n.top(), "declared fixed in v1.2.0, but showed again")
	n.tickets = []tracking.Ticket{inVersion("v1.2.0", "log/a", "log/b")}
	for range 3 {
		r = n.night(at("raft@v1.1.0", "log/b"), at("raft@v1.2.0"))
	}
	require.Equal(t, []string{"fixed log/b", "fixed log/a"}, rows(r))
}

func TestAJobWithoutTheTicketsRefutesNoFix(t *testing.T) {
	n := newNightly(t)
	tickets := []tracking.Ticket{inVersion("v1.2.0", "log/a")}
	n.tickets = tickets
	n.night(at("raft@v1.1.0", "log/a"))
	n.tickets = nil
	n.series = "other"
	n.night(at("raft@v1.1.0", "log/a"))
	n.tickets = tickets
	n.series = ""
	var r record.Result
	for range 3 {
		r = n.night(at("raft@v1.1.0", "log/a"))
	}
	require.Equal(t, []string{"fixed log/a"}, rows(r))
}

func TestAFindingThatLeavesItsRowKeepsASource(t *testing.T) {
	n := newNightly(t)
	n.night(bugAB)
	n.tickets = []tracking.Ticket{fixed("4f2a9c1", "log/a", "log/b")}
	n.night(valid)
	n.night(bugA)
	n.tickets = accepting("log/a")
	for _, row := range n.night(valid).Rows {
		require.Equal(t, row.Findings[0].Signature, row.Sources[0].Example.Signature)
	}
}

func TestNoTicketOfItsTimeHidesAReturn(t *testing.T) {
	for name, closing := range map[string]func(*nightly){
		"closed by its repeats": func(n *nightly) { n.repeat = &valid },
		"declared fixed":        func(n *nightly) { n.tickets = append(n.tickets, fixed("4f2a9c1", "log/a")) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newNightly(t)
			n.tickets = []tracking.Ticket{ticket("log/a")}
			n.repeat = &bugA
			n.night(bugA)
			n.repeat = nil
			closing(n)
			require.False(t, n.night(valid).Rows[0].State.Open())
			require.Equal(t, n.repeat != nil, strings.Contains(n.top(), "remove its ticket"))

			n.repeat = nil
			n.tickets = n.tickets[:1]
			require.Equal(t, "failed; returned log/a 1/1", morning(n.night(bugA)))
			result := n.night(bugA)
			require.Equal(t, "failed; ongoing log/a 2/2", morning(result))

			line, _, _ := strings.Cut(result.Findings[0].Entries, "NAME OR URL")
			n.tickets = append(n.tickets, parse(t, line+n.tickets[0].About+`"}`)...)
			require.Equal(t, "passed; accepted log/a 3/3", morning(n.night(bugA)), "the page's line can name the same ticket")
		})
	}
}

func TestANewTicketOutweighsARefutedFix(t *testing.T) {
	n := newNightly(t)
	n.tickets = []tracking.Ticket{fixed("4f2a9c1", "log/a")}
	require.Equal(t, "failed; returned log/a 1/1", morning(n.night(bugA)))
	n.tickets = append(n.tickets, ticket("log/a"))
	require.Equal(t, "passed; accepted log/a 2/2", morning(n.night(bugA)))
}

func TestATargetThatAnotherJobTestsStaysOpen(t *testing.T) {
	n := newNightly(t)
	n.repeat = &bugA
	n.series = "renamed-away"
	n.night(bugA)
	m := Open(t.Context(), &recordtest.System{}, n.path, n.Options)
	delete(m.Latest, "renamed-away") // as after eight days
	require.NoError(t, errors.Join(m.publish(), m.Close()))
	for range 7 {
		n.series, n.repeat, n.planErr = "raft", nil, nil // no time for repeats
		n.night(valid)
		n.series, n.repeat, n.planErr = "etcd", &valid, repeats.ErrNoTarget
		n.night(at("etcd"))
	}
	require.Contains(t, n.top(), "state is <b>ongoing")
}

func TestOtherJobsDoNotShortenTheRepeatsOfAFix(t *testing.T) {
	n := newNightly(t)
	n.series = "a"
	n.night(bugA)
	n.tickets = []tracking.Ticket{fixed("4f2a9c1", "log/a")}
	n.repeat = &valid
	nights := 0
	for range 7 {
		n.series = "a"
		n.night(valid)
		if len(n.tries) > 0 {
			nights++
		}
		n.series = "b"
		n.night(valid)
	}
	require.Equal(t, 7, nights)
}

func TestATicketHidesNothingOfAKilledNight(t *testing.T) {
	n := newNightly(t)
	n.night(shows("log/a"))
	n.killed = true
	n.night(valid, shows("log/a", "log/b"))
	n.killed = false
	n.tickets = accepting("log/a") // covers exactly log/a
	r := n.night(valid)
	require.Equal(t, reports.Failed, r.Worst(), morning(r))
}

func TestAFixHidesNothingOfAKilledNight(t *testing.T) {
	n := newNightly(t)
	n.killed = true
	n.night(valid, shows("log/a", "wire/x"))
	n.killed = false
	n.tickets = []tracking.Ticket{fixed("4f2a9c1", "log/a")}
	r := n.night(valid)
	require.Equal(t, reports.Failed, r.Worst(), morning(r))
	require.NotContains(t, n.page(), green)
}

func TestAFixDoesNotCoverANewCrash(t *testing.T) {
	n := newNightly(t)
	n.tickets = []tracking.Ticket{inVersion("v1.2.0", "log/a")}
	r := n.night(at("raft@v1.1.0", "log/a", "log/panic/f"))
	require.Equal(t, []string{"new log/panic/f", "fixed log/a"}, rows(r))
}

func TestANightWithSomeTestCasesKeepsTheFailuresOfOthers(t *testing.T) {
	m := Open(t.Context(), record.Machine{}, t.TempDir(), Options{Limit: 1 << 20})
	defer m.Close()
	night := func(partial bool, class string, status reports.Status) string {
		r := record.Result{Partial: partial, Series: "night"}
		r.Suite = reports.Suite{Started: time.Now(), Done: true, Outcomes: []reports.Outcome{{ID: class, Class: class, Status: status}}}
		require.NoError(t, m.Keep(t.TempDir(), r, true))
		return (&nightly{T: t, path: m.path}).page()
	}
	night(false, "control", reports.Failed)
	require.NotContains(t, night(true, "default", reports.Passed), green)
	require.Contains(t, night(true, "control", reports.Passed), green)
}

func TestCleanRepeatsHideNothingOfAKilledNight(t *testing.T) {
	n := newNightly(t)
	n.repeat = &bugA
	n.night(bugA)
	n.killed = true
	n.repeat = nil
	n.night(bugA)

	n.killed = false
	n.repeat = &valid
	result := n.night(valid)
	require.Equal(t, []string{"no longer reproduced log/a"}, rows(result))
	require.Equal(t, reports.Failed, result.Worst())
}

func TestAnOldTicketHidesNoReturnThatAnotherJobHasSeenFirst(t *testing.T) {
	n := newNightly(t)
	n.tickets = []tracking.Ticket{ticket("log/a")}
	n.repeat = &bugA
	n.night(bugA)
	n.repeat = &valid
	require.Equal(t, []string{"no longer reproduced log/a"}, rows(n.night(valid)))

	other := newNightly(t)
	other.path = n.path
	other.series = "other"
	require.Equal(t, []string{"returned log/a"}, rows(other.night(bugA)))
	require.Equal(t, reports.Failed, n.night(bugA).Worst())
}

func TestAMergeWithoutTheMemoryKeepsAReturn(t *testing.T) {
	n := newNightly(t)
	n.tickets = []tracking.Ticket{ticket("log/a")}
	n.repeat = &bugA
	n.night(bugA)
	n.repeat = &valid
	n.night(valid)
	n.night(bugA)

	sys := &recordtest.System{}
	parts, err := record.LoadParts(t.Context(), sys, []string{n.out})
	require.NoError(t, err)
	d, err := record.Open(t.Context(), sys, t.TempDir())
	require.NoError(t, err)
	defer d.Close()
	d.Nights.Tickets = n.tickets
	require.Equal(t, reports.Failed, d.Merge(t.Context(), parts, nil, nil).Worst())
}

func TestAClosedRowStillOwesItsFailure(t *testing.T) {
	n := newNightly(t)
	n.repeat = &bugA
	n.night(bugA)
	n.repeat = &valid
	n.night(valid)
	m := Open(t.Context(), &recordtest.System{}, n.path, n.Options)
	m.Rows[0].Findings[0].Unreported = true // as if both nights had been killed after their repeats
	require.NoError(t, errors.Join(m.publish(), m.Close()))

	result := n.night(valid)
	require.Equal(t, reports.Failed, result.Worst())
	require.True(t, result.Findings[0].Changed)
	require.Equal(t, reports.Passed, n.night(valid).Worst())
}

func TestAHitThatFailsLeavesNoRowFixed(t *testing.T) {
	const fix = "  - {signature: log/a, fixed: v1.2.0"
	for name, c := range map[string]struct{ file, server, want string }{
		"the claim is withdrawn":  {"", "raft@v1.1.0", "ongoing log/a"},
		"a release before since":  {fix + ", since: v1.1.0}", "raft@v1.0.0", "ongoing log/a"},
		"a commit beside it":      {fix + "}\n  - {signature: log/a, fixed: 4f2a9c1}", "raft@v1.1.0", "returned log/a"},
		"a bound, and its ticket": {fix + ", at_most: 3}\n  - {signature: log/a, ticket: A}", "raft@v1.2.0", "returned log/a"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNightly(t)
			n.tickets = parse(t, fix+"}")
			require.Equal(t, []string{"fixed log/a"}, rows(n.night(at("raft@v1.1.0", "log/a"))))

			n.tickets = parse(t, c.file)
			n.killed = true
			require.Equal(t, []string{c.want}, rows(n.night(valid, at(c.server, "log/a"))))
			n.killed = false
			require.Equal(t, reports.Failed, n.night(valid).Worst())
		})
	}
}

func TestAStandInWithOtherSettingsClosesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		first, class, variant string
		want                  reports.FindingState
	}{
		"the test case is edited":  {"unsafe", "unsafe", "sync=always", reports.StateClosed},
		"it is renamed":            {"unsafe", "renamed", "sync=never", reports.StateClosed},
		"only a safe one is left":  {"unsafe", "safe", "sync=always", reports.StateOngoing},
		"a search has other flags": {tracking.SearchClass, tracking.SearchClass, "sync=always", reports.StateOngoing},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNightly(t)
			n.class = c.first
			n.repeat = &bugA
			n.night(recordtest.Run{Signatures: bugA.Signatures, Server: "raft@v1.0.0", Variant: "sync=never"})

			n.class = c.class
			n.repeat = &valid
			require.Equal(t, c.want, n.night(recordtest.Run{Server: "raft@v1.0.1", Variant: c.variant}).Findings[0].State)
		})
	}
}

// parse returns the tickets of some lines of a file of findings.
func parse(t *testing.T, lines ...string) []tracking.Ticket {
	path := filepath.Join(t.TempDir(), "findings.yaml")
	require.NoError(t, os.WriteFile(path, []byte("findings:\n"+strings.Join(lines, "\n")), 0o644))
	var file checkflags.Accept
	require.NoError(t, file.Set(path))
	return file.Tickets()
}
