package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// askTimeout limits a membership request to one member, and removeTimeout the whole removal.
	askTimeout    = 2 * time.Second
	removeTimeout = 5 * time.Second
	// rejoinTimeout limits how long a heal waits for a node to rejoin. The others may be unable to agree while some of
	// them are down; the node then rejoins after the last heal.
	rejoinTimeout = 12 * time.Second
)

// reconfigurer replaces members and changes their versions.
type reconfigurer struct {
	nodes *nodeSet
	// mu is held from checking that a node may be replaced or change its version until it has been taken out, so that
	// two faults together cannot remove the majority, or the last member of the launched version.
	mu sync.Mutex
}

// mayReplace returns an error if the node must stay. The caller holds mu.
func (r *reconfigurer) mayReplace(name string) error {
	others, total := len(lists.Without(r.nodes.members.get(), name)), len(r.nodes.names)
	switch out := r.nodes.Replaced(); {
	case len(out) > 0 && !slices.Contains(out, name):
		return fmt.Errorf("%v is being replaced, and only one node is replaced at a time", out)
	case others < total/2+1:
		return fmt.Errorf("without %s there would be %d members, which is not a majority of %d nodes", name, others, total)
	case len(lists.Without(r.nodes.OfLaunchedVersion(), name)) == 0:
		return fmt.Errorf("without %s no member would run the version that was launched", name)
	}
	return nil
}

// member returns a node as the other members know it.
func (r *reconfigurer) member(name string) node.Member {
	for _, m := range r.nodes.Placement(name).Members {
		if m.Name == name {
			return m
		}
	}
	return node.Member{Name: name}
}

// notAgreed is the error of a membership change that the members did not agree to in time.
type notAgreed struct{ error }

func (n notAgreed) Unwrap() error { return n.error }

// askOthers asks the other members in turn until one agrees. If ctx ends first, the error is a [notAgreed].
func (r *reconfigurer) askOthers(ctx context.Context, name string, ask nodeAction) (err error) {
	for {
		for _, other := range lists.Without(r.nodes.Up(), name) {
			asking, cancel := context.WithTimeout(ctx, askTimeout)
			err = ask(asking, r.nodes.Node(other))
			cancel()
			if err == nil {
				return nil
			}
		}
		if !wait.Sleep(ctx, PollInterval) {
			return notAgreed{errors.Join(err, ctx.Err())}
		}
	}
}

// orItself extends a request about a node to that node, if it runs. It may be leader, and only the leader may agree.
func orItself(s *supervisor, ask nodeAction) nodeAction {
	return func(ctx context.Context, other node.Node) error {
		err := ask(ctx, other)
		if err != nil && s.running() {
			return ask(ctx, s.node)
		}
		return err
	}
}

// remove asks the members to remove a node, and records it if they agree and their logs do not contradict that.
func (r *reconfigurer) remove(ctx context.Context, target target.MembershipChanger, s *supervisor) error {
	self := r.member(s.name)
	var unseen error
	err := r.askOthers(ctx, s.name, orItself(s, func(ctx context.Context, n node.Node) error {
		if err := target.RemoveMember(ctx, n, self); err != nil {
			return err
		}
		unseen = r.awaitLoggedRemoval(ctx)
		return unseen
	}))
	if err != nil && unseen != nil {
		return notAgreed{unseen}
	}
	if err != nil {
		return err
	}
	s.state.update(func(n *nodeState) {
		n.phase, n.incarnation = phaseRemoved, n.incarnation+1
		if n.alias != "" {
			n.alias, n.removedAliases = "", append(slices.Clip(n.removedAliases), n.alias)
		}
	})
	return r.nodes.members.update(func(members []string) []string { return lists.Without(members, s.name) })
}

// resumeRemoval asks for the removal again. The node runs meanwhile if the others may need its vote.
func (r *reconfigurer) resumeRemoval(ctx context.Context, target target.MembershipChanger, s *supervisor) error {
	if r.mayNeedVote() && !s.running() {
		if err := s.restart(ctx, startNode); err != nil {
			return err
		}
	}
	return r.remove(ctx, target, s)
}

// rejoin takes a replaced node through the remaining steps to being a member. The caller holds the supervisor's lock.
func (r *reconfigurer) rejoin(ctx context.Context, s *supervisor) error {
	target := r.nodes.Target.(target.MembershipChanger)
	if s.state.get().phase == phaseLeaving {
		if err := r.resumeRemoval(ctx, target, s); err != nil {
			return fmt.Errorf("%s cannot be removed: %w", s.name, err)
		}
	}
	if s.state.get().phase == phaseRemoved {
		if err := wipe(ctx, s); err != nil {
			return err
		}
	}
	if s.state.get().phase != phaseJoining {
		if err := r.add(ctx, target, s); err != nil {
			return err
		}
	}
	if err := r.promote(ctx, target, s); err != nil {
		return err
	}
	s.state.expectExit(false)
	s.state.update(func(n *nodeState) { n.phase, n.rejoinErr = phaseMember, nil })
	err := r.nodes.members.update(func(members []string) []string { return append(slices.Clip(members), s.name) })
	if err != nil {
		return err
	}
	return s.reapply(ctx)
}

// add adds a wiped node to the cluster and starts it. A single voter cannot commit that without the new one, so the
// node may have to start before the answer. It may then vote, and is not wiped again.
func (r *reconfigurer) add(ctx context.Context, target target.MembershipChanger, s *supervisor) error {
	self := r.member(s.name)
	add := orItself(s, func(ctx context.Context, n node.Node) error { return target.AddMember(ctx, n, self) })
	began := time.Now()
	err := r.askOthers(ctx, s.name, func(ctx context.Context, n node.Node) error {
		if r.mayNeedVote() && time.Since(began) > removeTimeout {
			s.state.update(func(n *nodeState) { n.phase = phaseAdding })
			if err := r.ensureJoining(ctx, s); err != nil {
				return err
			}
		}
		return add(ctx, n)
	})
	if err != nil {
		return fmt.Errorf("%s cannot be added: %w", s.name, err)
	}
	s.state.update(func(n *nodeState) { n.phase = phaseJoining })
	return r.ensureJoining(ctx, s)
}

// wipe empties the disk of a node, after killing it in case it runs.
func wipe(ctx context.Context, s *supervisor) error {
	disk, ok := s.node.(node.Wiper)
	if !ok {
		return fmt.Errorf("the disk of %s cannot be wiped: %w", s.name, capability.ErrUnsupported)
	}
	if err := s.node.Kill(ctx); err != nil {
		return err
	}
	_, err := disk.Wipe(ctx)
	return err
}

// promote makes an added node a voter.
func (r *reconfigurer) promote(ctx context.Context, target target.MembershipChanger, s *supervisor) error {
	self := r.member(s.name)
	var startErr error
	err := r.askOthers(ctx, s.name, func(ctx context.Context, n node.Node) error {
		if startErr = r.ensureJoining(ctx, s); startErr != nil {
			return startErr
		}
		err := target.PromoteMember(ctx, n, self)
		if err != nil && target.PromoteMember(ctx, s.node, self) == nil { // it may be leader, and only the leader knows
			return nil
		}
		return err
	})
	switch {
	case startErr != nil:
		return fmt.Errorf("%s was added, but cannot be started: %w", s.name, startErr)
	case err != nil:
		return fmt.Errorf("%s was added, but is not a voter yet: %w", s.name, err)
	}
	return nil
}

// ensureJoining starts a joining node unless it runs. Its process may exit, because a member that has not heard of it
// yet can turn it away.
func (r *reconfigurer) ensureJoining(ctx context.Context, s *supervisor) error {
	if s.running() {
		return nil
	}
	// A member that has not heard of the removal either can give it the ID of its predecessor, which it stores. It has
	// then never taken part under its own, so it may start over.
	if now := s.state.get(); slices.Contains(now.removedAliases, now.alias) {
		fmt.Fprintf(s.output, "sunder: %s took the ID of its predecessor, so its disk is wiped again\n", s.name)
		if err := wipe(ctx, s); err != nil {
			return err
		}
	}
	if _, ok := s.node.(node.Relauncher); !ok {
		return fmt.Errorf("%s cannot be restarted as a joining member: %w", s.name, capability.ErrUnsupported)
	}
	place, members := r.nodes.Placement(s.name), r.nodes.members.get()
	place.Joins = true
	place.Members = lists.Filter(place.Members, func(m node.Member) bool {
		return m.Name == s.name || slices.Contains(members, m.Name)
	})
	first := r.nodes.Target.Spec(place)
	place.Restarts = true
	return s.start(ctx, startAs(first, r.nodes.Target.Spec(place)))
}

// setVersion makes a node run another version: at once if it is up, and otherwise from its next start on. The caller
// holds the supervisor's lock.
func (r *reconfigurer) setVersion(ctx context.Context, s *supervisor, version string) error {
	before := s.state.update(func(n *nodeState) { n.version = version })
	if before.replaced() {
		return nil // it gets a new specification when it joins
	}
	relauncher, ok := s.node.(node.Relauncher)
	if !ok {
		return fmt.Errorf("%s cannot be restarted with another version: %w", s.name, capability.ErrUnsupported)
	}
	relauncher.LaunchAs(r.nodes.Target.Spec(r.nodes.Placement(s.name)))
	if before.killed() || before.exited {
		return nil
	}
	s.state.expectExit(true)
	if err := s.node.Kill(ctx); err != nil {
		return err
	}
	return s.restart(ctx, startNode)
}
