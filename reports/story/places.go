package story

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// A place is a failpoint, with its file and line if the run recorded them.
type place struct{ name, source string }

// placesOf returns, by node, the failpoints at which the actions of a fault caught goroutines.
func placesOf(f history.Fault) map[string][]place {
	var evidence map[string]json.RawMessage
	_ = json.Unmarshal(f.Evidence, &evidence) // without evidence, a sentence names no place

	places := map[string][]place{}
	for key, value := range evidence {
		held := map[string][]string{}
		action, isHold := strings.CutPrefix(key, "held_at") // the keys of later actions end with their numbers
		if isHold {
			_ = json.Unmarshal(value, &held)
		} else if number, isStop := strings.CutPrefix(key, "stood_at"); isStop {
			action = number
			var stood map[string]string
			_ = json.Unmarshal(value, &stood)
			for node, name := range stood {
				held[node] = []string{name}
			}
		}
		var sources map[string]map[string]string
		_ = json.Unmarshal(evidence["failpoint_sources"+action], &sources)
		for node, names := range held {
			for _, name := range names {
				places[node] = append(places[node], place{name, sources[node][name]})
			}
		}
	}
	return places
}

// caughtAmong returns those of the nodes that a fault caught at failpoints, and the failpoints.
func caughtAmong(nodes []string, f history.Fault) (caught []string, places []place) {
	all := placesOf(f)
	for _, node := range nodes {
		if len(all[node]) > 0 {
			caught = append(caught, node)
			places = append(places, all[node]...)
		}
	}
	return caught, places
}

// failpoint names the failpoints at which a fault killed nodes.
func failpoint(f history.Fault) string {
	caught, places := caughtAmong(f.Took.Down, f)
	at := atFailpoints(places)
	if at == "" || len(caught) == len(f.Took.Down) {
		return at
	}
	return " (" + prose.List(caught) + at + ")"
}

// heldGoroutines describes a fault that held goroutines, with their failpoints if they are known.
func heldGoroutines(f history.Fault) string {
	caught, places := caughtAmong(f.Took.Frozen, f)
	switch len(places) {
	case 0:
		caught = f.Took.Frozen
	case 1:
		return "A goroutine of " + caught[0] + " was held" + atFailpoints(places)
	}
	return "Some goroutines of " + prose.List(caught) + " were held" + atFailpoints(places)
}

// A sentence names at most mostFailpoints, and quotes no name or source that is longer than these.
const (
	mostFailpoints = 5
	mostOfAName    = 100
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
