package raftrules

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/checkers/precondition"
	"github.com/sunder-dev/sunder/harness/history"
)

// tapHistory builds the history of a run of three nodes with a tap. Events are a second apart.
type tapHistory struct {
	t       *testing.T
	events  []history.Event
	tap     history.Tap
	started map[string]time.Duration
}

func newTapHistory(t *testing.T, tap history.Tap, traits ...history.Trait) *tapHistory {
	test := history.Test{Version: 1, Nodes: []string{"n1", "n2", "n3"}, Checkers: []string{"wire"}}
	for _, trait := range traits {
		test.Traits = map[history.Trait]bool{trait: true}
	}
	return newTapHistoryOf(t, tap, test)
}

func newTapHistoryOf(t *testing.T, tap history.Tap, test history.Test) *tapHistory {
	w := &tapHistory{t: t, tap: tap, started: map[string]time.Duration{}}
	w.add(history.Controller, history.Note, history.FTest, "", test)
	w.add(history.Controller, history.Note, history.FTap, "", tap)
	w.add(history.Controller, history.Note, history.FPhase, "", history.PhaseLoad)
	return w
}

func (w *tapHistory) now() time.Duration { return time.Duration(len(w.events)) * time.Second }

func (w *tapHistory) add(process int, kind history.Kind, f, node string, value any) {
	text, err := json.Marshal(value)
	require.NoError(w.t, err)
	w.events = append(w.events,
		history.Event{Index: len(w.events), At: w.now(), Process: process, Kind: kind, F: f, Node: node, Value: text})
}

func (w *tapHistory) send(from, to string, kind history.MessageType, term uint64, m history.Message) {
	m.Type, m.To, m.Term, m.Sent, m.Started = kind, to, term, w.now(), w.started[from]
	w.add(history.Observer, history.Note, history.FMessage, from, m)
}

func (w *tapHistory) ask(from, to string, term, index, logTerm uint64) {
	w.send(from, to, history.MessageRequestVote, term, history.Message{Index: index, LogTerm: logTerm})
}

func (w *tapHistory) vote(from, to string, term uint64) {
	w.send(from, to, history.MessageVote, term, history.Message{})
}

func (w *tapHistory) beat(from, to string, term uint64) {
	w.send(from, to, history.MessageHeartbeat, term, history.Message{})
}

func (w *tapHistory) elect(leader, voter string, term, index, logTerm uint64) {
	w.ask(leader, voter, term, index, logTerm)
	w.vote(voter, leader, term)
	w.beat(leader, voter, term)
}

func (w *tapHistory) commit(from string, term, commit uint64, holders ...string) {
	w.send(from, "n2", history.MessageAppend, term, history.Message{Commit: commit, Holders: holders})
}

func (w *tapHistory) entry(from string, term uint64, e history.Entry) {
	w.send(from, "n2", history.MessageAppend, term, history.Message{Entry: &e})
}

func (w *tapHistory) ack(from, to string, term, index uint64) {
	w.send(from, to, history.MessageAck, term, history.Message{Index: index, LogTerm: term})
}

// answer sends an answer of n2 to n1 in term 2. The last sync began at the given time after the question.
func (w *tapHistory) answer(kind history.MessageType, synced time.Duration) {
	asked := w.now() - time.Second/2
	w.send("n2", "n1", kind, 2, history.Message{Index: 5, LogTerm: 2, Asked: asked, Synced: new(asked + synced)})
}

func (w *tapHistory) restart(node string) { w.started[node] = w.now() - time.Millisecond }

func (w *tapHistory) wipe(node string) {
	id, impact := len(w.events), history.Impact{Down: []string{node}, Erased: []string{node}}
	w.add(history.Nemesis, history.Invoke, "x", "", history.FaultEvent{ID: id, Fault: []byte(`{}`), DeclaredImpact: &impact})
	w.add(history.Nemesis, history.OK, "x", "", history.FaultEvent{ID: id, Evidence: []byte(`{"a":1}`)})
	w.add(history.Nemesis, history.Invoke, history.FHeal, "", history.FaultEvent{ID: id})
	w.restart(node)
	w.add(history.Nemesis, history.OK, history.FHeal, "", history.FaultEvent{ID: id})
}

func (w *tapHistory) lose() {
	w.tap.Lost = "it fell behind"
	w.wholeFrom(0)
}

func (w *tapHistory) wholeFrom(term uint64) {
	w.tap.WholeFrom = term
	w.add(history.Controller, history.Note, history.FTap, "", w.tap)
}

func (w *tapHistory) wait(seconds int) {
	for range seconds {
		w.add(history.Controller, history.Note, history.FTap, "", w.tap)
	}
}

func (w *tapHistory) check() checking.Result {
	h := &history.History{}
	for _, e := range w.events {
		require.NoError(w.t, h.Append(e))
	}
	results, err := checktest.BuiltIn().Run(w.t.Context(), h, []string{"wire"}, checking.Options{})
	require.NoError(w.t, err)
	require.Len(w.t, results, 1, results[0].Why)
	return results[0]
}

var fullTap = history.Tap{Protocol: "p", Syncs: true, SelfVote: true, AllVote: true}

// Each scenario starts with n1 as the leader of term 2, elected by n2 with a log up to entry 3 of term 1.
func TestWireRules(t *testing.T) {
	noSync, lateSelfVote, someVote := fullTap, fullTap, fullTap
	noSync.NoSync, lateSelfVote.SelfVote, someVote.AllVote = true, false, false
	etcd := fullTap
	etcd.Protocol = probingProtocol
	recovered := func(w *tapHistory) { w.lose(); w.wholeFrom(3) }
	revote := func(between func(w *tapHistory)) func(*tapHistory) {
		return func(w *tapHistory) { between(w); w.vote("n2", "n3", 2) }
	}
	restart := func(w *tapHistory) { w.restart("n2") }
	// n2 acknowledges entry 9, and later votes for n3, whose log ends with entry 8.
	staleVote := func(between func(w *tapHistory)) func(*tapHistory) {
		return func(w *tapHistory) {
			w.ack("n2", "n1", 2, 9)
			between(w)
			w.ask("n3", "n2", 9, 8, 2)
			w.vote("n2", "n3", 9)
		}
	}
	oldCommit := func(between func(w *tapHistory)) func(*tapHistory) {
		return func(w *tapHistory) { w.commit("n1", 2, 1); between(w); w.commit("n1", 2, 3) }
	}
	// n2 acknowledges entry 9, and is then asked something that it answers without an entry.
	lacks := func(index uint64, between func(w *tapHistory)) func(*tapHistory) {
		return func(w *tapHistory) {
			w.ack("n2", "n1", 2, 9)
			between(w)
			w.send("n2", "n1", history.MessageLack, 2, history.Message{Index: index, Asked: w.now() - time.Millisecond})
		}
	}
	rejects := func(between func(w *tapHistory)) func(*tapHistory) {
		return func(w *tapHistory) {
			w.ack("n2", "n1", 2, 9)
			between(w)
			w.send("n2", "n1", history.MessageLack, 2, history.Message{Index: 9})
		}
	}
	nothing := func(*tapHistory) {}
	for _, c := range []struct {
		name string
		tap  history.Tap
		play func(w *tapHistory)
		want string // a signature without the checker, or "" if the history is valid
	}{
		{"a new term", fullTap, func(w *tapHistory) { w.elect("n3", "n2", 3, 3, 1); w.beat("n1", "n2", 2) }, ""},
		{"two leaders", someVote, func(w *tapHistory) { w.beat("n3", "n1", 2) }, "double-leader"},
		{"two leaders after a loss", fullTap, func(w *tapHistory) { w.lose(); w.beat("n3", "n1", 2) }, "double-leader"},

		{"no votes", fullTap, func(w *tapHistory) { w.beat("n3", "n1", 3) }, "missing-quorum/election"},
		{"no votes seen", fullTap, func(w *tapHistory) { w.lose(); w.beat("n3", "n1", 3) }, ""},
		{"no votes after the end of a loss", fullTap, func(w *tapHistory) { recovered(w); w.beat("n3", "n1", 3) }, "missing-quorum/election"},
		{"no votes seen in a term from before its end", fullTap, func(w *tapHistory) { w.lose(); w.wholeFrom(4); w.beat("n3", "n1", 3) }, ""},
		{"no votes seen after a second loss", fullTap, func(w *tapHistory) { recovered(w); w.lose(); w.beat("n3", "n1", 3) }, ""},
		{"the only voter", someVote, func(w *tapHistory) { w.beat("n3", "n1", 3) }, ""},
		{"a cluster of a wiped node", fullTap, func(w *tapHistory) { w.wipe("n3"); w.beat("n3", "n1", 3) }, ""},
		{"a commit by a quorum", fullTap, func(w *tapHistory) { w.commit("n1", 2, 4, "n1", "n3") }, ""},
		{"a commit alone, by a leader that is being removed", fullTap, func(w *tapHistory) {
			impact := history.Impact{Down: []string{"n1"}, Erased: []string{"n1"}}
			w.add(history.Nemesis, history.Invoke, "remove", "", history.FaultEvent{ID: 99, Fault: []byte(`{}`), DeclaredImpact: &impact})
			w.commit("n1", 2, 4, "n1")
			w.add(history.Controller, history.Note, history.FMembers, "", history.Members{Nodes: []string{"n2", "n3"}})
		}, "missing-quorum/commit"},
		{"a commit alone", fullTap, func(w *tapHistory) { w.commit("n1", 2, 4, "n1") }, "missing-quorum/commit"},

		{"the same vote twice", fullTap, func(w *tapHistory) { w.restart("n2"); w.vote("n2", "n1", 2) }, ""},
		{"two votes", fullTap, revote(nothing), "double-vote"},
		{"two votes around a restart", fullTap, revote(restart), "double-vote"},
		{"two votes around a loss", fullTap, revote((*tapHistory).lose), "double-vote"},
		{"two votes around a restart without syncs", noSync, revote(restart), ""},
		{"two votes of one process without syncs", noSync, revote(nothing), "double-vote"},
		{"two votes around a wipe", fullTap, revote(func(w *tapHistory) { w.wipe("n2") }), ""},
		{"two votes around a wipe after the clock was set back", fullTap, revote(func(w *tapHistory) {
			w.lose()
			w.wipe("n2")
			w.started["n2"] = time.Millisecond
		}), ""},
		{"two votes of one process without syncs around a loss", noSync, revote((*tapHistory).lose), "double-vote"},
		{"two votes around a restart, long after a loss and a wipe", fullTap, func(w *tapHistory) {
			w.lose()
			w.wipe("n2")
			w.beat("n1", "n2", 2)
			restart(w)
			w.vote("n2", "n1", 3)
			restart(w)
			w.vote("n2", "n3", 3)
		}, "double-vote"},
		{"two votes around a wipe after the clock was set forward", fullTap, func(w *tapHistory) {
			vote := func(to string) {
				w.add(history.Observer, history.Note, history.FMessage, "n2", history.Message{
					Type: history.MessageVote, To: to, Term: 3, Sent: w.now() + time.Hour, Started: w.started["n2"] + time.Hour,
				})
			}
			w.lose()
			restart(w)
			vote("n1")
			w.wipe("n2")
			vote("n3")
		}, ""},
		{"two votes around a loss and a restart", fullTap, revote(func(w *tapHistory) { w.lose(); restart(w) }), "double-vote"},
		{"two votes around another node's wipe", fullTap, revote(func(w *tapHistory) { w.wipe("n3"); restart(w) }), "double-vote"},
		{"two votes around a replacement", fullTap, revote(func(w *tapHistory) {
			w.add(history.Controller, history.Note, history.FMembers, "", history.Members{Nodes: []string{"n1", "n3"}})
			restart(w)
		}), ""},
		{"a leader votes for another", lateSelfVote, func(w *tapHistory) { w.vote("n1", "n3", 2) }, "double-vote"},
		{"a candidate votes for another", fullTap, func(w *tapHistory) { w.ask("n3", "n2", 2, 3, 1); w.vote("n3", "n1", 2) }, "double-vote"},
		{"a candidate that asks before it votes", lateSelfVote, func(w *tapHistory) {
			w.ask("n3", "n2", 2, 3, 1)
			w.vote("n3", "n1", 2)
		}, ""},

		{"a lower term after a restart", fullTap, func(w *tapHistory) { restart(w); w.ack("n2", "n1", 1, 0) }, "forgotten-term"},
		{"a lower term after a wipe", fullTap, func(w *tapHistory) { w.wipe("n2"); w.ack("n2", "n1", 1, 0) }, ""},
		{"a delayed answer", fullTap, func(w *tapHistory) {
			asked := w.now() - time.Millisecond
			w.ask("n2", "n3", 3, 5, 2)
			w.send("n2", "n1", history.MessageAck, 2, history.Message{Index: 5, LogTerm: 2, Asked: asked})
		}, ""},
		{"a delayed message of a dead process", fullTap, func(w *tapHistory) {
			restart(w)
			w.ask("n2", "n3", 3, 5, 2)
			w.started["n2"] = 0
			w.ack("n2", "n1", 2, 5)
		}, ""},
		{"an entry from a deposed leader", fullTap, func(w *tapHistory) {
			w.ask("n2", "n3", 3, 3, 1)
			w.answer(history.MessageAck, 1)
		}, "forgotten-term"},
		{"back to a term that has no leader", fullTap, func(w *tapHistory) {
			w.ask("n2", "n3", 4, 3, 1)
			w.send("n2", "n1", history.MessageAck, 3, history.Message{Asked: w.now() + time.Microsecond})
		}, "forgotten-term"},
		{"two new terms in the wrong order", fullTap, func(w *tapHistory) {
			w.elect("n1", "n3", 3, 3, 1)
			w.ask("n2", "n3", 4, 3, 1)
			w.send("n2", "n1", history.MessageAck, 3, history.Message{Asked: w.now() + time.Microsecond})
		}, "forgotten-term/skipped-term"},
		{"a new candidate follows its old leader", fullTap, func(w *tapHistory) {
			w.elect("n1", "n2", 3, 3, 1)
			w.ask("n2", "n3", 4, 3, 1)
			w.send("n2", "n1", history.MessageAck, 3, history.Message{Asked: w.now() - time.Second + time.Millisecond})
		}, "forgotten-term/new-candidate"},

		{"entries of different terms", fullTap, func(w *tapHistory) {
			w.entry("n1", 2, history.Entry{Index: 4, Term: 2, Sum: 1})
			w.elect("n3", "n2", 3, 3, 1)
			w.entry("n3", 3, history.Entry{Index: 4, Term: 3, Sum: 2})
			w.entry("n1", 2, history.Entry{Index: 4, Term: 2, PrevTerm: 1, Sum: 1})
		}, ""},
		{"different data", fullTap, func(w *tapHistory) {
			w.entry("n1", 2, history.Entry{Index: 4, Term: 2, Sum: 1})
			w.entry("n1", 2, history.Entry{Index: 4, Term: 2, Sum: 2})
		}, "diverged-log"},
		{"different predecessors", fullTap, func(w *tapHistory) {
			w.entry("n1", 2, history.Entry{Index: 4, Term: 2, PrevTerm: 1})
			w.entry("n1", 2, history.Entry{Index: 4, Term: 2, PrevTerm: 2})
		}, "diverged-log"},

		{"an inherited commit index", fullTap, func(w *tapHistory) { w.commit("n1", 2, 1); w.commit("n1", 2, 4); w.commit("n1", 2, 1) }, ""},
		{"an old-term commit", fullTap, oldCommit(nothing), "old-term-commit"},
		{"an old-term commit that overtakes", fullTap, func(w *tapHistory) { w.commit("n1", 2, 3); w.commit("n1", 2, 1) }, "old-term-commit"},
		{"a successor's commit index", fullTap, oldCommit(func(w *tapHistory) { w.elect("n3", "n2", 3, 3, 1) }), ""},
		{"perhaps a successor's commit index", fullTap, oldCommit((*tapHistory).lose), ""},

		{"an old-term commit of etcd around a loss", etcd, oldCommit((*tapHistory).lose), "old-term-commit"},

		{"a vote for an equal log", fullTap, func(w *tapHistory) { w.ack("n2", "n1", 2, 9); w.elect("n3", "n2", 3, 9, 2) }, ""},
		{"a vote for a later term", fullTap, func(w *tapHistory) { w.ack("n2", "n1", 2, 9); w.elect("n3", "n2", 4, 5, 3) }, ""},
		{"a vote for a shorter log", fullTap, staleVote(nothing), "stale-vote"},
		{"a vote for a shorter log after a restart", fullTap, staleVote(restart), "stale-vote"},
		{"a leader kept the entry", fullTap, staleVote(func(w *tapHistory) { w.elect("n1", "n3", 3, 9, 2) }), "stale-vote"},
		{"two leaders kept the entry", fullTap, staleVote(func(w *tapHistory) {
			w.elect("n1", "n3", 3, 9, 2)
			w.elect("n1", "n3", 4, 10, 3)
		}), "stale-vote"},
		{"a leader may have removed the entry", fullTap, staleVote(func(w *tapHistory) { w.elect("n1", "n3", 3, 8, 2) }), ""},
		{"a leader may have removed the term", fullTap, staleVote(func(w *tapHistory) { w.elect("n3", "n1", 3, 20, 1) }), ""},
		{"a leader extends an unknown log", fullTap, staleVote(func(w *tapHistory) { w.elect("n3", "n1", 5, 20, 4) }), ""},
		{"a snapshot may have removed the entry", fullTap, staleVote(func(w *tapHistory) {
			w.send("n1", "n2", history.MessageSnapshot, 2, history.Message{Index: 7, LogTerm: 2})
		}), ""},
		{"a wipe removed the entry", fullTap, staleVote(func(w *tapHistory) { w.wipe("n2") }), ""},
		{"an unseen leader may have removed the entry", fullTap, staleVote((*tapHistory).lose), ""},
		{"a leader may have removed the entry before a loss ended", fullTap, staleVote(recovered), ""},
		{"a follower's log shrinks", fullTap, lacks(9, nothing), "forgotten-entry/follower"},
		{"a follower lacks the next entry", fullTap, lacks(10, nothing), ""},
		{"a later leader has cut a follower's log", fullTap, lacks(9, func(w *tapHistory) { w.elect("n3", "n1", 3, 3, 1) }), ""},
		{"a snapshot has cut a follower's log", fullTap, lacks(9, func(w *tapHistory) {
			w.send("n1", "n2", history.MessageSnapshot, 2, history.Message{Index: 7, LogTerm: 2})
		}), ""},
		{"an unseen leader may have cut a follower's log", fullTap, lacks(9, (*tapHistory).lose), ""},
		{"a delayed rejection", fullTap, rejects(nothing), ""},
		{"a rejection after a restart", fullTap, rejects(restart), "forgotten-entry/follower"},
		{"a rejection after a restart without syncs", noSync, rejects(restart), ""},
		{"a rejection after a wipe", fullTap, rejects(func(w *tapHistory) { w.wipe("n2") }), ""},
		{"a candidate has its entries", fullTap, func(w *tapHistory) { w.ack("n2", "n1", 2, 9); restart(w); w.ask("n2", "n3", 3, 9, 2) }, ""},
		{"a candidate lacks its entries", fullTap, func(w *tapHistory) {
			w.ack("n2", "n1", 2, 9)
			restart(w)
			w.ask("n2", "n3", 3, 8, 2)
		}, "forgotten-entry"},

		{"an ack after a sync", fullTap, func(w *tapHistory) { w.answer(history.MessageAck, 1) }, ""},
		{"an ack without a sync", fullTap, func(w *tapHistory) { w.answer(history.MessageAck, -1) }, "unsynced-acknowledgement/entry"},
		{"a vote after a sync", fullTap, func(w *tapHistory) { w.answer(history.MessageVote, 1) }, ""},
		{"a vote without a sync", fullTap, func(w *tapHistory) { w.answer(history.MessageVote, -1) }, "unsynced-acknowledgement/vote"},
		{"syncs are off", noSync, func(w *tapHistory) { w.answer(history.MessageAck, -1) }, ""},
		{"the first copy may be lost", fullTap, func(w *tapHistory) { w.lose(); w.answer(history.MessageAck, -1) }, ""},
		{"a later loss", fullTap, func(w *tapHistory) { w.answer(history.MessageAck, -1); w.lose() }, "unsynced-acknowledgement/entry"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := newTapHistory(t, c.tap)
			w.wait(10) // so that no loss affects most of the load
			w.elect("n1", "n2", 2, 3, 1)
			c.play(w)
			r := w.check()
			if c.want == "" {
				require.Equal(t, checking.Valid, r.Verdict, r.Why)
				return
			}
			require.Equal(t, checking.Invalid, r.Verdict, r.Why)
			require.Len(t, r.Findings, 1)
			f := r.Findings[0]
			require.Equal(t, "wire/"+c.want, f.Signature)
			x, err := checking.Decode[Exchange](r.Attach[0].Data)
			require.NoError(t, err)
			require.Len(t, x.Messages, len(f.Proof))
			culprit := slices.IndexFunc(x.Messages, func(m SentMessage) bool { return m.Culprit })
			require.True(t, f.Proof[culprit].Culprit)
			require.Equal(t, f.Nodes[0], w.events[x.Messages[culprit].Index].Node)
		})
	}
}

func TestWireSaysWhatItDidNotCheck(t *testing.T) {
	elect := func(w *tapHistory) { w.elect("n1", "n2", 2, 3, 1) }
	for _, c := range []struct {
		tap  history.Tap
		play func(*tapHistory)
		want string
	}{
		{history.Tap{Off: "no tap here"}, func(*tapHistory) {}, "unchecked: no tap here"},
		{fullTap, func(*tapHistory) {}, "unknown: no connection"},
		{fullTap, (*tapHistory).lose, "unknown: the tap could not follow the traffic (it fell behind)"},
		{fullTap, func(w *tapHistory) { elect(w); w.lose() }, "the tap missed traffic from 6.000 s on (it fell behind)"},
		{history.Tap{AllVote: true}, elect, "syncs were not checked"},
		{history.Tap{Syncs: true, NoSync: true}, elect, "members may not sync"},
		{history.Tap{Syncs: true}, elect, "quorums were not checked"},
	} {
		w := newTapHistory(t, c.tap)
		c.play(w)
		r := w.check()
		require.Equal(t, !strings.HasPrefix(c.want, "unknown"), r.Verdict == checking.Valid)
		require.Contains(t, r.Status()+": "+r.Why, c.want)
	}
}

func TestQuorumsAreCheckedOnceAllMembersHaveJoined(t *testing.T) {
	w := newTapHistory(t, fullTap, history.JoinsAtLaunch)
	w.beat("n1", "n2", 2) // it has elected itself
	w.ack("n2", "n1", 2, 3)
	r := w.check()
	require.Equal(t, checking.Valid, r.Verdict, r.Why)
	require.Contains(t, r.Why, "quorums were not checked")

	w.ack("n3", "n1", 2, 4)
	w.wait(2)
	require.NotContains(t, w.check().Why, "quorums were not checked")
	founder := *w
	founder.events = slices.Clone(w.events)
	founder.commit("n1", 2, 9, "n1")
	require.Contains(t, founder.check().Why, "when only n1 had it, but 2 nodes must")
	w.beat("n3", "n1", 3)
	require.Contains(t, w.check().Why, "with 1 vote including its own, but needed 2")
}

func TestAnAssumedTransportMayBeAnother(t *testing.T) {
	w := newTapHistory(t, fullTap, history.ImpliedTransport)
	w.lose()
	require.True(t, w.check().Unchecked)

	w.beat("n1", "n2", 2)
	w.beat("n3", "n2", 2)
	require.Equal(t, checking.Invalid, w.check().Verdict)
}

func TestWireIsPartialIfTheTapMayHaveMissedAViolation(t *testing.T) {
	elect := func(w *tapHistory) { w.elect("n1", "n2", 2, 3, 1) }
	for name, tt := range map[string]struct {
		tap     history.Tap
		play    func(*tapHistory)
		verdict checking.Verdict
		partial bool
		excused int
	}{
		"no loss":     {fullTap, elect, checking.Valid, false, 0},
		"no tap":      {history.Tap{Off: "off"}, func(*tapHistory) {}, checking.Valid, true, 0},
		"a loss":      {fullTap, func(w *tapHistory) { elect(w); w.lose(); w.ack("n2", "n1", 2, 4) }, checking.Valid, true, 1},
		"it ends":     {fullTap, func(w *tapHistory) { w.lose(); w.wholeFrom(2); elect(w) }, checking.Valid, true, 0},
		"a violation": {fullTap, func(w *tapHistory) { elect(w); w.lose(); w.vote("n2", "n3", 2) }, checking.Invalid, true, 1},
		"at launch":   {fullTap, func(w *tapHistory) { w.lose(); elect(w) }, checking.Unknown, false, 3},
		"a long term": {fullTap, func(w *tapHistory) { elect(w); w.lose(); w.wait(5) }, checking.Unknown, false, 0},
		"no vote":     {fullTap, func(w *tapHistory) { w.ask("n1", "n2", 2, 3, 1); w.lose() }, checking.Unknown, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTapHistory(t, tt.tap)
			tt.play(w)
			r := w.check()
			require.Equal(t, tt.verdict, r.Verdict, r.Why)
			require.Equal(t, tt.partial, r.Partial != "")
			if !r.Unchecked {
				require.Equal(t, tt.excused, r.Tally.Excused["tap-loss"])
			}
		})
	}
}

func TestWireRefusesMalformedMessages(t *testing.T) {
	for want, m := range map[string]history.Message{
		"unknown type":  {Type: "pre-vote", To: "n2"},
		"is not a node": {Type: history.MessageVote, To: "n9"},
	} {
		w := newTapHistory(t, fullTap)
		w.send("n1", m.To, m.Type, 2, m)
		h := &history.History{}
		for _, e := range w.events {
			require.NoError(t, h.Append(e))
		}
		require.ErrorContains(t, h.Notes().Err(), want)
	}
}

func TestWireIsLive(t *testing.T) {
	w := newTapHistory(t, fullTap)
	w.elect("n1", "n2", 2, 3, 1)
	w.vote("n2", "n3", 2)
	h := &history.History{}
	for _, e := range w.events {
		require.NoError(t, h.Append(e))
	}
	require.Contains(t, checktest.CheckLive(t, h, "wire")[0].Why, "n2 voted for n1 at 4.000 s and for n3 at 6.000 s")
}

func TestNeglectedFollower(t *testing.T) {
	etcd := fullTap
	etcd.Protocol = probingProtocol
	calm := func(w *tapHistory) {
		for range 5 {
			w.beat("n1", "n2", 2)
		}
	}
	for name, c := range map[string]struct {
		tap     history.Tap
		before  func(*tapHistory)
		invalid bool
	}{
		"without a fault":          {etcd, calm, true},
		"long after a fault":       {etcd, func(w *tapHistory) { w.wipe("n2"); calm(w) }, true},
		"soon after a fault":       {etcd, func(w *tapHistory) { w.wipe("n2") }, false},
		"the tap missed traffic":   {etcd, (*tapHistory).lose, false},
		"the leader was deposed":   {etcd, func(w *tapHistory) { w.elect("n2", "n3", 3, 3, 1) }, false},
		"a protocol that may wait": {fullTap, calm, false},
	} {
		w := newTapHistory(t, c.tap)
		w.elect("n1", "n2", 2, 3, 1)
		c.before(w)
		w.send("n3", "n1", history.MessageWait, 2, history.Message{Index: 3, Commit: 9, Asked: w.now() - time.Second/2})
		r := w.check()
		require.Equal(t, c.invalid, r.Verdict == checking.Invalid, "%s: %s", name, r.Why)
		if c.invalid {
			require.Equal(t, "wire/neglected-follower", r.Findings[0].Signature)
		}
	}
}

func TestHalfOfTheMembersAreNoQuorum(t *testing.T) {
	nodes := []string{"n1", "n2", "n3", "n4"}
	for removed, want := range map[bool]checking.Verdict{false: checking.Invalid, true: checking.Valid} {
		w := &tapHistory{t: t}
		w.add(history.Controller, history.Note, history.FTest, "",
			history.Test{Version: 1, Nodes: nodes, Checkers: []string{"wire"}})
		w.add(history.Controller, history.Note, history.FTap, "", fullTap)
		if removed {
			w.add(history.Controller, history.Note, history.FMembers, "", history.Members{Nodes: nodes[:3]})
		}
		w.elect("n1", "n2", 2, 3, 1)

		h := &history.History{}
		for _, e := range w.events {
			require.NoError(t, h.Append(e))
		}
		r := checktest.Check(t, "wire", h)
		require.Equal(t, want, r.Verdict, r.Why)
		require.Equal(t, removed, r.Tally.Excused["missing-voter"] == 1)
	}
}

func TestEachRaftGroupHasItsOwnTerms(t *testing.T) {
	for name, c := range map[string]struct {
		allVote, majority bool
		more              [][2]string // heartbeats
		want              string
	}{
		"two groups":               {want: "unchecked"},
		"two leaders in one":       {more: [][2]string{{"n5", "n4"}}, want: "invalid"},
		"a message connects them":  {more: [][2]string{{"n1", "n4"}}, want: "invalid"},
		"all nodes vote":           {allVote: true, want: "invalid"},
		"any majority must answer": {majority: true, want: "invalid"},
	} {
		w := newTapHistoryOf(t, history.Tap{Protocol: "p", AllVote: c.allVote}, history.Test{
			Version: 1, Nodes: []string{"n1", "n2", "n3", "n4", "n5"}, Checkers: []string{"wire"},
			MajorityServes: c.majority,
		})
		w.elect("n1", "n2", 2, 3, 1)
		w.elect("n3", "n4", 2, 3, 1)
		for _, beat := range c.more {
			w.beat(beat[0], beat[1], 2)
		}
		r := w.check()
		require.Equal(t, c.want, r.Status(), name)
		doubleLeader := func(f checking.Finding) bool { return f.Anomaly.Name == checking.DoubleLeader }
		require.Equal(t, c.want == "invalid", slices.ContainsFunc(r.Findings, doubleLeader), name)
	}
}

// n1 leads term 2 and n3 term 3, and two copies of entry 4 of term 3 differ.
func TestOnlyADeposedLeadersOwnEntryHasThePrecondition(t *testing.T) {
	successors := history.Entry{Index: 4, Term: 3, PrevTerm: 2, Sum: 1}
	for name, c := range map[string]struct {
		from  string
		term  uint64
		entry history.Entry
		want  history.Precondition
	}{
		"created when deposed":  {"n1", 2, history.Entry{Index: 4, Term: 3, PrevTerm: 2, Sum: 2}, precondition.EntryOfLaterTerm},
		"changed by its leader": {"n3", 3, history.Entry{Index: 4, Term: 3, PrevTerm: 2, Sum: 2}, ""},
		"spread in a next term": {"n1", 4, history.Entry{Index: 4, Term: 3, PrevTerm: 2, Sum: 2}, ""},
		"another predecessor":   {"n1", 2, history.Entry{Index: 4, Term: 3, PrevTerm: 1, Sum: 1}, ""},
	} {
		for _, successorFirst := range []bool{true, false} {
			w := newTapHistory(t, fullTap)
			w.elect("n1", "n2", 2, 3, 1)
			w.elect("n3", "n2", 3, 3, 1)
			if successorFirst {
				w.entry("n3", 3, successors)
			}
			w.entry(c.from, c.term, c.entry)
			w.entry("n3", 3, successors)

			diverged := slices.DeleteFunc(w.check().Findings, func(f checking.Finding) bool { return f.Signature != "wire/diverged-log" })
			require.Len(t, diverged, 1, name)
			require.Equal(t, c.want, diverged[0].Precondition, name)
		}
	}
}
