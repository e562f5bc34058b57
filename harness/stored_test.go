package harness_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
)

// storing is a fake whose logs grow with each reading.
type storing struct {
	*harnesstest.Fake
	length *atomic.Uint64
	// odd is the node whose tenth entry differs after its first reading.
	odd  string
	read *atomic.Bool
}

func (storing) DataDir(node string) string { return node }

func (s storing) Stored(_ context.Context, node string) (stored history.Stored, _ error) {
	stored.AddState(history.HardState{Term: 1 << 20})
	changed := node == s.odd && s.read.Swap(true)
	for index := range s.length.Add(20_000) {
		data := []byte("same")
		if changed && index == 10 {
			data = []byte("other")
		}
		stored.AddEntry(index, 1, 0, data)
	}
	return stored, nil
}

func TestDisksAreReadBeforeRestartsAndAtTheEnd(t *testing.T) {
	for odd, want := range map[string]checking.Verdict{"": checking.Valid, "n2": checking.Invalid} {
		synctest.Test(t, func(t *testing.T) {
			s := storing{harnesstest.New(harnesstest.Mistakes{}), new(atomic.Uint64), odd, new(atomic.Bool)}
			test := newTest(t, s.Fake, "kill@n2=4s/4s")
			test.Target, test.Fleet, test.About.Checkers = s, s, []string{"stored"}
			h, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, want, results["stored"].Verdict, results["stored"].Why)
			require.Empty(t, h.Notes().Exits, "the last kill is intended")

			readings, entries := map[string]int{}, 0
			for _, note := range h.Notes().Stored {
				readings[note.Node] += len(note.What.States)
				for _, e := range note.What.Entries {
					if note.Node == "n2" {
						entries += e.Len()
					}
				}
			}
			require.Equal(t, 1, readings["n1"])
			require.Equal(t, len(h.Notes().Faults)+1, readings["n2"])
			if odd == "" {
				require.LessOrEqual(t, entries, int(s.length.Load()), "an entry is recorded once")
			}
		})
	}
}

// unreadable is a fake in which the reading of n2's disk never returns by itself.
type unreadable struct{ storing }

func (u unreadable) Stored(ctx context.Context, node string) (history.Stored, error) {
	if node == "n2" {
		<-ctx.Done()
		return history.Stored{}, ctx.Err()
	}
	return u.storing.Stored(ctx, node)
}

func TestAFinalReadingThatHangsIsUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := unreadable{storing{Fake: harnesstest.New(harnesstest.Mistakes{}), length: new(atomic.Uint64)}}
		test := newTest(t, u.Fake, "none")
		test.Target = u
		test.Fleet = u
		test.About.Checkers = []string{"stored"}
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Unknown, results["stored"].Verdict, results["stored"].Why)
	})
}

// reloading is a fake whose members are in a higher term at each reading, and report a term when they serve.
type reloading struct {
	*harnesstest.Fake
	term *atomic.Uint64
	lag  uint64 // of the loaded term
}

func (reloading) DataDir(node string) string { return node }

func (r reloading) Stored(context.Context, string) (stored history.Stored, _ error) {
	stored.AddState(history.HardState{Term: 1<<20 + r.term.Add(1)})
	stored.AddEntry(9, 1, 0, nil)
	stored.AddEntry(5, 2, 0, nil)
	return stored, nil
}

func (r reloading) Loaded(line []byte) (history.LogState, bool) {
	return history.LogState{Term: 1<<20 + r.term.Load() - r.lag, LastIndex: 5, LastTerm: 2}, string(line) == "serving"
}

func TestALoadIsComparedWithTheReadingBeforeIt(t *testing.T) {
	for lag, want := range map[uint64]checking.Verdict{0: checking.Valid, 1: checking.Invalid} {
		synctest.Test(t, func(t *testing.T) {
			r := reloading{harnesstest.New(harnesstest.Mistakes{}), new(atomic.Uint64), lag}
			r.Announcing = true
			test := newTest(t, r.Fake, "kill@n2=4s/4s")
			test.Target, test.Fleet, test.About.Checkers = r, r, []string{"stored"}
			h, results, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Equal(t, want, results["stored"].Verdict, results["stored"].Why)
			require.Len(t, h.Notes().Reloads, len(h.Notes().Faults), "the first start follows no reading")
		})
	}
}
