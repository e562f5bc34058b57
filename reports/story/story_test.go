package story

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

var update = flag.Bool("update", false, "write the golden files anew")

// run builds a history. Times are in milliseconds.
type run struct {
	t      *testing.T
	events []timed
	fault  int
	seq    uint64
}

type timed struct {
	at int
	history.Event
}

func (r *run) note(at, process int, f, node string, what any) *run {
	v, err := json.Marshal(what)
	require.NoError(r.t, err)
	r.events = append(r.events, timed{at, history.Event{Process: process, Kind: history.Note, F: f, Node: node, Value: v}})
	return r
}

func (r *run) claim(at int, node string, term uint64) *run {
	return r.note(at, history.Observer, history.FClaim, node, history.Claim{Term: term, Source: "log"})
}

func (r *run) status(at int, node, role string, term uint64) *run {
	return r.note(at, history.Observer, history.FStatus, node, history.Status{Role: role, Term: term})
}

// call adds a call by the process with the same number as its node.
func (r *run) call(node, f, key string, from, to int, kind history.Kind, asked, answered string) *run {
	var process int
	_, err := fmt.Sscanf(node[1:], "%d", &process)
	require.NoError(r.t, err)
	e := history.Event{Process: process, Kind: history.Invoke, F: f, Key: key, Node: node, Value: json.RawMessage(asked)}
	r.events = append(r.events, timed{from, e})
	e.Kind, e.Value = kind, json.RawMessage(answered)
	if kind == history.Fail && f == "cas" {
		e.Err = history.Mismatch
	}
	r.events = append(r.events, timed{to, e})
	return r
}

// at sets the revision of the last answer.
func (r *run) at(revision uint64) *run {
	r.events[len(r.events)-1].Stamp.Revision = revision
	return r
}

func (r *run) write(node string, from, to int, value string) *run {
	return r.call(node, "write", "k", from, to, history.OK, value, value)
}

func (r *run) read(node string, from, to int, value string) *run {
	return r.call(node, "read", "k", from, to, history.OK, "", value)
}

// breaks adds a fault that lasts for an interval.
func (r *run) breaks(family string, from, to int, impact history.Impact) *run {
	event := func(at int, kind history.Kind, f string, v history.FaultEvent) {
		text, err := json.Marshal(v)
		require.NoError(r.t, err)
		r.events = append(r.events, timed{at, history.Event{Process: history.Nemesis, Kind: kind, F: f, Value: text}})
	}
	id := r.fault
	r.fault++
	event(from-1, history.Invoke, family, history.FaultEvent{ID: id, Stream: "x", Fault: json.RawMessage(`{"family":"x"}`), DeclaredImpact: &impact})
	event(from, history.OK, family, history.FaultEvent{ID: id, Evidence: json.RawMessage(`{"seen":1}`)})
	event(to, history.Invoke, history.FHeal, history.FaultEvent{ID: id})
	event(to, history.OK, history.FHeal, history.FaultEvent{ID: id})
	return r
}

func (r *run) guarded(at, process int, token, value uint64, accepted bool) *run {
	r.seq++
	return r.note(at, history.Observer, history.FGuarded, "guard", history.Guarded{
		Seq: r.seq, Process: process, Lock: "a", Token: token, Value: value, Accepted: accepted,
	})
}

func (r *run) history(names []string) *history.History {
	return r.historyOf(history.Test{
		Version: 1, Nodes: []string{"n1", "n2", "n3"}, Companions: []string{"guard", "c1", "c2"}, Checkers: names,
	})
}

func (r *run) historyOf(test history.Test) *history.History {
	var h history.History
	add := func(at int, e history.Event) {
		e.At = time.Duration(at) * time.Millisecond
		require.NoError(r.t, h.Append(e))
	}
	head := &run{t: r.t}
	head.note(0, history.Controller, history.FTest, "", test)
	head.note(0, history.Controller, history.FPhase, "", history.PhaseLaunch).note(0, history.Controller, history.FPhase, "", history.PhaseLoad)
	slices.SortStableFunc(r.events, func(a, b timed) int { return a.at - b.at })
	for _, e := range append(head.events, r.events...) {
		add(e.at, e.Event)
	}
	require.NoError(r.t, h.Notes().Err())
	return &h
}

// cut cuts a node off from the two others.
func cut(node string) (impact history.Impact) {
	for _, n := range []string{"n1", "n2", "n3"} {
		if n != node {
			impact.Cut = append(impact.Cut, history.Link{From: node, To: n}, history.Link{From: n, To: node})
		}
	}
	return impact
}

// The gallery has a story for each class of violation, from real checker results.
func TestGallery(t *testing.T) {
	r := func() *run { return &run{t: t} }
	var text strings.Builder
	for _, c := range []struct {
		class   Class
		checker string
		run     *run
	}{
		{DoubleLeader, "leader", r().claim(10, "n1", 1).breaks("partition", 900, 2000, cut("n1")).claim(1200, "n2", 2).claim(1300, "n3", 2)},
		{
			LeadersAtOnce, "leader:single", r().status(10, "n1", "leader", 1).breaks("partition", 500, 4000, cut("n1")).
				status(1500, "n2", "leader", 2).status(3000, "n1", "leader", 1),
		},
		{
			DivergedState, "state", r().
				note(100, history.Observer, history.FStatus, "n1", history.Status{Role: "leader", Term: 1, Applied: 7, Hash: "a"}).
				breaks("kill", 200, 400, history.Impact{Down: []string{"n2"}}).
				note(500, history.Observer, history.FStatus, "n2", history.Status{Role: "follower", Term: 1, Applied: 7, Hash: "b"}),
		},
		{
			BrokenWatch, "watch", r().claim(5, "n1", 2).call("n1", "put", "", 10, 20, history.OK, `{"put":{"key":"a","value":"1"}}`, `{}`).at(2).
				breaks("partition", 30, 900, cut("n3")).
				call("n2", "put", "", 40, 50, history.OK, `{"put":{"key":"a","value":"2"}}`, `{}`).at(3).
				call("n3", "watch", "", 25, 950, history.OK, `{"watch":{"key":"a","from":2}}`,
					`{"watched":{"created":1,"batches":[{"revision":3,"events":[[["a","2",2,3,2,0],0]]}]}}`),
		},
		{ // the write overlaps the compare-and-set, and can only have come after it
			StaleRead, "linear", r().call("n1", "write", "k", 1, 2, history.OK, "0", "0").
				call("n1", "cas", "k", 10, 20, history.OK, "[0,1]", "").
				call("n2", "cas", "k", 30, 60, history.OK, "[1,2]", "").call("n3", "write", "k", 40, 70, history.OK, "3", "3").
				call("n2", "read", "k", 80, 90, history.OK, "", "2"),
		},
		{
			StaleRead, "kv", r().call("n1", "put", "", 10, 20, history.OK, `{"put":{"key":"a","value":"1"}}`, `{}`).at(2).
				call("n2", "range", "", 40, 50, history.OK, `{"range":{"key":"a"}}`, `{}`).at(1),
		},
		{
			StaleRead, "cycles", r().call("n1", "txn", "", 10, 20, history.OK, `[["append",1,7]]`, `[["append",1,7]]`).
				call("n2", "txn", "", 30, 40, history.OK, `[["r",1,null]]`, `[["r",1,[]]]`).
				call("n3", "txn", "", 50, 60, history.OK, `[["r",1,null]]`, `[["r",1,[7]]]`),
		},
		{
			NotSerializable, "cycles", r().call("n1", "txn", "", 10, 90, history.OK, `[["r",1,null],["append",2,1]]`, `[["r",1,[]],["append",2,1]]`).
				call("n2", "txn", "", 10, 80, history.OK, `[["r",2,null],["append",1,1]]`, `[["r",2,[]],["append",1,1]]`),
		},
		{LostWrite, "set", r().call("n1", "add", "s", 10, 20, history.OK, `7`, `7`).call("n2", "read", "s", 30, 40, history.OK, ``, `[]`)},
		{
			Panic, "log", r().breaks("kill", 45, 300, history.Impact{Down: []string{"n2"}}).
				note(400, history.Observer, history.FAlarm, "n2", history.Alarm{What: "panic", Line: "panic: tocommit(7) is out of range"}),
		},
		{ForgottenTerm, "monotonic", r().status(10, "n1", "follower", 7).status(90, "n1", "follower", 6)},
		{
			LostWrite, "linear", r().claim(5, "n1", 1).write("n1", 10, 20, "1").write("n2", 30, 40, "2").
				breaks("kill", 45, 300, history.Impact{Down: []string{"n1", "n2", "n3"}}).
				read("n3", 400, 410, "1").read("n1", 500, 510, "1"),
		},
		{
			DoubleHolder, "mutex", r().
				call("c1", "acquire", "a", 10, 20, history.OK, "", `{"token":1}`).breaks("pause", 100, 3000, history.Impact{Down: []string{"c1"}}).
				call("c2", "acquire", "a", 30, 1200, history.OK, "", `{"token":2}`).
				call("c2", "write", "a", 1300, 1310, history.OK, "5", "5").guarded(1305, 2, 2, 5, true).
				note(3010, history.Observer, history.FLost, "c1", history.Lost{Process: 1, Lock: "a", Token: 1, At: 3 * time.Second}),
		},
		{
			DoubleHolder, "mutex", r().
				call("c1", "acquire", "a", 10, 20, history.OK, "", `{"token":1}`).breaks("pause", 100, 1225, history.Impact{Down: []string{"c1"}}).
				call("c2", "acquire", "a", 30, 1200, history.OK, "", `{"token":2}`).
				call("c2", "write", "a", 1210, 1220, history.OK, "5", "5").guarded(1215, 2, 2, 5, true).
				call("c1", "write", "a", 1230, 1240, history.OK, "6", "6").guarded(1235, 1, 1, 6, true),
		},
		{
			StaleToken, "fencing", r().
				call("c1", "acquire", "a", 10, 20, history.OK, "", `{"token":1}`).
				call("c2", "acquire", "a", 30, 1200, history.OK, "", `{"token":2}`).
				call("c2", "write", "a", 1210, 1220, history.OK, "5", "5").guarded(1215, 2, 2, 5, true).
				call("c1", "write", "a", 1230, 1240, history.OK, "6", "6").guarded(1235, 1, 1, 6, true),
		},
		{
			StaleToken, "fencing", r().breaks("pause", 25, 900, history.Impact{Down: []string{"n1", "n2"}}).
				call("c1", "acquire", "a", 10, 20, history.OK, "", `{"token":1}`).
				note(800, history.Observer, history.FLost, "c1", history.Lost{Process: 1, Lock: "a", Token: 1, At: 800 * time.Millisecond}).
				call("c1", "write", "a", 802, 804, history.Fail, "5", "").
				call("c1", "acquire", "a", 810, 950, history.OK, "", `{"token":1}`),
		},
		{
			StaleToken, "fencing", r().
				call("c1", "acquire", "a", 10, 20, history.OK, "", `{"token":2}`).call("c1", "release", "a", 30, 40, history.OK, "", "").
				call("c2", "acquire", "a", 50, 60, history.OK, "", `{"token":1}`),
		},
		{
			LostUpdate, "linear", r().claim(5, "n1", 1).write("n1", 10, 20, "1").
				call("n2", "cas", "k", 30, 40, history.OK, "[1,2]", "2").call("n3", "cas", "k", 50, 60, history.OK, "[1,3]", "3"),
		},
		{
			DirtyRead, "linear", r().write("n1", 10, 20, "1").call("n2", "write", "k", 30, 40, history.Fail, "2", "").read("n3", 50, 60, "2"),
		},
		{Phantom, "linear", r().write("n1", 10, 20, "1").read("n3", 50, 60, `"\u001b[31mred"`)},
		{
			StaleRead, "linear", r().claim(5, "n1", 1).note(7, history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "status"}).
				write("n1", 10, 20, "1").breaks("pause", 100, 900, history.Impact{Down: []string{"n1"}}).
				claim(400, "n2", 2).write("n2", 500, 510, "2").read("n1", 905, 910, "1").read("n2", 950, 960, "2"),
		},
		{
			StaleRead, "linear", r().claim(5, "n1", 1).write("n1", 10, 20, "1").breaks("partition", 100, 900, cut("n1")).
				claim(400, "n2", 2).write("n3", 500, 510, "2").read("n1", 600, 610, "1"),
		},
		{StaleRead, "linear", r().write("n1", 10, 20, "1").read("n2", 30, 40, "null").read("n3", 45, 50, "1")},
		{ // two concurrent writes, of which the second took effect last
			StaleRead, "linear", r().write("n1", 10, 40, "1").write("n2", 20, 40, "2").read("n2", 50, 60, "2").read("n1", 70, 80, "1"),
		},
		{StaleRead, "linear", r().write("n1", 10, 100, "1").read("n2", 30, 40, "1").read("n3", 45, 50, "null")},
		{ // two concurrent reads return different values while no write is in progress
			StaleRead, "linear", r().call("n1", "write", "k", 10, 100, history.OK, "1", "1").call("n2", "write", "k", 11, 101, history.OK, "2", "2").
				read("n1", 120, 150, "1").read("n2", 130, 140, "2"),
		},
		{ // one node lags, and the write that it missed was since overwritten, so nothing is lost
			StaleRead, "linear", r().write("n1", 10, 20, "1").write("n2", 30, 40, "2").read("n3", 50, 60, "1").
				write("n2", 70, 80, "3").read("n2", 90, 95, "3").read("n3", 96, 99, "1"),
		},
		{ // the value was written twice, so it is unknown which write was read
			NotLinearizable, "linear", r().call("n1", "write", "k", 10, 20, history.OK, "0", "0").
				call("n2", "cas", "k", 30, 40, history.OK, "[0,1]", "").call("n1", "write", "k", 50, 60, history.OK, "0", "0").
				call("n1", "write", "k", 70, 80, history.OK, "5", "5").call("n3", "cas", "k", 90, 95, history.OK, "[0,3]", ""),
		},
		{ // the reader is neither of the two writers
			LostUpdate, "linear", r().write("n1", 10, 20, "1").call("n2", "cas", "k", 30, 60, history.OK, "[1,2]", "").
				call("n3", "cas", "k", 50, 55, history.OK, "[1,3]", "").read("n1", 52, 58, "2"),
		},
		{
			BrokenLease, "lease", r().claim(5, "n1", 1).call("n1", "grant", "k", 10, 12, history.OK, "1", `{"lease":1,"ttl_ms":2000}`).
				breaks("pause", 20, 1500, history.Impact{Down: []string{"n1"}}).claim(900, "n2", 2).
				call("n2", "keepalive", "k", 1400, 1410, history.OK, "1", `{"lease":1,"ttl_ms":2000}`).read("n3", 1600, 1610, "null"),
		},
	} {
		h := c.run.history([]string{c.checker})
		results, err := checkers.Default().Run(t.Context(), h, []string{c.checker}, checking.Options{})
		require.NoError(t, err)
		s := Of(h, results)
		require.NotNil(t, s, "%s: %s", c.class, results[0].Why)
		require.Equal(t, c.class, s.Class, s.Headline)
		require.Equal(t, c.checker, s.Checker)
		requireFromProof(t, h, results, s)
		fmt.Fprintf(&text, "%s\n", s.Headline)
		require.LessOrEqual(t, len(s.Facts), most)
		for i, f := range s.Facts {
			fmt.Fprintf(&text, "    %s\n", f.Text)
			require.Less(t, f.Index, h.Len())
			require.True(t, i == 0 || s.Facts[i-1].At <= f.At, "they are in order")
		}
		text.WriteString("\n")
		require.NotContains(t, text.String(), "\x1b", "what a target says is data")
	}
	golden := filepath.Join("testdata", "gallery.txt")
	if *update {
		require.NoError(t, os.MkdirAll("testdata", 0o755))
		require.NoError(t, os.WriteFile(golden, []byte(text.String()), 0o644))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), text.String())
}

// The story is about the worst violation. An unknown checker contributes its own sentence, and a valid run has no
// story.
func TestStoryIsOfTheWorstViolation(t *testing.T) {
	r := (&run{t: t}).claim(10, "n1", 1).write("n1", 10, 20, "1").read("n2", 30, 40, "null").claim(1300, "n3", 1)
	h := r.history([]string{"linear", "leader"})
	results, err := checkers.Default().Run(t.Context(), h, []string{"linear", "leader"}, checking.Options{})
	require.NoError(t, err)
	require.Equal(t, DoubleLeader, Of(h, results).Class)
	require.Equal(t, StaleRead, Of(h, results[:1]).Class)
	require.Nil(t, Of(h, nil))
	require.Nil(t, Of(h, []checking.Result{{Checker: "linear", Verdict: checking.Unknown}}))
	own := Of(h, []checking.Result{{Checker: "sums", Verdict: checking.Invalid, Why: "a sum is too small"}})
	require.Equal(t, Violation, own.Class)
	require.Equal(t, "Violation: a sum is too small.", own.Headline)
	require.NotEmpty(t, own.Facts)
	outage := checking.Anomaly{Name: checking.NoRecovery, Why: "the cluster does not recover: n1 has no leader"}
	findings := []checking.Finding{{Anomaly: outage}}
	dead := Of(h, []checking.Result{{Checker: "recovery", Verdict: checking.Invalid, Findings: findings}})
	require.Equal(t, NoRecovery, dead.Class)
	require.Equal(t, "No recovery: the cluster does not recover: n1 has no leader.", dead.Headline)
	slow := Of(h, []checking.Result{{Checker: "recovery", Verdict: checking.Invalid, Why: "the first call succeeded 12 s after the last heal"}})
	require.Contains(t, slow.Facts[len(slow.Facts)-1].Text, "The violation was seen at ")
	// Results that belong to another history do not cause a panic.
	odd := checking.Result{Checker: "linear", Verdict: checking.Invalid, Why: "odd", Attach: []checking.Attachment{
		{Kind: checking.KindTimeline, Data: json.RawMessage(`{"key":"k","ops":[{"index":9999,"culprit":true}]}`)},
	}}
	require.Equal(t, Violation, Of(h, []checking.Result{odd}).Class)
}

// The guide quotes a story of the gallery verbatim.
func TestTheGuideShowsAStory(t *testing.T) {
	gallery, err := os.ReadFile(filepath.Join("testdata", "gallery.txt"))
	require.NoError(t, err)
	guide, err := os.ReadFile(filepath.Join("..", "..", "docs", "start", "reports.md"))
	require.NoError(t, err)
	_, after, ok := strings.Cut(string(guide), "```\nStale read: ")
	require.True(t, ok)
	shown, _, _ := strings.Cut(after, "```")
	require.Contains(t, string(gallery), "Stale read: "+shown)
}

// The story says when no fault can have contributed to the violation.
func TestViolationWithoutFaults(t *testing.T) {
	for healed, calm := range map[int]bool{100: true, 2000: false} {
		h := (&run{t: t}).breaks("pause", 50, healed, history.Impact{Down: []string{"n3"}}).
			write("n1", 2010, 2020, "1").write("n1", 2030, 2040, "2").read("n2", 2050, 2060, "1").history([]string{"linear"})
		results, err := checkers.Default().Run(t.Context(), h, []string{"linear"}, checking.DefaultOptions())
		require.NoError(t, err)
		s := Of(h, results)
		require.Equal(t, calm, s.Calm, s.Lines())
		require.Equal(t, calm, strings.Contains(s.Lines(), "No fault was active then"))
	}
}

func TestADeletedKeyThatReturnsWithASnapshot(t *testing.T) {
	installed := history.Step{What: history.StepInstalledSnapshot}
	h := (&run{t: t}).write("n1", 10, 20, "1").call("n1", "delete", "k", 30, 40, history.OK, "null", "null").
		note(50, history.Observer, history.FStep, "n2", installed).note(60, history.Observer, history.FStep, "n3", installed).
		read("n2", 70, 80, "1").read("n1", 90, 100, "null").history([]string{"linear"})
	results, err := checkers.Default().Run(t.Context(), h, []string{"linear"}, checking.DefaultOptions())
	require.NoError(t, err)
	s := Of(h, results)
	lines := s.Lines()
	require.Contains(t, s.Headline, "but n1 had deleted the key at 0.040 s")
	require.Contains(t, lines, "n2 installed a snapshot at 0.050 s.")
	require.NotContains(t, lines, "n3")
}
