package raftrules

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/harness/history"
)

// A reading has the terms and votes that were on a node's disk at one time.
type reading struct {
	history.Observed[history.Stored]
	votes map[uint64]history.HardState // by term
}

// storedVotes checks the terms and votes on the members' disks.
type storedVotes struct {
	notes     *history.Notes
	excuses   *excuse.Ledger
	names     map[string]string // of nodes, by name and by alias
	byNode    map[string][]reading
	readings  int
	confirmed map[uint64]bool // the terms in which a quorum has stored its vote
}

func newStoredVotes(notes *history.Notes) *storedVotes {
	v := &storedVotes{
		notes: notes, names: map[string]string{}, byNode: map[string][]reading{}, confirmed: map[uint64]bool{},
		excuses: excuse.ForNotes(notes),
	}
	for _, node := range notes.MembersAt(-1) {
		v.names[node] = node
	}
	for _, a := range notes.Aliases {
		v.names[a.What.Alias] = a.Node
	}
	return v
}

// read adds a reading, and returns the first of its states that contradicts an earlier one.
//
// The states of one reading are in the order in which the node wrote them, so each must follow from the one before. Two
// readings may overlap, so only the last state of the earlier one is compared with the later reading: with its vote in
// the same term if it has one, and otherwise with its last state.
func (v *storedVotes) read(s history.Observed[history.Stored]) *checking.Finding {
	states := s.What.States
	if len(states) == 0 {
		return nil
	}
	now, earlier := reading{s, map[uint64]history.HardState{}}, v.byNode[s.Node]
	for _, state := range states {
		if state.Voted {
			now.votes[state.Term] = state
		}
	}
	v.byNode[s.Node] = append(earlier, now)
	v.readings++
	for i := 1; i < len(states); i++ {
		if f := v.follows(now, states[i-1], now, states[i]); f != nil {
			return f
		}
	}
	// A state that was not synced may be lost, because no other node has heard of it.
	if len(earlier) == 0 ||
		v.excuses.Excuses(s.Index, s.Node, earlier[len(earlier)-1].At, s.At, excuse.ErasedDisk, excuse.PowerFailure) {
		return nil
	}
	before := earlier[len(earlier)-1]
	last, next := before.What.States[len(before.What.States)-1], states[len(states)-1]
	if vote, ok := now.votes[last.Term]; ok && last.Term <= next.Term {
		next = vote
	}
	return v.follows(before, last, now, next)
}

// follows checks that a node may store the state next after the state last.
//
// A term never decreases, and a new term resets the vote. Within a term, the only legal change is from no vote to a
// vote. Both rules are transitive, so they hold even if the states in between were not seen.
func (v *storedVotes) follows(
	from reading, last history.HardState, to reading, next history.HardState,
) *checking.Finding {
	var name string
	switch {
	case next.Term < last.Term:
		name = checking.ForgottenTerm
	case next.Term > last.Term || !last.Voted:
		return nil
	case !next.Voted:
		name = checking.UnsavedVote
	case last.For != "" && next.For != "" && last.For != next.For:
		name = checking.DoubleVote
	default:
		return nil
	}
	why := fmt.Sprintf("%s stored %s, and later %s", prose.Quote(to.Node), v.describe(last), v.describe(next))
	f := checking.NewFinding(checking.Anomaly{Name: name, Why: why}, "",
		checkutil.Observation(from.Index, from.Node, from.At, "had stored "+v.describe(last)),
		checkutil.Observation(to.Index, to.Node, to.At, "had then stored "+v.describe(next)).AsCulprit())
	f.Term = last.Term
	return &f
}

func (v *storedVotes) describe(s history.HardState) string {
	candidate, known := v.names[s.For]
	switch {
	case !s.Voted:
		return fmt.Sprintf("term %d without a vote", s.Term)
	case known:
		return fmt.Sprintf("a vote for %s in term %d", prose.Quote(candidate), s.Term)
	case s.For != "":
		return fmt.Sprintf("a vote for %s in term %d", prose.Quote(s.For), s.Term)
	}
	return fmt.Sprintf("a vote in term %d", s.Term)
}

// elected checks that a quorum may have stored a vote for the winner of an election.
//
//  1. The winner had the votes of a quorum before it claimed the term, and each voter stored its vote before it
//     answered. All these votes were therefore on disk before the claim.
//  2. A vote never changes within a term. A voter's first reading after the claim has the vote, unless it reaches back
//     only to a later term, a fault erased the vote, or the voter stored a later term in its place.
//  3. A node whose reading lacks the vote for none of these reasons did not store it. Every other node may have,
//     including one that was not read. If those are fewer than the smallest possible quorum, the winner counted a vote
//     that was not stored, or had too few.
func (v *storedVotes) elected(b *budget.Budget, claim history.Observed[history.Claim]) *checking.Finding {
	nodes, term := v.notes.MembersAt(-1), claim.What.Term
	quorum := v.leastQuorum(claim.At)
	if len(nodes) < 2 { // a single node may lead before it has stored anything
		return nil
	}
	won := checkutil.Observation(claim.Index, claim.Node, claim.At, fmt.Sprintf("won term %d", term))
	proof, lacking, found, erased := []checking.Evidence{won}, []string(nil), 0, 0
	var abstained []reading // of the lacking nodes that voted for nobody else
	for _, node := range nodes {
		b.Step(1 + len(v.byNode[node]))
		i := slices.IndexFunc(v.byNode[node], func(r reading) bool { return r.Index > claim.Index })
		if i < 0 {
			continue
		}
		r := v.byNode[node][i]
		vote, voted := r.votes[term]
		candidate, known := v.names[vote.For]
		switch {
		case voted && (!known || candidate == claim.Node):
			found++
		case r.What.States[0].Term > term: // the disk no longer has that term
		case v.mayHaveLostVote(node, claim, r):
			erased++
		default:
			if !voted {
				abstained = append(abstained, r)
			}
			lacking = append(lacking, prose.Quote(node))
			proof = append(proof, checkutil.Observation(r.Index, node, r.At,
				fmt.Sprintf("had no vote for %s in term %d on its disk", prose.Quote(claim.Node), term)))
		}
	}
	if found >= quorum {
		v.confirmed[term] = true
	}
	switch possible := len(nodes) - len(lacking); {
	case possible-erased > len(nodes)/2:
		return nil
	case possible >= quorum:
		v.excuses.Count(excuse.ErasedVoter, claim.Index)
		return nil
	case possible+v.superseded(b, abstained, claim) >= quorum:
		v.excuses.Count(excuse.SupersededVote, claim.Index)
		return nil
	case v.excuses.Excuses(claim.Index, claim.Node, v.beforeCandidacy(claim), claim.At, excuse.UnknownVoters):
		return nil
	}
	// A disk does not show whether its node voted, so the sentence blames none of them.
	why := fmt.Sprintf("%s won term %d, which takes %s, but the disks hold at most %d: a vote was not stored, or it "+
		"won with too few", prose.Quote(claim.Node), term, prose.Count(quorum, "vote"), len(nodes)-len(lacking))
	f := checking.NewFinding(checking.Anomaly{Name: checking.UnsavedVote, Why: why}, "", proof...)
	f.Term, f.From, f.At = term, claim.At, claim.At // the readings come much later
	return &f
}

// superseded counts the readings that may have a later term in place of a vote for the winner. That term was stored
// before the vote was sent, and so before the claim.
func (v *storedVotes) superseded(b *budget.Budget, readings []reading, claim history.Observed[history.Claim]) (n int) {
	for _, r := range readings {
		b.Step(len(v.notes.Statuses) + len(v.notes.Messages))
		stayed := slices.ContainsFunc(v.notes.Statuses, func(s history.Observed[history.Status]) bool {
			return s.Node == r.Node && !s.What.Vague && s.What.Term <= claim.What.Term &&
				s.At > claim.At+checkutil.MaxStatusDelay
		})
		if !stayed && v.excuses.VoteSuperseded(r.Node, r.What.States[len(r.What.States)-1].Term, claim) {
			n++
		}
	}
	return n
}

// mayHaveLostVote reports whether a fault explains why a reading lacks a vote. The disk of a member that was replaced
// is intact, so it has every vote for a term that began afterwards.
func (v *storedVotes) mayHaveLostVote(node string, claim history.Observed[history.Claim], r reading) bool {
	if v.excuses.Covers(excuse.LostSyncedData, node, r.At, r.At) {
		return true
	}
	return v.excuses.Covers(excuse.ErasedDisk, node, v.beforeCandidacy(claim), r.At)
}

// beforeCandidacy returns a time at which the winner of an election had not yet asked for its votes.
func (v *storedVotes) beforeCandidacy(claim history.Observed[history.Claim]) (at time.Duration) {
	for _, s := range v.notes.Statuses {
		if s.Index < claim.Index && s.Node == claim.Node && s.What.Term < claim.What.Term && !s.What.Vague {
			at = s.At - checkutil.MaxStatusDelay
		}
	}
	for _, m := range v.notes.Messages {
		if m.Node == claim.Node && m.What.Term < claim.What.Term && m.Index < claim.Index {
			at = max(at, m.What.Asked) // it answered this in an earlier term
		}
	}
	return at
}

// leastQuorum returns the fewest votes that can have won an election at a time. Once members have been replaced, a
// candidate may use any earlier configuration, and one of its members may not be a voter yet.
func (v *storedVotes) leastQuorum(at time.Duration) int {
	voters := len(v.notes.MembersAt(-1))
	erased := func(node string) bool { return v.excuses.Covers(excuse.ErasedVoter, node, at, at) }
	if slices.ContainsFunc(v.notes.MembersAt(-1), erased) {
		learners := 0 // until a member has been added
		changing := func(node string) bool { return v.excuses.Covers(excuse.ErasedDisk, node, at, at) }
		for i, m := range v.notes.Memberships {
			if m.At > at && !slices.ContainsFunc(v.notes.MembersAt(-1), changing) { // a change is recorded when it is done
				break
			}
			if i > 0 && len(m.What.Nodes) > len(v.notes.Memberships[i-1].What.Nodes) {
				learners = 1
			}
			voters = min(voters, len(m.What.Nodes)-learners)
		}
	}
	return voters/2 + 1
}
