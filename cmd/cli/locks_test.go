package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	sunder "github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/targets/raft"
	"github.com/sunder-dev/sunder/workloads"
)

// pausedHolders is a timetable whose faults outlast a lock's time to live of one second.
var pausedHolders = timetable{hold: 2500 * time.Millisecond, tail: 2 * time.Second}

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
