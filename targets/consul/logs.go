package consul

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/history"
)

// wonInText matches a won election in Consul's default log format, which a cluster that sunder did not start may use.
var wonInText = regexp.MustCompile(`^\S+ \[INFO\] +agent\.server\.raft: election won: term=(\d+) `)

// Claim implements [target.ClaimParser].
func (t *Target) Claim(line []byte) (term uint64, ok bool) {
	if m := wonInText.FindSubmatch(line); m != nil {
		term, err := strconv.ParseUint(string(m[1]), 10, 64)
		return term, err == nil
	}
	if !bytes.Contains(line, []byte(`"election won"`)) {
		return 0, false
	}
	var said struct {
		Message string `json:"@message"`
		Module  string `json:"@module"`
		Term    uint64 `json:"term"`
	}
	if json.Unmarshal(line, &said) != nil || said.Message != "election won" || said.Term == 0 ||
		!strings.HasSuffix(said.Module, ".raft") {
		return 0, false
	}
	return said.Term, true
}

// logEvents maps hashicorp/raft's log messages to protocol events (raft.go; in lower case since v1.3).
var logEvents = map[string]string{
	"entering candidate state":  history.ToldCandidate,
	"entering follower state":   history.ToldFollower,
	"installed remote snapshot": history.ToldInstalledSnapshot,
}

// Tells implements [target.StepParser].
func (t *Target) Tells() []string { return slices.Sorted(maps.Values(logEvents)) }

// Tell implements [target.StepParser]. hashicorp/raft does not log votes.
func (t *Target) Tell(line []byte) (told history.Told, ok bool) {
	var said struct {
		Message string `json:"@message"`
		Module  string `json:"@module"`
		Term    uint64 `json:"term"`
	}
	if json.Unmarshal(line, &said) != nil || !strings.HasSuffix(said.Module, ".raft") {
		return told, false
	}
	told = history.Told{What: logEvents[strings.ToLower(said.Message)], Term: said.Term}
	switch {
	case said.Message == "pre-vote successful, starting election":
		told.What = history.ToldCandidate
	case said.Message == "installing snapshot on": // older releases do not log it, so Tells does not promise it
		told.What = history.ToldSendsSnapshot
	case told.What == history.ToldCandidate && t.preVotes(): // logged before the pre-vote, so the term may never start
		told = history.Told{What: history.ToldPreCandidate}
	}
	return told, told.What != ""
}

// preVotes reports whether some server of the run may hold a pre-vote before it stands for election.
func (t *Target) preVotes() bool {
	has := func(version string) bool { return semver.Compare(version, firstPreVote) >= 0 }
	return has(t.version) || slices.ContainsFunc(t.Others, has)
}
