package streams

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// seriesPatience limits each wait of a series: for a new leader, and for the cluster to be whole again.
	seriesPatience = 2 * time.Minute
	// seriesLoad is the least time for which clients call before each fault, and under the new leader.
	seriesLoad = time.Second
	// A leader has outlasted a fault after outlastingTimeouts election timeouts, which is time for an election and a
	// split vote with randomized timeouts. The least wait allows for a busy machine.
	outlastingTimeouts = 5
	leastOutlasting    = 5 * time.Second
)

// seriesDriver drives a [fault.Stream] that has a Series. It measures failovers, so each fault meets a cluster that has
// fully recovered from the previous one, and lasts until the leader is replaced.
type seriesDriver struct {
	stream *faultStream
	spec   fault.Stream
}

func (d seriesDriver) run(ctx context.Context) {
	s := d.stream
	s.env.WarmUp(ctx)
	var slowest time.Duration // of the failovers so far
	skipOptional := !slices.Contains(s.env.capabilities(), d.spec.Optional.Need)
	for _, n := range d.spec.Series {
		chosen, leader, err := d.choose(ctx, n)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			s.skip(d.spec.Name, fault.Fault{Family: d.spec.Name}, err.Error())
			return
		}

		patience := seriesPatience
		optional := slices.Contains(d.spec.Deeds.Needs(*chosen), d.spec.Optional.Need)
		if optional && skipOptional {
			continue
		}
		if optional {
			patience = d.outlasting(slowest)
		}

		f := s.faults.open(d.spec.Name, *chosen)
		stuck := false
		if s.inject(ctx, f, d.spec.Deeds).Unconfirmed == nil {
			elapsed, replaced := d.awaitSuccessor(ctx, leader, patience)
			slowest = max(slowest, elapsed)
			// A cluster that does not replace a lost leader would make each further fault wait as long.
			stuck = !replaced && !optional
		} else if optional && (*fault.Injection)(f.injection).DidNothing() {
			skipOptional = true // such as a hung disk of a server that never syncs; the history has this attempt
		}
		if s.heal(f) != nil || stuck {
			return
		}
	}
}

// outlasting returns the time after which a leader counts as not replaced. Not every target states its election
// timeout, so the slowest failover so far counts too.
func (d seriesDriver) outlasting(slowest time.Duration) time.Duration {
	limit := max(leastOutlasting, 2*slowest)
	if timing := features.Timing(d.stream.env.Cluster.Target); timing != nil {
		limit = max(limit, outlastingTimeouts*timing.Election)
	}
	return min(limit, seriesPatience)
}

// choose waits until the cluster is whole and has had one leader for a while. It returns the next fault.
func (d seriesDriver) choose(ctx context.Context, n fault.Nemesis) (f *fault.Fault, leader string, err error) {
	env := d.stream.env
	ctx, cancel := context.WithTimeout(ctx, seriesPatience)
	defer cancel()
	err = wait.Retry(ctx, control.PollInterval, func(ctx context.Context) error {
		if err := errors.Join(env.Cluster.Ready(ctx), env.Observer.AllVote(env.Cluster.Members())); err != nil {
			return err
		}
		before := env.Events.Snapshot()
		// The random part keeps the faults out of step with the members' timers.
		wait.Sleep(ctx, seriesLoad+time.Duration(d.stream.rand.Int64N(int64(seriesLoad))))
		env.Events.Await(ctx, before, fault.Trigger{Event: fault.WriteAcknowledged})
		view, elected := env.view(ctx), fault.Trigger{Event: fault.LeaderElected}
		f = n.Next(d.stream.rand, view)
		if f == nil || len(view.Leaders) != 1 || env.Events.Snapshot()[elected] != before[elected] {
			return errors.New("it has no steady leader that accepts writes")
		}
		leader = view.Leaders[0]
		return errors.Join(ctx.Err(), env.Observer.AllVote(env.Cluster.Members()))
	})
	if err != nil {
		return nil, "", fmt.Errorf("the cluster did not settle in %s: %w", seriesPatience, err)
	}
	return f, leader, nil
}

// awaitSuccessor waits until another node leads and has served for a while, and reports whether one did. The duration
// is the wait for its election, or 0 if there was none.
func (d seriesDriver) awaitSuccessor(ctx context.Context, leader string, patience time.Duration) (time.Duration, bool) {
	env, began := d.stream.env, time.Now()
	ctx, cancel := context.WithTimeout(ctx, seriesPatience)
	defer cancel()
	other := func(node string) bool { return node != leader }
	for !slices.ContainsFunc(env.Observer.View(env.Cluster).Leaders, other) {
		if !wait.Sleep(ctx, RetryInterval) || time.Since(began) > patience {
			return 0, false
		}
	}

	elapsed := time.Since(began)
	served := env.Events.Await(ctx, env.Events.Snapshot(), fault.Trigger{Event: fault.WriteAcknowledged})
	return elapsed, served && wait.Sleep(ctx, seriesLoad)
}
