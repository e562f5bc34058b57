package cli

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/byhand"
	"github.com/sunder-dev/sunder/cmd/internal/compat"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
)

var gate = compat.Gate{Root: "../.."}

func missingLines(released, current string) ([]string, error) {
	return compat.Missing(released, current), nil
}

func TestCLIListing(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the baselines are those of Linux, whose fleets have options that other systems lack")
	}
	a := app{Catalogue: Default()}
	root := a.newRoot()
	lines := slices.Concat(compat.Commands(root), flagValues(t, a, root), exitCodes(t), outputFields(t))
	require.NoError(t, gate.Check(compat.CLIFile, compat.Listing(lines), missingLines))
}

// values collects the lines "value COMMAND FLAG VALUE" of the listing.
type values struct {
	released []string
	lines    []string
}

func (v *values) add(prefix string, names ...string) {
	for _, name := range names {
		v.lines = append(v.lines, "value "+prefix+" "+name)
	}
}

// probe adds the candidates that are accepted, unless every word is. The values of earlier releases are candidates
// too, so a value may leave the help text as long as it works.
func (v *values) probe(prefix string, candidates []string, accept func(value string) error) {
	if accept("no-such-value") == nil {
		return
	}
	for _, line := range v.released {
		if value, ok := strings.CutPrefix(line, "value "+prefix+" "); ok {
			candidates = append(candidates, value)
		}
	}
	for _, value := range slices.Compact(slices.Sorted(slices.Values(candidates))) {
		if accept(value) == nil {
			v.add(prefix, value)
		}
	}
}

// helpWords returns the words of a help text that could be values.
func helpWords(text string) []string {
	return regexp.MustCompile(`[a-z]+([-:][a-z]+)*`).FindAllString(text, -1)
}

func flagValues(t *testing.T, a app, root *cobra.Command) []string {
	v := &values{}
	baselines, err := gate.Releases(compat.CLIFile)
	require.NoError(t, err)
	for _, path := range baselines {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		v.released = append(v.released, compat.Lines(string(text))...)
	}

	for _, cmd := range root.Commands() {
		v.add(cmd.Name(), cmd.ValidArgs...)
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if compat.Kind(f) == "text" {
				v.probe(cmd.Name()+" --"+f.Name, helpWords(f.Usage), f.Value.Set)
			}
		})
	}
	v.add("suite", a.suiteNames()...)
	v.add("run --target", sorted(a.Targets)...)
	v.add("run --fleet", append(sorted(a.Fleets), spec.FleetAuto)...)
	v.add("run --workload", sorted(a.Workloads)...)
	v.add("run --profile", sorted(spec.Profiles)...)
	for _, b := range a.targets().Bugs() {
		v.add("run --target "+b.Target+" --bug", b.Name)
	}
	for _, line := range compat.Lines(byhand.Commands) {
		if command := strings.TrimPrefix(line, "  "); command[0] != ' ' {
			v.add("do", strings.Fields(command)[0])
		}
	}

	// These values are checked only when a run is planned.
	probeRun := func(args string, candidates ...string) {
		v.probe("run "+args, candidates, func(value string) error {
			return a.try(strings.Fields("--profile fixed " + args + " " + value))
		})
	}
	probeRun("--load", spec.LoadSteady, spec.LoadTides)
	probeRun("--expect", "valid", "invalid", "invalid:linear")
	probeRun("--mix", "read=2,write=1,cas=1")
	probeOptions := func(entry string, declare func(*flag.FlagSet)) {
		options := flag.NewFlagSet(entry, flag.ContinueOnError)
		declare(options)
		options.VisitAll(func(f *flag.Flag) {
			if compat.Kind(pflag.PFlagFromGoFlag(f)) == "text" {
				probeRun(entry+" --"+f.Name, helpWords(f.Usage)...)
			}
		})
	}
	for name, e := range a.Targets {
		probeOptions("--target "+name, func(options *flag.FlagSet) { e.New(options) })
	}
	for name, e := range a.Workloads {
		probeOptions("--workload "+name, func(options *flag.FlagSet) { e.New(options) })
	}

	v.probe("run --nemesis", nemesisCandidates(a), func(value string) error {
		_, err := a.Nemeses.Parse(value, time.Second, time.Second)
		return err
	})
	var checkerNames []string
	for name, e := range a.Checkers {
		checkerNames = append(append(checkerNames, name), helpWords(e.About)...)
	}
	v.probe("check --checker", checkerNames, func(value string) error {
		_, _, err := a.Checkers.Find(value)
		return err
	})
	v.probe("score --bugs", []string{"all", "tuned", "heldout", "sealed", "unsealed"}, func(value string) error {
		f := a.scoreFlags()
		require.NoError(t, f.Command().Flags().Set("bugs", value))
		_, _, err := f.Plan()
		return err
	})
	return v.lines
}

// nemesisCandidates returns every family with each variant and each target selector, and every form of combination
// and trigger.
func nemesisCandidates(a app) []string {
	names := append(spec.NemesisNames(a.Nemeses), "kill,pause", "kill+pause", "kill=1s/2s", "kill@n1,n2", "failpoint:crash:raftBeforeSave")
	for name, f := range a.Nemeses {
		for _, shape := range f.Shapes {
			names = append(names, name+":"+shape)
		}
		for _, aim := range f.Aims {
			names = append(names, name+"@"+aim)
		}
	}
	triggers := []fault.Event{
		fault.LeaderElected, fault.LeaderElected + "/1s", fault.RoleChanged, fault.FollowerBehind + ":10",
		fault.WriteAcknowledged, fault.WriteAcknowledged + ":cas", fault.InEffect + ":kill",
	}
	for _, step := range history.AllTold() {
		triggers = append(triggers, fault.Logged+":"+fault.Event(step))
	}
	for _, trigger := range triggers {
		names = append(names, "kill=1s/2s/"+string(trigger))
	}
	return names
}

// storedPath returns the path of a file that 8b19a79 wrote, as a fixed input of commands.
func storedPath(name string) string {
	return filepath.Join(gate.Root, "cmd/internal/compat/testdata/releases/8b19a79", name)
}

func exitCodes(t *testing.T) (lines []string) {
	t.Setenv("GITHUB_ACTIONS", "")
	interrupted, cancel := context.WithCancel(t.Context())
	cancel()
	for what, c := range map[string]struct {
		ctx  context.Context
		args []string
	}{
		"valid history":   {t.Context(), []string{"check", storedPath("run/register-valid")}},
		"invalid history": {t.Context(), []string{"check", storedPath("run/register-invalid")}},
		"unknown verdict": {t.Context(), []string{"check", storedPath("run/register-unknown")}},
		"interrupted":     {interrupted, []string{"check", storedPath("run/register-valid")}},
		"unknown command": {t.Context(), []string{"no-such-command"}},
		"unknown flag":    {t.Context(), []string{"run", "--no-such-flag"}},
		"missing input":   {t.Context(), []string{"check", storedPath("no-such-run")}},
		"missing shard":   {t.Context(), []string{"merge", t.TempDir(), storedPath("suite/shard-1")}},
		"write error":     {t.Context(), []string{"export", storedPath("run/register-valid"), "-o", t.TempDir()}},
	} {
		lines = append(lines, fmt.Sprintf("exit %d %s", Execute(c.ctx, Default(), c.args, io.Discard, io.Discard), what))
	}
	return lines
}

// outputFields lists what commands really print with --format json. The listing of formats has the fields of all
// struct types; this one adds the keys of maps, and the nesting.
func outputFields(t *testing.T) (lines []string) {
	for _, args := range [][]string{
		{"check", storedPath("run/register-invalid")},
		{"check", storedPath("run/append-valid")},
		{"check", storedPath("run/lock-invalid")},
		{"compare", storedPath("run/register-valid"), storedPath("run/register-invalid")},
		{"score", "--list", "-o", t.TempDir(), storedPath("scores/score.json")},
		{"list"},
	} {
		_, stdout, stderr := typed(t, append(args, "--format", "json")...)
		shape, err := compat.Shape([]byte(stdout))
		require.NoError(t, err, "%v: %s", args, stderr)
		for _, field := range shape {
			lines = append(lines, "output "+args[0]+" "+field)
		}
	}
	return lines
}
