package observe

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

func TestWhichRunsEndInAHang(t *testing.T) {
	const heal, timeout = 10 * time.Second, time.Second
	note := func(f, node string, value any) []history.Event {
		return []history.Event{{At: heal, Process: history.Controller, Kind: history.Note, F: f, Node: node, Value: Encode(value)}}
	}
	call := func(f, node string, kind history.Kind, elapsed time.Duration) []history.Event {
		return []history.Event{{At: heal, Kind: history.Invoke, F: f, Node: node}, {At: heal + elapsed, Kind: kind, F: f, Node: node}}
	}
	wrote, timedOut := call("write", "n1", history.OK, 1), call("read", "n2", history.Fail, timeout)
	ranges := call("txn", "n2", history.OK, 1)
	ranges[0].Value = []byte(`{"txn":{"then":[{"range":{"key":"a"}}]}}`)
	both := []history.RepeatedLine{{Count: 2, Line: "retry 1"}}
	for name, c := range map[string]struct {
		events []history.Event
		want   *history.Hang // of n2
	}{
		"a follower refuses":   {slices.Concat(wrote, call("write", "n2", history.Fail, 1)), nil},
		"a member is back":     {slices.Concat(timedOut, call("read", "n2", history.OK, timeout)), nil},
		"a watch ends":         {call("watch", "n2", history.Fail, timeout), nil},
		"a removed node hangs": {call("read", "n3", history.Fail, timeout), nil},
		"a member hangs":       {slices.Concat(wrote, timedOut), &history.Hang{Unresponsive: true, Since: heal + 1, Lines: []history.RepeatedLine{{Count: 1, Line: "retry 2"}}}},
		"only reads succeed":   {slices.Concat(call("write", "n2", history.Info, 1), call("read", "n2", history.OK, 1)), &history.Hang{Lines: both}},
		"nothing is committed": {slices.Concat(call("write", "n2", history.Info, 1), ranges, call("keepalive", "n2", history.OK, 1)), &history.Hang{Lines: both}},
		"no leader":            {note(history.FRecovery, "", history.Recovery{}), &history.Hang{Lines: both}},
		"a member is behind":   {note(history.FLeadership, "n1", history.Leadership{Wrote: true, Behind: []string{"n2"}}), &history.Hang{Unresponsive: true, Lines: both}},
	} {
		t.Run(name, func(t *testing.T) {
			about := history.Test{Nodes: node.Names(3), OpTimeout: timeout, Lasting: []string{"watch"}}
			o := newOutage()
			o.logged("n2", []byte("retry 1"))
			for _, e := range slices.Concat(note(history.FTest, "", about), note(history.FPhase, "", history.PhaseHeal), c.events) {
				o.see(e)
			}
			o.logged("n2", []byte("retry 2"))
			if hangs := o.hangs(node.Names(2)); c.want == nil {
				require.Nil(t, hangs)
			} else {
				require.Equal(t, *c.want, hangs["n2"])
			}
		})
	}
}

func TestWarningsAreCountedFromTheLastHeal(t *testing.T) {
	wrote := []history.Event{{Kind: history.Invoke, F: "write", Node: "n1"}, {Kind: history.OK, F: "write", Node: "n1"}}
	healed := []history.Event{{Process: history.Nemesis, Kind: history.OK, F: history.FHeal}}
	for name, c := range map[string]struct {
		level   string
		between []history.Event
		want    []history.RepeatedLine
	}{
		"others take writes": {"WARN", wrote, []history.RepeatedLine{{Count: 2, Line: "12:01 WARN: no entry 7"}}},
		"a heal":             {"WARN", healed, []history.RepeatedLine{{Count: 1, Line: "12:02 WARN: no entry 8"}}},
		"no warning":         {"INFO", wrote, nil},
	} {
		o := newOutage()
		o.test.Nodes = node.Names(2)
		o.stuck = []string{"n2"}
		o.logged("n2", []byte("12:01 "+c.level+": no entry 7"))
		for _, e := range c.between {
			o.see(e)
		}
		o.logged("n2", []byte("12:02 "+c.level+": no entry 8"))
		require.Equal(t, c.want, o.hangs(node.Names(2))["n2"].Warnings, name)
	}
}
