package etcd

import (
	"bytes"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
)

// became matches the log message of a member that has won an election.
var became = regexp.MustCompile(`^[0-9a-f]+ became leader at term (\d+)$`)

// Claim implements [target.ClaimParser].
func (t *Target) Claim(line []byte) (term uint64, ok bool) {
	if !bytes.Contains(line, []byte("became leader at term")) {
		return 0, false
	}
	var decoded struct{ Msg string }
	if json.Unmarshal(line, &decoded) != nil {
		return 0, false
	}
	m := became.FindStringSubmatch(decoded.Msg)
	if m == nil {
		return 0, false
	}
	term, err := strconv.ParseUint(m[1], 10, 64)
	if err != nil {
		return 0, false
	}
	return term, true
}

// loaded matches the log message with which Raft starts (raft/raft.go). Nothing but the snapshot is applied by then.
var loaded = regexp.MustCompile(
	`^newRaft [0-9a-f]+ \[peers: \[.*\], term: (\d+), commit: \d+, applied: (\d+), lastindex: (\d+), lastterm: (\d+)\]$`)

// Loaded implements [target.LoadParser].
func (t *Target) Loaded(line []byte) (s history.LogState, ok bool) {
	var decoded struct{ Msg string }
	if !bytes.Contains(line, []byte("newRaft ")) || json.Unmarshal(line, &decoded) != nil {
		return s, false
	}
	m := loaded.FindStringSubmatch(decoded.Msg)
	if m == nil {
		return s, false
	}
	for i, field := range []*uint64{&s.Term, &s.Snapshot, &s.LastIndex, &s.LastTerm} {
		n, err := strconv.ParseUint(m[i+1], 10, 64)
		if err != nil {
			return history.LogState{}, false
		}
		*field = n
	}
	return s, true
}

var localID = regexp.MustCompile(`"local-member-id":"([1-9a-f][0-9a-f]*)"`) // 0 stands for none yet

// Alias implements [target.AliasParser]. Members refer to each other by ID.
func (t *Target) Alias(line []byte) (alias string, ok bool) {
	m := localID.FindSubmatch(line)
	if m == nil {
		return "", false
	}
	return string(m[1]), true
}

// corruptions matches the log messages about diverged or damaged data (server/etcdserver/corrupt.go,
// server/storage/wal).
var corruptions = regexp.MustCompile(`(?i)data corruption detected|found hash mismatch|crc mismatch|` +
	`checkpoint hashes? (differ|mismatch)|compaction hash mismatch|hashes must match|found data inconsistency`)

// Alarm implements [target.AlarmParser] for panics, which zap logs as JSON lines, and for corruption. A fatal line
// counts only if it comes from the store, where it means an inconsistency. Elsewhere its cause may be the machine, such
// as a port in use or a full disk.
func (t *Target) Alarm(line []byte) (what string, ok bool) {
	for _, c := range knownCrashes {
		if c.logged(line) {
			return c.alarm(), true
		}
	}
	grave := bytes.Contains(line, []byte(`"level":"panic"`)) || bytes.Contains(line, []byte(`"level":"fatal"`))
	if !grave && !corruptions.Match(line) {
		return "", false
	}
	var decoded struct{ Level, Caller, Msg, Error string }
	switch {
	case json.Unmarshal(line, &decoded) != nil:
		return "", false
	case decoded.Level == "panic":
		return "panic", true
	case corruptions.MatchString(decoded.Msg), decoded.Level == "fatal" && corruptions.MatchString(decoded.Error):
		return "corruption", true
	case decoded.Level == "fatal" && strings.HasPrefix(decoded.Caller, "mvcc/"):
		return "fatal error", true
	}
	return "", false
}

// logEvents matches the log messages about elections and snapshots (raft/raft.go, rafthttp/snapshot_sender.go). A
// pattern's groups, if any, capture the term, the ID of a candidate and the index of a snapshot.
var logEvents = []struct {
	what string
	text *regexp.Regexp
}{
	{history.StepPreCandidate, regexp.MustCompile(`^[0-9a-f]+ became pre-candidate at term \d+$`)},
	{history.StepCandidate, regexp.MustCompile(`^(?P<id>[0-9a-f]{1,16}) became candidate at term (?P<term>\d+)$`)},
	{history.StepFollower, regexp.MustCompile(`^[0-9a-f]+ became follower at term (?P<term>\d+)$`)},
	{
		history.StepVote,
		regexp.MustCompile(`^[0-9a-f]+ \[.*\] cast MsgVote for (?P<id>[0-9a-f]{1,16}) \[.*\] at term (?P<term>\d+)$`),
	},
	{history.StepSendsSnapshot, regexp.MustCompile(`^sending database snapshot$`)},
	{
		history.StepInstalledSnapshot,
		regexp.MustCompile(`^[0-9a-f]+ \[.*\] restored snapshot \[index: (?P<index>\d+), term: (?P<term>\d+)\]$`),
	},
}

// StepKinds implements [target.StepParser].
func (t *Target) StepKinds() (all []string) {
	for _, one := range logEvents {
		all = append(all, one.what)
	}
	return all
}

// ParseStep implements [target.StepParser].
func (t *Target) ParseStep(line []byte) (step history.Step, ok bool) {
	var decoded struct {
		Msg           string
		SnapshotIndex uint64 `json:"snapshot-index"`
		Receiver      string `json:"remote-peer-id"`
	}
	if json.Unmarshal(line, &decoded) != nil {
		return step, false
	}
	if decoded.Msg == "saved snapshot to disk" {
		return history.Step{What: history.StepSavedSnapshot, SnapshotIndex: decoded.SnapshotIndex}, true
	}
	for _, one := range logEvents {
		m := one.text.FindStringSubmatch(decoded.Msg)
		if m == nil {
			continue
		}
		number := func(group string) (n uint64) {
			if i := one.text.SubexpIndex(group); i > 0 {
				n, _ = strconv.ParseUint(m[i], 10, 64) // fails only on overflow
			}
			return n
		}
		id := one.text.ReplaceAllString(decoded.Msg, "$id") // each pattern matches the whole message
		return history.Step{
			What: one.what, Term: number("term"), For: decoded.Receiver, CandidateID: id, SnapshotIndex: number("index"),
		}, true
	}
	return step, false
}
