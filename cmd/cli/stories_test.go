package cli

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/history"
)

// The histories are from real runs, whose causes are known from the servers' logs.
func TestStoriesBeginAtTheCause(t *testing.T) {
	for name, c := range map[string]struct {
		checker string
		says    []string
		not     string
	}{
		"dead-since-25s":    {"recovery", []string{"n2 answered the last successful call at 25.631 s", "n2 was killed at 25.672 s"}, "90.791 s"},
		"unsaved-vote":      {"stored", []string{"n1 lost power", "n2 lost power", "ran with unsafe-no-fsync=true: a power failure"}, "No fault was active"},
		"redis-lost-writes": {"eventual", []string{"Lost write: n1 acknowledged 530003", "from 18.621 s to 72.958 s", "n5 were killed at 114.952 s"}, "was killed"},
		"stale-cas":         {"linear", []string{"Stale compare-and-set or stale read: n3 rejected the compare-and-set from 180002"}, "was asked"},
		"lost-not-repeated": {"linear", []string{"Lost write or repeated write: ", "the write of 100015 was lost"}, "Repeated write"},
	} {
		t.Run(name, func(t *testing.T) {
			out := requireExit(t, child.Invalid, "check", filepath.Join("testdata", "stories", name+".jsonl.zst"), "--checker", c.checker)
			for _, text := range c.says {
				require.Contains(t, out, text)
			}
			require.NotContains(t, out, c.not)
		})
	}
}

func TestTheTerminalDrawsTheKeyOfTheStory(t *testing.T) {
	out := requireExit(t, child.Invalid, "check", writeFile(t, "history.edn", `
{:process 0 :type :invoke :f :write :value [1 5]}
{:process 0 :type :ok :f :write :value [1 5]}
{:process 1 :type :invoke :f :read :value [1 nil]}
{:process 1 :type :ok :f :read :value [1 nil]}
{:process 1 :type :invoke :f :read :value [2 nil]}
{:process 1 :type :ok :f :read :value [2 7]}
`))
	require.Contains(t, out, "Phantom: ")
	require.Contains(t, out, "    key 2: ")
	require.NotContains(t, out, "    key 1: ")
}

func TestHazardsOfARun(t *testing.T) {
	for flag, want := range map[string][]history.Hazard{
		"--target-flag=unsafe-no-fsync=true":                                    Default().Targets["etcd"].Hazards[:1],
		"--target-flag=unsafe-no-fsync=false":                                   {},
		"--server-config=" + writeFile(t, "etcd.yaml", "unsafe-no-fsync: true"): Default().Targets["etcd"].Hazards[:1],
	} {
		_, test := planRun(t, "--target=etcd", flag)
		require.Equal(t, want, test.About.Hazards, flag)
	}
}

func TestFailoverOfATargetWithoutAStatus(t *testing.T) {
	out := requireExit(t, child.Valid, "check", storedPath("run/described-valid"), "--verbose")
	require.Contains(t, out, "not measured: sunder cannot see this target's elections")
}
