package paxos

import (
	"context"
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/harness/fleet/local"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/member"
	"github.com/sunder-dev/sunder/targets/targettest"
)

// The test binary is also the member that the tests launch.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == command {
		set := flag.NewFlagSet(command, flag.ExitOnError)
		c, decrees := member.Options(set), declare(set)
		_ = set.Parse(os.Args[2:]) // exits on error
		if err := serve(c, *decrees); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

func TestConformance(t *testing.T) {
	for _, decrees := range []string{Multi, Single} {
		t.Run(decrees, func(t *testing.T) {
			target, err := New(decrees)
			require.NoError(t, err)
			targettest.Test(t, targettest.Config{
				Target: target, Fleet: func() (node.Fleet, error) { return local.New(t.TempDir(), 0), nil },
			})
		})
	}
}

func serve(c *member.Command, decrees string) error {
	begin, err := beginNode(decrees, "")
	if err != nil {
		return err
	}
	return c.Serve(context.Background(), begin, os.Stderr)
}

func TestInvalidOptions(t *testing.T) {
	_, err := Entry().New(flag.NewFlagSet("", flag.ContinueOnError))(target.Config{Flags: map[string]string{"x": "1"}})
	require.ErrorContains(t, err, "its members take no flags")
	_, err = New("dice")
	require.ErrorContains(t, err, `--decrees: "dice" is neither multi nor single`)
	_, err = New(Single, "paxos-own-value")
	require.ErrorContains(t, err, "--bug paxos-own-value needs a replicated log")
}

func TestBugs(t *testing.T) {
	for _, b := range plantedBugs() {
		target, err := New(Multi, b.Name)
		require.NoError(t, err)
		require.Equal(t, []string{"--bug", b.Name}, target.Args)
		require.NotEmpty(t, b.About)
		require.NotEmpty(t, b.Property)
	}
	_, err := New(Multi, "beetle")
	require.ErrorContains(t, err, `unknown bug "beetle"`)
}
