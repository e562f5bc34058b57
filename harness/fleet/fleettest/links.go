package fleettest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// around returns the links of n3, both ways.
func around() []node.Link {
	return slices.Concat(node.Link{From: "n3", To: "n1"}.Both(), node.Link{From: "n3", To: "n2"}.Both())
}

// shape sets the impairment of links.
func shape(ctx context.Context, s node.Shaper, i node.Impairment, links []node.Link) error {
	states := make(map[node.Link]node.Impairment)
	for _, l := range links {
		states[l] = i
	}
	return s.Shape(ctx, states)
}

// grows waits until a counter has risen on each of the links.
func (u *underTest) grows(
	ctx context.Context, s node.Shaper, what string, links []node.Link, of func(node.Traffic) uint64,
) error {
	before, err := s.Traffic(ctx, links)
	if err != nil {
		return err
	}
	return harnesstest.Eventually(ctx, patience, what, func() bool {
		if p, ok := u.fleet.(node.Prober); ok {
			_ = p.Probe(ctx, links) // a failed probe shows in the counters
		}
		now, err := s.Traffic(ctx, links)
		return err == nil && !slices.ContainsFunc(links, func(l node.Link) bool { return of(now[l]) <= of(before[l]) })
	})
}

func passed(t node.Traffic) uint64  { return t.Passed }
func dropped(t node.Traffic) uint64 { return t.Dropped }

// cut isolates one node. Its links must drop everything, the others must be unaffected, and the heal must restore them.
func cut(ctx context.Context, u *underTest) error { return u.cut(ctx, node.Impairment{Drop: true}) }

// refuse does the same with links that refuse connections. Their resets must not count as passed.
func refuse(ctx context.Context, u *underTest) error {
	return u.cut(ctx, node.Impairment{Drop: true, Refuse: true})
}

func (u *underTest) cut(ctx context.Context, how node.Impairment) error {
	if len(capability.Missing(how.Needs(), u.fleet.Can())) > 0 {
		return nil
	}
	s, ok := u.fleet.(node.Shaper)
	if !ok {
		return errors.New("the fleet declares link.cut, but does not implement Shaper")
	}
	others := node.Link{From: "n1", To: "n2"}.Both()
	if err := shape(ctx, s, how, around()); err != nil {
		return err
	}
	before, err := s.Traffic(ctx, around())
	if err != nil {
		return err
	}
	if err := u.grows(ctx, s, "cut links lose something", around(), dropped); err != nil {
		return err
	}
	if err := u.grows(ctx, s, "something passes the links that are not cut", others, passed); err != nil {
		return err
	}
	after, err := s.Traffic(ctx, around())
	if err != nil {
		return err
	}
	for _, l := range around() {
		if after[l].Passed != before[l].Passed {
			return fmt.Errorf("%d bytes have passed %v, which is cut", after[l].Passed-before[l].Passed, l)
		}
	}
	if err := shape(ctx, s, node.Impairment{}, around()); err != nil {
		return err
	}
	if err := u.grows(ctx, s, "something passes the links that are healed", around(), passed); err != nil {
		return err
	}
	return u.serves(ctx)
}

// clients cuts clients off from a node that the other nodes still reach, and heals that.
func clients(ctx context.Context, u *underTest) error {
	if !u.can(capability.ClientCut) {
		return nil
	}
	s := u.fleet.(node.Shaper)
	for _, way := range []node.Link{{From: history.Clients, To: "n2"}, {From: "n2", To: history.Clients}} {
		lost := []node.Link{way}
		if err := shape(ctx, s, node.Impairment{Drop: true}, lost); err != nil {
			return err
		}
		if u.answers(ctx, u.cluster.Node("n2")) {
			return fmt.Errorf("a node answers although %v is cut", way)
		}
		otherAnswers := func() bool { return u.answers(ctx, u.cluster.Node("n1")) }
		err := errors.Join(
			harnesstest.Eventually(ctx, patience, fmt.Sprintf("another node answers while %v is cut", way), otherAnswers),
			u.grows(ctx, s, "traffic between clients and the node is dropped", lost, dropped),
			u.grows(ctx, s, "nodes reach each other", node.Link{From: "n1", To: "n2"}.Both(), passed),
			shape(ctx, s, node.Impairment{}, lost),
			u.serves(ctx),
		)
		if err != nil {
			return err
		}
	}
	return nil
}

// loss checks that lossy links drop some traffic and pass some.
func loss(ctx context.Context, u *underTest) error {
	if !u.can(capability.LinkLoss) {
		return nil
	}
	s := u.fleet.(node.Shaper)
	if err := shape(ctx, s, node.Impairment{Loss: 0.5}, around()); err != nil {
		return err
	}
	err := errors.Join(
		u.grows(ctx, s, "lossy links lose something", around(), dropped),
		u.grows(ctx, s, "something passes lossy links", around(), passed),
		shape(ctx, s, node.Impairment{}, around()),
	)
	return errors.Join(err, u.serves(ctx))
}

// delay checks that links have the requested latency, and lose it when they are healed.
func delay(ctx context.Context, u *underTest) error {
	if !u.can(capability.LinkDelay) {
		return nil
	}
	const by, most = 40 * time.Millisecond, 2 * time.Second
	s := u.fleet.(node.Shaper)
	timer, ok := u.fleet.(node.LatencyMeter)
	if !ok {
		return errors.New("the fleet declares link.delay, but does not implement Timer")
	}
	within := func(low, high time.Duration) error {
		return harnesstest.Eventually(ctx, patience, fmt.Sprintf("links take from %v to %v", low, high), func() bool {
			durations, err := timer.Delays(ctx, around())
			return err == nil && len(durations) == len(around()) && !slices.ContainsFunc(around(), func(l node.Link) bool {
				return durations[l] < low || durations[l] > high
			})
		})
	}
	if err := within(0, by-1); err != nil {
		return err
	}
	if err := shape(ctx, s, node.Impairment{Delay: by}, around()); err != nil {
		return err
	}
	durations, err := timer.Delays(ctx, around())
	if err != nil {
		return err
	}
	for _, l := range around() {
		if durations[l] < by || durations[l] > most {
			return fmt.Errorf("%v should take %v, but took %v", l, by, durations[l])
		}
	}
	if err := shape(ctx, s, node.Impairment{}, around()); err != nil {
		return err
	}
	return within(0, by-1)
}

// packets checks rate limits, reordering, duplication and corruption: each is counted, traffic still passes, and the
// counter stops after the heal.
func packets(ctx context.Context, u *underTest) error {
	s, ok := u.fleet.(node.Shaper)
	if !ok {
		return nil
	}
	for _, p := range []struct {
		can  capability.Name
		with node.Impairment
		of   func(node.Traffic) uint64
	}{
		{capability.LinkRate, node.Impairment{Rate: 2000}, func(t node.Traffic) uint64 { return t.Queued }},
		{capability.LinkReorder, node.Impairment{Reorder: 0.5}, func(t node.Traffic) uint64 { return t.Overtaken }},
		{capability.LinkDuplicate, node.Impairment{Duplicate: 0.5}, func(t node.Traffic) uint64 { return t.Duplicated }},
		{capability.LinkCorrupt, node.Impairment{Corrupt: 0.5}, func(t node.Traffic) uint64 { return t.Corrupted }},
	} {
		if !u.can(p.can) {
			continue
		}
		err := errors.Join(
			shape(ctx, s, p.with, around()),
			u.grows(ctx, s, fmt.Sprintf("%s is counted", p.can), around(), p.of),
			u.grows(ctx, s, "something passes", around(), passed),
			shape(ctx, s, node.Impairment{}, around()),
		)
		if err != nil {
			return err
		}
		err = harnesstest.Eventually(ctx, patience, fmt.Sprintf("%s is no longer counted", p.can), func() bool {
			return u.quiet(ctx, s, p.of) // packets may be in flight during the heal
		})
		if err != nil {
			return err
		}
	}
	return u.serves(ctx)
}

// quiet reports whether a counter stays unchanged while many packets pass the links of n3.
func (u *underTest) quiet(ctx context.Context, s node.Shaper, of func(node.Traffic) uint64) bool {
	before, err := s.Traffic(ctx, around())
	if err != nil {
		return false
	}
	for range 20 {
		if u.grows(ctx, s, "something passes afterwards", around(), passed) != nil {
			return false
		}
	}
	after, err := s.Traffic(ctx, around())
	return err == nil && !slices.ContainsFunc(around(), func(l node.Link) bool { return of(after[l]) > of(before[l]) })
}
