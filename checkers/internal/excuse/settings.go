package excuse

import (
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// The rules in this file follow from how the target and the run were set up.

func noSync(l *Ledger) []Window {
	return wholeRunIf(len(l.notes.Taps) > 0 && l.notes.Taps[0].What.NoSync)
}

// tombstoneLife is the minimum lifetime of a tombstone: Consul keeps it for 15 minutes, on a clock that a fault can
// speed up tenfold.
const tombstoneLife = 90 * time.Second

// TombstonesGone decides [OldTombstone] for a call on a tree of some age, and counts it.
func (l *Ledger) TombstonesGone(call int, age time.Duration) bool {
	return l.countIf(age > l.notes.Test.Real(tombstoneLife), OldTombstone, call)
}

// unprepared is the number of revisions after a watch's creation in which previous values may be missing. The race
// lasts microseconds, but longer on a busy machine.
const unprepared = 100

// WatchStarting decides [WatchStart] for an event of a watch that was created at some revision, and counts the watch.
func (l *Ledger) WatchStarting(watch int, created, event int64) bool {
	return l.countIf(event <= created+unprepared, WatchStart, watch)
}

// MayCompactItself decides [AutoCompaction]. In etcd it is off unless a flag, a configuration file or the environment
// turns it on. A history without a description is assumed to list every compaction.
func MayCompactItself(t *history.Test) (may, does bool) {
	if t == nil {
		return false, false
	}
	does = strings.Contains(t.Options["target-flag"], "auto-compaction-retention")
	return does || !PlainEtcd(t), does
}

// PlainEtcd reports whether a run is of an etcd that only the recorded flags configure. The target records settings
// from the environment as a caveat.
func PlainEtcd(t *history.Test) bool {
	flags, recorded := t.Options["target-flag"]
	target, _, _ := strings.Cut(t.Target, "@")
	return recorded && target == "etcd" && t.Caveat == "" && !strings.Contains(flags, "config-file") &&
		t.Options["program"]+t.Options["image"]+t.Options["server-config"] == ""
}

// FewIdleFaults decides [IdleFault]. Of a run's faults, acted had an effect and idle reported that they had none. The
// user had named the family of requested idle ones.
func FewIdleFaults(acted, idle, requested int) bool {
	return acted >= max(3, 2*idle) && requested <= max(1, (acted+idle)/10)
}

// IsRare decides [RareOperation] for an operation with some of a run's calls.
func IsRare(calls, all int, firstWorkload bool) bool { return !firstWorkload || 100*calls < all }

// FewUnread decides [UnreadWrite] for some of the acknowledged writes.
func FewUnread(unread, all int) bool { return 2*unread <= all }
