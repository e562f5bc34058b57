package trial

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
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

// call tries an operation at one node, on a new connection.
func (t *Trial) call(ctx context.Context, n node.Node, o operation) (s Step) {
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
	return s
}

// change returns an operation that writes to a new key, and one that reads the result. Workloads use other keys.
func (t *Trial) change() (write, read operation, key string) {
	t.calls++
	can := t.Test.Target.Can()
	switch number := 1_000_000_000 + t.calls; {
	case slices.Contains(can, capability.Txn):
		return transaction("append", number, "1", "1"), transaction("r", number, "null", "[1]"), ""
	case slices.Contains(can, capability.TxnRegister):
		return transaction("w", number, "1", "1"), transaction("r", number, "null", "1"), ""
	}
	key = fmt.Sprintf("trial.%d", t.calls)
	return operation{"write 1", succeeded, "the request and the outcomes of write",
		func(ctx context.Context, c target.Client) (string, error) {
			_, err := c.(workloads.KV).Write(ctx, key, "1")
			return succeeded, err
		}}, reading("read", key, "value 1", "the request and the value of read"), key
}

func reading(what, key, want, hint string) operation {
	return operation{what, want, hint, func(ctx context.Context, c target.Client) (string, error) {
		value, _, err := c.(workloads.KV).Read(ctx, key)
		if value == nil {
			return absent, err
		}
		return fmt.Sprintf("value %.100s", *value), err
	}}
}

func swapping(key, old, value, want string) operation {
	return operation{fmt.Sprintf("cas %s to %s", old, value), want, "the request and the outcomes of cas",
		func(ctx context.Context, c target.Client) (string, error) {
			_, err := c.(workloads.KV).CompareAndSet(ctx, key, old, value)
			return succeeded, err
		}}
}

// transaction returns a transaction of one operation, whose value must come back as result.
func transaction(f string, key int, value, result string) operation {
	text := func(value string) string { return fmt.Sprintf("[[%q,%d,%s]]", f, key, value) }
	return operation{"txn " + f, text(result), "the workload in the field maelstrom",
		func(ctx context.Context, c target.Client) (string, error) {
			answer, _, err := c.(workloads.TransactingClient).Transact(ctx, text(value))
			if err != nil {
				return "", err
			}
			compact, err := json.Marshal(json.RawMessage(answer))
			return fmt.Sprintf("%.200s", compact), err
		}}
}

// A written is a write that some member has accepted.
type written struct {
	node node.Node
	read operation
	key  string // empty for a transaction
}

// writeAnywhere tries a write at one member after another. Each attempt has its own key, because one that seems to
// fail may still take effect. If all fail, it returns the attempt at the first member.
func (t *Trial) writeAnywhere(ctx context.Context, w *written) (first Step) {
	for i, n := range t.nodes {
		write, read, key := t.change()
		s := t.call(ctx, n, write)
		if s.Problem == "" {
			*w = written{n, read, key}
			return s
		}
		if i == 0 {
			first = s
		}
	}
	return first
}

// tryOperations reports whether all operations work.
func (t *Trial) tryOperations(ctx context.Context) bool {
	works := true
	report := func(s Step) bool {
		t.Report(s)
		works = works && s.Problem == ""
		return s.Problem == ""
	}
	var w written
	if !report(retry(ctx, callPatience, func() Step { return t.writeAnywhere(ctx, &w) })) {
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
		if n != w.node && works && (!ok || !l.OnlyLeaderServes()) {
			w.read.hint = "that every member answers or forwards reads, or else set serves: leader"
			report(read(n))
		}
	}
	if w.key == "" {
		return works
	}
	report(t.call(ctx, w.node, reading("read of a missing key", "trial.0", absent, "absent or absent_if of read")))
	if slices.Contains(t.Test.Target.Can(), capability.CAS) {
		report(t.call(ctx, w.node, swapping(w.key, "7", "8", mismatch)))
		report(t.call(ctx, w.node, swapping(w.key, "1", "2", succeeded)))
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
