package replay

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// sentRightly returns a correct store's messages to a watch: one per revision, and a final bookmark.
func sentRightly(r *listing, w *mvcc.Watch, created, until int64) *mvcc.Watched {
	sent := &mvcc.Watched{Created: created}
	from := w.From
	if from == 0 {
		from = created + 1
	}
	for _, c := range r.Changes {
		if c.Revision < from || c.Revision > until {
			continue
		}
		b := mvcc.Batch{Revision: c.Revision}
		for _, e := range c.Events {
			if !wants(w, e) {
				continue
			}
			if !w.Prev {
				e.Prev = nil
			}
			b.Events = append(b.Events, e)
		}
		if len(b.Events) > 0 {
			sent.Batches = append(sent.Batches, b)
		}
	}
	sent.Batches = append(sent.Batches, mvcc.Batch{Revision: until})
	return sent
}

// ofBig returns the index of a message with more than one event.
func ofBig(t *testing.T, s *mvcc.Watched) int {
	i := slices.IndexFunc(s.Batches, func(b mvcc.Batch) bool { return len(b.Events) > 1 })
	require.Positive(t, i)
	return i
}

// Each guarantee is violated by a corrupted message, and never by a correct one.
func TestGuarantees(t *testing.T) {
	s := simulate(4, 4, 400, 0)
	whole := replayOf(t, s.calls)
	require.Nil(t, whole.Found)
	last := int64(len(whole.Changes)) + firstRevision
	all := mvcc.Watch{Span: mvcc.Prefix("k"), From: 2, Prev: true}
	first := func(s *mvcc.Watched, which func(mvcc.Event) bool) *mvcc.Event {
		for i := range s.Batches {
			if j := slices.IndexFunc(s.Batches[i].Events, which); j >= 0 && i > 3 {
				return &s.Batches[i].Events[j]
			}
		}
		t.Fatal("there is no such event")
		return nil
	}
	isPut := func(e mvcc.Event) bool { return !e.Deleted && e.Prev != nil }
	for _, c := range []struct {
		name  string
		watch mvcc.Watch
		spoil func(*mvcc.Watched)
		want  Guarantee
	}{
		{"all that happened", all, func(*mvcc.Watched) {}, ""},
		{"one key", mvcc.Watch{Key: "k1", From: 9}, func(*mvcc.Watched) {}, ""},
		{"no deletions", mvcc.Watch{Span: mvcc.Prefix("k"), NoDelete: true}, func(*mvcc.Watched) {}, ""},
		{"from now on, answered a little later", mvcc.Watch{Span: mvcc.Prefix("k")}, func(s *mvcc.Watched) {
			s.Created = s.Batches[3].Revision
		}, ""},
		{"from now on, told to be up to date too soon", mvcc.Watch{Span: mvcc.Prefix("k")}, func(s *mvcc.Watched) {
			s.Batches = slices.Insert(s.Batches, 0, mvcc.Batch{Revision: s.Batches[3].Revision})
		}, Bookmarkable},
		{"one that ended early", all, func(s *mvcc.Watched) { s.Batches = s.Batches[:5] }, ""},
		{"a revision in fragments", all, func(s *mvcc.Watched) {
			i := ofBig(t, s)
			b := s.Batches[i]
			s.Batches[i] = mvcc.Batch{Revision: b.Revision, Events: b.Events[:1], Fragment: true}
			s.Batches = slices.Insert(s.Batches, i+1, mvcc.Batch{Revision: b.Revision, Events: b.Events[1:]})
		}, ""},
		{"another key", mvcc.Watch{Span: mvcc.Span{Key: "k1"}, From: 2}, func(s *mvcc.Watched) {
			s.Batches[0].Events[0].Key = "k2"
		}, Filter},
		{"what is older than asked for", mvcc.Watch{Span: mvcc.Prefix("k"), From: 50}, func(s *mvcc.Watched) {
			s.Batches = append(sentRightly(whole, &all, 1, 9).Batches[:1], s.Batches...)
		}, Filter},
		{"back in time", all, func(s *mvcc.Watched) { s.Batches[7], s.Batches[8] = s.Batches[8], s.Batches[7] }, Reliable},
		{"from the beginning again", all, func(s *mvcc.Watched) {
			s.Batches = append(s.Batches[:20:20], s.Batches[0])
		}, Ordered},
		{"an event twice", all, func(s *mvcc.Watched) {
			s.Batches[5].Events = append(s.Batches[5].Events, s.Batches[5].Events[0])
		}, Unique},
		{"a revision in two messages", all, func(s *mvcc.Watched) {
			i := ofBig(t, s)
			b := s.Batches[i]
			s.Batches[i].Events = b.Events[:1]
			s.Batches = slices.Insert(s.Batches, i+1, mvcc.Batch{Revision: b.Revision, Events: b.Events[1:]})
		}, Atomic},
		{"half a revision", all, func(s *mvcc.Watched) {
			i := ofBig(t, s)
			s.Batches[i].Events = s.Batches[i].Events[:1]
		}, Atomic},
		{"one left out", all, func(s *mvcc.Watched) { s.Batches = slices.Delete(s.Batches, 6, 7) }, Reliable},
		{"the first left out", all, func(s *mvcc.Watched) { s.Batches = s.Batches[1:] }, Resumable},
		{"a bookmark too soon", all, func(s *mvcc.Watched) {
			s.Batches = slices.Delete(s.Batches, len(s.Batches)-2, len(s.Batches)-1)
		}, Bookmarkable},
		{"what was before the bookmark", all, func(s *mvcc.Watched) {
			s.Batches = append(s.Batches, sentRightly(whole, &all, 1, last).Batches[8])
		}, Ordered},
		{"another value", all, func(s *mvcc.Watched) { first(s, isPut).Value = "?" }, Reliable},
		{"a put for a deletion", all, func(s *mvcc.Watched) { first(s, isPut).Deleted = true }, Reliable},
		{"a key that was there as a new one", all, func(s *mvcc.Watched) {
			e := first(s, isPut)
			e.Create, e.Version = e.Mod, 1
		}, IsCreate},
		{"what it held before", all, func(s *mvcc.Watched) {
			e := first(s, isPut)
			prev := *e.Prev
			prev.Value = "?"
			e.Prev = &prev
		}, PrevKV},
		{"nothing before", all, func(s *mvcc.Watched) { first(s, isPut).Prev = nil }, PrevKV},
	} {
		t.Run(c.name, func(t *testing.T) {
			sent := sentRightly(whole, &c.watch, 1, last)
			c.spoil(sent)
			watch := Call{
				Node: "n2", Begin: s.now, End: s.now + 1, Kind: history.OK, Op: mvcc.Op{Watch: &c.watch},
				Result: mvcc.Result{Watched: sent},
			}
			r := replayOf(t, append(slices.Clone(s.calls), watch))
			require.Nil(t, r.Found, "what a watch says wrongly is no mistake of the store's answers")
			found, broken, events := r.Watches()
			require.Equal(t, c.want, broken, "%+v", found)
			require.Equal(t, c.want == "", found == nil)
			if found == nil {
				require.Positive(t, events)
			} else {
				require.Equal(t, c.want, found.Guarantee)
				require.NotEmpty(t, found.Calls)
			}
		})
	}
}

// If several guarantees are violated, the most severe comes first, regardless of the order of the watches.
func TestWatchFindingsAreSortedBySeverity(t *testing.T) {
	s := simulate(4, 4, 200, 0)
	whole := replayOf(t, s.calls)
	all := mvcc.Watch{Span: mvcc.Prefix("k"), From: 2}
	calls := slices.Clone(s.calls)
	for _, before := range []int{2, 9} { // near the end the bookmark becomes false; earlier, the stream has a gap
		sent := sentRightly(whole, &all, 1, int64(len(whole.Changes))+firstRevision)
		at := len(sent.Batches) - before
		sent.Batches = slices.Delete(sent.Batches, at, at+1)
		calls = append(calls, Call{
			Node: "n2", Begin: s.now, End: s.now + 1, Kind: history.OK, Op: mvcc.Op{Watch: &all}, Result: mvcc.Result{Watched: sent},
		})
	}
	r := replayOf(t, calls)
	found, broken, _ := r.Watches()
	require.NotNil(t, found)
	require.Equal(t, Reliable, broken)
	require.Equal(t, []Guarantee{Reliable, Bookmarkable}, r.Broken)
}

// A watch that starts at a future revision must not get an earlier progress notification: clients would resume from it.
func TestProgressBeforeWatchStart(t *testing.T) {
	s := simulate(4, 4, 200, 0)
	last := int64(len(replayOf(t, s.calls).Changes)) + firstRevision
	for reported, early := range map[int64]bool{last - 2: true, last - 1: false, last: false} {
		watch := Call{
			Node: "n2", Begin: s.now, End: s.now + 1, Kind: history.OK,
			Op:     mvcc.Op{Watch: &mvcc.Watch{Span: mvcc.Prefix("k"), From: last, Progress: true}},
			Result: mvcc.Result{Watched: &mvcc.Watched{Created: last - 2, Batches: []mvcc.Batch{{Revision: reported}}}},
		}
		if reported == last {
			watch.Op.Watch.Span = mvcc.Prefix("nothing")
		}
		r := replayOf(t, append(slices.Clone(s.calls), watch))
		found, _, _ := r.Watches()
		require.Nil(t, found)
		require.Equal(t, early, r.Early != nil, "told of revision %d, and to begin at %d", reported, last)
	}
}

// An event may omit the previous value once that has been compacted.
func TestCompactedPreviousValues(t *testing.T) {
	s := simulate(4, 4, 600, 0)
	whole := replayOf(t, s.calls)
	all := mvcc.Watch{Span: mvcc.Prefix("k"), From: 2, Prev: true}
	sent := sentRightly(whole, &all, 1, int64(len(whole.Changes))+firstRevision)
	for i := range sent.Batches {
		for j := range sent.Batches[i].Events {
			sent.Batches[i].Events[j].Prev = nil
		}
	}
	watch := Call{Begin: s.now, End: s.now, Kind: history.OK, Op: mvcc.Op{Watch: &all}, Result: mvcc.Result{Watched: sent}}
	calls := append(slices.Clone(s.calls), watch)
	_, broken, _ := replayOf(t, calls).Watches()
	require.Equal(t, PrevKV, broken)
	compaction := Call{Begin: s.now, End: s.now, Kind: history.OK, Op: mvcc.Op{Compact: s.store.Revision}}
	found, _, _ := replayOf(t, append(calls, compaction)).Watches()
	require.Nil(t, found)
	compaction.Begin, compaction.End = s.now+1, s.now+2
	_, broken, _ = replayOf(t, append(calls, compaction)).Watches()
	require.Equal(t, PrevKV, broken, "it was still there")

	byNemesis := history.Fault{Began: s.now, InForce: s.now + 1, Healing: s.now + 1, Impact: history.Impact{Past: true}}
	found, _, _ = replay(t.Context(), calls, conditions{faults: []history.Fault{byNemesis}}).Watches()
	require.Nil(t, found)
	calls[len(calls)-1].Result.Watched = &mvcc.Watched{Created: 1, Compacted: 9}
	found, _, _ = replay(t.Context(), calls, conditions{autoCompaction: autoCompactionOn}).Watches()
	require.Nil(t, found, "the store compacts itself")
	_, broken, _ = replayOf(t, calls).Watches()
	require.Equal(t, Resumable, broken, "nothing compacted the store")
	calls[len(calls)-1].Result.Watched.Compacted = all.From
	_, broken, _ = replayOf(t, calls).Watches()
	require.Equal(t, Resumable, broken, "what is compacted up to a revision still has that one")
}

// A silent watch is a violation if its member has later revisions and nothing prevents it from sending them.
func TestSilentWatch(t *testing.T) {
	const s = time.Second
	calls := []Call{put("a", "1", 2, s), put("a", "2", 3, 2*s)}
	watch := Call{
		Node: "n1", Begin: 0, End: 20 * s, Kind: history.OK, Op: mvcc.Op{Watch: &mvcc.Watch{Key: "a", From: 1}},
		Result: mvcc.Result{Watched: &mvcc.Watched{Created: 1, Batches: []mvcc.Batch{{Revision: 2, Events: mvcc.Events{
			{Key: "a", Value: "1", Create: 2, Mod: 2, Version: 1},
		}}}}},
	}
	at := func(from, to time.Duration, node string) history.Fault {
		return history.Fault{Began: from, InForce: from, Healing: to, Healed: to, Impact: history.Impact{Down: []string{node}}}
	}
	for _, c := range []struct {
		name   string
		spoil  func(w *Call, asked *mvcc.Watch, sent *mvcc.Watched)
		faults []history.Fault
		silent bool
	}{
		{name: "for long", silent: true},
		{name: "not for long", spoil: func(w *Call, _ *mvcc.Watch, _ *mvcc.Watched) { w.End = 5 * s }},
		{name: "at another member", spoil: func(w *Call, _ *mvcc.Watch, _ *mvcc.Watched) { w.Node = "n2" }},
		{name: "of another key", spoil: func(_ *Call, asked *mvcc.Watch, _ *mvcc.Watched) { asked.Key = "b" }},
		{name: "to a slow client", spoil: func(_ *Call, asked *mvcc.Watch, _ *mvcc.Watched) { asked.Slow = true }},
		{name: "while it catches up", spoil: func(w *Call, _ *mvcc.Watch, sent *mvcc.Watched) {
			w.End = 10 * s
			sent.Batches = []mvcc.Batch{{Revision: 3, Events: sent.Batches[0].Events, After: 6 * s}}
		}},
		{name: "as the connection broke", spoil: func(_ *Call, _ *mvcc.Watch, sent *mvcc.Watched) { sent.End = "EOF" }},
		{name: "of a member that was down", faults: []history.Fault{at(3*s, 16*s, "n1")}},
		{name: "of a member that is down", faults: []history.Fault{at(3*s, history.Never, "n1")}},
		{name: "long after a member was down", faults: []history.Fault{at(3*s, 4*s, "n1")}},
		{name: "long before the member went down", faults: []history.Fault{at(19*s, history.Never, "n1")}, silent: true,
			spoil: func(_ *Call, _ *mvcc.Watch, sent *mvcc.Watched) { sent.End = "EOF" }},
		{name: "of a member that had been down", faults: []history.Fault{at(-2*s, -s, "n1")}, silent: true},
		{name: "while another one was down", faults: []history.Fault{at(3*s, 19*s, "n2")}, silent: true},
		{name: "while something was asked of some member", faults: []history.Fault{{Began: 3 * s, Healed: 19 * s}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			watch, asked, sent := watch, *watch.Op.Watch, *watch.Result.Watched
			watch.Op.Watch, watch.Result.Watched = &asked, &sent
			if c.spoil != nil {
				c.spoil(&watch, &asked, &sent)
			}
			if asked.Key == "b" {
				sent.Batches = nil
			}
			r := replay(t.Context(), append(slices.Clone(calls), watch), conditions{faults: c.faults})
			found, _, _ := r.Watches()
			require.Nil(t, found, "%+v", found)
			require.Equal(t, c.silent, r.Silent != nil)
			if c.silent {
				require.Equal(t, 2001*time.Millisecond, r.Silent.Since)
			}
		})
	}
}

// A standing watch is for one event. Its member has that from 2 s on.
func TestLateAndLastingWatches(t *testing.T) {
	const s, shown = time.Second, 2001 * time.Millisecond
	n1 := []string{"n1"}
	arrives := func(at time.Duration) mvcc.Watched {
		event := mvcc.Event{Key: "a", Value: "1", Create: 2, Mod: 2, Version: 1}
		return mvcc.Watched{Batches: []mvcc.Batch{{Revision: 2, Events: mvcc.Events{event}, After: at}}, End: "canceled"}
	}
	fault := func(from, to time.Duration, impact history.Impact) []history.Fault {
		return []history.Fault{{Began: from, InForce: from, Healing: to, Healed: to, Impact: impact}}
	}
	paused, killed := history.Impact{Down: n1, Paused: n1}, history.Impact{Down: n1, Killed: n1}
	maintenance := fault(s, 4*s, history.Impact{})
	maintenance[0].Orderly = new(true)

	for name, tt := range map[string]struct {
		sent         mvcc.Watched
		faults       []history.Fault
		since, until time.Duration // 0 if the watch is correct
	}{
		"just in time":               {sent: arrives(shown + silence - 1)},
		"late":                       {sent: arrives(shown + silence), since: shown, until: shown + silence},
		"its time was not recorded":  {sent: arrives(0)},
		"soon after a pause":         {sent: arrives(15*s - 1), faults: fault(3*s, 10*s, paused)},
		"long after a pause":         {sent: arrives(15 * s), faults: fault(3*s, 10*s, paused), since: 10 * s, until: 15 * s},
		"soon after maintenance":     {sent: arrives(9*s - 1), faults: maintenance},
		"never":                      {since: shown, until: 20 * s},
		"never, after maintenance":   {faults: maintenance, since: 4 * s, until: 20 * s},
		"never, after another fault": {faults: fault(s, 4*s, history.Impact{})},
		"a kill ends it early":       {sent: mvcc.Watched{End: "EOF"}, faults: fault(7*s, 30*s, killed)},
		"a kill ends it late": {
			sent: mvcc.Watched{End: "EOF"}, faults: fault(19*s, 30*s, killed), since: shown, until: 19 * s,
		},
		"its client canceled it first": {
			sent:   mvcc.Watched{End: "canceled", Batches: []mvcc.Batch{{Revision: 1, After: s}}},
			faults: fault(19*s, 30*s, killed),
		},
	} {
		t.Run(name, func(t *testing.T) {
			tt.sent.Created = 1
			asked := mvcc.Watch{Key: "a", From: 2, NoDelete: true, CancelAfter: 1}
			watch := Call{
				Node: "n1", End: 20 * s, Kind: history.OK, Op: mvcc.Op{Watch: &asked}, Result: mvcc.Result{Watched: &tt.sent},
			}
			r := replay(t.Context(), []Call{put("a", "1", 2, 2*s), watch}, conditions{faults: tt.faults})
			found, _, _ := r.Watches()
			require.Nil(t, found, "%+v", found)
			if tt.until == 0 {
				require.Nil(t, r.Silent)
				return
			}
			require.NotNil(t, r.Silent)
			require.Equal(t, tt.since, r.Silent.Since)
			require.Equal(t, tt.until, r.Silent.Until)
		})
	}
}

func TestRequestsForProgress(t *testing.T) {
	const s = time.Second
	calls := []Call{put("a", "1", 2, s), put("a", "2", 3, 10*s)}
	progress := func(at ...time.Duration) (batches []mvcc.Batch) {
		for _, after := range at {
			batches = append(batches, mvcc.Batch{Revision: 2, After: after})
		}
		return batches
	}
	down := []history.Fault{{Began: 3 * s, Healed: 4 * s, Impact: history.Impact{Down: []string{"n1"}}}}
	for name, c := range map[string]struct {
		asked  mvcc.Watch
		sent   mvcc.Watched
		faults []history.Fault
		since  time.Duration // 0 if the watch is correct
	}{
		"never answered":       {asked: mvcc.Watch{Progress: true}, since: s + time.Millisecond},
		"answered":             {asked: mvcc.Watch{Progress: true}, sent: mvcc.Watched{Batches: progress(4*s, 8*s)}},
		"a gap":                {asked: mvcc.Watch{Progress: true}, sent: mvcc.Watched{Batches: progress(2*s, 7*s, 11*s)}, since: 2 * s},
		"never asked":          {asked: mvcc.Watch{Periodic: true}},
		"a future revision":    {asked: mvcc.Watch{Progress: true, From: 3}},
		"beside another watch": {asked: mvcc.Watch{Progress: true, Beside: 1}},
		"a slow client":        {asked: mvcc.Watch{Progress: true, Slow: true}},
		"a broken connection":  {asked: mvcc.Watch{Progress: true}, sent: mvcc.Watched{End: "EOF"}},
		"a fault":              {asked: mvcc.Watch{Progress: true}, faults: down},
	} {
		t.Run(name, func(t *testing.T) {
			c.asked.Key = "b"
			c.sent.Created = 1
			watch := Call{Node: "n1", End: 12 * s, Kind: history.OK, Op: mvcc.Op{Watch: &c.asked}, Result: mvcc.Result{Watched: &c.sent}}
			r := replay(t.Context(), append(slices.Clone(calls), watch), conditions{faults: c.faults})
			found, _, _ := r.Watches()
			require.Nil(t, found)
			require.Equal(t, c.since > 0, r.Unanswered != nil)
			if c.since > 0 {
				require.Equal(t, c.since, r.Unanswered.Since)
			}
		})
	}
}

// A correct watch is never reported, however many writes are indeterminate: a known write may have been applied to a
// different state than the one that the replay considers most likely.
func TestCorrectWatchesWithIndeterminateWrites(t *testing.T) {
	events := 0
	for seed := range uint64(300) {
		s := simulate(seed, 3, 200, 0.25)
		truth := &listing{}
		for at := int64(firstRevision + 1); at < int64(len(s.past)); at++ {
			truth.Changes = append(truth.Changes, Change{Revision: at, Events: eventsOf(s.past[at-1].All(), s.past[at].All(), at)})
		}
		calls := slices.Clone(s.calls)
		for _, w := range []mvcc.Watch{
			{Key: "k1", From: 2, Prev: true}, {Span: mvcc.Prefix("k"), From: 2, NoDelete: true},
		} {
			calls = append(calls, Call{
				Node: "n1", Begin: s.now, End: s.now + 1, Kind: history.OK, Op: mvcc.Op{Watch: &w},
				Result: mvcc.Result{Watched: sentRightly(truth, &w, 1, int64(len(s.past))-1)},
			})
		}
		r := replayOf(t, calls)
		require.Nil(t, r.Found, "seed %d", seed)
		found, broken, compared := r.Watches()
		require.Nil(t, found, "seed %d: %s: %+v", seed, broken, found)
		events += compared
	}
	require.Greater(t, events, 10_000)
}

// Revision 2 is one of two indeterminate puts, so the previous value of revision 3 is unknown. Its event is not.
func TestEventAfterAnAmbiguousChange(t *testing.T) {
	var calls []Call
	for _, value := range []string{"a", "b"} {
		c := put("k", value, 0, 0)
		c.Kind = history.Info
		calls = append(calls, c)
	}
	calls = append(calls, put("k", "c", 3, 10*time.Second), put("k", "d", 4, 20*time.Second))
	before, asked := replayOf(t, calls), &mvcc.Watch{Key: "k", From: 3}
	require.True(t, before.Changes[1].Unsure)
	for want, change := range map[Guarantee]func(*mvcc.Watched){
		"":        func(*mvcc.Watched) {},
		Resumable: func(sent *mvcc.Watched) { sent.Batches = sent.Batches[1:] },
		Reliable:  func(sent *mvcc.Watched) { sent.Batches[0].Events[0].Value = "phantom" },
	} {
		sent := sentRightly(before, asked, 4, 4)
		change(sent)
		_, broken, _ := replayOf(t, append(slices.Clone(calls), Call{
			Node: "n1", Begin: 30 * time.Second, End: 31 * time.Second, Kind: history.OK,
			Op: mvcc.Op{Watch: asked}, Result: mvcc.Result{Watched: sent},
		})).Watches()
		require.Equal(t, want, broken)
	}
}
