package excuse

import (
	"slices"
	"sort"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// The rules for votes, voters and the tap.
var (
	SupersededVote = rule(Rule{
		Name:     "superseded-vote",
		Checkers: []string{"stored"},
		Event:    "a node stores a later term, and was not seen to follow the winner of an election",
		Anomaly:  "its disk has no vote in that election",
		Node:     "that node",
		Period:   "that term",
		Why: "A node may vote and learn of a later term before it syncs. It then stores only the later term, which " +
			"also keeps it from voting again. A tap that missed nothing must have seen the vote.",
	})
	UnknownVoters = rule(Rule{
		Name: "unknown-voters", windows: unknownVoters,
		Checkers: []string{"wire", "stored"},
		Event:    "the settings let the server change its voters",
		Anomaly:  "an election or a commit lacks a majority of the launched nodes",
		Node:     "any",
		Period:   "until it reports that all nodes vote, if that stays so to the end; otherwise the whole run",
		Why:      "The size of a quorum is not known.",
	})
	JoiningVoters = rule(Rule{
		Name: "joining-voters", windows: joiningVoters,
		Checkers: []string{"wire"},
		Event:    "the members of a target file join at the launch",
		Anomaly:  "an election or a commit lacks a majority of the launched nodes",
		Node:     "any",
		Period:   "until a second after the last node has sent its first message",
		Why:      "A node that has not joined is no voter. It sends nothing until a leader has added it.",
	})
	MissingVoter = rule(Rule{
		Name: "missing-voter", windows: changedVoters,
		Checkers: []string{"wire"},
		Event:    "a member is replaced or stopped gracefully, or the settings let the server change its voters",
		Anomaly:  "exactly half of the members elect a leader or commit an entry",
		Node:     "any",
		Period:   "the rest of the run; with those settings, all of it",
		Why:      "Half of the members are a majority while one is not a voter.",
	})
	uncertainQuorum = rule(Rule{
		Name:     "uncertain-quorum",
		Checkers: []string{"recovery"},
		Event:    "the members or the reported voters change",
		Anomaly:  "the survivors of a fault do not serve, and lack a majority of the old or the new list",
		Node:     "any",
		Period:   "until a survivor acknowledges a later write",
		Why:      "A member may not know yet that the change is committed.",
	})
	UnreportedVoters = rule(Rule{
		Name: "unreported-voters", Effect: Undecided, windows: unreportedVoters,
		Checkers: []string{"recovery"},
		Event:    "the settings let the server change its voters",
		Anomaly:  "the survivors of a fault do not serve",
		Node:     "any",
		Period:   "until the server first reports its voters",
		Why:      "The survivors may not be a majority of the voters.",
	})
	TapLoss = rule(Rule{
		Name: "tap-loss", windows: tapLosses,
		Checkers: []string{"wire"},
		Event:    "the tap reports that it missed traffic",
		Anomaly:  "a rule is broken whose proof needs every message",
		Node:     "any",
		Period:   "the terms that began before all connections were readable, and all members had been heard again",
		Why:      "The missing vote or acknowledgement may have been sent.",
	})
)

// QuorumUncertain decides [uncertainQuorum] for survivors that did not serve from from to to, and counts the item.
//
// A member may act on an older configuration until it has applied the change, so the survivors must be a majority of
// both (Ongaro's thesis 4.1). A write that one of them acknowledges settles the changes from before its start.
func (l *Ledger) QuorumUncertain(
	item int, survivors []string, from, to time.Duration, isWrite func(history.Call) bool,
) bool {
	settled := time.Duration(0)
	for c := range l.calls {
		if c.Begin() >= from {
			break
		}
		if c.Kind() == history.OK && c.End() <= from && slices.Contains(survivors, c.Node()) && isWrite(c) {
			settled = c.Begin()
		}
	}

	lacksMajority := func(voters []string) bool {
		present := 0
		for _, node := range voters {
			if slices.Contains(survivors, node) {
				present++
			}
		}
		return 2*present <= len(voters)
	}
	uncertain := false
	for _, changes := range [][]history.Observed[history.Members]{l.notes.Memberships, l.notes.Voters} {
		uncertain = uncertain || slices.ContainsFunc(l.configurations(changes, settled, to), lacksMajority)
	}
	return l.countIf(uncertain, uncertainQuorum, item)
}

// configurations returns the lists of nodes that a series of changes gives from from to to. It begins with all nodes.
func (l *Ledger) configurations(changes []history.Observed[history.Members], from, to time.Duration) [][]string {
	if len(changes) == 0 {
		return nil
	}
	all := [][]string{l.notes.MembersAt(-1)}
	for _, c := range changes {
		switch {
		case c.At <= from:
			all[0] = c.What.Nodes
		case c.At <= to:
			all = append(all, c.What.Nodes)
		}
	}
	return all
}

// unknownVoters needs a finished run to trust the reports, because a change is reported only after it took effect.
func unknownVoters(l *Ledger) []Window {
	reports, taps := l.notes.Voters, l.notes.Taps
	allVote := func(r history.Observed[history.Members]) bool { return len(r.What.Nodes) == len(l.notes.MembersAt(-1)) }
	someLack := func(r history.Observed[history.Members]) bool { return !allVote(r) }
	_, finished := l.notes.Phase(history.PhaseEnd)
	if i := slices.IndexFunc(reports, allVote); finished && i >= 0 && !slices.ContainsFunc(reports[i:], someLack) {
		return []Window{{To: reports[i].At}}
	}
	return wholeRunIf(l.notes.Test == nil || l.notes.Test.Has(history.ChangesVoters) ||
		len(taps) > 0 && taps[0].What.Off == "" && !taps[0].What.AllVote)
}

// joinTime is how long a leader may take to commit the addition of a member that answers it.
const joinTime = time.Second

func joiningVoters(l *Ledger) []Window {
	if !l.notes.Test.Has(history.JoinsAtLaunch) {
		return nil
	}
	heard := map[string]bool{}
	for _, m := range l.notes.Messages {
		heard[m.Node] = true
		if len(heard) == len(l.notes.Test.Nodes) {
			return []Window{{To: m.At + joinTime}}
		}
	}
	return wholeRunIf(true)
}

func unreportedVoters(l *Ledger) []Window {
	if !l.notes.Test.Has(history.ChangesVoters) {
		return nil
	}
	w := Window{To: history.Never, Cause: "the server may have changed its voters, and had not reported them"}
	if len(l.notes.Voters) > 0 {
		w.To = l.notes.Voters[0].At
	}
	return []Window{w}
}

// TapMissed decides [TapLoss] for the message with some index, and counts it. The question is whether the tap may have
// missed earlier messages of a term, or of a later one.
func (l *Ledger) TapMissed(message int, term uint64) bool {
	return l.countIf(l.tapMissed(message, term), TapLoss, message)
}

func (l *Ledger) tapMissed(message int, term uint64) bool {
	taps := l.notes.Taps
	before := sort.Search(len(taps), func(i int) bool { return taps[i].Index >= message })
	if before == 0 {
		return false
	}
	tap := taps[before-1].What
	return tap.Lost != "" && (tap.WholeFrom == 0 || term < tap.WholeFrom)
}

// tapLosses returns the periods from each loss until the first message of a term that is whole.
func tapLosses(l *Ledger) (all []Window) {
	for _, tap := range l.notes.Taps {
		if tap.What.Lost == "" || tap.What.WholeFrom != 0 {
			continue
		}
		w := Window{From: tap.At, To: history.Never}
		if i := slices.IndexFunc(l.notes.Messages, func(m history.Observed[history.Message]) bool {
			return m.Index > tap.Index && !l.tapMissed(m.Index, m.What.Term)
		}); i >= 0 {
			w.To = l.notes.Messages[i].At
		}
		all = append(all, w)
	}
	return all
}

// changedVoters returns the time from which the cluster may have had a voter fewer. A change is recorded only after it
// took effect, so the fault that may lead to it counts too.
func changedVoters(l *Ledger) (all []Window) {
	from := func(at time.Duration) { all = append(all, Window{From: at, To: history.Never}) }
	for _, f := range l.notes.Faults {
		if len(f.Impact.Erased)+len(f.Impact.Stopped) > 0 {
			from(f.Began)
		}
	}
	for _, m := range l.notes.Memberships {
		from(m.At)
	}
	if len(l.notes.Voters) > 0 { // the server may change them between two reports
		from(0)
	}
	return all
}
