package harness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// Hands is an interactive fault stream: a person or a program asks for faults while the run is under way. They are
// injected, recorded, and finally healed like all others. The methods are safe for concurrent use.
type Hands struct {
	ready  chan struct{}
	acting sync.WaitGroup

	mu     sync.Mutex   // also guards the stream's random numbers
	stream *faultStream // nil before and after the load
	ctx    context.Context
}

// NewHands returns an interactive fault stream for one run.
func NewHands() *Hands { return &Hands{ready: make(chan struct{})} }

// Ready returns a channel that is closed once the cluster serves and faults can be injected.
func (h *Hands) Ready() <-chan struct{} { return h.ready }

// ErrIdleHands is returned by the methods of [Hands] before the cluster serves, and after the load has ended.
var ErrIdleHands = errors.New("the cluster does not serve yet, or is shutting down")

// use calls f with the stream, which does not end before f returns.
func (h *Hands) use(f func(ctx context.Context, s *faultStream) error) error {
	h.mu.Lock()
	s, ctx := h.stream, h.ctx
	if s == nil {
		h.mu.Unlock()
		return ErrIdleHands
	}
	h.acting.Add(1)
	h.mu.Unlock()
	defer h.acting.Done()
	defer s.env.guard.catch("an interactive command")
	return f(ctx, s)
}

// Inject lets the nemesis of l choose a fault now, and returns once that is in effect. If hold is not 0, the fault is
// healed after that time.
func (h *Hands) Inject(l Lane, hold time.Duration) (asked Asked, err error) {
	err = h.use(func(ctx context.Context, s *faultStream) error {
		if err := errors.Join(
			Fit(l.Name, l.Needs(), "this cluster", s.env.capabilities()),
			Fit(l.Name, l.Aiming, "this cluster", s.env.cluster.nodes.target.Can()),
		); err != nil {
			return err
		}
		fault := h.choose(l.Nemesis, s.rand, s.env.view(ctx))
		if fault == nil {
			return errors.New("no node matches the target selector at the moment")
		}
		f := s.faults.open(l.Name, *fault)
		asked = s.inject(ctx, f, l.Deeds)
		if hold > 0 {
			s.env.guard.spawn(&h.acting, "an interactive command", func() {
				if sleep(ctx, hold) {
					_, _ = h.Heal(f.ID) // it may have been healed before, and a failure ends the run
				}
			})
		}
		return nil
	})
	return asked, err
}

func (h *Hands) choose(n Nemesis, r *rand.Rand, v View) *Fault {
	h.mu.Lock()
	defer h.mu.Unlock()
	return n.Next(r, v)
}

// Heal heals the faults with the given IDs, or all faults if no ID is given, and returns those that it healed. A heal
// that fails ends the run.
func (h *Hands) Heal(ids ...int) (healed []Standing, err error) {
	err = h.use(func(ctx context.Context, s *faultStream) (unknown error) {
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
			healed = append(healed, f.Standing)
		}
		return unknown
	})
	return healed, err
}

// View returns the state of the cluster, with the active faults of this stream.
func (h *Hands) View() (v View, err error) {
	err = h.use(func(ctx context.Context, s *faultStream) error {
		v = s.env.view(ctx)
		v.Elapsed, v.Standing = time.Since(s.env.ledger.began), s.faults.standing()
		return nil
	})
	return v, err
}

// Addr returns the address of a node's port.
func (h *Hands) Addr(node, port string) (addr string, err error) {
	err = h.use(func(_ context.Context, s *faultStream) error {
		addr = s.env.cluster.Node(node).Addr(port)
		return nil
	})
	return addr, err
}

// End ends the load. The run then heals all faults and finishes as usual.
func (h *Hands) End() error {
	return h.use(func(_ context.Context, s *faultStream) error {
		s.env.endLoad()
		return nil
	})
}

// serve accepts commands until ctx ends, and waits for those that are under way.
func (h *Hands) serve(ctx context.Context, s *faultStream) {
	h.mu.Lock()
	h.stream, h.ctx = s, ctx
	h.mu.Unlock()
	close(h.ready)
	<-ctx.Done()
	h.mu.Lock()
	h.stream = nil
	h.mu.Unlock()
	h.acting.Wait()
}
