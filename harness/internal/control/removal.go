package control

import (
	"context"
	"errors"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// The members of a [target.RequestRelay] may acknowledge a removal that removes nobody. The node would then still be a
// voter, whose disk must not be erased. If the members log their changes, a removal therefore needs a line in a log.

var errRemovalUnseen = errors.New("the removal was acknowledged, but no member logged it")

// logDelay is how long a line may take to arrive after the answer to a request.
const logDelay = 500 * time.Millisecond

func (r *reconfigurer) relays() bool {
	_, ok := r.nodes.Target.(target.RequestRelay)
	return ok
}

func (r *reconfigurer) removalLogged() bool {
	return len(r.nodes.where(r.nodes.names, func(n nodeState) bool { return n.loggedRemoval })) > 0
}

// awaitLoggedRemoval returns errRemovalUnseen if the members log their changes, but no removal.
func (r *reconfigurer) awaitLoggedRemoval(ctx context.Context) error {
	if len(r.nodes.where(r.nodes.names, func(n nodeState) bool { return n.logsMembers })) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, logDelay)
	defer cancel()
	for !r.removalLogged() {
		if !wait.Sleep(ctx, logDelay/50) {
			return errRemovalUnseen
		}
	}
	return nil
}

// keepUnlessRemoved gives up a replacement if even the healed cluster only acknowledges the removal. The node keeps its
// disk and its identity. It is added all the same, in case a member crashed before it could log the removal.
func (r *reconfigurer) keepUnlessRemoved(ctx context.Context, s *supervisor) error {
	if !r.relays() || s.state.get().phase != phaseLeaving {
		return nil
	}
	changer := r.nodes.Target.(target.MembershipChanger)
	asking, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()
	if !errors.Is(r.remove(asking, changer, s), errRemovalUnseen) {
		return nil
	}

	s.state.update(func(n *nodeState) {
		n.phase = phaseMember
		n.rejoinErr = nil
	})
	s.state.expectExit(!s.running())
	if !s.running() {
		if err := s.restart(ctx, StartNode); err != nil {
			return err
		}
	}
	self := r.member(s.name)
	adding, stop := context.WithTimeout(ctx, removeTimeout)
	defer stop()
	// A service may refuse to add a member that it has. If it lacks the member, the checks of recovery say so.
	_ = r.askOthers(adding, s.name, orItself(s, func(ctx context.Context, n node.Node) error {
		return changer.AddMember(ctx, n, self)
	}))
	return nil
}
