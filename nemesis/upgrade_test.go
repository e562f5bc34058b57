package nemesis

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

// upgradable is an in-memory cluster that may refuse to prepare a version.
type upgradable struct {
	*harnesstest.Fake
	refusal error
}

func (u upgradable) PrepareVersion(context.Context, []node.Node, string) error { return u.refusal }
func (upgradable) ClusterRuns(context.Context, node.Node, string) error        { return nil }

func TestAnUpgradeTakesEachMemberOnceAndTheLeaderLast(t *testing.T) {
	r, nodes := rand.New(rand.NewPCG(1, 1)), node.Names(5)
	v := fault.View{Nodes: nodes, Up: nodes, Leaders: []string{"n2"}, OtherVersions: []string{"v2"}}
	for range nodes {
		f := upgrade.New("", "").Next(r, v)
		require.NoError(t, Default().Deeds().Check(*f, nodes))
		v.OfOther = append(v.OfOther, f.Nodes...)
	}
	require.ElementsMatch(t, nodes, v.OfOther)
	require.Equal(t, "n2", v.OfOther[len(nodes)-1])
	require.Nil(t, upgrade.New("", "").Next(r, v))
}

func TestAnUpgradeOutlastsItsHeal(t *testing.T) {
	for name, c := range map[string]struct {
		mistakes  harnesstest.Mistakes
		refusal   error
		err, runs string
	}{
		"complete":        {runs: "v2"},
		"refused":         {refusal: errors.New("not yet"), err: "not yet"},
		"another version": {mistakes: harnesstest.Mistakes{WrongVersion: true}, err: "v1", runs: "v1"},
	} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(c.mistakes)
			cluster := cluster.New(upgradable{fake, c.refusal}, fake, node.Names(3), func(string) {})
			defer func() { require.NoError(t, cluster.Close()) }()
			require.NoError(t, cluster.Launch(t.Context(), 1, func(string) io.Writer { return io.Discard }))
			in := cluster.NewInjection()
			step := fault.Action{Kind: "upgrade", Nodes: []string{"n2"}, With: []byte(`{"version":"v2"}`)}
			if err := upgrade.Deeds["upgrade"].Do(t.Context(), in, step); c.err == "" {
				require.NoError(t, err, name)
			} else {
				require.ErrorContains(t, err, c.err, name)
			}
			require.NoError(t, in.Heal(t.Context()))
			runs, err := fake.VersionOf(t.Context(), cluster.Node("n2"))
			require.NoError(t, err)
			require.Equal(t, c.runs, runs, name)
		})
	}
}
