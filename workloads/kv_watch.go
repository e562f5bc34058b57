package workloads

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/internal/kvgen"
)

// watch resumes this client's last watch, or starts one at the current, a past or a future revision.
func (d kvGenerator) watch() workload.Call {
	w := d.WatchOf(d.span())
	if d.IntN(2) == 0 {
		w.Span = kvgen.All()
	}
	switch d.IntN(8) {
	case 0:
		w.NoPut = true
	case 1:
		w.NoDelete = true
	case 2: // like a watch of keys that seldom change, it learns of new revisions only by asking
		w = mvcc.Watch{Span: w.Span, NoPut: true, NoDelete: true, Progress: true, OnRequest: true}
	}
	resume, newest := d.resume(), d.newest.Load()
	switch how := d.IntN(6); {
	case resume > 0 && d.IntN(2) == 0:
		w.From = resume
	case newest == 0 || how == 0: // now
	case how < 3: // near or far in the future; lagging members take longer to get there
		w.From = newest + int64(between(d.Rand, 2, 20_000))
	case how == 3: // at the newest revision seen, which may be the oldest that a compaction has left
		w.From = newest
	case how < 5: // just after the newest revision seen, perhaps at another member
		w.From = newest + 1
	default: // in the past
		w.From = max(1, newest+1-int64(d.IntN(300)))
	}
	// Many watches are short, so that they start at all times. Some outlast most faults, and a few last for minutes,
	// like those of Kubernetes.
	if d.IntN(10) == 0 {
		return d.lasting(w, 20, 300)
	}
	if w.NoPut && w.NoDelete { // only a long silence shows anything
		return d.lasting(w, 6, 20)
	}
	return d.lasting(w, 0.2, 20)
}

// lasting returns a watch call with a random duration between least and most seconds.
func (d kvGenerator) lasting(w mvcc.Watch, least, most float64) workload.Call {
	return d.watchFor(w, time.Duration(between(d.Rand, least, most)*float64(time.Second)))
}

func (d kvGenerator) watchFor(w mvcc.Watch, timeout time.Duration) workload.Call {
	if d.nearRewrite {
		kvgen.SpareRewrittenKey(&w)
	}
	call := callOf(mvcc.Op{Watch: &w})
	call.Timeout, call.Lasting = timeout, true
	return call
}

// resume returns the revision at which this client's last watch would continue, or 0.
func (d kvGenerator) resume() int64 {
	if d.last == nil || d.last.Call.F != watch {
		return 0
	}
	var r mvcc.Result
	if json.Unmarshal(d.last.Answer.Value, &r) != nil || r.Watched == nil {
		return 0
	}
	if r.Watched.Compacted > 0 {
		return r.Watched.Compacted
	}
	for _, b := range slices.Backward(r.Watched.Batches) {
		switch n := len(b.Events); {
		case b.Fragment:
		case n > 0: // the message's revision may be ahead of the events that fit into it
			return b.Events[n-1].Mod + 1
		default:
			return b.Revision + 1
		}
	}
	return 0
}
