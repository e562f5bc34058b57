package streams

import (
	"context"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/wait"
)

// scheduledDriver drives one fault of a [fault.Schedule] in one round.
type scheduledDriver struct {
	stream *faultStream
	fault  fault.Scheduled
	kinds  fault.ActionKinds
	names  *renaming // shared by all faults of the schedule
	step   int       // see [history.FaultEvent].Step
	// start and end are those of its round. The end is 0 if the schedule does not repeat.
	start, end time.Duration
	// began receives whether the fault begins or is left out. previous is that channel of the fault before it.
	began    chan<- bool
	previous <-chan bool
}

// scheduledDrivers returns the drivers of some rounds of a schedule, which may be nil. They lack their streams.
func scheduledDrivers(s *fault.Schedule, rounds int, kinds fault.ActionKinds) (all []scheduledDriver) {
	if s == nil {
		return nil
	}
	names := &renaming{}
	var previous chan bool
	for round := range rounds {
		start := time.Duration(round) * time.Duration(s.Every)
		for i, f := range s.Faults {
			began := make(chan bool, 1)
			d := scheduledDriver{
				fault: f, kinds: kinds, names: names, start: start, end: start + time.Duration(s.Every),
				began: began, previous: previous,
			}
			if s.Required {
				d.step = i + 1
			}
			all = append(all, d)
			previous = began
		}
	}
	return all
}

// run injects the fault at its time. It holds it as long as the schedule says, even beyond the end of ctx, unless a
// finding has ended the load or the whole run ends.
func (d scheduledDriver) run(ctx, whole context.Context) {
	defer close(d.began) // even after a panic
	s, planned := d.stream, d.fault
	s.step = d.step
	f, missed := d.await(ctx)
	d.began <- missed == ""
	if missed != "" {
		f = planned.Fault
		if f == nil {
			f = &fault.Fault{Family: planned.Pick.Name}
		}
		s.skip(planned.Stream, *f, missed)
		return
	}

	if planned.Leader != "" {
		var end func()
		f, end = d.names.begin(*f, planned.Leader, s.env.Observer.View(s.env.Cluster))
		defer end()
		defer s.healRemaining()
	}
	before := s.env.Events.Snapshot()
	s.inject(ctx, s.faults.open(planned.Stream, *f), d.kinds)

	held, cancel := context.WithTimeout(whole, time.Duration(planned.For))
	defer cancel()
	defer context.AfterFunc(ctx, func() {
		if s.env.FailedFast() {
			cancel()
		}
	})()
	if planned.Until == nil {
		<-held.Done()
	} else {
		s.env.Events.Await(held, before, *planned.Until)
	}
}

// await returns the fault when it is due, or the reason why it never was.
func (d scheduledDriver) await(ctx context.Context) (_ *fault.Fault, missed string) {
	env, planned := d.stream.env, d.fault
	round := ctx
	if d.end > 0 {
		var cancel context.CancelFunc
		round, cancel = context.WithTimeout(ctx, d.end)
		defer cancel()
	}

	due := d.start + time.Duration(planned.At)
	if planned.Relative {
		if !<-d.previous {
			return nil, "the previous fault was left out"
		}
		due = time.Duration(planned.At)
	}
	if !wait.Sleep(ctx, due) {
		return nil, "the load ended before the fault was due"
	}
	if planned.When != nil && !env.Events.Await(round, env.Events.Snapshot(), *planned.When) {
		return nil, fmt.Sprintf("%s never fired", planned.When)
	}

	f := planned.Fault
	for f == nil {
		f = planned.Pick.Nemesis.Next(d.stream.rand, d.view(ctx))
		if f == nil && !wait.Sleep(round, RetryInterval) {
			return nil, "no node matched its target selector"
		}
	}
	return f, ""
}

// view returns the view from which the fault is chosen. The step of a reproducer cannot wait for statuses. If its nodes
// are renamed afterwards, their states say nothing.
func (d scheduledDriver) view(ctx context.Context) fault.View {
	env := d.stream.env
	if d.step == 0 && d.fault.Leader == "" {
		return env.view(ctx)
	}
	v := env.Observer.View(env.Cluster)
	v.Can = env.capabilities()
	if d.fault.Leader != "" {
		v.Up = v.Nodes
		v.Unplugged = nil
		v.Stranded = nil
		v.Leaders = []string{d.fault.Leader}
	}
	return v
}
