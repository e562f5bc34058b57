package scheduler

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
)

func TestDirectionsOfActions(t *testing.T) {
	out, in := node.Link{From: "n1", To: "n2"}, node.Link{From: "n2", To: "n1"}
	for a, want := range map[action][]node.Link{
		mute: {out}, deafen: {in}, lagIn: {in}, lagOut: {out}, cutAway: {out, in}, slowDown: {out, in},
	} {
		require.ElementsMatch(t, want, a.fault(builtIn(), aRand(), ledByN1(2), []string{"n1"}).Deeds[0].Links, a)
	}
}

func TestCrashInsideUsesFailpointsIfThereAreAny(t *testing.T) {
	v := ledByN1(3)
	v.Can = builtIn().Families["failpoint"].Needs
	require.Equal(t, "crash-at", crashInside.fault(builtIn(), aRand(), v, []string{"n2"}).Deeds[0].Kind)
	v.Can = []capability.Name{capability.NodeKill}
	require.Equal(t, "kill", crashInside.fault(builtIn(), aRand(), v, []string{"n2"}).Deeds[0].Kind)
}
