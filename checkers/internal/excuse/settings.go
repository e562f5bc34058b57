package excuse

import (
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// The rules in this file follow from how the target and the run were set up.

func noSync(l *Ledger) []Window {
	return wholeRunIf(len(l.notes.Taps) > 0 && l.notes.Taps[0].What.NoSync)
}

func unknownVoters(l *Ledger) []Window {
	taps := l.notes.Taps
	return wholeRunIf(l.notes.Test == nil || l.notes.Test.Has(history.ChangesVoters) ||
		len(taps) > 0 && taps[0].What.Off == "" && !taps[0].What.AllVote)
}

// TapMissed decides [TapLoss] for the message with some index, and counts it.
func (l *Ledger) TapMissed(message int) bool {
	return l.countIf(slices.ContainsFunc(l.notes.Taps, func(t history.Said[history.Tap]) bool {
		return t.What.Lost != "" && t.Index < message
	}), TapLoss, message)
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

// earlyJoins needs no test of the alarms: the launch starts no member again that has logged another kind.
func earlyJoins(l *Ledger) (all []Window) {
	for _, e := range l.notes.EarlyExits {
		all = append(all, Window{Node: e.Node, To: e.At})
	}
	return all
}

// exitDelay is how long after a panic its exit may be recorded, which happens once the node's last lines are read.
const exitDelay = 3 * time.Second

// ExitFollows decides [ToleratedPanic] for an exit and the alarm of a tolerated bug.
func ExitFollows(alarm history.Said[history.Alarm], exit history.Said[history.Exit]) bool {
	return alarm.Node == exit.Node && alarm.At <= exit.At && exit.At <= alarm.At+exitDelay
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

// Tolerates decides [KnownBug]. With failOnUpstream, only findings that the user accepted are tolerated.
func Tolerates(bug *history.KnownBug, failOnUpstream bool) bool {
	return bug != nil && bug.Tolerated && (!failOnUpstream || bug.Ref == "")
}
