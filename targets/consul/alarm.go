package consul

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// aboutTheLog matches the lines that [Target.Alarm] reads.
var aboutTheLog = regexp.MustCompile(`verification checksum FAILED|clearing log suffix|"last-index"`)

// An indexRange is an inclusive range of Raft log indexes.
type indexRange struct{ from, to uint64 }

// Alarm implements [target.AlarmParser]. It reports a server whose log does not match the leader's checksum.
//
// The verifier does not correct its running checksum when Raft truncates the log or installs a snapshot (raft-wal
// v0.4.1, verifier/store.go). That server then reports a false corruption, and if it leads, so do all others. A failure
// therefore counts only for a range of the log in which no server has done either.
func (t *Target) Alarm(line []byte) (what string, ok bool) {
	var said struct {
		Message              string `json:"@message"`
		Module               string `json:"@module"`
		From, To             uint64
		Snapshot             uint64 `json:"last-index"`
		RangeStart, RangeEnd uint64
	}
	if !aboutTheLog.Match(line) || json.Unmarshal(line, &said) != nil || !strings.Contains(said.Module, ".raft") {
		return "", false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case said.Message == "clearing log suffix":
		t.rewritten = append(t.rewritten, indexRange{said.From, said.To})
	case said.Message == "snapshot restore progress":
		t.rewritten = append(t.rewritten, indexRange{said.Snapshot, said.Snapshot})
	case strings.HasPrefix(said.Message, "verification checksum FAILED") &&
		!slices.ContainsFunc(t.rewritten, func(r indexRange) bool {
			return r.from <= said.RangeEnd && said.RangeStart <= r.to
		}):
		return "corruption", true
	}
	return "", false
}
