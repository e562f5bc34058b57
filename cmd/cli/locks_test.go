package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/workloads"
)

// pausedHolders is a timetable whose faults outlast a lock's time to live of one second.
var pausedHolders = timetable{hold: 2500 * time.Millisecond, tail: 2 * time.Second}

// A paused holder does not know that another client has the lock. Without fencing the clients see a violation; with
// fencing the data stays safe.
func TestAPausedHolder(t *testing.T) {
	t.Parallel()
	const lock = "--workload lock --ttl 1s -q "
	t.Run("without fencing", func(t *testing.T) {
		t.Parallel()
		// A pause can miss a holder that is releasing the lock, so repeat until the first violation.
		pauses := slices.Repeat([]string{"pause holder"}, 20)
		stdout, _ := live(t, child.Valid, pausedHolders.run(t, lock+"--locks 1 --fencing=false --fail-fast --expect invalid:mutex", pauses...)...)
		require.Regexp(t, `(?m)^mutex +invalid `, stdout)
		require.Contains(t, stdout, "as expected: invalid:mutex\n")
		page, err := os.ReadFile(lastPage(stdout))
		require.NoError(t, err)
		require.Contains(t, string(page), `class="tenure overlap"`)
	})
	t.Run("with fencing", func(t *testing.T) {
		t.Parallel()
		stdout, _ := live(t, child.Valid, pausedHolders.run(t, lock, "pause holder", "pause holder")...)
		require.Contains(t, unwrapped(stdout), "none with an outdated token")
	})
	t.Run("an expected violation is missing", func(t *testing.T) {
		t.Parallel()
		_, stderr := live(t, child.Invalid, short(t, "--workload", "lock", "--expect", "invalid:fencing", "--nemesis", "none", "--time-limit", "3s")...)
		require.Contains(t, stderr, "sunder: not as expected (invalid:fencing): a violation was expected, and none was found")
	})
}

// The election workload is the lock workload with other operation names. It works on any target with compare-and-set.
func TestElections(t *testing.T) {
	t.Parallel()
	stdout, _ := live(t, child.Valid, fastElections.run(t, "--workload election -v", "kill leader", "kill leader")...)
	require.Contains(t, stdout, "campaign ")
	require.Contains(t, stdout, "each time with a higher token")
	var results struct {
		Results []checking.Result `json:"results"`
	}
	text, err := os.ReadFile(filepath.Join(filepath.Dir(lastLine(stdout)), reports.ResultsFile))
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &results))
}

func TestLocksAreRefusedWithAReason(t *testing.T) {
	for want, args := range map[string][]string{
		"pause@holder selects a lock holder or an elected client":          {"--nemesis", "pause@holder"},
		`there is no recipe "magic"; choose from [own lease client-go]`:    {"--workload", "lock", "--recipe", "magic"},
		`--expect: an expectation must be valid, invalid, invalid:CHECKER`: {"--expect", "green"},
		`--expect: unknown checker "mutx"`:                                 {"--expect", "invalid:mutx"},
		"--fencing is an option of workload election and workload lock":    {"--fencing"},
	} {
		code, _, stderr := typed(t, append([]string{"run", "-o", t.TempDir()}, args...)...)
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, stderr, want)
	}
	for want, args := range map[string][]string{
		"guardd: config: ":       {"guardd", "{"},
		"holderd: config: ":      {"holderd", "{"},
		`unknown target "magic"`: {"holderd", `{"target":"magic"}`},
	} {
		code, _, stderr := typed(t, args...)
		require.Equal(t, child.Usage, code)
		require.Contains(t, strings.ReplaceAll(stderr, "sunder: config", args[0]+": config"), want)
	}
}

// This binary's TestMain serves companions through Main, without workloads.ServeIfNode.
func TestLocksOfAProgramThatServesCompanionsItself(t *testing.T) {
	w, err := workloads.NewLock(workloads.DefaultTenures())
	require.NoError(t, err)
	target, err := raft.New(nil)
	require.NoError(t, err)
	test, err := sunder.WithDefaults(harness.Test{Target: target, Workload: w, Dir: t.TempDir()})
	require.NoError(t, err)
	require.NoError(t, test.Fleet.Close())
}
