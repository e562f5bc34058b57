package control

import (
	"context"
	"errors"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/features"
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

// mayNeedVote reports whether the others may lack a quorum without the replaced node. They may not all be voters.
func (r *reconfigurer) mayNeedVote() bool {
	return r.relays() && !features.MajorityServes(r.nodes.Target)
}

func (r *reconfigurer) anyNode(match func(nodeState) bool) bool {
	return len(r.nodes.where(r.nodes.names, match)) > 0
}

func (r *reconfigurer) logsMembers() bool {
	return r.anyNode(func(n nodeState) bool { return n.logsMembers })
}

func (r *reconfigurer) removedBefore() bool {
	return r.anyNode(func(n nodeState) bool { return n.incarnation > 0 })
}

// removalLogged reports whether a member has logged a removal. A process that replays its log shows each old one again,
// and then the addition after it. If there are old ones, the process must therefore have had time to log an addition.
func (r *reconfigurer) removalLogged() bool {
	relay, ok := r.nodes.Target.(target.RequestRelay)
	mayBeOld := ok && relay.ReplaysChanges() && r.removedBefore()
	return r.anyNode(func(n nodeState) bool {
		lasted := !n.heldDown() && !n.exited && time.Since(n.loggedRemoval) >= logDelay
		return !n.loggedRemoval.IsZero() && (lasted || !mayBeOld)
	})
}

// awaitLoggedRemoval returns errRemovalUnseen if the members log their changes, but no removal.
func (r *reconfigurer) awaitLoggedRemoval(ctx context.Context) error {
	if !r.logsMembers() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*logDelay) // for the line to arrive, and to last
	defer cancel()
	for !r.removalLogged() {
		if !wait.Sleep(ctx, logDelay/50) {
			return errRemovalUnseen
		}
	}
	return nil
}

// keepUnlessRemoved gives up a replacement if even the healed cluster only acknowledges the removal, or refuses to
// remove what may be its only voter. The node keeps its disk and its identity. It is added all the same, in case an
// earlier request removed it unnoticed.
func (r *reconfigurer) keepUnlessRemoved(ctx context.Context, s *supervisor) error {
	if !r.relays() || s.state.get().phase != phaseLeaving {
		return nil
	}
	changer := r.nodes.Target.(target.MembershipChanger)
	asking, cancel := context.WithTimeout(ctx, rejoinTimeout)
	defer cancel()
	err := r.resumeRemoval(asking, changer, s)
	mayBeOnlyVoter := r.mayNeedVote() && !r.removedBefore() // each replacement adds a voter
	if !errors.Is(err, errRemovalUnseen) && (!mayBeOnlyVoter || !errors.As(err, &notAgreed{})) {
		return nil
	}

	s.state.update(func(n *nodeState) {
		n.phase = phaseMember
		n.rejoinErr = nil
	})
	s.state.expectExit(!s.running())
	if !s.running() {
		if err := s.restart(ctx, startNode); err != nil {
			return err
		}
	}
	self := r.member(s.name)
	adding, stop := context.WithTimeout(ctx, rejoinTimeout)
	defer stop()
	// A service may refuse to add a member that it has. If it lacks the member, the checks of recovery say so.
	_ = r.askOthers(adding, s.name, orItself(s, func(ctx context.Context, n node.Node) error {
		return changer.AddMember(ctx, n, self)
	}))
	return nil
}
