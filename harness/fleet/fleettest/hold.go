package fleettest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/node"
)

func held(t node.Traffic) uint64    { return t.Held }
func stalled(t node.Traffic) uint64 { return t.Stalled }

// hold holds the links of one node. They must pass nothing and lose nothing, and the heal must restore them.
func hold(ctx context.Context, u *underTest) error {
	if !u.can(capability.LinkHold) {
		return nil
	}
	s, ok := u.fleet.(node.Shaper)
	if !ok {
		return errors.New("the fleet declares link.hold, but does not implement Shaper")
	}
	if err := shape(ctx, s, node.Impairment{Hold: true}, around()); err != nil {
		return err
	}
	before, err := s.Traffic(ctx, around())
	if err != nil {
		return err
	}
	err = errors.Join(
		u.grows(ctx, s, "held links hold something", around(), held),
		u.grows(ctx, s, "something passes the links that are not held", node.Link{From: "n1", To: "n2"}.Both(), passed),
	)
	if err != nil {
		return err
	}
	after, err := s.Traffic(ctx, around())
	if err != nil {
		return err
	}
	for _, l := range around() {
		if passed, lost := after[l].Passed-before[l].Passed, after[l].Dropped-before[l].Dropped; passed+lost > 0 {
			return fmt.Errorf("%v is held, but passed %d bytes and dropped %d", l, passed, lost)
		}
	}
	return u.release(ctx, s, held)
}

// holdConnection holds a connection on the links of one node. Some link must have one, and all must pass other traffic.
func holdConnection(ctx context.Context, u *underTest) error {
	if !u.can(capability.LinkHoldConnection) {
		return nil
	}
	s, ok := u.fleet.(node.Shaper)
	if !ok {
		return errors.New("the fleet declares link.hold-connection, but does not implement Shaper")
	}
	if err := shape(ctx, s, node.Impairment{HoldConnection: 1}, around()); err != nil {
		return err
	}
	err := harnesstest.Eventually(ctx, patience, "a connection is held", func() bool {
		now, err := s.Traffic(ctx, around())
		return err == nil && slices.ContainsFunc(around(), func(l node.Link) bool { return stalled(now[l]) > 0 })
	})
	if err != nil {
		return err
	}
	if err := u.grows(ctx, s, "other traffic passes", around(), passed); err != nil {
		return err
	}
	return u.release(ctx, s, stalled)
}

// reset resets a connection on the links of one node. The cluster must serve again afterwards.
func reset(ctx context.Context, u *underTest) error {
	if !u.can(capability.LinkReset) {
		return nil
	}
	s, ok := u.fleet.(node.Shaper)
	if !ok {
		return errors.New("the fleet declares link.reset, but does not implement Shaper")
	}
	if err := shape(ctx, s, node.Impairment{ResetConnection: 1}, around()); err != nil {
		return err
	}
	err := harnesstest.Eventually(ctx, patience, "a connection is reset", func() bool {
		now, err := s.Traffic(ctx, around())
		return err == nil && slices.ContainsFunc(around(), func(l node.Link) bool { return now[l].Resets > 0 })
	})
	if err != nil {
		return err
	}
	if err := shape(ctx, s, node.Impairment{}, around()); err != nil {
		return err
	}
	return u.serves(ctx)
}

// release heals the links of n3, and checks that a counter of held traffic stops and that the cluster serves.
func (u *underTest) release(ctx context.Context, s node.Shaper, of func(node.Traffic) uint64) error {
	if err := shape(ctx, s, node.Impairment{}, around()); err != nil {
		return err
	}
	err := harnesstest.Eventually(ctx, patience, "nothing is held any more", func() bool { return u.quiet(ctx, s, of) })
	if err != nil {
		return err
	}
	return u.serves(ctx)
}
