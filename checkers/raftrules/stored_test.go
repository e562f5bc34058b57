package raftrules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// diskHistory builds the history of a cluster of three nodes.
type diskHistory struct {
	t  *testing.T
	h  *history.History
	at int
}

func newDiskHistory(t *testing.T) *diskHistory {
	d := &diskHistory{t: t, h: &history.History{}}
	checktest.AddNote(t, d.h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2", "n3"}})
	checktest.AddNote(t, d.h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	return d
}

func (d *diskHistory) note(f, node string, value any) *diskHistory {
	d.at++
	checktest.AddNote(d.t, d.h, d.at, history.Observer, f, node, value)
	return d
}

func (d *diskHistory) won(node string, term uint64) *diskHistory {
	return d.note(history.FClaim, node, history.Claim{Term: term, Source: "log"})
}

func (d *diskHistory) states(node string, states ...history.HardState) *diskHistory {
	return d.note(history.FStored, node, history.Stored{States: states})
}

// entries records one entry for each byte of data.
func (d *diskHistory) entries(node string, term, first uint64, data string) *diskHistory {
	var s history.Stored
	for i := range data {
		s.AddEntry(first+uint64(i), term, 0, []byte(data[i:i+1]))
	}
	return d.note(history.FStored, node, s)
}

func (d *diskHistory) fault(impact history.Impact) *diskHistory {
	checktest.AddFault(d.t, d.h, "mine", impact, d.at+1, d.at+2, func() {})
	d.at += 2
	return d
}

func (d *diskHistory) members(nodes ...string) *diskHistory {
	d.at++
	checktest.AddNote(d.t, d.h, d.at, history.Controller, history.FMembers, "", history.Members{Nodes: nodes})
	return d
}

// all gives each node a reading in a late term.
func (d *diskHistory) all() *diskHistory {
	return d.states("n1", inTerm(99)).states("n2", inTerm(99)).states("n3", inTerm(99))
}

// reloads records a restart of n2, whose files have term 7 and end with entry 50 of term 6.
func (d *diskHistory) reloads(term, index, logTerm, snapshot uint64) *diskHistory {
	return d.note(history.FReload, "n2", history.Reload{
		Stored: history.LogState{Term: 7, LastIndex: 50, LastTerm: 6},
		Loaded: history.LogState{Term: term, LastIndex: index, LastTerm: logTerm, Snapshot: snapshot},
	}).all()
}

func (d *diskHistory) tap(tap history.Tap) *diskHistory {
	tap.AllVote = true
	checktest.AddNote(d.t, d.h, d.at, history.Controller, history.FTap, "", tap)
	return d
}

// movedOn records disks on which only n1 voted for itself in term 2, and n2 went on to term 3.
func (d *diskHistory) movedOn() {
	d.states("n1", voted(2, "n1")).states("n2", inTerm(2), inTerm(3)).states("n3", voted(2, "n3"), inTerm(3))
}

func inTerm(term uint64) history.HardState { return history.HardState{Term: term} }

func voted(term uint64, candidate string) history.HardState {
	return history.HardState{Term: term, Voted: true, For: candidate}
}

func TestStored(t *testing.T) {
	n2 := []string{"n2"}
	for _, tt := range []struct {
		name      string
		build     func(*diskHistory)
		verdict   checking.Verdict
		signature string
		detail    string
	}{
		{"a quorum has the vote", func(d *diskHistory) {
			d.won("n1", 2).states("n1", voted(2, "n1")).states("n2", inTerm(2), voted(2, "n1")).states("n3", inTerm(1))
		}, checking.Valid, "", "on disk in 1 election"},
		{"only the winner has it", func(d *diskHistory) {
			d.won("n1", 2).states("n1", voted(2, "n1")).states("n2", inTerm(0), inTerm(2)).states("n3", inTerm(2))
		}, checking.Invalid, "stored/unsaved-vote", "unsaved-vote term=2 n1@1 n2@3 n3@4; 2 votes"},
		{"the others voted for a rival, by its alias", func(d *diskHistory) {
			d.note(history.FAlias, "n3", history.Alias{Alias: "beef"}).won("n1", 2)
			d.states("n2", voted(2, "beef")).states("n3", voted(2, "beef"))
		}, checking.Invalid, "stored/unsaved-vote", "unsaved-vote term=2 n1@2 n2@3 n3@4"},
		{"an unknown candidate may be the winner", func(d *diskHistory) {
			d.won("n1", 2).states("n1", voted(2, "")).states("n2", voted(2, "cafe")).states("n3", inTerm(2))
		}, checking.Valid, "", "in 1 election"},
		{"a later vote has replaced it", func(d *diskHistory) {
			d.won("n1", 2).states("n1", voted(2, "")).states("n2", voted(3, "")).states("n3", inTerm(2))
		}, checking.Valid, "", "in 0 elections"},
		{"a later term was synced in its place", func(d *diskHistory) { d.won("n1", 2).movedOn() }, checking.Valid, "", "in 0 elections"},
		{"the voter followed the winner first", func(d *diskHistory) {
			d.won("n1", 2).note(history.FStatus, "n2", history.Status{Role: "follower", Term: 2, Leader: "n1"}).movedOn()
		}, checking.Invalid, "stored/unsaved-vote", ""},
		{"the voter acknowledged an entry first", func(d *diskHistory) {
			d.tap(history.Tap{})
			d.won("n1", 2).note(history.FMessage, "n2", history.Message{Type: history.MessageAck, To: "n1", Term: 2, Index: 5}).movedOn()
		}, checking.Invalid, "stored/unsaved-vote", ""},
		{"the voter reached the later term too late", func(d *diskHistory) {
			d.won("n1", 2).at += 1000
			d.note(history.FStatus, "n2", history.Status{Role: "follower", Term: 2}).movedOn()
		}, checking.Invalid, "stored/unsaved-vote", ""},
		{"the tap saw the superseded vote", func(d *diskHistory) {
			d.tap(history.Tap{}).note(history.FMessage, "n2", history.Message{Type: history.MessageVote, To: "n1", Term: 2})
			d.won("n1", 2).tap(history.Tap{Messages: 9}).movedOn()
		}, checking.Valid, "", ""},
		{"the tap saw no such vote", func(d *diskHistory) { d.won("n1", 2).tap(history.Tap{Messages: 9}).movedOn() },
			checking.Invalid, "stored/unsaved-vote", ""},
		{"the tap may have missed it", func(d *diskHistory) { d.won("n1", 2).tap(history.Tap{Messages: 9, Lost: "a gap"}).movedOn() },
			checking.Valid, "", ""},
		{"readings before the election say nothing", func(d *diskHistory) {
			d.states("n1", inTerm(1)).states("n2", inTerm(1)).states("n3", inTerm(1)).won("n1", 2)
		}, checking.Valid, "", ""},
		{"a voter was wiped", func(d *diskHistory) {
			d.won("n1", 2).fault(history.Impact{Erased: n2})
			d.states("n1", voted(2, "n1")).states("n2", inTerm(0)).states("n3", inTerm(2))
		}, checking.Valid, "", ""},
		{"a later change of members does not lower the quorum", func(d *diskHistory) {
			d.fault(history.Impact{Erased: []string{"n1"}}).members("n2", "n3").members("n1", "n2", "n3").won("n1", 2)
			d.states("n1", voted(2, "n1")).states("n2", inTerm(2)).states("n3", inTerm(2)).members("n1", "n2")
		}, checking.Invalid, "stored/unsaved-vote", ""},
		{"a wiped disk cannot be read", func(d *diskHistory) {
			d.won("n1", 2).fault(history.Impact{Erased: n2}).states("n1", voted(2, "n1")).states("n3", voted(2, "n1"))
		}, checking.Valid, "", ""},
		{"the disk of a replacement cannot be read", func(d *diskHistory) {
			checktest.AddFault(t, d.h, "mine", history.Impact{Erased: n2}, 0, 3, func() { d.members("n1", "n3").members("n1", "n2", "n3") })
			d.at = 3
			d.won("n1", 2).states("n1", voted(2, "n1")).states("n3", voted(2, "n1"))
		}, checking.Unknown, "", ""},
		{"a power failure is no excuse", func(d *diskHistory) {
			d.won("n1", 2).fault(history.Impact{Unsynced: n2}).states("n2", inTerm(1)).states("n3", inTerm(2))
		}, checking.Invalid, "stored/unsaved-vote", ""},
		{"a vote changes", func(d *diskHistory) { d.states("n1", voted(2, "n1"), voted(2, "n2")) },
			checking.Invalid, "stored/double-vote", "double-vote term=2 n1@1 !n1@1"},
		{"a vote changes between readings", func(d *diskHistory) {
			d.states("n1", voted(2, "n1")).states("n1", voted(2, "n2"), inTerm(3))
		}, checking.Invalid, "stored/double-vote", ""},
		{"a vote is withdrawn", func(d *diskHistory) { d.states("n1", voted(2, "n1"), inTerm(2)) },
			checking.Invalid, "stored/unsaved-vote", "unsaved-vote term=2 n1@1 !n1@1"},
		{"a term falls", func(d *diskHistory) { d.states("n1", inTerm(3), inTerm(2)) }, checking.Invalid, "stored/forgotten-term", ""},
		{"a term falls in a kill", func(d *diskHistory) {
			d.states("n2", inTerm(3)).fault(history.Impact{Killed: n2}).states("n2", inTerm(2))
		}, checking.Invalid, "stored/forgotten-term", ""},
		{"a term that was not synced falls", func(d *diskHistory) {
			d.states("n2", voted(3, "n1")).fault(history.Impact{Unsynced: n2}).states("n2", inTerm(2)).all()
		}, checking.Valid, "", ""},
		{"logs overlap", func(d *diskHistory) { d.entries("n1", 2, 62, "abcd").entries("n2", 2, 64, "cde").all() },
			checking.Valid, "", "matched in 2 comparisons"},
		{"another term overwrites", func(d *diskHistory) { d.entries("n1", 2, 5, "ab").entries("n1", 3, 6, "x").all() }, checking.Valid, "", ""},
		{"logs differ", func(d *diskHistory) { d.entries("n1", 2, 62, "abcd").entries("n2", 2, 64, "cx") },
			checking.Invalid, "stored/diverged-log", "diverged-log term=2 n1@1 !n2@2; index 65"},
		{"a faithful reload", func(d *diskHistory) { d.reloads(7, 50, 6, 40) }, checking.Valid, "", "checked in 1 restart"},
		{"a snapshot is ahead of the log", func(d *diskHistory) { d.reloads(7, 80, 7, 80) }, checking.Valid, "", ""},
		{"another term is loaded", func(d *diskHistory) { d.reloads(6, 50, 6, 40) }, checking.Invalid, "stored/misloaded-state/term", ""},
		{"entries are not loaded", func(d *diskHistory) { d.reloads(7, 40, 6, 40) }, checking.Invalid, "stored/misloaded-state/log", ""},
		{"an overwritten entry is loaded", func(d *diskHistory) { d.reloads(7, 50, 5, 40) }, checking.Invalid, "stored/misloaded-state/log", ""},
		{"overwritten entries follow the snapshot", func(d *diskHistory) { d.reloads(7, 60, 5, 50) },
			checking.Invalid, "stored/misloaded-state/beyond-snapshot", ""},
		{"a power failure does not excuse a reload", func(d *diskHistory) { d.fault(history.Impact{Unsynced: n2}).reloads(7, 45, 6, 40) },
			checking.Invalid, "stored/misloaded-state/log", ""},
		{"the files were replaced after the reading", func(d *diskHistory) { d.fault(history.Impact{Erased: n2}).reloads(7, 60, 6, 40) },
			checking.Valid, "", ""},
		{"a disk cannot be read", func(d *diskHistory) { d.all().note(history.FStored, "n2", history.Stored{Err: "no"}) },
			checking.Unknown, "", "the disk of n2 was not read: no"},
		{"nothing was read", func(*diskHistory) {}, checking.Unknown, "", "was not read"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := newDiskHistory(t)
			tt.build(d)
			require.NoError(t, d.h.Notes().Err())
			r := checking.DefaultOptions().Judge(t.Context(), "stored", stored{}, d.h)
			checktest.RequireResult(t, r, tt.verdict, tt.detail)
			if tt.verdict == checking.Invalid {
				require.Equal(t, tt.signature, r.Findings[0].Signature)
			}
		})
	}
}

// Autopilot may have removed two of five voters, so that two votes win.
func TestAQuorumOfUnknownVoters(t *testing.T) {
	for name, c := range map[string]struct {
		test history.Test
		want checking.Verdict
	}{
		"recorded":     {history.Test{Traits: map[history.Trait]bool{history.ChangesVoters: true}}, checking.Valid},
		"inferred":     {history.Test{Target: "consul@v1.21.0", Options: map[string]string{"server-config": "a.hcl"}}, checking.Valid},
		"fixed voters": {history.Test{Target: "consul@v1.21.0"}, checking.Invalid},
	} {
		d := &diskHistory{t: t, h: &history.History{}}
		c.test.Nodes = []string{"n1", "n2", "n3", "n4", "n5"}
		checktest.AddNote(t, d.h, 0, history.Controller, history.FTest, "", c.test)
		d.won("n4", 3)
		for _, n := range c.test.Nodes[:3] {
			d.states(n, voted(2, ""))
		}
		d.states("n4", voted(3, "")).states("n5", voted(3, ""))
		r := checktest.Check(t, "stored", d.h)
		require.Equal(t, c.want, r.Verdict, name)
		require.Equal(t, c.want == checking.Valid, r.Tally.Excused["unknown-voters"] == 1, name)
	}
}

// n1 is deposed, and has stored x where its successor n2 has a.
func TestOnlyAnOverwrittenEntryOfADeposedLeaderHasThePrecondition(t *testing.T) {
	const known = "entry-of-later-term"
	for name, c := range map[string]struct {
		sentIn uint64
		n1     []string // its readings, from index 5 on
		want   []history.Precondition
	}{
		"overwritten":            {2, []string{"x", "a"}, []history.Precondition{known}},
		"it survives":            {2, []string{"x"}, []history.Precondition{""}},
		"sent in its own term":   {3, []string{"x", "a"}, []history.Precondition{""}},
		"the next entry differs": {2, []string{"xy", "a"}, []history.Precondition{known, ""}},
	} {
		d := newDiskHistory(t).entries("n2", 3, 5, "ab")
		checktest.AddNote(t, d.h, d.at, history.Controller, history.FTap, "", fullTap)
		sent := func(node string, term uint64, sum uint32) {
			entry := &history.Entry{Index: 5, Term: 3, Sum: sum}
			d.note(history.FMessage, node, history.Message{Type: history.MessageAppend, To: "n3", Term: term, Entry: entry})
		}
		sent("n2", 3, 1)
		sent("n1", c.sentIn, 2)
		for _, data := range c.n1 {
			d.entries("n1", 3, 5, data)
		}
		require.NoError(t, d.h.Notes().Err())

		var got []history.Precondition
		for _, f := range checking.DefaultOptions().Judge(t.Context(), "stored", stored{}, d.h).Findings {
			got = append(got, f.Precondition)
		}
		require.Equal(t, c.want, got, name)
	}
}
