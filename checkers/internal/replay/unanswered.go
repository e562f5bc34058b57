package replay

import (
	"cmp"
	"time"
)

// unanswered looks for a time in which a watch got no message at all, although its client kept asking for progress.
//
// etcd answers such a request if the store has reached the start revisions of all watches on the stream, and none of
// them lags. So only a watch that has its stream to itself is judged, from when its member has shown its first
// revision. As in [watched.silent], faults of that member excuse a part of the time.
func (w *watched) unanswered() *Finding {
	asked, sent := w.call.Op.Watch, w.call.Result.Watched
	if !asked.Progress || asked.Slow || asked.Beside > 0 || w.call.End-w.call.Begin < silence {
		return nil
	}
	since, until, ok := w.firstSilence(w.shownBy(w.call.Node, cmp.Or(asked.From, sent.Created+1)))
	if !ok {
		return nil
	}
	since, until, ok = w.conditions.excuses.Unexplained(w.call.Index, w.call.Node, w.call.Begin, since, until, silence)
	if !ok {
		return nil
	}
	w.at = 0
	f, _ := w.broke(Bookmarkable, nil, "kept asking for progress, and got no message for %s from %s on, although "+
		"%s had reached its start revision and had no fault", seconds(until-since), seconds(since), w.call.Node)
	f.Since, f.Until = since, until
	return f
}

// firstSilence returns the first period of at least [silence], after a given time, in which a watch got no message.
func (w *watched) firstSilence(after time.Duration) (since, until time.Duration, ok bool) {
	sent := w.call.Result.Watched
	since = max(after, w.call.Begin)
	for _, b := range sent.Batches {
		if b.After == 0 { // its time was not recorded
			return 0, 0, false
		}
		until = w.call.Begin + b.After
		if since <= until-silence {
			return since, until, true
		}
		since = max(since, until)
	}
	open := sent.End == "" && sent.Compacted == 0 // otherwise it is unknown when the member ended it
	return since, w.call.End, open && since <= w.call.End-silence
}
