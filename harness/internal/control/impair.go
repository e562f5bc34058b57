package control

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/node"
)

// Impair implements fault.Injection.Impair.
func (in *Injection) Impair(ctx context.Context, i node.Impairment, links ...node.Link) error {
	c := in.cluster
	if c.links.shaper == nil {
		return errNoShaper
	}
	needs := i.Needs()
	if slices.Contains(Endpoints(links), history.Clients) {
		needs = append(needs, capability.ClientCut)
	}
	if err := capability.Check("the fault", needs, "the fleet", in.Fleet().Can()); err != nil {
		return err
	}
	if i.Jitter > 0 && i.Delay == 0 {
		return errors.New("jitter needs a delay, because jitter alone cannot be confirmed")
	}
	if i.Delay > 0 {
		c.delays.mu.Lock()
		defer c.delays.mu.Unlock()
	}
	before, err := c.links.shaper.Traffic(ctx, links)
	if err != nil {
		return err
	}
	var baseline map[node.Link]time.Duration
	if i.Delay > 0 {
		if c.delays.timer == nil {
			return errors.New("not confirmed, because the fleet cannot measure latency")
		}
		if baseline, err = c.delays.baseline(ctx, links); err != nil {
			return err
		}
		if blocked := lists.Without(links, slices.Collect(maps.Keys(baseline))...); len(blocked) > 0 {
			in.evidence.note("not_measured", linkNames(blocked))
		}
	}

	var whenCut map[node.Link]node.Traffic // the counters when a cut was confirmed
	added := true
	in.OnHeal(func(ctx context.Context) error {
		if i.Delay > 0 {
			c.delays.mu.Lock()
			defer c.delays.mu.Unlock()
		}
		if !added { // removing it twice could undo the same impairment of another fault
			return c.links.retry(ctx, links)
		}
		return errors.Join(c.monitor.checkStillCut(ctx, whenCut), c.links.remove(ctx, i, links))
	})
	began := time.Now()
	if err := c.links.add(ctx, i, links); err != nil {
		return err
	}
	if i.ResetConnection > 0 {
		err := c.monitor.awaitConnection(ctx, &in.evidence, resetConnections, links, before)
		if errors.Is(err, ErrNoConnection) {
			added = false
			in.DidNot(resetConnections.key, 0)
			return errors.Join(err, c.links.remove(ctx, i, links))
		}
		return err
	}
	in.Saw("in_force_after_ms", milliseconds(time.Since(began)))
	for _, counter := range countersOf(i) {
		now, err := c.monitor.await(ctx, &in.evidence, counter, links, before)
		if err != nil {
			return err
		}
		if blocks(i) {
			whenCut = now
		}
	}
	if i.HoldConnection > 0 && !blocks(i) {
		if err := c.monitor.awaitConnection(ctx, &in.evidence, stalledPackets, links, before); err != nil {
			return err
		}
	}
	if i.Delay == 0 || blocks(i) {
		return nil
	}
	if err := c.delays.await(ctx, &in.evidence, i, baseline); !errors.Is(err, errNotObserved) {
		return err
	}

	// The machine may have stalled while the baseline was measured. Measure it again, and try once more.
	added = false
	if err := c.links.remove(ctx, i, links); err != nil {
		return err
	}
	if baseline, err = c.delays.baseline(ctx, links); err != nil {
		return err
	}
	added = true
	if err := c.links.add(ctx, i, links); err != nil {
		return err
	}
	return c.delays.await(ctx, &in.evidence, i, baseline)
}
