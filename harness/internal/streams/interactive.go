package streams

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/wait"
)

// InteractiveDriver drives a stream by commands. harness.Interactive describes its methods.
type InteractiveDriver struct {
	Ready  chan struct{} // closed once commands are accepted
	acting sync.WaitGroup

	mu     sync.Mutex   // also guards the stream's random numbers
	stream *faultStream // nil before and after the load
	ctx    context.Context
}

// NewInteractiveDriver returns an interactive fault stream for one run.
func NewInteractiveDriver() *InteractiveDriver { return &InteractiveDriver{Ready: make(chan struct{})} }

// ErrNotRunning is returned by the methods of harness.Interactive before the cluster serves, and after the load has
// ended.
var ErrNotRunning = errors.New("the cluster does not serve yet, or is shutting down")

// use calls f with the stream, which does not end before f returns.
func (d *InteractiveDriver) use(f func(ctx context.Context, s *faultStream) error) error {
	d.mu.Lock()
	s, ctx := d.stream, d.ctx
	if s == nil {
		d.mu.Unlock()
		return ErrNotRunning
	}
	d.acting.Add(1)
	d.mu.Unlock()
	defer d.acting.Done()
	defer s.env.Guard.Catch("an interactive command")
	return f(ctx, s)
}

// Inject implements harness.Interactive.Inject.
func (d *InteractiveDriver) Inject(l fault.Stream, hold time.Duration) (result Result, err error) {
	err = d.use(func(ctx context.Context, s *faultStream) error {
		if err := errors.Join(
			capability.Check(l.Name, l.Needs(), "this cluster", s.env.capabilities()),
			capability.Check(l.Name, l.Aiming, "this cluster", s.env.Cluster.Target.Can()),
		); err != nil {
			return err
		}
		fault := d.choose(l.Nemesis, s.rand, s.env.view(ctx))
		if fault == nil {
			return errors.New("no node matches the target selector at the moment")
		}
		f := s.faults.open(l.Name, *fault)
		result = s.inject(ctx, f, l.Deeds)
		if hold > 0 {
			s.env.Guard.Spawn(&d.acting, "an interactive command", func() {
				if wait.Sleep(ctx, hold) {
					_, _ = d.Heal(f.ID) // it may have been healed before, and a failure ends the run
				}
			})
		}
		return nil
	})
	return result, err
}

func (d *InteractiveDriver) choose(n fault.Nemesis, r *rand.Rand, v fault.View) *fault.Fault {
	d.mu.Lock()
	defer d.mu.Unlock()
	return n.Next(r, v)
}

// Heal implements harness.Interactive.Heal.
func (d *InteractiveDriver) Heal(ids ...int) (healed []fault.Active, err error) {
	err = d.use(func(ctx context.Context, s *faultStream) (unknown error) {
		ending := s.faults.claim(func(id int) bool { return len(ids) == 0 || slices.Contains(ids, id) })
		for _, id := range ids {
			if !slices.ContainsFunc(ending, func(f *activeFault) bool { return f.ID == id }) {
				unknown = errors.Join(unknown, fmt.Errorf("fault %d is not active", id))
			}
		}
		for _, f := range ending {
			s.holdAtLeast(ctx, f, minHold)
			if err := s.heal(f); err != nil {
				return err
			}
			healed = append(healed, f.Active)
		}
		return unknown
	})
	return healed, err
}

// View returns the state of the cluster, with the active faults of this stream.
func (d *InteractiveDriver) View() (v fault.View, err error) {
	err = d.use(func(ctx context.Context, s *faultStream) error {
		v = s.env.view(ctx)
		v.Elapsed, v.Active = time.Since(s.env.Ledger.Began), s.faults.active()
		return nil
	})
	return v, err
}

// End ends the load. The run then heals all faults and finishes as usual.
func (d *InteractiveDriver) End() error {
	return d.use(func(_ context.Context, s *faultStream) error {
		s.env.EndLoad()
		return nil
	})
}

// run accepts commands until ctx ends, and waits for those that are under way.
func (d *InteractiveDriver) run(ctx context.Context, s *faultStream) {
	d.mu.Lock()
	d.stream, d.ctx = s, ctx
	d.mu.Unlock()
	close(d.Ready)
	<-ctx.Done()
	d.mu.Lock()
	d.stream = nil
	d.mu.Unlock()
	d.acting.Wait()
}

// Node returns a node of the running cluster, for example to dial it.
func (d *InteractiveDriver) Node(name string) (n node.Node, err error) {
	err = d.use(func(_ context.Context, s *faultStream) error {
		n = s.env.Cluster.Node(name)
		return nil
	})
	return n, err
}
