package libraries

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestClaims(t *testing.T) {
	for _, c := range []struct {
		logs       *Logs
		line, term string
	}{
		{HashicorpRaftLogs, "2027-01-03T08:21:21.775Z [INFO]  raft: election won: term=12 tally=1", "12"},
		{HashicorpRaftLogs, `{"@level":"info","@message":"election won","@module":"raft","tally":2,"term":7}`, "7"},
		{HashicorpRaftLogs, `INFO	election won	{"term": 7, "tally": 2}`, "7"},
		{HashicorpRaftLogs, "[INFO]  raft: election won: tally=2", ""},
		{HashicorpRaftLogs, "term=3 election won: last-term=2", ""},
		{EtcdRaftLogs, "2027/01/03 08:21:21 INFO: 1f became leader at term 9", "9"},
		{EtcdRaftLogs, "2027/01/03 08:21:21 INFO: raft.node: 2 elected leader 1f at term 9", ""},
	} {
		term := ""
		if groups := c.logs.Claim.FindStringSubmatch(c.line); groups != nil {
			term = groups[1]
		}
		require.Equal(t, c.term, term, c.line)
	}
}

func TestSteps(t *testing.T) {
	for logs, lines := range map[*Logs]map[string]history.Step{
		HashicorpRaftLogs: {
			"raft: initial configuration: index=0 servers=[]":                 {What: history.StepStarted},
			"raft: pre-vote successful, starting election: term=2 tally=1":    {What: history.StepCandidate, Term: 2},
			`raft: entering follower state: follower="Node at 10.0.0.1:7001"`: {What: history.StepFollower},
			"raft: installing snapshot on: peer=n3 id=7-8787-17989 size=782":  {What: history.StepSendsSnapshot},
			"raft: Installed remote snapshot":                                 {What: history.StepInstalledSnapshot},
			"raft: entering candidate state: term=3":                          {},
		},
		EtcdRaftLogs: {
			"INFO: newRaft 1 [peers: [1,2,3], term: 0, commit: 1]": {What: history.StepStarted},
			"INFO: 1 became candidate at term 2":                   {What: history.StepCandidate, Term: 2, CandidateID: "1"},
			`{"msg":"12c became candidate at term 3"}`:             {What: history.StepCandidate, Term: 3, CandidateID: "12c"},
			"INFO: 1 became pre-candidate at term 1":               {},
			"INFO: 2 became follower at term 2":                    {What: history.StepFollower, Term: 2},

			"2 [logterm: 1, index: 1, vote: 0] cast MsgVote for 1 [logterm: 1, index: 1] at term 2": {
				What: history.StepVote, Term: 2, CandidateID: "1",
			},
			"3 [commit: 900, lastindex: 900, lastterm: 2] restored snapshot [index: 900, term: 2]": {
				What: history.StepInstalledSnapshot,
			},
		},
		nil: {"raft: Installed remote snapshot": {}},
	} {
		for line, want := range lines {
			step, ok := logs.ParseStep([]byte(line))
			require.Equal(t, want, step, line)
			require.Equal(t, want.What != "", ok, line)
		}
	}
}

func TestMembersAfter(t *testing.T) {
	for _, c := range []struct {
		logs  *Logs
		line  string
		after int
		ok    bool
	}{
		{HashicorpRaftLogs, "raft: added peer, starting replication: peer=n2", 4, true},
		{HashicorpRaftLogs, "raft: removed peer, stopping replication: peer=n2 last-index=9", 2, true},
		{HashicorpRaftLogs, "raft: removed ourself, transitioning to follower", 2, true},
		{HashicorpRaftLogs, "raft: updating configuration: command=RemoveServer server-id=", 3, false},
		{EtcdRaftLogs, "INFO: 1 switched to configuration voters=(1 2)", 2, true},
		{EtcdRaftLogs, "INFO: 1 switched to configuration voters=(1 2) learners=(3)", 3, true},
		{EtcdRaftLogs, "INFO: 1 switched to configuration voters=(1 2)&&(1 2 3) autoleave", 2, true},
		{EtcdRaftLogs, "INFO: 1 became leader at term 2", 3, false},
		{nil, "raft: removed ourself", 3, false},
	} {
		after, ok := c.logs.MembersAfter([]byte(c.line), 3)
		require.Equal(t, c.after, after, c.line)
		require.Equal(t, c.ok, ok, c.line)
	}
}
