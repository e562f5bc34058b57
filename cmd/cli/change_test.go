package cli

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/reports"
)

// changeSuiteLimit is the duration that the manual promises for a suite that tests a change of a deployment.
const changeSuiteLimit = 10 * time.Minute

// changeSuite returns the path of that suite for a server. It makes the directory of the example configurations the
// working directory, where the suite finds them.
func changeSuite(t *testing.T, server string) string {
	t.Chdir(filepath.Join(root, "docs/examples/deployment"))
	return "../change/" + server + "-change.yaml"
}

// slowestPass estimates the duration of a test in which every failover only just meets the highest threshold.
func slowestPass(t *testing.T, test harness.Test, thresholds string) time.Duration {
	const (
		startAndCheck = 45 * time.Second
		rejoin        = 10 * time.Second // of one member
	)
	var failover time.Duration
	for threshold := range strings.FieldsFuncSeq(thresholds, func(r rune) bool { return r == ',' }) {
		_, text, _ := strings.Cut(threshold, "<")
		limit, err := time.ParseDuration(text)
		require.NoError(t, err)
		failover = max(failover, limit)
	}

	load := test.TimeLimit
	for _, stream := range test.Lanes {
		series := time.Duration(len(stream.Series)) * (failover + rejoin)
		eachMemberOnce := time.Duration(test.Nodes) * (stream.Hold + stream.Rest + rejoin) // as in an upgrade
		load = max(load, series, eachMemberOnce)
	}
	return startAndCheck + load
}

func TestChangeSuitesAreValidAndShort(t *testing.T) {
	for _, server := range []string{"etcd", "consul"} {
		t.Run(server, func(t *testing.T) {
			a := app{Catalogue: Default()}
			s, err := a.readSuite(changeSuite(t, server))
			require.NoError(t, err)

			var entries []string
			var total time.Duration
			for _, c := range s.TestCases {
				test, ok := a.describe(c.Args())
				require.True(t, ok, c.Name())
				require.Equal(t, reports.ExpectValid, c.Expect, c.Name())
				switch c.Entry {
				case "power-failure": // without simulated disks, a server that never syncs would pass
					require.Contains(t, test.Lanes[0].Needs(), capability.NodeDisk)
					require.NotNil(t, test.Lanes[0].When, "the power must fail after a write")
				case "failover":
					require.NotEmpty(t, c.Flags["threshold"])
				case "upgrade":
					require.Contains(t, test.Lanes[0].Needs(), capability.RollVersions)
				}
				entries = append(entries, c.Entry)
				total += slowestPass(t, test, c.Flags["threshold"])
			}
			require.Equal(t, []string{"power-failure", "failover", "upgrade"}, entries)
			t.Logf("at most %s", total)
			require.LessOrEqual(t, total, changeSuiteLimit)
		})
	}
}
