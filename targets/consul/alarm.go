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
	var decoded struct {
		Message              string `json:"@message"`
		Module               string `json:"@module"`
		From, To             uint64
		Snapshot             uint64 `json:"last-index"`
		RangeStart, RangeEnd uint64
	}
	if !aboutTheLog.Match(line) || json.Unmarshal(line, &decoded) != nil || !strings.Contains(decoded.Module, ".raft") {
		return "", false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case decoded.Message == "clearing log suffix":
		t.rewritten = append(t.rewritten, indexRange{decoded.From, decoded.To})
	case decoded.Message == "snapshot restore progress":
		t.rewritten = append(t.rewritten, indexRange{decoded.Snapshot, decoded.Snapshot})
	case strings.HasPrefix(decoded.Message, "verification checksum FAILED") &&
		!slices.ContainsFunc(t.rewritten, func(r indexRange) bool {
			return r.from <= decoded.RangeEnd && decoded.RangeStart <= r.to
		}):
		return "corruption", true
	}
	return "", false
}
