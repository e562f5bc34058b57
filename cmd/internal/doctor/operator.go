package doctor

import (
	"context"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// A sender sends a request of an operator to a member.
type sender func(context.Context, node.Node) error

// tryOperatorRequests reports whether those requests work that can be tried without a fault. A fault cannot show that:
// to it, a request that fails is one more thing that a member must survive.
func (t *Trial) tryOperatorRequests(ctx context.Context) (work bool) {
	system := t.Test.Target
	work = true
	uses := func(family string) bool {
		f, ok := t.Families[family]
		return ok && len(capability.Missing(f.Asks(), system.Can())) == 0
	}
	try := func(family, field string, send sender) {
		if uses(family) {
			s := t.requestAnywhere(ctx, field, send)
			t.Report(s)
			work = work && s.Problem == ""
		}
	}
	if operator, ok := system.(target.Operator); ok {
		try("snapshot", "snapshot", func(ctx context.Context, n node.Node) error {
			return operator.Operate(ctx, n, capability.SaveSnapshot)
		})
	}
	if changer, ok := system.(target.MembershipChanger); ok { // it must also succeed for a member
		try("replace", "add", func(ctx context.Context, n node.Node) error {
			return changer.AddMember(ctx, n, node.Member{Name: t.nodes[len(t.nodes)-1].Name()})
		})
	}
	if uses("move-leader") && len(t.nodes) > 1 {
		s := t.tryTransfer(ctx)
		t.Report(s)
		work = work && s.Problem == ""
	}
	return work
}

// request sends one request of an operator to a member.
func (t *Trial) request(ctx context.Context, field string, n node.Node, send sender) Step {
	s := Step{What: field + " at " + n.Name(), Understood: succeeded}
	ctx, cancel := t.tracedFor(ctx, &s, callPatience)
	defer cancel()
	if err := send(ctx, n); err != nil {
		s.Understood = err.Error()
		s.Problem = "expected ok; check the request and the outcomes of " + field
	}
	return s
}

// requestAnywhere sends it to one member after another. If all fail, it returns the attempt at the leader.
func (t *Trial) requestAnywhere(ctx context.Context, field string, send sender) (s Step) {
	leader := t.findLeader(ctx).Understood
	for i, n := range t.nodes {
		attempt := t.request(ctx, field, n, send)
		if attempt.Problem == "" {
			return attempt
		}
		if i == 0 || n.Name() == leader {
			s = attempt
		}
	}
	return s
}

// tryTransfer asks the leader to hand over, and waits until another member leads.
func (t *Trial) tryTransfer(ctx context.Context) Step {
	found := t.findLeader(ctx)
	operator, ok := t.Test.Target.(target.Operator)
	leader := slices.IndexFunc(t.nodes, func(n node.Node) bool { return n.Name() == found.Understood })
	if leader < 0 || !ok {
		return found
	}
	sent := t.request(ctx, "transfer", t.nodes[leader], func(ctx context.Context, n node.Node) error {
		return operator.Operate(ctx, n, capability.MoveLeader)
	})
	if sent.Problem != "" {
		return sent
	}
	return retry(ctx, callPatience, func() Step {
		s := sent
		now := t.findLeader(ctx)
		s.Understood = now.Understood + " leads"
		if now.Problem != "" || now.Understood == found.Understood {
			s.Problem = "expected another leader; check the request of transfer"
		}
		return s
	})
}

// unfinishedReplacement says why a member has not been replaced, if that is so.
func (t *Trial) unfinishedReplacement(ctx context.Context) (s Step, unfinished bool) {
	v, err := t.Test.Interactive.View()
	changer, ok := t.Test.Target.(target.MembershipChanger)
	if err != nil || !ok || len(v.Out) == 0 {
		return s, false
	}
	if slices.Contains(v.Nodes, v.Out[0]) {
		s = t.requestAnywhere(ctx, "remove", func(ctx context.Context, n node.Node) error {
			return changer.RemoveMember(ctx, n, node.Member{Name: v.Out[0]})
		})
		if s.Problem == "" {
			s.Understood = "acknowledged, but no member logged a removal"
			s.Problem = "check that remove names the member as your service expects, and that a refusal is not ok"
		}
	}
	if s.Problem == "" {
		s = Step{What: "replace " + v.Out[0], Understood: "the new member has not joined"}
		s.Problem = "check the node logs, the request add, and the arguments of a member whose .Joins is true"
	}
	return s, true
}
