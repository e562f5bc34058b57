package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

const (
	// seriesPatience limits each wait of a series: for a new leader, and for the cluster to be whole again.
	seriesPatience = 2 * time.Minute
	// seriesLoad is the least time for which clients call before each fault, and under the new leader.
	seriesLoad = time.Second
)

// seriesDriver drives a [Lane] that has a Series. It measures failovers, so each fault meets a cluster that has fully
// recovered from the previous one, and lasts until the leader is replaced.
type seriesDriver struct {
	stream *faultStream
	lane   Lane
}

func (d seriesDriver) run(ctx context.Context) {
	s := d.stream
	s.env.warmUp(ctx)
	for _, n := range d.lane.Series {
		fault, leader, err := d.choose(ctx, n)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			s.skip(d.lane.Name, Fault{Family: d.lane.Name}, err.Error())
			return
		}
		f := s.faults.open(d.lane.Name, *fault)
		// A cluster that does not replace its leader would make each further fault wait as long.
		replaced := s.inject(ctx, f, d.lane.Deeds).Unseen != nil || d.awaitSuccessor(ctx, leader)
		if s.heal(f) != nil || !replaced {
			return
		}
	}
}

// choose waits until the cluster is whole and has had one leader for a while. It returns the next fault.
func (d seriesDriver) choose(ctx context.Context, n Nemesis) (fault *Fault, leader string, err error) {
	env := d.stream.env
	ctx, cancel := context.WithTimeout(ctx, seriesPatience)
	defer cancel()
	err = retry(ctx, func(ctx context.Context) error {
		if err := errors.Join(env.cluster.ready(ctx), env.observer.allVote(env.cluster.Members())); err != nil {
			return err
		}
		before := env.events.snapshot()
		// The random part keeps the faults out of step with the members' timers.
		sleep(ctx, seriesLoad+time.Duration(d.stream.rand.Int64N(int64(seriesLoad))))
		env.events.await(ctx, before, Trigger{Event: WriteAcknowledged})
		view, elected := env.view(ctx), Trigger{Event: LeaderElected}
		fault = n.Next(d.stream.rand, view)
		if fault == nil || len(view.Leaders) != 1 || env.events.snapshot()[elected] != before[elected] {
			return errors.New("it has no steady leader that accepts writes")
		}
		leader = view.Leaders[0]
		return errors.Join(ctx.Err(), env.observer.allVote(env.cluster.Members()))
	})
	if err != nil {
		return nil, "", fmt.Errorf("the cluster did not settle in %s: %w", seriesPatience, err)
	}
	return fault, leader, nil
}

// awaitSuccessor waits until another node leads and has served for a while, and reports whether one did.
func (d seriesDriver) awaitSuccessor(ctx context.Context, leader string) bool {
	env := d.stream.env
	ctx, cancel := context.WithTimeout(ctx, seriesPatience)
	defer cancel()
	other := func(node string) bool { return node != leader }
	for !slices.ContainsFunc(env.cluster.view(env.observer.recent).Leaders, other) {
		if !sleep(ctx, retryInterval) {
			return false
		}
	}
	return env.events.await(ctx, env.events.snapshot(), Trigger{Event: WriteAcknowledged}) && sleep(ctx, seriesLoad)
}
