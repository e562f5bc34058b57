package search

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/nemesis"
)

// afterReproducer returns a search of valid runs, whose memory has a finding with a reproducer that ends in this text.
// said receives its progress.
func afterReproducer(t *testing.T, text string, runs int, said *[]string) Search {
	path := filepath.Join(t.TempDir(), "memory")
	open := func(s *Search) *memory.Memory {
		m := memory.Open(t.Context(), s.System, path, memory.Options{Limit: 100 << 20})
		s.Nights.Memory = m
		return m
	}
	first := scripted(t.TempDir(), "log/a")
	m := open(&first)
	finish(t, first)
	m.Close()

	files, err := filepath.Glob(filepath.Join(path, "*", "*", reproducer.File))
	require.NoError(t, err)
	require.Len(t, files, 1)
	require.NoError(t, os.WriteFile(files[0], []byte("finding: log/a\nrate: {hits: 5, tries: 5}\n"+text), 0o644))

	s := scripted(t.TempDir(), repeat("valid", runs)...)
	m = open(&s)
	t.Cleanup(func() { m.Close() })
	s.Say = func(format string, args ...any) { *said = append(*said, fmt.Sprintf(format, args...)) }
	return s
}

func TestTheOverlapOfAReproducerLooksTried(t *testing.T) {
	var said []string
	s := afterReproducer(t, `schedule:
  faults:
    - at 1s kill n1 for 1s
    - {at: 2s, for: 1s, fault: {family: freeze, deeds: [{deed: freeze, with: {during: defrag, then: [crash]}}]}}
`, 2, &said)
	counts := func(crashes int) nemesis.Tried {
		return nemesis.Tried{"defrag": {"a.F.1": {"crash": crashes, "compact": 1}}, "compact": {"a.F.1": {"crash": 1}}}
	}
	s.Earlier = ledger.New(s.Target)
	s.Earlier.Inside = counts(2)
	s.Ended = func(r Run) {
		input, err := ledger.Read(filepath.Join(s.Out, r.Dir, ledger.InputFile))
		require.NoError(t, err)
		require.Equal(t, counts(2*triggerWeight), input.Inside)
	}
	finish(t, s)

	require.Equal(t, []string{"log/a has a reproducer, so the search tries this less: crash during defrag"}, said)
	stored, err := ledger.Read(s.Out)
	require.NoError(t, err)
	require.Equal(t, counts(2), stored.Inside)
}

func TestTheRareFaultOfAReproducerIsMostlyLeftOut(t *testing.T) {
	var said []string
	s := afterReproducer(t, `schedule:
  faults:
    - at 1s compact n1 for 1s
    - at 1s disk-error:full-once n1 for 1s
    - at 2s kill n1 for 1s
`, triggerWeight, &said)
	var omitted [][]string
	s.Ended = func(r Run) {
		input, err := ledger.Read(filepath.Join(s.Out, r.Dir, ledger.InputFile))
		require.NoError(t, err)
		omitted = append(omitted, input.Omitted)
	}
	finish(t, s)

	require.Equal(t, []string{"log/a has a reproducer, so the search tries this less: disk-error"}, said)
	require.Equal(t, [][]string{{"disk-error"}, {"disk-error"}, {"disk-error"}, nil}, omitted)
}

func TestTheSettingsOfAReproducerAreTriedLess(t *testing.T) {
	const runs = 48
	var said []string
	s := afterReproducer(t, "workload: kv\nflags: {limits: batch=1, tls: true}\n", runs, &said)
	s.Args = []string{"--tls=true"}
	batchOf := func(args []string) int {
		i := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--seed=") })
		seed, err := strconv.Atoi(strings.TrimPrefix(args[i], "--seed="))
		require.NoError(t, err)
		return seed % 2
	}
	s.Settings = func(args []string) (map[string]string, error) {
		return map[string]string{"workload": "kv,lock", "limits": fmt.Sprintf("batch=%d,pool=2", batchOf(args))}, nil
	}
	triggering := 0
	s.Ended = func(r Run) { triggering += batchOf(r.Args) }
	finish(t, s)

	require.Equal(t, []string{"log/a has a reproducer, so the search tries this less: --limits=batch=1"}, said)
	require.Positive(t, triggering)
	require.Less(t, triggering, runs/3, "half of the seeds have it")
}

func TestASearchReadsTheReproducersThatItMakes(t *testing.T) {
	st, damage, err := scripted(t.TempDir(), "log/a").open(t.Context())
	require.NoError(t, err)
	defer st.dir.Close()
	require.NoError(t, st.start(t.Context(), damage))
	require.NoError(t, st.search(t.Context()))
	require.Empty(t, st.triggers, "it shrinks after its last run")

	_, err = st.nextSeed(false)
	require.NoError(t, err)
	require.Contains(t, st.triggers, "log/a")
}

func TestNoShrink(t *testing.T) {
	s := scripted(t.TempDir(), "log/a", "valid")
	s.NoShrink = true
	finish(t, s)
	require.Len(t, calls(s), 2)
	require.NotContains(t, calls(s)[0], "--fail-fast")
}
