package observe

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// surveyInterval is the time between two surveys. The counts of a process end with it, so a survey misses what a member
// passed in its last moments.
const surveyInterval = time.Second

// SurveyFailpoints asks the members for their failpoints until ctx ends, and then records which ones they have passed.
// It records nothing if no member has any.
func SurveyFailpoints(ctx context.Context, record Recorder, c *control.Cluster) {
	passed := map[string]bool{}
	numbered := map[string]string{}
	for last := false; !last; {
		last = !wait.Sleep(ctx, surveyInterval)
		for _, name := range c.Nodes() {
			n, ok := c.Node(name).(node.FailpointSetter)
			if !ok {
				continue
			}
			asking, cancel := context.WithTimeout(context.WithoutCancel(ctx), surveyInterval/4)
			points, _ := n.Failpoints(asking) // a member that is down has none
			cancel()
			for _, p := range points {
				passed[p.Name] = passed[p.Name] || p.Rate > 0
				if p.Numbered != "" {
					numbered[p.Numbered] = p.Name
				}
			}
		}
	}
	if len(passed) == 0 {
		return
	}
	note := history.Failpoints{Passed: []string{}, Missed: []string{}, Numbered: numbered}
	for _, name := range slices.Sorted(maps.Keys(passed)) {
		if passed[name] {
			note.Passed = append(note.Passed, name)
		} else {
			note.Missed = append(note.Missed, name)
		}
	}
	record.Note(history.FFailpoints, Encode(note))
}
