package consul

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// aboutTheLog matches the lines that [Target.Alarm] reads.
var aboutTheLog = regexp.MustCompile(`verification checksum FAILED|clearing log suffix|"last-index"`)

// indexRange is a part of Raft's log, with both ends.
type indexRange struct{ from, to uint64 }

// Alarm implements [harness.Alarmer]: a server's log does not match the leader's checksum of it.
//
// The verifier keeps a running checksum, which it does not correct when Raft truncates the log or skips to a snapshot
// (raft-wal v0.4.1, verifier/store.go). That server then reports a corruption that is none, and if it leads, so do all
// others. So a failure counts only for a part of the log in which neither has happened on any server.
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
