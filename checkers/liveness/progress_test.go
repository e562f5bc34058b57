package liveness

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// runSpec describes a synthetic run with faults. Each fault lasts one second, with a fault-free second before and after it.
type runSpec struct {
	test                  history.Test
	faults                []faultSpec
	perSecond             int
	slowStart             int  // for this many seconds, the load begins with 34 calls a second
	duringReads           int  // per second, during a fault
	quiet                 bool // few calls succeed during a fault
	lastReads             map[string][]string
	last                  *history.Last
	machine               history.Machine
	silent                time.Duration // no call succeeds for this long after the last heal
	renews                bool          // while stuck, a client keeps a lease that another wants
	conflicts             bool          // while stuck, transactions succeed only if they do not write
	stuck                 int           // no write succeeds for this many seconds
	limited               bool          // these writes are over the run's limit
	recovers, ends, loads bool
	exit                  string
	why                   string        // why the cluster did not recover
	slow                  time.Duration // time for the members to agree after the last heal
	unserved              bool          // the run records that the cluster did not recover, and continues
	drain                 time.Duration // time spent waiting for a last call after the load has ended
	cpuWait               *float64
	failedStarts          int            // of n2 during recovery
	exitReason            string         // of these starts
	steps                 []history.Step // by n2, before these starts
}

type faultSpec struct {
	f, what   string
	confirmed bool
	nothing   bool
	random    bool
	err       string
	unhealed  bool
	lesser    string
	step      int
	// replaces makes it an acknowledged replacement of n1, during which calls succeed only once the heal has begun.
	replaces bool
}

// passingRun returns a run that passes the progress checker.
func passingRun() runSpec {
	return runSpec{
		test:      history.Test{Nemesis: "kill", Nodes: []string{"n1", "n2", "n3"}, Operations: []string{"read", "write"}},
		faults:    []faultSpec{{f: "kill", what: `{"nodes":["n1"]}`, confirmed: true}, {f: "kill", what: `{"nodes":["n2"]}`, confirmed: true}, {f: "kill", what: `{"nodes":["n3"]}`, confirmed: true}},
		perSecond: 100, duringReads: 50,
		lastReads: map[string][]string{"n1": {"k"}, "n2": {"k"}, "n3": {"k"}}, last: &history.Last{Calls: []history.LastCall{{F: "read", Key: "k"}}},
		recovers: true, ends: true, loads: true,
	}
}

func (r runSpec) history(t *testing.T) *history.History {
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
	for range r.slowStart {
		second(17, 17)
	}
	for id, f := range r.faults {
		if id > 0 || r.slowStart == 0 {
			second(r.perSecond/2, r.perSecond/2)
		}
		invoke := fmt.Sprintf(`{"id":%d,"fault":%s,"randomized":%t,"step":%d}`, id, f.what, f.random, f.step)
		if f.replaces {
			nemesis(history.Invoke, f.f, fmt.Sprintf(`{"id":%d,"fault":{},"takes":{"down":["n1"],"erased":["n1"]}}`, id), "")
			nemesis(history.OK, f.f, fmt.Sprintf(`{"id":%d,"evidence":{"it":"acts"},"acknowledged":true}`, id), "")
			now += time.Second
			nemesis(history.Invoke, history.FHeal, fmt.Sprintf(`{"id":%d}`, id), "")
			now++
			second(r.duringReads, r.duringReads)
			nemesis(history.OK, history.FHeal, fmt.Sprintf(`{"id":%d}`, id), "")
			continue
		}
		nemesis(history.Invoke, f.f, invoke, "")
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
		if r.renews {
			process++
			add(history.Event{Process: process, Kind: history.Invoke, F: "keepalive", Node: "n1"})
			add(history.Event{Process: process, Kind: history.OK, F: "keepalive", Node: "n1"})
			add(history.Event{Process: process, Kind: history.Invoke, F: "grant", Node: "n1"})
			add(history.Event{Process: process, Kind: history.Fail, F: "grant", Node: "n1", Err: history.Taken})
		}
		if r.conflicts {
			process++
			reads, writes := json.RawMessage(`[["r",1,null]]`), json.RawMessage(`[["r",1,null],["append",1,2]]`)
			add(history.Event{Process: process, Kind: history.Invoke, F: "txn", Node: "n1", Value: reads})
			add(history.Event{Process: process, Kind: history.OK, F: "txn", Node: "n1", Value: reads})
			add(history.Event{Process: process, Kind: history.Invoke, F: "txn", Node: "n1", Value: writes})
			add(history.Event{Process: process, Kind: history.Fail, F: "txn", Node: "n1", Err: history.Conflict})
		}
	}
	now += r.drain
	say(history.FMachine, r.machine)
	say(history.FPhase, history.PhaseRecover)
	now += r.slow
	for _, step := range r.steps {
		value, err := json.Marshal(step)
		require.NoError(t, err)
		add(history.Event{Process: history.Observer, Kind: history.Note, F: history.FStep, Node: "n2", Value: value})
	}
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
	good := passingRun()
	r := checktest.Check(t, "progress", good.history(t))
	require.Equal(t, checking.Valid, r.Verdict, r.Why)
	require.Equal(t, "3 faults, all confirmed; 100 operations succeeded before, 500 during and 99 after them, 100 a second while a quorum could be reached", r.Why)
	calm := passingRun()
	calm.test.Nemesis, calm.faults = "none", nil
	require.Equal(t, checking.Valid, checktest.Check(t, "progress", calm.history(t)).Verdict)

	for want, spoil := range map[string]func(*runSpec){
		"the cluster never served": func(r *runSpec) { r.loads = false },
		"no fault was injected":    func(r *runSpec) { r.faults = nil },
		"1 of 3 faults had no confirmed effect: kill at 1.000 s (it would not die)": func(r *runSpec) { r.faults[0].confirmed, r.faults[0].err = false, "it would not die" },
		"no disk-error fault had its full effect: no disk failed": func(r *runSpec) {
			r.test.Nemesis = "deep+kill"
			r.faults[0].f, r.faults[0].lesser, r.faults[1].f, r.faults[1].lesser = "disk-error:sync", "no disk failed", "disk-error", "no disk failed"
		},
		"a fault was never healed":            func(r *runSpec) { r.faults[2].unhealed = true },
		"the run was cut short":               func(r *runSpec) { r.ends = false },
		"did not recover after the last heal": func(r *runSpec) { r.recovers, r.why = false, "n2 knows no leader" },
		"n2 exited unexpectedly at 6.000 s: its last log line is panic: oh dear": func(r *runSpec) { r.exit = "n2" },
		"only 194 operations succeeded in the 7.0 s in which a quorum could be reached: 27.7 a second, and 50 are required (--min-rate)": func(r *runSpec) {
			r.perSecond, r.duringReads = 20, 28
		},
		"and 80.5 are required": func(r *runSpec) { r.test.MinRate, r.perSecond, r.duringReads = 80.5, 80, 40 },
		"only 12 operations succeeded between the first fault and the last heal in the 1.0 s in which a quorum could be reached: 12 a second, and 40 are required": func(r *runSpec) {
			r.faults, r.perSecond, r.test.MinRate, r.quiet = r.faults[:1], 400, 200, true
		},
		"only 6 operations succeeded before": func(r *runSpec) { r.perSecond, r.duringReads, r.test.MinRate = 6, 60, 1 },
		"no operation succeeded after":       func(r *runSpec) { r.silent = time.Second },
		"nothing was read at the end":        func(r *runSpec) { r.last, r.lastReads = nil, nil },
		"nothing was read at the end, so":    func(r *runSpec) { r.last = &history.Last{Calls: []history.LastCall{}} },
		"does not list its nodes":            func(r *runSpec) { r.test.Nodes = nil },
		"read of key k was not tried at n3":  func(r *runSpec) { r.lastReads = map[string][]string{"n1": {"k"}, "n2": {"k"}} },
		"read of key j was not tried at n1":  func(r *runSpec) { r.last.Calls = append(r.last.Calls, history.LastCall{F: "read", Key: "j"}) },
		"read of key k succeeded only once at n3, instead of 2 times": func(r *runSpec) { // like transactions, which have no keys
			r.last.Calls = append(r.last.Calls, r.last.Calls[0])
			r.lastReads = map[string][]string{"n1": {"k", "k"}, "n2": {"k", "k"}, "n3": {"k"}}
		},
		"none was ever written": func(r *runSpec) {
			r.last.Calls[0].Key, r.lastReads = "j", map[string][]string{"n1": {"j"}, "n2": {"j"}, "n3": {"j"}}
		},
		"read of key j was not tried at n2": func(r *runSpec) { r.last, r.lastReads["n1"] = nil, []string{"j", "k"} },
	} {
		spoilt := passingRun()
		spoil(&spoilt)
		r := checktest.Check(t, "progress", spoilt.history(t))
		require.Equal(t, checking.Unknown, r.Verdict, want)
		require.Contains(t, r.Why, want)
	}
}

func TestEachStepMustActInAQuarterOfItsRounds(t *testing.T) {
	acts := faultSpec{f: "kill", what: `{"nodes":["n1"]}`, confirmed: true, step: 1}
	for name, miss := range map[string]faultSpec{
		"idle":     {nothing: true, err: "not reached"},
		"failed":   {err: "no such failpoint"},
		"degraded": {confirmed: true, lesser: "killed elsewhere"},
	} {
		miss.f = "failpoint"
		miss.what = acts.what
		miss.step = 2
		hit := faultSpec{f: miss.f, what: miss.what, confirmed: true, step: 2}
		r := passingRun()
		r.faults = []faultSpec{acts, hit, acts, miss, acts, miss, acts, miss}
		result := checktest.Check(t, "progress", r.history(t))
		require.Equal(t, checking.Valid, result.Verdict, "%s: %s", name, result.Why)
		require.Equal(t, 3, result.Tally.Excused["idle-round"], name)

		r.faults = append(r.faults, acts, miss)
		result = checktest.Check(t, "progress", r.history(t))
		require.Equal(t, checking.Unknown, result.Verdict, name)
		require.Contains(t, result.Why, "step 2 (failpoint) acted in 1 of 5 rounds: "+miss.err+miss.lesser)
	}
}

// Calls that succeed while a fault is being injected or healed count neither as before it nor as during it.
func TestProgressCountsOnlyCallsUnderFaults(t *testing.T) {
	r := passingRun()
	r.faults, r.duringReads, r.test.MinRate = r.faults[:1], 0, 1
	r.perSecond = 16
	require.Contains(t, checktest.Check(t, "progress", r.history(t)).Why, "only 8 operations succeeded between the first fault and the last heal")
}

// A schedule may put its first fault into the cluster's warm-up.
func TestRateIsNotJudgedFromTheWarmUpAlone(t *testing.T) {
	for seconds, want := range map[int]string{
		1: "all confirmed; 34 operations succeeded before",
		4: "all confirmed; 136 operations succeeded before",
		5: "only 170 operations succeeded before the first fault in the 5.0 s",
	} {
		r := passingRun()
		r.slowStart = seconds
		require.Contains(t, checktest.Check(t, "progress", r.history(t)).Why, want)
	}
}

// No progress is required while all members are down.
func TestWholeOutage(t *testing.T) {
	r := passingRun()
	r.faults, r.perSecond, r.duringReads, r.test.MinRate = r.faults[:1], 20, 0, 1
	r.faults[0].what = `{"nodes":["n1","n2","n3"]}`
	require.Equal(t, checking.Valid, checktest.Check(t, "progress", r.history(t)).Verdict)
	r.perSecond = 18
	require.Contains(t, checktest.Check(t, "progress", r.history(t)).Why, "only 27 acknowledged writes")
}

// A failed final read counts as missing.
func TestLastReadsThatFail(t *testing.T) {
	r := passingRun()
	r.lastReads["n3"] = nil
	r.ends = false
	h := r.history(t)
	fail := func(kind history.Kind) {
		require.NoError(t, h.Append(history.Event{At: h.End() + 1, Process: 1 << 20, Kind: history.Invoke, F: "read", Node: "n3", Key: "k"}))
		require.NoError(t, h.Append(history.Event{At: h.End() + 1, Process: 1 << 20, Kind: kind, F: "read", Node: "n3", Key: "k"}))
	}
	fail(history.Fail)
	end := history.Event{At: h.End(), Process: history.Controller, Kind: history.Note, F: history.FPhase, Value: json.RawMessage(`"end"`)}
	require.Equal(t, "the run was cut short: let it finish", checktest.Check(t, "progress", h).Why)
	fail(history.OK)
	fail(history.Fail)
	_, why := vetoFinalReads(h, checking.NotServing)
	require.Contains(t, why, "never succeeded at n3", "the success may have preceded a wait")
	fail(history.OK)
	end.At = h.End()
	require.NoError(t, h.Append(end))
	require.Equal(t, checking.Valid, checktest.Check(t, "progress", h).Verdict)

	r.ends = true
	h = r.history(t)
	require.Contains(t, checktest.Check(t, "progress", h).Why, "not tried at n3")
}

// A fault that reports having had no effect is ignored if enough other faults had one.
func TestIneffectiveFaults(t *testing.T) {
	r := passingRun()
	r.faults = append(r.faults, faultSpec{f: "pause", what: `{"nodes":["n1"]}`, nothing: true, err: "unable to freeze"})
	result := checktest.Check(t, "progress", r.history(t))
	require.Equal(t, checking.Valid, result.Verdict, result.Why)
	require.Contains(t, result.Why, "4 faults, of which 1 did nothing and did not count")
	r.faults[3].nothing = false
	require.Contains(t, checktest.Check(t, "progress", r.history(t)).Why, "1 of 4 faults had no confirmed effect")
	r.faults[3].nothing, r.faults[2].nothing, r.faults[2].confirmed = true, true, false
	require.Contains(t, checktest.Check(t, "progress", r.history(t)).Why, "2 of 4 faults had no confirmed effect")

	for random, want := range map[bool]checking.Verdict{true: checking.Valid, false: checking.Unknown} {
		r := passingRun()
		idle := faultSpec{f: "pause", what: `{"nodes":["n1"]}`, nothing: true, random: random, err: "unable to freeze"}
		r.faults = append(r.faults, r.faults[0], idle, idle)
		require.Equal(t, want, checktest.Check(t, "progress", r.history(t)).Verdict, "two of six, chosen at random: %t", random)
		r.faults = append(r.faults, idle)
		require.Equal(t, checking.Unknown, checktest.Check(t, "progress", r.history(t)).Verdict, "three of seven")
	}
}

// Writes that the run withholds are no outage of the cluster.
func TestLimitOnWrites(t *testing.T) {
	r := passingRun()
	r.stuck, r.limited = 40, true
	h := r.history(t)
	require.Equal(t, checking.Valid, checktest.Check(t, "recovery", h).Verdict)
	require.Less(t, Measure(h).Failovers()[0].Downtime.Most, 3*time.Second)
	progress := checktest.Check(t, "progress", h)
	require.Equal(t, checking.Unknown, progress.Verdict)
	require.Contains(t, progress.Why, "stopped writing at 7.000 s")
}

// The time in which the run only waits for a slow last call does not lower the rate.
func TestTheRateEndsWithTheLoad(t *testing.T) {
	r := passingRun()
	r.drain = 7 * time.Second
	got := checktest.Check(t, "progress", r.history(t))
	require.Equal(t, checking.Valid, got.Verdict, got.Why)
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
		f.Began, f.Healed = checktest.Millis(from), checktest.Millis(to)
		return f
	}
	all := interval{0, checktest.Millis(100)}
	for name, c := range map[string]struct {
		nodes  []string
		faults []history.Fault
		want   []interval
	}{
		"nothing is broken":        {five, nil, []interval{all}},
		"a minority is down":       {five, []history.Fault{fault(10, 20, history.Fault{Impact: history.Impact{Down: five[:2]}})}, []interval{all}},
		"a majority is down":       {five, []history.Fault{fault(10, 20, history.Fault{Impact: history.Impact{Down: five[:3]}})}, []interval{{0, checktest.Millis(10)}, {checktest.Millis(20), checktest.Millis(100)}}},
		"two faults together":      {five, []history.Fault{fault(10, 40, history.Fault{Impact: history.Impact{Down: five[:2]}}), fault(20, 30, history.Fault{Impact: history.Impact{Down: five[2:3]}})}, []interval{{0, checktest.Millis(20)}, {checktest.Millis(30), checktest.Millis(100)}}},
		"never healed":             {five, []history.Fault{{Began: checktest.Millis(50), Healed: history.Never, Impact: history.Impact{Down: five}}}, []interval{{0, checktest.Millis(50)}}},
		"a cut one way counts":     {five[:3], []history.Fault{fault(10, 20, history.Fault{Impact: history.Impact{Cut: links("n1n2", "n2n3", "n3n1")}})}, []interval{{0, checktest.Millis(10)}, {checktest.Millis(20), checktest.Millis(100)}}},
		"one is in touch with two": {five[:3], []history.Fault{fault(10, 20, history.Fault{Impact: history.Impact{Cut: links("n1n2", "n2n1")}})}, []interval{all}},
		"what is lossy is no way":  {five[:2], []history.Fault{fault(10, 20, history.Fault{Impact: history.Impact{Lossy: links("n1n2")}})}, []interval{{0, checktest.Millis(10)}, {checktest.Millis(20), checktest.Millis(100)}}},
	} {
		require.Equal(t, c.want, reachable(&history.Notes{Test: &history.Test{Nodes: c.nodes}, Faults: c.faults}, all), name)
	}
	require.True(t, within([]interval{{1, 3}, {5, 7}}, 6))
	require.False(t, within([]interval{{1, 3}, {5, 7}}, 4))
	require.False(t, within(nil, 4))
	require.Equal(t, time.Duration(3), length([]interval{{1, 3}, {5, 7}}, interval{2, 9}))
}

func TestAnUnconfirmedFaultHidesNoOtherReason(t *testing.T) {
	for i, tt := range []struct {
		spoil func(*runSpec)
		want  checking.Reason
	}{
		{func(r *runSpec) { r.perSecond = 4 }, checking.TestedTooLittle},
		{func(r *runSpec) { r.exit = "n2" }, checking.NodeExited},
		{func(r *runSpec) { r.ends = false }, checking.CutShort},
		{func(r *runSpec) { r.recovers = false }, checking.NotServing},
		{func(r *runSpec) { delete(r.lastReads, "n3") }, checking.NotServing},
		{func(r *runSpec) {
			r.recovers = false
			r.machine.LateP99 = time.Second
		}, checking.TestedTooLittle},
	} {
		run := passingRun()
		run.faults[0].confirmed = false
		tt.spoil(&run)
		r := checktest.Check(t, "progress", run.history(t))
		require.Equal(t, tt.want, r.Reason, "case %d: %s", i, r.Why)
	}
}

func TestMaintenanceIsCountedApart(t *testing.T) {
	transfer := history.Fault{F: "move-leader", Confirmed: true}
	faults := []history.Fault{transfer, transfer, {F: "move-leader"}, {F: "kill", Confirmed: true}}
	requireGolden(t, "faults.txt", describeFaults(faults)+"\n")
}

func TestAReplacementOfTheOnlyVoter(t *testing.T) {
	for duringHeal, want := range map[int]checking.Verdict{50: checking.Valid, 0: checking.Unknown} {
		r := passingRun()
		r.faults = []faultSpec{{f: "replace", replaces: true}}
		r.duringReads = duringHeal
		result := checktest.Check(t, "progress", r.history(t))
		require.Equal(t, want, result.Verdict, result.Why)
	}
}
