package nodeagent

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sunder-dev/sunder/harness/wait"
)

// A Source is an agent that reports the [Activity] of a member.
type Source struct {
	Member int
	Poll   func(context.Context) (Activity, error)
}

// TapOutput receives the activity of all members, in the controller's time.
type TapOutput interface {
	Started(member int, at time.Time)
	Synced(member int, began, ended time.Time)
	Packet(at time.Time, ip []byte)
	Lost(why string)
}

// Tap merges the activity of agents that share a kernel.
//
// The checks of Raft's rules need a packet to come after its causes: the request that it answers, the sync before it,
// and the start of its process. Different agents report these, each with its own delay. The merge is correct in three
// steps:
//
//  1. A cause is recorded before it can have an effect. The kernel captures a packet before it transmits it, and a sync
//     is noted before it returns. All agents read one clock, so an effect has a later time than its cause.
//  2. Each round asks all agents, and each reports everything before its Until. So everything before the smallest Until
//     is known.
//  3. Only the packets before that time are passed on, in order, after all known syncs and starts. The others wait for
//     the next round.
type Tap struct {
	// Sources returns the agents. The list may grow, before the new agent starts a process.
	Sources func() []Source
	// Ahead is how far the agents' clock is ahead of the controller's; see [ClockOffset].
	Ahead  time.Duration
	Output TapOutput

	waiting []Packet
}

const (
	// roundPause limits the cost of asking through the engine. It delays triggers.
	roundPause = 10 * time.Millisecond
	// maxDrift is how far the agents' clock may move against the controller's, before the times of messages can no
	// longer be compared with those of faults.
	maxDrift = 20 * time.Millisecond
)

// Run merges until ctx ends, and then once more. Until then it waits for an agent however long that takes, because an
// answer that nothing waits for would be lost, and with it the starts of processes.
func (t *Tap) Run(ctx context.Context) {
	polling, cancel := outlast(ctx)
	defer cancel()
	for more := true; more; {
		more = wait.Sleep(ctx, roundPause)
		if err := t.round(polling); err != nil {
			t.Output.Lost(fmt.Sprintf("packets could not be read: %v", err))
			return
		}
	}
}

func (t *Tap) local(at int64) time.Time { return time.Unix(0, at).Add(-t.Ahead) }

func (t *Tap) round(ctx context.Context) error {
	sources, asked := t.Sources(), time.Now()
	reports := make([]Activity, len(sources))
	var group errgroup.Group
	for i, s := range sources {
		group.Go(func() (err error) {
			reports[i], err = s.Poll(ctx)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	known, starts := int64(math.MaxInt64), map[int][]int64{}
	for i, a := range reports {
		if a.Lost != "" {
			t.Output.Lost(a.Lost)
		}
		if at := t.local(a.Until); asked.Sub(at) > maxDrift || time.Until(at) > maxDrift {
			t.Output.Lost("the engine's clock moved against this machine's")
		}
		member := sources[i].Member
		starts[member] = append(starts[member], a.Starts...)
		for _, sync := range a.Syncs {
			t.Output.Synced(member, t.local(sync[0]), t.local(sync[1]))
		}
		known, t.waiting = min(known, a.Until), append(t.waiting, a.Packets...)
	}
	for member, times := range starts { // a member may have several agents
		for _, at := range slices.Sorted(slices.Values(times)) {
			t.Output.Started(member, t.local(at))
		}
	}
	if len(t.Sources()) > len(sources) { // the new agent was not asked
		return nil
	}
	slices.SortStableFunc(t.waiting, func(a, b Packet) int { return cmp.Compare(a.At, b.At) })
	for len(t.waiting) > 0 && t.waiting[0].At < known {
		t.Output.Packet(t.local(t.waiting[0].At), t.waiting[0].Data)
		t.waiting = t.waiting[1:]
	}
	return nil
}

// ClockOffset measures how far a clock, which now reads, is ahead of this machine's. Each reading happened between its
// request and its answer, which bounds the offset. The result is 0 if the bounds allow that, as on a shared kernel.
func ClockOffset(now func() (int64, error)) (time.Duration, error) {
	const readings = 20
	least, most := time.Duration(math.MinInt64), time.Duration(math.MaxInt64)
	for range readings {
		asked := time.Now()
		read, err := now()
		if err != nil {
			return 0, err
		}
		least, most = max(least, time.Until(time.Unix(0, read))), min(most, time.Unix(0, read).Sub(asked))
	}
	if least <= 0 && 0 <= most {
		return 0, nil
	}
	return least + (most-least)/2, nil
}
