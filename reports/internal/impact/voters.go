package impact

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// A Removal is a period in which a node had no vote, by the decision of the servers.
type Removal struct {
	Node     string
	Index    int // of the event at From
	From, To time.Duration
}

// Removals returns the removals in the order of their beginning. One that was not undone lasts to [history.Never].
func Removals(notes *history.Notes) (all []Removal) {
	voters := notes.MembersAt(-1)
	open := map[string]int{}
	load, _ := notes.Phase(history.PhaseLoad) // before it, the cluster is still forming
	for _, v := range notes.Voters {
		for _, node := range voters {
			if !slices.Contains(v.What.Nodes, node) && v.At >= load.From && !replacing(notes, node, v.At) {
				open[node] = len(all)
				all = append(all, Removal{node, v.Index, v.At, history.Never})
			}
		}
		voters = v.What.Nodes
		for _, node := range voters {
			if i, ok := open[node]; ok {
				all[i].To = v.At
				delete(open, node)
			}
		}
	}
	return all
}

// replacing reports whether sunder itself may have removed a node at some time.
func replacing(notes *history.Notes, node string, at time.Duration) bool {
	return !slices.Contains(notes.MembersAt(at), node) || slices.ContainsFunc(notes.Faults, func(f history.Fault) bool {
		return f.Began <= at && at <= f.Healed && slices.Contains(f.Impact.Erased, node)
	})
}
