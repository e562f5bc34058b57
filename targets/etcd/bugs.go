package etcd

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/target"
)

// The modules that contain the planted bugs, as of etcd 3.6.
const (
	serverModule = "go.etcd.io/etcd/server/v3"
	raftModule   = "go.etcd.io/raft/v3"
)

// Reproduction commands that several bugs of watches share.
const (
	// manyWatches opens enough watches that some start in the past and stay open for long. It has no faults, because a
	// fault excuses a silent watch.
	manyWatches = "--workload kv --nodes 3 --clients 90 --nemesis none --time-limit 20s"
	// manySnapshots makes members with open watches install snapshots. The partitions are short, because a compaction
	// during one ends those watches. A short partition needs a snapshot only if few messages can be in flight. And by
	// default, a leader that has sent a snapshot keeps its log for 30 s, so it would send only one in a run.
	manySnapshots = "--workload kv --nodes 3 --clients 60 --limits maxInflightMsgs=4,releaseDelayAfterSnapshot=100 " +
		"--target-flag snapshot-count=20,snapshot-catchup-entries=1 --nemesis partition:isolate@one=400ms/400ms"
)

// plantedBugs returns the bugs that can be planted in etcd. Each is modelled on a past etcd bug or a known pitfall of
// Raft. A default run should find each, unless its ReproduceWith names the workload that it needs, or it is marked
// NotByDefault.
//
// Each edit calls sunderSwitch only where the correct code would do something else, because the call also reports that
// the bug was triggered. Do not tune checkers, scenarios or settings on a bug that is HeldOut.
func plantedBugs() []target.Bug {
	return slices.Concat(raftBugs(), serverBugs(), storeBugs(), watchBugs())
}
