package excuse

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// QuorumUncertain decides [UncertainQuorum] for survivors that did not serve from from to to, and counts the item.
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
	uncertain := l.notes.Test.Has(history.ChangesVoters)
	for _, changes := range [][]history.Said[history.Members]{l.notes.Memberships, l.notes.Voters} {
		uncertain = uncertain || slices.ContainsFunc(l.configurations(changes, settled, to), lacksMajority)
	}
	return l.countIf(uncertain, UncertainQuorum, item)
}

// configurations returns the lists of nodes that a series of changes gives from from to to. It begins with all nodes.
func (l *Ledger) configurations(changes []history.Said[history.Members], from, to time.Duration) [][]string {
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
