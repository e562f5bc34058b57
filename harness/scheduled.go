package harness

import (
	"context"
	"fmt"
	"time"
)

// scheduledDriver drives one fault of a [Schedule].
type scheduledDriver struct {
	stream *faultStream
	fault  Scheduled
	kinds  Deeds
	// failedFast reports whether a finding has ended the load.
	failedFast func() bool
}

// run injects the fault at its time. It holds it as long as the schedule says, even beyond the end of ctx, unless a
// finding has ended the load or the whole run ends.
func (d scheduledDriver) run(ctx, whole context.Context) {
	s, planned := d.stream, d.fault
	fault, missed := d.await(ctx)
	if missed != "" {
		if fault = planned.Fault; fault == nil {
			fault = &Fault{Family: planned.Pick.Name}
		}
		s.skip(planned.Lane, *fault, missed)
		return
	}
	s.inject(ctx, s.faults.open(planned.Lane, *fault), d.kinds)
	held, cancel := context.WithCancel(whole)
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if d.failedFast() {
			cancel()
		}
	})()
	sleep(held, time.Duration(planned.For))
}

// await returns the fault when it is due, or the reason why it never was.
func (d scheduledDriver) await(ctx context.Context) (fault *Fault, missed string) {
	env, planned := d.stream.env, d.fault
	if !sleep(ctx, time.Duration(planned.At)) {
		return nil, "the load ended before the fault was due"
	}
	if planned.When != nil && !env.events.await(ctx, env.events.snapshot(), *planned.When) {
		return nil, fmt.Sprintf("%s never fired", planned.When)
	}
	for fault = planned.Fault; fault == nil; {
		if fault = planned.Pick.Nemesis.Next(d.stream.rand, env.view(ctx)); fault == nil && !sleep(ctx, retryInterval) {
			return nil, "no node matched its target selector"
		}
	}
	return fault, ""
}
