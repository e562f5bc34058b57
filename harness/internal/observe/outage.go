package observe

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
)

// outage follows a history and the nodes' logs, to tell whether the run ends in a hang. It errs towards yes, because
// that costs only a dump: the checkers decide whether the cluster had to recover.
type outage struct {
	mu            sync.Mutex
	test          history.Test
	invoked       map[int]time.Duration // by process
	writing       map[int]bool          // by process: whether its last call must be committed
	unresponsive  map[string]bool       // see [history.Hang]
	timedOut      map[callKind]bool     // whether the last call of a kind timed out
	stuck         []string              // the members that have failed a probe
	notServing    bool
	healed, wrote time.Duration               // the start of the heal phase, and the last acknowledged write
	writeFailed   bool                        // since then
	repeats       map[string]*nodelog.Repeats // since then, by node
	warnings      map[string]*nodelog.Repeats // since the last heal of a fault, by node
}

// callKind stands for the calls of one operation at one node.
type callKind struct{ node, f string }

func newOutage() *outage {
	return &outage{
		invoked: map[int]time.Duration{}, writing: map[int]bool{}, unresponsive: map[string]bool{},
		timedOut: map[callKind]bool{}, repeats: map[string]*nodelog.Repeats{}, warnings: map[string]*nodelog.Repeats{},
	}
}

// see takes the next event of the history.
func (o *outage) see(e history.Event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case e.Kind == history.Note:
		o.seeNote(e)
	case e.Process == history.Nemesis && e.F == history.FHeal:
		clear(o.warnings)
	case e.Process < 0 || slices.Contains(o.test.Lasting, e.F):
	case e.Kind == history.Invoke:
		notes := history.Notes{Test: &o.test}
		o.invoked[e.Process], o.writing[e.Process] = e.At, e.F != "keepalive" && !notes.OnlyReads(e.F, e.Value)
	default:
		o.unresponsive[e.Node] = e.Kind != history.OK &&
			(e.At-o.invoked[e.Process] >= o.test.OpTimeout/2 || o.unresponsive[e.Node] && o.byCanary(e))
		o.timedOut[callKind{e.Node, e.F}] = o.unresponsive[e.Node]
		delete(o.invoked, e.Process)
		defer delete(o.writing, e.Process)
		if !o.writing[e.Process] {
			return
		}
		o.writeFailed = e.Kind != history.OK
		if !o.writeFailed {
			o.wrote = e.At
			clear(o.repeats)
		}
	}
}

// byCanary reports whether a call may have had a short timeout, so that a prompt error need not be a refusal.
func (o *outage) byCanary(e history.Event) bool { return slices.Contains(o.test.Canaries, e.Process) }

func (o *outage) seeNote(e history.Event) {
	switch e.F {
	case history.FTest:
		o.test = decode[history.Test](e)
	case history.FPhase:
		if decode[history.Phase](e) == history.PhaseHeal {
			o.healed = e.At
		}
	case history.FRecovery:
		o.notServing = !decode[history.Recovery](e).Served
	case history.FProbe:
		probe := decode[history.Probe](e)
		for _, u := range probe.Unanswered {
			if u.Node == "" {
				o.stuck = append(o.stuck, probe.Members...)
			} else {
				o.stuck = append(o.stuck, u.Node)
			}
		}
		if u := probe.Unfinished; u != nil {
			o.stuck = append(o.stuck, u.Leader, cmp.Or(u.Node, u.Leader))
		}
	case history.FLeadership:
		turn := decode[history.Leadership](e)
		o.unresponsive[e.Node] = o.unresponsive[e.Node] || !turn.Wrote
		for _, name := range turn.Behind {
			o.unresponsive[name] = true
		}
	}
}

// decode reverses [Encode], which cannot fail.
func decode[T any](e history.Event) (value T) {
	_ = json.Unmarshal(e.Value, &value)
	return value
}

// writesFail reports whether the last write that has ended was not acknowledged.
func (o *outage) writesFail() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.writeFailed
}

// hungFunctions selects from the result of a target.OperationLocator the words for calls that time out at some members.
func (o *outage) hungFunctions(functions map[string][]string, members []string) (words []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for kind, timedOut := range o.timedOut {
		if timedOut && slices.Contains(members, kind.node) {
			words = append(words, functions["call:"+kind.f]...)
		}
	}
	return words
}

// logged counts a line of a node's log.
func (o *outage) logged(node string, line []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.repeats[node] = cmp.Or(o.repeats[node], &nodelog.Repeats{})
	o.repeats[node].Add(line)
	if nodelog.Warns(line) {
		o.warnings[node] = cmp.Or(o.warnings[node], &nodelog.Repeats{})
		o.warnings[node].Add(line)
	}
}

// hangs returns the notes of all nodes, without their dumps, or nil if the members have recovered.
func (o *outage) hangs(members []string) map[string]history.Hang {
	o.mu.Lock()
	defer o.mu.Unlock()
	noWrites := o.writeFailed && o.wrote < o.healed
	unresponsive := func(node string) bool { return o.unresponsive[node] || slices.Contains(o.stuck, node) }
	if !o.notServing && !noWrites && !slices.ContainsFunc(members, unresponsive) {
		return nil
	}
	all := map[string]history.Hang{}
	for _, name := range o.test.Nodes {
		lines := cmp.Or(o.repeats[name], &nodelog.Repeats{}).Most()
		warnings := cmp.Or(o.warnings[name], &nodelog.Repeats{}).Most()
		all[name] = history.Hang{Unresponsive: unresponsive(name), Since: o.wrote, Lines: lines, Warnings: warnings}
	}
	return all
}
