package excuse

import (
	"testing"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

func crashBoundaries(t *testing.T) map[*Rule][]boundary {
	exit := func(node string, at time.Duration) history.Said[history.Exit] {
		return history.Said[history.Exit]{Node: node, At: at}
	}
	return map[*Rule][]boundary{
		FailedDisk: {begins(10*s, diskError), ends(12*s, diskError), onlyItsNode(diskError), needs(diskError, slowDisk)},
		FatalError: {
			begins(10*s, oneError), ends(17*s, oneError), onlyItsNode(oneError), needs(oneFull, slowDisk),
			ends(11*s, oneError, exited(11*s)), ends(13*s+margin, oneError, faultAt(13*s, 14*s, killed)),
			begins(30*s, oneError, alarmed(30*s, "panic: write wal: input/output error")),
			ends(30*s+exitDelay, oneError, alarmed(30*s, "panic: no space left on device")),
			decides(covers(FatalError, "n1", 30*s, oneError, exited(30*s, "EIO")), covers(FatalError, "n1", 30*s, oneError, exited(30*s, "fatal"))),
			decides(covers(FatalError, "n1", 30*s, oneError, exited(30*s, "EIO")), covers(FatalError, "n1", 30*s, oneError, exited(20*s), exited(30*s, "EIO"))),
		},
		InheritedID: {
			begins(11*s, erase, replace, named("old", s)), ends(13*s-1, erase, replace, named("old", s), named("new", 13*s)),
			ends(14*s, erase, replace, named("old", s), rejoined),
			decides(covers(InheritedID, "n1", 12*s, erase, replace, named("old", s)), covers(InheritedID, "n1", 12*s, erase, replace)),
			decides(covers(InheritedID, "n1", 12*s, erase, replace, named("old", s)), covers(InheritedID, "n1", 12*s, erase, named("old", s))),
		},
		EarlyJoin: {ends(10*s, exitedEarly), onlyItsNode(exitedEarly), needs(exitedEarly, exited(10*s))},
		KnownBug: {
			decides(Tolerates(upstream, false), Tolerates(&history.KnownBug{Ref: "db#1"}, false)),
			decides(Tolerates(&history.KnownBug{Tolerated: true}, true), Tolerates(upstream, true)),
		},
		ToleratedPanic: {
			decides(ExitFollows(alarm, exit("n1", 3*s)), ExitFollows(alarm, exit("n1", 3*s+1))),
			decides(ExitFollows(alarm, exit("n1", 0)), ExitFollows(alarm, exit("n2", 0))),
		},
	}
}
