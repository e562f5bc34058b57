package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/node"
)

// probeTimeout is how long an impairment may take to show on a link. Nodes that talk at all send many messages in
// this time.
const probeTimeout = 2 * time.Second

// linkCounter is a traffic counter that shows an impairment.
type linkCounter struct {
	key     string // in the evidence
	missing string // the error if the counter does not rise
	read    func(node.Traffic) uint64
}

// countsAtDelivery reports whether the counter rises only when a packet leaves the link, after all other impairments.
func (c linkCounter) countsAtDelivery() bool {
	return c.read(node.Traffic{Overtaken: 1, Duplicated: 1, Corrupted: 1}) > 0
}

var droppedBytes = linkCounter{"dropped_bytes", "nothing was lost", func(t node.Traffic) uint64 { return t.Dropped }}

// withheldBytes includes dropped bytes, because a held link drops what it cannot hold, and another fault may cut it.
var withheldBytes = linkCounter{
	"withheld_bytes", "nothing was held", func(t node.Traffic) uint64 { return t.Held + t.Dropped },
}

// countersOf returns the counters that confirm an impairment on each link. A cut link only drops, and a held link only
// holds. A delay has no counter; see [delayGauge]. For one connection, see [connectionCounter].
func countersOf(i node.Impairment) (counters []linkCounter) {
	if i.Drop {
		return []linkCounter{droppedBytes}
	}
	if i.Hold {
		return []linkCounter{withheldBytes}
	}
	add := func(wanted bool, key, missing string, read func(node.Traffic) uint64) {
		if wanted {
			counters = append(counters, linkCounter{key, missing, read})
		}
	}
	add(i.Loss > 0, droppedBytes.key, droppedBytes.missing, droppedBytes.read)
	add(i.Rate > 0, "queued_packets", "nothing was queued", func(t node.Traffic) uint64 { return t.Queued })
	add(i.Reorder > 0, "overtaken_packets", "nothing was reordered", func(t node.Traffic) uint64 { return t.Overtaken })
	add(i.Duplicate > 0, "duplicated_packets", "nothing was duplicated", func(t node.Traffic) uint64 {
		return t.Duplicated
	})
	add(i.Corrupt > 0, "corrupted_packets", "nothing was corrupted", func(t node.Traffic) uint64 { return t.Corrupted })
	return counters
}

// linkMonitor confirms impairments from the fleet's traffic counters.
type linkMonitor struct {
	links *linkTable
	nodes *nodeSet
}

// await waits until a counter has risen on every link that has a sender, and returns the traffic at that time.
func (m linkMonitor) await(
	ctx context.Context, ev *evidence, c linkCounter, links []node.Link, before map[node.Link]node.Traffic,
) (now map[node.Link]node.Traffic, err error) {
	timeout := probeTimeout
	if c.countsAtDelivery() {
		timeout += m.links.longestTransit(links)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	prober, probes := m.nodes.Fleet.(node.Prober)
	pending, began := links, time.Now()
	active, idle := m.splitBySender(links)
	noSender := func() error { return fmt.Errorf("not confirmed, because no node sends on these links: %v", idle) }
	err = awaitEffect(ctx, func() (done bool, err error) {
		if probes && time.Since(began) >= prober.Patience() {
			if err := prober.Probe(ctx, pending); err != nil {
				return false, fmt.Errorf("probe: %w", err)
			}
			if prober.Patience() > 0 {
				ev.noteEffect("probed", linkNames(pending), true)
			}
		}
		if now, err = m.links.shaper.Traffic(ctx, links); err != nil {
			return false, err
		}
		counted := make(map[string]uint64)
		for _, l := range links {
			if n, was := c.read(now[l]), c.read(before[l]); n > was {
				counted[l.String()] = n - was
			}
		}
		pending = lists.Filter(links, func(l node.Link) bool { return counted[l.String()] == 0 })
		if c.key != droppedBytes.key && c.key != withheldBytes.key { // the other counters need traffic that passes
			pending = lists.Without(pending, m.blocked(pending)...)
		}
		active, idle = m.splitBySender(pending)
		ev.noteEffect(c.key, counted, true)
		ev.note("sender_down", idle)
		if len(active) == 0 && len(counted) == 0 {
			if probes {
				return false, nil // a probe needs no sender
			}
			return false, noSender()
		}
		return len(active) == 0, nil
	})
	switch {
	case !errors.Is(err, errNotObserved):
		return now, err
	case len(active) == 0:
		return nil, noSender()
	}
	return now, fmt.Errorf("%s on %v within %v", c.missing, active, timeout)
}

// connectionCounter is a counter that shows the impairment of one connection.
type connectionCounter struct {
	key  string // in the evidence
	read func(node.Traffic) uint64
	// timeout is how long a fleet may take to choose a connection and to see another packet of it. Heartbeats are more
	// frequent than that.
	timeout time.Duration
}

var (
	stalledPackets   = connectionCounter{"stalled_packets", func(t node.Traffic) uint64 { return t.Stalled }, time.Second}
	resetConnections = connectionCounter{"resets", func(t node.Traffic) uint64 { return t.Resets }, 3 * time.Second}
)

// awaitConnection waits until a connection is impaired on any of the links. Not all links need to have one: probes
// cannot stand in for a connection, and two followers may have nothing to say to each other.
func (m linkMonitor) awaitConnection(
	ctx context.Context, ev *evidence, c connectionCounter, links []node.Link, before map[node.Link]node.Traffic,
) error {
	waiting, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	err := awaitEffect(waiting, func() (bool, error) {
		now, err := m.links.shaper.Traffic(waiting, links)
		if err != nil {
			return false, err
		}
		counted := make(map[string]uint64)
		for _, l := range links {
			if n, was := c.read(now[l]), c.read(before[l]); n > was {
				counted[l.String()] = n - was
			}
		}
		if len(counted) > 0 {
			ev.noteEffect(c.key, counted, true)
		}
		return len(counted) > 0, nil
	})
	if errors.Is(err, errNotObserved) && ctx.Err() == nil {
		return fmt.Errorf("%w on %v within %v", ErrNoConnection, linkNames(links), c.timeout)
	}
	return err
}

// splitBySender returns the sorted names of the active and the idle links. A link is idle if its sender is down or its
// receiver has no network. It can then neither confirm nor refute a fault.
func (m linkMonitor) splitBySender(links []node.Link) (active, idle []string) {
	senders := slices.Concat(m.nodes.Up(), m.nodes.where(m.nodes.OfRoles, nodeState.up), []string{history.Clients})
	unplugged := m.nodes.Unplugged()
	for _, l := range links {
		if slices.Contains(senders, l.From) && !slices.Contains(unplugged, l.To) {
			active = append(active, l.String())
		} else {
			idle = append(idle, l.String())
		}
	}
	slices.Sort(active)
	slices.Sort(idle)
	return active, idle
}

// blocked returns the links that deliver nothing, because they are cut or held, or one end is unplugged.
func (m linkMonitor) blocked(links []node.Link) []node.Link {
	unplugged := m.nodes.Unplugged()
	return lists.Filter(links, func(l node.Link) bool {
		return m.links.isCut(l) || slices.Contains(unplugged, l.From) || slices.Contains(unplugged, l.To)
	})
}

// checkStillCut returns an error if traffic has passed a link since its cut was confirmed, or if the link's counters
// were reset. In either case, the recorded fault is not what really happened.
func (m linkMonitor) checkStillCut(ctx context.Context, confirmed map[node.Link]node.Traffic) error {
	if confirmed == nil {
		return nil
	}
	links := slices.Collect(maps.Keys(confirmed))
	now, err := m.links.shaper.Traffic(ctx, links)
	if err != nil {
		return err
	}
	for _, l := range links {
		switch before, after := confirmed[l], now[l]; {
		case after.Passed < before.Passed || after.Dropped < before.Dropped:
			err = errors.Join(err, fmt.Errorf("the counters of link %v were reset while it was cut, "+
				"so another program may have removed the cut", l))
		case after.Passed > before.Passed:
			err = errors.Join(err, fmt.Errorf("link %v was cut, but %d bytes passed it", l, after.Passed-before.Passed))
		}
	}
	return err
}

// ErrNoConnection is fault.ErrNoConnection.
var ErrNoConnection = errors.New("no connection was in use")
