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
	var decoded struct {
		Message string `json:"@message"`
		Module  string `json:"@module"`
		Term    uint64 `json:"term"`
	}
	if json.Unmarshal(line, &decoded) != nil || decoded.Message != "election won" || decoded.Term == 0 ||
		!strings.HasSuffix(decoded.Module, ".raft") {
		return 0, false
	}
	return decoded.Term, true
}

// logEvents maps hashicorp/raft's log messages to protocol events (raft.go; in lower case since v1.3).
var logEvents = map[string]string{
	"entering candidate state":  history.StepCandidate,
	"entering follower state":   history.StepFollower,
	"installed remote snapshot": history.StepInstalledSnapshot,

	"rejecting pre-vote request since we have a leader": history.StepRefusedPreVote,
}

// serverFailures maps log messages of the server around Raft to steps (session_ttl.go, leader.go).
var serverFailures = map[string]string{
	"Invalidation failed":        history.StepExpiryFailed,
	"failed to wait for barrier": history.StepBarrierFailed,
}

// StepKinds implements [target.StepParser].
func (t *Target) StepKinds() []string { return slices.Sorted(maps.Values(logEvents)) }

// ParseStep implements [target.StepParser]. hashicorp/raft does not log votes.
func (t *Target) ParseStep(line []byte) (step history.Step, ok bool) {
	var decoded struct {
		Message string          `json:"@message"`
		Module  string          `json:"@module"`
		Term    uint64          `json:"term"`
		Peer    json.RawMessage `json:"peer"` // an ID, but an object in other messages
	}
	if json.Unmarshal(line, &decoded) != nil {
		return step, false
	}
	if !strings.HasSuffix(decoded.Module, ".raft") {
		step.What = serverFailures[decoded.Message]
		return step, step.What != ""
	}
	step = history.Step{What: logEvents[strings.ToLower(decoded.Message)], Term: decoded.Term}
	switch {
	case decoded.Message == "pre-vote successful, starting election":
		step.What = history.StepCandidate
	case decoded.Message == "installing snapshot on": // older releases do not log it, so StepKinds leaves it out
		step.What = history.StepSendsSnapshot
		if name, known := t.nameByID.Load(strings.Trim(string(decoded.Peer), `"`)); known {
			step.For = name.(string)
		}
	case step.What == history.StepCandidate && t.preVotes(): // logged before the pre-vote, so the term may never start
		step = history.Step{What: history.StepPreCandidate}
	}
	return step, step.What != ""
}

// preVotes reports whether some server of the run may hold a pre-vote before it stands for election.
func (t *Target) preVotes() bool {
	has := func(version string) bool { return semver.Compare(version, firstPreVote) >= 0 }
	return has(t.version) || slices.ContainsFunc(t.Others, has)
}
