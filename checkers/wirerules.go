package checkers

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

type wireNote = history.Said[history.Message]

// nodeTerm is a node in a term.
type nodeTerm struct {
	node string
	term uint64
}

// raftRules applies the rules of the checker wire to messages, in the order in which they were recorded. A rule looks
// only at earlier notes, so a violation in a prefix of a history is one of the whole.
type raftRules struct {
	budget  *budget.Budget
	notes   *history.Notes
	tap     history.Tap
	loss    *history.Said[history.Tap] // the tap's first loss, or nil
	excuses *excuse.Ledger

	leaders   []wireNote                 // the first message of each leader of each term
	leaderOf  map[uint64][]wireNote      // the same, by term
	highest   uint64                     // the highest term with a leader
	requests  map[nodeTerm][]wireNote    // by candidate
	votes     map[nodeTerm][]wireNote    // by voter: the first sign of each of its choices
	grants    map[nodeTerm][]wireNote    // by candidate: the first vote of each voter
	inherited map[nodeTerm]wireNote      // by leader: its first commit index within the log it was elected with
	entries   map[[2]uint64]wireNote     // by index and term
	acked     map[string]wireNote        // by follower: its highest entry of a leader's own term
	snapshot  map[string]uint64          // by follower: the highest term in which it was sent a snapshot
	reached   map[string][]wireNote      // by node: for each of its processes, the first message in the highest term
	entered   map[nodeTerm]time.Duration // when a node first sent a message in a term

	granted int
	found   []violation
}

func newRaftRules(b *budget.Budget, notes *history.Notes) *raftRules {
	r := &raftRules{
		budget: b, notes: notes, tap: notes.Taps[0].What, excuses: excuse.ForNotes(notes),
		leaderOf: map[uint64][]wireNote{}, requests: map[nodeTerm][]wireNote{}, votes: map[nodeTerm][]wireNote{},
		grants: map[nodeTerm][]wireNote{}, inherited: map[nodeTerm]wireNote{}, entries: map[[2]uint64]wireNote{},
		acked: map[string]wireNote{}, snapshot: map[string]uint64{}, reached: map[string][]wireNote{},
		entered: map[nodeTerm]time.Duration{},
	}
	if i := slices.IndexFunc(notes.Taps, func(t history.Said[history.Tap]) bool { return t.What.Lost != "" }); i >= 0 {
		r.loss = &notes.Taps[i]
	}
	return r
}

func (r *raftRules) take(m wireNote) {
	key := nodeTerm{m.Node, m.What.Term}
	r.termGrows(m)
	switch m.What.Type {
	case history.MessageRequestVote:
		r.requests[key] = append(r.requests[key], m)
		if r.tap.SelfVote {
			r.oneVote(m)
		}
		r.logKept(m)
	case history.MessageVote:
		r.granted++
		won := nodeTerm{m.What.To, m.What.Term}
		if !slices.ContainsFunc(r.grants[won], sentBy(m.Node)) {
			r.grants[won] = append(r.grants[won], m)
		}
		r.oneVote(m)
		r.candidateUpToDate(m)
		r.syncedFirst(m)
	case history.MessageAck:
		if a := r.acked[m.Node].What; m.What.LogTerm == m.What.Term && compareEntries(m.What, a) > 0 {
			r.acked[m.Node] = m
		}
		r.syncedFirst(m)
	default:
		r.oneLeader(m)
		if m.What.Type == history.MessageSnapshot {
			r.snapshot[m.What.To] = max(r.snapshot[m.What.To], m.What.Term)
		} else if m.What.Entry != nil {
			r.logsMatch(m)
		} else if m.What.Type == history.MessageAppend {
			r.commit(m)
		}
	}
}

func sentBy(node string) func(wireNote) bool { return func(m wireNote) bool { return m.Node == node } }

// compareEntries orders logs by how up to date they are (Raft, section 5.4.1).
func compareEntries(a, b history.Message) int {
	return cmp.Or(cmp.Compare(a.LogTerm, b.LogTerm), cmp.Compare(a.Index, b.Index))
}

// complete reports whether the tap had missed nothing before a message. Rules that argue from the absence of a message
// need that.
func (r *raftRules) complete(m wireNote) bool { return !r.excuses.TapMissed(m.Index) }

// remembers reports whether a node must have had the same persistent state for two of its messages.
func (r *raftRules) remembers(a, b wireNote) bool {
	from, to := min(a.What.Started, b.What.Started), max(a.What.Started, b.What.Started)
	return from == to || !r.excuses.Excuses(b.Index, a.Node, from, to, excuse.NoSync, excuse.ErasedDisk)
}

// quorum returns the least size of a quorum at a message, or 0 if it is unknown. One member may be missing because it
// is being replaced, and a member that lost its disk may have formed a cluster of its own.
func (r *raftRules) quorum(m wireNote) int {
	erased := func(node string) bool { return r.excuses.Excuses(m.Index, node, m.At, m.At, excuse.ErasedVoter) }
	if r.excuses.Excuses(m.Index, m.Node, m.At, m.At, excuse.UnknownVoters) || !r.complete(m) ||
		slices.ContainsFunc(r.notes.Test.Nodes, erased) {
		return 0
	}
	return (len(r.notes.Test.Nodes)-1)/2 + 1
}

// candidacy returns a request for votes by the process that sent a message as leader.
func (r *raftRules) candidacy(leader wireNote) (request wireNote, ok bool) {
	for _, request := range r.requests[nodeTerm{leader.Node, leader.What.Term}] {
		if request.What.Started == leader.What.Started {
			return request, true
		}
	}
	return request, false
}

// restart returns a clause if a node's process was restarted between two of its messages.
func restart(a, b wireNote) string {
	if a.What.Started == b.What.Started {
		return ""
	}
	return fmt.Sprintf("; it restarted in between, at %s", seconds(max(a.What.Started, b.What.Started)))
}

// oneLeader checks that one node leads a term, and that a quorum has voted for it.
func (r *raftRules) oneLeader(m wireNote) {
	term := m.What.Term
	others := r.leaderOf[term]
	if slices.ContainsFunc(others, sentBy(m.Node)) {
		return
	}
	r.leaders, r.leaderOf[term], r.highest = append(r.leaders, m), append(others, m), max(r.highest, term)
	grants := r.grants[nodeTerm{m.Node, term}]
	if len(others) > 0 {
		first := others[0]
		r.report(DoubleLeader, "", fmt.Sprintf("%s and %s both acted as leader of term %d, at %s and %s",
			quoted(first.Node), quoted(m.Node), term, seconds(first.What.Sent), seconds(m.What.Sent)),
			m, slices.Concat(r.grants[nodeTerm{first.Node, term}], grants, others[:1])...)
	}
	if need := r.quorum(m); len(grants)+1 < need {
		r.report(MissingQuorum, "election", fmt.Sprintf("%s acted as leader of term %d at %s with %s including its own, "+
			"but needed %d", quoted(m.Node), term, seconds(m.What.Sent), count(len(grants)+1, "vote"), need), m, grants...)
	}
	r.oneVote(m)
}

// choice returns the candidate that a message shows its sender to have voted for.
func choice(m wireNote) string {
	if m.What.Type == history.MessageVote {
		return m.What.To
	}
	return m.Node
}

// oneVote checks that a node votes for one candidate in a term.
func (r *raftRules) oneVote(m wireNote) {
	key := nodeTerm{m.Node, m.What.Term}
	earlier := slices.DeleteFunc(slices.Clone(r.votes[key]), func(e wireNote) bool { return !r.remembers(e, m) })
	if slices.ContainsFunc(earlier, func(e wireNote) bool { return choice(e) == choice(m) }) {
		return
	}
	if r.votes[key] = append(r.votes[key], m); len(earlier) == 0 {
		return
	}
	name := func(m wireNote) string {
		if choice(m) == m.Node {
			return "itself"
		}
		return quoted(choice(m))
	}
	first := earlier[0]
	r.report(DoubleVote, "", fmt.Sprintf("%s voted for %s at %s and for %s at %s, both in term %d%s", quoted(m.Node),
		name(first), seconds(first.What.Sent), name(m), seconds(m.What.Sent), m.What.Term, restart(first, m)), m, first)
}

// termGrows checks that a node does not return to a lower term: in a later process, or in answer to a later message.
func (r *raftRules) termGrows(m wireNote) {
	key, reached := nodeTerm{m.Node, m.What.Term}, r.reached[m.Node]
	if first, ok := r.entered[key]; !ok || m.What.Sent < first {
		r.entered[key] = m.What.Sent
	}
	r.budget.Step(len(reached))
	for _, high := range slices.Backward(reached) {
		later := m.What.Started > high.What.Started ||
			m.What.Started == high.What.Started && m.What.Asked > high.What.Sent && r.complete(m)
		if later && m.What.Term < high.What.Term && r.remembers(high, m) {
			variant := ""
			if led := r.leaderOf[m.What.Term]; len(led) > 0 &&
				excuse.HeartbeatRaced(high.What, m.What, r.entered[key], led[0].What.Sent) {
				variant = "skipped-term" // it adopted two new terms in the wrong order
			}
			why := fmt.Sprintf("%s was in term %d at %s, but acted in term %d at %s%s", quoted(m.Node), high.What.Term,
				seconds(high.What.Sent), m.What.Term, seconds(m.What.Sent), restart(high, m))
			r.report(ForgottenTerm, variant, why, m, high)
			break
		}
	}
	switch i := slices.IndexFunc(reached, func(e wireNote) bool { return e.What.Started == m.What.Started }); {
	case i < 0:
		r.reached[m.Node] = append(reached, m)
	case m.What.Term > reached[i].What.Term:
		reached[i] = m
	}
}

// logsMatch checks that an index and a term identify an entry and its predecessor.
func (r *raftRules) logsMatch(m wireNote) {
	e := m.What.Entry
	first, ok := r.entries[[2]uint64{e.Index, e.Term}]
	if !ok {
		r.entries[[2]uint64{e.Index, e.Term}] = m
		return
	}
	if other := first.What.Entry; other.Contradicts(*e) {
		how := "different contents"
		if other.Sum == e.Sum {
			how = fmt.Sprintf("predecessors of terms %d and %d", other.PrevTerm, e.PrevTerm)
		}
		r.report(DivergedLog, "", fmt.Sprintf("entry %d of term %d was sent with %s, by %s at %s and by %s at %s", e.Index,
			e.Term, how, quoted(first.Node), seconds(first.What.Sent), quoted(m.Node), seconds(m.What.Sent)), m, first)
	}
}

// commit checks the commit index of an append. A leader may raise it only to an entry of its own term that a quorum
// has (Raft, section 5.4.2). Within the log that it was elected with, it therefore has only the index that it
// inherited.
func (r *raftRules) commit(m wireNote) {
	request, ok := r.candidacy(m)
	// A deposed leader of hashicorp/raft may send the commit index that it has learned from its successor.
	if !ok || m.What.Term < r.highest || !r.complete(m) {
		return
	}
	key, commit := nodeTerm{m.Node, m.What.Term}, m.What.Commit
	if commit > request.What.Index {
		if holders, need := m.What.Holders, r.quorum(m); len(holders) > 0 && len(holders) < need {
			r.report(MissingQuorum, "commit", fmt.Sprintf("%s committed entry %d in term %d at %s, when only %s had it, "+
				"but %d nodes must", quoted(m.Node), commit, m.What.Term, seconds(m.What.Sent), printable(list(holders)), need),
				m, request)
		}
		return
	}
	low, seen := r.inherited[key]
	if !seen {
		r.inherited[key] = m
		return
	}
	if high := m; low.What.Commit != commit && low.What.Started == m.What.Started {
		if low.What.Commit > commit {
			low, high = high, low
		}
		r.report(OldTermCommit, "", fmt.Sprintf("%s, the leader of term %d, raised its commit index from %d to %d at %s, "+
			"although its entries up to %d are of earlier terms", quoted(m.Node), m.What.Term, low.What.Commit,
			high.What.Commit, seconds(high.What.Sent), request.What.Index), high, request, low)
	}
}

// kept returns an acknowledgement by the sender of a vote or of a request for votes, and the last entry that the node
// must still have had of it. Later leaders may have removed the entries that they lacked, and a snapshot any.
func (r *raftRules) kept(m wireNote) (ack wireNote, entry history.Message, ok bool) {
	ack, ok = r.acked[m.Node]
	term := ack.What.Term
	if !ok || term >= m.What.Term || r.snapshot[m.Node] >= term || !r.complete(m) || !r.remembers(ack, m) {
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
			entry.Index = min(entry.Index, request.What.Index)
		case !known || request.What.LogTerm < term || len(r.leaderOf[request.What.LogTerm]) == 0:
			return ack, entry, false
		} // otherwise its log extends that of another leader in this loop
	}
	return ack, entry, true
}

// candidateUpToDate checks that a node votes only for a log that is at least as up to date as its own.
func (r *raftRules) candidateUpToDate(vote wireNote) {
	var requests []wireNote // several if the candidate has lost its disk
	for _, request := range r.requests[nodeTerm{vote.What.To, vote.What.Term}] {
		if request.What.To == vote.Node {
			requests = append(requests, request)
		}
	}
	ack, entry, ok := r.kept(vote)
	if !ok || len(requests) == 0 {
		return
	}
	request := slices.MaxFunc(requests, func(a, b wireNote) int { return compareEntries(a.What, b.What) })
	if compareEntries(request.What, entry) < 0 {
		r.report(StaleVote, "", fmt.Sprintf("%s voted for %s in term %d at %s, whose log ends with %s, although it had "+
			"acknowledged %s%s", quoted(vote.Node), quoted(request.Node), vote.What.Term, seconds(vote.What.Sent),
			entryAt(request.What), entryAt(entry), restart(ack, vote)), vote, ack, request)
	}
}

// logKept checks that a candidate still has the entries that it acknowledged.
func (r *raftRules) logKept(request wireNote) {
	if len(r.requests[nodeTerm{request.Node, request.What.Term}]) > 1 {
		return // it asks every voter with the same log
	}
	if ack, entry, ok := r.kept(request); ok && compareEntries(request.What, entry) < 0 {
		r.report(ForgottenEntry, "", fmt.Sprintf("%s had acknowledged %s at %s, but its log ended with %s at %s%s",
			quoted(request.Node), entryAt(entry), seconds(ack.What.Sent), entryAt(request.What),
			seconds(request.What.Sent), restart(ack, request)), request, ack)
	}
}

// syncedFirst checks that a node began and finished a sync between a question and its answer.
func (r *raftRules) syncedFirst(m wireNote) {
	a := m.What
	if a.Synced == nil || *a.Synced >= a.Asked || !r.complete(m) ||
		r.excuses.Excuses(m.Index, m.Node, m.At, m.At, excuse.NoSync) {
		return
	}
	variant, did, since := "entry", "acknowledged "+entryAt(a), "the entry was first sent to it"
	if a.Type == history.MessageVote {
		variant, did, since = "vote", fmt.Sprintf("voted in term %d", a.Term), "it was first asked"
	}
	r.report(UnsyncedAck, variant, fmt.Sprintf("%s %s at %s, %v after %s, and synced no file in between",
		quoted(m.Node), did, seconds(a.Sent), (a.Sent-a.Asked).Round(time.Microsecond), since), m)
}
