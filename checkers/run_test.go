package checkers

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// run describes a synthetic run with faults. Each fault lasts one second, with a fault-free second before and after it.
type run struct {
	test                  history.Test
	faults                []aFault
	perSecond             int
	duringReads           int  // per second, during a fault
	quiet                 bool // few calls succeed during a fault
	lastReads             map[string][]string
	last                  *history.Last
	machine               history.Machine
	silent                time.Duration // no call succeeds for this long after the last heal
	stuck                 int           // no write succeeds for this many seconds
	limited               bool          // these writes are over the run's limit
	recovers, ends, loads bool
	exit                  string
	why                   string        // why the cluster did not recover
	slow                  time.Duration // time for the members to agree after the last heal
	unserved              bool          // the run records that the cluster did not recover, and continues
	drain                 time.Duration // time spent waiting for a last call after the load has ended
	cpuWait               *float64
	failedStarts          int    // of n2 during recovery
	exitReason            string // of these starts
}

type aFault struct {
	f, what   string
	confirmed bool
	nothing   bool
	random    bool
	err       string
	unhealed  bool
	lesser    string
}

// aRun returns a run that passes the progress checker.
func aRun() run {
	return run{
		test:      history.Test{Nemesis: "kill", Nodes: []string{"n1", "n2", "n3"}, Operations: []string{"read", "write"}},
		faults:    []aFault{{f: "kill", what: `{"nodes":["n1"]}`, confirmed: true}, {f: "kill", what: `{"nodes":["n2"]}`, confirmed: true}, {f: "kill", what: `{"nodes":["n3"]}`, confirmed: true}},
		perSecond: 100, duringReads: 50,
		lastReads: map[string][]string{"n1": {"k"}, "n2": {"k"}, "n3": {"k"}}, last: &history.Last{Calls: []history.LastCall{{F: "read", Key: "k"}}},
		recovers: true, ends: true, loads: true,
	}
}

func (r run) history(t *testing.T) *history.History {
	h := &history.History{}
	now, process := time.Duration(0), 0
	add := func(e history.Event) {
		e.At = now
		require.NoError(t, h.Append(e))
	}
	say := func(f string, value any) {
		v, err := json.Marshal(value)
		require.NoError(t, err)
		add(history.Event{Process: history.Controller, Kind: history.Note, F: f, Value: v})
	}
	nemesis := func(kind history.Kind, f, value, err string) {
		add(history.Event{Process: history.Nemesis, Kind: kind, F: f, Value: json.RawMessage(value), Err: err})
	}
	call := func(f, node, key string) {
		process++
		e := history.Event{Process: process, Kind: history.Invoke, F: f, Node: node, Key: key}
		if f == "write" {
			e.Value = json.RawMessage("1")
		}
		add(e)
		e.Kind, e.Value = history.OK, json.RawMessage("1")
		add(e)
	}
	second := func(writes, reads int) {
		start := now
		for i := range writes + reads {
			now = start + time.Duration(i)*time.Second/time.Duration(writes+reads)
			if f := "write"; i < writes {
				call(f, "n1", "k")
			} else {
				call("read", "n1", "k")
			}
		}
		now = start + time.Second
	}
	r.test.Version = 1
	if r.test.Checkers == nil {
		r.test.Checkers = []string{"linear"}
	}
	say(history.FTest, r.test)
	say(history.FPhase, history.PhaseLaunch)
	if !r.loads {
		return h
	}
	say(history.FPhase, history.PhaseLoad)
	for id, f := range r.faults {
		second(r.perSecond/2, r.perSecond/2)
		nemesis(history.Invoke, f.f, fmt.Sprintf(`{"id":%d,"fault":%s,"randomized":%t}`, id, f.what, f.random), "")
		now++
		if f.confirmed {
			nemesis(history.OK, f.f, fmt.Sprintf(`{"id":%d,"evidence":{"it":"acts"},"lesser":%q}`, id, f.lesser), "")
		} else {
			nemesis(history.Info, f.f, fmt.Sprintf(`{"id":%d,"evidence":{},"nothing":%t}`, id, f.nothing), f.err)
		}
		if r.quiet {
			second(6, 6)
		} else {
			second(r.perSecond/2, r.duringReads)
		}
		if f.unhealed {
			continue
		}
		nemesis(history.Invoke, history.FHeal, fmt.Sprintf(`{"id":%d}`, id), "")
		now++
		nemesis(history.OK, history.FHeal, fmt.Sprintf(`{"id":%d}`, id), "")
	}
	if r.exit != "" {
		add(history.Event{Process: history.Observer, Kind: history.Note, F: history.FExit, Node: r.exit, Value: json.RawMessage(`{"log":["one","panic: oh dear"]}`)})
	}
	now += r.silent
	if r.silent == 0 && r.stuck == 0 {
		second(r.perSecond/2, r.perSecond/2)
	}
	for range r.stuck {
		second(0, r.perSecond)
		process++
		add(history.Event{Process: process, Kind: history.Invoke, F: "write", Node: "n1", Key: "k", Value: json.RawMessage("1")})
		outcome := history.Event{Process: process, Kind: history.Info, F: "write", Node: "n1", Err: "no leader"}
		if r.limited {
			outcome.Kind, outcome.Err = history.Fail, history.OverLimit
		}
		add(outcome)
	}
	now += r.drain
	say(history.FMachine, r.machine)
	say(history.FPhase, history.PhaseRecover)
	now += r.slow
	for range r.failedStarts {
		add(history.Event{Process: history.Observer, Kind: history.Note, F: history.FExit, Node: "n2",
			Value: json.RawMessage(fmt.Sprintf(`{"log":[%q]}`, r.exitReason))})
	}
	if r.recovers {
		say(history.FRecovery, history.Recovery{Served: !r.unserved, CPUWait: r.cpuWait})
		say(history.FPhase, history.PhaseFinal)
		if r.last != nil {
			say(history.FLast, r.last)
		}
		now++
		for _, node := range []string{"n1", "n2", "n3"} {
			for _, key := range r.lastReads[node] {
				call("read", node, key)
			}
		}
	} else {
		now += 30 * time.Second
		say(history.FRecovery, history.Recovery{Why: r.why, CPUWait: r.cpuWait})
	}
	if r.ends {
		say(history.FPhase, history.PhaseEnd)
	}
	return h
}

// Plants each condition under which progress returns unknown.
func TestProgress(t *testing.T) {
	good := aRun()
	r := check(t, "progress", good.history(t))
	require.Equal(t, Valid, r.Verdict, r.Why)
	require.Equal(t, "3 faults, all confirmed; 100 operations succeeded before, 500 during and 99 after them, 100 a second while a quorum could be reached", r.Why)
	calm := aRun()
	calm.test.Nemesis, calm.faults = "none", nil
	require.Equal(t, Valid, check(t, "progress", calm.history(t)).Verdict)

	for want, spoil := range map[string]func(*run){
		"the cluster never served": func(r *run) { r.loads = false },
		"no fault was injected":    func(r *run) { r.faults = nil },
		"1 of 3 faults had no confirmed effect: kill at 1.000 s (it would not die)": func(r *run) { r.faults[0].confirmed, r.faults[0].err = false, "it would not die" },
		"no disk-error fault had its full effect: no disk failed": func(r *run) {
			r.test.Nemesis = "deep+kill"
			r.faults[0].f, r.faults[0].lesser, r.faults[1].f, r.faults[1].lesser = "disk-error:sync", "no disk failed", "disk-error", "no disk failed"
		},
		"a fault was never healed":            func(r *run) { r.faults[2].unhealed = true },
		"the run was cut short":               func(r *run) { r.ends = false },
		"did not recover after the last heal": func(r *run) { r.recovers, r.why = false, "n2 knows no leader" },
		"n2 exited unexpectedly at 6.000 s: its last log line is panic: oh dear": func(r *run) { r.exit = "n2" },
		"only 194 operations succeeded in the 7.0 s in which a quorum could be reached: 27.7 a second, and 50 are required (--min-rate)": func(r *run) {
			r.perSecond, r.duringReads = 20, 28
		},
		"and 80.5 are required": func(r *run) { r.test.MinRate, r.perSecond, r.duringReads = 80.5, 80, 40 },
		"only 12 operations succeeded between the first fault and the last heal in the 1.0 s in which a quorum could be reached: 12 a second, and 40 are required": func(r *run) {
			r.faults, r.perSecond, r.test.MinRate, r.quiet = r.faults[:1], 400, 200, true
		},
		"only 6 operations succeeded before": func(r *run) { r.perSecond, r.duringReads, r.test.MinRate = 6, 60, 1 },
		"no operation succeeded after":       func(r *run) { r.silent = time.Second },
		"nothing was read at the end":        func(r *run) { r.last, r.lastReads = nil, nil },
		"nothing was read at the end, so":    func(r *run) { r.last = &history.Last{Calls: []history.LastCall{}} },
		"does not list its nodes":            func(r *run) { r.test.Nodes = nil },
		"read of key k was not tried at n3":  func(r *run) { r.lastReads = map[string][]string{"n1": {"k"}, "n2": {"k"}} },
		"read of key j was not tried at n1":  func(r *run) { r.last.Calls = append(r.last.Calls, history.LastCall{F: "read", Key: "j"}) },
		"read of key k succeeded only once at n3, instead of 2 times": func(r *run) { // like transactions, which have no keys
			r.last.Calls = append(r.last.Calls, r.last.Calls[0])
			r.lastReads = map[string][]string{"n1": {"k", "k"}, "n2": {"k", "k"}, "n3": {"k"}}
		},
		"none was ever written": func(r *run) {
			r.last.Calls[0].Key, r.lastReads = "j", map[string][]string{"n1": {"j"}, "n2": {"j"}, "n3": {"j"}}
		},
		"read of key j was not tried at n2": func(r *run) { r.last, r.lastReads["n1"] = nil, []string{"j", "k"} },
	} {
		spoilt := aRun()
		spoil(&spoilt)
		r := check(t, "progress", spoilt.history(t))
		require.Equal(t, Unknown, r.Verdict, want)
		require.Contains(t, r.Why, want)
	}
}

// Calls that succeed while a fault is being injected or healed count neither as before it nor as during it.
func TestProgressCountsOnlyCallsUnderFaults(t *testing.T) {
	r := aRun()
	r.faults, r.duringReads, r.test.MinRate = r.faults[:1], 0, 1
	r.perSecond = 16
	require.Contains(t, check(t, "progress", r.history(t)).Why, "only 8 operations succeeded between the first fault and the last heal")
}

// No progress is required while all members are down.
func TestWholeOutage(t *testing.T) {
	r := aRun()
	r.faults, r.perSecond, r.duringReads, r.test.MinRate = r.faults[:1], 20, 0, 1
	r.faults[0].what = `{"nodes":["n1","n2","n3"]}`
	require.Equal(t, Valid, check(t, "progress", r.history(t)).Verdict)
	r.perSecond = 18
	require.Contains(t, check(t, "progress", r.history(t)).Why, "only 27 acknowledged writes")
}

// A failed final read counts as missing.
func TestLastReadsThatFail(t *testing.T) {
	r := aRun()
	r.lastReads["n3"] = nil
	r.ends = false
	h := r.history(t)
	fail := func(kind history.Kind) {
		require.NoError(t, h.Append(history.Event{At: h.End() + 1, Process: 1 << 20, Kind: history.Invoke, F: "read", Node: "n3", Key: "k"}))
		require.NoError(t, h.Append(history.Event{At: h.End() + 1, Process: 1 << 20, Kind: kind, F: "read", Node: "n3", Key: "k"}))
	}
	fail(history.Fail)
	end := history.Event{At: h.End(), Process: history.Controller, Kind: history.Note, F: history.FPhase, Value: json.RawMessage(`"end"`)}
	require.Equal(t, "the run was cut short: let it finish", check(t, "progress", h).Why)
	fail(history.OK)
	end.At = h.End()
	require.NoError(t, h.Append(end))
	require.Equal(t, Valid, check(t, "progress", h).Verdict)

	r.ends = true
	h = r.history(t)
	require.Contains(t, check(t, "progress", h).Why, "not tried at n3")
}

// A fault that reports having had no effect is ignored if enough other faults had one.
func TestIneffectiveFaults(t *testing.T) {
	r := aRun()
	r.faults = append(r.faults, aFault{f: "pause", what: `{"nodes":["n1"]}`, nothing: true, err: "unable to freeze"})
	result := check(t, "progress", r.history(t))
	require.Equal(t, Valid, result.Verdict, result.Why)
	require.Contains(t, result.Why, "4 faults, of which 1 did nothing and are left out")
	r.faults[3].nothing = false
	require.Contains(t, check(t, "progress", r.history(t)).Why, "1 of 4 faults had no confirmed effect")
	r.faults[3].nothing, r.faults[2].nothing, r.faults[2].confirmed = true, true, false
	require.Contains(t, check(t, "progress", r.history(t)).Why, "2 of 4 faults had no confirmed effect")

	for random, want := range map[bool]Verdict{true: Valid, false: Unknown} {
		r := aRun()
		idle := aFault{f: "pause", what: `{"nodes":["n1"]}`, nothing: true, random: random, err: "unable to freeze"}
		r.faults = append(r.faults, r.faults[0], idle, idle)
		require.Equal(t, want, check(t, "progress", r.history(t)).Verdict, "two of six, chosen at random: %t", random)
		r.faults = append(r.faults, idle)
		require.Equal(t, Unknown, check(t, "progress", r.history(t)).Verdict, "three of seven")
	}
}

// A healed cluster must serve within the timeout, unless the machine was starved.
func TestRecovery(t *testing.T) {
	good := aRun()
	r := check(t, "recovery", good.history(t))
	require.Equal(t, Valid, r.Verdict)
	require.Contains(t, r.Why, "after the last heal the first call succeeded within 0.000 s; the longest time without a success was 0.0")
	var a Availability
	require.NoError(t, json.Unmarshal(r.Attach[0].Data, &a))
	require.Equal(t, 3, a.AfterFault.N)
	require.Equal(t, 3, a.AfterHeal.N)

	calm := aRun()
	calm.test.Nemesis, calm.faults = "none", nil
	require.Contains(t, check(t, "recovery", calm.history(t)).Why, "no fault was injected, and the first call succeeded after 0.000 s")

	starved := history.Machine{Idle: 0, Ours: 0.4, Others: 0.6}
	for want, c := range map[string]struct {
		spoil   func(*run)
		verdict Verdict
	}{
		"the cluster does not serve: for 40.000 s after the last heal (6.000 s), with no partition and all members up, no call succeeded (--recover-timeout is 30s)": {
			func(r *run) { r.silent, r.recovers = 40*time.Second, false }, Invalid},
		"the cluster was slow to serve: the first call succeeded 40.000 s after the last heal": {
			func(r *run) { r.silent = 40 * time.Second }, Invalid},
		"--recover-timeout is 5s": {func(r *run) { r.silent, r.test.RecoverWithin = 6*time.Second, 5*time.Second }, Invalid},
		"the cluster does not recover: 31.000 s after the last heal (6.000 s), with no partition and all members up, n2 knows no leader": {
			func(r *run) { r.recovers, r.why = false, "n2 knows no leader" }, Invalid},
		"but the machine was starved: others used 60 % of its processors, and 0 % was idle": {
			func(r *run) { r.recovers, r.why, r.machine = false, "n2 knows no leader", starved }, Unknown},
		"slow to recover: its members agreed on a leader 51.000 s after the last heal": {func(r *run) { r.slow = 50 * time.Second }, Invalid},
		"the cluster accepts no writes: for 40.000 s after the last heal (6.000 s), with no partition and all members up, reads succeeded but none of 40 writes did (--recover-timeout is 30s)": {
			func(r *run) { r.stuck = 40 }, Invalid},
		"reads succeeded but none of 20 writes did": {func(r *run) { r.stuck = 20 }, Unknown},
		"the cluster does not recover":              {func(r *run) { r.unserved, r.slow = true, 40*time.Second }, Invalid},
		"before the recovery timeout":               {func(r *run) { r.recovers, r.test.RecoverWithin = false, time.Minute }, Unknown},
		"was never healed":                          {func(r *run) { r.faults[1].unhealed = true }, Unknown},
		"not all members were up":                   {func(r *run) { r.exit = "n1" }, Unknown},
		"nothing to recover":                        {func(r *run) { r.loads = false }, Unknown},
	} {
		spoilt := aRun()
		c.spoil(&spoilt)
		r := check(t, "recovery", spoilt.history(t))
		require.Equal(t, c.verdict, r.Verdict, "%s: %s", want, r.Why)
		require.Contains(t, r.Why, want)
	}
}

// Writes that the run withholds are no outage of the cluster.
func TestLimitOnWrites(t *testing.T) {
	r := aRun()
	r.stuck, r.limited = 40, true
	h := r.history(t)
	require.Equal(t, Valid, check(t, "recovery", h).Verdict)
	require.Less(t, Failovers(h)[0].Downtime.Most, 3*time.Second)
	progress := check(t, "progress", h)
	require.Equal(t, Unknown, progress.Verdict)
	require.Contains(t, progress.Why, "stopped writing at 7.000 s")
}

// The time in which the run only waits for a slow last call does not lower the rate.
func TestTheRateEndsWithTheLoad(t *testing.T) {
	r := aRun()
	r.drain = 7 * time.Second
	got := check(t, "progress", r.history(t))
	require.Equal(t, Valid, got.Verdict, got.Why)
}

// A rarely called operation of a secondary workload is mentioned, but does not make the run unknown.
func TestStatsOfSeveralWorkloads(t *testing.T) {
	for first, want := range map[string]Verdict{"write": Valid, "revoke": Unknown} {
		r := aRun()
		r.last, r.test.Operations = nil, []string{"read", "write", "revoke"}
		r.test.Workloads = []history.Workload{{Name: "a", Slots: 1, Operations: []string{first}}, {Name: "b", Slots: 1}}
		got := check(t, "stats", r.history(t))
		require.Equal(t, want, got.Verdict, got.Why)
		require.Regexp(t, "revoke (had too few calls|never succeeded)", got.Why)
	}
}

// A busy machine explains a slow cluster. It explains a dead one only if the nodes or the clients could not run.
func TestRecoveryOnABusyMachine(t *testing.T) {
	busy := history.Machine{Ours: 0.4, Others: 0.6, LateP99: 8 * time.Millisecond, LateMax: 3 * time.Second}
	for _, tt := range []struct {
		name  string
		spoil func(*run)
		want  Verdict
	}{
		{"dead", func(*run) {}, Invalid},
		{"no call succeeds", func(r *run) { r.silent = 40 * time.Second }, Invalid},
		{"no write succeeds", func(r *run) { r.recovers, r.stuck = true, 40 }, Invalid},
		{"slow", func(r *run) { r.recovers, r.silent = true, 40*time.Second }, Unknown},
		{"a node got no processor", func(r *run) { r.cpuWait = new(0.8) }, Unknown},
		{"not measured", func(r *run) { r.cpuWait = nil }, Unknown},
		{"the clients were late", func(r *run) { r.machine.LateP99 = time.Second }, Unknown},
		{"the machine was suspended", func(r *run) { r.machine.LateMax = time.Minute }, Unknown},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := aRun()
			r.recovers, r.why, r.machine, r.cpuWait = false, "n2 knows no leader", busy, new(0.1)
			tt.spoil(&r)
			got := check(t, "recovery", r.history(t))
			require.Equal(t, tt.want, got.Verdict, got.Why)
		})
	}
}

func TestAMemberThatCannotRestart(t *testing.T) {
	// fault sets the impact of the run's first fault.
	fault := func(takes string) func(*run) {
		return func(r *run) { r.faults[0].what = `{},"takes":` + takes }
	}
	for _, tt := range []struct {
		name  string
		spoil func(*run)
		want  Verdict
		why   string
	}{
		{"after a kill", func(*run) {}, Invalid,
			"n2 cannot restart: it exited at each of 5 starts after the last heal (6.000 s); it logged bad WAL"},
		{"after a slow disk", fault(`{"disk":["n2"]}`), Invalid, "n2 cannot restart"},
		{"after damage to another node", fault(`{"down":["n1"],"disk":["n1"]}`), Invalid, "n2 cannot restart"},
		{"after damage", fault(`{"down":["n2"],"disk":["n2"]}`), Unknown, "may have damaged its data"},
		{"after an upgrade", fault(`{"version":["n2"]}`), Unknown, "changed its version"},
		{"its port is taken", func(r *run) { r.exitReason = "bind: Address already in use" }, Unknown, "the machine may be"},
		{"too few starts", func(r *run) { r.failedStarts = 2 }, Unknown, "not all members were up"},
		{"it starts in the end", func(r *run) { r.recovers = true }, Unknown, "not all members were up"},
		{"too little time", func(r *run) { r.test.RecoverWithin = time.Minute }, Unknown, "not all members were up"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			r := aRun()
			r.recovers, r.why, r.failedStarts, r.exitReason = false, "n2 ended by itself", 5, "bad WAL"
			tt.spoil(&r)
			got := check(t, "recovery", r.history(t))
			require.Equal(t, tt.want, got.Verdict, got.Why)
			require.Contains(t, got.Why, tt.why)
		})
	}
}

// A free lock that no client can acquire is a failure to recover.
func TestLocksThatAreNeverFree(t *testing.T) {
	for _, c := range []struct {
		attempts int
		free     bool
		want     Verdict
	}{{6, false, Invalid}, {6, true, Valid}, {2, false, Valid}} {
		r := aRun()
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
		note(t, h, int(h.End()/time.Millisecond)+1, history.Controller, history.FPhase, "", history.PhaseEnd)
		got := check(t, "recovery", h)
		require.Equal(t, c.want, got.Verdict, "%+v: %s", c, got.Why)
		if c.want == Invalid {
			require.Contains(t, got.Why, "lock-1 could not be acquired again: all clients had released it by")
			require.Contains(t, got.Why, "none of 6 attempts to acquire it succeeded in the next 42.0")
			require.Equal(t, "at the end, acquire of key lock-1 never succeeded at c1", check(t, "progress", h).Why)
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
		r := aRun()
		r.machine = m
		require.Equal(t, want, Starved(r.history(t)))
	}
}

// Whether a quorum is reachable follows from the impact of the faults.
func TestReachable(t *testing.T) {
	five := []string{"n1", "n2", "n3", "n4", "n5"}
	links := func(pairs ...string) (list []history.Link) {
		for _, p := range pairs {
			list = append(list, history.Link{From: p[:2], To: p[2:]})
		}
		return list
	}
	fault := func(from, to int, f history.Fault) history.Fault {
		f.Began, f.Healed = ms(from), ms(to)
		return f
	}
	all := interval{0, ms(100)}
	for name, c := range map[string]struct {
		nodes  []string
		faults []history.Fault
		want   []interval
	}{
		"nothing is broken":        {five, nil, []interval{all}},
		"a minority is down":       {five, []history.Fault{fault(10, 20, history.Fault{Took: history.Takes{Down: five[:2]}})}, []interval{all}},
		"a majority is down":       {five, []history.Fault{fault(10, 20, history.Fault{Took: history.Takes{Down: five[:3]}})}, []interval{{0, ms(10)}, {ms(20), ms(100)}}},
		"two faults together":      {five, []history.Fault{fault(10, 40, history.Fault{Took: history.Takes{Down: five[:2]}}), fault(20, 30, history.Fault{Took: history.Takes{Down: five[2:3]}})}, []interval{{0, ms(20)}, {ms(30), ms(100)}}},
		"never healed":             {five, []history.Fault{{Began: ms(50), Healed: history.Never, Took: history.Takes{Down: five}}}, []interval{{0, ms(50)}}},
		"a cut one way counts":     {five[:3], []history.Fault{fault(10, 20, history.Fault{Took: history.Takes{Cut: links("n1n2", "n2n3", "n3n1")}})}, []interval{{0, ms(10)}, {ms(20), ms(100)}}},
		"one is in touch with two": {five[:3], []history.Fault{fault(10, 20, history.Fault{Took: history.Takes{Cut: links("n1n2", "n2n1")}})}, []interval{all}},
		"what is lossy is no way":  {five[:2], []history.Fault{fault(10, 20, history.Fault{Took: history.Takes{Lossy: links("n1n2")}})}, []interval{{0, ms(10)}, {ms(20), ms(100)}}},
	} {
		require.Equal(t, c.want, reachable(&history.Notes{Test: &history.Test{Nodes: c.nodes}, Faults: c.faults}, all), name)
	}
	require.True(t, within([]interval{{1, 3}, {5, 7}}, 6))
	require.False(t, within([]interval{{1, 3}, {5, 7}}, 4))
	require.False(t, within(nil, 4))
	require.Equal(t, time.Duration(3), length([]interval{{1, 3}, {5, 7}}, interval{2, 9}))
}

// Run adds results of its own: for unreadable notes, and for whether a planted bug was found.
func TestRunAddsItsOwnResults(t *testing.T) {
	verdicts := func(h *history.History, names []string) (list []string) {
		results, err := Default().Run(t.Context(), h, names, Defaults())
		require.NoError(t, err)
		for _, r := range results {
			list = append(list, fmt.Sprint(r.Checker, " ", r.Verdict))
		}
		return list
	}
	// Two leaders are found even though the history has no test description and another note is unreadable.
	h := &history.History{}
	claim := func(node, value string) {
		require.NoError(t, h.Append(history.Event{Process: history.Observer, Kind: history.Note, F: history.FClaim, Node: node, Value: json.RawMessage(value)}))
	}
	claim("n1", `{"term":7,"source":"log"}`)
	claim("n2", `{"term":7,"source":"log"}`)
	claim("n3", `{"term":"8","source":"log"}`)
	require.Equal(t, []string{"history unknown", "linear unknown", "leader invalid", "state unknown"}, verdicts(h, ForHistory(h)))
	require.Equal(t, []string{"linear"}, ForHistory(historyOf(t, wrote("k", 1, 0, 1))))

	for _, found := range []bool{false, true} {
		h := &history.History{}
		note(t, h, 0, history.Controller, history.FTest, "", history.Test{Bug: "two-votes", Hunt: "sunder run --bug two-votes"})
		note(t, h, 1, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		if found {
			note(t, h, 1, history.Observer, history.FClaim, "n2", history.Claim{Term: 1, Source: "log"})
		}
		results, err := Default().Run(t.Context(), h, []string{"leader"}, Defaults())
		require.NoError(t, err)
		require.Equal(t, !found, Missed(results))
		if found {
			require.Equal(t, "the planted bug two-votes was found", results[1].Why)
		} else {
			require.Equal(t, Unknown, Worst(results))
			require.Equal(t, "the planted bug two-votes was not found: this run is made to find it: sunder run --bug two-votes", results[1].Why)
		}
	}
}
