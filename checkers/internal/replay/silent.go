package replay

import (
	"math"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// silence is how long a watch may get no event while its member has one for it. etcd looks for lagging watches ten
// times a second. It sends a backlog in batches, and does not promise to catch up with the writers.
const silence = 5 * time.Second

// silent looks for a change that a watch received late or never, although its member had shown it to others. The watch
// must have broken no guarantee, so that each message begins with the oldest event that it lacked.
func (w *watched) silent() *Finding {
	asked, sent := w.call.Op.Watch, w.call.Result.Watched
	if asked.Slow {
		return nil
	}

	heard := w.call.Begin
	for _, b := range sent.Batches {
		if len(b.Events) == 0 {
			continue
		}
		arrived := w.call.Begin + b.After
		if f := w.late(b.Events[0], heard, arrived); f != nil {
			return f
		}
		heard = max(heard, arrived)
	}

	ignoredEvents := asked.CancelAfter > 0 && len(sent.Batches) >= asked.CancelAfter // the client has canceled it
	e, _, missed := w.missed(math.MaxInt64)
	if !missed || ignoredEvents || sent.Compacted > 0 {
		return nil
	}
	f := w.silentAbout(e, heard, w.call.End, "did not receive")
	if f != nil && sent.End != "" && f.Until == w.call.End { // an error tells the client to resume
		return nil
	}
	return f
}

// late judges the first event of a message. A fault that the history lacks could explain any delay that ends.
func (w *watched) late(e mvcc.Event, heard, arrived time.Duration) *Finding {
	if arrived-heard < silence || w.conditions.excuses.Covers(excuse.OutsideFault, w.call.Node, heard, arrived) {
		return nil
	}
	return w.silentAbout(e, heard, arrived, "had to wait until "+seconds(arrived)+" for")
}

// silentAbout judges a period in which a watch lacked an event and received no other.
func (w *watched) silentAbout(e mvcc.Event, since, until time.Duration, failure string) *Finding {
	shown := w.shownBy(w.call.Node, e.Mod)
	if since = max(since, shown); since > until-silence {
		return nil
	}
	since, until, ok := w.conditions.excuses.Unexplained(w.call.Index, w.call.Node, w.call.Begin, since, until, silence)
	if !ok {
		return nil
	}
	f, _ := w.broke(Reliable, w.change(e.Mod), "%s the event \"%s\"; %s had shown it to others by %s, and the watch "+
		"stayed open without a fault for %s", failure, e, w.call.Node, seconds(shown), seconds(until-since))
	f.Since = since
	f.Until = until
	return f
}

// shownBy returns when a node first answered at or after a revision, or [history.Never].
func (r *Replay) shownBy(node string, revision int64) time.Duration {
	if r.shown == nil {
		r.shown = make(map[string][]time.Duration)
		for _, c := range r.calls {
			if !c.ordered() {
				continue
			}
			times := r.shown[c.Node]
			for int64(len(times)) <= c.Revision {
				times = append(times, history.Never)
			}
			times[c.Revision] = min(times[c.Revision], c.End)
			r.shown[c.Node] = times
		}
		for _, times := range r.shown {
			suffixMinima(times)
		}
	}
	if times := r.shown[node]; revision < int64(len(times)) {
		return times[revision]
	}
	return history.Never
}
