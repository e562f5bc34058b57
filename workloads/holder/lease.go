package holder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// registers is the client interface that leases need.
type registers interface {
	Read(ctx context.Context, key string) (*string, history.Stamp, error)
	Write(ctx context.Context, key, value string) (history.Stamp, error)
	CompareAndSet(ctx context.Context, key, old, value string) (history.Stamp, error)
}

// leases implements locks with a lease record in a key, as Kubernetes' client-go does (tools/leaderelection, 2025). The
// holder renews the record. A waiting client takes it over after seeing no change for the lease's duration, by its own
// clock. A holder that could not renew for two thirds of that duration gives up the lock. That time counts from when
// the last successful renewal was sent; client-go counts from the response.
//
// Clocks are never compared, but must run at the same speed. A paused holder notices too late that it has lost the
// lock; only a fencing token helps against that.
type leases struct {
	dial    func(ctx context.Context, member int) (target.Client, error)
	members int
	at      int // index of the current member
	client  target.Client
	ttl     time.Duration
	who     string
	recipe  Recipe // Lease or ClientGo

	calling sync.Mutex // serializes calls to the store, so that a renewal cannot race with a release
	closing context.CancelFunc
	closed  context.Context
	renewal sync.WaitGroup
}

// client-go's default renew deadline (10 s) and retry period (2 s), as fractions of its lease duration (15 s).
const (
	deadlineShare = 10. / 15
	retryShare    = 2. / 15
)

// newLeases returns a locker with the identity who. It connects to member first, and moves to the next member after an
// error. The recipe is [Lease] or [ClientGo].
func newLeases(
	recipe Recipe, dial func(ctx context.Context, member int) (target.Client, error), members, first int,
	ttl time.Duration, who string,
) target.Locker {
	closed, closing := context.WithCancel(context.Background())
	return &leases{
		dial: dial, members: members, at: first % members, ttl: ttl, who: who, recipe: recipe,
		closed: closed, closing: closing,
	}
}

func (l *leases) share(s float64) time.Duration { return time.Duration(float64(l.ttl) * s) }

// record is the value of a lock's key.
type record struct {
	Holder string `json:"holder"` // empty if it was released
	// Transitions counts the holders, and serves as the fencing token.
	Transitions uint64 `json:"transitions"`
	Renewals    uint64 `json:"renewals"`
}

func (r record) text() string {
	b, _ := json.Marshal(r) // cannot fail
	return string(b)
}

// stored is a record, if there is one.
type stored struct {
	record
	found bool
}

// call calls the current member, and switches to the next one after an error.
func (l *leases) call(ctx context.Context, do func(ctx context.Context, c registers) error) error {
	l.calling.Lock()
	defer l.calling.Unlock()
	ctx, cancel := context.WithTimeout(ctx, l.share(deadlineShare)/2)
	defer cancel()
	if l.client == nil {
		c, err := l.dial(ctx, l.at)
		if err != nil {
			l.at = (l.at + 1) % l.members
			return err
		}
		l.client = c
	}
	store, ok := l.client.(registers)
	if !ok {
		return fmt.Errorf("a %T cannot compare and set: %w", l.client, capability.ErrUnsupported)
	}
	err := do(ctx, store)
	if refusal := (target.Refusal{}); err != nil && !errors.As(err, &refusal) {
		_ = l.client.Close() // the client is discarded
		l.client, l.at = nil, (l.at+1)%l.members
	}
	return err
}

func (l *leases) read(ctx context.Context, name string) (s stored, err error) {
	err = l.call(ctx, func(ctx context.Context, c registers) error {
		text, _, err := c.Read(ctx, name)
		if err != nil || text == nil {
			return err
		}
		s.found = true
		return json.Unmarshal([]byte(*text), &s.record)
	})
	return s, err
}

// set replaces a record. After an error it reads the record to see whether the write succeeded anyway. That works
// because all writes differ, except for retries of one renewal.
func (l *leases) set(ctx context.Context, name string, old, to record) error {
	err := l.call(ctx, func(ctx context.Context, c registers) error {
		_, err := c.CompareAndSet(ctx, name, old.text(), to.text())
		return err
	})
	if err == nil {
		return nil
	}
	if now, readErr := l.read(ctx, name); readErr == nil && now.found && now.record == to {
		return nil
	}
	return err
}

// prepare creates an empty record for each lock that has none, because a compare-and-set needs an existing value. It
// never repeats a write that may have been sent: a delayed write would take the lock from its holder.
func prepare(
	ctx context.Context, dial func(ctx context.Context, member int) (target.Client, error), members int, names []string,
) error {
	l := newLeases(Lease, dial, members, 0, prepareTime, "").(*leases)
	defer func() { _ = l.Close(ctx) }() // only closes connections
	for _, name := range names {
		for maybeSent := false; ; {
			s, err := l.read(ctx, name)
			if err == nil && s.found {
				break
			}
			if err == nil && !maybeSent {
				err = l.call(ctx, func(ctx context.Context, c registers) error {
					_, err := c.Write(ctx, name, record{}.text())
					return err
				})
				maybeSent = err == nil || !errors.Is(err, target.ErrNotApplied)
			}
			if !wait.Sleep(ctx, prepareTime/100) {
				return fmt.Errorf("%s could not be prepared: %w", name, errors.Join(ctx.Err(), err))
			}
		}
	}
	return nil
}

// prepareTime is three times the timeout of one call in Prepare.
const prepareTime = 3 * time.Second

// Acquire implements [target.Locker].
func (l *leases) Acquire(ctx context.Context, name string) (target.Tenure, error) {
	seen, since := stored{}, time.Now()
	for {
		now, err := l.read(ctx, name)
		switch {
		case err == nil && !now.found:
			err = fmt.Errorf("there is no lock %s", name)
		case err == nil:
			if now != seen {
				seen, since = now, time.Now()
			}
			again := l.recipe == ClientGo && seen.Holder == l.who
			if seen.Holder != "" && !again && time.Since(since) < l.ttl {
				break
			}
			mine := record{Holder: l.who, Transitions: seen.Transitions + 1, Renewals: 1}
			if again {
				// Skip one number: a renewal of the lost tenure may still be in flight, and must not be mistaken for
				// this write.
				mine.Transitions, mine.Renewals = seen.Transitions, seen.Renewals+2
			}
			asked := time.Now()
			if l.set(ctx, name, seen.record, mine) == nil && time.Since(asked) < l.share(deadlineShare) {
				return l.hold(name, mine, asked), nil
			}
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s was not acquired: %w", name, errors.Join(ctx.Err(), err))
		}
		wait.Sleep(ctx, l.share(retryShare*(0.5+rand.Float64()))) // jitter, as in client-go
	}
}

// hold renews a record until it is released or a renewal is too late. asked is when its write was sent, before which no
// other client can have seen it.
func (l *leases) hold(name string, r record, asked time.Time) *lease {
	t := &lease{
		leases: l, name: name, token: r.Transitions, now: r, next: r, lost: make(chan struct{}), over: make(chan struct{}),
	}
	l.renewal.Go(func() { t.renew(asked) })
	return t
}

// Close implements [target.Locker]. It stops the renewals, so the locks expire.
func (l *leases) Close(context.Context) error {
	l.closing()
	l.renewal.Wait()
	l.calling.Lock()
	defer l.calling.Unlock()
	if l.client == nil {
		return nil
	}
	c := l.client
	l.client = nil
	return c.Close()
}

// lease implements [target.Tenure].
type lease struct {
	*leases
	name  string
	token uint64
	lost  chan struct{}
	over  chan struct{}
	once  sync.Once

	mu        sync.Mutex
	now, next record    // the confirmed record, and the pending renewal
	asked     time.Time // when next was first sent
}

func (t *lease) Token() uint64 { return t.token }

func (t *lease) Lost() <-chan struct{} { return t.lost }

// lose marks the lease as lost. It is idempotent.
func (t *lease) lose() { t.once.Do(func() { close(t.lost) }) }

// renew keeps renewing the record. The lease is lost two thirds of its TTL after the last successful renewal was sent,
// even if a call hangs. That is safe because other clients count from when they saw that renewal.
func (t *lease) renew(asked time.Time) {
	deadline := asked.Add(t.share(deadlineShare))
	expiry := time.AfterFunc(time.Until(deadline), t.lose)
	defer expiry.Stop()
	for {
		select {
		case <-t.over:
		case <-t.closed.Done():
		case <-t.lost:
		case <-time.After(t.share(retryShare)):
			ctx, cancel := context.WithDeadline(t.closed, deadline)
			at, known, err := t.renewOnce(ctx)
			cancel()
			switch {
			case err == nil && expiry.Stop():
				deadline = at.Add(t.share(deadlineShare))
				expiry.Reset(time.Until(deadline))
			case known:
				t.lose()
			}
			continue
		}
		return
	}
}

// renewOnce tries to renew the record. It returns when this renewal was first sent, because an attempt that seemed to
// fail may have succeeded. known reports that another client owns the record.
func (t *lease) renewOnce(ctx context.Context) (asked time.Time, known bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	select {
	case <-t.over:
		return time.Time{}, false, errReleased
	default:
	}
	if t.next == t.now {
		t.next.Renewals++
		t.asked = time.Now()
	}
	err = t.set(ctx, t.name, t.now, t.next)
	if err == nil {
		t.now = t.next
	}
	refusal := target.Refusal{}
	return t.asked, errors.As(err, &refusal), err
}

var errReleased = errors.New("it was released")

func (t *lease) Release(ctx context.Context) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	close(t.over)
	free := record{Transitions: t.now.Transitions, Renewals: t.now.Renewals + 1}
	err := t.set(ctx, t.name, t.now, free)
	if refusal := (target.Refusal{}); errors.As(err, &refusal) && t.next != t.now { // next may have been written
		err = t.set(ctx, t.name, t.next, free)
	}
	return err
}
