package precondition

import (
	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// BlockedPipeline requires that the leader's stack dump shows a pipeline of appends whose answers have no reader.
var BlockedPipeline = excuse.DeclarePrecondition(blockedPipelines, excuse.Rule{
	Name:     "blocked-pipeline",
	Checkers: []string{"recovery"},
	Event: "the leader's stack dump shows that it waits to append to a pipeline of its current term, " +
		"and that such a pipeline has lost its reader",
	Anomaly: "a member does not catch up (variant blocked-pipeline)",
	Node:    "any",
	Period:  "until the dump",
	Why:     "hashicorp/raft stops reading a follower's answers after a refusal, and then blocks on a later append.",
})

func blockedPipelines(l *excuse.Ledger) (all []excuse.Window) {
	const raft = "github.com/hashicorp/raft."
	for _, hang := range l.Notes().Hangs {
		// A leader runs one replicate for each follower. A blocked one outlives its term, together with its pipeline, and
		// then explains nothing.
		followers := len(l.Notes().MembersAt(hang.At)) - 1
		leaked := max(0, goroutinesIn(hang.What, raft+"(*Raft).replicate")-followers)

		senders := goroutinesIn(hang.What, raft+"(*netPipeline).AppendEntries") - leaked
		pipelines := goroutinesIn(hang.What, raft+"(*netPipeline).decodeResponses") - leaked
		readers := goroutinesIn(hang.What, raft+"(*Raft).pipelineDecode")
		if hang.Node == l.LeaderAt(hang.At) && senders > 0 && pipelines > readers {
			all = append(all, excuse.Window{To: hang.At})
		}
	}
	return all
}

// goroutinesIn counts the goroutines of a dump that are inside a function.
func goroutinesIn(hang history.Hang, function string) (count int) {
	for _, stack := range hang.Stacks {
		for _, frame := range stack.Frames {
			if frame.Func == function {
				count += stack.Count
				break
			}
		}
	}
	return count
}
