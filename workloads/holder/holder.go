// Package holder runs lock clients in a separate process, so that faults can pause, kill and partition them like
// cluster members. The controller sends it calls, and it makes them as an application would, through any member.
package holder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads/guard"
)

// Config configures a holder process.
type Config struct {
	// Listen is the address at which it receives calls.
	Listen string `json:"listen"`
	// Guard is the address of the guarded resource.
	Guard string `json:"guard"`
	// Target names the system that provides the locks. Members are its nodes, in the order in which they are tried.
	Target string `json:"target"`
	// Options are the options of the run. The target takes its own options from them.
	Options map[string]string `json:"options,omitempty"`
	// Flags are the target flags that the target's clients need.
	Flags   map[string]string `json:"flags,omitempty"`
	Members []node.Member     `json:"members"`
	// Locks are the names of all locks, and Recipe selects their implementation.
	Locks  []string `json:"locks"`
	Recipe Recipe   `json:"recipe"`
	// Prepares selects the one holder that initializes the locks, if the recipe needs that.
	Prepares bool `json:"prepares,omitempty"`
	// TTL is the time after which a silent holder loses its locks.
	TTL time.Duration `json:"ttl_ns"`
}

// Recipe names a lock implementation.
type Recipe string

// The recipes.
const (
	// Own is the target's own lock: that of its client library, or its documented algorithm.
	Own Recipe = "own"
	// Lease is a lease record in a key, for any target with compare-and-set; see [newLeases].
	Lease Recipe = "lease"
	// ClientGo is Lease with the tokens of Kubernetes' client-go, which count the changes of holder (leaseTransitions).
	// A client that loses a lease and retakes it before any other client does gets the same token again.
	ClientGo Recipe = "client-go"
)

// Check returns an error if there is no such recipe.
func (r Recipe) Check() error {
	if known := []Recipe{Own, Lease, ClientGo}; !slices.Contains(known, r) {
		return fmt.Errorf("there is no recipe %q; choose from %v", string(r), known)
	}
	return nil
}

// Lost is logged when a holder learns that it may have lost a lock.
type Lost struct {
	Process int    `json:"process"`
	Lock    string `json:"lock"`
	Token   uint64 `json:"token"`
	// Monotonic is the time of that, from [node.Monotonic].
	Monotonic int64 `json:"monotonic_ns"`
}

// outputLine is a line that a holder prints.
type outputLine struct {
	Lost *Lost `json:"lost,omitempty"`
}

// The operations of a holder.
const (
	Acquire  = "acquire"
	Campaign = "campaign"
	Write    = "write"
	Release  = "release"
	End      = "end" // ends a process and releases its locks
)

// Call is an operation for one logical process.
type Call struct {
	F       string `json:"f"`
	Process int    `json:"process"`
	// Client identifies the caller. When it changes, the process's locks are released.
	Client string `json:"client"`
	Lock   string `json:"lock"`
	Value  uint64 `json:"value,omitempty"`
	// Timeout limits the wait for a lock, and for the response to a write.
	Timeout time.Duration `json:"timeout_ns,omitempty"`
}

// Reply is the result of a call.
type Reply struct {
	// Token is the fencing token of the tenure that the call started or ran under.
	Token uint64 `json:"token,omitempty"`
	// Err says why the call failed, and Outcome whether it may have taken effect.
	Err     string  `json:"err,omitempty"`
	Outcome Outcome `json:"outcome"`
}

// Outcome is how a call ended.
type Outcome string

// The outcomes.
const (
	Done     Outcome = "done"
	NotDone  Outcome = "not-done" // and never will be done
	Refused  Outcome = "refused"  // by the guard, because of its token
	NotKnown Outcome = "not-known"
)

// Errors of calls that had no effect.
var (
	errHolds = errors.New("the process holds it already")
	errIdle  = errors.New("the process does not hold it")
	errLost  = errors.New("the process learned that it lost the lock or leadership")
)

// holder executes the calls of several logical processes, each with its own locker.
type holder struct {
	// open returns a new locker for a process.
	open  func(process int) (target.Locker, error)
	guard *guard.Client
	now   func() int64

	printing sync.Mutex
	out      io.Writer

	mu        sync.Mutex
	processes map[int]*process
	watching  sync.WaitGroup
}

// process is one logical client. It makes one call at a time.
type process struct {
	calling      sync.Mutex
	client       string // see [Call].Client
	called       time.Time
	writePending bool // a write may still be in flight, so its lock must not be released early
	locker       target.Locker
	held         map[string]*tenure
}

// tenure is a lock that the process holds, or has not yet learned that it lost.
type tenure struct {
	target.Tenure
	token   uint64
	over    chan struct{} // closed when it is released
	logLoss func()        // logs only once
}

// idle is the time without a call after which a process releases its locks, because its caller may be gone.
const idle = 15 * time.Second

// newHolder returns a holder whose processes get their lockers from open. It logs lost locks to out, with times from
// now.
func newHolder(
	open func(process int) (target.Locker, error), g *guard.Client, now func() int64, out io.Writer,
) *holder {
	return &holder{open: open, guard: g, now: now, out: out, processes: map[int]*process{}}
}

// Call executes a call.
func (h *holder) Call(ctx context.Context, c Call) Reply {
	p := h.process(c.Process)
	p.calling.Lock()
	defer p.calling.Unlock()
	if c.F == End {
		if p.client == c.Client { // otherwise another caller has taken the process over
			h.drop(p)
		}
		return Reply{Outcome: Done}
	}
	if p.client != c.Client {
		h.drop(p)
		p.client = c.Client
	}
	defer func() { p.called = time.Now() }()
	switch c.F {
	case Acquire, Campaign:
		return h.take(ctx, p, c)
	case Write:
		return h.write(ctx, p, c)
	case Release:
		return h.release(ctx, p, c)
	}
	return failed(NotDone, fmt.Errorf("there is no call %q", c.F))
}

func failed(o Outcome, err error) Reply { return Reply{Outcome: o, Err: err.Error()} }

func (h *holder) process(n int) *process {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.processes[n]
	if p == nil {
		p = &process{held: map[string]*tenure{}}
		h.processes[n] = p
	}
	return p
}

func (h *holder) take(ctx context.Context, p *process, c Call) Reply {
	if p.held[c.Lock] != nil {
		return failed(NotDone, errHolds)
	}
	if p.locker == nil {
		var err error
		if p.locker, err = h.open(c.Process); err != nil {
			return failed(NotDone, err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	acquired, err := h.begin(ctx, p, c)
	if err != nil {
		// The acquire may have succeeded after all, so release everything and use a new locker for the next call.
		h.drop(p)
		return failed(NotDone, err)
	}
	t := &tenure{Tenure: acquired, token: acquired.Token(), over: make(chan struct{})}
	t.logLoss = sync.OnceFunc(func() { h.logLoss(t, c) })
	p.held[c.Lock] = t
	h.watching.Go(func() { h.watch(p, t, c.Lock) })
	return Reply{Outcome: Done, Token: t.token}
}

func (h *holder) begin(ctx context.Context, p *process, c Call) (target.Tenure, error) {
	if e, ok := p.locker.(target.Elector); ok && c.F == Campaign {
		return e.Campaign(ctx, c.Lock, fmt.Sprint(c.Process))
	}
	return p.locker.Acquire(ctx, c.Lock)
}

// watch logs the loss of a tenure, and releases the tenure if its process is idle.
func (h *holder) watch(p *process, t *tenure, lock string) {
	look := time.NewTicker(idle / 4)
	defer look.Stop()
	for {
		select {
		case <-t.over:
			return
		case <-t.Lost():
			t.logLoss()
			return
		case <-look.C:
			h.dropIdle(p, t, lock)
		}
	}
}

// logLoss logs the loss of the tenure that c started, unless it was released first.
func (h *holder) logLoss(t *tenure, c Call) {
	at := h.now()
	select {
	case <-t.over: // some systems report a released lock as lost
		return
	default:
	}
	line, err := json.Marshal(outputLine{Lost: &Lost{Process: c.Process, Lock: c.Lock, Token: t.token, Monotonic: at}})
	if err != nil {
		return // cannot fail
	}
	h.printing.Lock()
	defer h.printing.Unlock()
	_, _ = h.out.Write(append(line, '\n')) // there is nowhere to report the error
}

// write writes to the guarded resource, unless the process knows that it has lost the lock.
func (h *holder) write(ctx context.Context, p *process, c Call) Reply {
	t := p.held[c.Lock]
	if t == nil {
		return failed(NotDone, errIdle)
	}
	w := guard.Write{Process: c.Process, Lock: c.Lock, Token: t.token, Value: c.Value}
	r := Reply{Token: t.token, Outcome: Done}
	select {
	case <-t.Lost():
		h.drop(p)
		return failed(NotDone, errLost)
	default:
	}
	// A write that was sent cannot be recalled, so it ignores cancellation.
	sending, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.Timeout)
	defer cancel()
	err := h.guard.Write(sending, w)
	switch {
	case errors.Is(err, guard.ErrStale):
		h.drop(p) // the refusal proves that the lock is lost
		r.Outcome, r.Err = Refused, err.Error()
	case err != nil:
		p.writePending = true
		r.Outcome, r.Err = NotKnown, err.Error()
	}
	return r
}

func (h *holder) release(ctx context.Context, p *process, c Call) Reply {
	t := p.held[c.Lock]
	if t == nil {
		return failed(NotDone, errIdle)
	}
	select {
	case <-t.Lost():
		h.drop(p) // release it, because a client may keep renewing a lock that it reported as lost
		return failed(NotDone, errLost)
	default:
	}
	delete(p.held, c.Lock)
	close(t.over)
	if err := t.Release(ctx); err != nil {
		h.drop(p)
		return failed(NotKnown, err)
	}
	return Reply{Outcome: Done, Token: t.token}
}

// dropIdle releases the locks of a process that has been idle for too long.
func (h *holder) dropIdle(p *process, t *tenure, lock string) {
	if !p.calling.TryLock() {
		return // a call is in progress
	}
	defer p.calling.Unlock()
	if p.held[lock] == t && time.Since(p.called) > idle {
		h.drop(p)
	}
}

const dropTimeout = 2 * time.Second

// drop releases a process's locks and closes its locker. The caller holds p.calling.
func (h *holder) drop(p *process) {
	var held []*tenure
	for name, t := range p.held {
		select {
		case <-t.Lost():
			t.logLoss() // watch may not have run yet, and would then take the loss for a release
		default:
		}
		close(t.over)
		delete(p.held, name)
		held = append(held, t)
	}
	if p.writePending { // the write may still arrive, so let the locks expire instead
		held, p.writePending = nil, false
	}
	if l := p.locker; l != nil {
		p.locker = nil
		h.watching.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), dropTimeout)
			defer cancel()
			for _, t := range held {
				_ = t.Release(ctx) // on failure, the lock expires
			}
			_ = l.Close(ctx)
		})
	}
}

// Close ends all processes, and waits until they have released their locks.
func (h *holder) Close() {
	h.mu.Lock()
	all := slices.Collect(maps.Values(h.processes))
	clear(h.processes)
	h.mu.Unlock()
	for _, p := range all {
		p.calling.Lock()
		h.drop(p)
		p.calling.Unlock()
	}
	h.watching.Wait()
}
