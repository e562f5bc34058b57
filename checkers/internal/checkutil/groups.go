package checkutil

import "github.com/sunder-dev/sunder/harness/history"

// RaftGroups divides the recorded messages among the Raft groups of a run. Unless the target states that it has one
// group, two nodes are in the same group only if a chain of messages connects them, at any time and in any direction.
func RaftGroups(notes *history.Notes) (groups [][]history.Said[history.Message]) {
	if len(notes.Taps) == 0 || notes.Taps[0].What.AllVote || notes.Test == nil || notes.Test.MajorityServes {
		return append(groups, notes.Messages)
	}

	parent := map[string]string{}
	root := func(node string) string {
		for parent[node] != "" {
			node = parent[node]
		}
		return node
	}
	for _, m := range notes.Messages {
		if from, to := root(m.Node), root(m.What.To); from != to {
			parent[to] = from
		}
	}

	position := map[string]int{}
	for _, m := range notes.Messages {
		group := root(m.Node)
		if _, seen := position[group]; !seen {
			position[group] = len(groups)
			groups = append(groups, nil)
		}
		groups[position[group]] = append(groups[position[group]], m)
	}
	return groups
}
