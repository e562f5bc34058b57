package robustness

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// watch is a record of watch.json.
type watch struct {
	Request struct {
		Key                                        string
		Revision                                   int64
		WithPrefix, WithProgressNotify, WithPrevKV bool
	}
	Responses []message
}

type message struct {
	Events           []event
	IsProgressNotify bool
	Revision         int64
	Time             time.Duration
	Error            string
}

type event struct {
	Type, Key string
	Value     value
	Revision  int64
	IsCreate  bool
	PrevValue *keyValue // without its key
}

func (w watch) validate() error {
	for _, m := range w.Responses {
		for _, e := range m.Events {
			if e.Type != typePut && e.Type != typeDelete {
				return fmt.Errorf("an event has the unknown type %.40q", e.Type)
			}
		}
	}
	return nil
}

// marksCreations reports whether an event has IsCreate, which older reports lack.
func (w watch) marksCreations() bool {
	return slices.ContainsFunc(w.Responses, func(m message) bool {
		return slices.ContainsFunc(m.Events, func(e event) bool { return e.IsCreate })
	})
}

// firstChange is the revision of a store's first change.
const firstChange = 2

// call converts a watch. A report does not say when it was opened or closed, so it lasts from its first message to its
// last. If creations is set, a put without IsCreate claims that its key existed.
func (w watch) call(creations bool) call {
	q := w.Request
	asked := &mvcc.Watch{Key: q.Key, From: q.Revision, Prev: q.WithPrevKV, Progress: q.WithProgressNotify}
	if q.WithPrefix {
		asked.Span = mvcc.Span{Key: cmp.Or(q.Key, lowestKey), End: mvcc.Prefix(q.Key).End}
	}
	got := &mvcc.Watched{End: "the recording ended"}
	c := call{f: "watch", kind: history.OK, op: mvcc.Op{Watch: asked}, result: mvcc.Result{Watched: got}}
	created := map[string]int64{} // by key: its create revision according to this watch, or 0 after its deletion
	seesAll := q.Revision > 0 && q.Revision <= firstChange
	for i, m := range w.Responses {
		if i == 0 {
			c.begin = m.Time
		}
		c.end, got.End = max(c.end, m.Time), cmp.Or(m.Error, got.End)
		if len(m.Events) == 0 && !m.IsProgressNotify {
			continue
		}
		got.Created = cmp.Or(got.Created, m.Revision) // an upper bound
		batch := mvcc.Batch{Revision: m.Revision, After: m.Time - c.begin}
		for _, e := range m.Events {
			one := e.model()
			switch revision, seen := created[e.Key]; {
			case one.Deleted || e.IsCreate:
				created[e.Key] = one.Create
			case creations && (seen || seesAll):
				one.Create = revision
			}
			batch.Events = append(batch.Events, one)
		}
		got.Batches = append(got.Batches, batch)
	}
	return c
}

func (e event) model() mvcc.Event {
	one := mvcc.Event{KV: keyValue{Key: e.Key, Value: e.Value, ModRevision: e.Revision}.model()}
	if e.Type == typeDelete {
		one = mvcc.Event{Key: e.Key, Mod: e.Revision, Deleted: true}
	} else if e.IsCreate {
		one.Create = e.Revision
	}
	if e.PrevValue != nil {
		one.Prev = new(e.PrevValue.model())
		one.Prev.Key = e.Key
	}
	return one
}
