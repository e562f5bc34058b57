package story

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// requireFromProof checks the invariants of every story.
func requireFromProof(t *testing.T, h *history.History, results []checking.Result, s *Story) {
	t.Helper()
	result := results[slices.IndexFunc(results, func(r checking.Result) bool { return r.Checker == s.Checker })]
	var proof []int
	for _, f := range result.Violations(h) {
		if f.Signature != "" {
			_, err := checkers.Default().CheckSignature(f.Signature)
			require.NoError(t, err)
		}
		for _, e := range f.Proof {
			if h.Event(e.Index).Process >= 0 {
				proof = append(proof, h.Invocation(e.Index))
			}
		}
	}
	seen := s.At // a restart of the blamed node may follow the protocol error with which the period ends
	for _, f := range s.Facts {
		if f.Culprit {
			seen = max(seen, f.At)
		}
	}
	culprits := 0
	for _, f := range s.Facts {
		if f.Culprit {
			culprits++
		}
		switch e := h.Event(f.Index); {
		case e.Process >= 0:
			require.Contains(t, proof, h.Invocation(f.Index), "%s: not in the proof", f.Text)
		case e.Process == history.Nemesis:
			require.LessOrEqual(t, f.At, seen, "%s: after the violation", f.Text)
		}
	}
	require.Equal(t, 1, culprits, s.Lines())

	reworded, stored := slices.Clone(results), slices.Clone(results)
	for i := range results {
		reworded[i].Why, stored[i].Findings = "other words", nil
	}
	if len(result.Findings) > 0 {
		require.Equal(t, s, Of(h, reworded), "the checker's sentence does not matter")
	} else {
		require.Equal(t, "log", s.Checker, "other checkers return findings")
	}
	old := Of(h, stored)
	require.NotEmpty(t, old.Headline, "results without findings have a story too")
	require.True(t, slices.ContainsFunc(old.Facts, func(f Fact) bool { return f.Culprit }), old.Lines())
}

func (r *run) logged(at int, node string, what history.Step) *run {
	return r.note(at, history.Observer, history.FStep, node, what)
}

func TestContext(t *testing.T) {
	r := func() *run { return &run{t: t} }
	stale := func(r *run) *run {
		return r.write("n1", 10, 20, "1").write("n1", 30, 40, "2").read("n2", 500, 510, "1")
	}
	candidate := func(index uint64) history.Step {
		return history.Step{What: history.StepCandidate, Term: 2, LastIndex: index, LastTerm: 1}
	}
	vote := func(candidate string, index uint64) history.Step {
		return history.Step{What: history.StepVote, Term: 2, For: candidate, LastIndex: index, LastTerm: 1}
	}
	hash := func(r *run, at int, node, hash string) *run {
		return r.note(at, history.Observer, history.FStatus, node, history.Status{Role: "follower", Term: 1, Applied: 7, Hash: hash})
	}
	down := history.Impact{Down: []string{"n2"}}
	for name, c := range map[string]struct {
		run       *run
		says, not string
	}{
		"a fault after the violation":     {stale(r()).breaks("pause", 100, 200, down).breaks("kill", 520, 600, down), "paused", "killed"},
		"an election after the violation": {stale(r()).claim(5, "n1", 1).claim(520, "n3", 2), "won term 1", "won term 2"},
		"a fault after a bad read, and before the states were compared": {
			hash(hash(stale(r()), 900, "n1", "a"), 910, "n2", "b").breaks("pause", 100, 200, down).breaks("kill", 600, 700, down), "paused", "killed",
		},
		"a crash long before": {
			r().breaks("kill", 50, 100, history.Impact{Down: []string{"n3"}}).write("n1", 5010, 5020, "1").write("n1", 5030, 5040, "2").read("n2", 5050, 5060, "1"),
			"n3 was killed", "No fault",
		},
		"a pause of the stale node long before": {
			r().breaks("pause", 50, 100, down).write("n1", 5010, 5020, "1").write("n1", 5030, 5040, "2").read("n2", 5050, 5060, "1"),
			"n2 was paused", "No fault",
		},
		"a voter that is ahead": {
			stale(r()).logged(100, "n2", candidate(3)).logged(110, "n3", vote("n2", 4)).claim(120, "n2", 2).breaks("pause", 200, 300, down),
			"n2 won term 2 with a log that was behind that of its voter n3", "paused",
		},
		"a voter that is not ahead": {
			stale(r()).logged(100, "n2", candidate(4)).logged(110, "n3", vote("n2", 4)).claim(120, "n2", 2), "n2 won term 2", "Before that",
		},
		"a winner that lacks committed entries": {
			stale(r()).note(50, history.Observer, history.FStatus, "n1", history.Status{Role: "leader", Term: 1, Commit: 4}).
				logged(100, "n2", candidate(3)).claim(120, "n2", 2), "lacked entries which n1 had committed", "voter",
		},
		"logs that are not recorded": {
			stale(r()).note(50, history.Observer, history.FStatus, "n1", history.Status{Role: "leader", Term: 1, Commit: 4}).
				logged(100, "n2", history.Step{What: history.StepCandidate, Term: 2}).claim(120, "n2", 2), "n2 won term 2", "Before that",
		},
		"a term that fell": {stale(r()).status(50, "n2", "follower", 14).status(300, "n2", "follower", 10), "n2 fell from term 14 to term 10", "voted"},
		"a term that fell with an erased disk": {
			stale(r()).status(50, "n2", "follower", 14).breaks("replace", 100, 200, down).status(300, "n2", "follower", 1), "lost synced data", "fell",
		},
		"a write that a majority lacks after an election": {
			stale(r()).claim(5, "n1", 1).claim(100, "n2", 2).read("n2", 520, 530, "1").read("n3", 520, 530, "1").write("n2", 540, 550, "3").read("n2", 560, 570, "3"),
			"Lost write: n1 acknowledged 2", "Stale",
		},
		"faults long after a lost write": {
			stale(r()).claim(5, "n1", 1).claim(100, "n2", 2).read("n2", 520, 530, "1").read("n3", 520, 530, "1").write("n2", 540, 550, "3").read("n2", 560, 570, "3").
				breaks("pause", 50, 60, down).breaks("pause", 70, 80, down).breaks("pause", 300, 400, down),
			"paused from 0.050 s", "paused from 0.300 s",
		},
		"a write that one read misses after an election": {
			stale(r()).claim(5, "n1", 1).claim(100, "n2", 2).write("n2", 540, 550, "3"), "Stale read or lost write: ", "gone",
		},
		"a write that followers lack without an election": {
			stale(r()).claim(5, "n1", 1).read("n2", 520, 530, "1").read("n3", 520, 530, "1").write("n2", 540, 550, "3").read("n2", 560, 570, "3"),
			"Stale read: ", "ost write",
		},
		"two votes": {
			r().logged(10, "n3", vote("n1", 1)).claim(20, "n1", 2).logged(30, "n3", vote("n2", 1)).claim(40, "n2", 2), "n3 voted for both", "fell",
		},
		"a candidate that votes for its rival": {
			r().logged(5, "n1", candidate(1)).logged(10, "n1", vote("n2", 1)).claim(20, "n1", 2).claim(40, "n2", 2), "n1 voted for both", "fell",
		},
		"one vote, logged twice": {
			r().logged(10, "n3", vote("n1", 1)).claim(20, "n1", 2).logged(30, "n3", vote("n1", 1)).claim(40, "n2", 2), "both won", "voted",
		},
	} {
		t.Run(name, func(t *testing.T) {
			names := strings.Fields("linear leader state")
			h := c.run.history(names)
			results, err := checkers.Default().Run(t.Context(), h, names, checking.Options{})
			require.NoError(t, err)
			s := Of(h, results)
			requireFromProof(t, h, results, s)
			require.Contains(t, s.Headline+s.Lines(), c.says)
			require.NotContains(t, s.Headline+s.Lines(), c.not)
		})
	}
}
