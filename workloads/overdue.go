package workloads

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
	"github.com/sunder-dev/sunder/workloads/holder"
)

// This file tells a probe of leases and locks that a leader should have dealt with by now. The probe then holds back
// the next fault until that has happened; see [history.Unfinished].

// keyStates has what the clients of a workload know about each key. The zero value is empty.
type keyStates struct {
	mu   sync.Mutex
	keys map[string]*keyState
}

// A keyState describes a key that the store must release by itself unless a client is using it.
type keyState struct {
	// users counts the clients that may be using the key, and used is when one last did.
	users int
	used  time.Time
	// taken is the last time at which the key was certainly not released.
	taken time.Time
	// awaited says that a probe has found the key overdue since it was last seen released.
	awaited bool
}

func (s *keyStates) update(key string, change func(*keyState)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keys == nil {
		s.keys = map[string]*keyState{}
	}
	if s.keys[key] == nil {
		s.keys[key] = &keyState{}
	}
	change(s.keys[key])
}

// overdue returns a key that the store should have released by asOf, and that was seen taken after it was due. That is
// when it has been unused under one leader for the time lasts. Of several keys, it returns the one seen last.
func (s *keyStates) overdue(leaderSince, asOf time.Time, lasts time.Duration) (key string, state keyState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, k := range s.keys {
		due := k.used.Add(lasts)
		if leaderSince.After(k.used) {
			due = leaderSince.Add(lasts)
		}
		late := k.users == 0 && due.Before(asOf) && due.Before(k.taken)
		k.awaited = k.awaited || late
		if late && k.taken.After(state.taken) {
			key = name
			state = *k
		}
	}
	return key, state
}

// awaited reports whether a probe waits, or has waited, for the release of a key.
func (s *keyStates) awaited(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := s.keys[key]
	return k != nil && k.awaited
}

// usedWithin reports whether a client has used a key in the last period of some length.
func (s *keyStates) usedWithin(key string, d time.Duration) (used bool) {
	s.update(key, func(k *keyState) { used = !k.awaited && time.Since(k.used) < d })
	return used
}

// renewing notes the start of a grant or a keep-alive, and returns the function that notes its end.
func (w *leases) renewing(key string) (ended func(error)) {
	w.states.update(key, func(k *keyState) { k.users++ })
	return func(err error) {
		w.states.update(key, func(k *keyState) {
			k.users--
			if !errors.Is(err, target.ErrNotApplied) {
				k.used = time.Now()
			}
		})
	}
}

// saw notes the answer to a read that began at some time.
func (w *leases) saw(key string, began time.Time, exists bool) {
	w.states.update(key, func(k *keyState) {
		if !exists {
			k.awaited = false
			k.used = time.Now() // a later lease has its whole time, even if its grant was delayed
		} else if began.After(k.taken) {
			k.taken = began
		}
	})
}

// Overdue returns a key that has outlived its lease under the current leader, or nil, and when it was last read. Consul
// keeps a session for twice its TTL.
func (w *leases) Overdue(leaderSince, asOf time.Time) (*history.Unfinished, time.Time) {
	const margin = 500 * time.Millisecond
	key, state := w.states.overdue(leaderSince, asOf, 2*w.ttl+margin)
	if key == "" {
		return nil, state.taken
	}
	why := fmt.Sprintf("%s has a TTL of %s and was not renewed, but is still read", key, w.ttl)
	return &history.Unfinished{Work: history.ExpiryWork, Why: why}, state.taken
}

// note notes the outcome of a call that began at some time.
func (w *tenures) note(call workload.Call, began time.Time, err error) {
	held := call.F != w.words.take
	holds := err == nil && call.F != w.words.end
	gaveUp := !held && errors.Is(err, target.ErrNotApplied)
	w.states.update(call.Key, func(k *keyState) {
		switch {
		case holds && !held:
			k.users++
		case held && !holds:
			k.users--
		}
		if !gaveUp { // a holder that does not answer may have the lock, too
			k.used = time.Now()
		} else if time.Since(began) >= w.patience() { // it has waited in vain
			k.taken = time.Now()
		}
	})
}

// Overdue returns a lock that no client holds, and that one has waited for in vain under the current leader, or nil. It
// also returns when that client gave up.
func (w *tenures) Overdue(leaderSince, asOf time.Time) (*history.Unfinished, time.Time) {
	if w.Recipe != holder.Own { // the clients hand over such locks, so the leader owes them nothing
		return nil, time.Time{}
	}
	key, state := w.states.overdue(leaderSince, asOf, w.patience())
	if key == "" {
		return nil, state.taken
	}
	why := fmt.Sprintf("no client holds %s, but clients still wait for it in vain", key)
	return &history.Unfinished{Work: history.LockWork, Why: why}, state.taken
}
