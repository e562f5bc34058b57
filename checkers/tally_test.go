package checkers

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

// The tally decides for any checker, including a user's.
func TestTheTallyDecides(t *testing.T) {
	restarts := map[string]int{"restart": 2}
	for name, c := range map[string]struct {
		result Result
		want   Verdict
	}{
		"all checked":           {Result{Verdict: Valid, Tally: &Tally{Checked: 1}}, Valid},
		"some excused":          {Result{Verdict: Valid, Tally: &Tally{Checked: 1, Excused: restarts}}, Valid},
		"all excused":           {Result{Verdict: Valid, Tally: &Tally{Excused: restarts}}, Unknown},
		"one undecided":         {Result{Verdict: Valid, Tally: &Tally{Checked: 1e6, Undecided: 1}}, Unknown},
		"nothing seen":          {Result{Verdict: Valid, Tally: &Tally{}}, Unknown},
		"invalid and undecided": {Result{Verdict: Invalid, Tally: &Tally{Undecided: 1}}, Invalid},
		"no tally":              {Result{Verdict: Valid}, Valid},
		"does not apply":        {uncheckedf("no tap"), Unknown},
	} {
		own := Registry{"own": {New: func(Options, string) Checker {
			return checkerFunc(func(context.Context, *history.History) Result { return c.result })
		}}}
		results, err := own.Run(t.Context(), &history.History{}, []string{"own"}, Options{})
		require.NoError(t, err)
		require.Equal(t, c.want, Worst(results), name)
	}
	require.Equal(t, Valid, Worst([]Result{uncheckedf("no tap"), {Verdict: Valid}}))
	require.Equal(t, "unchecked", uncheckedf("no tap").Status())
	require.Equal(t, "7 of 10 reads checked; 1 undecided; excused: 2 by restart (20 %)", tallied(10, "read", restarts).leaving(1).String())
}

// Each of these runs has a defect next to an event that resembles an excuse.
func TestRunsThatMustNotPass(t *testing.T) {
	for file, c := range map[string]struct {
		checker         string
		want            Verdict
		signature, says string
	}{
		"redis-lost-writes.jsonl.zst": {"eventual", Invalid, "eventual/lost-write", "b0.7"},
		"leases-end-early.jsonl":      {"lease", Invalid, "lease/broken-lease/early-expiry", "k2"},
		"hung-follower.jsonl.zst":     {"recovery", Unknown, "", "n2 answers nothing from 24.858 s"},
		"few-writes.jsonl.zst":        {"progress", Unknown, "", "17 acknowledged writes.*MOVED"},
	} {
		t.Run(file, func(t *testing.T) {
			h, _, err := history.ReadFile(filepath.Join("testdata", "cases", file))
			require.NoError(t, err)
			results, err := Default().Run(t.Context(), h, []string{c.checker}, Options{})
			require.NoError(t, err)
			require.Equal(t, c.want, results[0].Verdict, results[0].Why)
			require.Regexp(t, c.says, results[0].Why)
			require.Equal(t, c.signature != "", slices.Contains(signatures(results[0].Findings), c.signature))
		})
	}
}

func TestAMemberThatCannotStartWithAnotherVersion(t *testing.T) {
	for family, want := range map[string]Verdict{"upgrade": Invalid, "version": Unknown} {
		h := &history.History{}
		note(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2", "n3"}})
		note(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
		for _, e := range callEvents(0, on("n2", wrote("k", 1, 1, 2))) {
			require.NoError(t, h.Append(e))
		}
		during(t, h, family, history.Takes{Version: []string{"n1"}}, 100, 200, func() {})
		note(t, h, 1000, history.Controller, history.FPhase, "", history.PhaseRecover)
		for at := 2000; at < 30000; at *= 2 {
			note(t, h, at, history.Observer, history.FExit, "n1", history.Exit{Log: []string{"cannot read the data"}})
		}
		note(t, h, 31000, history.Controller, history.FRecovery, "", history.Recovery{Why: "n1 has exited"})
		require.Equal(t, want, check(t, "recovery", h).Verdict, family)
	}
}

// Autopilot may have removed two of five voters, so that two votes win.
func TestAQuorumOfUnknownVoters(t *testing.T) {
	for name, c := range map[string]struct {
		test history.Test
		want Verdict
	}{
		"recorded":     {history.Test{Traits: map[history.Trait]bool{history.ChangesVoters: true}}, Valid},
		"inferred":     {history.Test{Target: "consul@v1.21.0", Options: map[string]string{"server-config": "a.hcl"}}, Valid},
		"fixed voters": {history.Test{Target: "consul@v1.21.0"}, Invalid},
	} {
		d := &disks{t: t, h: &history.History{}}
		c.test.Nodes = []string{"n1", "n2", "n3", "n4", "n5"}
		note(t, d.h, 0, history.Controller, history.FTest, "", c.test)
		d.won("n4", 3)
		for _, n := range c.test.Nodes[:3] {
			d.states(n, voted(2, ""))
		}
		d.states("n4", voted(3, "")).states("n5", voted(3, ""))
		r := check(t, "stored", d.h)
		require.Equal(t, c.want, r.Verdict, name)
		require.Equal(t, c.want == Valid, r.Tally.Excused["unknown-voters"] == 1, name)
	}
}

// The message of a tolerated panic is another bug if the events that cause it are missing.
func TestPanicsWithoutTheirPrecondition(t *testing.T) {
	for variant, cause := range map[string]func(h *history.History){
		"received snapshot is gone": func(h *history.History) {
			for at := range 2 {
				note(t, h, at, history.Observer, history.FTold, "n1", history.Told{What: history.ToldInstalledSnapshot})
			}
		},
		"database ahead of snapshot": func(h *history.History) {
			during(t, h, "kill", history.Takes{Down: []string{"n1"}}, 1, 5, func() {})
			note(t, h, 6, history.Observer, history.FClaim, "n1", history.Claim{Term: 2, Source: "log"})
		},
	} {
		for node, want := range map[string]Verdict{"n1": Valid, "n2": Invalid} {
			h := &history.History{}
			note(t, h, 0, history.Controller, history.FTest, "", history.Test{
				Nodes: []string{"n1", "n2"}, KnownBugs: []history.KnownBug{{Signatures: []string{"log/panic/" + slug(variant)}, Tolerated: true}},
			})
			note(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
			cause(h)
			note(t, h, 10, history.Observer, history.FAlarm, node, history.Alarm{What: "panic (" + variant + ")", Line: "panic: oh"})
			results, err := Default().Run(t.Context(), h, []string{"log"}, Options{})
			require.NoError(t, err)
			require.Equal(t, want, Worst(results), "%s at %s", variant, node)
		}
	}
}

func TestEveryMemberAnswersOrRefuses(t *testing.T) {
	timeouts := func(n int) (calls []call) {
		for i := range n {
			calls = append(calls, on("n2", failed(read("k", "", 10000+1000*i, 11000+1000*i))))
		}
		return calls
	}
	refusal := func(at int) []call { return []call{on("n2", failed(read("k", "", at, at+5)))} }
	for name, c := range map[string]struct {
		calls []call
		want  Verdict
	}{
		"refuses":            {refusal(9000), Valid},
		"refuses in the end": {slices.Concat(timeouts(4), refusal(14000)), Valid},
		"hangs":              {slices.Concat(refusal(9000), timeouts(5)), Invalid},
		"not called enough":  {slices.Concat(refusal(9000), timeouts(4)), Unknown},
		"may never refuse":   {timeouts(5), Unknown},
	} {
		r := aRun()
		r.ends, r.lastReads, r.last.AnyMember = false, map[string][]string{"n1": {"k"}}, true
		r.test.OpTimeout, r.test.RecoverWithin = ms(1000), ms(5000)
		h := r.history(t)
		for _, one := range c.calls {
			for _, e := range callEvents(0, one) {
				require.NoError(t, h.Append(e))
			}
		}
		result := check(t, "recovery", h)
		require.Equal(t, c.want, result.Verdict, "%s: %s", name, result.Why)
		if c.want == Invalid {
			require.Equal(t, []string{"n2"}, result.Findings[0].Nodes)
		}
	}
}

func TestAFastRenewalOfALeasedKey(t *testing.T) {
	for reader, excused := range map[string]bool{"n2": true, "n1": false} {
		h := &history.History{}
		note(t, h, 0, history.Controller, history.FTest, "", history.Test{Target: "etcd@v3.7.5", Nodes: []string{"n1", "n2"}})
		note(t, h, 0, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
		op := func(f, node string, at int) call {
			return call{f: f, key: "k", node: node, ask: "7", tell: `{"lease":7,"ttl_ms":2000}`, start: at, end: at + 10, kind: ok}
		}
		for _, c := range []call{op("grant", "n1", 0), op("revoke", "n2", 100), on(reader, read("other", "null", 200, 210)), op("keepalive", "n1", 300)} {
			for _, e := range callEvents(0, c) {
				require.NoError(t, h.Append(e))
			}
		}
		require.Equal(t, excused, check(t, "lease", h).Verdict != Invalid, "after a read at %s", reader)
	}
}

func TestAddsThatNoReadFollows(t *testing.T) {
	add := func(v int) call {
		return call{f: "add", key: "s", ask: fmt.Sprint(v), start: 10 * v, end: 10*v + 1, kind: ok}
	}
	calls := []call{add(1), read("s", "[1]", 12, 13), add(2), add(3)}
	r := check(t, "set", historyOf(t, calls[:3]...))
	require.Equal(t, Valid, r.Verdict)
	require.Equal(t, map[string]int{"unread-write": 1}, r.Tally.Excused)
	require.Equal(t, Unknown, check(t, "set", historyOf(t, calls...)).Verdict)
}
