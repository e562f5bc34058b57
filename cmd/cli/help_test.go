package cli

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
)

// unwrapped joins the words of a text with single spaces.
func unwrapped(text string) string { return strings.Join(strings.Fields(text), " ") }

func requireFits(t *testing.T, text string, lines, columns int) {
	t.Helper()
	require.LessOrEqual(t, strings.Count(text, "\n"), lines, text)
	for line := range strings.SplitSeq(text, "\n") {
		require.LessOrEqual(t, utf8.RuneCountInString(line), columns, line)
	}
}

func TestMainHelp(t *testing.T) {
	help := requireExit(t, child.Valid, "--help")
	require.Contains(t, help, "\nRun tests:\n  run ")
	for _, cmd := range (app{Catalogue: Default()}).newRoot().Commands() {
		require.Equal(t, !cmd.Hidden, strings.Contains(help, "\n  "+cmd.Name()+" "), cmd.Name())
	}
	for _, internal := range []string{"agent", "raftd", "holderd", "zookeeperd"} {
		require.NotContains(t, help, internal)
		require.Contains(t, requireExit(t, child.Valid, internal, "--help"), "Examples:", "hidden, but it works")
	}
}

// Help fits a small terminal, and cites no file that an installed binary lacks.
func TestEveryCommandHasHelp(t *testing.T) {
	var look func(c *cobra.Command)
	look = func(c *cobra.Command) {
		require.NotEmpty(t, c.Short, c.Name())
		if c.Name() != "version" {
			require.NotEmpty(t, c.Example, c.Name())
		}
		help := requireExit(t, child.Valid, append(strings.Fields(c.CommandPath())[1:], "--help")...)
		require.NotContains(t, help, "docs/")
		if !c.Hidden && (!c.HasParent() || !c.Parent().Hidden) {
			requireFits(t, help, 64, cmdline.HelpWidth)
		}
		for _, below := range c.Commands() {
			look(below)
		}
	}
	look(app{Catalogue: Default()}.newRoot())
}

func TestRunHelp(t *testing.T) {
	for _, c := range []struct {
		args       string
		has, lacks []string
	}{
		{
			"", []string{"Common flags: --target", "number of nodes (default randomized)", "(default random-faults)"},
			[]string{"--serializable", "--keys", "--run-dir"},
		},
		{"--profile fixed", []string{"number of nodes (default 5)", "(default mix)"}, []string{"(default randomized)"}},
		{"--verbose", []string{"every few seconds (default tides)"}, []string{"More flags", "docs/"}},
		{"--target zookeeper", []string{"Options of target zookeeper: --consistency", "linear"}, []string{"stale (", "consistent", "--serializable"}},
		{"--target consul", []string{"Options of target consul: --auth", "--consistency", "consistent"}, nil},
		{"--target etcd@v3.5.35", []string{"--serializable", "with commas (default randomized)"}, nil},
		{"--workload lock,register --fleet local", []string{"--ttl", "--mix", "--latency"}, []string{"--lists"}},
		{"--target nothing", []string{"Common flags"}, []string{"Options of"}},
	} {
		help := unwrapped(requireExit(t, child.Valid, strings.Fields("run --help "+c.args)...))
		for _, text := range c.has {
			require.Contains(t, help, text, c.args)
		}
		for _, text := range c.lacks {
			require.NotContains(t, help, text, c.args)
		}
	}
	requireFits(t, requireExit(t, child.Valid, "run", "--help"), 60, cmdline.HelpWidth)
	require.Contains(t, unwrapped(requireExit(t, child.Valid, "up", "--help")), "duration of the load (default 12h)")
}

func TestEveryRunFlagIsInAHelpGroup(t *testing.T) {
	var grouped, declared []string
	for _, g := range runFlagGroups {
		grouped = append(grouped, strings.Fields(g.flags)...)
	}
	a := app{Catalogue: Default()}
	owners := a.parts(pflag.NewFlagSet("", pflag.ContinueOnError)).Owners
	newUpCommand(a).Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && (owners[f.Name] == nil || slices.Contains(grouped, f.Name)) {
			declared = append(declared, f.Name)
		}
	})
	require.Equal(t, declared, slices.Sorted(slices.Values(grouped)))
}
