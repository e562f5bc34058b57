package raftrules

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/history"
)

type wireNote = history.Observed[history.Message]

// nodeTerm is a node in a term.
type nodeTerm struct {
	node string
	term uint64
}

// raftRules applies the rules of the checker wire to messages, in the order in which they were recorded. A rule looks
// only at earlier notes, so a violation in a prefix of a history is one of the whole.
//
// The rules argue in two ways. Some show two messages that no correct nodes can both have sent; these hold whatever
// else the tap missed. The others argue that a message was never sent, and apply only to terms of which the tap has
// missed nothing ([raftRules.tapComplete]). A rule that spans a restart also needs the node's disk to have survived it
// ([raftRules.keptState]).
type raftRules struct {
	budget  *budget.Budget
	notes   *history.Notes
	tap     history.Tap
	loss    *history.Observed[history.Tap] // the tap's first loss, or nil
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
	matched   map[nodeTerm]wireNote      // by follower: its highest acknowledgement in a term
	snapshot  map[string]uint64          // by follower: the highest term in which it was sent a snapshot
	reached   map[string][]wireNote      // by node: for each of its processes, the first message in the highest term
	entered   map[nodeTerm]time.Duration // when a node first sent a message in a term

	granted int
	found   []checking.Violation
}

func newRaftRules(b *budget.Budget, notes *history.Notes) *raftRules {
	r := &raftRules{
		budget: b, notes: notes, tap: notes.Taps[0].What, excuses: excuse.ForNotes(notes),
		leaderOf: map[uint64][]wireNote{}, requests: map[nodeTerm][]wireNote{}, votes: map[nodeTerm][]wireNote{},
		grants: map[nodeTerm][]wireNote{}, inherited: map[nodeTerm]wireNote{}, entries: map[[2]uint64]wireNote{},
		acked: map[string]wireNote{}, snapshot: map[string]uint64{}, reached: map[string][]wireNote{},
		entered: map[nodeTerm]time.Duration{}, matched: map[nodeTerm]wireNote{},
	}
	if i := slices.IndexFunc(notes.Taps, func(t history.Observed[history.Tap]) bool { return t.What.Lost != "" }); i >= 0 {
		r.loss = &notes.Taps[i]
	}
	return r
}

func (r *raftRules) checkMessage(m wireNote) {
	// A loss also keeps the tap from recording what would break a rule, so the message counts as excused in any case.
	r.excuses.TapMissed(m.Index, m.What.Term)
	if m.What.Type == history.MessageWait { // it summarizes other messages
		r.checkCatchUp(m)
		return
	}
	key := nodeTerm{m.Node, m.What.Term}
	r.checkTerm(m)
	switch m.What.Type {
	case history.MessageRequestVote:
		r.requests[key] = append(r.requests[key], m)
		if r.tap.SelfVote {
			r.checkVote(m)
		}
		r.checkRetained(m)
	case history.MessageVote:
		r.granted++
		won := nodeTerm{m.What.To, m.What.Term}
		if !slices.ContainsFunc(r.grants[won], sentBy(m.Node)) {
			r.grants[won] = append(r.grants[won], m)
		}
		r.checkVote(m)
		r.checkUpToDate(m)
		r.checkSync(m)
	case history.MessageAck:
		if a := r.acked[m.Node].What; m.What.LogTerm == m.What.Term && compareEntries(m.What, a) > 0 {
			r.acked[m.Node] = m
		}
		if m.What.Index > r.matched[key].What.Index {
			r.matched[key] = m
		}
		r.checkSync(m)
	case history.MessageLack:
		r.checkFollowerLog(m)
	default:
		r.checkLeader(m)
		if m.What.Type == history.MessageSnapshot {
			r.snapshot[m.What.To] = max(r.snapshot[m.What.To], m.What.Term)
		} else if m.What.Entry != nil {
			r.checkLogMatching(m)
		} else if m.What.Type == history.MessageAppend {
			r.checkCommit(m)
		}
	}
}

func sentBy(node string) func(wireNote) bool { return func(m wireNote) bool { return m.Node == node } }

// compareEntries orders two logs by how up to date they are, given their last entries (Raft, section 5.4.1). The log
// whose last entry has the higher term is more up to date. With equal terms, the longer one is.
func compareEntries(a, b history.Message) int {
	return cmp.Or(cmp.Compare(a.LogTerm, b.LogTerm), cmp.Compare(a.Index, b.Index))
}

// tapComplete reports whether, before a message, the tap had missed nothing of its term or of a later one. Rules that
// argue from the absence of a message need that.
func (r *raftRules) tapComplete(m wireNote) bool { return !r.excuses.TapMissed(m.Index, m.What.Term) }

// keptState reports whether a node must have had the same persistent state for two of its messages.
//
// The cause of a loss may be that the clock was set. That moves the times in messages, but not those of their notes.
func (r *raftRules) keptState(a, b wireNote) bool {
	from, to := min(a.What.Started, b.What.Started), max(a.What.Started, b.What.Started)
	if from == to {
		return true
	}
	if r.loss != nil && r.loss.Index < b.Index {
		from -= max(0, a.What.Sent-a.At, b.What.Sent-b.At) // a message is sent before it is noted
		to = b.At
	}
	return !r.excuses.Excuses(b.Index, a.Node, from, to, excuse.NoSync, excuse.ErasedDisk)
}

// quorum returns the number of members that a message needs behind it, or 0 if that is unknown: a member that lost its
// disk may have formed a cluster of its own. has is the number that it has.
func (r *raftRules) quorum(m wireNote, has int) int {
	erased := func(node string) bool { return r.excuses.Excuses(m.Index, node, m.At, m.At, excuse.OwnCluster) }
	sent := min(m.What.Sent, m.At)
	if r.excuses.Excuses(m.Index, m.Node, sent, m.At, excuse.UnknownVoters, excuse.JoiningVoters) || !r.tapComplete(m) ||
		slices.ContainsFunc(r.notes.Test.Nodes, erased) {
		return 0
	}

	members := len(r.notes.Test.Nodes)
	if 2*has == members && r.excuses.Excuses(m.Index, m.Node, m.At, m.At, excuse.MissingVoter) {
		return has
	}
	return members/2 + 1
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

// restartClause returns a clause if a node's process was restarted between two of its messages.
func restartClause(a, b wireNote) string {
	if a.What.Started == b.What.Started {
		return ""
	}
	return fmt.Sprintf("; it restarted in between, at %s", prose.Seconds(max(a.What.Started, b.What.Started)))
}

// checkLeader checks that one node leads a term, and that a quorum has voted for it.
//
// Only a leader sends appends, heartbeats and snapshots, so the first of them shows that its sender won the term.
//
//  1. A winner needs a majority, any two majorities share a node, and a node votes once in a term. A second sender in
//     the term therefore breaks Election Safety.
//  2. Each vote that the winner counted left its voter before this message, so a complete tap has recorded it. The
//     recorded votes may include some that never arrived. With the winner's own vote, they are an upper bound, which
//     must reach a quorum.
//  3. The winner voted for itself, so it must not vote for another node in the term.
func (r *raftRules) checkLeader(m wireNote) {
	term := m.What.Term
	others := r.leaderOf[term]
	if slices.ContainsFunc(others, sentBy(m.Node)) {
		return
	}
	r.leaders, r.leaderOf[term], r.highest = append(r.leaders, m), append(others, m), max(r.highest, term)
	grants := r.grants[nodeTerm{m.Node, term}]
	if len(others) > 0 {
		first := others[0]
		r.report(checking.DoubleLeader, "", fmt.Sprintf("%s and %s both acted as leader of term %d, at %s and %s",
			prose.Quote(first.Node), prose.Quote(m.Node), term, prose.Seconds(first.What.Sent), prose.Seconds(m.What.Sent)),
			m, slices.Concat(r.grants[nodeTerm{first.Node, term}], grants, others[:1])...)
	}
	if need := r.quorum(m, len(grants)+1); len(grants)+1 < need {
		r.report(checking.MissingQuorum, "election",
			fmt.Sprintf("%s acted as leader of term %d at %s with %s including its own, "+
				"but needed %d", prose.Quote(m.Node), term, prose.Seconds(m.What.Sent), prose.Count(len(grants)+1, "vote"), need),
			m,
			grants...)
	}
	r.checkVote(m)
}

// votedFor returns the candidate that a message shows its sender to have voted for.
func votedFor(m wireNote) string {
	if m.What.Type == history.MessageVote {
		return m.What.To
	}
	return m.Node
}

// checkVote checks that a node votes for one candidate in a term.
//
// Three kinds of message show a vote: a granted vote, the first message as leader, and a request for votes if the
// implementation votes for itself before it asks. A node stores its vote before it sends any of them, so the rule also
// holds across a restart. It may repeat a vote, because a candidate may ask twice.
func (r *raftRules) checkVote(m wireNote) {
	key := nodeTerm{m.Node, m.What.Term}
	earlier := slices.DeleteFunc(slices.Clone(r.votes[key]), func(e wireNote) bool { return !r.keptState(e, m) })
	if slices.ContainsFunc(earlier, func(e wireNote) bool { return votedFor(e) == votedFor(m) }) {
		return
	}
	r.votes[key] = append(r.votes[key], m)
	if len(earlier) == 0 {
		return
	}
	name := func(m wireNote) string {
		if votedFor(m) == m.Node {
			return "itself"
		}
		return prose.Quote(votedFor(m))
	}
	first := earlier[0]
	r.report(checking.DoubleVote, "", fmt.Sprintf("%s voted for %s at %s and for %s at %s, both in term %d%s",
		prose.Quote(m.Node),
		name(first), prose.Seconds(first.What.Sent), name(m), prose.Seconds(m.What.Sent), m.What.Term,
		restartClause(first, m)), m, first)
}

// checkTerm checks that a node does not return to a lower term: in a later process, or in answer to a later message.
//
// A lower term on the wire proves nothing by itself, because a message can wait in a queue while later ones leave on
// other connections. The rule needs proof that the node composed m after a message with a higher term. There are two
// such proofs:
//
//  1. A later process sent m. The earlier process stored its term before using it, and the later one loaded it.
//  2. m answers a request that was first sent after the higher message had left. An answer is composed after its
//     request. This needs a complete tap, or m might answer an earlier copy of the request.
func (r *raftRules) checkTerm(m wireNote) {
	key, reached := nodeTerm{m.Node, m.What.Term}, r.reached[m.Node]
	if first, ok := r.entered[key]; !ok || m.What.Sent < first {
		r.entered[key] = m.What.Sent
	}
	r.budget.Step(len(reached))
	for _, high := range slices.Backward(reached) {
		later := m.What.Started > high.What.Started ||
			m.What.Started == high.What.Started && m.What.Asked > high.What.Sent && r.tapComplete(m)
		if later && m.What.Term < high.What.Term && r.keptState(high, m) {
			var race *excuse.Rule
			switch led := r.leaderOf[m.What.Term]; {
			case len(led) == 0:
			case r.excuses.HeartbeatRaced(m.Node, high.What, m.What, r.entered[key], led[0].What.Sent):
				race = excuse.RacingHeartbeat // it adopted two new terms in the wrong order
			case r.excuses.CandidacyRaced(m.Node, high.What, m.What, led[0].What.Sent):
				race = excuse.RacingCandidacy
			}
			why := fmt.Sprintf("%s was in term %d at %s, but acted in term %d at %s%s", prose.Quote(m.Node), high.What.Term,
				prose.Seconds(high.What.Sent), m.What.Term, prose.Seconds(m.What.Sent), restartClause(high, m))
			v := messageViolation(checking.ForgottenTerm, "", why, m, high)
			if race != nil {
				v.Findings[0].Variant = race.Variant
				v.Findings[0].Precondition = race.Precondition()
			}
			r.found = checkutil.Group(r.found, v)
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

// checkLogMatching checks that an index and a term identify an entry and its predecessor.
//
// Only the leader of a term creates entries of that term, at most one for each index, and it never changes its own log.
// All copies of an entry therefore have the same contents, and follow an entry of the same term. That predecessor is
// again identified by its index and term, so by induction the logs agree up to the entry (Log Matching).
func (r *raftRules) checkLogMatching(m wireNote) {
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
		why := fmt.Sprintf("entry %d of term %d was sent with %s, by %s at %s and by %s at %s", e.Index, e.Term, how,
			prose.Quote(first.Node), prose.Seconds(first.What.Sent), prose.Quote(m.Node), prose.Seconds(m.What.Sent))
		v := messageViolation(checking.DivergedLog, "", why, m, first)
		if createdWhenDeposed(m, first) || createdWhenDeposed(first, m) {
			v.Findings[0].Precondition = precondition.EntryOfLaterTerm
		}
		r.found = checkutil.Group(r.found, v)
	}
}

// createdWhenDeposed reports whether a leader has sent an entry of a later term than its own, with other contents than
// that term's leader gave it. A later term alone proves nothing: a deposed leader may pass on its successor's entries.
func createdWhenDeposed(deposed, successor wireNote) bool {
	entry := deposed.What.Entry
	return deposed.What.Term < entry.Term && successor.What.Term == entry.Term && deposed.Node != successor.Node &&
		entry.Sum != successor.What.Entry.Sum
}

// checkCommit checks the commit index of an append. A leader may raise it only to an entry of its own term that a
// quorum has (Raft, section 5.4.2).
//
// The leader's request for votes shows the last index of the log with which it was elected. All entries up to that
// index are of earlier terms, and all later ones are its own. That leaves two cases:
//
//  1. The commit index is beyond that log. The leader raised it, so a quorum must have had the entry.
//  2. The commit index is within that log. The leader cannot have raised it to there, so it is the index that the
//     leader learned as a follower. The tap does not know that index, but there is only one. Two different values prove
//     that the leader committed an entry of an earlier term, in whichever order they were sent.
func (r *raftRules) checkCommit(m wireNote) {
	request, ok := r.candidacy(m)
	if first := r.leaders[0]; !ok && r.notes.Test.Has(history.JoinsAtLaunch) && m.What.Term == first.What.Term {
		request, ok = first, true // the founder was alone, and asked for no vote
		request.What.Index = 0
	}
	// A deposed leader of hashicorp/raft may send the commit index that it has learned from its successor.
	if !ok || m.What.Term < r.highest || r.tap.Protocol != probingProtocol && !r.tapComplete(m) {
		return
	}
	key, commit := nodeTerm{m.Node, m.What.Term}, m.What.Commit
	if commit > request.What.Index {
		holders := m.What.Holders
		if need := r.quorum(m, len(holders)); len(holders) > 0 && len(holders) < need {
			r.report(checking.MissingQuorum, "commit",
				fmt.Sprintf("%s committed entry %d in term %d at %s, when only %s had it, "+
					"but %d nodes must", prose.Quote(m.Node), commit, m.What.Term, prose.Seconds(m.What.Sent),
					prose.Printable(prose.List(holders)), need), m, request)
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
		r.report(checking.OldTermCommit, "",
			fmt.Sprintf("%s, the leader of term %d, raised its commit index from %d to %d at %s, "+
				"although its entries up to %d are of earlier terms", prose.Quote(m.Node), m.What.Term, low.What.Commit,
				high.What.Commit, prose.Seconds(high.What.Sent), request.What.Index), high, request, low)
	}
}

// checkSync checks that a node began and finished a sync between a question and its answer.
//
// A node cannot write an entry or a vote before the request was first sent, and must make it durable before it answers.
// A sync that began before the request need not cover that write. The rule accepts a sync of any file, so it can miss a
// node that syncs the wrong one.
func (r *raftRules) checkSync(m wireNote) {
	a := m.What
	if a.Synced == nil || *a.Synced >= a.Asked || !r.tapComplete(m) ||
		r.excuses.Excuses(m.Index, m.Node, m.At, m.At, excuse.NoSync) {
		return
	}
	variant, did, since := "entry", "acknowledged "+describeEntry(a), "the entry was first sent to it"
	if a.Type == history.MessageVote {
		variant, did, since = "vote", fmt.Sprintf("voted in term %d", a.Term), "it was first asked"
	}
	r.report(checking.UnsyncedAck, variant, fmt.Sprintf("%s %s at %s, %v after %s, and synced no file in between",
		prose.Quote(m.Node), did, prose.Seconds(a.Sent), (a.Sent-a.Asked).Round(time.Microsecond), since), m)
}
