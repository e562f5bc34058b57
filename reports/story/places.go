package story

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// A place is a failpoint, with its file and line if the run recorded them.
type place struct{ name, source string }

// catches is the evidence of one action about failpoints, by node.
type catches struct {
	Held    map[string][]string          `json:"held_at"`
	Stood   map[string]string            `json:"stood_at"`
	Sources map[string]map[string]string `json:"failpoint_sources"`
}

// actionNumber matches the end of the keys in the evidence of a fault's later actions.
var actionNumber = regexp.MustCompile(`_\d+$`)

// catchesOf returns that evidence for each action of a fault. Without evidence, a sentence names no place.
func catchesOf(f history.Fault) (all []catches) {
	var evidence map[string]json.RawMessage
	_ = json.Unmarshal(f.Evidence, &evidence)
	byAction := map[string]map[string]json.RawMessage{}
	for key, value := range evidence {
		number := actionNumber.FindString(key)
		if byAction[number] == nil {
			byAction[number] = map[string]json.RawMessage{}
		}
		byAction[number][strings.TrimSuffix(key, number)] = value
	}
	for _, fields := range byAction {
		var c catches
		text, _ := json.Marshal(fields) // they are valid JSON
		if json.Unmarshal(text, &c) == nil {
			all = append(all, c)
		}
	}
	return all
}

// caughtAmong returns those of the nodes that a fault caught at failpoints, and the failpoints.
func caughtAmong(nodes []string, f history.Fault) (caught []string, places []place) {
	actions := catchesOf(f)
	for _, node := range nodes {
		before := len(places)
		for _, c := range actions {
			for _, name := range append(c.Held[node], c.Stood[node]) {
				if name != "" {
					places = append(places, place{name, c.Sources[node][name]})
				}
			}
		}
		if len(places) > before {
			caught = append(caught, node)
		}
	}
	return caught, places
}

// failpoint names the failpoints at which a fault killed nodes.
func failpoint(f history.Fault) string {
	caught, places := caughtAmong(f.Impact.Down, f)
	at := atFailpoints(places)
	if at == "" || len(caught) == len(f.Impact.Down) {
		return at
	}
	return " (" + prose.List(caught) + at + ")"
}

// heldGoroutines describes a fault that held goroutines, with their failpoints if they are known.
func heldGoroutines(f history.Fault) string {
	caught, places := caughtAmong(f.Impact.Frozen, f)
	switch len(places) {
	case 0:
		caught = f.Impact.Frozen
	case 1:
		return "A goroutine of " + caught[0] + " was held" + atFailpoints(places)
	}
	return "Some goroutines of " + prose.List(caught) + " were held" + atFailpoints(places)
}

// A sentence names at most mostFailpoints, and quotes no name or source that is longer than these.
const (
	mostFailpoints = 5
	mostOfAName    = 200
	mostOfASource  = 200
)

// atFailpoints continues a sentence with failpoints, or returns "" if none can be quoted.
func atFailpoints(places []place) string {
	var names []string
	for _, p := range places {
		switch {
		case len(p.name) > mostOfAName:
		case p.source == "" || len(p.source) > mostOfASource:
			names = append(names, fmt.Sprintf("%q", p.name))
		default:
			names = append(names, fmt.Sprintf("%q in %q", p.name, p.source))
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if more := len(names) - mostFailpoints; more > 0 {
		names = append(names[:mostFailpoints], fmt.Sprintf("%d more", more))
	}

	switch len(names) {
	case 0:
		return ""
	case 1:
		return " at the failpoint " + names[0]
	}
	return " at the failpoints " + prose.List(names)
}
