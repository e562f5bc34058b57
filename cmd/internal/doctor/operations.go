package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// An operation is a call with the result that it must have.
type operation struct {
	what, want string
	// hint names the fields of the target file that decide the result.
	hint string
	do   func(ctx context.Context, c target.Client) (result string, err error)
}

// Results of operations, besides values.
const (
	succeeded = "ok"
	absent    = "absent"
	mismatch  = "mismatch"
)

func (t *Trial) sharded() bool {
	s, ok := t.Test.Target.(target.Sharded)
	return ok && s.ServesByKey()
}

// call tries an operation at a node. While the members of a sharded target refuse it, it tries the others.
func (t *Trial) call(ctx context.Context, n node.Node, o operation) Step {
	s, err := t.callOnce(ctx, n, o)
	for _, other := range t.nodes {
		if other != n && t.sharded() && s.Understood != mismatch && errors.Is(err, target.ErrNotApplied) {
			s, err = t.callOnce(ctx, other, o)
		}
	}
	return s
}

// callOnce tries an operation at one node, on a new connection.
func (t *Trial) callOnce(ctx context.Context, n node.Node, o operation) (s Step, err error) {
	s.What = o.what + " at " + n.Name()
	ctx, cancel := t.traced(ctx, &s)
	defer cancel()
	c, err := t.Test.Target.Dial(ctx, n)
	if err == nil {
		defer c.Close()
		s.Understood, err = o.do(ctx, c)
	}
	switch refusal, refused := errors.AsType[target.Refusal](err); {
	case refused && refusal.Reason == history.Mismatch:
		s.Understood = mismatch
	case errors.Is(err, target.ErrNotApplied):
		s.Understood = "failed: " + err.Error()
	case err != nil:
		s.Understood = "indeterminate: " + err.Error()
	}
	if s.Understood != o.want {
		s.Problem = fmt.Sprintf("expected %s; check %s", o.want, o.hint)
	}
	return s, err
}

// A written is a write that some member has accepted.
type written struct {
	node node.Node
	sample
}

// writeAnywhere tries a write at one member after another. Each attempt has its own key, because one that seems to
// fail may still take effect. If all fail, it returns the attempt at the first member.
func (t *Trial) writeAnywhere(ctx context.Context, kind capability.Name, w *written) (first Step) {
	for i, n := range t.nodes {
		sample := t.sample(kind)
		s := t.call(ctx, n, sample.write)
		if s.Problem == "" {
			*w = written{n, sample}
			return s
		}
		if i == 0 {
			first = s
		}
	}
	return first
}

// tryKind reports whether the operations on one kind of data work.
func (t *Trial) tryKind(ctx context.Context, kind capability.Name) bool {
	works := true
	report := func(s Step) bool {
		t.Report(s)
		works = works && s.Problem == ""
		return s.Problem == ""
	}
	var w written
	if !report(retry(ctx, callPatience, func() Step { return t.writeAnywhere(ctx, kind, &w) })) {
		return false
	}
	read := func(n node.Node) Step { // a replica may lag
		return retry(ctx, callPatience, func() Step { return t.call(ctx, n, w.read) })
	}
	if !report(read(w.node)) {
		return false
	}
	l, ok := t.Test.Target.(target.LeaderServed)
	for _, n := range t.nodes {
		if n != w.node && works && !t.sharded() && (!ok || !l.OnlyLeaderServes()) {
			w.read.hint = "that every member answers or forwards reads, or else set serves: leader or by-key"
			report(read(n))
		}
	}
	for _, o := range w.then {
		report(t.call(ctx, w.node, o))
	}
	return works
}

func (t *Trial) tryStatuses(ctx context.Context) {
	reporter, ok := t.Test.Target.(target.StatusReporter)
	if !ok {
		return
	}
	for _, n := range t.nodes {
		s := Step{What: "status of " + n.Name()}
		asking, cancel := t.traced(ctx, &s)
		status, err := reporter.Status(asking, n)
		cancel()
		s.Understood = fmt.Sprintf("role %s, leader %s, term %d",
			cmp.Or(status.Role, "unknown"), cmp.Or(status.Leader, "unknown"), status.Term)
		if err != nil {
			s.Understood, s.Problem = err.Error(), "expected a status; check the field status"
		}
		t.Report(s)
	}
}
