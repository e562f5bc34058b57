package story

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

// ends adds a fault that kills a node for 100 ms. The family decides what the node loses.
func (r *run) ends(family, node string, at int) *run {
	return r.breaks(family, at, at+100, history.Impact{Down: []string{node}})
}

// outcome changes the event that ends the injection of the last fault.
func (r *run) outcome(kind history.Kind, v history.FaultEvent) *run {
	v.ID = r.fault - 1
	text, err := json.Marshal(v)
	require.NoError(r.t, err)
	e := &r.events[len(r.events)-3]
	e.Kind = kind
	e.Value = text
	return r
}

func (r *run) replace(node string, at int, inDoubt bool) *run {
	removal := "agreed to"
	if inDoubt {
		removal = "indeterminate: timeout"
	}
	evidence := json.RawMessage(`{"replaced":["` + node + `"],"removal":"` + removal + `"}`)
	return r.ends("replace", node, at).outcome(history.OK, history.FaultEvent{Evidence: evidence, Acknowledged: inDoubt})
}

func (r *run) sent(at int, from string, what history.MessageType, to string) *run {
	m := history.Message{Type: what, Term: 2, To: to, Sent: time.Duration(at) * time.Millisecond}
	return r.note(at, history.Observer, history.FMessage, from, m)
}

// storyOf returns the story of what one checker finds, as text.
func storyOf(r *run, checker string) string {
	h := r.history([]string{checker})
	results, err := checkers.Default().Run(r.t.Context(), h, []string{checker}, checking.Options{})
	require.NoError(r.t, err)
	s := Of(h, results)
	require.NotNil(r.t, s, results[0].Why)
	requireFromProof(r.t, h, results, s)
	return s.Headline + s.Lines()
}

func TestTheLastRestartOfTheMemberThatAnsweredWrongly(t *testing.T) {
	crowded := func() *run {
		r := &run{t: t}
		r.write("n1", 60010, 60020, "1").write("n1", 60030, 60040, "2").read("n2", 60500, 60510, "1")
		for i := range 5 {
			at := 60050 + 80*i
			r.breaks("partition", at, at+50, cut("n2")).claim(at+20, "n1", uint64(i+2))
		}
		return r
	}
	for name, c := range map[string]struct {
		run       *run
		says, not string
	}{
		"a power failure":   {crowded().ends("kill", "n2", 1000).ends("power", "n2", 2000), "n2 lost power at 2.000 s", "killed"},
		"a kill":            {crowded().ends("power", "n2", 1000).ends("kill", "n2", 2000), "n2 was killed at 2.000 s", "power"},
		"a replacement":     {crowded().replace("n2", 1000, false), "n2 was killed for a replacement at 1.000 s", "synced"},
		"of another member": {crowded().ends("kill", "n3", 1000), "cut off", "killed"},
		"after the answer":  {crowded().ends("kill", "n2", 61000), "cut off", "killed"},
		"not confirmed":     {crowded().ends("kill", "n2", 1000).outcome(history.Info, history.FaultEvent{}), "cut off", "killed"},
	} {
		t.Run(name, func(t *testing.T) {
			text := storyOf(c.run, "linear")
			require.Contains(t, text, c.says)
			require.NotContains(t, text, c.not)
		})
	}
}

func TestTheMemberThatVotedForBothLeaders(t *testing.T) {
	step := func(what, id string) history.Step { return history.Step{What: what, Term: 2, CandidateID: id} }
	won := func() *run {
		r := &run{t: t}
		r.logged(110, "n1", step(history.StepCandidate, "64")).logged(890, "n2", step(history.StepCandidate, "c8"))
		return r.claim(120, "n1", 2).ends("power", "n1", 150).claim(920, "n2", 2)
	}
	logged := func(first, second string) *run {
		return won().logged(100, "n3", step(history.StepVote, first)).logged(900, "n3", step(history.StepVote, second))
	}
	tapped := func(r *run) *run {
		r.note(0, history.Controller, history.FTap, "", history.Tap{AllVote: true})
		return r.sent(100, "n3", history.MessageVote, "n1")
	}
	sent := func() *run { return tapped(won()).sent(900, "n3", history.MessageVote, "n2") }
	rival := tapped(won()).sent(90, "n1", history.MessageRequestVote, "n3").sent(900, "n1", history.MessageVote, "n2")

	const restarted = " voted for both. It restarted between the votes.\n"
	for name, c := range map[string]struct {
		run       *run
		says, not string
	}{
		"logged":                   {logged("64", "c8").ends("kill", "n3", 400), "n3" + restarted, "power"},
		"sent":                     {sent().ends("kill", "n3", 400), "n3 was killed at 0.400 s", "power"},
		"for itself and its rival": {rival, "n1" + restarted, "n3 voted"},
		"without a restart":        {sent(), "n3 voted for both.\n", "restarted"},
		"restarted before both":    {sent().breaks("kill", 10, 50, history.Impact{Down: []string{"n3"}}), "n3 voted for both.\n", "restarted"},
		"one vote, logged twice":   {logged("64", "64").ends("kill", "n3", 400), "both won", "voted"},
		"an unknown candidate":     {logged("64", "12c"), "both won", "voted"},
		"no IDs":                   {logged("", ""), "both won", "voted"},
		"logged, but never sent":   {tapped(logged("64", "c8")), "both won", "voted"},
	} {
		t.Run(name, func(t *testing.T) {
			text := storyOf(c.run, "leader")
			require.Contains(t, text, c.says)
			require.NotContains(t, text, c.not)
		})
	}

	t.Run("votes that are in the proof", func(t *testing.T) {
		r := sent().ends("kill", "n3", 400)
		r.sent(130, "n1", history.MessageHeartbeat, "n3").sent(930, "n2", history.MessageHeartbeat, "n3")
		text := storyOf(r, "wire")
		require.Contains(t, text, "n3"+restarted)
		require.Equal(t, 1, strings.Count(text, "at 0.900 s"), text)
	})
}

func TestAMemberThatDoesNotRecover(t *testing.T) {
	r := func() *run { return &run{t: t} }
	warns := func(node string, count int, line string) *run {
		hang := history.Hang{Warnings: []history.RepeatedLine{{Count: count, Line: line}}}
		return r().note(9000, history.Observer, history.FHang, node, hang)
	}
	n2 := []string{"n2"}
	for name, c := range map[string]struct {
		run       *run
		stuck     []string
		says, not string
	}{
		"a warning": {
			warns("n2", 2082, "WARN: no entry 7"), n2,
			`Between the last heal and 9.000 s, n2 logged 2082 lines like "WARN: no entry 7".`, "killed",
		},
		"no member is named": {warns("n2", 9, `{"level":"warn","msg":"no entry"}`), nil, `n2 logged 9 lines like "no entry"`, "level"},
		"foreign text":       {warns("n2", 9, "\"a\"\n\x1b"+strings.Repeat("b", 300)+"end"), n2, `like "\"a\" `, "end"},
		"of another member":  {warns("n1", 2082, "WARN: n2 is away"), n2, "No recovery", "logged"},
		"seldom":             {warns("n2", 2, "WARN: no entry 7"), n2, "No recovery", "logged"},
		"two replacements": {
			r().replace("n2", 1000, false).replace("n3", 3000, false), n2,
			"n2 was killed for a replacement at 1.000 s and got an empty disk by 1.100 s.\n" +
				"    n3 was killed for a replacement at 3.000 s", "synced",
		},
		"a removal that was not seen": {r().replace("n2", 1000, true), n2, "replacement at 1.000 s.", "empty disk"},
		"a later replacement":         {r().replace("n3", 8500, false), n2, "No recovery", "replacement"},
		"an erased disk":              {r().ends("amnesia", "n2", 1000), n2, "lost synced data", "replacement"},
	} {
		t.Run(name, func(t *testing.T) {
			finding := checking.Finding{
				Anomaly: checking.Anomaly{Name: checking.NoRecovery}, Nodes: c.stuck, From: 7 * time.Second, At: 8 * time.Second,
			}
			s := Of(c.run.history([]string{"recovery"}), []checking.Result{{Verdict: checking.Invalid, Findings: []checking.Finding{finding}}})
			require.Contains(t, s.Headline+s.Lines(), c.says)
			require.NotContains(t, s.Headline+s.Lines(), c.not)
		})
	}
}
