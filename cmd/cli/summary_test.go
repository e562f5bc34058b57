package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/stored"
)

// The golden files have the wording of the summary, so that other tests can read results instead. The valid history has
// 681 ok and 35 fail, of which 11 are mismatches. The story of the invalid one is about two leaders, so the proof of
// its broken lease is not drawn.
func TestGoldenSummaries(t *testing.T) {
	checkTime := regexp.MustCompile(`\(\d+\.\d\d s\)`)
	for name, c := range map[string]struct {
		history, flag string
		exit          int
	}{
		"valid":   {"raft-valid", "--verbose=false", child.Valid},
		"verbose": {"raft-valid", "--verbose", child.Valid},
		"invalid": {"redis-lease", "--verbose=false", child.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			dir := recorded(t, c.history)
			got := strings.ReplaceAll(requireExit(t, c.exit, "check", dir, c.flag), dir, "DIR")
			got = checkTime.ReplaceAllString(got, "(0.00 s)")
			golden := filepath.Join("testdata", "summary-"+name+".txt")
			if *updateDocs {
				require.NoError(t, os.WriteFile(golden, []byte(got), 0o644))
			}
			require.Equal(t, string(storedBytes(t, golden)), got, "if the change is intended, run make docs")
		})
	}
}

// A default run of etcd has the most to say. The lines about its known bugs are never shortened, and come on top.
func TestTheSummaryOfKnownBugsIsShort(t *testing.T) {
	history := filepath.Join(root, "checkers/internal/planting/testdata/etcd-default.jsonl.zst")
	for _, columns := range []string{"", "100", "200"} { // without a width, the output is a pipe or a CI log
		t.Setenv("COLUMNS", columns)
		summary, _, _ := strings.Cut(requireExit(t, child.Invalid, "check", history), "\nINVALID  ")
		requireFits(t, summary, 16+8, 100)
		require.Contains(t, unwrapped(summary), "linearizable NO (found by kv) one leader yes")
		require.Contains(t, unwrapped(summary), "leases/locks yes (checked by lease) watches yes (checked by watch)")
		require.Contains(t, unwrapped(summary),
			"17 times: keys-only ranges report keys without their leases; upstream has this bug (etcd#22209)")
		require.Contains(t, summary, "12 % in stored, 5 % in progress, under 2 % in 4 checkers")
	}
}

func TestASummarySaysWhatWasNotTested(t *testing.T) {
	run := func(name string) string {
		return stored.Path("da992cf9/run/" + name)
	}
	require.Contains(t, requireExit(t, child.Valid, "check", run("etcd-wire")),
		"             syncs of Raft's log, because the run has no simulated disks")
	require.Contains(t, requireExit(t, child.Invalid, "check", run("consul-tree"), "--known-bugs", "fail"),
		"             Raft's rules on the wire, because the members' messages are encrypted")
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

func TestIntroduction(t *testing.T) {
	introduce := func(verbose bool, args string) string {
		var out strings.Builder
		p, _ := planned(t, strings.Fields(args)...)
		introducePlan(console.Printer{Writer: &out}, p, verbose)
		return out.String()
	}
	require.Equal(t, "Testing raft on 3 nodes (fleet netns) for 30s with seed 3.\n"+
		"Workload: register (27 clients). Nemesis: random-faults.\n"+
		"Other settings, server flags included, are randomized; --verbose lists them.\n\n", introduce(false, "--seed 3"))
	require.Equal(t, "Testing raft on 1 node (fleet netns) for 30s with seed 1.\n"+
		"Workload: register (2 clients). Nemesis: kill. Planted bug: stale-read.\n\n",
		introduce(false, "--profile fixed --nodes 1 --nemesis kill --bug stale-read --seed 1"))
	require.Regexp(t, `\nFleet netns: .*\nRandomized from the seed: .*--clients 27.*\nWith all settings: sunder run --profile fixed `,
		introduce(true, "--seed 3"))
}
