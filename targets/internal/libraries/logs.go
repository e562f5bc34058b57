package libraries

import (
	"bytes"
	"regexp"
	"strconv"

	"github.com/sunder-dev/sunder/harness/history"
)

// Logs recognizes the messages of a Raft library in the lines of a program, whose logger may add anything around them.
type Logs struct {
	// Claim matches the message of a won election. Its group is the term.
	Claim *regexp.Regexp
	steps []loggedStep
	// The library logs either each peer that is added or removed, or all members after a change.
	added, removed, members *regexp.Regexp
}

// A loggedStep is the message for a value of [history.Step].What. Its last group, if it has one, is the term. A
// group before that is the ID of the candidate.
type loggedStep struct {
	what    string
	message *regexp.Regexp
}

// termField matches a later field "term", as text or as JSON.
const termField = `.*?[\s"]term"?[=:] ?(\d+)`

// HashicorpRaftLogs are those of hashicorp/raft. It logs no votes, and only recent releases log terms.
var HashicorpRaftLogs = &Logs{
	Claim: regexp.MustCompile(`election won` + termField),
	steps: []loggedStep{
		{history.StepStarted, regexp.MustCompile(`[Ii]nitial configuration`)},
		{history.StepCandidate, regexp.MustCompile(`pre-vote successful, starting election` + termField)},
		{history.StepFollower, regexp.MustCompile(`entering [Ff]ollower state`)},
		{history.StepSendsSnapshot, regexp.MustCompile(`installing snapshot on`)},
		{history.StepInstalledSnapshot, regexp.MustCompile(`Installed remote snapshot`)},
		{history.StepRefusedPreVote, regexp.MustCompile(`rejecting pre-vote request since we have a leader`)},
	},
	added:   regexp.MustCompile(`[Aa]dded peer.*starting replication`),
	removed: regexp.MustCompile(`[Rr]emoved (peer.*stopping replication|ourself)`),
}

// EtcdRaftLogs are those of etcd's Raft library.
var EtcdRaftLogs = &Logs{
	Claim: regexp.MustCompile(`[0-9a-f] became leader at term (\d+)`),
	steps: []loggedStep{
		{history.StepStarted, regexp.MustCompile(`newRaft [0-9a-f]+ \[peers: `)},
		{history.StepCandidate, regexp.MustCompile(`([0-9a-f]{1,16}) became candidate at term (\d+)`)},
		{history.StepFollower, regexp.MustCompile(` became follower at term (\d+)`)},
		{history.StepVote, regexp.MustCompile(`\] cast MsgVote for ([0-9a-f]{1,16}) \[.*\] at term (\d+)`)},
		{history.StepInstalledSnapshot, regexp.MustCompile(`\] restored snapshot \[index: `)},
	},
	members: regexp.MustCompile(`switched to configuration voters=\(([\d ]*)\)(?: learners=\(([\d ]*)\))?`),
}

// StepKinds is target.StepParser.StepKinds. A nil l tells nothing.
func (l *Logs) StepKinds() (all []string) {
	if l == nil {
		return nil
	}
	for _, step := range l.steps {
		all = append(all, step.what)
	}
	return all
}

// ParseStep is target.StepParser.ParseStep.
func (l *Logs) ParseStep(line []byte) (logged history.Step, ok bool) {
	if l == nil {
		return logged, false
	}
	for _, step := range l.steps {
		groups := step.message.FindSubmatch(line)
		if groups == nil {
			continue
		}
		if len(groups) > 1 {
			logged.Term, _ = strconv.ParseUint(string(groups[len(groups)-1]), 10, 64) // it fails only on overflow
		}
		if len(groups) > 2 {
			logged.CandidateID = string(groups[1])
		}
		logged.What = step.what
		return logged, true
	}
	return logged, false
}

// MembersAfter is target.RequestRelay.MembersAfter.
func (l *Logs) MembersAfter(line []byte, before int) (after int, ok bool) {
	switch {
	case l == nil:
	case l.members != nil:
		if groups := l.members.FindSubmatch(line); groups != nil {
			return len(bytes.Fields(groups[1])) + len(bytes.Fields(groups[2])), true
		}
	case l.added.Match(line):
		return before + 1, true
	case l.removed.Match(line):
		return before - 1, true
	}
	return before, false
}
