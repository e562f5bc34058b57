package replay

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// due returns the events that a watch should receive, in order.
func (m reference) due(w mvcc.Watch) (due []referenceEvent) {
	for _, e := range slices.Concat(m.events...) {
		if e.Mod >= w.From && (w.End != "" || e.Key == w.Key) && (e.Deleted && !w.NoDelete || !e.Deleted && !w.NoPut) {
			due = append(due, e)
		}
	}
	return due
}

// legalStream decides from the store's true events whether a watch was sent a legal stream of messages.
func (m reference) legalStream(w mvcc.Watch, sent mvcc.Watched) bool {
	due := m.due(w)
	var reached, last int64
	hadPrev := false
	for _, b := range sent.Batches {
		if len(b.Events) == 0 {
			if b.Revision < max(reached, w.From-1) || len(due) > 0 && due[0].Mod <= b.Revision {
				return false
			}
			reached = b.Revision
			continue
		}
		for _, got := range b.Events {
			i := slices.IndexFunc(due, func(e referenceEvent) bool { // one operation's events may come in any order
				return e.KV == got.KV && e.Deleted == got.Deleted && e.Mod == due[0].Mod && e.position == due[0].position
			})
			if i < 0 {
				return false
			}
			// A previous value is optional in the first events of a watch, and once it may have been compacted.
			optional := !w.Prev || !hadPrev || got.Mod <= m.mark
			if !due[i].Equal(got) && (got.Prev != nil || !optional) {
				return false
			}
			hadPrev, reached, last = hadPrev || got.Prev != nil, got.Mod, got.Mod
			due = slices.Delete(due, i, i+1)
		}
		if !b.Fragment && len(due) > 0 && due[0].Mod == last {
			return false
		}
	}
	return sent.Compacted == 0 || sent.Compacted > max(w.From, last+1) && sent.Compacted <= m.mark
}

// watch returns a watch and a legal stream for it, with random message boundaries and progress notifications.
func (g *generator) watch() (mvcc.Watch, mvcc.Watched) {
	w := mvcc.Watch{
		Span: mvcc.Prefix("k"), From: 1 + g.Int64N(min(3, g.store.revision())), Prev: g.IntN(2) == 0, Progress: true,
		Fragment: true, NoPut: g.IntN(8) == 0, NoDelete: g.IntN(8) == 0,
	}
	if g.IntN(4) == 0 {
		w.Span = mvcc.Span{Key: "k0"}
	}
	sent, due := mvcc.Watched{Created: g.store.revision()}, g.store.due(w)
	b := mvcc.Batch{Revision: g.store.revision()}
	for i, e := range due {
		if !w.Prev {
			e.Prev = nil
		}
		b.Events, b.Fragment = append(b.Events, e.Event), i+1 < len(due) && due[i+1].Mod == e.Mod
		if i+1 < len(due) && g.IntN(3) == 0 {
			continue
		}
		sent.Batches, b.Events = append(sent.Batches, b), nil
		if !b.Fragment && g.IntN(3) == 0 {
			sent.Batches = append(sent.Batches, mvcc.Batch{Revision: e.Mod})
		}
	}
	sent.Batches = append(sent.Batches, mvcc.Batch{Revision: g.store.revision()})
	return w, sent
}

// mutateStream drops, repeats, moves or changes one message or event, or ends the watch as compacted.
func (g *generator) mutateStream(sent *mvcc.Watched) {
	i := g.IntN(len(sent.Batches))
	b := &sent.Batches[i]
	j, how := g.IntN(max(1, len(b.Events))), g.IntN(13)
	switch {
	case how == 0:
		sent.Batches = slices.Delete(sent.Batches, i, i+1)
	case how == 1:
		sent.Batches = slices.Insert(sent.Batches, g.IntN(len(sent.Batches)+1), *b)
	case how == 2:
		other := &sent.Batches[g.IntN(len(sent.Batches))]
		*b, *other = *other, *b
	case how == 3:
		sent.Batches, sent.Compacted = sent.Batches[:i], 1+g.Int64N(g.store.revision())
	case len(b.Events) == 0:
		b.Revision = 1 + g.Int64N(g.store.revision())
	case how == 4:
		b.Events = slices.Delete(b.Events, j, j+1)
	case how == 5:
		b.Events = slices.Insert(b.Events, j, b.Events[j])
	case how < 8:
		slices.Reverse(b.Events[j:min(j+2, len(b.Events))])
	case how == 8:
		b.Fragment = !b.Fragment
	case how == 9:
		b.Events[j].Deleted = !b.Events[j].Deleted
	case how == 10 && b.Events[j].Prev != nil:
		prev := *b.Events[j].Prev
		g.mutateKV(&prev)
		b.Events[j].Prev = []*mvcc.KV{&prev, nil}[g.IntN(2)]
	default:
		g.mutateKV(&b.Events[j].KV)
	}
}

func TestWatchMutations(t *testing.T) {
	t.Parallel()
	illegal := 0
	for seed := range *mutations {
		g := generate(seed, 4, 1, 0) // no indeterminate calls, so the store has one possible history
		w, sent := g.watch()
		g.calls = append(g.calls, Call{
			Begin: g.now, End: g.now + 1, Kind: history.OK, Op: mvcc.Op{Watch: &w}, Result: mvcc.Result{Watched: &sent},
		})
		for _, mutated := range []bool{false, true} {
			if mutated {
				g.mutateStream(&sent)
			}
			legal, r := g.store.legalStream(w, sent), g.replay(t)
			require.True(t, legal || mutated, "seed %d", seed)
			found, _, _ := r.Watches()
			found = cmp.Or(found, r.Early, r.Found)
			if legal != (found == nil) {
				why := cmp.Or(found, &Finding{Why: "nothing"}).Why
				t.Fatalf("seed %d: legal: %t; found %s%s", seed, legal, why, describeCalls(g.calls))
			}
			if !legal {
				illegal++
			}
		}
	}
	require.InDelta(t, 0.5, float64(illegal)/float64(*mutations), 0.3, "the share of illegal histories")
}
