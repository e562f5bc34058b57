package tracking

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/prose"
)

// This file says whether a server or its settings changed before a finding showed.

// Inputs are what the last night gave the server of one test case or search.
type Inputs struct {
	Job   string    `json:"job"`
	Class string    `json:"class"`
	Night time.Time `json:"night"`
	// Facts has a fingerprint of the server and of each of its files, and a key for each flag that changes it.
	Facts map[string]string `json:"facts"`
}

// forgetInputsAfter is how long the inputs of a test case that no longer runs are kept.
const forgetInputsAfter = 60 * 24 * time.Hour

// LatestInputs returns the inputs of earlier nights, with those of the night's planned runs in their place. A run
// without a verdict says nothing about a finding, so its inputs do not count.
func (n Night) LatestInputs() []Inputs {
	all := slices.DeleteFunc(slices.Clone(n.Inputs), func(in Inputs) bool {
		return n.Started.Sub(in.Night) > forgetInputsAfter
	})
	for _, run := range n.Runs {
		if run.Kind != Planned || !run.Judged || run.Inputs == nil {
			continue
		}
		tonight := Inputs{Job: run.Job, Class: run.Class, Night: n.Started, Facts: run.Inputs}
		if i := slices.IndexFunc(all, run.hasCaseOf); i < 0 {
			all = append(all, tonight)
		} else if all[i].Night.Before(n.Started) {
			all[i] = tonight
		}
	}
	return all
}

func (r Run) hasCaseOf(in Inputs) bool { return in.Job == r.Job && in.Class == r.Class }

// noteChange says, on the night in which a row first shows or returns, what has changed since the night before.
func (n *Night) noteChange(r *Row) {
	for _, h := range n.hitsOf(*r) {
		i := slices.IndexFunc(n.Inputs, h.Run.hasCaseOf)
		switch {
		case h.Run.Inputs == nil || n.Inputs == nil:
		case i < 0:
			r.Change = "No earlier night ran the test case that first showed it."
		case slices.ContainsFunc(r.Findings, func(f Finding) bool { return !f.Last.At.Before(n.Inputs[i].Night) }):
			return // it was declared fixed, but that night had it too
		case n.Inputs[i].Night.Before(n.Started):
			r.Change = changeSince(n.Inputs[i], *h.Run)
			return
		}
	}
}

func changeSince(before Inputs, run Run) string {
	const mostChanges, longestName = 6, 120
	var changes []string
	keys := distinct(slices.Collect(maps.Keys(before.Facts)), slices.Collect(maps.Keys(run.Inputs)))
	for _, key := range keys {
		was, had := before.Facts[key]
		is, has := run.Inputs[key]
		name := foreign.Clip(key, longestName)
		switch {
		case !had:
			changes = append(changes, name+" was added")
		case !has:
			changes = append(changes, name+" was removed")
		case was != is:
			changes = append(changes, name+" changed")
		}
	}
	if more := len(changes) - mostChanges; more > 0 {
		changes = append(changes[:mostChanges], fmt.Sprintf("so did %d more inputs", more))
	}

	since := "Since the last night without it (" + before.Night.UTC().Format(time.DateOnly) + "), "
	switch {
	case len(changes) > 0:
		return since + prose.List(changes) + "."
	case run.Build == "":
		return since + "the server and its settings have not changed, as far as sunder can see them."
	}
	return since + "the server and its settings have not changed."
}
