package checkutil

import "github.com/sunder-dev/sunder/harness/history"

// RaftGroupOf returns a function that names a node's Raft group. Unless the target states that it has one group, two
// nodes are in the same group only if a chain of messages connects them, at any time. If no messages were recorded,
// elections take their place.
func RaftGroupOf(notes *history.Notes) func(node string) string {
	allVote := len(notes.Taps) > 0 && notes.Taps[0].What.AllVote
	if allVote || notes.Test == nil || notes.Test.MajorityServes {
		return func(string) string { return "" }
	}

	parent := map[string]string{}
	root := func(node string) string {
		for parent[node] != "" {
			node = parent[node]
		}
		return node
	}
	connect := func(a, b string) {
		if root(a) != root(b) {
			parent[root(b)] = root(a)
		}
	}
	for _, m := range notes.Messages {
		connect(m.Node, m.What.To)
	}
	if len(notes.Messages) > 0 {
		return root
	}

	// The leader in a status may have been filled in from another group, unless no other node can have begun the term.
	candidates := map[uint64][]string{}
	for _, t := range notes.LoggedSteps {
		if t.What.What == history.StepCandidate {
			candidates[t.What.Term] = append(candidates[t.What.Term], t.Node)
		}
	}
	for _, claim := range notes.Claims {
		if logged := candidates[claim.What.Term]; len(logged) == 1 && logged[0] != claim.Node {
			delete(candidates, claim.What.Term) // hashicorp/raft logs no candidacy after a transfer
		}
	}
	for _, s := range notes.Statuses {
		if logged := candidates[s.What.Term]; len(logged) == 1 && logged[0] == s.What.Leader {
			connect(s.What.Leader, s.Node)
		}
	}
	return root
}
