package excuse

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// declared returns a rule of package precondition.
func declared(name string) *Rule {
	return Table[slices.IndexFunc(Table, func(r *Rule) bool { return r.Name == name })]
}

func slowTo(node string) event {
	return faultAt(9*s, 12*s, history.Impact{Slow: []history.Link{{From: "n3", To: node}}})
}

// isolatedFor cuts n1 off, in a cluster whose leader must step down within 2 s.
func isolatedFor(from, to time.Duration) event {
	return func(l *Ledger) {
		l.notes.Test.Timing = &history.Timing{Election: s / 4}
		faultAt(from, to, history.Impact{Cut: history.Link{From: "n1", To: "n2"}.Both()})(l)
	}
}

func transferAt(at time.Duration) event { return faultAt(at, at+s, history.Impact{Transfer: true}) }

// dumped is a stack dump at 12 s, with the goroutines that replicate to a follower, append to pipelines, run them, and
// read their answers.
func dumped(node string, replicators, senders, pipelines, readers int) event {
	in := func(count int, function string) history.Stack {
		return history.Stack{Count: count, Frames: []history.Frame{{Func: "github.com/hashicorp/raft." + function}}}
	}
	return func(l *Ledger) {
		observed(&l.notes.Hangs, node, 12*s, history.Hang{Stacks: []history.Stack{
			in(replicators, "(*Raft).replicate"),
			in(senders, "(*netPipeline).AppendEntries"),
			in(pipelines, "(*netPipeline).decodeResponses"),
			in(readers, "(*Raft).pipelineDecode"),
		}})
	}
}

// losesNames is a power failure at 10 s.
func losesNames(node string, count int, paths ...string) event {
	return func(l *Ledger) {
		faultAt(10*s, 11*s, history.Impact{Down: []string{node}})(l)
		listed, _ := json.Marshal(paths)
		l.notes.Faults[len(l.notes.Faults)-1].Evidence = fmt.Appendf(nil,
			`{"names_lost":{%q:%d},"paths_lost":{%[1]q:%[3]s}}`, node, count, listed)
	}
}

// transacted is a transaction that ends at 9 s. It may compare a key, deletes the key k, and puts some key.
func transacted(t *testing.T, kind history.Kind, compared, put string) event {
	txn := &mvcc.Txn{Then: []mvcc.Op{{Delete: &mvcc.Delete{Key: "k"}}, {Put: &mvcc.Put{Key: put}}}}
	if compared != "" {
		txn.If = []mvcc.Compare{{Key: compared, Field: mvcc.ByVersion, Is: "<"}}
	}
	value, _ := json.Marshal(mvcc.Op{Txn: txn})
	h := &history.History{}
	require.NoError(t, h.Append(history.Event{At: 8 * s, Kind: history.Invoke, F: "txn", Node: "n1", Value: value}))
	require.NoError(t, h.Append(history.Event{At: 9 * s, Kind: kind, F: "txn", Node: "n1"}))
	return func(l *Ledger) { l.calls = h.Calls() }
}

// logs adds steps of n1.
func logs(what string, times ...time.Duration) event {
	return func(l *Ledger) {
		for _, at := range times {
			observed(&l.notes.LoggedSteps, "n1", at, history.Step{What: what})
		}
	}
}

func failsExpiry(times ...time.Duration) event { return logs(history.StepExpiryFailed, times...) }

// at moves the broken promise of an expiry to another node.
func at(node string, e Expiry) Expiry {
	e.Promise.Node = node
	return e
}

// endsSession explains a session of Consul that was renewed at 4 s, and again a second before it ended. n1 leads first.
func endsSession(gone time.Duration, events ...event) *Rule {
	return run(append([]event{consul, won("n1", 1, 0)}, events...)...).Explain(expiry(2*s, gone, 4*s, gone-s))
}

func preconditionBoundaries(t *testing.T) map[*Rule][]boundary {
	due := expiry(5*s, 16*s, 8*s, 15*s)
	stuck := held(0, 3*s)
	// n1 has stepped down by 5 s, and leads again from 15 s on.
	interlude := func(l *Ledger) {
		followsAgain(5 * s)(l)
		succeeds("n2", 2, 6*s)(l)
		succeeds("n1", 3, 15*s)(l)
	}
	failsBarrier := func(at time.Duration) event { return logs(history.StepBarrierFailed, at) }
	lost, lostByN2 := losesNames("n1", 1, "snap/9.snap.db"), losesNames("n2", 1, "snap/9.snap.db")
	isolated, renewed := isolatedFor(9*s, 14*s), expiry(60*s, 70*s, 13*s)
	return map[*Rule][]boundary{
		DeposedRevoke: {
			explains(run(deposed, held(9*s, 10*s-margin)).Explain(due), run(deposed, held(9*s, 10*s-margin-1)).Explain(due)),
			explains( // it has logged that it follows, but cannot act on that
				run(deposed, followsAgain(10*s), held(9*s, 13*s-margin-1)).Explain(due),
				run(deposed, followsAgain(10*s), held(9*s, 13*s-margin-2)).Explain(due)),
			explains(run(deposed, pause).Explain(expiry(2*s, 12*s, 8*s, 11*s)), run(deposed, pause).Explain(expiry(2*s, 12*s-1, 8*s, 11*s))),
			explains(run(deposed, faultAt(9*s, 13*s, history.Impact{Down: n1, Paused: n1})).Explain(due), run(deposed, faultAt(9*s, 13*s, killed)).Explain(due)),
		},
		QueuedRevoke: {
			explains(run(deposed).Explain(due), run(deposed, held(9*s, 11*s)).Explain(due)),
			explains(run(deposed, followsAgain(13*s-margin)).Explain(due), run(deposed, followsAgain(13*s-margin-1)).Explain(due)),
			explains(run(deposed, unplug).Explain(expiry(3*s, 12*s, 8*s, 11*s)), run(deposed, unplug).Explain(expiry(3*s, 12*s-1, 8*s, 11*s))),
			explains(run(deposed, cut).Explain(expiry(2*s-1, 11*s, 8*s, 10*s)), run(deposed, cut).Explain(expiry(2*s, 11*s, 8*s, 10*s))),
			explains(run(deposed, succeeded(t, "grant")).Explain(expiry(5*s, 20*s+margin, 8*s, 20*s)), run(deposed, succeeded(t, "grant")).Explain(expiry(5*s, 20*s+margin+1, 8*s, 20*s))),
			explains(run(deposed, exited(10*s+1)).Explain(expiry(2*s, 12*s, 8*s, 11*s)), run(deposed, exited(10*s)).Explain(expiry(2*s, 12*s, 8*s, 11*s))),
			explains(run(deposed).Explain(expiry(6*s, 16*s, 8*s, 15*s)), run(deposed).Explain(expiry(6*s+1, 16*s, 8*s, 15*s))),
			explains(run(deposed).Explain(expiry(5*s, learned+7*s, 8*s, 20*s)), run(deposed).Explain(expiry(5*s, learned+7*s+1, 8*s, 20*s))),
			explains(run(deposed).Explain(due), run(deposed, consul).Explain(due)),
		},
		StalledRevoke: {
			explains(run(deposed, slowDisk).Explain(due), run(deposed).Explain(due)),
			explains(run(deposed, slowDisk).Explain(due), run(deposed, slowDisk, held(9*s, 11*s)).Explain(due)),
			explains(run(deposed, slowDisk).Explain(due), run(deposed, faultAt(s, 2*s, history.Impact{Disk: n1})).Explain(due)),
		},
		LatePromotion: {
			explains(run(deposed, held(0, 12*s)).Explain(expiry(20*s, 100*s, 80*s, 99*s)), run(deposed, held(0, 12*s)).Explain(expiry(20*s, 100*s, 80*s+1, 99*s))),
			explains(run(deposed, held(margin, 12*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(margin+1, 12*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 12*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 12*s+1)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 10*s-margin)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 10*s-margin-1)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 12*s), exited(32*s-margin)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 12*s), exited(32*s-margin-1)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
			explains(run(deposed, held(0, 12*s), won("n2", 3, 40*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s)), run(deposed, held(0, 12*s), won("n2", 3, 20*s)).Explain(expiry(20*s, 32*s, 5*s, 30*s))),
		},
		DeposedRenewal: {
			explains(run(deposed, followsAgain(13*s-margin)).Explain(renewed), run(deposed, followsAgain(13*s-margin-1)).Explain(renewed)),
			explains(run(deposed, isolatedFor(11*s+1, 14*s)).Explain(renewed), run(deposed, isolatedFor(11*s, 14*s)).Explain(renewed)),
			explains(run(deposed, isolatedFor(9*s, 13*s)).Explain(renewed), run(deposed, isolatedFor(9*s, 13*s+1)).Explain(renewed)),
			explains(run(deposed, isolated, busy).Explain(renewed), run(deposed, isolated).Explain(renewed)),
			explains(run(deposed, isolated, held(9*s, 11*s)).Explain(renewed), run(deposed, isolated, held(9*s, 11*s-1)).Explain(renewed)),
			explains(run(deposed, isolated, fault(history.Impact{Held: true})).Explain(renewed), run(deposed, isolated).Explain(renewed)),
			explains(run(deposed, isolated, slowTo("n1")).Explain(renewed), run(deposed, isolated, slowTo("n2")).Explain(renewed)),
			explains(run(deposed).Explain(expiry(60*s, 70*s, 14*s)), run(deposed).Explain(expiry(60*s, 70*s, 14*s+1))),
			explains(run(deposed).Explain(expiry(60*s, 70*s, 13*s)), run(deposed).Explain(ofGrant(expiry(60*s, 70*s, 13*s)))),
			explains(
				run(deposed, consul).Explain(expiry(3*s, 16*s-margin, 13*s)),
				run(deposed, consul).Explain(expiry(3*s, 16*s-margin-1, 13*s))),
			explains(run(deposed).Explain(expiry(60*s, 70*s-margin, 13*s)), run(deposed).Explain(expiry(60*s, 70*s-margin-1, 13*s))),
			explains(run(deposed).Explain(expiry(60*s, 70*s, 10*s+1)), run(deposed, exited(9*s)).Explain(expiry(60*s, 70*s, 10*s+1))),
		},
		RetriedExpiry: {
			explains(endsSession(18*s, failsExpiry(8*s)), endsSession(18*s, transferAt(8*s))),
			explains(endsSession(18*s-margin, failsExpiry(8*s)), endsSession(18*s-margin-1, failsExpiry(8*s))),
			explains(endsSession(18*s+margin, failsExpiry(8*s)), endsSession(18*s+margin+1, failsExpiry(8*s))),
			// A retry that failed has ended nothing. One of two may still have struck.
			explains(endsSession(18*s, failsExpiry(8*s, 8*s, 18*s)), endsSession(18*s, failsExpiry(8*s, 8*s, 18*s, 18*s))),
			explains(endsSession(18*s, failsExpiry(8*s, 18*s+s/10+1)), endsSession(18*s, failsExpiry(8*s, 18*s+s/10))),
			// The delay doubles, but only after a failure, and the sixth failure is the last.
			explains(endsSession(38*s, failsExpiry(8*s, 18*s)), endsSession(28*s, failsExpiry(8*s, 18*s))),
			explains(endsSession(38*s, failsExpiry(8*s, 18*s+margin)), endsSession(38*s, failsExpiry(8*s, 18*s+margin+1))),
			explains(
				endsSession(318*s, failsExpiry(8*s, 18*s, 38*s, 78*s, 158*s)),
				endsSession(638*s, failsExpiry(8*s, 18*s, 38*s, 78*s, 158*s, 318*s))),
			explains(endsSession(25*s, failsExpiry(8*s), faultAt(17*s, 25*s, history.Impact{Paused: n1})), endsSession(25*s, failsExpiry(8*s))),
			// The same process must lead at the retry.
			explains(
				endsSession(18*s, failsExpiry(8*s), succeeds("n2", 2, 12*s), succeeds("n1", 3, 15*s)),
				endsSession(18*s, failsExpiry(8*s), succeeds("n2", 2, 12*s))),
			explains(
				endsSession(18*s, failsExpiry(8*s), succeeds("n1", 2, 15*s)),
				endsSession(18*s, failsExpiry(8*s), exited(13*s), succeeds("n1", 2, 15*s))),
			// The first failure must be one that this session's timer can have caused.
			explains(endsSession(18*s, failsExpiry(8*s)), endsSession(18*s, failsExpiry(8*s-1))),
			explains(endsSession(18*s, failsExpiry(8*s)), run(consul, won("n1", 1, 0), failsExpiry(8*s)).Explain(expiry(2*s, 18*s, 4*s, 7*s, 17*s))),
			explains(endsSession(18*s, failsExpiry(8*s)), endsSession(18*s, interlude, failsExpiry(8*s))),
		},
		LeftoverTimer: {
			explains(endsSession(18*s, interlude, failsBarrier(5*s), failsExpiry(8*s)), endsSession(18*s, interlude, failsExpiry(8*s))),
			explains(
				endsSession(20*s, interlude, failsBarrier(6*s-margin), failsExpiry(10*s)),
				endsSession(20*s+1, interlude, failsBarrier(6*s-margin), failsExpiry(10*s+1))),
			// A timer that fires on a follower for another reason is no known bug at all.
			decides(endsSession(18*s, failsExpiry(8*s)) != nil, endsSession(18*s, interlude, failsExpiry(8*s)) != nil),
		},
		LateRenewal: {
			explains( // a node that is cut off from the leader has confirmed the renewal itself
				run(consul, won("n1", 1, 0), cut).Explain(at("n1", expiry(2*s, 12*s, 7*s, 11*s))),
				run(consul, won("n1", 1, 0), cut).Explain(at("n2", expiry(2*s, 12*s, 7*s, 11*s)))),
			explains( // or one that had stepped down
				run(consul, won("n1", 1, 0)).Explain(expiry(2*s, 12*s, 7*s, 11*s)),
				run(consul, won("n1", 1, 0), followsAgain(9*s)).Explain(expiry(2*s, 12*s, 7*s, 11*s))),
			explains(run(consul, succeeded(t, "grant")).Explain(expiry(9*s, 20*s+margin, 0, 18*s)), run(consul, succeeded(t, "grant")).Explain(expiry(9*s, 20*s+margin+1, 0, 18*s))),
			explains(run(consul).Explain(expiry(2*s, 5*s, 0, 4*s)), run(consul).Explain(expiry(2*s, 5*s, 0, 4*s-1))),
			explains(run(consul).Explain(expiry(2*s, 7*s, 0, 6*s)), run(consul).Explain(expiry(2*s, 7*s, 0, 6*s+1))),
			explains(run(consul, faultAt(3*s, 7*s, killed)).Explain(expiry(2*s, 10*s, 0, 9*s)), run(consul, faultAt(3*s, 7*s-1, killed)).Explain(expiry(2*s, 10*s, 0, 9*s))),
			explains(run(consul).Explain(expiry(2*s, 5*s, 0, 4*s)), run().Explain(expiry(2*s, 5*s, 0, 4*s))),
		},
		ExpiryDuringRenewal: {
			explains(run(stuck).Explain(slowRenewal(2*s)), run().Explain(slowRenewal(2*s))),
			explains(run(busy).Explain(slowRenewal(2*s)), run(held(3*s, 4*s)).Explain(slowRenewal(2*s))),
			explains(run(stuck).Explain(slowRenewal(2*s)), run(stuck).Explain(slowRenewal(2*s-1))),
			explains(run(stuck, won("n1", 1, 2*s)).Explain(slowRenewal(2*s)), run(stuck, won("n1", 1, 2*s-1)).Explain(slowRenewal(2*s))),
			explains(run(stuck, won("n1", 1, margin)).Explain(expiry(2*s, 2*s, 0, 2*s)), run(stuck, won("n1", 1, margin+1)).Explain(expiry(2*s, 2*s, 0, 2*s))),
			explains(run(stuck).Explain(expiry(2*s, 2*s, 0, 2*s)), run(stuck).Explain(expiry(2*s, 2*s, 0, 2*s-1))),
			explains(run(stuck).Explain(expiry(2*s, 2*s, 0, 2*s)), run(stuck).Explain(expiry(2*s, 2*s+1, 0, 2*s+1))),
			explains(run(stuck).Explain(expiry(2*s, 2*s, 0, 2*s)), run(stuck).Explain(expiry(2*s, 2*s, 0, s, 2*s))),
			explains(run(stuck).Explain(expiry(2*s, 2*s, 0, 2*s)), run(stuck, consul).Explain(expiry(2*s, 2*s, 0, 2*s))),
		},
		FastRefusal: {decides(PredecessorDue(11*s, 10*s, 11*s), PredecessorDue(11*s+1, 10*s, 11*s))},
		ReusedLeaseID: {
			decides(PredecessorDue(3*s, 10*s, 11*s), PredecessorDue(3*s-1, 10*s, 11*s)),
			decides(PredecessorDue(11*s, 10*s, 11*s), PredecessorDue(11*s+1, 10*s, 11*s)),
		},
		declared("restarted-leader"): {
			begins(13*s, kill, won("n1", 2, 13*s)), ends(20*s, kill, won("n1", 2, 13*s), succeeded(t, "put")),
			needs(exited(s), nothing, won("n1", 2, 5*s)),
		},
		declared("second-snapshot"): {
			begins(2*s, snapshot(s), snapshot(2*s)), needs(nothing, exited(2*s), snapshot(s), snapshot(3*s)),
			begins(3*s, installed(9, s), installed(9, 2*s), installed(12, 3*s)),
			needs(saved(9, 2*s), saved(10, 2*s), installed(9, s), installed(12, 3*s)),
			ends(4*s+margin, installed(9, s), installed(12, 3*s), saved(10, 4*s)),
			ends(20*s+margin, installed(9, s), installed(12, 3*s), succeeded(t, "put")),
		},
		declared("older-snapshot"): {
			begins(2*s, installed(9, s), saved(5, 2*s)), ends(3*s, installed(9, s), saved(5, 2*s), saved(12, 3*s)),
			needs(saved(8, 2*s), saved(9, 2*s), installed(9, s)), needs(nothing, exited(2*s), installed(9, s), saved(5, 6*s)),
		},
		declared("lost-own-snapshot"): {
			begins(10*s, snapshot(9*s), lost), needs(lost, losesNames("n1", 1, "snap/9.snap"), snapshot(9*s)),
			needs(losesNames("n1", 1), losesNames("n1", 0), snapshot(9*s)),
			needs(lost, losesNames("n1", 2, "wal/1.wal"), snapshot(9*s)), needs(lost, lostByN2, snapshot(9*s)),
			needs(snapshot(-5*s), snapshot(-5*s-1), lost), needs(snapshot(10*s+margin), snapshot(10*s+margin+1), lost),
			onlyItsNode(func(l *Ledger) { snapshot(9 * s)(l); lost(l) }),
		},
		declared("lost-snapshot"): {begins(10*s, snapshot(9*s), lost), needs(lost, lostByN2, snapshot(9*s))},
		declared("rewritten-key"): {
			begins(9*s, transacted(t, history.OK, "", "k")),
			needs(transacted(t, history.OK, "", "k"), transacted(t, history.OK, "", "a")),
			needs(transacted(t, history.OK, "", "k"), transacted(t, history.Fail, "", "k")),
			needs(transacted(t, history.OK, "", "k"), transacted(t, history.OK, "c", "k")),
		},
		OutdatedSnapshot: {
			ends(5*s+margin, acked(9, s), sentSnapshot(8, 2*s), snapshot(3*s), sentSnapshot(20, 4*s), snapshot(5*s)),
			needs(nothing, sentSnapshot(20, 4*s), acked(9, s), sentSnapshot(8, 2*s), snapshot(5*s)),
			begins(2*s, acked(9, s), sentSnapshot(8, 2*s), snapshot(3*s)), ends(4*s, acked(9, s), sentSnapshot(8, 2*s), snapshot(3*s), exited(4*s)),
			needs(acked(9, s), acked(8, s), sentSnapshot(8, 2*s), snapshot(3*s)), needs(acked(9, 2*s), acked(9, 2*s+1), sentSnapshot(8, 2*s), snapshot(3*s)),
			needs(committed(9, s), committed(8, s), sentSnapshot(8, 2*s), snapshot(3*s)), needs(snapshot(3*s), snapshot(s), acked(9, s), sentSnapshot(8, 2*s)),
			needs(nothing, exited(2*s), acked(9, s), committed(9, s), sentSnapshot(8, 5*s), snapshot(6*s)),
		},
		declared("late-answers"): {
			begins(10*s-margin, deposed, slowTo("n1")), ends(learned, deposed, slowTo("n1")),
			needs(slowTo("n1"), slowTo("n2"), deposed), begins(12*s, deposed, cut),
		},
		declared("blocked-pipeline"): {
			ends(12*s, won("n2", 2, s), dumped("n2", 1, 1, 1, 0)),
			needs(dumped("n2", 1, 1, 1, 0), dumped("n2", 1, 1, 1, 1), won("n2", 2, s)),
			needs(dumped("n2", 1, 1, 1, 0), dumped("n2", 1, 0, 1, 0), won("n2", 2, s)),
			needs(dumped("n2", 1, 1, 1, 0), dumped("n1", 1, 1, 1, 0), won("n2", 2, s)),
			// With one follower, the second replicator is left from an earlier term.
			needs(dumped("n2", 2, 2, 2, 0), dumped("n2", 2, 1, 2, 1), won("n2", 2, s)),
			needs(dumped("n2", 2, 2, 2, 0), dumped("n2", 2, 2, 2, 1), won("n2", 2, s)),
			needs(dumped("n2", 2, 2, 2, 0), dumped("n2", 2, 1, 2, 0), won("n2", 2, s)),
		},
		declared("removed-member"): {
			begins(10*s, erase, replace), ends(11*s+margin, erase, replace), needs(replace, nothing, erase),
			needs(func(l *Ledger) { l.notes.Faults[0].Confirmed = false }, nothing, erase),
		},
		RacingHeartbeat: {
			decides(raced(run(), high, low, high.Sent+3*s, s), raced(run(), high, low, high.Sent+3*s+1, s)),
			decides(raced(run(faultAt(6*s, 59*s, history.Impact{Frozen: n1})), high, low, 60*s, s),
				raced(run(faultAt(6*s, 59*s, history.Impact{Clock: n1})), high, low, 60*s, s)),
			decides(raced(run(), high, low, 5*s+1, s), raced(run(), high, low, 5*s, s)),
			decides(raced(run(), high, low, 6*s, 6*s), raced(run(), high, low, 6*s, 6*s+1)),
			decides(raced(run(), high, low, 6*s, s), raced(run(), high, history.Message{Sent: 6 * s, Started: 1}, 6*s, s)),
		},
		RacingCandidacy: {
			decides(run(followsAgain(5*s), answered(3, 5*s+s/10)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s), answered(3, 5*s+s/10+1)).CandidacyRaced("n1", request, answer(2, 6*s), s)),
			decides(run(followsAgain(5*s), answered(3, 6*s)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s), answered(3, 6*s-1)).CandidacyRaced("n1", request, answer(2, 6*s), s)),
			decides(run(followsAgain(5*s+s/10)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s+s/10+1)).CandidacyRaced("n1", request, answer(2, 6*s), s)),
			decides(run(followsAgain(5*s)).CandidacyRaced("n1", request, answer(2, 6*s), s), run(followsAgain(5*s)).CandidacyRaced("n2", request, answer(2, 6*s), s)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s+s/10), s), run().CandidacyRaced("n1", request, answer(2, 5*s+s/10+1), s)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s), 5*s), run().CandidacyRaced("n1", request, answer(2, 5*s), 5*s+1)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s), s), run().CandidacyRaced("n1", request, answer(1, 5*s), s)),
			decides(run().CandidacyRaced("n1", request, answer(2, 5*s), s), run().CandidacyRaced("n1", history.Message{Term: 3, Sent: 5 * s}, answer(2, 5*s), s)),
		},
	}
}
