package streams

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/lists"
)

// Ledger numbers the faults of a run and lists the active ones, of all fault streams.
type Ledger struct {
	Began time.Time // the start of the load

	mu     sync.Mutex
	nextID int
	active []*activeFault // the oldest first
}

// activeFault is an entry of the ledger, from the decision to inject a fault until the end of its heal.
type activeFault struct {
	fault.Active
	owner  *ledgerAccount
	stream string
	// injection is set when the injection has ended.
	injection *control.Injection
}

func (f *activeFault) confirmed() bool { return f.injection != nil && !f.Unconfirmed }

func (l *Ledger) newID() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.nextID++
	return l.nextID - 1
}

// Untouched reports whether the run has had no fault yet.
func (l *Ledger) Untouched() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nextID == 0
}

func (l *Ledger) anyConfirmed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.active, (*activeFault).confirmed)
}

// Names returns the names of the active faults.
func (l *Ledger) Names() (Names []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.active {
		Names = append(Names, f.Fault.Name())
	}
	return Names
}

// ledgerAccount is one fault stream's part of the ledger, guarded by the ledger's lock. A stream sees and heals only
// its own faults.
type ledgerAccount struct {
	ledger *Ledger
	// changed has a value if a fault took effect or was healed after the last call of active.
	changed  chan struct{}
	healErrs error
}

func (l *Ledger) newAccount() *ledgerAccount {
	return &ledgerAccount{ledger: l, changed: make(chan struct{}, 1)}
}

// open records a fault that is about to be injected.
func (a *ledgerAccount) open(stream string, chosen fault.Fault) *activeFault {
	f := &activeFault{ID: a.ledger.newID(), Fault: chosen, Changing: true, owner: a, stream: stream}
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	a.ledger.active = append(a.ledger.active, f)
	return f
}

// injected enters the end of an injection.
func (a *ledgerAccount) injected(f *activeFault, in *control.Injection, unconfirmed error) fault.Active {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	f.injection, f.Since, f.Changing = in, time.Since(a.ledger.Began), false
	f.Unconfirmed = unconfirmed != nil
	a.notify()
	return f.Active
}

// claim returns the matching faults that are in effect, and marks them as being healed, so that none is healed twice.
func (a *ledgerAccount) claim(match func(id int) bool) []*activeFault {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	claimed := lists.Filter(a.ledger.active, func(f *activeFault) bool {
		return f.owner == a && !f.Changing && match(f.ID)
	})
	for _, f := range claimed {
		f.Changing = true
	}
	return claimed
}

// close removes a fault after its heal, and keeps the heal's error.
func (a *ledgerAccount) close(f *activeFault, healErr error) {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	a.ledger.active, a.healErrs = lists.Without(a.ledger.active, f), errors.Join(a.healErrs, healErr)
	a.notify()
}

func (a *ledgerAccount) notify() {
	select {
	case a.changed <- struct{}{}:
	default:
	}
}

// active returns the account's faults, the oldest first.
func (a *ledgerAccount) active() (faults []fault.Active) {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	for _, f := range a.ledger.active {
		if f.owner == a {
			faults = append(faults, f.Active)
		}
	}
	select {
	case <-a.changed:
	default:
	}
	return faults
}

// undisturbed returns a function that reports whether no fault has begun since, and the account owns all active ones.
func (a *ledgerAccount) undisturbed() func() bool {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	begun := a.ledger.nextID
	alone := !slices.ContainsFunc(a.ledger.active, func(f *activeFault) bool { return f.owner != a || f.Changing })
	return func() bool {
		a.ledger.mu.Lock()
		defer a.ledger.mu.Unlock()
		return alone && a.ledger.nextID == begun
	}
}

// remaining returns the faults that are left to heal when the stream has ended.
func (a *ledgerAccount) remaining() []*activeFault {
	a.ledger.mu.Lock()
	defer a.ledger.mu.Unlock()
	return lists.Filter(a.ledger.active, func(f *activeFault) bool { return f.owner == a && f.injection != nil })
}
