package raftrules

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/budget"
	"github.com/sunder-dev/sunder/checkers/internal/checkutil"
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/checkers/internal/prose"
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/history"
)

// stored checks Raft's rules for persistent state (Figure 2) and Log Matching (Figure 3) on what was read from the
// members' disks. A broken rule seldom harms a client, because that takes a crash at the wrong moment as well.
type stored struct{ checking.Options }

func (c stored) Check(ctx context.Context, h *history.History) checking.Result {
	return checkutil.Limited(ctx, c.Options, h, c.check)
}

func (stored) check(b *budget.Budget, h *history.History) checking.Result {
	notes := h.Notes()
	votes := newStoredVotes(notes)
	entries := storedEntries{notes: notes.Stored, blocks: map[blockKey]*entryBlock{}}
	entries.overwritten = overwrittenEntries(notes)
	var found []checking.Violation
	add := func(f *checking.Finding) {
		if f != nil {
			r := checking.Result{Verdict: checking.Invalid, Why: f.Anomaly.Why, Ops: f.Events(),
				Findings: []checking.Finding{*f}}
			found = checkutil.Group(found, checking.Violation{Result: r, Continued: true})
		}
	}
	unreadable := map[string]string{} // by node, if its last reading failed
	for i, s := range notes.Stored {
		if !b.Step(1+len(s.What.States)) || !b.Reserve(len(s.What.States)*checkutil.CallBytes) {
			break
		}
		unreadable[s.Node] = s.What.Err
		add(votes.read(s))
		for _, f := range entries.read(b, i) {
			add(f)
		}
	}
	for claim := range checkutil.Budgeted(b, checkutil.NoteBytes, slices.Values(notes.Claims)) {
		add(votes.elected(b, claim))
	}
	for r := range checkutil.Budgeted(b, checkutil.NoteBytes, slices.Values(notes.Reloads)) {
		add(checkReload(r, votes.excuses))
	}
	var unread []string
	members := notes.MembersAt(h.End())
	for i, node := range members {
		switch {
		case unreadable[node] == "" && len(votes.byNode[node]) > 0:
		case votes.excuses.StaysErased(node):
			votes.excuses.Count(excuse.ErasedVoter, h.Len()+i)
		default:
			unread = append(unread, node)
		}
	}
	// The items are the readings, their comparisons with the previous ones, the elections, the reloads, and the final
	// state of each member.
	comparisons := votes.readings - len(votes.byNode)
	items := votes.readings + comparisons + len(notes.Claims) + len(notes.Reloads) + len(members)
	tally := checking.NewTally(items, "observation", votes.excuses.Take())
	reloads := ""
	if n := len(notes.Reloads); n > 0 {
		reloads = "; the loaded state was checked in " + prose.Count(n, "restart")
	}
	rest := tally.Passf("in %s of disks, no term decreased and no vote changed; the winner's votes were on disk in %s; "+
		"logs matched in %s%s", prose.Count(votes.readings, "reading"), prose.Count(len(votes.confirmed), "election"),
		prose.Count(entries.compared, "comparison"), sampledRestarts(notes)+reloads)
	switch n := len(unread); {
	case n > 0:
		rest = tally.WithUndecided(n).Unknownf("the disk of %s was not read: %s", prose.Quote(unread[n-1]),
			prose.Quote(cmp.Or(unreadable[unread[n-1]], "the history has no reading of it")))
	case votes.readings == 0:
		rest = checking.Unknownf("no disk was read")
	}
	return checking.Combine(checkutil.UnlessLost(rest, notes, history.GapInDisk), found...)
}

// sampledRestarts returns a clause with the share of the restarts before which the disk was read, unless none is known
// to be left out.
func sampledRestarts(notes *history.Notes) string {
	var read, missed int
	for _, g := range notes.Gaps {
		if g.What.In == history.GapInDisk && g.What.Expected {
			missed++
		}
	}

	final, finished := notes.Phase(history.PhaseFinal)
	for _, s := range notes.Stored {
		switch {
		case finished && s.At >= final.From: // no restart follows
		case s.What.Err != "":
			missed++
		case len(s.What.States) > 0:
			read++
		}
	}

	if missed == 0 {
		return ""
	}
	return fmt.Sprintf("; the disk was read before %d of %s", read, prose.Count(read+missed, "restart"))
}

// blockEntries is the number of entries in an entryBlock.
const blockEntries = 64

type blockKey struct{ term, block uint64 }

// entryBlock has the first checksum that was seen for each of some consecutive indices of one term.
type entryBlock [blockEntries]struct {
	sum  uint32
	note int32 // 1 + the position in [history.Notes].Stored, or 0 if the entry was not seen
}

// storedEntries checks that entries with the same index and term are equal.
//
// The leader of a term creates at most one entry for each index, and other nodes only copy it. The rule therefore holds
// for any two readings, whenever they were made and whether or not the entry was committed. Equality is transitive, so
// it is enough to compare each copy with the first.
type storedEntries struct {
	notes    []history.Observed[history.Stored]
	blocks   map[blockKey]*entryBlock
	compared int
	// overwritten is the result of [overwrittenEntries].
	overwritten map[[2]uint64]string
}

// read adds the entries of the i-th note, and returns the first that differs from an earlier one. Those with the
// evidence of a known bug come on top, so that they hide no other.
func (c *storedEntries) read(b *budget.Budget, i int) (found []*checking.Finding) {
	unexplained := false
	for _, e := range c.notes[i].What.Entries {
		for k := range e.Len() {
			index := e.First + uint64(k)
			key := blockKey{e.Term, index / blockEntries}
			if c.blocks[key] == nil {
				if !b.Step(blockEntries) || !b.Reserve(8*blockEntries+checkutil.CallBytes) {
					return found
				}
				c.blocks[key] = new(entryBlock)
			}
			known := &c.blocks[key][index%blockEntries]
			if known.note == 0 {
				known.sum, known.note = e.Sum(k), int32(i+1)
				continue
			}
			c.compared++
			if known.sum == e.Sum(k) {
				continue
			}

			first, creator := c.notes[known.note-1], c.overwritten[[2]uint64{index, e.Term}]
			explained := creator != "" && (creator == first.Node || creator == c.notes[i].Node)
			if !explained && unexplained {
				continue
			}
			f := mismatch(first, c.notes[i], index, e.Term, known.sum, e.Sum(k))
			if explained {
				f.Precondition = precondition.EntryOfLaterTerm
			}
			unexplained = unexplained || !explained
			found = append(found, f)
		}
	}
	return found
}

// overwrittenEntries returns, by index and term, the deposed leaders that the tap saw creating an entry in a later
// term. It has only the entries that did not survive, so that all disks end up with the same one at that index.
func overwrittenEntries(notes *history.Notes) map[[2]uint64]string {
	creators := map[[2]uint64]string{}
	for _, m := range notes.Messages {
		e := m.What.Entry
		if e == nil || m.What.Term >= e.Term {
			continue
		}
		differs := func(other wireNote) bool {
			return other.What.Entry != nil && other.What.Entry.Contradicts(*e) && createdWhenDeposed(m, other)
		}
		if slices.ContainsFunc(notes.Messages, differs) && disksAgreeOn(notes, e.Index) {
			creators[[2]uint64{e.Index, e.Term}] = m.Node
		}
	}
	return creators
}

// disksAgreeOn reports whether all nodes have last stored the same entry at an index.
func disksAgreeOn(notes *history.Notes, index uint64) bool {
	last := map[string]history.Entry{}
	for _, s := range notes.Stored {
		for _, e := range s.What.Entries {
			if e.First <= index && index-e.First < uint64(e.Len()) {
				last[s.Node] = history.Entry{Term: e.Term, Sum: e.Sum(int(index - e.First))}
			}
		}
	}
	return len(slices.Compact(slices.Collect(maps.Values(last)))) == 1
}

func mismatch(one, other history.Observed[history.Stored], index, term uint64, sum, otherSum uint32) *checking.Finding {
	had := func(s history.Observed[history.Stored], sum uint32) checking.Evidence {
		return checkutil.Observation(s.Index, s.Node, s.At, fmt.Sprintf("had entry %d of term %d with checksum %08x",
			index, term, sum))
	}
	why := fmt.Sprintf("%s and %s stored different entries with index %d and term %d", prose.Quote(one.Node),
		prose.Quote(other.Node), index, term)
	if one.Node == other.Node {
		why = fmt.Sprintf("%s stored two different entries with index %d and term %d", prose.Quote(one.Node), index, term)
	}
	f := checking.NewFinding(checking.Anomaly{Name: checking.DivergedLog, Why: why}, "", had(one, sum),
		had(other, otherSum).AsCulprit())
	f.Term = term
	return &f
}
