package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// injectTimeout limits the injection of one fault, and each change of flapping links.
const injectTimeout = 10 * time.Second

// Flap has the mean durations for which flapping links are cut and open. Each duration is chosen at random from Seed.
type Flap struct {
	Cut, Open time.Duration
	Seed      uint64
}

// Flap repeatedly cuts and restores links, all together, until the fault is healed. It returns once every link that
// has a sender has dropped some traffic.
func (in *Injection) Flap(ctx context.Context, f Flap, links ...Link) error {
	table := in.cluster.links
	if table.shaper == nil {
		return errNoShaper
	}
	before, err := table.shaper.Traffic(ctx, links)
	if err != nil {
		return err
	}
	flapping, stop := context.WithCancel(context.WithoutCancel(ctx)) // only the heal ends it
	stopped := make(chan error, 1)
	in.OnHeal(func(ctx context.Context) error {
		stop()
		select {
		case err := <-stopped:
			return err
		case <-ctx.Done():
			return fmt.Errorf("restore flapping links: %w", ctx.Err())
		}
	})
	go func() { stopped <- f.loop(flapping, table, links) }()
	_, err = in.cluster.monitor.await(ctx, &in.evidence, droppedBytes, links, before)
	return err
}

// loop cuts and restores links until ctx ends, and leaves them restored.
func (f Flap) loop(ctx context.Context, table *linkTable, links []Link) (err error) {
	defer panicAsError("the fleet", &err)
	r := rand.New(rand.NewPCG(f.Seed, 0))
	wait := func(mean time.Duration) bool {
		return sleep(ctx, time.Duration(min(r.ExpFloat64(), 4)*float64(mean))+time.Millisecond)
	}
	apply := func(change func(context.Context, Impairment, []Link) error) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), injectTimeout)
		defer cancel()
		return change(ctx, Impairment{Drop: true}, links)
	}
	for {
		if err := apply(table.add); err != nil {
			return errors.Join(err, apply(table.remove))
		}
		more := wait(f.Cut)
		if err := apply(table.remove); err != nil || !more || !wait(f.Open) {
			return err
		}
	}
}
