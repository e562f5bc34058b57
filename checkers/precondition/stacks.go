package precondition

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// This file has the preconditions that rest on what the nodes were doing during an outage: their stack dumps, and the
// warnings that they repeated.

const (
	raftPackage  = "github.com/hashicorp/raft."
	consulServer = "github.com/hashicorp/consul/agent/consul.(*Server)."
)

// BlockedPipeline requires that the leader's stack dump shows a pipeline of appends whose answers have no reader.
var BlockedPipeline = declareHang(hasBlockedPipeline, excuse.Rule{
	Name: "blocked-pipeline",
	Event: "the leader's stack dump shows that it waits to append to a pipeline of its current term, " +
		"and that such a pipeline has lost its reader",
	Anomaly: "a member does not catch up (variant blocked-pipeline)",
	Why:     "hashicorp/raft stops reading a follower's answers after a refusal, and then blocks on a later append.",
})

// RepeatedTransfers requires that the leader's stack dump shows a transfer that is blocked behind an earlier one.
var RepeatedTransfers = declareHang(hasBlockedTransfer, excuse.Rule{
	Name:    "repeated-transfers",
	Event:   "the leader's stack dump shows a transfer of the leadership that is blocked on a channel",
	Anomaly: "an outage (variant after-repeated-transfers)",
	Why:     "In hashicorp/raft, a second transfer can stay in progress for ever, and the leader then refuses writes.",
})

// FullNotifications requires that a stack dump shows Raft and Consul's leader loop waiting for each other.
var FullNotifications = declareHang(hasFullNotifications, excuse.Rule{
	Name: "full-notifications",
	Event: "a stack dump shows that Raft's main goroutine waits to announce a change of leader, " +
		"while Consul waits for it to transfer the leadership",
	Anomaly: "an outage",
	Why:     "Consul reads no further announcement until its leader loop has ended.",
})

// SealedSegment requires that a node keeps failing to append to a sealed segment of its log.
var SealedSegment = declareHang(hasSealedSegment, excuse.Rule{
	Name:    "sealed-segment",
	Event:   "after the last heal, a node logs more than once that it cannot store entries, because a segment is sealed",
	Anomaly: "an outage",
	Why:     "hashicorp/raft-wal never begins a new segment if it crashed just after it had sealed the last one.",
})

// SnapshotLoop requires that a node installs one snapshot again and again, because of its own entries beyond it.
var SnapshotLoop = declareHang(hasSnapshotLoop, excuse.Rule{
	Name: "snapshot-loop",
	Event: "a node installs the same snapshot three times, and logs that it refuses the next entries, " +
		"because its own log reaches the snapshot's index",
	Anomaly: "an outage",
	Why:     "hashicorp/raft looks for the term of the snapshot's last entry in its old log, and not in the snapshot.",
})

// UnansweredSnapshot requires that the leader still waits for the answer to a snapshot that the node has installed.
var UnansweredSnapshot = excuse.DeclarePrecondition(unansweredSnapshots, excuse.Rule{
	Name:     "unanswered-snapshot",
	Checkers: []string{"recovery", "wire"},
	Event:    "a stack dump shows that the leader awaits the answer to its last snapshot, which a node has installed",
	Anomaly:  "a member hangs, or gets no entries",
	Node:     "that node",
	Period:   "until the dump",
	Why:      "etcd waits for that answer without a timeout, and sends no entries meanwhile.",
})

type hang = history.Observed[history.Hang]

// declareHang adds a precondition that holds for any outage before a dump that shows its cause.
func declareHang(shows func(*excuse.Ledger, hang) bool, r excuse.Rule) history.Precondition {
	r.Checkers = []string{"recovery"}
	r.Node = "any"
	r.Period = "until the dump"
	return excuse.DeclarePrecondition(func(l *excuse.Ledger) (all []excuse.Window) {
		for _, h := range l.Notes().Hangs {
			if shows(l, h) {
				all = append(all, excuse.Window{To: h.At})
			}
		}
		return all
	}, r)
}

func hasBlockedPipeline(l *excuse.Ledger, h hang) bool {
	// A leader runs one replicate for each follower. A blocked one outlives its term, together with its pipeline, and
	// then explains nothing.
	followers := len(l.Notes().MembersAt(h.At)) - 1
	leaked := max(0, goroutinesIn(h.What, raftPackage+"(*Raft).replicate")-followers)

	senders := goroutinesIn(h.What, raftPackage+"(*netPipeline).AppendEntries") - leaked
	pipelines := goroutinesIn(h.What, raftPackage+"(*netPipeline).decodeResponses") - leaked
	readers := goroutinesIn(h.What, raftPackage+"(*Raft).pipelineDecode")
	return h.Node == l.LeaderAt(h.At) && senders > 0 && pipelines > readers
}

func hasBlockedTransfer(l *excuse.Ledger, h hang) bool {
	return h.Node == l.LeaderAt(h.At) && slices.ContainsFunc(h.What.Stacks, func(s history.Stack) bool {
		return s.Blocked && s.Frames[0].Func == raftPackage+"(*Raft).leadershipTransfer"
	})
}

func hasFullNotifications(_ *excuse.Ledger, h hang) bool {
	// runLeader and its deferred function wait for nothing but that channel.
	announces := slices.ContainsFunc(h.What.Stacks, func(s history.Stack) bool {
		return strings.TrimSuffix(s.Frames[0].Func, ".func1") == raftPackage+"(*Raft).runLeader" && s.State == "select"
	})
	return announces && goroutinesIn(h.What, consulServer+"leadershipTransfer") > 0
}

func hasSealedSegment(_ *excuse.Ledger, h hang) bool {
	return slices.ContainsFunc(h.What.Warnings, func(w history.RepeatedLine) bool {
		return w.Count > 1 && strings.Contains(w.Line, "segment is sealed")
	})
}

// lastIndex finds the end of a node's log in a warning, both in text and in JSON.
var lastIndex = regexp.MustCompile(`failed to get previous log.*last-index\D{1,3}(\d+)`)

func hasSnapshotLoop(l *excuse.Ledger, h hang) bool {
	const often = 3
	var first history.Message // the first copy of the last snapshot that the node was sent
	for _, m := range l.Notes().Messages {
		if m.What.Type == history.MessageSnapshot && m.What.To == h.Node && m.What.Index != first.Index {
			first = m.What
		}
	}

	refuses := slices.ContainsFunc(h.What.Warnings, func(w history.RepeatedLine) bool {
		var end uint64
		if m := lastIndex.FindStringSubmatch(w.Line); m != nil {
			end, _ = strconv.ParseUint(m[1], 10, 64) // a number that is too large gives the largest
		}
		return w.Count >= often && (end >= first.Index || strings.Contains(w.Line, "previous log term mis-match"))
	})
	return refuses && installedSince(l, first) >= often
}

func unansweredSnapshots(l *excuse.Ledger) (all []excuse.Window) {
	const post = "/rafthttp.(*snapshotSender).post"
	for _, h := range l.Notes().Hangs {
		waits := slices.ContainsFunc(h.What.Stacks, func(s history.Stack) bool {
			return strings.HasSuffix(s.Frames[0].Func, post)
		})
		var last history.Message
		for _, m := range l.Notes().Messages {
			if m.What.Type == history.MessageSnapshot && m.Node == h.Node && m.At < h.At {
				last = m.What
			}
		}
		if waits && installedSince(l, last) > 0 {
			all = append(all, excuse.Window{Node: last.To, To: h.At})
		}
	}
	return all
}

// installedSince counts the snapshots that the receiver of one has installed since that was sent.
func installedSince(l *excuse.Ledger, snapshot history.Message) (n int) {
	for _, t := range l.Notes().LoggedSteps {
		if t.Node == snapshot.To && t.What.What == history.StepInstalledSnapshot && t.At >= snapshot.Sent {
			n++
		}
	}
	return n
}

// goroutinesIn counts the goroutines of a dump that are inside a function.
func goroutinesIn(hang history.Hang, function string) (count int) {
	for _, stack := range hang.Stacks {
		if slices.ContainsFunc(stack.Frames, func(f history.Frame) bool { return f.Func == function }) {
			count += stack.Count
		}
	}
	return count
}
