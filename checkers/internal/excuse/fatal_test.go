package excuse

import (
	"testing"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/crash"
	"github.com/sunder-dev/sunder/harness/history"
)

// gaveUp reports whether a rule excuses a panic of n1 at some time.
func gaveUp(r *Rule, at time.Duration, line string, events ...event) bool {
	l := run(append(events, alarmed(at, line))...)
	return l.GaveUp(crash.All(l.notes)[0]) && l.Take()[r.Name] == 1
}

// onPurpose reports whether the last exit of n1 is excused.
func onPurpose(events ...event) bool {
	l := run(events...)
	for i := range l.notes.Exits {
		l.notes.Exits[i].Index = 1 + i // after any alarm
	}
	return l.ExitedOnPurpose(l.notes.Exits[len(l.notes.Exits)-1])
}

func crashBoundaries(*testing.T) map[*Rule][]boundary {
	const (
		eio       = "panic: write wal: input/output error"
		enospc    = "panic: write wal: no space left on device"
		injected  = "panic: failed to commit tx: injected by sunder at beforeWriteMetaError"
		invariant = "panic: entry 112 conflict with committed entry"
		nilError  = "panic: runtime error: nil pointer dereference, after an input/output error"
		noLog     = "panic: tocommit(214) is out of range [lastIndex(0)]"
	)
	says := func(at time.Duration, inside, outside string, events ...event) boundary {
		return func(r *Rule) (bool, bool) { return gaveUp(r, at, inside, events...), gaveUp(r, at, outside, events...) }
	}
	comes := func(line string, inside, outside time.Duration, events ...event) boundary {
		return func(r *Rule) (bool, bool) {
			return gaveUp(r, inside, line, events...), gaveUp(r, outside, line, events...)
		}
	}
	follows := func(line string, inside, outside event) boundary {
		return func(r *Rule) (bool, bool) { return gaveUp(r, 11*s, line, inside), gaveUp(r, 11*s, line, outside) }
	}
	signal := func(name string) event {
		return func(l *Ledger) {
			l.notes.Backtraces = map[int]history.Backtrace{0: {Detail: "[signal " + name + ": oh]"}}
		}
	}
	causes := func(at time.Duration) bool {
		_, ok := run(alarmed(0, invariant)).CauseOf(history.Observed[history.Exit]{Index: 1, Node: "n1", At: at})
		return ok
	}
	n2 := []string{"n2"}
	return map[*Rule][]boundary{
		FailedDisk: {
			comes(eio, 10*s, 10*s-1, diskError), comes(eio, 12*s, 12*s+1, diskError), follows(eio, diskError, slowDisk),
			follows(eio, diskError, fault(history.Impact{Down: n2, Disk: n2})),
			says(11*s, eio, invariant, diskError), says(11*s, eio, nilError, diskError),
			says(11*s, eio, enospc, diskError), says(11*s, enospc, eio, fullDisk),
			follows(injected, diskError, fullDisk),
			decides(
				gaveUp(FailedDisk, 11*s, "fatal error: fault", diskError, signal("SIGBUS")),
				gaveUp(FailedDisk, 11*s, "fatal error: fault", diskError, signal("SIGSEGV"))),
		},
		fatalError: {
			comes(eio, 10*s, 10*s-1, oneError), comes(eio, 30*s, 30*s+1, oneError, exited(30*s)),
			comes(eio, 13*s+margin, 13*s+margin+1, oneError, faultAt(13*s, 14*s, killed)), follows(enospc, oneFull, slowDisk),
			follows(eio, oneError, fault(history.Impact{Disk: n2, Erring: n2})),
			says(11*s, eio, invariant, oneError), says(11*s, eio, nilError, oneError), says(11*s, eio, enospc, oneError),
			follows(injected, oneError, oneFull),
			decides(onPurpose(oneError, exited(11*s, injected)), onPurpose(exited(11*s, injected))),
			decides(onPurpose(oneError, exited(30*s, "EIO")), onPurpose(oneError, exited(11*s, "fatal"))),
			decides(onPurpose(oneError, exited(30*s, "EIO")), onPurpose(oneError, exited(20*s), exited(30*s, "EIO"))),
			decides(onPurpose(oneError, alarmed(11*s, eio), exited(11*s)), onPurpose(oneError, alarmed(11*s, invariant), exited(11*s, "EIO"))),
		},
		InheritedID: {
			begins(11*s, erase, replace, named("old", s)), ends(13*s-1, erase, replace, named("old", s), named("new", 13*s)),
			ends(14*s, erase, replace, named("old", s), rejoined),
			decides(covers(InheritedID, "n1", 12*s, erase, replace, named("old", s)), covers(InheritedID, "n1", 12*s, erase, replace)),
			decides(covers(InheritedID, "n1", 12*s, erase, replace, named("old", s)), covers(InheritedID, "n1", 12*s, erase, named("old", s))),
			says(12*s, noLog, invariant, erase, replace, named("old", s)),
		},
		earlyJoin: {
			ends(10*s, exitedEarly), onlyItsNode(exitedEarly), needs(exitedEarly, exited(10*s)),
			says(9*s, invariant, nilError, exitedEarly),
		},
		KnownBug: {
			decides(history.Match{Bug: upstream}.Passes(), history.Match{Bug: &history.KnownBug{Ref: "db#1"}}.Passes()),
			decides(history.Match{Bug: upstream}.Passes(), history.Match{Bug: upstream, Excess: "too often"}.Passes()),
		},
		ToleratedPanic: {decides(causes(3*s), causes(3*s+1))},
	}
}
