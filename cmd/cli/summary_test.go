package cli

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/console"
)

func TestSummaryOfAValidRun(t *testing.T) {
	dir := recorded(t, "raft-valid")
	summary := unwrapped(requireExit(t, child.Valid, "check", dir))
	require.Regexp(t, `^linearizable yes \(checked by linear\) one leader yes: .* faults 5 confirmed: .* `+
		`writes reads found no acknowledged write lost outage longest 371ms without a successful write; `+
		`failover median 237ms, max 255ms settings the target's test settings.* checkers 8 passed; `, summary)
	// The history has 681 ok and 35 fail, of which 11 are mismatches.
	require.Contains(t, summary, "calls 692 completed, 24 without effect, 1 indeterminate (cas, read, write)")
	require.Contains(t, summary, "coverage 9 of 30 goals reached VALID raft/register/mix seed 1")
	require.NotContains(t, summary, "linear valid")

	verbose := unwrapped(requireExit(t, child.Valid, "check", dir, "--verbose"))
	require.Contains(t, verbose, "linear valid")
	require.Contains(t, verbose, "failover median 237ms, max 255ms (2 failovers in 5 faults")
	require.Contains(t, verbose, "kill: median 220ms, max 220ms (1 failover in 2 faults)")
	require.Contains(t, verbose, "cas 135 ok, 11 mismatch, 2 fail, 0 info")
	require.Contains(t, verbose, "missed: ")
	require.Regexp(t, `\(\d+\.\d\d s\)`, verbose)
}

// A default run of etcd has the most to say. The four lines after the summary bring it to 20.
func TestAValidSummaryFitsOneScreen(t *testing.T) {
	history := filepath.Join(root, "checkers/internal/planting/testdata/etcd-default.jsonl.zst")
	for _, columns := range []string{"", "100", "200"} { // without a width, the output is a pipe or a CI log
		t.Setenv("COLUMNS", columns)
		summary, _, _ := strings.Cut(requireExit(t, child.Valid, "check", history), "\nVALID  ")
		requireFits(t, summary, 16, 100)
		require.Contains(t, unwrapped(summary), "known bugs tolerated etcd#13871 (3 times), etcd#22209 (17 times), "+
			"etcd#22445, etcd/limit-before-sort (3 times)")
		require.Contains(t, summary, "12 % in stored, 5 % in progress, under 2 % in 4 checkers")
	}
}

func TestASummarySaysWhatWasNotTested(t *testing.T) {
	run := func(name string) string {
		return filepath.Join(root, "cmd/internal/compat/testdata/releases/da992cf9/run", name)
	}
	require.Contains(t, requireExit(t, child.Valid, "check", run("etcd-wire")),
		"not tested   syncs of Raft's log, because the run has no simulated disks")
	require.Contains(t, requireExit(t, child.Invalid, "check", run("consul-tree"), "--known-bugs", "fail"),
		"not tested   Raft's rules on the wire, because the members' messages are encrypted")
}

func TestSummaryOfAViolation(t *testing.T) {
	dir := recorded(t, "raft-ack-before-fsync")
	summary := requireExit(t, child.Invalid, "check", dir)
	require.Regexp(t, `(?m)^planted +found `, summary)
	require.Regexp(t, `(?m)^progress +skipped `, summary)
	require.NotRegexp(t, `(?m)^\w+ +valid `, summary)
	require.Contains(t, summary, "finding: monotonic/forgotten-term\nINVALID  ", "findings stand next to the verdict")

	// The checker's first finding is a stale read of another key. Its line, the picture and the story show the worst.
	require.Regexp(t, `(?s)linear +invalid +key r7\.0: n1 acknowledged 20001 .*key r7\.0: 2 of its 28 operations.*`+
		`Lost write: n1 acknowledged 20001 `, summary)
	require.Regexp(t, `also: key r3\.0 .* 5 more of 9 keys are not linearizable either`, summary)

	picture := regexp.MustCompile(`(?m)^    ! `)
	require.Len(t, picture.FindAllString(summary, -1), 1)
	require.Len(t, picture.FindAllString(requireExit(t, child.Invalid, "check", dir, "-v"), -1), 4,
		"three keys, and one more with another anomaly")
}

// The story is about two leaders, so the proof of the broken lease is not drawn beside it.
func TestASummaryDrawsOnlyTheProofOfItsStory(t *testing.T) {
	summary := requireExit(t, child.Invalid, "check", recorded(t, "redis-lease"))
	require.Contains(t, summary, "Two leaders at once: ")
	require.NotContains(t, summary, "how its lease was broken")
	require.Contains(t, summary, "--verbose and the report draw 1 further violation.")
}

func TestIntroduction(t *testing.T) {
	introduce := func(verbose bool, args string) string {
		var out strings.Builder
		p, _ := planned(t, strings.Fields(args)...)
		introducePlan(console.Printer{Writer: &out}, p, verbose)
		return out.String()
	}
	require.Equal(t, "Testing raft on 3 nodes (fleet local) for 30s with seed 3.\n"+
		"Workload: register (27 clients). Nemesis: random-faults.\n"+
		"Other settings, server flags included, are randomized; --verbose lists them.\n\n", introduce(false, "--seed 3"))
	require.Equal(t, "Testing raft on 1 node (fleet local) for 30s with seed 1.\n"+
		"Workload: register (2 clients). Nemesis: kill. Planted bug: stale-read.\n\n",
		introduce(false, "--profile fixed --nodes 1 --nemesis kill --bug stale-read --seed 1"))
	require.Regexp(t, `\nFleet local: .*\nRandomized from the seed: .*--clients 27.*\nWith all settings: sunder run --profile fixed `,
		introduce(true, "--seed 3"))
}
