package raftrules

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

func TestStateOfParts(t *testing.T) {
	keys := history.Hash{Revision: 5, Sum: "k"}
	for _, c := range []struct {
		name   string
		n2     []history.Hash
		want   checking.Verdict
		detail string
	}{
		{"the same", []history.Hash{keys, {Part: "sessions", Revision: 5, Sum: "s"}}, checking.Valid, "all 2 agree at the end, also in their sessions"},
		{"at another index", []history.Hash{keys, {Part: "sessions", Revision: 6, Sum: "t"}}, checking.Valid, "their sessions were not all seen at one index"},
		{"different", []history.Hash{keys, {Part: "sessions", Revision: 5, Sum: "t"}}, checking.Invalid, "diverged-state/sessions n1@1 !n2@2; index 5"},
		{"a part does not stand for the keys", []history.Hash{{Part: "sessions", Revision: 5, Sum: "s"}}, checking.Unknown, "no states were compared"},
	} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2"}})
		checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseRecover)
		checktest.AddNote(t, h, 1, history.Observer, history.FHash, "n1", keys)
		checktest.AddNote(t, h, 1, history.Observer, history.FHash, "n1", history.Hash{Part: "sessions", Revision: 5, Sum: "s"})
		for _, hash := range c.n2 {
			checktest.AddNote(t, h, 2, history.Observer, history.FHash, "n2", hash)
		}
		r := checktest.Check(t, "state", h)
		checktest.RequireResult(t, r, c.want, c.detail)
	}
}

// Only the node that has installed an outdated snapshot may differ for that reason, and not in its keys.
func TestStateAfterAnOutdatedSnapshot(t *testing.T) {
	for _, c := range []struct{ odd, part, detail string }{
		{"n3", "members", "diverged-state/members-after-outdated-snapshot n1@4 !n3@4"},
		{"n2", "members", "diverged-state/members n1@4 !n2@4"},
		{"n3", "", "diverged-state n1@4 !n3@4"},
	} {
		h := &history.History{}
		nodes := []string{"n1", "n2", "n3"}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: nodes})
		checktest.AddNote(t, h, 0, history.Controller, history.FTap, "", history.Tap{Protocol: "raft"})
		checktest.AddNote(t, h, 1, history.Observer, history.FStatus, "n3", history.Status{Role: "follower", Commit: 9})
		checktest.AddNote(t, h, 2, history.Observer, history.FMessage, "n1",
			history.Message{Type: history.MessageSnapshot, To: "n3", Index: 5, Sent: checktest.Millis(2)})
		checktest.AddNote(t, h, 3, history.Observer, history.FStep, "n3", history.Step{What: history.StepInstalledSnapshot})
		for _, node := range nodes {
			hash := history.Hash{Part: c.part, Revision: 9, Sum: "new"}
			if node == c.odd {
				hash.Sum = "old"
			}
			checktest.AddNote(t, h, 4, history.Observer, history.FHash, node, hash)
		}
		checktest.RequireResult(t, checktest.Check(t, "state", h), checking.Invalid, c.detail)
	}
}

// states builds a history of the hashes that nodes reported, and of the time when all faults were healed.
type states struct {
	t *testing.T
	h *history.History
	n int
}

func newStates(t *testing.T, nodes ...string) *states {
	s := &states{t: t, h: &history.History{}}
	checktest.AddNote(t, s.h, 0, history.Controller, history.FTest, "", history.Test{Nodes: nodes})
	return s
}

func (s *states) settled() {
	s.n++
	checktest.AddNote(s.t, s.h, s.n, history.Controller, history.FPhase, "", history.PhaseRecover)
}

func (s *states) status(node string, applied uint64, hash string) {
	s.n++
	checktest.AddNote(s.t, s.h, s.n, history.Observer, history.FStatus, node, history.Status{Role: "follower", Applied: applied, Hash: hash})
}

func (s *states) hash(node string, revision uint64, since int64, sum string) {
	s.n++
	checktest.AddNote(s.t, s.h, s.n, history.Observer, history.FHash, node, history.Hash{Revision: revision, Since: since, Sum: sum})
}

func (s *states) check(want checking.Verdict, says string) {
	s.t.Helper()
	r := checktest.Check(s.t, "state", s.h)
	require.Equal(s.t, want, r.Verdict, r.Why)
	require.Contains(s.t, r.Why, says)
	require.Equal(s.t, want == checking.Invalid, len(r.Attach) > 0)
}

// Hashes are comparable only between different nodes, at the same kind of position, and for a non-empty state.
func TestState(t *testing.T) {
	s := newStates(t, "n1", "n2")
	s.settled()
	s.status("n1", 5, "aa")
	s.status("n1", 5, "aa")
	s.status("n1", 0, "00")
	s.status("n2", 0, "00")
	s.hash("n2", 5, 0, "aa")
	s.check(checking.Unknown, "no two nodes were seen at the same log index")
	s.status("n2", 6, "bb")
	s.status("n2", 5, "aa")
	s.check(checking.Valid, "nodes were in the same state at each of 1 point at which they were compared, 0 of them before the last heal; all 2 agree at the end")
	s.status("n1", 6, "cc")
	s.check(checking.Invalid, "the nodes' states have diverged: at index 6, n2 has bb, and n1 has cc (seen at 0.009 s); it is the first index that differs")
}

// Every node must be compared: two nodes that agree prove nothing about a third.
func TestStateOfEveryNode(t *testing.T) {
	s := newStates(t, "n1", "n2", "n3")
	s.hash("n1", 3, 0, "aa")
	s.hash("n2", 3, 0, "aa")
	s.settled()
	s.check(checking.Unknown, "no states were compared")
	s.hash("n1", 7, 0, "bb")
	s.hash("n2", 7, 0, "bb")
	s.hash("n3", 8, 0, "bb")
	s.check(checking.Unknown, "n3 was never seen")
	s.hash("n3", 7, 5, "cc") // covers a different range of revisions
	s.check(checking.Unknown, "n3 was never seen")
	s.hash("n3", 7, 0, "bb")
	s.check(checking.Valid, "2 points at which they were compared, 1 of them before the last heal; all 3 agree at the end")
}

// An old hash, or one at an unknown revision, proves nothing about the final state.
func TestStateAtTheEnd(t *testing.T) {
	s := newStates(t, "n1", "n2")
	s.hash("n1", 5, 0, "aa")
	s.hash("n2", 5, 0, "aa")
	s.hash("n2", 7, 0, "bb")
	s.settled()
	s.hash("n1", 7, 0, "bb")
	s.hash("n2", 5, 0, "aa")
	s.check(checking.Unknown, "no two nodes were seen at the same log index")
	s.hash("n1", 0, 0, "cc")
	s.hash("n2", 0, 0, "dd")
	s.check(checking.Unknown, "no two nodes were seen at the same log index")
	s.hash("n2", 7, 0, "bb")
	s.check(checking.Valid, "all 2 agree at the end")
}

// A divergence is a violation even if it disappears later. The finding names the outlier and the first differing
// revision.
func TestStateNamesTheOutlier(t *testing.T) {
	s := newStates(t, "n1", "n2", "n3")
	for revision, odd := range []string{"a", "a", "x", "x", "x"} {
		for _, node := range []string{"n1", "n2", "n3"} {
			sum := fmt.Sprint("a", revision)
			if node == "n2" {
				sum = fmt.Sprint(odd, revision)
			}
			s.hash(node, uint64(revision+40), 0, sum)
		}
	}
	s.settled()
	for _, node := range []string{"n1", "n2", "n3"} {
		s.hash(node, 90, 0, "healed")
	}
	s.check(checking.Invalid, "at revision 42, n1, n3 have a2, and n2 has x2 (seen at 0.008 s); the odd one is n2; it is the first revision that differs")
}

// The finding says how long the divergence went unnoticed, if a client saw that revision before it was detected.
func TestStateReportsDetectionDelay(t *testing.T) {
	for want, answered := range map[string]time.Duration{
		"; revision 42 was reached by 0.002 s, 0.005 s before this was seen": 2 * time.Millisecond,
		"and n2 has y (seen at 0.007 s)":                                     20 * time.Millisecond,
	} {
		h := &history.History{}
		add := func(e history.Event) {
			e.Index = h.Len()
			require.NoError(t, h.Append(e))
		}
		answer := func() {
			add(history.Event{At: answered, Process: 1, Kind: history.Invoke, F: "write", Key: "k", Value: json.RawMessage("1")})
			add(history.Event{
				At: answered, Process: 1, Kind: history.OK, F: "write", Key: "k", Stamp: history.Stamp{Revision: 43},
			})
		}
		if answered < 7*time.Millisecond {
			answer()
		}
		for node, sum := range map[string]string{"n1": "x", "n2": "y"} {
			checktest.AddNote(t, h, 7, history.Observer, history.FHash, node, history.Hash{Revision: 42, Sum: sum})
		}
		if answered > 7*time.Millisecond {
			answer()
		}
		r := checktest.Check(t, "state", h)
		require.Equal(t, checking.Invalid, r.Verdict)
		if answered > 7*time.Millisecond {
			require.NotContains(t, r.Why, "was reached by")
			continue
		}
		require.Contains(t, r.Why, want)
	}
}
