package observe

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

type locatedTarget struct{ target.Target }

func (locatedTarget) OperationFunctions() map[string][]string {
	return map[string][]string{"call:compact": {"serveCompact"}, "call:put": {"servePut"}}
}

func TestTheStacksOfCallsThatTimeOutAreMarked(t *testing.T) {
	const dump = "goroutine 1 [select]:\nmain.serveCompact()\n\tmain.go:1\n"
	type call struct {
		node, f string
		kind    history.Kind
		elapsed time.Duration
	}
	timesOut := call{"n1", "compact", history.Info, time.Second}
	for name, c := range map[string]struct {
		calls []call
		want  bool
	}{
		"other calls succeed":   {[]call{timesOut, {"n1", "put", history.OK, 1}}, true},
		"it may be forwarded":   {[]call{{"n2", "compact", history.Info, time.Second}}, true},
		"another call hangs":    {[]call{{"n1", "put", history.Info, time.Second}}, false},
		"it is answered again":  {[]call{timesOut, {"n1", "compact", history.OK, 1}}, false},
		"it is refused":         {[]call{{"n1", "compact", history.Fail, 1}}, false},
		"its node is no member": {[]call{{"n3", "compact", history.Info, time.Second}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			record, h := recording(t)
			o := NewObserver(locatedTarget{}, record, NewEvents(), &panics.Guard{})
			record.Note(history.FTest, Encode(history.Test{Version: 1, Nodes: node.Names(3), OpTimeout: time.Second}))
			for _, call := range c.calls {
				o.outage.see(history.Event{Kind: history.Invoke, F: call.f, Node: call.node})
				o.outage.see(history.Event{At: call.elapsed, Kind: call.kind, F: call.f, Node: call.node})
			}

			o.recordDump("n1", history.Hang{}, control.StackDump{Text: []byte(dump)}, node.Names(2), t.TempDir())
			require.Equal(t, c.want, h.Notes().Hangs[0].What.Stacks[0].Unanswered)
		})
	}
}
