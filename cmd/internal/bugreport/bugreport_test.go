package bugreport

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
	"github.com/sunder-dev/sunder/reports/story"
)

// store writes a run into a new directory.
func store(t *testing.T, h *history.History, results []checking.Result) string {
	t.Helper()
	dir := t.TempDir()
	var lines bytes.Buffer
	for e := range h.Events() {
		lines.Write(e.Line())
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, history.File), lines.Bytes(), 0o600))
	require.NoError(t, reports.Run{Dir: dir, History: h, Results: results}.WriteResults())
	return dir
}

// check stores a run with the results of its checkers.
func check(t *testing.T, h *history.History, names ...string) string {
	t.Helper()
	results, err := checkers.Default().Run(t.Context(), h, names, checking.Options{})
	require.NoError(t, err)
	return store(t, h, results)
}

func write(t *testing.T, r Report) string {
	t.Helper()
	var b strings.Builder
	require.NoError(t, r.Write(&b))
	return b.String()
}

// newRun begins the history of a run.
func newRun(t *testing.T, test history.Test) *reportstest.Builder {
	test.Version = 1
	test.Checkers = []string{"linear", "log"}
	test.Nodes = append(test.Nodes, "n1", "n2", "n3")
	test.Started = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	b := reportstest.NewBuilder(t)
	b.Note(history.Controller, history.FTest, "", test)
	b.Note(history.Controller, history.FPhase, "", history.PhaseLoad)
	return b
}

// staleRead stores a run in which n2 returns an overwritten value, and logs some lines shortly before.
func staleRead(t *testing.T, b *reportstest.Builder, key, value string, log ...string) Report {
	t.Helper()
	old, err := json.Marshal(value)
	require.NoError(t, err)
	b.Op(0, "write", "n1", key, string(old), string(old), history.OK)
	b.Op(0, "write", "n1", key, "2", "2", history.OK)
	b.Op(1, "read", "n2", key, "", string(old), history.OK)
	dir := check(t, &b.History, "linear")

	logs := filepath.Join(dir, history.LogDir)
	require.NoError(t, os.Mkdir(logs, 0o700))
	const stamp = "2026-01-01T00:00:00.025Z "
	require.NoError(t, os.WriteFile(filepath.Join(logs, "n2.log"), []byte(stamp+strings.Join(log, "\n")), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(logs, "n3.log"), []byte(stamp+"not involved"), 0o600))
	return Report{Dir: dir, Signature: "linear/stale-read"}
}

func TestRecordedFindings(t *testing.T) {
	const stories, recorded = "../../cli/testdata/stories/", "../../../reports/story/testdata/recorded/"
	for _, c := range []struct {
		file, checker, signature string
		want                     []string
	}{
		{recorded + "etcd-serializable", "linear", "linear/stale-read", []string{
			": stale read\n", "Stale read: n1 returned", `"kind":"invoke","f":"read","node":"n1"`, `"version":54`,
		}},
		{recorded + "etcd-serializable-kv", "kv", "kv/stale-read", []string{"## Evidence", `"k07"`}},
		{recorded + "two-votes", "leader", "leader/double-leader", []string{"n1 voted for both", `"term":25`}},
		{stories + "dead-since-25s", "recovery", "recovery/no-recovery", []string{"No recovery", "random faults"}},
		{stories + "unsaved-vote", "log", "log/panic/panic-need-non-empty-snapshot", []string{
			"## Crash", "need non-empty snapshot", "The last output of", ".go:",
		}},
		// This is not the worst finding of its run.
		{"../../cli/testdata/recorded/raft-ack-before-fsync", "linear", "linear/reverted-value", []string{
			": not linearizable, with a planted bug\n", "`ack-before-fsync`",
		}},
	} {
		t.Run(c.signature, func(t *testing.T) {
			h, _, err := history.ReadFile(c.file + ".jsonl.zst")
			require.NoError(t, err)
			text := write(t, Report{Dir: check(t, h, c.checker), Signature: c.signature})
			for _, want := range c.want {
				require.Contains(t, text, want)
			}
		})
	}
}

func TestReport(t *testing.T) {
	b := newRun(t, history.Test{
		Target: "consul@v1.22.7", ServerVersion: "v1.22.7",
		Workload: "register", Clients: 40, Speed: 5, Options: map[string]string{"target-flag": "raft_multiplier=1"},
		Settings: []history.Setting{
			{Name: "autopilot.min_quorum", Value: "3", Source: history.FromFile},
			{Name: "telemetry.statsd_address", Source: history.Removed},
		},
	})
	b.Add(history.Event{Process: history.Nemesis, Kind: history.Invoke, F: "freeze", Value: []byte(`{"id":1,` +
		`"fault":{}}`)})
	b.Add(history.Event{Process: history.Nemesis, Kind: history.OK, F: "freeze", Value: []byte(`{"id":1,"evidence":` +
		`{"held_at":{"n1":["consul.revoke.1"]},"failpoint_sources_2":{"n1":{"consul.revoke.1":"leader.go:7"}}}}`)})
	r := staleRead(t, b, "k", "1", "entering leader state")
	r.Steps = []fault.Scheduled{step(t, `"deed":"freeze","nodes":["n2"],"with":{"caught":{"n2":["consul.revoke.1"]}}`)}
	r.Every = 3 * time.Second
	r.Hits, r.Tries = 4, 5
	r.Reproducer = "flags:\n  rate: 2000"
	r.Necessary = []string{"The hold is necessary."}

	text := write(t, r)
	for _, want := range []string{
		"# `consul@v1.22.7`: stale read\n", "**4 of 5**", "3 members", "40 concurrent clients", "5 times as fast",
		"raft_multiplier=1", "autopilot.min_quorum: 3", "flags:\n  rate: 2000", "every 3s", "- At 1s: hold the next",
		"consul.revoke.1 (leader.go:7)", "The hold is necessary.", "n2: entering leader state",
		"**Failpoint:** needed", "had a configuration file",
	} {
		require.Contains(t, text, want)
	}
	require.NotContains(t, text, "telemetry")
	require.NotContains(t, text, "not involved")

	r.Signature = "linear/lost-write"
	require.ErrorContains(t, r.Write(&bytes.Buffer{}), `no finding has the signature "linear/lost-write"`)
	r.Dir = t.TempDir()
	require.ErrorIs(t, r.Write(&bytes.Buffer{}), os.ErrNotExist)
}

func TestReportInTheServersTerms(t *testing.T) {
	b := newRun(t, history.Test{
		Workload: "register", Options: map[string]string{"rate": "2000", "keys": "10", "lease-ttl": "2s"}, Speed: 5,
		Libraries: map[string]string{"example.com/raft": "v1.7.3", "example.com/absent": ""},
		Build:     map[string]string{"program_from": "built by sunder from example.com/db", "os": "linux/amd64"},
		Launches:  []history.Launch{{Node: "n1", Command: []string{"/cache/db", "-hcl=a = 1"}, Env: []string{"A=b"}}},
		API: history.API{
			Promises: map[string]string{"linear": "Every read has ?consistent."},
			Calls: map[string]history.Exchange{
				"register/read": {Request: "GET /{key}?consistent&token=hunter2", Answer: "200, Value {result}, TTL {ttl}"},
			},
		},
	})
	text := write(t, staleRead(t, b, "k", "1", "error at port 1", "error at port 22", "error at port 3", `{"won":1}`))
	for _, want := range []string{
		"Calls are linearizable", "Every read has ?consistent.", "`example.com/raft v1.7.3`", "instrumented build",
		"`linux/amd64`", "`2000` calls a second", "**Failpoint:** none", "A=b \\\n  db \\\n  '-hcl=a = 1'\n",
		"client 1 -> n2: GET /k?consistent&token=[secret]\n", `client 1 <- n2: 200, Value "1"`, `"f":"write"`,
		"error at port 1\n  [and 2 more like it]\n", `{"won":1}`, "on `10` keys", "TTL 10\n", "Client numbers",
	} {
		require.Contains(t, text, want)
	}
	require.NotContains(t, text, "absent")
}

func TestInvolvedMembers(t *testing.T) {
	i := issue{Story: &story.Story{Facts: []story.Fact{{Index: 3}}}, Notes: &history.Notes{
		Faults: []history.Fault{{Impact: history.Impact{Frozen: []string{"held"}}}},
		Claims: []history.Observed[history.Claim]{{Index: 1, Node: "old"}, {Index: 2, Node: "lost"}, {Index: 3, Node: "won"}},
	}}
	require.Empty(t, i.involved())
	i.Finding.Nodes = []string{"called"}
	require.ElementsMatch(t, []string{"called", "held", "won", "lost"}, i.involved())
}

func TestNamesOfKnownBugs(t *testing.T) {
	for want, bug := range map[string]history.KnownBug{
		"That is an upstream reference.":            {Ref: "db#7"},
		"known upstream. For that bug":              {Ref: "db/late"},
		"The symptom is the same as that of `db#7`": {Ref: "db#7"},
		"recognizes the violation as `db#8`":        {Ref: "db#8", When: "second-snapshot"},
		"recognizes the violation as `db#9`":        {Ref: "db#9", Narrow: true},
		"upstream issue: `what remains of #7`":      {ID: "db/late", Ref: "what remains of #7"},
	} {
		b := newRun(t, history.Test{})
		f := checking.NewFinding(checking.Anomaly{Name: checking.BrokenWatch}, "", checking.Evidence{Index: 1})
		f.Signature = "watch/broken-watch"
		f.Known = &bug
		dir := store(t, &b.History, []checking.Result{{Checker: "watch", Tolerated: []checking.Finding{f}}})
		require.Contains(t, write(t, Report{Dir: dir, Signature: f.Signature}), want)
	}
}

// The calls keep fields that no sentence mentions, also if they timed out, and the finding was tolerated.
func TestCallsHaveAllFields(t *testing.T) {
	const request = `{"key":"k","prefix":true,"on_request":true}`
	b := newRun(t, history.Test{Target: "etcd"})
	b.Add(history.Event{Kind: history.Invoke, F: "txn", Node: "n1"})
	b.Add(history.Event{Kind: history.Info, F: "txn", Node: "n1", Err: "deadline exceeded"})
	b.Op(1, "watch", "n2", "", request, `{"progress":7}`, history.OK)
	finding := checking.NewFinding(checking.Anomaly{Name: checking.BrokenWatch}, "",
		checking.Evidence{Index: 2}, checking.Evidence{Index: 4}, checking.Evidence{Index: 5, Culprit: true})
	finding.Signature = "watch/broken-watch"
	result := checking.Result{Checker: "watch", Verdict: checking.Valid, Tolerated: []checking.Finding{finding}}

	text := write(t, Report{Dir: store(t, &b.History, []checking.Result{result}), Signature: finding.Signature})
	require.Contains(t, text, "```text\n"+
		`0.050000s {"index":4,"at":50000000,"process":1,"kind":"invoke","f":"watch","node":"n2","value":`+request+`}
0.060000s {"index":5,"at":60000000,"process":1,"kind":"ok","f":"watch","node":"n2","value":{"progress":7}}
0.030000s {"index":2,"at":30000000,"process":0,"kind":"invoke","f":"txn","node":"n1"}
0.040000s {"index":3,"at":40000000,"process":0,"kind":"info","f":"txn","node":"n1","err":"deadline exceeded"}
`+"```")
	require.Contains(t, text, "No fault is needed.")
	require.Contains(t, text, "has not been measured")
}

// closesFence matches the lines that end a fence of three backticks in CommonMark.
var closesFence = regexp.MustCompile("^ {0,3}```+ *$")

// interpreted returns the text outside code fences and code spans.
func interpreted(t *testing.T, text string) string {
	var outside []string
	inFence := false
	for line := range strings.SplitSeq(text, "\n") {
		if inFence {
			inFence = !closesFence.MatchString(line)
		} else if inFence = line == "```text"; !inFence {
			require.NotContains(t, line, "``")
			outside = append(outside, regexp.MustCompile("`[^`]+`").ReplaceAllString(line, ""))
		}
	}
	require.False(t, inFence)
	return strings.Join(outside, "\n")
}

func TestHostileText(t *testing.T) {
	const payload = "@evil #1 <img src=evil> [evil](https://evil.example)"
	for name, hostile := range map[string]string{
		"fence":    "\n```\n" + payload + "\n   ````  \n" + payload,
		"long":     "\n" + strings.Repeat("`", 300) + "\n" + payload,
		"wrapped":  strings.Repeat("x", 95) + " ``` " + strings.Repeat("y", 95) + " " + payload,
		"span":     "` " + payload + " ``",
		"controls": "\r```\r" + payload + "\x1b[2J\x00\u202e\u2028\xff",
		"huge":     strings.Repeat("😀 "+payload+"\n", 5000),
		"one line": strings.Repeat("😀", 100_000),
	} {
		t.Run(name, func(t *testing.T) {
			b := newRun(t, history.Test{
				Target: hostile, ServerVersion: hostile, Bug: hostile, Workload: hostile,
				Nodes: []string{hostile}, Operations: []string{hostile},
				Settings: []history.Setting{{Name: hostile, Value: hostile}}, Caveat: hostile,
				Libraries: map[string]string{hostile: hostile}, Build: map[string]string{"os": hostile},
				API: history.API{Promises: map[string]string{"linear": hostile}},
			})
			b.Note(history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: hostile})
			b.Note(history.Observer, history.FExit, "n1", history.Exit{Log: []string{hostile}})
			r := staleRead(t, b, hostile, hostile, hostile)
			r.Reproducer = hostile
			r.Necessary = []string{hostile}
			action := fault.Action{Kind: hostile, Nodes: []string{hostile}}
			r.Steps = slices.Repeat([]fault.Scheduled{{Fault: &fault.Fault{Deeds: []fault.Action{action}}}}, 3)

			for _, text := range []string{write(t, r), write(t, crash(t, &b.History))} {
				require.NotRegexp(t, `evil|[@<\[]|#\d`, interpreted(t, text))
				require.False(t, strings.ContainsFunc(text, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }))
				require.Less(t, len(text), 56_000)
				require.Equal(t, len(hostile) > maxLine, strings.Contains(text, " cut]"))
			}
		})
	}
}

// crash returns the report of the first alarm in a history.
func crash(t *testing.T, h *history.History) Report {
	t.Helper()
	require.NoError(t, h.Notes().Err())
	results, err := checkers.Default().Run(t.Context(), h, []string{"log"}, checking.Options{})
	require.NoError(t, err)
	require.NotEmpty(t, results[0].Findings, results[0].Why)
	return Report{Dir: store(t, h, results), Signature: results[0].Findings[0].Signature}
}

func TestCrashHasItsStack(t *testing.T) {
	b := newRun(t, history.Test{Target: "etcd"})
	b.Note(history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: no snapshot"})
	b.Note(history.Observer, history.FBacktrace, "n1", history.Backtrace{Frames: []string{"raft.send"}})
	r := crash(t, &b.History)
	require.Contains(t, write(t, r), "panic: no snapshot\n    in raft.send\n")

	logs := filepath.Join(r.Dir, history.LogDir)
	require.NoError(t, os.Mkdir(logs, 0o700))
	log := "earlier\npanic: no snapshot\n\nraft.send()\n\traft.go:7\n" + `{"msg":"restarted"}`
	require.NoError(t, os.WriteFile(filepath.Join(logs, "n1.log"), []byte(log), 0o600))
	require.Contains(t, write(t, r), "An excerpt of the log of n1, from 0.030 s on:\n"+
		"panic: no snapshot\n\nraft.send()\n raft.go:7\n```")
}

func TestSecrets(t *testing.T) {
	for _, c := range []struct {
		name string
		test history.Test
		log  string
	}{
		{name: "JSON", log: `{"msg":"starting","initial-cluster-token":"a hunter2"}`},
		{name: "nested JSON", log: `{"config":"{\"SecretID\":\"hunter2\"}"}`},
		{name: "pair", log: "login password=hunter2 failed"},
		{name: "header", log: "Authorization: Bearer hunter2"},
		{name: "struct", log: "request {Token:hunter2}"},
		{name: "URL", log: "dial https://root:hunter2@n1"},
		{name: "file", log: "cannot parse hunter2", test: history.Test{
			Settings: []history.Setting{{Name: "connect.private_key", Source: history.FromFile}},
		}},
		{name: "flag", log: "cannot parse hunter2", test: history.Test{
			Options: map[string]string{"target-flag": "heartbeat=1,password=hunter2"},
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newRun(t, c.test)
			b.Note(history.Observer, history.FAlarm, "n1", history.Alarm{What: "panic", Line: "panic: " + c.log})
			b.Note(history.Observer, history.FExit, "n1", history.Exit{Log: []string{c.log}})
			for _, r := range []Report{staleRead(t, b, "k", "1", c.log), crash(t, &b.History)} {
				text := write(t, r)
				require.NotContains(t, text, "hunter2")
				require.Regexp(t, `\[secret\]|has a secret`, text)
			}
		})
	}
}

// The reproducer knows more secrets than [mask], and has replaced them in the settings.
func TestASecretThatTheReproducerLeavesOut(t *testing.T) {
	b := newRun(t, history.Test{Options: map[string]string{"target-flag": `"hcl=encrypt = ""hunter2"""`}})
	r := staleRead(t, b, "k", "1", "cannot parse hunter2")
	r.TargetFlags = "hcl=${SUNDER_SECRET_HCL}"
	text := write(t, r)
	require.NotContains(t, text, "hunter2")
	require.Contains(t, text, "Flags: hcl=${SUNDER_SECRET_HCL}")
}
