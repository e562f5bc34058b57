package excuse

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// hangs is a stack dump at 12 s.
func hangs(node string, hang history.Hang) event {
	return func(l *Ledger) { observed(&l.notes.Hangs, node, 12*s, hang) }
}

func warns(node string, count int, line string) event {
	return hangs(node, history.Hang{Warnings: []history.RepeatedLine{{Count: count, Line: line}}})
}

func waitingIn(node string, blocked bool, functions ...string) event {
	var hang history.Hang
	for _, function := range functions {
		hang.Stacks = append(hang.Stacks,
			history.Stack{Count: 1, State: "select", Blocked: blocked, Frames: []history.Frame{{Func: function}}})
	}
	return hangs(node, hang)
}

// outageBoundaries has the preconditions of outages. Each lookalike is the same outage with another cause.
func outageBoundaries() map[*Rule][]boundary {
	const (
		raft       = "github.com/hashicorp/raft.(*Raft)."
		server     = "github.com/hashicorp/consul/agent/consul.(*Server)."
		post       = "go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp.(*snapshotSender).post"
		sealed     = `failed to append to logs: error="segment is sealed"`
		mismatch   = "previous log term mis-match: ours=2 remote=4"
		longLog    = `failed to get previous log","error":"log not found","last-index":243,"previous-index":8}`
		shorterLog = "failed to get previous log: previous-index=8 last-index=7"
	)
	transfer := waitingIn("n2", true, raft+"leadershipTransfer")
	deadlock := waitingIn("n1", false, raft+"runLeader.func1", server+"leadershipTransfer")
	installs := func(times ...time.Duration) event { return logs(history.StepInstalledSnapshot, times...) }
	loop := []event{sentSnapshot(8, s), installs(2*s, 3*s, 4*s)}
	failsBarrier := logs(history.StepBarrierFailed, 5*s)
	refuses := func(times ...time.Duration) event { return logs(history.StepRefusedPreVote, times...) }
	reports := func(role string) event {
		return func(l *Ledger) { observed(&l.notes.Statuses, "n1", s, history.Status{Role: role}) }
	}

	return map[*Rule][]boundary{
		declared("repeated-transfers"): {
			ends(12*s, won("n2", 2, s), transfer),
			needs(won("n2", 2, s), won("n1", 2, s), transfer),
			needs(transfer, waitingIn("n2", false, raft+"leadershipTransfer"), won("n2", 2, s)),
		},
		declared("full-notifications"): {
			ends(12*s, deadlock),
			needs(deadlock, waitingIn("n1", false, raft+"runLeader.func1", server+"revokeLeadership")),
			needs(deadlock, waitingIn("n1", false, raft+"leaderLoop", server+"leadershipTransfer")),
		},
		declared("sealed-segment"): {
			needs(warns("n2", 2, sealed), warns("n2", 1, sealed)),
			needs(warns("n2", 2, sealed), warns("n2", 2, `failed to append to logs: error="no space left on device"`)),
		},
		declared("snapshot-loop"): {
			needs(warns("n1", 3, mismatch), warns("n1", 2, mismatch), slices.Clip(loop)...),
			needs(warns("n1", 3, longLog), warns("n1", 3, shorterLog), slices.Clip(loop)...),
			needs(installs(2*s, 3*s, 4*s), installs(2*s, 3*s), sentSnapshot(8, s), warns("n1", 3, mismatch)),
			needs(sentSnapshot(8, 3*s), sentSnapshot(9, 3*s), loop[0], loop[1], warns("n1", 3, mismatch)),
		},
		declared("unanswered-snapshot"): {
			needs(installs(2*s), installs(0), sentSnapshot(8, s), waitingIn("n2", false, post)),
			needs(waitingIn("n2", false, post), waitingIn("n2", false, "main.main"), sentSnapshot(8, s), installs(2*s)),
			func(r *Rule) (bool, bool) {
				l := run(sentSnapshot(8, s), installs(2*s), waitingIn("n2", false, post))
				return l.Covers(r, "n1", 10*s, 10*s), l.Covers(r, "n3", 10*s, 10*s)
			},
		},
		declared("failed-barrier"): {
			begins(5*s, transferAt(5*s), failsBarrier), ends(65*s, transferAt(5*s), failsBarrier),
			ends(9*s, transferAt(5*s), failsBarrier, logs(history.StepFollower, 9*s)),
			needs(transferAt(5*s), transferAt(s), failsBarrier),
		},
		declared("stale-candidate"): {
			begins(4*s, reports("candidate"), refuses(2*s, 3*s, 4*s)),
			ends(9*s, reports("candidate"), refuses(2*s, 3*s, 4*s), logs(history.StepFollower, 9*s)),
			needs(reports("candidate"), reports("follower"), refuses(2*s, 3*s, 4*s)),
			needs(refuses(4*s), logs(history.StepFollower, 4*s), reports("candidate"), refuses(2*s, 3*s)),
		},
		// The tests of the checker wire have this boundary, which needs two messages.
		declared("entry-of-later-term"): {func(r *Rule) (bool, bool) { return r.windows == nil, run().Meets(r.Precondition(), "n1", s) }},
	}
}
