package reports

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/history"
)

// faultKinds tells the kinds of fault apart by their impact, so that it needs no list of families.
var faultKinds = []struct {
	name string
	is   func(t history.Impact, members int) bool
}{
	{"partitions", func(t history.Impact, _ int) bool { return len(t.Cut)+len(t.Unplugged) > 0 }},
	{"slow links", func(t history.Impact, _ int) bool { return len(t.Slow) > 0 }},
	{"lossy links", func(t history.Impact, _ int) bool { return len(t.Lossy)+len(t.Garbled) > 0 }},
	{"crashes", func(t history.Impact, _ int) bool { return len(t.Killed) > len(t.Stopped) }},
	{"graceful restarts", func(t history.Impact, _ int) bool { return len(t.Stopped) > 0 }},
	{"pauses", func(t history.Impact, _ int) bool { return len(t.Paused) > 0 }},
	{"held threads", func(t history.Impact, _ int) bool { return len(t.Frozen) > 0 || t.Held }},
	{"power failures of all members", func(t history.Impact, members int) bool { return len(t.Unsynced) >= members }},
	{"disk faults", func(t history.Impact, _ int) bool { return len(t.Disk) > 0 }},
	{"lost disks", func(t history.Impact, _ int) bool { return len(t.Erased) > 0 }},
	{"clock faults", func(t history.Impact, _ int) bool { return len(t.Clock) > 0 }},
	{"leadership transfers", func(t history.Impact, _ int) bool { return t.Transfer }},
	{"upgrades", func(t history.Impact, _ int) bool { return len(t.Version) > 0 }},
}

// omittedFaults names the kinds of fault of which the run had no confirmed one. It cannot know external faults.
func (r Run) omittedFaults() (kinds []string) {
	notes := r.History.Notes()
	if notes.Test == nil || notes.Test.ExternalFaults {
		return nil
	}
	for _, kind := range faultKinds {
		had := func(f history.Fault) bool { return f.Confirmed && kind.is(f.Impact, len(notes.MembersAt(f.Began))) }
		if !slices.ContainsFunc(notes.Faults, had) {
			kinds = append(kinds, kind.name)
		}
	}
	return kinds
}
