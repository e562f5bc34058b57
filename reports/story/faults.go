package story

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports/internal/impact"
)

// FaultSentence describes a fault: its effect, its nodes and its duration.
func FaultSentence(f history.Fault) string {
	if ended := ending(f); ended != "" {
		replaced, removed := replacement(f)
		if f.Healed == history.Never || replaced && !removed { // the heal of a replacement may leave it unfinished
			return fmt.Sprintf("%s at %s.", ended, prose.Seconds(f.Since()))
		}
		then := "started again"
		if removed {
			then = "got an empty disk"
		}
		return fmt.Sprintf("%s at %s and %s by %s.", ended, prose.Seconds(f.Since()), then, prose.Seconds(f.Healed))
	}
	if len(f.Impact.Upgraded) > 0 {
		return fmt.Sprintf("%s restarted with the version of the upgrade at %s.",
			nodes(f.Impact.Upgraded), prose.Seconds(f.Began))
	}
	until := " until the end"
	if f.Healed != history.Never {
		until = " to " + prose.Seconds(impact.Until(f))
	}
	return fmt.Sprintf("%s from %s%s.", what(f), prose.Seconds(f.Since()), until)
}

// ending describes how a fault killed processes; it is empty if none was killed.
func ending(f history.Fault) string {
	impact := f.Impact
	killed := impact.Killed
	switch {
	case len(killed) == 0:
		return ""
	case len(impact.Stopped) > 0:
		return nodes(killed) + " stopped gracefully"
	case replaces(f):
		return nodes(killed) + " killed for a replacement"
	case len(impact.Erased) > 0:
		return fmt.Sprintf("%s killed and lost synced data (%s)", nodes(killed), quoted(f.F))
	case len(impact.Unsynced) > 0 && diskFailed(f):
		return nodes(killed) + " killed after a disk error"
	case len(impact.Unsynced) > 0:
		return prose.List(killed) + " lost power" + failpoint(f)
	case len(impact.Disk) > 0 && failpoint(f) != "":
		return nodes(killed) + " killed after an error" + failpoint(f)
	}
	return nodes(killed) + " killed" + failpoint(f)
}

// replaces reports whether a fault was seen to kill a member in order to replace it.
func replaces(f history.Fault) bool {
	replaced, _ := replacement(f)
	return replaced
}

// replacement is like replaces, and also reports whether the cluster agreed to the member's removal.
func replacement(f history.Fault) (replaced, removed bool) {
	var seen struct {
		Replaced []string `json:"replaced"`
		Removal  string   `json:"removal"`
	}
	if json.Unmarshal(f.Evidence, &seen) != nil {
		return false, false
	}
	return len(seen.Replaced) > 0, seen.Removal == "agreed to"
}

// diskFailed reports whether a disk error was observed on every node whose process the fault ended.
func diskFailed(f history.Fault) bool {
	var seen struct {
		Failed []string `json:"disk_failed"`
	}
	return json.Unmarshal(f.Evidence, &seen) == nil && len(seen.Failed) == len(f.Impact.Down)
}

// what describes the impact of a fault.
func what(f history.Fault) string {
	impact := f.Impact
	switch {
	case len(impact.Paused) > 0:
		return nodes(impact.Paused) + " paused"
	case len(impact.Unplugged) > 0:
		return nodes(impact.Unplugged) + " unplugged"
	case len(impact.Down) > 0:
		return fmt.Sprintf("%s down (%s)", nodes(impact.Down), quoted(f.F))
	case len(impact.Cut) > 0:
		if one, other, ok := sides(impact.Cut); ok {
			return fmt.Sprintf("%s cut off from %s", nodes(one), strings.Join(other, " "))
		}
		return "Links were cut (" + links(impact.Cut) + ")"
	case len(impact.Reset) > 0:
		return "A connection was reset (" + links(impact.Reset) + ")"
	case len(impact.Lossy) > 0:
		return "Links lost packets (" + links(impact.Lossy) + ")"
	case len(impact.Slow) > 0:
		return "Links were slow (" + links(impact.Slow) + ")"
	case len(impact.Clock) > 0:
		return prose.List(impact.Clock) + " had a wrong clock"
	case len(impact.Frozen) > 0:
		return heldGoroutines(f)
	case len(impact.Erring) > 0:
		return fmt.Sprintf("%s had a disk error (%s)", prose.List(impact.Erring), quoted(f.F))
	case len(impact.Disk) > 0:
		return prose.List(impact.Disk) + " had a slow disk"
	case len(impact.Garbled) > 0:
		return "Links garbled packets (" + links(impact.Garbled) + ")"
	case len(impact.Stranded) > 0:
		return nodes(impact.Stranded) + " cut off from clients"
	case len(impact.Version) > 0:
		return prose.List(impact.Version) + " ran another version"
	case impact.ReadOnly:
		return "The cluster refused writes"
	case impact.Idle:
		return "The clients were paused"
	}
	return "The fault " + quoted(f.F) + " was active"
}

// nodes begins a sentence about nodes: "n1 was", "n1 and n2 were".
func nodes(all []string) string {
	if len(all) == 1 {
		return all[0] + " was"
	}
	return prose.List(all) + " were"
}

// mostLinks is how many links a sentence names.
const mostLinks = 4

func links(all []history.Link) string {
	var words []string
	for _, l := range all {
		words = append(words, l.String())
	}
	if more := len(words) - mostLinks; more > 0 {
		return strings.Join(words[:mostLinks], ", ") + fmt.Sprintf(" and %d more", more)
	}
	return strings.Join(words, ", ")
}

// sides returns the two sides of a cut, the smaller one first, if it cuts all links between two groups of nodes in both
// directions and no other.
func sides(cut []history.Link) (one, other []string, ok bool) {
	first := cut[0].From
	isCut := make(map[history.Link]bool)
	var all []string
	for _, l := range cut {
		isCut[l] = true
		for _, n := range []string{l.From, l.To} {
			if !slices.Contains(all, n) {
				all = append(all, n)
			}
		}
	}
	slices.Sort(all)
	for _, n := range all {
		if isCut[history.Link{From: first, To: n}] {
			other = append(other, n)
		} else {
			one = append(one, n)
		}
	}
	if len(cut) != 2*len(one)*len(other) {
		return nil, nil, false
	}
	for _, a := range one {
		for _, b := range other {
			if !isCut[history.Link{From: a, To: b}] || !isCut[history.Link{From: b, To: a}] {
				return nil, nil, false
			}
		}
	}
	if len(other) < len(one) {
		one, other = other, one
	}
	return one, other, true
}
