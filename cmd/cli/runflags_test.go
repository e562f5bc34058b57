package cli

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/raft"
)

func TestEachFlagOfARunHasAMeaning(t *testing.T) {
	a := app{Catalogue: Default()}
	owners := a.parts(pflag.NewFlagSet("", pflag.ContinueOnError)).Owners
	flags := newUpCommand(a).Flags() // those of run, and its own
	inTable := runflag.With(^runflag.Meaning(0))

	flags.VisitAll(func(f *pflag.Flag) {
		isOption := owners[f.Name] != nil
		require.True(t, isOption || slices.Contains(inTable, f.Name), "--%s needs a row in package runflag", f.Name)

		_, isList := f.Value.(pflag.SliceValue)
		if f.Value.Type() == "stringToString" || isList && f.Name != "sites" { // the sizes of the sites are one value
			require.True(t, runflag.Has(f.Name, runflag.Repeatable), f.Name)
		}
		kind, _ := pflag.UnquoteUsage(f)
		require.Equal(t, kind == "pairs", runflag.Has(f.Name, runflag.Pairs), f.Name)
		if kind == "file" {
			require.True(t, runflag.Has(f.Name, runflag.Path), f.Name)
		}
	})
	for _, name := range inTable {
		require.NotNil(t, flags.Lookup(name), "package runflag has a row for --%s, which is no flag", name)
	}
}

func TestARunRecordsItsVariant(t *testing.T) {
	own := raft.Entry()
	own.Incidental = []string{"log-level"}
	own.New = func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
		flags.String("durability", "full", "")
		flags.String("log-level", "info", "")
		flags.Int("wait", 2, "")  // Redis has another default
		flags.Int("keys", 10, "") // for a workload, it is a part of the load
		flags.Func("mode", "", func(string) error { return nil })
		return raft.Entry().New(flags)
	}
	a := app{Catalogue: Default()}
	a.Targets["store"] = own

	for args, want := range map[string]map[string]string{
		"--seed 1":                             {},
		"--target etcd --profile search":       {},
		"--nodes 3 --keys 4 --engine auto -q":  {},
		"--target-flag pre-vote=false":         {"target-flag": "pre-vote=false"},
		"--target nats --sync always":          {"sync": "always"},
		"--target bully --rules bully":         {},
		"--target bully --rules invitation":    {"rules": "invitation"},
		"--target store --durability none":     {"durability": "none"},
		"--target store --durability full":     {},
		"--target store --log-level debug":     {},
		"--target store --wait 0":              {"wait": "0"},
		"--target store --keys 4":              {"keys": "4"},
		"--target store --mode fast --mode up": {"mode": "fast,up"},

		"--target etcd --workload lock --fencing=false": {"fencing": "false"},
	} {
		t.Run(args, func(t *testing.T) {
			p, err := a.planOf(words(args))
			require.NoError(t, err)
			require.NoError(t, targetset.Close(p.Test.Target))
			require.Equal(t, want, p.Test.About.Variant)
		})
	}
}

func TestNoFlagDropsALineOfPairs(t *testing.T) {
	for _, args := range [][]string{
		{"--target-flag", "pre-vote=false\ncheck-quorum=false"},
		{"--mix", "read=50\nwrite=50"},
		{"--threshold", "failover.max<3s\nfailover.median<1s"},
		{"--target", "etcd", "--limits", "chanBufLen=16\nrecvBufSize=16"},
	} {
		a := app{Catalogue: Default()}
		require.Error(t, a.try(args), args)

		args[len(args)-1] = strings.ReplaceAll(args[len(args)-1], "\n", ",")
		require.NoError(t, a.try(args), args)
	}
}
