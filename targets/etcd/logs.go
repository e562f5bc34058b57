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
	var said struct{ Msg string }
	if json.Unmarshal(line, &said) != nil {
		return 0, false
	}
	m := became.FindStringSubmatch(said.Msg)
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
	var said struct{ Msg string }
	if !bytes.Contains(line, []byte("newRaft ")) || json.Unmarshal(line, &said) != nil {
		return s, false
	}
	m := loaded.FindStringSubmatch(said.Msg)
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
	var said struct{ Level, Caller, Msg, Error string }
	switch {
	case json.Unmarshal(line, &said) != nil:
		return "", false
	case said.Level == "panic":
		return "panic", true
	case corruptions.MatchString(said.Msg), said.Level == "fatal" && corruptions.MatchString(said.Error):
		return "corruption", true
	case said.Level == "fatal" && strings.HasPrefix(said.Caller, "mvcc/"):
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
	{history.ToldPreCandidate, regexp.MustCompile(`^[0-9a-f]+ became pre-candidate at term \d+$`)},
	{history.ToldCandidate, regexp.MustCompile(`^(?P<id>[0-9a-f]{1,16}) became candidate at term (?P<term>\d+)$`)},
	{history.ToldFollower, regexp.MustCompile(`^[0-9a-f]+ became follower at term (?P<term>\d+)$`)},
	{
		history.ToldVote,
		regexp.MustCompile(`^[0-9a-f]+ \[.*\] cast MsgVote for (?P<id>[0-9a-f]{1,16}) \[.*\] at term (?P<term>\d+)$`),
	},
	{history.ToldSendsSnapshot, regexp.MustCompile(`^sending database snapshot$`)},
	{
		history.ToldInstalledSnapshot,
		regexp.MustCompile(`^[0-9a-f]+ \[.*\] restored snapshot \[index: (?P<index>\d+), term: (?P<term>\d+)\]$`),
	},
}

// Tells implements [target.StepParser].
func (t *Target) Tells() (all []string) {
	for _, one := range logEvents {
		all = append(all, one.what)
	}
	return all
}

// Tell implements [target.StepParser].
func (t *Target) Tell(line []byte) (told history.Told, ok bool) {
	var said struct {
		Msg           string
		SnapshotIndex uint64 `json:"snapshot-index"`
	}
	if json.Unmarshal(line, &said) != nil {
		return told, false
	}
	if said.Msg == "saved snapshot to disk" {
		return history.Told{What: history.ToldSavedSnapshot, SnapshotIndex: said.SnapshotIndex}, true
	}
	for _, one := range logEvents {
		m := one.text.FindStringSubmatch(said.Msg)
		if m == nil {
			continue
		}
		number := func(group string) (n uint64) {
			if i := one.text.SubexpIndex(group); i > 0 {
				n, _ = strconv.ParseUint(m[i], 10, 64) // fails only on overflow
			}
			return n
		}
		id := one.text.ReplaceAllString(said.Msg, "$id") // each pattern matches the whole message
		return history.Told{What: one.what, Term: number("term"), CandidateID: id, SnapshotIndex: number("index")}, true
	}
	return told, false
}
