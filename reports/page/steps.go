package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/story"
	"github.com/sunder-dev/sunder/reports/view"
)

// step is the state of the cluster at one event, like a frame in a debugger.
type step struct {
	// ID is the index of its event, and At its time.
	ID   int
	At   time.Duration
	What string
	// InStory is set if the event is a fact of the story.
	InStory bool
	Nodes   []nodeAt
	// Links describes the impaired links.
	Links []string
	// Open lists the oldest pending calls, and More counts the rest.
	Open []string
	More int
	Logs []logLine
}

const (
	maxSteps    = 60
	maxOpen     = 5
	maxStepLogs = 6
)

// steps returns the events that lead to the violation or, in a run without one, the first faults and elections.
func (p *Page) steps(h *history.History, dir string) []step {
	var all []step
	from, to := time.Duration(0), history.Never
	if s := p.Summary.Story; s != nil && len(s.Facts) > 0 {
		from, to = s.Facts[0].At, s.Facts[len(s.Facts)-1].At
		all = p.stepsOf(h, s.Facts)
	}
	add := func(id int, at time.Duration, what string) {
		if at >= from && at <= to && !slices.ContainsFunc(all, func(s step) bool { return s.ID == id }) {
			all = append(all, step{ID: id, At: at, What: what})
		}
	}
	for _, f := range p.faults {
		if f.Since() != history.Never {
			add(f.Index, f.Since(), story.FaultSentence(f))
		}
	}
	for _, c := range h.Notes().Claims {
		add(c.Index, c.At, fmt.Sprintf("%s won term %d.", c.Node, c.What.Term))
	}
	for _, t := range h.Notes().LoggedSteps {
		if t.What.What == history.StepSendsSnapshot || t.What.What == history.StepInstalledSnapshot {
			add(t.Index, t.At, fmt.Sprintf("%s %s.", t.Node, map[string]string{
				history.StepSendsSnapshot: "sends a snapshot", history.StepInstalledSnapshot: "installed a snapshot",
			}[t.What.What]))
		}
	}
	slices.SortFunc(all, func(a, b step) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.ID, b.ID)) })
	all = fewer(all)
	for i := range all {
		all[i].Nodes, all[i].Links = p.clusterAt(h, all[i].At), p.linksAt(all[i].At)
	}
	underWay(h, all)
	p.stepLogs(all, dir)
	return all
}

// stepsOf converts the facts of a story to steps.
func (p *Page) stepsOf(h *history.History, facts []story.Fact) (all []step) {
	for _, f := range facts {
		all = append(all, step{ID: f.Index, At: f.At, What: f.Text, InStory: true})
	}
	return all
}

// fewer drops the earliest steps that are not facts of the story, until maxSteps remain.
func fewer(all []step) []step {
	reported := 0
	for _, s := range all {
		if s.InStory {
			reported++
		}
	}
	if reported == 0 {
		return all[:min(len(all), maxSteps)]
	}
	for i := 0; len(all) > maxSteps && i < len(all); {
		if all[i].InStory {
			i++
			continue
		}
		all = slices.Delete(all, i, i+1)
	}
	return all
}

// linksAt describes the links that were impaired at the given time.
func (p *Page) linksAt(at time.Duration) (words []string) {
	for _, f := range p.faults {
		if !inForce(f, at) {
			continue
		}
		for _, one := range []struct {
			how   string
			links []history.Link
		}{{"cut", f.Impact.Cut}, {"lossy", f.Impact.Lossy}, {"slow", f.Impact.Slow}, {"garbled", f.Impact.Garbled}} {
			var names []string
			for _, l := range one.links {
				names = append(names, l.From+"→"+l.To)
			}
			slices.Sort(names)
			if len(names) > 0 {
				words = append(words, one.how+": "+strings.Join(slices.Compact(names), " "))
			}
		}
	}
	return words
}

// underWay adds the pending calls to each step, in one pass over all calls.
func underWay(h *history.History, all []step) {
	if len(all) == 0 {
		return
	}
	for c := range h.Calls() {
		if c.Begin() > all[len(all)-1].At {
			break
		}
		i, _ := slices.BinarySearchFunc(all, c.Begin(), func(s step, t time.Duration) int { return cmp.Compare(s.At, t) })
		for ; i < len(all) && all[i].At <= c.End(); i++ {
			if c.End() == history.Never && all[i].At-c.Begin() > 2*time.Second {
				break // the client timed out long ago
			}
			if len(all[i].Open) == maxOpen {
				all[i].More++
				continue
			}
			op := h.Op(c.Index())
			text, _ := callWords(op)
			if c.Begin() < all[i].At && all[i].At < c.End() && c.Kind() == history.OK {
				text = openWords(op) // the response is still unknown at this step
			}
			all[i].Open = append(all[i].Open, fmt.Sprintf("%s at %s since %s", text, c.Node(), view.At(c.Begin())))
		}
	}
}

// openWords labels a call without its response.
func openWords(op history.Op) string {
	op.Return = history.Event{Kind: history.Info}
	text, _ := callWords(op)
	return strings.TrimSuffix(strings.TrimSuffix(text, " (indeterminate)"), " → ?")
}

// stepLogs adds to each step the log lines since the previous one.
func (p *Page) stepLogs(all []step, dir string) {
	if len(all) == 0 || !p.Known {
		return
	}
	lines, _ := p.nodeLogs(dir, all[0].At-aroundFact, all[len(all)-1].At)
	i := 0
	for _, l := range lines {
		for i < len(all)-1 && l.At > all[i].At {
			i++
		}
		all[i].Logs = append(all[i].Logs, l)
		if len(all[i].Logs) > maxStepLogs {
			all[i].Logs = all[i].Logs[1:]
		}
	}
}
