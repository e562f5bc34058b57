package harness_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestADefaultRunHasBothFailovers(t *testing.T) {
	for seed := range uint64(3) {
		synctest.Test(t, func(t *testing.T) {
			test := newTest(t, harnesstest.New(harnesstest.Mistakes{}), "watch")
			test.Seed = seed
			test.Rate = 20
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Empty(t, h.Notes().Omissions())
			require.Len(t, h.Notes().LeaderFailures(), 2)
			for _, f := range h.Notes().LeaderFailures() {
				require.NotEmpty(t, f.Successor)
			}
		})
	}
}

// limited is a fleet without disks or partitions.
type limited struct{ *harnesstest.Fake }

func (l limited) Can() []capability.Name {
	return capability.Missing(l.Fake.Can(), []capability.Name{capability.NodeDisk, capability.LinkCut})
}

func (limited) RuledOut() []history.RuledOut {
	return []history.RuledOut{{Faults: "power failures", Capabilities: []string{"node.disk"}, Why: "no FUSE"}}
}

func TestARunSaysWhatItOmits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "watch")
		test.Fleet = limited{fake}
		test.Target = limited{fake}
		test.TimeLimit = time.Second
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, []string{
			"No leader partition test: the fleet lacks link.cut.",
			"No leader crash test: it is guaranteed only with a time limit of 30s or more.",
			"No power failures: no FUSE.",
		}, h.Notes().Omissions())

		test.Lanes = newTest(t, fake, "power").Lanes
		require.ErrorContains(t, test.Validate(), "no FUSE")
	})
}

// released is a target that assumes one version, and whose members report v1.2.3.
type released struct {
	*harnesstest.Fake
	assumed string
}

func (released) VersionOf(context.Context, node.Node) (string, error) { return "v1.2.3", nil }

func (r released) UpstreamBugs() ([]target.UpstreamBug, []string) {
	return []target.UpstreamBug{{Ref: "db#1", Fixed: []string{"v1.2.4"}}}, []string{r.assumed}
}

type eventList []history.Event

func (l *eventList) See(e history.Event)            { *l = append(*l, e) }
func (*eventList) Findings() <-chan history.Finding { return nil }

func TestTheServerSaysWhichVersionRuns(t *testing.T) {
	const commit = "v1.2.5-0.20260101000000-abcdefabcdef"
	for _, c := range []struct {
		assumed, label string
		named, refused bool
		bugs           int
	}{
		{assumed: "v1.2.9", label: "v1.2.3", bugs: 1},
		{assumed: "v1.2.9", label: "v1.2.3", bugs: 1, named: true, refused: true},
		{assumed: "v1.2.3+race", label: "v1.2.3+race", bugs: 1, named: true},
		{assumed: "v1.2.3-rc.1", label: "v1.2.3-rc.1", bugs: 1, named: true},
		{assumed: "v1.3.0+source", label: "v1.3.0+source", named: true},
		{assumed: commit, label: commit, named: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			var seen eventList
			test := newTest(t, fake, "none")
			test.Target = released{fake, c.assumed}
			test.About.Target = "db@" + c.assumed + ",v2"
			test.TimeLimit = time.Second
			test.Judge = &seen
			if c.named {
				test.RequiredVersion = c.assumed
			}

			h, _, err := run(t, t.Context(), test)
			require.Equal(t, c.refused, err != nil, "%s: %v", c.assumed, err)
			about, _ := h.Test()
			require.Equal(t, "v1.2.3", about.ServerVersion)
			require.Equal(t, "db@"+c.label+",v2", about.Target)
			require.Len(t, about.KnownBugs, c.bugs, c.assumed)

			stored, err := os.ReadFile(filepath.Join(test.Dir, history.TestFile))
			require.NoError(t, err)
			require.JSONEq(t, string(h.Event(0).Value), string(stored))
			require.JSONEq(t, string(seen[0].Value), string(stored))
			require.Len(t, seen, h.Len())
		})
	}
}
