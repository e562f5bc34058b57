package reports

import (
	"fmt"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/internal/apicover"
)

// APICoverage lists the API features that a run has exercised, for a store with revisions such as etcd.
type APICoverage []APIGroup

// APIGroup is a group of related features, split into reached and missed ones. A group covers either one kind of
// request at one position in a transaction, or one kind of answer.
type APIGroup struct {
	Name    string   `json:"name"`              // a kind of request or answer
	Reached []string `json:"reached,omitempty"` // its features that the run exercised
	Missed  []string `json:"missed,omitempty"`  // its other features
}

// APICoverageOf returns the API coverage of a recorded run; nil if it did not run the workload kv.
func APICoverageOf(h *history.History) (c APICoverage) {
	reached := apicover.Of(h)
	if reached == nil {
		return nil
	}
	for _, g := range apicover.Groups() {
		group := APIGroup{Name: g.Name}
		for _, name := range g.Features {
			if reached[apicover.Feature{Group: g.Name, Name: name}] {
				group.Reached = append(group.Reached, name)
			} else {
				group.Missed = append(group.Missed, name)
			}
		}
		c = append(c, group)
	}
	return c
}

// Sentence says in one line how much of the API a run has exercised, and what it has not.
func (c APICoverage) Sentence() string {
	if len(c) == 0 {
		return ""
	}
	var reached int
	var missed []string
	for _, g := range c {
		reached += len(g.Reached)
		for _, name := range g.Missed {
			missed = append(missed, g.Name+": "+name)
		}
	}
	text := fmt.Sprintf("%d of %d API features were exercised", reached, reached+len(missed))
	return text + notReached(missed)
}
