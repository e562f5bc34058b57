package daemons

import (
	"errors"
	"flag"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestHolderdSetsOnlyChangedFlags(t *testing.T) {
	var set []string
	entry := target.Entry{New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
		flags.String("server-config", "", "")
		flags.Bool("tls", false, "")
		return func(target.Config) (target.Target, error) {
			flags.Visit(func(f *flag.Flag) { set = append(set, f.Name) })
			return nil, errors.New("no server")
		}
	}}

	cmd := newHolderdCommand(targetset.Set{Entries: map[string]target.Entry{"mine": entry}})
	err := cmd.RunE(cmd, []string{`{"target": "mine", "options": {"server-config": "", "tls": "true"}}`})
	require.ErrorContains(t, err, "no server")
	require.Equal(t, []string{"tls"}, set)
}
