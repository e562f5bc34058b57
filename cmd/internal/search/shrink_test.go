package search

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/bugreport"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/reports"
)

// reproducerIn returns the reproducer that a command repeats. It must lie below out, beside its reports.
func reproducerIn(t *testing.T, out, command string) reproducer.Reproducer {
	dir, ok := strings.CutPrefix(command, "sunder repeat "+out)
	require.True(t, ok, command)
	require.FileExists(t, filepath.Join(out, dir, bugreport.File))
	require.FileExists(t, filepath.Join(out, dir, reports.HTMLFile))
	r, err := reproducer.Read(filepath.Join(out, dir, reproducer.File))
	require.NoError(t, err)
	return r
}

func TestAllOutputsNameTheReproducer(t *testing.T) {
	requireNamed := func(out string, result reports.Suite) {
		command := result.Outcomes[1].Command
		r := reproducerIn(t, out, command)
		require.Equal(t, "log/a", r.Finding)
		require.Equal(t, "5 of 5 tries", r.Rate.String())
		require.True(t, r.IsMeasured(), "its rate survives writing and reading")
		require.Contains(t, read(t, out, record.SearchPageFile), command)

		f := result.Findings[0]
		require.Equal(t, command, f.Command)
		require.Equal(t, reproducer.Rate{Hits: f.RateHits, Tries: f.RateRuns, Of: r.Rate.Of}, r.Rate)
		require.FileExists(t, filepath.Join(out, f.Reproducer, reproducer.File))
	}
	out, merged := t.TempDir(), t.TempDir()
	requireNamed(out, finish(t, scripted(out, "log/a")))

	result := merge(t, merged, out)
	require.NoError(t, os.RemoveAll(out))
	requireNamed(merged, result)
}

func TestTriesWithoutAVerdictAreReported(t *testing.T) {
	s := scripted(t.TempDir(), "log/a")
	override(s, "--profile=fixed", "error")
	result := finish(t, s)
	require.Equal(t, []string{"runs passed", "log/a failed"}, statuses(result))
	require.Contains(t, result.Outcomes[1].Why, "It could not be shrunk: no run reached a verdict")
}

func TestTheBaseRunsTheReproducer(t *testing.T) {
	for name, c := range map[string]struct {
		ofBase string
		tries  int
		want   []string
		says   string
	}{
		"it has the bug": {"log/a", 1, []string{"runs passed"}, "the base also has log/a"},
		"it is clean":    {"valid", 5, []string{"runs passed", "log/a failed"}, "The base main had 5 clean runs"},
		"a step does not act": {
			"tested-too-little", reproducer.MostInconclusive, []string{"runs passed", "log/a failed"}, "could not be tested",
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := withBase(scripted(t.TempDir(), "log/a"), nil)
			tries := 0
			systemOf(s).Next = func(args []string) recordtest.Run {
				switch {
				case !slices.Contains(args, "--pin=base"):
					return standIn("log/a")
				case !slices.Contains(args, "--nodes=3"): // only the reproducer has so few
					return standIn("valid")
				}
				tries++
				return standIn(c.ofBase)
			}
			result := finish(t, s)
			require.Equal(t, c.want, statuses(result))
			require.Equal(t, c.tries, tries)
			require.Contains(t, result.Outcomes[len(c.want)-1].Why, c.says)
		})
	}
}

func TestLaterNightsRunTheReproducerOfASearch(t *testing.T) {
	path := filepath.Join(t.TempDir(), "memory")
	news := 0
	night := func(run, try string) (_ reports.SuiteFinding, tries int) {
		s := scripted(t.TempDir(), run)
		override(s, "--profile=fixed", try)
		m := memory.Open(t.Context(), s.System, path, memory.Options{Limit: 100 << 20})
		defer m.Close()
		s.Nights.Memory = m
		s.Ended = func(r Run) { news += len(r.New) }
		s.Repeater = &repeats.Repeater{Plan: recordtest.Plan, Shrinker: s.Shrinker, Budget: time.Hour}
		result := finish(t, s)
		require.NoError(t, os.RemoveAll(s.Out))
		return result.Findings[0], len(calls(s)) - 1
	}

	night("log/a", "log/a")
	f, tries := night("log/a", "log/a")
	require.Equal(t, 1, tries, "it is not shrunk again")
	require.Equal(t, 1, news, "it is new only once")
	require.Equal(t, "3", reproducerIn(t, path, f.Command).Flags["nodes"])

	f, _ = night("valid", "tested-too-little")
	require.Equal(t, reports.StateOngoing, f.State)
	require.Zero(t, f.CleanRepeats)

	f, tries = night("valid", "valid")
	require.Equal(t, reports.StateClosed, f.State)
	require.Equal(t, 5, tries)
}
