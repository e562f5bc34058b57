package ledger

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// mergeOf merges ledgers, and returns the result as it is read from a file.
func mergeOf(t *testing.T, all ...*Ledger) *Ledger {
	l := New("etcd")
	for _, other := range all {
		require.NoError(t, l.Merge(other))
	}
	path := filepath.Join(t.TempDir(), File)
	require.NoError(t, reports.ReplaceFile(path, l.Encode))
	l, err := Read(path)
	require.NoError(t, err)
	return l
}

// tryOnce records a run that holds a compaction at the failpoint "p", which earlier releases call "p.1".
func tryOnce(t *testing.T, l *Ledger, s *Search) {
	const what = `{"family":"freeze","deeds":[{"deed":"freeze","nodes":["n1"],` +
		`"with":{"during":"compact","then":["crash"]}}]}`
	b := reportstest.NewBuilder(t)
	b.Note(history.Controller, history.FFailpoints, "", history.Failpoints{Numbered: map[string]string{"p.1": "p"}})
	var hold history.Fault
	hold.FaultEvent.Fault = json.RawMessage(what)
	hold.Pinned = map[int]map[string]json.RawMessage{0: {"caught": json.RawMessage(`{"n1":["p"]}`)}}
	hold.Evidence = json.RawMessage(`{"inside":"compact"}`)
	b.History.Notes().Faults = append(b.History.Notes().Faults, hold)

	l.RecordFor(s, &b.History, reports.Summary{})
	l.PutSearch(*s)
}

func newSearch(hour int) *Search {
	return &Search{Started: midnight.Add(time.Duration(hour) * time.Hour), Added: Counts{}}
}

// continued returns the ledger of a search that begins with another ledger, and makes some tries.
func continued(t *testing.T, from *Ledger, hour, tries int) *Ledger {
	l := mergeOf(t, from)
	s := newSearch(hour)
	for range tries {
		tryOnce(t, l, s)
	}
	return mergeOf(t, l)
}

func triesOf(l *Ledger) int { return l.Inside["compact"]["p"]["crash"] }

// released returns the ledger of an earlier release, with 100 tries at a failpoint.
func released(point string) *Ledger {
	l := New("etcd")
	l.Inside = nemesis.Tried{"compact": {point: {"crash": 100}}}
	l.PutSearch(Search{Started: midnight})
	return l
}

func TestMergeAddsUpTries(t *testing.T) {
	start := continued(t, released("p"), 1, 10)
	a := continued(t, start, 2, 1)
	b := continued(t, start, 3, 2)
	c := continued(t, start, 4, 4)
	numbered := released("p.1")
	rewritten := mergeOf(t, a)
	for i := range rewritten.Searches {
		rewritten.Searches[i].Added = nil
	}

	for name, test := range map[string]struct {
		ledgers []*Ledger
		want    int
	}{
		"shards":                 {[]*Ledger{a, b, c}, 117},
		"in another order":       {[]*Ledger{c, a, b}, 117},
		"a shard twice":          {[]*Ledger{a, b, a}, 113},
		"into their memory":      {[]*Ledger{start, mergeOf(t, a, b, c)}, 117},
		"merges that overlap":    {[]*Ledger{mergeOf(t, a, b), mergeOf(t, b, c)}, 117},
		"a retry in place":       {[]*Ledger{a, b, continued(t, a, 5, 8)}, 121},
		"one without the start":  {[]*Ledger{continued(t, New("etcd"), 5, 8), a}, 119},
		"rewritten by a release": {[]*Ledger{rewritten, b, a}, 113},
		// Renaming keeps the larger of two counts, which costs the tries of the first run.
		"after renaming": {[]*Ledger{numbered, continued(t, numbered, 1, 1), continued(t, numbered, 2, 2)}, 102},
	} {
		t.Run(name, func(t *testing.T) {
			l := mergeOf(t, test.ledgers...)
			require.Equal(t, test.want, triesOf(l))
		})
	}
}

// Searches continue from any ledger, and their earlier states are merged too, as a memory does after each run.
func TestEachTryCountsOnce(t *testing.T) {
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 0))
		all := []*Ledger{New("etcd")}
		tries := 0
		for hour := range 10 {
			l := mergeOf(t, all[r.IntN(len(all))], all[r.IntN(len(all))])
			s := newSearch(hour)
			for range 1 + r.IntN(3) {
				tryOnce(t, l, s)
				tries++
				all = append(all, mergeOf(t, l))
			}
		}
		r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		require.Equal(t, tries, triesOf(mergeOf(t, append(all, all...)...)), "seed %d", seed)
	}
}

func TestAForgottenSearchIsNotCountedAgain(t *testing.T) {
	large := Counts{"table": {}}
	for i := range maxAdded {
		large["table"][fmt.Sprint(i)] = 1
	}
	for name, test := range map[string]struct {
		later int
		added Counts
	}{
		"too many searches": {maxSearches, nil},
		"too many counts":   {1, large},
	} {
		t.Run(name, func(t *testing.T) {
			old := continued(t, New("etcd"), 0, 3)
			l := mergeOf(t, old)
			for i := range test.later {
				l.PutSearch(Search{Started: midnight.AddDate(0, 0, 1+i), Added: test.added})
			}
			l = mergeOf(t, l)
			require.Nil(t, l.Searches[0].Added)
			require.Equal(t, 3, triesOf(mergeOf(t, l, old)))
			require.Equal(t, 3, triesOf(mergeOf(t, old, l)))
		})
	}
}
