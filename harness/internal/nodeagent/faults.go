package nodeagent

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/rpc"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// This file forwards the faults of a node. Each method of [Node] is followed by the one of [Service] that serves it.

// callTimeout limits the calls of methods that have no context.
const callTimeout = 30 * time.Second

func callNode[Result, Argument any](n *Node, method string, argument Argument) (Result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return Call[Result](ctx, n.agent(), method, argument)
}

// outlast returns a context that ends [callTimeout] after ctx.
func outlast(ctx context.Context) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(callTimeout, cancel) })
	return longer, func() {
		stop()
		cancel()
	}
}

// setLasting sets or ends a fault that outlives the node's process, and remembers it for the node's next agent.
func (n *Node) setLasting(method string, apply func(context.Context, *Conn) error) error {
	n.moving.Lock()
	defer n.moving.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if err := apply(ctx, n.agent()); err != nil {
		return err
	}
	n.lasting[method] = apply
	return nil
}

// A Seed stands for a source of random numbers. 0 stands for nil.
type Seed uint64

func seedOf(r *rand.Rand) Seed {
	if r == nil {
		return 0
	}
	return Seed(r.Uint64() | 1)
}

func (s Seed) rand() *rand.Rand {
	if s == 0 {
		return nil
	}
	return rand.New(rand.NewPCG(uint64(s), 0))
}

// Wipe implements [node.Wiper].
func (n *Node) Wipe(ctx context.Context) (int64, error) { return ask[int64](ctx, n, "Node.Wipe") }

func (s *Service) Wipe(id ContextID, bytes *int64) error {
	return s.within(id, func(n *nodehost.Node, ctx context.Context) (err error) {
		*bytes, err = n.Wipe(ctx)
		return err
	})
}

// DamageRequest is the argument of [Service.Damage].
type DamageRequest struct {
	How  node.Damage
	Seed Seed
}

// Damage implements [node.Corruptible].
func (n *Node) Damage(how node.Damage, r *rand.Rand) (what string, err error) {
	return callNode[string](n, "Node.Damage", DamageRequest{how, seedOf(r)})
}

func (s *Service) Damage(r DamageRequest, what *string) error {
	return s.with(func(n *nodehost.Node) (err error) {
		*what, err = n.Damage(r.How, r.Seed.rand())
		return err
	})
}

// Restore implements [node.Corruptible].
func (n *Node) Restore() error {
	_, err := callNode[None](n, "Node.Restore", None{})
	return err
}

func (s *Service) Restore(None, *None) error { return s.with((*nodehost.Node).Restore) }

// Accept implements [node.Corruptible].
func (n *Node) Accept() error {
	_, err := callNode[None](n, "Node.Accept", None{})
	return err
}

func (s *Service) Accept(None, *None) error { return s.with((*nodehost.Node).Accept) }

// LoseUnsynced implements [node.FaultyDisk].
func (n *Node) LoseUnsynced(torn *rand.Rand) (node.DiskLoss, error) {
	return callNode[node.DiskLoss](n, "Node.LoseUnsynced", seedOf(torn))
}

func (s *Service) LoseUnsynced(torn Seed, lost *node.DiskLoss) error {
	return s.with(func(n *nodehost.Node) (err error) {
		*lost, err = n.LoseUnsynced(torn.rand())
		return err
	})
}

// LoseNames implements [node.FaultyDisk].
func (n *Node) LoseNames() (int, error) { return callNode[int](n, "Node.LoseNames", None{}) }

func (s *Service) LoseNames(_ None, lost *int) error {
	return s.with(func(n *nodehost.Node) (err error) {
		*lost, err = n.LoseNames()
		return err
	})
}

// LoseMetadata calls [nodehost.Node.LoseMetadata].
func (n *Node) LoseMetadata(seed uint64, keep []string) ([]string, error) {
	paths, err := callNode[[]string](n, "Node.LoseMetadata", MetadataLoss{seed, keep})
	if err != nil { // RPC keeps only the text
		if why, ok := strings.CutSuffix(err.Error(), capability.ErrUnsupported.Error()); ok {
			err = fmt.Errorf("%s%w", why, capability.ErrUnsupported)
		}
	}
	return paths, err
}

// MetadataLoss has the arguments of [Node.LoseMetadata].
type MetadataLoss struct {
	Seed uint64
	Keep []string
}

func (s *Service) LoseMetadata(loss MetadataLoss, paths *[]string) error {
	return s.with(func(n *nodehost.Node) (err error) {
		*paths, err = n.LoseMetadata(loss.Seed, loss.Keep)
		return err
	})
}

// SlowSyncs implements [node.FaultyDisk].
func (n *Node) SlowSyncs(by time.Duration) <-chan struct{} { return setDiskFault(n, slowSyncs, by) }

func (s *Service) SlowSyncs(by time.Duration, _ *None) error {
	return s.setDiskFault(slowSyncs, func(n *nodehost.Node) <-chan struct{} { return n.SlowSyncs(by) })
}

// FailDisk implements [node.FaultyDisk].
func (n *Node) FailDisk(how node.DiskError) <-chan struct{} { return setDiskFault(n, failDisk, how) }

func (s *Service) FailDisk(how node.DiskError, _ *None) error {
	return s.setDiskFault(failDisk, func(n *nodehost.Node) <-chan struct{} { return n.FailDisk(how) })
}

// The methods that set a fault of the disk.
const slowSyncs, failDisk = "Node.SlowSyncs", "Node.FailDisk"

// diskFault is the last setting of one of these.
type diskFault struct {
	felt     <-chan struct{}
	replaced chan struct{}
}

// setDiskFault returns a channel that is closed when the node has felt the fault. The zero setting ends the fault.
func setDiskFault[Setting comparable](n *Node, method string, setting Setting) <-chan struct{} {
	felt := make(chan struct{})
	feel := sync.OnceFunc(func() { close(felt) })
	err := n.setLasting(method, func(ctx context.Context, conn *Conn) error {
		if err := Do(ctx, conn, method, setting); err != nil || setting == *new(Setting) {
			return err
		}
		go func() {
			if ok, err := Call[bool](context.WithoutCancel(ctx), conn, "Node.AwaitDiskFault", method); err == nil && ok {
				feel()
			}
		}()
		return nil
	})
	if err != nil {
		n.config.Lose(fmt.Errorf("the state of a disk is unknown: %w", err))
		return nil
	}
	return felt
}

func (s *Service) setDiskFault(method string, set func(*nodehost.Node) <-chan struct{}) error {
	return s.with(func(n *nodehost.Node) error {
		next := diskFault{set(n), make(chan struct{})}
		s.mu.Lock()
		defer s.mu.Unlock()
		if last, ok := s.diskFaults[method]; ok {
			close(last.replaced)
		}
		s.diskFaults[method] = next
		return nil
	})
}

// AwaitDiskFault waits until the node feels the last setting of a method, or that is replaced.
func (s *Service) AwaitDiskFault(method string, felt *bool) error {
	s.mu.Lock()
	last := s.diskFaults[method]
	s.mu.Unlock()
	select {
	case <-last.felt:
	case <-last.replaced:
	case <-s.ctx.Done():
	}
	select { // it may have been felt just before it was replaced
	case <-last.felt:
		*felt = true
	default:
	}
	return nil
}

// SetClock implements [node.ClockSetter].
func (n *Node) SetClock(s clock.Setting) (seen func() bool, err error) {
	const method = "Node.SetClock"
	return func() bool {
		seen, err := callNode[bool](n, "Node.ClockSeen", None{})
		return err == nil && seen
	}, n.setLasting(method, func(ctx context.Context, c *Conn) error { return Do(ctx, c, method, s) })
}

func (s *Service) SetClock(setting clock.Setting, _ *None) error {
	return s.with(func(n *nodehost.Node) error {
		_, err := n.SetClock(setting)
		return err
	})
}

func (s *Service) ClockSeen(_ None, seen *bool) error {
	return s.with(func(n *nodehost.Node) error {
		*seen = n.ClockSeen()
		return nil
	})
}

// Failpoints implements [node.FailpointSetter].
func (n *Node) Failpoints(ctx context.Context) ([]failpoint.Point, error) {
	return ask[[]failpoint.Point](ctx, n, "Node.Failpoints")
}

func (s *Service) Failpoints(id ContextID, points *[]failpoint.Point) error {
	return s.within(id, func(n *nodehost.Node, ctx context.Context) (err error) {
		*points, err = n.Failpoints(ctx)
		return err
	})
}

// Profile implements [node.BlockCounter].
func (n *Node) Profile(ctx context.Context, known string) (failpoint.Profile, error) {
	return Call[failpoint.Profile](ctx, n.agent(), "Node.Profile", known)
}

func (s *Service) Profile(known string, p *failpoint.Profile) error {
	return s.with(func(n *nodehost.Node) (err error) {
		*p, err = n.Profile(s.ctx, known)
		return err
	})
}

// TrapRequest is the argument of [Service.SetTrap].
type TrapRequest struct {
	Context ContextID
	Trap    failpoint.Trap
}

// SetTrap implements [node.FailpointSetter].
func (n *Node) SetTrap(ctx context.Context, trap failpoint.Trap) (wait func() (string, error), err error) {
	conn := n.agent()
	id, _ := conn.share(ctx) // the trap may hold a goroutine until ctx ends
	if err := Do(ctx, conn, "Node.SetTrap", TrapRequest{id, trap}); err != nil {
		return nil, err
	}
	return func() (string, error) {
		// The trap can still catch a goroutine while the cancellation is on its way, so only the agent can say
		// that it did not.
		answer, cancel := outlast(ctx)
		defer cancel()
		name, err := Call[string](answer, conn, "Node.AwaitTrap", id)
		if errors.Is(err, rpc.ServerError(failpoint.ErrNotReached.Error())) {
			return "", failpoint.ErrNotReached
		}
		return name, err
	}, nil
}

func (s *Service) SetTrap(r TrapRequest, _ *None) error {
	return s.with(func(n *nodehost.Node) error {
		ctx := s.context(r.Context)
		wait, err := n.SetTrap(ctx, r.Trap)
		s.mu.Lock()
		defer s.mu.Unlock()
		ctx.awaitTrap = wait
		return err
	})
}

func (s *Service) AwaitTrap(id ContextID, name *string) (err error) {
	ctx := s.context(id)
	context.AfterFunc(ctx, func() { s.forget(id) })
	if ctx.awaitTrap == nil {
		return errors.New("no trap was set")
	}
	*name, err = ctx.awaitTrap()
	return err
}
