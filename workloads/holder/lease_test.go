package holder

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// store is a linearizable register that can lose calls or answers.
type store struct {
	mu     sync.Mutex
	values map[string]string
	writes int
	// lose, if set, decides whether a call fails before or after taking effect.
	lose func() (before, after error)
}

func newStore() *store { return &store{values: map[string]string{}} }

func (s *store) dial(context.Context, int) (target.Client, error) { return storeClient{s}, nil }

type storeClient struct{ *store }

func (storeClient) Close() error { return nil }

func (s *store) do(call func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var before, after error
	if s.lose != nil {
		before, after = s.lose()
	}
	if before != nil {
		return before
	}
	if err := call(); err != nil {
		return err
	}
	return after
}

// cut makes all calls fail, or none.
func (s *store) cut(off bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lose = nil
	if off {
		s.lose = func() (before, after error) { return errors.New("cut off"), nil }
	}
}

func (s *store) Read(_ context.Context, key string) (value *string, at history.Stamp, err error) {
	err = s.do(func() error {
		if v, ok := s.values[key]; ok {
			value = &v
		}
		return nil
	})
	return value, at, err
}

func (s *store) Write(_ context.Context, key, value string) (at history.Stamp, err error) {
	return at, s.do(func() error { s.values[key] = value; s.writes++; return nil })
}

func (s *store) CompareAndSet(_ context.Context, key, old, value string) (at history.Stamp, err error) {
	return at, s.do(func() error {
		if now := s.values[key]; now != old {
			return target.Refusal{Reason: history.Mismatch, Found: &now, Known: true}
		}
		s.values[key] = value
		return nil
	})
}

const ttl = 3 * time.Second

func leasesOf(s *store, who string) target.Locker { return newLeases(Lease, s.dial, 3, 0, ttl, who) }

func prepared(t *testing.T) *store {
	s := newStore()
	require.NoError(t, prepare(t.Context(), s.dial, 3, []string{"a"}))
	return s
}

func isLost(t target.Tenure) bool {
	select {
	case <-t.Lost():
		return true
	default:
		return false
	}
}

func TestALeaseIsKeptAndHandedOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := prepared(t)
		one, two := leasesOf(s, "one"), leasesOf(s, "two")
		first, err := one.Acquire(t.Context(), "a")
		require.NoError(t, err)
		require.Equal(t, uint64(1), first.Token())

		waiting, cancel := context.WithTimeout(t.Context(), 10*ttl)
		defer cancel()
		_, err = two.Acquire(waiting, "a")
		require.ErrorIs(t, err, context.DeadlineExceeded, "it is renewed for as long as it is held")
		require.False(t, isLost(first))

		require.NoError(t, first.Release(t.Context()))
		began := time.Now()
		second, err := two.Acquire(t.Context(), "a")
		require.NoError(t, err)
		require.Less(t, time.Since(began), ttl, "what was released is not waited for")
		require.Equal(t, uint64(2), second.Token())
		require.NoError(t, one.Close(t.Context()))
		require.NoError(t, two.Close(t.Context()))
	})
}

// Kubernetes counts changes of holder, so its token does not distinguish two tenures of the same holder.
func TestTheTokenOfClientGoRepeats(t *testing.T) {
	for recipe, want := range map[Recipe]uint64{Lease: 2, ClientGo: 1} {
		t.Run(string(recipe), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := prepared(t)
				one := newLeases(recipe, s.dial, 3, 0, ttl, "one")
				first, err := one.Acquire(t.Context(), "a")
				require.NoError(t, err)
				s.cut(true)
				<-first.Lost()
				s.cut(false)
				again, err := one.Acquire(t.Context(), "a")
				require.NoError(t, err)
				require.Equal(t, want, again.Token())
				require.NoError(t, again.Release(t.Context()))
				next, err := one.Acquire(t.Context(), "a")
				require.NoError(t, err)
				require.Equal(t, want+1, next.Token(), "what was released has changed hands")
				require.NoError(t, one.Close(t.Context()))
			})
		})
	}
}

// The last renewal of a lost tenure may still be in flight when its holder reacquires the lock. It must not be mistaken
// for the new tenure, because other clients have been timing the lease since that renewal.
func TestLateRenewalIsNotANewTenure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := prepared(t)
		one := newLeases(ClientGo, s.dial, 3, 0, ttl, "one")
		lost, err := one.Acquire(t.Context(), "a")
		require.NoError(t, err)
		s.cut(true)
		<-lost.Lost()
		s.cut(false)
		late := lost.(*lease).next.text()
		s.mu.Lock()
		calls := 0
		s.lose = func() (before, after error) {
			calls++
			if calls == 2 { // between its read and its compare-and-set
				s.values["a"] = late
			}
			return nil, nil
		}
		s.mu.Unlock()
		again, err := one.Acquire(t.Context(), "a")
		require.NoError(t, err)
		require.NotEqual(t, late, again.(*lease).now.text())
		require.NoError(t, one.Close(t.Context()))
	})
}

func TestALeaseThatIsNotRenewedIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := prepared(t)
		one, two := leasesOf(s, "one"), leasesOf(s, "two")
		first, err := one.Acquire(t.Context(), "a")
		require.NoError(t, err)
		l := one.(*leases)
		l.dial = func(context.Context, int) (target.Client, error) { return nil, errors.New("cut off") }
		l.calling.Lock()
		l.client = nil
		l.calling.Unlock()
		began := time.Now()
		learned := make(chan time.Duration, 1)
		go func() {
			<-first.Lost()
			learned <- time.Since(began)
		}()
		second, err := two.Acquire(t.Context(), "a")
		require.NoError(t, err)
		require.True(t, isLost(first), "it must have given up by now")
		after := <-learned
		require.Less(t, after, ttl)
		require.GreaterOrEqual(t, after, l.share(deadlineShare))
		require.GreaterOrEqual(t, time.Since(began), ttl-l.share(retryShare))
		require.Equal(t, uint64(2), second.Token())
		require.NoError(t, one.Close(t.Context()))
		require.NoError(t, two.Close(t.Context()))
	})
}

// Despite failed calls and lost answers, no two clients hold the lock at once, and tokens increase. With client-go, a
// token may repeat when the same client reacquires the lock.
func TestLeasesExclude(t *testing.T) {
	for _, recipe := range []Recipe{Lease, ClientGo} {
		repeated := 0
		for seed := range uint64(200) {
			synctest.Test(t, func(t *testing.T) { repeated += exclude(t, recipe, seed) })
		}
		require.Equal(t, recipe == ClientGo, repeated > 0, "%s: %d tokens were given twice", recipe, repeated)
	}
}

// exclude lets clients compete for a lock, and returns how often one got its previous token again.
func exclude(t *testing.T, recipe Recipe, seed uint64) (repeated int) {
	s := prepared(t)
	r := rand.New(rand.NewPCG(seed, 1))
	s.lose = func() (before, after error) {
		switch r.IntN(8) {
		case 0:
			return errors.New("not today"), nil
		case 1:
			return nil, errors.New("the answer is lost")
		}
		return nil, nil
	}
	var mu sync.Mutex
	holding, before, last, taken := "", "", uint64(0), 0
	var wait sync.WaitGroup
	for i := range 4 {
		wait.Go(func() {
			who := fmt.Sprint("p", i)
			l := newLeases(recipe, s.dial, 3, 0, ttl, who)
			defer func() { _ = l.Close(t.Context()) }()
			for range 5 {
				ctx, cancel := context.WithTimeout(t.Context(), 4*ttl)
				held, err := l.Acquire(ctx, "a")
				cancel()
				if err != nil {
					continue
				}
				func() {
					mu.Lock()
					defer mu.Unlock()
					require.Empty(t, holding, "seed %d: %s holds it too", seed, who)
					if recipe == ClientGo && before == who && held.Token() == last {
						repeated++
					} else {
						require.Greater(t, held.Token(), last, "seed %d", seed)
					}
					holding, before, last = who, who, held.Token()
					taken++
				}()
				select {
				case <-held.Lost():
				case <-time.After(time.Duration(i+1) * ttl / 2):
				}
				mu.Lock()
				holding = ""
				mu.Unlock()
				if !isLost(held) {
					_ = held.Release(t.Context())
				}
			}
		})
	}
	wait.Wait()
	require.Positive(t, taken, "seed %d", seed)
	return repeated
}

// Prepare writes each lock at most once: it retries a definite failure, but not an indeterminate write.
func TestPrepare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore()
		tries := 0
		s.lose = func() (before, after error) {
			tries++
			if tries == 2 {
				return errors.New("nobody leads"), nil // indeterminate, and never applied
			}
			return nil, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.ErrorContains(t, prepare(ctx, s.dial, 3, []string{"a"}), "a could not be prepared")
		require.Zero(t, s.writes)

		s, tries = newStore(), 0
		s.lose = func() (before, after error) {
			tries++
			if tries == 2 {
				return fmt.Errorf("nobody leads: %w", target.ErrNotApplied), nil
			}
			return nil, nil
		}
		require.NoError(t, prepare(t.Context(), s.dial, 3, []string{"a", "b"}))
		require.NoError(t, prepare(t.Context(), s.dial, 3, []string{"a", "b"}))
		require.Equal(t, 2, s.writes)
	})
	_, err := leasesOf(newStore(), "one").Acquire(canceled(t), "a")
	require.ErrorContains(t, err, "there is no lock a")
}

func canceled(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}
