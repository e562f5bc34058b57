package liveness

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// A simulation is a run of three members, in milliseconds. Each member has one client, which alternates between writes
// and reads.
type simulation struct {
	length int
	// serves says whether a member answers a call, and idle whether its client makes none.
	serves, idle func(node string, at int, write bool) bool
	// timeout is how long a call waits for a member that does not serve. With 0, it is refused at once.
	timeout int
	faults  []simulatedFault
	leaders map[int]string // by the time of their election; n1 leads at first
}

type simulatedFault struct {
	name     string
	from, to int
	takes    string // its impact, in JSON
}

var threeMembers = []string{"n1", "n2", "n3"}

func (s simulation) history(t *testing.T) *history.History {
	var events []history.Event
	add := func(at, process int, kind history.Kind, f, node, format string, args ...any) {
		events = append(events, history.Event{
			At: checktest.Millis(at), Process: process, Kind: kind, F: f, Node: node, Value: fmt.Appendf(nil, format, args...),
		})
	}
	add(0, history.Controller, history.Note, history.FTest, "",
		`{"version":1,"nodes":["n1","n2","n3"],"checkers":["linear"],"timing":{"heartbeat_ns":100000000,"election_ns":1000000000}}`)
	add(0, history.Controller, history.Note, history.FPhase, "", "%q", history.PhaseLoad)
	add(0, history.Observer, history.Note, history.FClaim, "n1", `{"term":1,"source":"log"}`)
	for at, node := range s.leaders {
		add(at, history.Observer, history.Note, history.FClaim, node, `{"term":%d,"source":"log"}`, at)
	}
	for id, f := range s.faults {
		add(f.from, history.Nemesis, history.Invoke, f.name, "", `{"id":%d,"fault":{},"takes":%s}`, id, f.takes)
		add(f.from+1, history.Nemesis, history.OK, f.name, "", `{"id":%d,"evidence":{"it":"acts"}}`, id)
		add(f.to, history.Nemesis, history.Invoke, history.FHeal, "", `{"id":%d}`, id)
		add(f.to, history.Nemesis, history.OK, history.FHeal, "", `{"id":%d}`, id)
	}
	for process, node := range threeMembers {
		for at, write := 1+process, true; at < s.length; at, write = at+20, !write {
			if s.idle != nil && s.idle(node, at, write) {
				continue
			}
			f, failure := "read", history.Fail
			if write {
				f = "write"
			}
			if write && s.timeout > 0 {
				failure = history.Info
			}
			add(at, process, history.Invoke, f, node, "1")
			deadline := at + s.timeout
			for at < deadline && !s.serves(node, at, write) {
				at++
			}
			if s.serves(node, at, write) {
				add(at+1, process, history.OK, f, node, "1")
				continue
			}
			add(at+1, process, failure, f, node, "1")
			process += len(threeMembers)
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

// While clients keep calling, the outages of a member are the long times between its acknowledged writes.
func TestMembersAgreeWithTheirCalls(t *testing.T) {
	const length = 40_000
	for seed := range uint64(40) {
		r := rand.New(rand.NewPCG(seed, 0))
		down := map[string][][2]int{}
		for range 1 + r.IntN(6) {
			from := 500 + r.IntN(length-10_000)
			period := [2]int{from, from + 1100 + r.IntN(5000)}
			for _, i := range r.Perm(3)[:1+r.IntN(3)] {
				down[threeMembers[i]] = append(down[threeMembers[i]], period)
			}
		}
		servesReads := r.IntN(2) == 0
		h := simulation{length: length, timeout: []int{0, 700, 2500}[r.IntN(3)], serves: func(node string, at int, write bool) bool {
			return !write && servesReads || !slices.ContainsFunc(down[node], func(p [2]int) bool { return p[0] <= at && at < p[1] })
		}}.history(t)

		direct := func(node string) (writes int, longest, total time.Duration) {
			times := []time.Duration{0}
			for c := range h.Calls() {
				if c.F() == "write" && c.Kind() == history.OK && (node == "" || c.Node() == node) {
					times = append(times, c.End())
				}
			}
			slices.Sort(times)
			for i := 1; i < len(times); i++ {
				longest = max(longest, times[i]-times[i-1])
				if times[i]-times[i-1] > time.Second {
					total += times[i] - times[i-1]
				}
			}
			return len(times) - 1, longest, total
		}
		a := Measure(h).Availability()
		_, longest, _ := direct("")
		require.Equal(t, longest, a.Longest, "seed %d", seed)
		require.Len(t, a.Members, 3)
		for _, m := range a.Members {
			writes, longest, total := direct(m.Node)
			require.Equal(t, []any{writes, longest, total}, []any{m.Writes, m.Longest.Length, m.Total}, "seed %d, %s", seed, m.Node)
		}
	}
}

// out returns a condition that is false for some members in a period, or for all if none is named.
func out(from, to int, nodes ...string) func(string, int, bool) bool {
	return func(node string, at int, _ bool) bool {
		return at < from || at >= to || len(nodes) > 0 && !slices.Contains(nodes, node)
	}
}

func not(holds func(string, int, bool) bool) func(string, int, bool) bool {
	return func(node string, at int, write bool) bool { return !holds(node, at, write) }
}

func both(a, b func(string, int, bool) bool) func(string, int, bool) bool {
	return func(node string, at int, write bool) bool { return a(node, at, write) && b(node, at, write) }
}

func TestIncidents(t *testing.T) {
	const (
		oneLink  = `{"cut":[{"from":"n1","to":"n2"},{"from":"n2","to":"n1"}]}`
		isolated = `{"cut":[{"from":"n1","to":"n2"},{"from":"n2","to":"n1"},{"from":"n3","to":"n2"},{"from":"n2","to":"n3"}]}`
	)
	stall := []simulatedFault{{"slow-disk:stalled", 2000, 10_000, `{"disk":["n1"]}`}}
	for name, c := range map[string]struct {
		simulation
		outage, alone, failovers string
	}{
		"a leader's disk hangs": {
			simulation{faults: stall, serves: out(2000, 10_000)},
			"8s during slow-disk:stalled of n1; n1 stayed the leader", "", "slow-disk returned 8s;",
		},
		"it is replaced": {
			simulation{faults: stall, serves: both(out(2000, 4000), out(2000, 10_000, "n1")), leaders: map[int]string{3990: "n2"}},
			"2s during slow-disk:stalled of n1; the leader changed from n1 to n2",
			"n1 6s during slow-disk:stalled of n1;", "slow-disk elected 2s;",
		},
		"it is killed while it hangs": {
			simulation{
				faults: append(stall, simulatedFault{"kill", 8000, 11_000, `{"down":["n1"],"killed":["n1"]}`}),
				serves: both(out(2000, 9000), out(2000, 11_000, "n1")), leaders: map[int]string{8990: "n2"},
			},
			"7s during slow-disk:stalled of n1, beside 1 other fault; the leader changed from n1 to n2", "", "slow-disk elected 7s;",
		},
		"it hangs to the end": {
			simulation{faults: stall, serves: out(2000, 99_000)},
			"18s during slow-disk:stalled of n1; no successor of the leader n1 was elected in that time", "", "slow-disk leaderless 18s;",
		},
		"one link is cut": {
			simulation{faults: []simulatedFault{{"partition", 2000, 8000, oneLink}}, serves: out(2000, 10_000, "n2")},
			"", "n2 8s during partition of n1 and n2;", "",
		},
		"a member returns late": {
			simulation{faults: []simulatedFault{{"partition", 2000, 8000, isolated}}, serves: out(2000, 15_000, "n2")},
			"", "n2 7s after the heal of partition of n2;", "",
		},
		"it then deposes the leader": {
			simulation{
				faults: []simulatedFault{{"partition", 2000, 8000, isolated}}, leaders: map[int]string{14_990: "n3"},
				serves: both(out(2000, 15_000, "n2"), out(12_000, 15_000)),
			},
			"3s after the heal of partition of n2; the leader changed from n1 to n3",
			"n2 4s after the heal of partition of n2;", "partition elected 3s;",
		},
		"an election long after a fault": {
			simulation{
				faults: []simulatedFault{{"partition", 2000, 4000, isolated}}, leaders: map[int]string{14_990: "n1"},
				serves: both(out(2000, 4000, "n2"), out(12_000, 15_000)),
			},
			"3s with no recorded fault; n1 lost the leadership and won it again", "", " elected 3s;",
		},
		"a prompt transfer": {
			simulation{
				faults: []simulatedFault{{"move-leader", 2000, 2200, `{"transfer":true}`}}, serves: out(2000, 2300),
				leaders: map[int]string{2200: "n2"},
			},
			"", "", "",
		},
		"a full quota stops no leader": {
			simulation{faults: []simulatedFault{{"quota", 2000, 6000, `{"read_only":true}`}}, serves: out(2000, 6000)},
			"4s during quota; n1 stayed the leader", "", "",
		},
		"the clients only call a member that is down": {
			simulation{
				faults: []simulatedFault{{"pause", 2000, 6000, `{"down":["n2"],"paused":["n2"]}`}},
				serves: out(2000, 6000, "n2"), idle: not(out(2000, 6000, "n1", "n3")),
			},
			"4s during pause of n2; n1 stayed the leader", "", "",
		},
		"no client calls a member": {simulation{serves: out(0, 0), idle: not(out(2000, 12_000, "n2"))}, "", "", ""},
		"nor between two failures": {
			simulation{serves: out(2000, 12_000, "n2"), idle: not(out(2300, 11_700, "n2"))}, "", "", "",
		},
		"the clients only read": {
			simulation{serves: out(0, 0), idle: func(_ string, at int, write bool) bool { return write && at > 2000 && at < 9000 }},
			"", "", "",
		},
	} {
		for _, timeout := range []int{0, 500} {
			t.Run(fmt.Sprint(name, ", timeout ", timeout), func(t *testing.T) {
				c.length, c.timeout = 20_000, timeout
				service := Measure(c.history(t))
				seconds := func(d time.Duration) time.Duration { return (d - 200*time.Millisecond).Round(time.Second) }
				a := service.Availability()
				var outage, alone, failovers string
				if a.Longest > time.Second {
					outage = fmt.Sprintf("%s %s; %s", seconds(a.Longest), a.Outage.Cause(), a.Outage.Leadership())
				}
				for _, m := range a.Members {
					if m.Alone.Length > 0 {
						alone += fmt.Sprintf("%s %s %s;", m.Node, seconds(m.Alone.Length), m.Alone.Cause())
					}
				}
				for _, s := range service.FailoverSamples() {
					failovers += fmt.Sprintf("%s %s %s;", s.Fault, s.Outcome, seconds(s.Elapsed))
				}
				require.Equal(t, []string{c.outage, c.alone, c.failovers}, []string{outage, alone, failovers})
			})
		}
	}
}

// The cluster has taken the votes of n2 and n3, so n1 needs neither.
func TestAMajorityIsOneOfTheVoters(t *testing.T) {
	const cut = `{"cut":[{"from":"n1","to":"n2"},{"from":"n1","to":"n3"}]}`
	h := simulation{
		length: 20_000, faults: []simulatedFault{{"partition", 2000, 9000, cut}}, serves: out(2000, 9000, "n2", "n3"),
	}.history(t)
	h.Notes().Voters = []history.Observed[history.Members]{{What: history.Members{Nodes: []string{"n1"}}}}
	service := Measure(h)
	require.Empty(t, service.FailoverSamples())
	for _, m := range service.Availability().Members[1:] {
		require.Zero(t, m.Alone, m.Node)
		require.Equal(t, "during partition of n2 and n3", m.Longest.Cause())
	}
}

func TestAStalledLeaderKeepsNoThreshold(t *testing.T) {
	h := simulation{
		length: 30_000, leaders: map[int]string{3500: "n2"},
		faults: []simulatedFault{
			{"kill", 2000, 5000, `{"down":["n1"],"killed":["n1"]}`}, {"slow-disk:stalled", 10_000, 18_000, `{"disk":["n2"]}`},
		},
		serves: both(both(out(2000, 3600), out(2000, 5000, "n1")), out(10_000, 18_000)),
	}.history(t)
	for text, want := range map[string]checking.Verdict{
		"failover{kill}.max<5s": checking.Valid, "failover.max<5s": checking.Invalid, "failover.max<9s": checking.Unknown,
		"downtime.max<5s": checking.Invalid, "downtime.max<9s": checking.Valid,
	} {
		r := thresholds{text}.Check(t.Context(), h)
		require.Equal(t, want, r.Verdict, r.Why)
	}
}

func TestALeaderThatResumesByItselfDecidesAThreshold(t *testing.T) {
	h := simulation{
		length: 20_000, leaders: map[int]string{3500: "n2"},
		faults: []simulatedFault{{"kill", 2000, 5000, `{"down":["n1"],"killed":["n1"]}`}},
		serves: both(both(out(2000, 3600), out(2000, 5000, "n1")), out(10_000, 13_000)),
	}.history(t)
	for text, want := range map[string]checking.Verdict{"failover.max<2s": checking.Invalid, "failover.max<4s": checking.Valid} {
		r := thresholds{text}.Check(t.Context(), h)
		require.Equal(t, want, r.Verdict, r.Why)
	}
}

func TestWhichOutagesExceedALimitOnDowntime(t *testing.T) {
	pause := []simulatedFault{{"pause", 8000, 12_000, `{"down":["n2"],"paused":["n2"]}`}}
	for name, c := range map[string]struct {
		simulation
		want checking.Verdict
	}{
		"one of a single member":     {simulation{serves: out(8000, 12_000, "n2")}, checking.Valid},
		"one before the first fault": {simulation{serves: out(2000, 6000)}, checking.Invalid},
		"a slow start":               {simulation{serves: out(0, 4000)}, checking.Valid},
		"no client tried the others": {
			simulation{serves: out(8000, 12_000, "n2"), idle: not(out(8000, 12_000, "n1", "n3"))}, checking.Unknown,
		},
	} {
		c.length, c.faults = 20_000, pause
		r := thresholds{"downtime.max<2s"}.Check(t.Context(), c.history(t))
		require.Equal(t, c.want, r.Verdict, "%s: %s", name, r.Why)
	}
}

func TestAnOutageIsNotTooLittleLoad(t *testing.T) {
	stall := []simulatedFault{{"slow-disk:stalled", 2000, 18_000, `{"disk":["n1"]}`}}
	for name, c := range map[string]struct {
		simulation
		wanted float64
		reason checking.Reason
		why    string
	}{
		"of the cluster": {
			simulation{faults: stall, serves: out(2000, 18_000)}, 50, checking.Outage,
			"the cluster acknowledged no write for 16.0",
		},
		"of a member": {
			simulation{faults: stall, serves: out(2000, 18_000, "n1")}, 120, checking.Outage, "n1 acknowledged no write for 16.0",
		},
		"too short to explain it": {
			simulation{faults: stall, serves: out(2000, 4000)}, 500, checking.TestedTooLittle, "raise --rate",
		},
	} {
		c.length = 20_000
		h := c.history(t)
		h.Notes().Test.MinRate = c.wanted
		reason, why, _ := judgeLoad(h, h.Notes())
		require.Equal(t, c.reason, reason, name)
		require.Contains(t, why, c.why, name)
	}
}
