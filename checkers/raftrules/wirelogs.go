package raftrules

import (
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// This file has the rules that a node keeps the entries that it has acknowledged, and votes by them.

// retainedEntry returns an entry that the sender of a vote, or of a request for votes, must still have had, and the
// acknowledgement that proves it. It returns false if no entry is certain.
//
// Suppose that the node acknowledged entry i of term T to the leader of T, and sends m in a later term.
//
//  1. Terms only grow, so the acknowledgement came first. The node's log then matched the leader's up to i.
//  2. Unless it loses its disk or installs a snapshot, a node removes an entry only if it conflicts with the log of a
//     later leader. A complete tap has seen every leader that can have reached the node before m.
//  3. The node therefore keeps the entries that all leaders after T had when they were elected. The request for votes
//     of each shows the end of its log, from which the loop below derives what it had.
//
// The argument does not assume that entry i was committed, or that any message arrived.
func (r *raftRules) retainedEntry(m wireNote) (ack wireNote, entry history.Message, ok bool) {
	ack, ok = r.acked[m.Node]
	term := ack.What.Term
	if !ok || term >= m.What.Term || r.snapshot[m.Node] >= term ||
		r.excuses.TapMissed(m.Index, term) || !r.keptState(ack, m) {
		return ack, entry, false
	}
	entry = history.Message{Index: ack.What.Index, LogTerm: term}
	r.budget.Step(len(r.leaders))
	for _, leader := range r.leaders {
		if leader.What.Term <= term {
			continue
		}
		switch request, known := r.candidacy(leader); {
		case known && request.What.LogTerm == term:
			// Its log is a prefix of that of T's leader, so it can have replaced only the entries after its last one.
			entry.Index = min(entry.Index, request.What.Index)
		case !known || request.What.LogTerm < term || len(r.leaderOf[request.What.LogTerm]) == 0:
			// It has no entry of T, or its log is unknown. It may have replaced all entries of T.
			return ack, entry, false
		}
		// Otherwise its last entry is from another leader after T. By Log Matching, it has the whole log with which that
		// leader was elected, and this loop covers that leader too.
	}
	return ack, entry, true
}

// checkUpToDate checks that a node votes only for a log that is at least as up to date as its own.
//
// A vote does not show the voter's log, but [raftRules.retainedEntry] gives a lower bound of it. Nor does it show which
// request it answers, so the best request is an upper bound of the candidate's log. If the upper bound is below the
// lower one, the vote is wrong for every request.
func (r *raftRules) checkUpToDate(vote wireNote) {
	var requests []wireNote // several if the candidate has lost its disk
	for _, request := range r.requests[nodeTerm{vote.What.To, vote.What.Term}] {
		if request.What.To == vote.Node {
			requests = append(requests, request)
		}
	}
	ack, entry, ok := r.retainedEntry(vote)
	if !ok || len(requests) == 0 {
		return
	}
	request := slices.MaxFunc(requests, func(a, b wireNote) int { return compareEntries(a.What, b.What) })
	if compareEntries(request.What, entry) < 0 {
		r.report(checking.StaleVote, "",
			fmt.Sprintf("%s voted for %s in term %d at %s, whose log ends with %s, although it had "+
				"acknowledged %s%s", prose.Quote(vote.Node), prose.Quote(request.Node), vote.What.Term,
				prose.Seconds(vote.What.Sent),
				describeEntry(request.What), describeEntry(entry), restartClause(ack, vote)), vote, ack, request)
	}
}

// checkRetained checks that a candidate still has the entries that it acknowledged.
//
// Indices and terms never decrease along a log. If the log has the entry that [raftRules.retainedEntry] returns, its
// last entry, which the request shows, is at least as up to date.
func (r *raftRules) checkRetained(request wireNote) {
	if len(r.requests[nodeTerm{request.Node, request.What.Term}]) > 1 {
		return // it asks every voter with the same log
	}
	if ack, entry, ok := r.retainedEntry(request); ok && compareEntries(request.What, entry) < 0 {
		r.report(checking.ForgottenEntry, "", fmt.Sprintf("%s had acknowledged %s at %s, but its log ended with %s at %s%s",
			prose.Quote(request.Node), describeEntry(entry), prose.Seconds(ack.What.Sent), describeEntry(request.What),
			prose.Seconds(request.What.Sent), restartClause(ack, request)), request, ack)
	}
}

// checkFollowerLog checks that a follower keeps what it has acknowledged, for as long as the term lasts.
//
// An acknowledgement says that the follower's log matches the leader's up to an index. A leader never changes its own
// entries, so none of its appends conflicts with that part. Only a later leader or a snapshot can remove it, and a
// complete tap has seen either before it can have an effect.
//
// A rejection may wait in a queue while a later acknowledgement leaves. As in [raftRules.checkTerm], the lack must
// therefore come from a later process, or answer a request that was sent after the acknowledgement.
func (r *raftRules) checkFollowerLog(lack wireNote) {
	l := lack.What
	ack, ok := r.matched[nodeTerm{lack.Node, l.Term}]
	later := l.Started > ack.What.Started || l.Started == ack.What.Started && l.Asked > ack.What.Sent
	if !ok || !later || l.To != ack.What.To || l.Index > ack.What.Index || l.Term < r.highest ||
		r.snapshot[lack.Node] >= l.Term || !r.tapComplete(lack) || !r.keptState(ack, lack) {
		return
	}
	r.report(checking.ForgottenEntry, "follower",
		fmt.Sprintf("%s had acknowledged the entries up to %d to %s at %s, but lacked entry %d at %s, both in term %d%s",
			prose.Quote(lack.Node), ack.What.Index, prose.Quote(l.To), prose.Seconds(ack.What.Sent), l.Index,
			prose.Seconds(l.Sent), l.Term, restartClause(ack, lack)), lack, ack)
}
