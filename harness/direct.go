package harness

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// directed is a lane whose director decides when faults begin and end.
type directed struct {
	*run
	Lane
	director Director
	rand     *rand.Rand
	began    time.Time // the load
	until    time.Time // faults go on

	acting  sync.WaitGroup
	changed chan struct{} // has room for one: a fault of the director's has come into force, or is gone
	mu      sync.Mutex
	board   []*heldFault // the oldest first
	failed  error        // of heals
}

// act carries out the director's moves until ctx ends, and then heals the remaining faults one after the other. Until
// then, faults are injected and healed concurrently, because it takes long to confirm some of them. A fault that has
// just come into force when ctx ends is held for a moment before it is healed, unless the whole run ends.
func (d *directed) act(ctx, whole context.Context) (err error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	defer func() {
		d.acting.Wait()
		err = errors.Join(err, d.failed)
		latest := -leastStanding
		for _, f := range d.board {
			latest = max(latest, f.Since)
		}
		sleep(whole, latest+leastStanding-time.Since(d.began)) // what is in force for less is hardly a fault
		for _, f := range d.board {
			err = errors.Join(err, d.heal(f.active))
		}
	}()
	if !sleep(ctx, firstCalm) {
		return nil
	}
	d.warmUp(ctx)
	for ctx.Err() == nil {
		seen := d.events.until()
		move := d.director.Next(d.rand, d.view(seen))
		if ctx.Err() != nil {
			return nil
		}
		d.make(ctx, end, move)
		d.wait(ctx, move, seen)
	}
	return nil
}

// make starts to carry out a move in the background: it injects the new fault, and then heals the faults that the
// move names. Faults that do not exist, or that are being injected or healed already, are left alone.
func (d *directed) make(ctx context.Context, end context.CancelFunc, move Move) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var over []*heldFault
	for _, f := range d.board {
		if slices.Contains(move.Heal, f.ID) && !f.Changing {
			f.Changing = true
			over = append(over, f)
		}
	}
	var begun *heldFault
	if move.Start != nil {
		begun = &heldFault{Standing: Standing{ID: d.faults.nextID(), Fault: *move.Start, Changing: true}}
		d.board = append(d.board, begun)
	}
	if begun == nil && len(over) == 0 {
		return
	}
	d.acting.Go(func() {
		defer d.crashed("the nemesis")
		if begun != nil {
			active := d.inject(ctx, begun.ID, d.Name, d.Deeds, begun.Fault)
			d.change(func() { begun.active, begun.Since, begun.Changing = active, time.Since(d.began), false })
		}
		for _, f := range over {
			err := d.heal(f.active)
			d.change(func() {
				d.board = slices.DeleteFunc(d.board, func(other *heldFault) bool { return other == f })
				d.failed = errors.Join(d.failed, err)
			})
			if err != nil {
				end() // never go on measuring a cluster in an unknown state
			}
		}
	})
}

// change changes the board, and lets the director look at it.
func (d *directed) change(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
	select {
	case d.changed <- struct{}{}:
	default:
	}
}

// leastStanding is the minimum time for which a fault is held if it is healed by hand, or because the load ends.
const leastStanding = 50 * time.Millisecond

// wait waits for as long as a move says, for one of its events, or until a fault has come into force or is gone.
func (d *directed) wait(ctx context.Context, m Move, seen happened) {
	waiting, cancel := context.WithTimeout(ctx, m.Wait)
	defer cancel()
	if len(m.Until) > 0 {
		d.acting.Go(func() { // which ends with the waiting
			d.events.awaitAny(waiting, m.Until, seen)
			cancel()
		})
	}
	select {
	case <-waiting.Done():
	case <-d.changed:
	}
}

// view returns what the director sees. It reads the list of faults before it looks at the nodes, so that the list
// includes every fault that may have changed a node by then.
func (d *directed) view(seen happened) View {
	var standing []Standing
	d.mu.Lock()
	for _, f := range d.board {
		standing = append(standing, f.Standing)
	}
	select {
	case <-d.changed: // which is in what was just looked at
	default:
	}
	d.mu.Unlock()
	v := d.cluster.view(d.observe.recent)
	v.Can, v.Standing, v.Events = CanOn(d.Fleet.Can(), d.Target), standing, seen.counts
	v.Elapsed, v.Left = time.Since(d.began), time.Until(d.until)
	if needs := d.workloadNeeds(); slices.Contains(needs, Lease) || slices.Contains(needs, Lock) {
		// Leases and locks are safe only if clocks agree, so faults of clocks must be asked for explicitly.
		v.Can = Missing(v.Can, []Capability{NodeClock})
	}
	v.Timing = timingOf(d.Target)
	if t, ok := d.Target.(Trimmed); ok {
		v.LogKept = t.LogKept()
	}
	if h, ok := workloadThatIs[Holding](d.Test); ok {
		v.Lease = h.Lease()
	}
	return v
}

func timingOf(t Target) *history.Timing {
	if timed, ok := t.(Timed); ok {
		timing := timed.Timing()
		return &timing
	}
	return nil
}
