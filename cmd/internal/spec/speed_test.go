package spec

import (
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

func TestARandomizedSpeedNeedsMoreThanClocks(t *testing.T) {
	s := Spec{flags: pflag.NewFlagSet("", pflag.ContinueOnError)}
	s.flags.IntVar(&s.Speed, "speed", 3, "")
	fleet := struct{ node.Fleet }{harnesstest.New(harnesstest.Mistakes{})}
	require.Contains(t, fleet.Can(), capability.NodeClock)
	p := &Plan{Test: &harness.Test{Fleet: fleet, Speed: 3}, Randomized: map[string]string{"speed": "3"}}
	require.NoError(t, s.FitSpeed(p))
	require.Equal(t, 1, p.Test.Speed)
	require.Equal(t, 1, s.Speed)
}
