package harness

import (
	"errors"
	"slices"
	"sync"
	"time"
)

// faultLedger numbers the faults of a run and lists the active ones, of all fault streams.
type faultLedger struct {
	began time.Time // the start of the load

	mu     sync.Mutex
	nextID int
	active []*activeFault // the oldest first
}

// activeFault is an entry of the ledger, from the decision to inject a fault until the end of its heal.
type activeFault struct {
	Standing
	owner *ledgerAccount
	lane  string
	// injection and unconfirmed are set when the injection has ended. A fault that is unconfirmed is still healed.
	injection   *Injection
	unconfirmed error
}

func (f *activeFault) confirmed() bool { return f.injection != nil && f.unconfirmed == nil }

func (l *faultLedger) newID() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nextID++
	return l.nextID - 1
}

// untouched reports whether the run has had no fault yet.
func (l *faultLedger) untouched() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nextID == 0
}

func (l *faultLedger) anyConfirmed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.active, (*activeFault).confirmed)
}

func (l *faultLedger) names() (names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.active {
		names = append(names, f.Fault.Name())
	}
	return names
}

// ledgerAccount is one fault stream's part of the ledger, guarded by the ledger's lock. A stream sees and heals only
// its own faults.
type ledgerAccount struct {
	ledger *faultLedger
	// changed has a value if a fault took effect or was healed after the last call of standing.
	changed  chan struct{}
	healErrs error
}

func (l *faultLedger) newAccount() *ledgerAccount {
	return &ledgerAccount{ledger: l, changed: make(chan struct{}, 1)}
}

// open records a fault that is about to be injected.
func (a *ledgerAccount) open(lane string, fault Fault) *activeFault {
	f := &activeFault{Standing: Standing{ID: a.ledger.newID(), Fault: fault, Changing: true}, owner: a, lane: lane}
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	a.ledger.active = append(a.ledger.active, f)
	return f
}

// injected enters the end of an injection.
func (a *ledgerAccount) injected(f *activeFault, in *Injection, unconfirmed error) Standing {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	f.injection, f.unconfirmed, f.Since, f.Changing = in, unconfirmed, time.Since(a.ledger.began), false
	a.notify()
	return f.Standing
}

// claim returns the matching faults that are in effect, and marks them as being healed, so that none is healed twice.
func (a *ledgerAccount) claim(match func(id int) bool) []*activeFault {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	claimed := filter(a.ledger.active, func(f *activeFault) bool { return f.owner == a && !f.Changing && match(f.ID) })
	for _, f := range claimed {
		f.Changing = true
	}
	return claimed
}

// close removes a fault after its heal, and keeps the heal's error.
func (a *ledgerAccount) close(f *activeFault, healErr error) {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	a.ledger.active, a.healErrs = without(a.ledger.active, f), errors.Join(a.healErrs, healErr)
	a.notify()
}

func (a *ledgerAccount) notify() {
	select {
	case a.changed <- struct{}{}:
	default:
	}
}

// standing returns the account's faults, the oldest first.
func (a *ledgerAccount) standing() (faults []Standing) {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	for _, f := range a.ledger.active {
		if f.owner == a {
			faults = append(faults, f.Standing)
		}
	}
	select {
	case <-a.changed:
	default:
	}
	return faults
}

// remaining returns the faults that are left to heal when the stream has ended.
func (a *ledgerAccount) remaining() []*activeFault {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	return filter(a.ledger.active, func(f *activeFault) bool { return f.owner == a && f.injection != nil })
}
