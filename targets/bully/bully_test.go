package bully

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
		c, rules := member.Options(set), declare(set)
		_ = set.Parse(os.Args[2:]) // exits on error
		begin, err := beginNode(*rules)
		if err == nil {
			err = c.Serve(context.Background(), begin, os.Stderr)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

func TestConformance(t *testing.T) {
	for _, rules := range []string{RulesBully, RulesInvitation} {
		t.Run(rules, func(t *testing.T) {
			target, err := New(rules)
			require.NoError(t, err)
			targettest.Test(t, targettest.Config{
				Target: target, Fleet: func() (node.Fleet, error) { return local.New(t.TempDir(), 0), nil },
			})
		})
	}
}

func TestInvalidOptions(t *testing.T) {
	make := Entry().New(flag.NewFlagSet("", flag.ContinueOnError))
	_, err := make(target.Config{Flags: map[string]string{"x": "1"}})
	require.ErrorContains(t, err, "its members take no flags")
	_, err = New("dice")
	require.ErrorContains(t, err, `--rules: "dice" is neither bully nor invitation`)
}
