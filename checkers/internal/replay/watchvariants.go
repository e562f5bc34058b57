package replay

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// The variants of findings about watches that have the symptom of a known bug. Any other finding has the name of its
// guarantee. They are part of signatures, and must not change.
const (
	progressAhead    = "progress-ahead-of-events"  // etcd#15220
	eventOvertaken   = "event-after-progress"      // etcd#15220
	eventsGoBack     = "events-go-back"            // etcd#15271
	eventsCompacted  = "events-lost-to-compaction" // etcd#17529
	deleteCompacted  = "delete-lost-to-compaction" // etcd#18089
	deleteAtStart    = "delete-lost-at-start"      // etcd#18089 and etcd#19179
	eventBeforeStart = "event-before-start"        // etcd#20221
	eventAfterCancel = "event-after-cancel"
)

// as sets the variant of the watch's next finding.
func (w *watched) as(variant string) *watched {
	w.variant = variant
	return w
}

// gap returns the variant for a watch that missed events in the revisions [from, before), or "" if no compaction can be
// the cause.
func (w *watched) gap(from, before int64) string {
	var lost mvcc.Events
	for at := from; at < min(before, int64(len(w.changes))+firstRevision+1); at++ {
		c := w.change(at)
		for _, e := range c.Events {
			if wants(w.call.Op.Watch, e) && (at != w.last || !w.seen[e.Key]) {
				lost = append(lost, e)
			}
		}
	}
	by := w.call.End
	if w.at > 0 {
		by = w.at
	}
	newest := lost[len(lost)-1].Mod
	deletesAtMark := !slices.ContainsFunc(lost, func(e mvcc.Event) bool { return !e.Deleted || e.Mod != newest }) &&
		slices.ContainsFunc(w.calls, func(c call) bool {
			return c.Op.Compact == newest && c.Kind != history.Fail && c.Begin <= by
		})
	switch mark := w.marks.by(by); {
	case deletesAtMark && newest == w.call.Op.Watch.From:
		return deleteAtStart
	case deletesAtMark:
		return deleteCompacted
	case newest <= mark && lost[0].Mod < mark:
		return eventsCompacted
	}
	return ""
}

// partial returns the variant for a watch that was sent only a part of its last revision.
func (w *watched) partial() string {
	if variant := w.gap(w.last, w.last+1); variant != eventsCompacted {
		return variant
	}
	return ""
}

// overtaken returns the variant for a progress notification that skipped an event. If the event follows, the
// notification was early. If only later events follow, the event was lost.
func (w *watched) overtaken(missed mvcc.Event, progress int64) string {
	for _, b := range w.later {
		if len(b.Events) == 0 {
			continue
		}
		if b.Events[0].Mod <= missed.Mod {
			return progressAhead
		}
		return w.gap(missed.Mod, min(b.Events[0].Mod, progress+1))
	}
	if variant := w.gap(missed.Mod, progress+1); variant == deleteAtStart || variant == deleteCompacted {
		return variant
	}
	return progressAhead
}
