package liveness

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// An outage takes nodes down for four seconds. Times are in milliseconds from its start.
type outage struct {
	family, down string // down is a JSON list
	leader       string // that is elected, if any
	elected      int
	served       int // no write succeeds until then
}

// outagesOf returns a run of three nodes, first led by n1, with an outage every ten seconds and a write every 100 ms.
func outagesOf(t *testing.T, about history.Test, outages ...outage) *history.History {
	return outagesWith(t, about, []history.Event{refusedWrite}, outages...)
}

var refusedWrite = history.Event{Kind: history.Fail, F: "write", Node: "n1", Value: []byte("1")}

// outagesWith is like outagesOf, with the calls that are made every 100 ms of an outage.
func outagesWith(t *testing.T, about history.Test, meanwhile []history.Event, outages ...outage) *history.History {
	about.Version, about.Nodes, about.Checkers = 1, []string{"n1", "n2", "n3"}, []string{"linear"}
	text, err := json.Marshal(about)
	require.NoError(t, err)
	var events []history.Event
	add := func(at, process int, kind history.Kind, f, node, format string, args ...any) {
		events = append(events, history.Event{
			At: checktest.Millis(at), Process: process, Kind: kind, F: f, Node: node, Value: fmt.Appendf(nil, format, args...),
		})
	}
	claim := func(at int, node string, term int) {
		add(at, history.Observer, history.Note, history.FClaim, node, `{"term":%d,"source":"log"}`, term)
	}
	add(0, history.Controller, history.Note, history.FTest, "", "%s", text)
	add(0, history.Controller, history.Note, history.FPhase, "", "%q", history.PhaseLoad)
	claim(0, "n1", 1)
	for id, o := range outages {
		began := 10_000*id + 1000
		add(began, history.Nemesis, history.Invoke, o.family, "", `{"id":%d,"fault":{},"takes":{"down":%s}}`, id, o.down)
		add(began+1, history.Nemesis, history.OK, o.family, "", `{"id":%d,"evidence":{"it":"acts"}}`, id)
		add(began+4000, history.Nemesis, history.Invoke, history.FHeal, "", `{"id":%d}`, id)
		add(began+4001, history.Nemesis, history.OK, history.FHeal, "", `{"id":%d}`, id)
		if o.leader != "" {
			claim(began+o.elected, o.leader, id+2)
		}
		for at := began - 1000; at < began+9000; at += 100 {
			if at <= began || at >= began+o.served {
				add(at, 0, history.Invoke, "write", "n1", "%d", at)
				add(at, 0, history.OK, "write", "n1", "%d", at)
				continue
			}
			for _, e := range meanwhile {
				add(at, 0, history.Invoke, e.F, e.Node, "%s", e.Value)
				add(at, 0, e.Kind, e.F, e.Node, "%s", e.Value)
			}
		}
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e))
	}
	require.NoError(t, h.Notes().Err())
	return h
}

var (
	killN1     = outage{"kill", `["n1"]`, "n2", 1000, 1200}
	pauseN2    = outage{"pause", `["n2"]`, "n3", 2000, 2500}
	killN3Slow = outage{"kill", `["n3"]`, "n1", 4500, 4600} // the election ends after the heal
	follower   = outage{family: "kill", down: `["n2"]`}
	noQuorum   = outage{"kill", `["n1","n2"]`, "n3", 5000, 5100}
)

func TestFailovers(t *testing.T) {
	type row struct {
		fault                                     string
		faults, failovers, unfinished, most, down int
	}
	for name, c := range map[string]struct {
		outages []outage
		want    []row
	}{
		"no faults":                {},
		"a follower":               {[]outage{follower}, []row{{"", 1, 0, 0, 0, 100}, {"kill", 1, 0, 0, 0, 100}}},
		"no quorum until the heal": {[]outage{noQuorum}, []row{{"", 1, 1, 0, 999, 5100}, {"kill", 1, 1, 0, 999, 5100}}},
		"by family": {
			[]outage{killN1, pauseN2},
			[]row{{"", 2, 2, 0, 2000, 2500}, {"kill", 1, 1, 0, 1000, 1200}, {"pause", 1, 1, 0, 2000, 2500}},
		},
		"the slowest failover is healed first": {
			[]outage{killN1, pauseN2, killN3Slow},
			[]row{{"", 3, 3, 0, 4500, 4600}, {"kill", 2, 2, 0, 4500, 4600}, {"pause", 1, 1, 0, 2000, 2500}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got []row
			for _, f := range Measure(outagesOf(t, history.Test{}, c.outages...)).Failovers() {
				got = append(got, row{
					f.Fault, f.Faults, f.NewLeader.N, f.Unfinished, int(f.NewLeader.Most.Milliseconds()),
					int(f.Downtime.Most.Milliseconds()),
				})
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestThresholds(t *testing.T) {
	both, neverElected := []outage{killN1, pauseN2}, []outage{{"pause", `["n1"]`, "", 0, 4100}}
	pauseN3 := outage{"pause", `["n3"]`, "", 0, 4100}
	for _, c := range []struct {
		threshold string
		outages   []outage
		speed     int
		want      checking.Verdict
		why       string
	}{
		{"failover.max<3s", both, 0, checking.Valid, "holds: 2s over 2 faults"},
		{"failover.max<2s", both, 0, checking.Invalid, "is exceeded: 2s over 2 faults"},
		{"failover.max <= 2s", both, 0, checking.Valid, "holds"},
		{"failover{kill}.max<2s", both, 0, checking.Valid, "1s over 1 fault"},
		{"downtime{pause}.median<2s", both, 0, checking.Invalid, "2.5s"},
		{"failover{partition}.max<9s", both, 0, checking.Unknown, "--nemesis partition@leader"},
		{"failover.max<9s", []outage{follower}, 0, checking.Unknown, "no such fault stopped a leader"},
		{"downtime.max<9s", nil, 0, checking.Unknown, "was not measured"},
		{"failover.max<3s", neverElected, 0, checking.Invalid, "1 had no new leader"},
		{"failover.max<9s", neverElected, 0, checking.Unknown, "may be exceeded: at least 4.001s"},
		{"failover.max<9s", []outage{killN1, pauseN2, pauseN3}, 0, checking.Unknown, "may be exceeded: at least 4.001s"},
		{"failover.p90<4.2s", []outage{killN1, pauseN2, killN3Slow}, 0, checking.Invalid, "4.5s"},
		{"failover.median<1.6s", both, 0, checking.Valid, "1.5s"},
		{"failover.median<3s", []outage{killN1, pauseN2, pauseN3}, 0, checking.Valid, "holds: 2s"},
		{"failover{pause}.median<9s", []outage{killN1, pauseN2, pauseN3}, 0, checking.Unknown, "last longer than 9s"},
		{"failover.max<3s", both, 4, checking.Unknown, "--speed 1"},
	} {
		t.Run(c.threshold, func(t *testing.T) {
			h := outagesOf(t, history.Test{Thresholds: []string{c.threshold}, Speed: c.speed}, c.outages...)
			results, err := checktest.BuiltIn().Run(t.Context(), h, nil, checking.Options{})
			require.NoError(t, err)
			require.Len(t, results, 1)
			require.Equal(t, c.want, results[0].Verdict, results[0].Why)
			require.Contains(t, results[0].Why, c.why)
		})
	}
	for _, bad := range []string{"", "failover<3s", "failover.max>3s", "failover.p42<1s", "latency.max<1s", "failover.max<3", "downtime.max<0s"} {
		require.Error(t, CheckThreshold(bad), bad)
	}
}

func TestThresholdsOfARunThatWasCutShort(t *testing.T) {
	// Writes fail from 1 s until an interrupt at 3 s. The heal then takes long.
	h := &history.History{}
	add := func(at, process int, kind history.Kind, f, value string) {
		e := history.Event{At: checktest.Millis(at), Process: process, Kind: kind, F: f, Value: []byte(value)}
		require.NoError(t, h.Append(e))
	}
	checktest.AddNote(t, h, 0, history.Controller, history.FTest, "", history.Test{Nodes: []string{"n1", "n2", "n3"}})
	checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLaunch)
	checktest.AddNote(t, h, 0, history.Controller, history.FPhase, "", history.PhaseLoad)
	add(1000, 0, history.Invoke, "write", "1")
	add(1000, 0, history.OK, "write", "1")
	add(1000, history.Nemesis, history.Invoke, "kill", `{"id":0,"fault":{},"takes":{"down":["n1"]}}`)
	add(1001, history.Nemesis, history.OK, "kill", `{"id":0,"evidence":{"it":"acts"}}`)
	for at := 1100; at <= 3000; at += 100 {
		add(at, 0, history.Invoke, "write", "2")
		add(at, 0, history.Fail, "write", "2")
	}
	add(3000, history.Nemesis, history.Invoke, history.FHeal, `{"id":0}`)
	add(9000, history.Nemesis, history.OK, history.FHeal, `{"id":0}`)

	for text, want := range map[string]checking.Verdict{
		"downtime.max<1.5s":    checking.Invalid,
		"downtime.median<1.5s": checking.Unknown,
		"downtime.max<3s":      checking.Valid,
	} {
		r := thresholds{text}.Check(t.Context(), h)
		require.Equal(t, want, r.Verdict, r.Why)
	}
}

func TestCallsWithoutAQuorumHideNoDowntime(t *testing.T) {
	for name, c := range map[string]struct {
		f, node, value string
		want           checking.Verdict
	}{
		"a lease renewal":          {"keepalive", "n3", `1`, checking.Invalid},
		"a write under a lock":     {"write", "c1", `1`, checking.Invalid},
		"the acquiring of a lock":  {"acquire", "c1", `1`, checking.Valid},
		"a transaction that reads": {"txn", "n3", `[["r",1,null]]`, checking.Invalid},
		"one that also appends":    {"txn", "n3", `[["r",1,null],["append",1,2]]`, checking.Valid},
		"one of ranges":            {"txn", "n3", `{"txn":{"then":[{"range":{"key":"\"put\":"}}]}}`, checking.Invalid},
		"one with a put":           {"txn", "n3", `{"txn":{"then":[{"put":{"key":"a"}}]}}`, checking.Valid},
		"one with a nested delete": {"txn", "n3", `{"txn":{"else":[{"txn":{"then":[{"delete":{"key":"a"}}]}}]}}`, checking.Valid},
	} {
		t.Run(name, func(t *testing.T) {
			calls := []history.Event{refusedWrite, {Kind: history.OK, F: c.f, Node: c.node, Value: []byte(c.value)}}
			h := outagesWith(t, history.Test{Companions: []string{"c1"}, Operations: []string{"acquire"}}, calls, killN1, pauseN2)
			for limit, want := range map[string]checking.Verdict{
				"downtime.max<2s": c.want, "downtime{kill}.max<2s": checking.Valid,
			} {
				got := Thresholds(h, []string{limit}).Check(t.Context(), h)
				require.Equal(t, want, got.Verdict, got.Why)
			}
		})
	}
}

func TestRenewalsHideNoOutage(t *testing.T) {
	renewal := history.Event{Kind: history.OK, F: "keepalive", Node: "n3", Value: []byte(`1`)}
	downtime := func(calls ...history.Event) time.Duration {
		return Measure(outagesWith(t, history.Test{}, calls, killN1, pauseN2)).Failovers()[0].Downtime.Most
	}
	outage := downtime(refusedWrite)
	require.InEpsilon(t, outage, downtime(refusedWrite, renewal), 0.1)
	require.Less(t, downtime(renewal), outage/2, "no client tried a write that needs a quorum")
}

func TestIdleClientsExceedNoThreshold(t *testing.T) {
	h := outagesWith(t, history.Test{}, nil, killN1, pauseN2)
	got := Thresholds(h, []string{"downtime.max<2s"}).Check(t.Context(), h)
	require.Equal(t, checking.Unknown, got.Verdict)
	require.Contains(t, got.Why, "the clients tried no write")
}

func TestFailoverSamples(t *testing.T) {
	n1, n2 := []string{"n1"}, []string{"n2"}
	fault := func(from, inForce, to int, impact history.Impact) history.Fault {
		return history.Fault{F: "f", Confirmed: true, Began: checktest.Millis(from), InForce: checktest.Millis(inForce), Healing: checktest.Millis(to), Healed: checktest.Millis(to), Impact: impact}
	}
	kill, pause := history.Impact{Down: n1, Killed: n1}, history.Impact{Down: n1, Paused: n1}
	stop := history.Impact{Down: n1, Killed: n1, Stopped: n1}
	cut := func(other string) history.Impact {
		return history.Impact{Cut: history.Link{From: "n1", To: other}.Both()}
	}
	for name, c := range map[string]struct {
		faults  []history.Fault
		writes  []int
		elected int // n3, unless this is 0
		want    string
	}{
		"after the heal":      {[]history.Fault{fault(1000, 1000, 2000, pause)}, nil, 5000, "elected 4s;"},
		"never":               {[]history.Fault{fault(1000, 1000, 2000, kill)}, nil, 0, "leaderless 19s;"},
		"a short pause":       {[]history.Fault{fault(1000, 1000, 1010, pause)}, []int{1100}, 5000, "returned 10ms;"},
		"and then a kill":     {[]history.Fault{fault(1000, 1000, 1010, pause), fault(4000, 4000, 9000, kill)}, []int{1100}, 5000, "returned 10ms;elected 1s;"},
		"killed while paused": {[]history.Fault{fault(1000, 1000, 3000, pause), fault(2000, 2000, 9000, kill)}, nil, 5000, "elected 4s;"},
		"two cuts":            {[]history.Fault{fault(1000, 1000, 9000, cut("n2")), fault(3000, 3000, 9000, cut("n3"))}, nil, 5000, "elected 2s;"},
		"no quorum at first":  {[]history.Fault{fault(500, 500, 5000, history.Impact{Down: n2}), fault(1000, 1000, 7000, kill)}, nil, 5200, "elected 200ms;"},
		"a late handover":     {[]history.Fault{fault(1000, 8100, 9000, stop)}, []int{7800}, 8000, "handover 200ms;"},
		"in an upgrade":       {[]history.Fault{fault(1000, 8500, 9000, history.Impact{Version: n1, Upgraded: n1})}, []int{7800}, 8000, "handover 200ms;"},
		"a stop without one":  {[]history.Fault{fault(1000, 3000, 9000, stop)}, []int{2900}, 5000, "elected 2.1s;"},
	} {
		calls := []checktest.Call{checktest.Read("k", "null", 19_999, 20_000)}
		for _, at := range c.writes {
			calls = append(calls, checktest.Write("k", at, at, at+1))
		}
		h := checktest.HistoryOf(t, calls...)
		notes := h.Notes()
		notes.Test, notes.Faults = &history.Test{Nodes: []string{"n1", "n2", "n3"}, Timing: &history.Timing{Election: checktest.Millis(1000)}}, c.faults
		notes.Claims = []history.Observed[history.Claim]{{Node: "n1", What: history.Claim{Term: 1}}}
		if c.elected > 0 {
			notes.Claims = append(notes.Claims, history.Observed[history.Claim]{At: checktest.Millis(c.elected), Node: "n3", What: history.Claim{Term: 2}})
		}
		got := ""
		for _, s := range Measure(h).FailoverSamples() {
			got += fmt.Sprintf("%s %s;", s.Outcome, s.Elapsed)
		}
		require.Equal(t, c.want, got, name)
	}
}

// In this run of etcd, the slowest election ends after its fault is healed.
func TestTheSlowestFailoverCounts(t *testing.T) {
	h, _, err := history.ReadFile("testdata/slowest-failover.jsonl.zst")
	require.NoError(t, err)
	require.Equal(t, checktest.Millis(7667), Measure(h).Failovers()[0].NewLeader.Most.Round(checktest.Millis(1)))
	results, err := checktest.BuiltIn().Run(t.Context(), h, nil, checking.Options{Thresholds: []string{"failover.max<7s"}})
	require.NoError(t, err)
	require.Equal(t, checking.Invalid, checking.Worst(results), results[0].Why)
}

func TestTimingCaveat(t *testing.T) {
	for want, test := range map[string]history.Test{
		"":                           {Target: "etcd@v3.7.5"},
		"with sunder's own timeouts": {Target: "consul@v1.21.0"},
		"with clocks 2 times as fast and sunder's own timeouts": {Speed: 2, Randomized: []string{"target-flag"}},
	} {
		require.Equal(t, want, TimingCaveat(test))
	}
}

func TestDowntimeAfterAHeal(t *testing.T) {
	var gaps []gap
	for writes := []time.Duration{0, 9, 12, 16, 21, 30, 31, 90, 91}; len(writes) > 1; writes = writes[1:] {
		gaps = append(gaps, gap{interval: interval{writes[0], writes[1]}})
	}
	fault := history.Fault{Began: 10, Healed: 20}
	require.Equal(t, interval{21, 30}, downtime(gaps, fault, []history.Fault{{Began: 32}}))
	require.Equal(t, interval{31, 90}, downtime(gaps, fault, nil))
	gaps = append(gaps, gap{interval: interval{91, 180}, unfinished: true})
	require.Equal(t, interval{91, 180}, downtime(gaps, fault, nil))
}

func TestAnUnconfirmedFaultHidesNoOutage(t *testing.T) {
	h := outagesOf(t, history.Test{}, follower, outage{family: "move-leader", down: "[]", served: 8000}, follower)
	h.Notes().Faults[1].Confirmed = false
	require.Equal(t, checktest.Millis(8000), Measure(h).Failovers()[0].Downtime.Most)
}
