package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/reports"
)

// short returns the command line of a five-second run on the local fleet.
func short(t *testing.T, more ...string) []string {
	return append([]string{
		"run", "--fleet", "local", "--profile", "fixed", "-o", t.TempDir(), "--time-limit", "5s", "--rate", "400", "--hold", "400ms", "--rest", "600ms", "--seed", "1",
	}, more...)
}

// timetable spaces faults so that a run has a verdict whichever nodes they hit.
type timetable struct {
	warmUp time.Duration // added before the first fault, for servers whose first writes may wait for a busy disk
	hold   time.Duration // of each fault
	rest   time.Duration // before each fault; a second if it is 0
	tail   time.Duration // load after the last fault; longer than an election
}

// fastElections suits the built-in Raft, slowElections etcd, Consul and ZooKeeper.
var (
	fastElections = timetable{hold: time.Second, tail: 2 * time.Second}
	slowElections = timetable{warmUp: time.Second, hold: 3 * time.Second, tail: 4 * time.Second}
)

// slowFailovers suits runs of etcd and Consul in which every fault may remove the leader. A verdict needs calls that
// succeed during a fault. Consul's followers miss their leader after up to 3 s, a failed election takes up to 2 s more,
// and clients that called the old leader wait another second.
var slowFailovers = timetable{warmUp: slowElections.warmUp, hold: 7 * time.Second, tail: slowElections.tail}

// run returns the command line of a three-node run that injects faults one after the other. A fault is written as in a
// schedule, such as "isolate leader"; flags are separated by spaces.
func (tt timetable) run(t *testing.T, flags string, faults ...string) []string {
	if !strings.Contains(flags, "--known-bugs") && !strings.Contains(flags, "--expect") {
		flags += " --known-bugs tolerate" // a released server may meet one of its races
	}
	rest := cmp.Or(tt.rest, time.Second)
	schedule, at := "faults:\n", tt.warmUp
	for _, fault := range faults {
		schedule += fmt.Sprintf("  - at %s %s for %s\n", at+rest, fault, tt.hold)
		at += rest + tt.hold
	}
	return append([]string{
		"run", "--profile", "fixed", "-o", t.TempDir(), "--nodes", "3", "--rate", "400", "--seed", "1",
		"--schedule", writeFile(t, "faults.yaml", schedule), "--time-limit", (at + tt.tail).String(),
	}, strings.Fields(flags)...)
}

// untilStale isolates a node for longer than any election. With staleReads the run ends at the first violation.
var untilStale = timetable{hold: 15 * time.Second, tail: 2 * time.Second}

// staleReads are flags with which a run must see a stale read, if an isolated leader answers reads from its own state:
// a canary keeps reading there while the other nodes elect a leader and accept writes.
const staleReads = "--canaries --fail-fast"

// notLinearizable matches the finding of a stale read. If the server has versions, it depends on the overlap of calls
// whether the values alone prove it. If a later key has a worse anomaly, the line describes that one.
const notLinearizable = `linear +invalid +key \S+( is not linearizable| contradicts its versions|: )`

// live runs a command line that starts a cluster, and requires an exit code.
func live(t *testing.T, want int, args ...string) (stdout, stderr string) {
	t.Helper()
	code, output := clitest.RetryStarved(t, func() (code int, output string) {
		code, stdout, stderr = inOwnProcess(t, args...)
		return code, stdout + stderr
	})
	if code != want {
		// The reasons come first and last, because a CI service may show only one end of a long log.
		reasons := fmt.Sprintf("exit code %d, want %d\n%s", code, want, strings.Join(notValid.FindAllString(output, -1), "\n"))
		t.Log(reasons)
		logNodes(t, filepath.Dir(lastPage(output)))
		t.Fatalf("%s\n%s", output, reasons)
	}
	return stdout, stderr
}

// untilFound runs a command line with a planted bug until the bug shows. The time limit only ends a test that fails.
func untilFound(t *testing.T, args ...string) (stdout, stderr string) {
	t.Helper()
	return live(t, child.Invalid, append(args, "--fail-fast", "--time-limit", "3m")...)
}

// withMoreTime is [untilFound] for a run that must last to its end. It repeats the run with ever longer time limits,
// until that shows what the test looks for.
func withMoreTime(t *testing.T, first time.Duration, shows func(limit string) bool) {
	t.Helper()
	for limit := first; !shows(limit.String()); limit *= 3 {
		require.Less(t, limit, time.Minute, "no run has shown it")
	}
}

// resultsOf reads results.json of the run that printed some output.
func resultsOf(t *testing.T, output string) (results storedResults) {
	t.Helper()
	require.NoError(t, json.Unmarshal(storedBytes(t, filepath.Dir(lastPage(output)), reports.ResultsFile), &results))
	return results
}

// notValid matches a row of the summary whose verdict is not valid, with its continuation lines.
var notValid = regexp.MustCompile(`(?m)^.* (invalid|unknown)  .*(\n {10,}.*)*`)

// logNodes logs the end of each node's log, because the run directory is removed with the test.
func logNodes(t *testing.T, dir string) {
	logs, err := filepath.Glob(filepath.Join(dir, "logs", "*.log"))
	require.NoError(t, err)
	for _, path := range logs {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		t.Logf("%s:\n%s", filepath.Base(path), text[max(0, len(text)-3000):])
	}
}

// lastPage returns the path of the report that a run printed.
func lastPage(stdout string) string {
	for line := range strings.Lines(stdout) {
		if strings.HasSuffix(strings.TrimSpace(line), reports.HTMLFile) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}
