package bugreport

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/secret"
)

// phrases has a template for each kind of action that has words of its own, and one for all others.
var phrases = template.Must(template.ParseFS(templates, "steps.tmpl"))

// Step describes a step in one plain line, such as "kill n1 (the leader) with SIGKILL, and start it again after 1.5s".
func Step(target string, s fault.Scheduled) string { return describe(target, s, nil) }

// describe is [Step] with the files and lines of failpoints, as far as the evidence of some faults has them.
func describe(target string, s fault.Scheduled, recorded []history.Fault) string {
	server, _, _ := strings.Cut(target, "@")
	var b strings.Builder
	for i, a := range s.Fault.Deeds {
		data := action{Action: a, Step: s, First: i == 0, Server: server, recorded: recorded}
		_ = json.Unmarshal(a.With, &data.Unsaid) // there may be no settings
		phrase := cmp.Or(phrases.Lookup(a.Kind), phrases.Lookup("any other action"))
		for _, name := range []string{"before a phrase", phrase.Name(), "after a phrase"} {
			_ = phrases.ExecuteTemplate(&b, name, data) // neither the builder nor a method returns an error
		}
	}
	return foreign.Printable(secret.Redact(b.String()), maxLine)
}

// start says when a step begins.
func start(s fault.Scheduled) string {
	at := time.Duration(s.At).Round(time.Millisecond)
	switch {
	case s.When != nil && s.When.Event == fault.LeaderElected:
		return fmt.Sprintf("%v after the next election", s.When.After)
	case s.When != nil:
		return fmt.Sprintf("%v after the next event %s", s.When.After, fault.Trigger{Event: s.When.Event, What: s.When.What})
	case s.Relative:
		return fmt.Sprintf("%v after the start of the previous step", at)
	}
	return fmt.Sprintf("At %v", at)
}

// action is the data of a phrase.
type action struct {
	fault.Action
	Step     fault.Scheduled
	First    bool // of the step's actions
	Server   string
	Unsaid   map[string]json.RawMessage // the settings that no phrase has used yet
	recorded []history.Fault
}

// For returns how long the action lasts.
func (a action) For() time.Duration { return time.Duration(a.Step.For).Round(time.Millisecond) }

// Setting returns the value of a setting, or "", and removes it from Unsaid.
func (a action) Setting(name string) string {
	defer delete(a.Unsaid, name)
	return strings.Trim(string(a.Unsaid[name]), `"`)
}

// Paths lists the links. Those that are affected in both directions appear once.
func (a action) Paths() string {
	var paths []string
	for _, l := range a.Links {
		if !slices.Contains(a.Links, history.Link{From: l.To, To: l.From}) {
			paths = append(paths, "from "+l.From+" to "+l.To)
		} else if l.From <= l.To {
			paths = append(paths, "between "+l.From+" and "+l.To)
		}
	}
	return strings.Join(paths, ", ")
}

// Caught returns the failpoints of the setting "caught" by node. The setting has one name for each, or a list.
func (a action) Caught() (lists map[string][]string) {
	var single map[string]string
	text := []byte(a.Setting("caught"))
	_ = json.Unmarshal(text, &lists) // each of the two skips the values of the other type
	_ = json.Unmarshal(text, &single)
	for node, point := range single {
		if point != "" {
			lists[node] = []string{point}
		}
	}
	return lists
}

// Place returns a failpoint with its file and line, if they are known.
func (a action) Place(point string) string {
	for _, f := range a.recorded {
		var evidence map[string]map[string]map[string]string
		_ = json.Unmarshal(f.Evidence, &evidence) // skips the evidence of other types
		for name, byNode := range evidence {
			for _, sources := range byNode {
				if strings.HasPrefix(name, "failpoint_sources") && sources[point] != "" { // later actions add a number
					return point + " (" + sources[point] + ")"
				}
			}
		}
	}
	return point
}
