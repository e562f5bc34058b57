package excuse

import (
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// The rules in this file follow from how the target and the run were set up.

func noSync(l *Ledger) []Window {
	return wholeRunIf(len(l.notes.Taps) > 0 && l.notes.Taps[0].What.NoSync)
}

// A tombstone is kept for tombstoneLife on the leader's clock, which a fault can speed up by maxClockRate.
const (
	tombstoneLife = 15 * time.Minute
	maxClockRate  = 10
)

// TombstonesGone decides [OldTombstone] for a call that ended at some time after its tree was created, and counts it.
func (l *Ledger) TombstonesGone(call int, created, ended time.Duration) bool {
	life := l.notes.Test.Real(tombstoneLife)
	if l.Covers(ClockFault, AnyNode, created, ended) || l.Covers(OutsideFault, AnyNode, created, ended) {
		life /= maxClockRate
	}
	return l.countIf(ended-created > life, OldTombstone, call)
}

// unprepared is the number of revisions after a watch's creation in which previous values may be missing. The race
// lasts microseconds, but longer on a busy machine.
const unprepared = 100

// WatchStarting decides [watchStart] for an event of a watch that was created at some revision, and counts the watch.
func (l *Ledger) WatchStarting(watch int, created, event int64) bool {
	return l.countIf(event <= created+unprepared, watchStart, watch)
}

// MayCompactItself decides [AutoCompaction]. A history without a description is assumed to list every compaction.
func MayCompactItself(t *history.Test) (may, does bool) {
	does = t.Has(history.AutoCompaction)
	return does || UnknownSettings(t), does
}

// UnknownSettings reports whether the servers may have settings that the traits of a run do not reflect. A target
// knows nothing of those that a program or an image brings with it, and only the command line records that.
func UnknownSettings(t *history.Test) bool {
	if t == nil {
		return false
	}
	ownBuild := len(t.Options) > 0 && t.Options["program"] == "" && t.Options["image"] == ""
	return !t.Has(history.KnownSettings) || !ownBuild || t.Attached
}

// FewIdleFaults decides [IdleFault]. Of a run's faults, acted had an effect and idle reported that they had none. The
// user had named the family of requested idle ones.
func FewIdleFaults(acted, idle, requested int) bool {
	return acted >= max(3, 2*idle) && requested <= max(1, (acted+idle)/10)
}

// EnoughRounds decides [IdleRound] for a step that acted in some of its rounds.
func EnoughRounds(acted, rounds int) bool { return 4*acted >= rounds }

// IsRare decides [RareOperation] for an operation with some of a run's calls.
func IsRare(calls, all int, firstWorkload bool) bool { return !firstWorkload || 100*calls < all }

// FewUnread decides [UnreadWrite] for some of the acknowledged writes.
func FewUnread(unread, all int) bool { return 2*unread <= all }
