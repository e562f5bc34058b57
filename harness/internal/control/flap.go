package control

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// Flap implements fault.Injection.Flap.
func (in *Injection) Flap(ctx context.Context, f node.Flap, links ...node.Link) error {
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
	go func() { stopped <- flap(flapping, f, table, links) }()
	_, err = in.cluster.monitor.await(ctx, &in.evidence, droppedBytes, links, before)
	return err
}

// flap cuts and restores links until ctx ends, and leaves them restored.
func flap(ctx context.Context, f node.Flap, table *linkTable, links []node.Link) (err error) {
	defer panics.AsError("the fleet", &err)
	r := rand.New(rand.NewPCG(f.Seed, 0))
	pause := func(mean time.Duration) bool {
		return wait.Sleep(ctx, time.Duration(min(r.ExpFloat64(), 4)*float64(mean))+time.Millisecond)
	}
	apply := func(change func(context.Context, node.Impairment, []node.Link) error) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), InjectTimeout)
		defer cancel()
		return change(ctx, node.Impairment{Drop: true}, links)
	}
	for {
		if err := apply(table.add); err != nil {
			return errors.Join(err, apply(table.remove))
		}
		more := pause(f.Cut)
		if err := apply(table.remove); err != nil || !more || !pause(f.Open) {
			return err
		}
	}
}
