package liveness

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

var update = flag.Bool("update", false, "rewrite the golden files")

// requireGolden compares the wording of some results with a file in testdata.
func requireGolden(t *testing.T, name, got string) {
	t.Helper()
	golden := filepath.Join("testdata", name)
	if *update {
		require.NoError(t, os.WriteFile(golden, []byte(got), 0o644))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), got, "if the change is intended, run make docs")
}

func TestAvailability(t *testing.T) {
	a := Measure(passingRun().history(t)).Availability()
	require.Equal(t, 3, a.AfterFault.N)
	require.Equal(t, 3, a.AfterHeal.N)
	require.Empty(t, a.Outage.Fault, "writes are rare, but none waited")
	require.Less(t, a.Longest, time.Second)
}

// A healed cluster must serve within the timeout, unless the machine was starved.
func TestRecovery(t *testing.T) {
	starved := history.Machine{Idle: 0, Ours: 0.4, Others: 0.6}
	var wording strings.Builder
	for _, tt := range []struct {
		name    string
		spoil   func(*runSpec)
		verdict checking.Verdict
		reason  checking.Reason
	}{
		{"it recovers", func(*runSpec) {}, checking.Valid, ""},
		{"no faults", func(r *runSpec) { r.test.Nemesis, r.faults = "none", nil }, checking.Valid, ""},

		{"no call succeeds", func(r *runSpec) { r.silent, r.recovers = 40*time.Second, false }, checking.Invalid, ""},
		{"a late first call", func(r *runSpec) { r.silent = 40 * time.Second }, checking.Invalid, ""},
		{"a short timeout", func(r *runSpec) { r.silent, r.test.RecoverWithin = 6*time.Second, 5*time.Second }, checking.Invalid, ""},
		{"no leader", func(r *runSpec) { r.recovers, r.why = false, "n2 knows no leader" }, checking.Invalid, ""},
		{"a late leader", func(r *runSpec) { r.slow = 50 * time.Second }, checking.Invalid, ""},
		{"no write succeeds", func(r *runSpec) { r.stuck = 40 }, checking.Invalid, ""},
		{"only renewals succeed", func(r *runSpec) { r.stuck, r.renews = 40, true }, checking.Invalid, ""},
		{"writes conflict", func(r *runSpec) { r.stuck, r.conflicts = 40, true }, checking.Invalid, ""},
		{"no final reads", func(r *runSpec) { r.unserved, r.slow = true, 40*time.Second }, checking.Invalid, ""},

		{
			"no leader on a starved machine",
			func(r *runSpec) { r.recovers, r.why, r.machine = false, "n2 knows no leader", starved },
			checking.Unknown, checking.TestedTooLittle,
		},
		{"the load ends while writes fail", func(r *runSpec) { r.stuck = 20 }, checking.Unknown, checking.NotServing},
		{
			"the run ends before the timeout",
			func(r *runSpec) { r.recovers, r.test.RecoverWithin = false, time.Minute },
			checking.Unknown, checking.NotServing,
		},
		{"a fault stays", func(r *runSpec) { r.faults[1].unhealed = true }, checking.Unknown, checking.Undecided},
		{"a member exits", func(r *runSpec) { r.exit = "n1" }, checking.Unknown, checking.NodeExited},
		{"no load", func(r *runSpec) { r.loads = false }, checking.Unknown, checking.NotServing},
	} {
		run := passingRun()
		tt.spoil(&run)
		r := checktest.Check(t, "recovery", run.history(t))
		require.Equal(t, tt.verdict, r.Verdict, "%s: %s", tt.name, r.Why)
		require.Equal(t, tt.reason, r.Reason, "%s: %s", tt.name, r.Why)
		if tt.verdict == checking.Invalid {
			require.Equal(t, []string{"recovery/no-recovery"}, checktest.Signatures(r.Findings), tt.name)
		}
		fmt.Fprintf(&wording, "%s: %s\n", tt.name, r.Why)
	}
	requireGolden(t, "recovery.txt", wording.String())
}

// A busy machine explains a slow cluster. It explains a dead one only if the nodes or the clients could not run.
func TestRecoveryOnABusyMachine(t *testing.T) {
	busy := history.Machine{Ours: 0.4, Others: 0.6, LateP99: 8 * time.Millisecond, LateMax: 3 * time.Second}
	for _, tt := range []struct {
		name  string
		spoil func(*runSpec)
		want  checking.Verdict
	}{
		{"dead", func(*runSpec) {}, checking.Invalid},
		{"no call succeeds", func(r *runSpec) { r.silent = 40 * time.Second }, checking.Invalid},
		{"no write succeeds", func(r *runSpec) { r.recovers, r.stuck = true, 40 }, checking.Invalid},
		{"slow", func(r *runSpec) { r.recovers, r.silent = true, 40*time.Second }, checking.Unknown},
		{"a node got no processor", func(r *runSpec) { r.cpuWait = new(0.8) }, checking.Unknown},
		{"not measured", func(r *runSpec) { r.cpuWait = nil }, checking.Unknown},
		{"the clients were late", func(r *runSpec) { r.machine.LateP99 = time.Second }, checking.Unknown},
		{"the machine was suspended", func(r *runSpec) { r.machine.LateMax = time.Minute }, checking.Unknown},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := passingRun()
			r.recovers, r.why, r.machine, r.cpuWait = false, "n2 knows no leader", busy, new(0.1)
			tt.spoil(&r)
			got := checktest.Check(t, "recovery", r.history(t))
			require.Equal(t, tt.want, got.Verdict, got.Why)
		})
	}
}

func TestAMemberThatCannotRestart(t *testing.T) {
	// fault sets the impact of the run's first fault.
	fault := func(impact string) func(*runSpec) {
		return func(r *runSpec) { r.faults[0].what = `{},"takes":` + impact }
	}
	for _, tt := range []struct {
		name  string
		spoil func(*runSpec)
		want  checking.Verdict
		why   string
	}{
		{"after a kill", func(*runSpec) {}, checking.Invalid,
			"n2 cannot restart: it exited at each of 5 starts after the last heal (6.000 s); it logged bad WAL"},
		{"after a slow disk", fault(`{"disk":["n2"]}`), checking.Invalid, "n2 cannot restart"},
		{"after damage to another node", fault(`{"down":["n1"],"disk":["n1"]}`), checking.Invalid, "n2 cannot restart"},
		{"after damage", fault(`{"down":["n2"],"disk":["n2"]}`), checking.Unknown, "may have damaged its data"},
		{"after an upgrade", fault(`{"version":["n2"]}`), checking.Unknown, "changed its version"},
		{"its port is taken", func(r *runSpec) { r.exitReason = "bind: Address already in use" }, checking.Unknown, "the machine may be"},
		{"too few starts", func(r *runSpec) { r.failedStarts = 2 }, checking.Unknown, "not all members were up"},
		{"it starts in the end", func(r *runSpec) { r.recovers = true }, checking.Unknown, "not all members were up"},
		{"too little time", func(r *runSpec) { r.test.RecoverWithin = time.Minute }, checking.Unknown, "not all members were up"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := passingRun()
			r.recovers, r.why, r.failedStarts, r.exitReason = false, "n2 ended by itself", 5, "bad WAL"
			tt.spoil(&r)
			got := checktest.Check(t, "recovery", r.history(t))
			require.Equal(t, tt.want, got.Verdict, got.Why)
			require.Contains(t, got.Why, tt.why)
		})
	}
}

// An unreadable WAL is etcd's known bug only if the member has saved its snapshots in the wrong order.
func TestAnOlderSnapshotNamesAFailedStart(t *testing.T) {
	const wal = "failed to read WAL, cannot be repaired"
	received := history.Step{What: history.StepInstalledSnapshot, SnapshotIndex: 933}
	older := history.Step{What: history.StepSavedSnapshot, SnapshotIndex: 750}
	for _, tt := range []struct {
		steps        []history.Step
		reason, want string
	}{
		{[]history.Step{received, older}, wal, "older-snapshot-saved-last"},
		{[]history.Step{older, received}, wal, "failed-to-read-wal-cannot-be-repaired"},
		{[]history.Step{received, older}, "bad database", "bad-database"},
	} {
		r := passingRun()
		r.recovers, r.failedStarts, r.exitReason, r.steps = false, 5, tt.reason, tt.steps
		r.test.KnownBugs = []history.KnownBug{{Ref: "db#1", Signatures: []string{"recovery/no-restart/older-snapshot-saved-last"}}}
		got := checktest.Check(t, "recovery", r.history(t))
		require.Equal(t, checking.Invalid, got.Verdict, got.Why)
		require.Equal(t, tt.want, got.Findings[0].Variant)
	}
}

// A free lock that no client can acquire is a failure to recover.
func TestLocksThatAreNeverFree(t *testing.T) {
	for _, c := range []struct {
		attempts int
		free     bool
		want     checking.Verdict
	}{{6, false, checking.Invalid}, {6, true, checking.Valid}, {2, false, checking.Valid}} {
		r := passingRun()
		r.ends, r.lastReads = false, nil
		r.last = &history.Last{Calls: []history.LastCall{{F: "acquire", Key: "lock-1"}}, By: []string{"c1"}}
		h := r.history(t)
		for i := range c.attempts {
			e := history.Event{At: h.End() + 1, Process: 1<<20 + i, Kind: history.Invoke, F: "acquire", Node: "c1", Key: "lock-1"}
			require.NoError(t, h.Append(e))
			e.At, e.Kind = e.At+7*time.Second, history.Fail
			if c.free && i == c.attempts-1 {
				e.Kind = history.OK
			}
			require.NoError(t, h.Append(e))
		}
		checktest.AddNote(t, h, int(h.End()/time.Millisecond)+1, history.Controller, history.FPhase, "", history.PhaseEnd)
		got := checktest.Check(t, "recovery", h)
		require.Equal(t, c.want, got.Verdict, "%+v: %s", c, got.Why)
		if c.want == checking.Invalid {
			require.Contains(t, got.Why, "lock-1 could not be acquired again: all clients had released it by")
			require.Contains(t, got.Why, "none of 6 attempts to acquire it succeeded in the next 42.0")
			require.Equal(t, "at the end, acquire of key lock-1 never succeeded at c1", checktest.Check(t, "progress", h).Why)
		}
	}
}

// A starved machine is reported regardless of the verdict.
func TestStarved(t *testing.T) {
	require.Empty(t, Starved(&history.History{}))
	for want, m := range map[string]history.Machine{
		"": {Idle: 0.2, Ours: 0.7, Others: 0.1, LateP99: 8 * time.Millisecond, LateMax: 100 * time.Millisecond},
		"the machine was starved: others used 52 % of its processors, and 0 % was idle":          {Ours: 0.48, Others: 0.52},
		"the machine was starved: in 1 % of measurements, sunder itself ran 300ms late or later": {Idle: 1, LateP99: 300 * time.Millisecond},
		"the machine was starved: sunder itself once ran 7s late":                                {Idle: 1, LateMax: 7 * time.Second},
	} {
		r := passingRun()
		r.machine = m
		require.Equal(t, want, Starved(r.history(t)))
	}
}

func TestAMemberThatCannotStartWithAnotherVersion(t *testing.T) {
	for family, want := range map[string]checking.Verdict{"upgrade": checking.Invalid, "version": checking.Unknown} {
		h := &history.History{}
		checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2", "n3"}})
		checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
		for _, e := range checktest.CallEvents(0, checktest.AtNode("n2", checktest.Write("k", 1, 1, 2))) {
			require.NoError(t, h.Append(e))
		}
		checktest.AddFault(t, h, family, history.Impact{Version: []string{"n1"}}, 100, 200, func() {})
		checktest.AddNote(t, h, 1000, history.Controller, history.FPhase, "", history.PhaseRecover)
		for at := 2000; at < 30000; at *= 2 {
			checktest.AddNote(t, h, at, history.Observer, history.FExit, "n1", history.Exit{Log: []string{"cannot read the data"}})
		}
		checktest.AddNote(t, h, 31000, history.Controller, history.FRecovery, "", history.Recovery{Why: "n1 has exited"})
		require.Equal(t, want, checktest.Check(t, "recovery", h).Verdict, family)
	}
}

func TestEveryMemberAnswersOrRefuses(t *testing.T) {
	timeouts := func(n int) (calls []checktest.Call) {
		for i := range n {
			calls = append(calls, checktest.AtNode("n2", checktest.Failed(checktest.Read("k", "", 10000+1000*i, 11000+1000*i))))
		}
		return calls
	}
	refusal := func(at int) []checktest.Call {
		return []checktest.Call{checktest.AtNode("n2", checktest.Failed(checktest.Read("k", "", at, at+5)))}
	}
	for name, c := range map[string]struct {
		calls []checktest.Call
		want  checking.Verdict
	}{
		"refuses":            {refusal(9000), checking.Valid},
		"refuses in the end": {slices.Concat(timeouts(4), refusal(14000)), checking.Valid},
		"hangs":              {slices.Concat(refusal(9000), timeouts(5)), checking.Invalid},
		"not called enough":  {slices.Concat(refusal(9000), timeouts(4)), checking.Unknown},
		"may never refuse":   {timeouts(5), checking.Unknown},
	} {
		r := passingRun()
		r.ends, r.lastReads, r.last.AnyMember = false, map[string][]string{"n1": {"k"}}, true
		r.test.OpTimeout, r.test.RecoverWithin = checktest.Millis(1000), checktest.Millis(5000)
		h := r.history(t)
		for _, one := range c.calls {
			for _, e := range checktest.CallEvents(0, one) {
				require.NoError(t, h.Append(e))
			}
		}
		result := checktest.Check(t, "recovery", h)
		require.Equal(t, c.want, result.Verdict, "%s: %s", name, result.Why)
		if c.want == checking.Invalid {
			require.Equal(t, []string{"n2"}, result.Findings[0].Nodes)
		}
	}
}

func TestNoRestartBeginsAtTheFirstFailureOfItsSeries(t *testing.T) {
	h := &history.History{}
	observe := func(at int, f string, value any) { checktest.AddNote(t, h, at, history.Observer, f, "n1", value) }
	exit := history.Exit{Log: []string{`{"level":"fatal","msg":"bad WAL","error":"a gap","stack…`}}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1"}})
	observe(1000, history.FExit, exit)
	observe(2000, history.FStatus, history.Status{Role: "follower"})
	for _, at := range []int{5000, 6000, 31_000, 32_000, 33_000} {
		observe(at, history.FExit, exit)
	}
	checktest.AddNote(t, h, 34_000, history.Controller, history.FPhase, "", history.PhaseRecover)
	checktest.AddNote(t, h, 90_000, history.Controller, history.FRecovery, "", history.Recovery{})

	r := judgeExits(h, 30*time.Second)
	require.Contains(t, r.Why, "it logged bad WAL: a gap")
	require.Equal(t, 5*time.Second, r.Findings[0].From)
	require.Equal(t, "bad-wal", r.Findings[0].Variant)
}
