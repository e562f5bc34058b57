package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/console"
)

func TestSummaryOfAValidRun(t *testing.T) {
	t.Setenv("COLUMNS", "80")
	dir := recorded(t, "raft-valid")
	summary := requireExit(t, child.Valid, "check", dir)
	requireFits(t, summary, 21, 80)
	parts := strings.Split(summary, "\n\n")
	require.Len(t, parts, 4)
	brief, rest, checkers := parts[0], parts[1]+"\n\n"+parts[3], parts[2]
	require.Regexp(t, `^linearizable yes \(checked by linear\) one leader yes: .* faults 5 confirmed: .* on the fleet local `+
		`writes reads found no acknowledged write lost \(checked by linear\) `+
		`outage longest 371ms without a successful write.* settings the target's test settings`, unwrapped(brief))
	require.Regexp(t, `^([a-z ]{10}valid    \S.*\n){2}`, checkers+"\n")
	require.Contains(t, checkers, "others    valid    linear, ")
	// The history has 681 ok and 35 fail, of which 11 are mismatches.
	require.Contains(t, checkers, "692 calls completed, 24 without effect, 1 indeterminate")
	require.Contains(t, rest, "failover  median 237ms, max 255ms (2 failovers in 5 faults)\n")
	require.Regexp(t, `downtime  median \d+ms, max 371ms \(5 faults\)`, rest)
	require.Contains(t, rest, "coverage  9 of 30 goals reached\n\nVALID  raft/register/mix seed 1")

	t.Setenv("COLUMNS", "200")
	requireFits(t, requireExit(t, child.Valid, "check", dir), 21, 100)

	verbose := requireExit(t, child.Valid, "check", dir, "--verbose")
	require.NotContains(t, verbose, "…")
	require.Contains(t, verbose, "failover  kill: median 220ms, max 220ms (1 failover in 2 faults)\n")
	require.Contains(t, unwrapped(verbose), "cas 135 ok, 11 mismatch, 2 fail, 0 info")
	require.Contains(t, unwrapped(verbose), "missed: ")
	require.Regexp(t, `\(\d+\.\d\d s\)`, verbose)
}

func TestSummaryOfAViolation(t *testing.T) {
	dir := recorded(t, "raft-ack-before-fsync")
	summary := requireExit(t, child.Invalid, "check", dir)
	require.Regexp(t, `(?m)^planted +found `, summary)
	require.Regexp(t, `(?m)^progress +skipped `, summary)
	require.Contains(t, summary, "failover  not measured: ")
	require.Contains(t, summary, "finding: monotonic/forgotten-term\nINVALID  ", "findings stand next to the verdict")

	picture := regexp.MustCompile(`(?m)^    ! `)
	require.Len(t, picture.FindAllString(summary, -1), 1)
	require.Len(t, picture.FindAllString(requireExit(t, child.Invalid, "check", dir, "-v"), -1), 4,
		"three keys, and one more with another anomaly")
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
