package harnesstest

import (
	"context"
	"errors"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// Leaderless wraps a fake cluster as a target that reports no leader.
type Leaderless struct{ Fake *Fake }

// Ports implements [target.Target].
func (l Leaderless) Ports() []string { return l.Fake.Ports() }

// Spec implements [target.Target].
func (l Leaderless) Spec(p node.Placement) node.Spec { return l.Fake.Spec(p) }

// Can implements [target.Target].
func (l Leaderless) Can() []capability.Name { return []capability.Name{capability.KV, capability.CAS} }

// Ready implements [target.Target].
func (l Leaderless) Ready(ctx context.Context, n node.Node) error {
	if err := n.(*fakeNode).wait(ctx); err != nil {
		return err
	}
	l.Fake.mu.Lock()
	defer l.Fake.mu.Unlock()
	if !l.Fake.serves(n.Name()) {
		return errors.New("it reaches no majority")
	}
	return nil
}

// Dial implements [target.Target].
func (l Leaderless) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	return l.Fake.Dial(ctx, n)
}
