package bugreport

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// phrases has a template for each kind of action that has words of its own, and one for all others.
var phrases = template.Must(template.ParseFS(templates, "steps.tmpl"))

// Step describes a step in one plain line, such as "kill n1 (the leader) with SIGKILL, and start it again after 1.5s".
func Step(target string, s fault.Scheduled) string { return describe(target, s, nil) }

// describe is [Step] with the files and lines of failpoints.
func describe(target string, s fault.Scheduled, sources map[string]string) string {
	server, _, _ := strings.Cut(target, "@")
	var clauses []string
	for _, a := range s.Fault.Deeds {
		data := action{Action: a, Server: server, For: time.Duration(s.For), leader: s.Leader, sources: sources}
		clauses = append(clauses, data.clause())
	}
	line := strings.Join(clauses, "; also ")
	if s.Leader != "" && !strings.Contains(line, leaderMark) {
		line += " (" + s.Leader + " is the leader)"
	}
	if s.When != nil {
		line = "wait for the event " + s.When.String() + ", then " + line
	}
	return foreign.Printable(mask(line), maxLine)
}

const leaderMark = " (the leader)"

// action is the data of a phrase.
type action struct {
	fault.Action
	Server  string
	For     time.Duration
	leader  string
	sources map[string]string
	// unsaid has the settings that the phrase has not used.
	unsaid map[string]json.RawMessage
}

// clause returns the action's phrase, followed by the settings that it has not used.
func (a *action) clause() string {
	_ = json.Unmarshal(a.With, &a.unsaid) // there may be none
	phrase := phrases.Lookup(a.Kind)
	if phrase == nil {
		phrase = phrases.Lookup("any other action")
	}
	var b strings.Builder
	_ = phrase.Execute(&b, a) // neither the builder nor a method returns an error

	var rest []string
	for _, name := range slices.Sorted(maps.Keys(a.unsaid)) {
		if !slices.Contains([]string{"exact", "draw", "prefer"}, name) {
			rest = append(rest, name+"="+a.Setting(name))
		}
	}
	if rest != nil {
		fmt.Fprintf(&b, " (%s)", strings.Join(rest, ", "))
	}
	return b.String()
}

// Setting returns the value of a setting, or "", and marks it as used.
func (a *action) Setting(name string) string {
	defer delete(a.unsaid, name)
	return strings.Trim(string(a.unsaid[name]), `"`)
}

// Name returns the name of a node, with its role if it leads.
func (a *action) Name(node string) string {
	if node == a.leader {
		return node + leaderMark
	}
	return node
}

// Who lists the nodes.
func (a *action) Who() string {
	var names []string
	for _, node := range a.Nodes {
		names = append(names, a.Name(node))
	}
	return prose.List(names)
}

// Paths lists the links. Those that are affected in both directions appear once.
func (a *action) Paths() string {
	var paths []string
	for _, l := range a.Links {
		switch {
		case !slices.Contains(a.Links, history.Link{From: l.To, To: l.From}):
			paths = append(paths, "from "+l.From+" to "+l.To)
		case l.From <= l.To:
			paths = append(paths, "between "+l.From+" and "+l.To)
		}
	}
	return strings.Join(paths, ", ")
}

// Failpoints lists the failpoints of the settings "point" and "caught", or returns "".
func (a *action) Failpoints() string {
	var caught map[string]json.RawMessage
	_ = json.Unmarshal(a.unsaid["caught"], &caught) // there may be none
	delete(a.unsaid, "caught")
	var places []string
	if point := a.Setting("point"); point != "" {
		return a.place(point)
	}
	for _, node := range slices.Sorted(maps.Keys(caught)) {
		var points []string
		if json.Unmarshal(caught[node], &points) != nil {
			points = []string{strings.Trim(string(caught[node]), `"`)}
		}
		for _, point := range points {
			if len(a.Nodes) > 1 {
				places = append(places, a.place(point)+" on "+node)
			} else {
				places = append(places, a.place(point))
			}
		}
	}
	return prose.List(places)
}

// place returns a failpoint with its file and line, if they are known.
func (a *action) place(point string) string {
	if source := a.sources[point]; source != "" {
		return point + " (" + source + ")"
	}
	return point
}

// failpointSources returns the file and line of each failpoint at which a fault has caught a goroutine.
func failpointSources(faults []history.Fault) map[string]string {
	sources := map[string]string{}
	for _, f := range faults {
		var evidence map[string]map[string]map[string]string
		_ = json.Unmarshal(f.Evidence, &evidence) // skips the evidence of other types
		for name, byNode := range evidence {
			if strings.HasPrefix(name, "failpoint_sources") { // those of later actions end with a number
				for _, points := range byNode {
					maps.Copy(sources, points)
				}
			}
		}
	}
	return sources
}
