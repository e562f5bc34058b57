package liveness

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/checkers/internal/checktest"
	"github.com/sunder-dev/sunder/harness/history"
)

// A stuckRun is a made-up run of three nodes, with a load of a minute and a recovery timeout of 10 s. Each node gets a
// read and a write every second.
type stuckRun struct {
	// answers says whether a node answers a call that begins in some second.
	answers   func(node, f string, second int) bool
	more      []history.Event
	noPromise bool
	election  time.Duration
	// changesVoters sets that trait, and value returns what reads see in some second.
	changesVoters bool
	value         func(second int) int
}

func note[T any](second int, f, node string, value T) history.Event {
	process := history.Observer
	if node == "" {
		process = history.Controller
	}
	return checktest.NoteEvent(time.Duration(second)*time.Second, process, f, node, value)
}

func (s stuckRun) check(t *testing.T) checking.Result {
	nodes := checktest.NodesUnderTest
	events := []history.Event{
		note(0, history.FTest, "", history.Test{
			Version: 1, Nodes: nodes, Checkers: []string{"recovery"}, Operations: []string{"read", "write"},
			Reads: []string{"read"}, Lasting: []string{"watch"},
			RecoverWithin: 10 * time.Second, OpTimeout: 800 * time.Millisecond,
			MajorityServes: !s.noPromise, Timing: &history.Timing{Election: s.election},
			Traits: map[history.Trait]bool{history.ChangesVoters: s.changesVoters},
		}),
		note(0, history.FPhase, "", history.PhaseLoad),
		note(1, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"}),
		note(1, history.FStatus, "n2", history.Status{Role: "follower", Term: 1}),
		note(1, history.FStatus, "n3", history.Status{Role: "follower", Term: 1}),
		note(60, history.FPhase, "", history.PhaseRecover),
		note(61, history.FRecovery, "", history.Recovery{Served: true}),
		note(62, history.FPhase, "", history.PhaseFinal),
		note(63, history.FPhase, "", history.PhaseEnd),
	}
	for second := range 60 {
		value := "1"
		if s.value != nil {
			value = strconv.Itoa(s.value(second))
		}
		for _, node := range nodes {
			start := 1000*second + 100
			for _, c := range []checktest.Call{checktest.Read("k", value, start, start+10), checktest.Write("k", 1, start, start+10)} {
				if !s.answers(node, c.F, second) {
					c.End = start + 800
					c = checktest.Failed(c)
					if c.F == "write" {
						c = checktest.Indeterminate(c)
					}
				}
				events = append(events, checktest.CallEvents(len(events), checktest.AtNode(node, c))...)
			}
		}
	}
	events = append(events, s.more...)
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	h := &history.History{}
	for _, e := range events {
		require.NoError(t, h.Append(e))
	}
	require.NoError(t, h.Notes().Err())
	return checktest.Check(t, "recovery", h)
}

func requireVerdict(t *testing.T, r checking.Result, verdict checking.Verdict, why string) {
	t.Helper()
	require.Equal(t, verdict, r.Verdict, r.Why)
	require.Contains(t, r.Why, why)
}

// faultFor returns a fault from 10 s to 40 s.
func faultFor(id int, impact history.Impact) []history.Event {
	return checktest.FaultEvents(id, 10*time.Second, 40*time.Second, impact)
}

func waits(node string, share float64) history.Event {
	return note(60, history.FCPUWait, node, history.CPUWait{Over: time.Minute, Share: share})
}

// spins says that a node waited for a CPU at the end of the load, but showed that it ran.
func spins(node string, over time.Duration) history.Event {
	return note(60, history.FCPUWait, node, history.CPUWait{Over: over, Share: 0.9, Active: true})
}

func TestAHealthyMajorityMustServe(t *testing.T) {
	outage := func(seconds int) func(string, string, int) bool {
		return func(_, _ string, second int) bool { return second < 15 || second >= 15+seconds }
	}
	n1 := []string{"n1"}
	killed := faultFor(0, history.Impact{Down: n1, Killed: n1})
	with := func(more ...history.Event) []history.Event { return slices.Concat(killed, more) }
	campaigning := func(late time.Duration) []history.Event {
		events := with(waits("n2", 0.6), waits("n3", 0), note(60, history.FMachine, "", history.Machine{LateP99: late, LateMax: late}))
		for second := 15; second < 35; second++ {
			events = append(events, note(second, history.FStep, "n2", history.Step{What: history.StepPreCandidate}))
		}
		return events
	}
	onlyReads := func(_, f string, second int) bool { return f == "read" || second < 15 || second >= 35 }
	applying := func(until int, term func(second int) uint64) []history.Event {
		events := with()
		for second := 16; second < until; second++ {
			status := history.Status{Role: "leader", Term: term(second), Applied: uint64(second)}
			events = append(events, note(second, history.FStatus, "n2", status))
		}
		return events
	}
	oneTerm := func(int) uint64 { return 2 }
	voters := func(nodes ...string) history.Event {
		return note(5, history.FVoters, "n1", history.Members{Nodes: nodes})
	}
	failedProbe := note(32, history.FProbe, "", history.Probe{
		Members: []string{"n2", "n3"}, Elapsed: 12 * time.Second,
		Unanswered: []history.Unanswered{{Node: "n2", F: "write", Calls: 11, For: 11 * time.Second, Err: "timeout"}},
	})
	oneWay := []history.Link{{From: "n1", To: "n2"}, {From: "n1", To: "n3"}}
	erased := checktest.FaultEvents(1, time.Second, 2*time.Second, history.Impact{Down: []string{"n2"}, Erased: []string{"n2"}})

	for name, tt := range map[string]struct {
		run     stuckRun
		verdict checking.Verdict
		detail  string
	}{
		"no leader":     {stuckRun{answers: outage(11), more: killed}, checking.Invalid, "n2 and n3 elected no leader"},
		"in time":       {stuckRun{answers: outage(10), more: killed}, checking.Valid, "a majority served without the others once"},
		"no promise":    {stuckRun{answers: outage(20), more: killed, noPromise: true}, checking.Valid, ""},
		"long rounds":   {stuckRun{answers: outage(20), more: killed, election: 2 * time.Second}, checking.Valid, ""},
		"a one-way cut": {stuckRun{answers: outage(20), more: faultFor(0, history.Impact{Cut: oneWay})}, checking.Valid, ""},
		"an idle leader": {
			stuckRun{answers: outage(20), more: with(note(16, history.FStatus, "n2", history.Status{Role: "leader", Term: 2}))},
			checking.Invalid, "n2 and n3 committed nothing",
		},
		"a second fault": {
			stuckRun{answers: outage(20), more: with(faultFor(1, history.Impact{Disk: []string{"n2"}})...)}, checking.Valid, "",
		},
		"a survivor starves": {
			stuckRun{answers: outage(20), more: with(waits("n2", 0.6), waits("n3", 0))}, checking.Unknown, "n2 was starved",
		},
		"a busy survivor keeps campaigning": {
			stuckRun{answers: outage(20), more: campaigning(time.Millisecond), election: 200 * time.Millisecond}, checking.Invalid, "",
		},
		"delays can spoil each round": {
			stuckRun{answers: outage(20), more: campaigning(50 * time.Millisecond), election: 200 * time.Millisecond}, checking.Unknown, "",
		},
		"the minority starves": {
			stuckRun{answers: outage(20), more: with(waits("n1", 1), waits("n2", 0), waits("n3", 0))}, checking.Invalid, "",
		},
		"a survivor has lost its disk": {stuckRun{answers: outage(20), more: with(erased...)}, checking.Unknown, "had lost data"},
		"reads show late commits": {
			stuckRun{answers: onlyReads, more: killed, value: func(second int) int { return second }}, checking.Unknown, "raise --op-timeout",
		},
		"reads show one late commit": {
			stuckRun{answers: onlyReads, more: killed, value: func(second int) int { return min(second, 17) }}, checking.Invalid, "",
		},
		"the leader keeps applying": {stuckRun{answers: outage(20), more: applying(35, oneTerm)}, checking.Unknown, "raise --op-timeout"},
		"the leader stops applying": {stuckRun{answers: outage(20), more: applying(20, oneTerm)}, checking.Invalid, ""},
		"only new terms add entries": {
			stuckRun{answers: outage(20), more: applying(35, func(second int) uint64 { return uint64(second) })}, checking.Invalid, "",
		},
		"it applies, but fails a probe": {
			stuckRun{answers: outage(20), more: append(applying(35, oneTerm), failedProbe)}, checking.Invalid, "n2 answered no write",
		},
		"the server reports that all vote": {
			stuckRun{answers: outage(20), changesVoters: true, more: with(voters("n1", "n2", "n3"))}, checking.Invalid, "",
		},
		"the server reports that a survivor does not vote": {
			stuckRun{answers: outage(20), changesVoters: true, more: with(voters("n1", "n2"), failedProbe)}, checking.Valid, "",
		},
		"the server reports no voters": {
			stuckRun{answers: outage(20), changesVoters: true, more: with(failedProbe)}, checking.Unknown, "had not reported them",
		},
		"an incomplete probe": {
			stuckRun{answers: outage(0), more: with(note(50, history.FProbe, "", history.Probe{Members: n1, Unasked: 1}))},
			checking.Valid, "1 probe lacked a free client",
		},
		"a survivor has no vote": {
			stuckRun{answers: outage(20), more: with(note(5, history.FVoters, "n1", history.Members{Nodes: []string{"n1", "n2"}}))},
			checking.Valid, "",
		},
	} {
		t.Run(name, func(t *testing.T) { requireVerdict(t, tt.run.check(t), tt.verdict, tt.detail) })
	}
}

// No fault is on record for n3, but it never serves.
func TestAMemberThatMayBeDownIsNoSurvivor(t *testing.T) {
	n1, n3 := []string{"n1"}, []string{"n3"}
	killed := faultFor(0, history.Impact{Down: n1, Killed: n1})
	replaced := checktest.FaultEvents(1, time.Second, 4*time.Second, history.Impact{Down: n3, Erased: n3})
	rejoins := []history.Event{
		note(2, history.FMembers, "", history.Members{Nodes: []string{"n1", "n2"}}),
		note(3, history.FMembers, "", history.Members{Nodes: checktest.NodesUnderTest}),
	}
	exit := []history.Event{note(1, history.FExit, "n3", history.Exit{})}
	oneWay := faultFor(0, history.Impact{Cut: []history.Link{{From: "n1", To: "n3"}, {From: "n2", To: "n3"}}})

	for name, tt := range map[string]struct {
		more    []history.Event
		invalid bool
	}{
		"its removal was never agreed to": {slices.Concat(killed, replaced), false},
		"it has rejoined":                 {slices.Concat(killed, replaced, rejoins), true},
		"it has exited":                   {exit, true},
		"it may run again, and be deaf":   {slices.Concat(exit, oneWay), false},
	} {
		t.Run(name, func(t *testing.T) {
			answers := func(node, _ string, second int) bool { return second >= 40 || node != "n3" && second < 15 }
			r := stuckRun{answers: answers, more: tt.more}.check(t)
			require.Equal(t, tt.invalid, strings.Contains(r.Why, "a healthy majority does not serve"), r.Why)
			require.Equal(t, tt.invalid, r.Verdict == checking.Invalid, r.Why)
		})
	}
}

func TestCommitsShowThatTheMembersOfAProbeHadAQuorum(t *testing.T) {
	n1 := []string{"n1"}
	more := append(faultFor(0, history.Impact{Down: n1, Killed: n1}),
		note(5, history.FVoters, "n1", history.Members{Nodes: []string{"n1", "n2"}}),
		note(32, history.FProbe, "", history.Probe{
			Members: []string{"n2", "n3"}, Elapsed: 12 * time.Second,
			Unanswered: []history.Unanswered{{Node: "n2", F: "write", Calls: 11, For: 11 * time.Second, Err: "timeout"}},
		}))
	for name, tt := range map[string]struct {
		writer  string
		verdict checking.Verdict
	}{
		"no member commits": {"", checking.Valid},
		"n3 commits":        {"n3", checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			answers := func(node, f string, second int) bool {
				return second < 10 || second >= 40 || node != "n1" && f == "read" || node == tt.writer
			}
			requireVerdict(t, stuckRun{answers: answers, more: more}.check(t), tt.verdict, "")
		})
	}
}

func TestAFailedProbe(t *testing.T) {
	probe := func(asked time.Duration, kinds ...string) history.Event {
		p := history.Probe{Members: checktest.NodesUnderTest, Elapsed: 12 * time.Second}
		for _, f := range kinds {
			p.Unanswered = append(p.Unanswered, history.Unanswered{Node: "n2", F: f, Calls: 11, For: asked, Err: "timeout"})
		}
		return note(32, history.FProbe, "", p)
	}
	stuck := func(kinds ...string) func(string, string, int) bool {
		return func(node, f string, second int) bool {
			return node != "n2" || !slices.Contains(kinds, f) || second < 20 || second > 32
		}
	}
	var watches []history.Event
	for second := 20; second <= 32; second++ {
		watch := checktest.Read("k", "1", 1000*second, 1000*second+500)
		watch.F = "watch"
		watches = append(watches, checktest.CallEvents(9000+second, checktest.AtNode("n2", watch))...)
	}
	const bound = 10 * time.Second
	for name, tt := range map[string]struct {
		kinds   []string
		more    []history.Event
		verdict checking.Verdict
		detail  string
	}{
		"stuck":              {[]string{"write"}, []history.Event{probe(bound, "write")}, checking.Invalid, "n2 answered no write"},
		"not long enough":    {[]string{"write"}, []history.Event{probe(bound-1, "write")}, checking.Unknown, "was not asked"},
		"busy with reads":    {[]string{"write"}, []history.Event{probe(bound, "write"), waits("n2", 1)}, checking.Invalid, ""},
		"starved":            {[]string{"read", "write"}, []history.Event{probe(bound, "read", "write"), waits("n2", 1)}, checking.Unknown, "n2 was starved"},
		"another is starved": {[]string{"read", "write"}, []history.Event{probe(bound, "read", "write"), waits("n2", 0), waits("n1", 1)}, checking.Invalid, ""},
		"starved, while its watches end": {
			[]string{"read", "write"}, append(watches, probe(bound, "write"), waits("n2", 1)),
			checking.Unknown, "n2 was starved",
		},
		"during a fault": {
			[]string{"write"}, append(faultFor(0, history.Impact{Disk: []string{"n2"}}), probe(bound, "write")),
			checking.Unknown, "free of faults",
		},
	} {
		t.Run(name, func(t *testing.T) {
			requireVerdict(t, stuckRun{answers: stuck(tt.kinds...), more: tt.more}.check(t), tt.verdict, tt.detail)
		})
	}
}

func TestUnfinishedWork(t *testing.T) {
	const bound = 10 * time.Second
	probe := func(work, node string, waited time.Duration) history.Event {
		return note(32, history.FProbe, "", history.Probe{
			Members: checktest.NodesUnderTest, Elapsed: 12 * time.Second,
			Unfinished: &history.Unfinished{Work: work, Leader: "n1", Node: node, For: waited, Why: "so it seemed"},
		})
	}
	behind := probe(history.CatchUpWork, "n2", bound)
	slow := note(32, history.FProbe, "", history.Probe{
		Members: checktest.NodesUnderTest, Elapsed: 12 * time.Second,
		Unfinished: &history.Unfinished{Work: history.CatchUpWork, Leader: "n1", Node: "n2", For: bound, Advancing: true},
	})
	elected := func(second int) []history.Event {
		return []history.Event{note(second, history.FClaim, "n3", history.Claim{Term: 2, Source: "log"})}
	}

	for name, tt := range map[string]struct {
		probe   history.Event
		more    []history.Event
		verdict checking.Verdict
		detail  string
	}{
		"a member is behind":  {behind, nil, checking.Invalid, "n2 did not catch up"},
		"a member is slow":    {slow, nil, checking.Unknown, "may only be slow"},
		"a replacement":       {probe(history.ReplacementWork, "n2", bound), nil, checking.Invalid, "replacement of n2"},
		"a lease":             {probe(history.ExpiryWork, "", bound), nil, checking.Invalid, "a lease did not expire"},
		"a lock":              {probe(history.LockWork, "", bound), nil, checking.Invalid, "a free lock was not granted"},
		"a later kind":        {probe("new", "", bound), nil, checking.Unknown, "does not know that kind"},
		"not long enough":     {probe(history.CatchUpWork, "n2", bound-1), nil, checking.Unknown, "was not awaited"},
		"an election before":  {behind, elected(22), checking.Invalid, "did not catch up"},
		"an election during":  {behind, elected(23), checking.Unknown, "an election meanwhile"},
		"an election after":   {behind, elected(33), checking.Invalid, "did not catch up"},
		"during a fault":      {behind, faultFor(0, history.Impact{Disk: []string{"n2"}}), checking.Unknown, "free of faults"},
		"the member starves":  {behind, []history.Event{waits("n2", 1), waits("n1", 0)}, checking.Unknown, "n2 was starved"},
		"a bystander starves": {behind, []history.Event{waits("n2", 0), waits("n1", 0), waits("n3", 1)}, checking.Invalid, ""},
	} {
		t.Run(name, func(t *testing.T) {
			always := func(string, string, int) bool { return true }
			requireVerdict(t, stuckRun{answers: always, more: append(tt.more, tt.probe)}.check(t), tt.verdict, tt.detail)
		})
	}
}

// The threads of a busy leader wait for a CPU most of the time. It has still run if the cluster kept committing.
func TestUnfinishedWorkOfABusyLeader(t *testing.T) {
	behind := note(32, history.FProbe, "", history.Probe{
		Members: checktest.NodesUnderTest, Elapsed: 12 * time.Second,
		Unfinished: &history.Unfinished{Work: history.CatchUpWork, Leader: "n1", Node: "n2", For: 10 * time.Second},
	})
	for name, tt := range map[string]struct {
		// answers applies while the probe waits.
		answers func(node, f string, second int) bool
		verdict checking.Verdict
		detail  string
	}{
		"it commits": {func(string, string, int) bool { return true }, checking.Invalid, "n2 did not catch up"},
		"it commits what others forward": {
			func(node, _ string, _ int) bool { return node == "n3" }, checking.Invalid, "n2 did not catch up",
		},
		"it commits half of the time": {
			func(_, _ string, second int) bool { return second%2 == 0 }, checking.Unknown, "n1 was starved",
		},
		"it only reads": {func(_, f string, _ int) bool { return f == "read" }, checking.Unknown, "n1 was starved"},
	} {
		t.Run(name, func(t *testing.T) {
			run := stuckRun{
				answers: func(node, f string, second int) bool {
					return second < 22 || second >= 32 || tt.answers(node, f, second)
				},
				more: []history.Event{waits("n1", 1), waits("n2", 0), waits("n3", 0), behind},
			}
			requireVerdict(t, run.check(t), tt.verdict, tt.detail)
		})
	}
}

// A leader may have enough CPU time for some writes, but not for a snapshot.
func TestUnfinishedWorkDuringASnapshot(t *testing.T) {
	logged := func(second int, node, what string) history.Event {
		return note(second, history.FStep, node, history.Step{What: what})
	}
	sends := func(second int, node string) history.Event { return logged(second, node, history.StepSendsSnapshot) }
	installs := func(second int, node string) history.Event {
		return logged(second, node, history.StepInstalledSnapshot)
	}
	sendsTo := func(second int, receiver string) history.Event {
		return note(second, history.FStep, "n1", history.Step{What: history.StepSendsSnapshot, For: receiver})
	}
	alias := func(node, id string) history.Event { return note(1, history.FAlias, node, history.Alias{Alias: id}) }
	wins := func(second int, source string) history.Event {
		return note(second, history.FClaim, "n1", history.Claim{Term: 9, Source: source})
	}
	kill := func(node string) []history.Event {
		return checktest.FaultEvents(1, 3*time.Second, 5*time.Second, history.Impact{Down: []string{node}, Killed: []string{node}})
	}
	behind := history.Unfinished{Work: history.CatchUpWork, Leader: "n1", Node: "n2", For: 10 * time.Second}
	expiry := history.Unfinished{Work: history.ExpiryWork, Leader: "n1", For: 10 * time.Second}

	for name, tt := range map[string]struct {
		work       history.Unfinished
		leaderWait float64
		steps      []history.Event
		verdict    checking.Verdict
	}{
		"sent before the wait":       {behind, 1, []history.Event{sends(20, "n1")}, checking.Unknown},
		"sent during the wait":       {behind, 1, []history.Event{sends(25, "n1")}, checking.Unknown},
		"installed during it":        {behind, 1, []history.Event{sends(20, "n1"), installs(31, "n2")}, checking.Unknown},
		"installed by another":       {behind, 1, []history.Event{sends(20, "n1"), installs(21, "n3")}, checking.Unknown},
		"installed before it":        {behind, 1, []history.Event{sends(20, "n1"), installs(21, "n2")}, checking.Invalid},
		"sent to it":                 {behind, 1, []history.Event{sendsTo(25, "n2")}, checking.Unknown},
		"sent to another":            {behind, 1, []history.Event{sendsTo(25, "n3")}, checking.Invalid},
		"sent to its ID":             {behind, 1, []history.Event{alias("n2", "b2"), sendsTo(25, "b2")}, checking.Unknown},
		"sent to another's ID":       {behind, 1, []history.Event{alias("n3", "b3"), sendsTo(25, "b3")}, checking.Invalid},
		"sent to an unknown ID":      {behind, 1, []history.Event{alias("n2", "b2"), sendsTo(25, "b9")}, checking.Unknown},
		"sent in an earlier term":    {behind, 1, []history.Event{sends(10, "n1"), wins(12, "log")}, checking.Invalid},
		"sent in both terms":         {behind, 1, []history.Event{sends(10, "n1"), wins(12, "log"), sends(13, "n1")}, checking.Unknown},
		"sent before a poll":         {behind, 1, []history.Event{sends(10, "n1"), wins(12, "status")}, checking.Unknown},
		"sent to a former process":   {behind, 1, append(kill("n2"), sends(2, "n1")), checking.Invalid},
		"sent before another's kill": {behind, 1, append(kill("n3"), sends(2, "n1")), checking.Unknown},
		"sent without a line":        {behind, 1, []history.Event{installs(21, "n3")}, checking.Unknown},
		"sent after it":              {behind, 1, []history.Event{sends(33, "n1")}, checking.Invalid},
		"sent by a former leader":    {behind, 1, []history.Event{sends(20, "n3")}, checking.Invalid},
		"the leader has CPU time":    {behind, 0, []history.Event{sends(25, "n1")}, checking.Invalid},
		"a lease needs no transfer":  {expiry, 1, []history.Event{sends(25, "n1")}, checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			probe := history.Probe{Members: checktest.NodesUnderTest, Elapsed: 12 * time.Second, Unfinished: &tt.work}
			run := stuckRun{
				answers: func(string, string, int) bool { return true },
				more: append(tt.steps,
					waits("n1", tt.leaderWait), waits("n2", 0), waits("n3", 0), note(32, history.FProbe, "", probe)),
			}
			detail := "although n1 led a healthy majority"
			if tt.verdict == checking.Unknown {
				detail = "n1 was starved"
			}
			requireVerdict(t, run.check(t), tt.verdict, detail)
		})
	}
}

func TestASilentMemberIsAlwaysNamed(t *testing.T) {
	blocked := note(62, history.FHang, "n2", history.Hang{Stacks: []history.Stack{
		{Count: 1612, State: "sync.Mutex.Lock", Blocked: true, Frames: []history.Frame{{Func: "main.apply", At: "store.go:7"}}},
	}})
	blocked.At += time.Millisecond
	busy := note(60, history.FMachine, "", history.Machine{Others: 1})
	froze := note(60, history.FMachine, "", history.Machine{LateMax: 40 * time.Second})
	silent := func(node, _ string, second int) bool { return node != "n2" || second < 5 }
	slowToServe := func(node, f string, second int) bool { return silent(node, f, second) && second > 12 }

	for name, tt := range map[string]struct {
		run     stuckRun
		verdict checking.Verdict
	}{
		"another node starves":  {stuckRun{answers: silent, more: []history.Event{busy, waits("n1", 1), waits("n2", 0.1)}}, checking.Invalid},
		"it starves":            {stuckRun{answers: silent, more: []history.Event{busy, waits("n2", 0.9)}}, checking.Unknown},
		"it spins":              {stuckRun{answers: silent, more: []history.Event{busy, spins("n2", time.Minute)}}, checking.Invalid},
		"the machine froze":     {stuckRun{answers: silent, more: []history.Event{froze, spins("n2", time.Minute)}}, checking.Unknown},
		"it ran briefly":        {stuckRun{answers: silent, more: []history.Event{busy, spins("n2", 10*time.Second)}}, checking.Unknown},
		"a slow start":          {stuckRun{answers: slowToServe, more: []history.Event{busy, waits("n2", 0.1)}}, checking.Invalid},
		"a slow, starved start": {stuckRun{answers: slowToServe, more: []history.Event{busy, waits("n2", 0.9)}}, checking.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			tt.run.more = append(tt.run.more, blocked)
			r := tt.run.check(t)
			requireVerdict(t, r, tt.verdict, "n2 answers nothing")
			if tt.verdict == checking.Unknown {
				require.Contains(t, r.Why, "n2 has 1612 blocked in main.apply at store.go:7")
			}
		})
	}
}
