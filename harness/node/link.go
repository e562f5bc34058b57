package node

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
)

// Link is the network path from one node to another, in one direction.
type Link = history.Link

// Impairment describes the faults of a link. The zero value is a healthy link.
type Impairment struct {
	// Drop loses everything silently: nothing is refused, reset or closed.
	Drop bool `json:"drop,omitempty"`
	// Refuse, which needs Drop, ends that silence: the receiver answers each TCP segment with a reset, as a firewall
	// may. Connections then break, and new ones are refused at once.
	Refuse bool `json:"refuse,omitempty"`
	// Loss is the share of packets that are lost at random, from 0 to 1.
	Loss float64 `json:"loss,omitempty"`
	// Delay is added to the latency of each packet. Jitter is the maximum of a further delay, chosen at random for each
	// packet. Neither changes the order of the packets.
	Delay  time.Duration `json:"delay_ns,omitempty"`
	Jitter time.Duration `json:"jitter_ns,omitempty"`
	// Rate limits the bandwidth in bytes per second, unless it is 0. Excess traffic is queued; see [MaxQueueDelay].
	Rate int64 `json:"bytes_per_s,omitempty"`
	// Reorder is the share of packets that are delayed by [ReorderDelay], so that later ones overtake them. Duplicate is
	// the share that arrives twice. Corrupt is the share in which one bit is flipped; the receiver discards such a
	// packet because its checksum is wrong. All shares are from 0 to 1.
	Reorder   float64 `json:"reorder,omitempty"`
	Duplicate float64 `json:"duplicate,omitempty"`
	Corrupt   float64 `json:"corrupt,omitempty"`
	// Hold keeps all packets back, and delivers them in order when it ends. Packets that exceed the fleet's buffer are
	// lost, and so are all held packets if the link is cut.
	Hold bool `json:"hold,omitempty"`
	// HoldConnection, unless it is 0, does the same to one TCP connection only. The fleet watches the link for a moment,
	// and ranks its connections by the data that they send over it: 1 selects the busiest, 2 the next, and a number
	// beyond the last selects the last.
	HoldConnection int `json:"hold_connection,omitempty"`
	// ResetConnection, unless it is 0, resets one TCP connection. With 1, it is the next one that sends data. With a
	// higher rank, the fleet first watches the link, and spares the busier connections for up to a second.
	ResetConnection int `json:"reset_connection,omitempty"`
}

// ReorderDelay is how long a reordered packet is delayed.
const ReorderDelay = 10 * time.Millisecond

// MaxQueueDelay is the longest time that a packet waits on a rate-limited link. A packet that would wait longer is
// lost, as in a router whose buffer is full. The local fleet loses nothing; it blocks the sender instead.
const MaxQueueDelay = 2 * time.Second

// Validate returns an error if a value is out of range.
func (i Impairment) Validate() error {
	for what, share := range map[string]float64{
		"loss": i.Loss, "reorder": i.Reorder, "duplicate": i.Duplicate, "corrupt": i.Corrupt,
	} {
		if !(share >= 0 && share <= 1) {
			return fmt.Errorf("%s must be from 0 to 1, got %v", what, share)
		}
	}
	if i.Delay < 0 || i.Jitter < 0 || i.Rate < 0 {
		return fmt.Errorf("delay, jitter and rate must not be negative, got %v, %v and %d", i.Delay, i.Jitter, i.Rate)
	}
	if i.Refuse && !i.Drop {
		return errors.New("only a link that drops its packets can refuse connections")
	}
	if i.HoldConnection < 0 {
		return fmt.Errorf("the rank of a held connection must not be negative, got %d", i.HoldConnection)
	}
	if i.ResetConnection < 0 {
		return fmt.Errorf("the rank of a reset connection must not be negative, got %d", i.ResetConnection)
	}
	return nil
}

// And combines two impairments of one link. If both hold a connection, only that of i is held.
func (i Impairment) And(other Impairment) Impairment {
	either := func(a, b float64) float64 { return 1 - (1-a)*(1-b) }
	narrower := min(i.Rate, other.Rate)
	if narrower == 0 {
		narrower = max(i.Rate, other.Rate)
	}
	return Impairment{
		Drop: i.Drop || other.Drop, Refuse: i.Refuse || other.Refuse, Loss: either(i.Loss, other.Loss),
		Delay: i.Delay + other.Delay, Jitter: i.Jitter + other.Jitter, Rate: narrower,
		Reorder: either(i.Reorder, other.Reorder), Duplicate: either(i.Duplicate, other.Duplicate),
		Corrupt: either(i.Corrupt, other.Corrupt),
		Hold:    i.Hold || other.Hold, HoldConnection: cmp.Or(i.HoldConnection, other.HoldConnection),
		ResetConnection: cmp.Or(i.ResetConnection, other.ResetConnection),
	}
}

// Needs returns the capabilities that a fleet needs for this impairment.
func (i Impairment) Needs() (needs []capability.Name) {
	for _, n := range []struct {
		wanted bool
		need   capability.Name
	}{
		{i.Drop, capability.LinkCut},
		{i.Refuse, capability.LinkRefuse},
		{i.Loss > 0, capability.LinkLoss},
		{i.Delay > 0 || i.Jitter > 0, capability.LinkDelay},
		{i.Rate > 0, capability.LinkRate},
		{i.Reorder > 0, capability.LinkReorder},
		{i.Duplicate > 0, capability.LinkDuplicate},
		{i.Corrupt > 0, capability.LinkCorrupt},
		{i.Hold, capability.LinkHold},
		{i.HoldConnection > 0, capability.LinkHoldConnection},
		{i.ResetConnection > 0, capability.LinkReset},
	} {
		if n.wanted {
			needs = append(needs, n.need)
		}
	}
	return needs
}

// Traffic has the counters of a link.
type Traffic struct {
	Passed  uint64 `json:"passed"`  // in bytes
	Dropped uint64 `json:"dropped"` // in bytes
	// These count the passed packets that were queued by a rate limit, reordered, duplicated, or corrupted.
	Queued     uint64 `json:"queued,omitempty"`
	Overtaken  uint64 `json:"overtaken,omitempty"`
	Duplicated uint64 `json:"duplicated,omitempty"`
	Corrupted  uint64 `json:"corrupted,omitempty"`
	// Held counts the bytes that arrived while the whole link was held. They do not count as passed. Stalled counts the
	// passed packets that were then kept back because their connection was held.
	Held    uint64 `json:"held,omitempty"`
	Stalled uint64 `json:"stalled,omitempty"`
	// Resets counts the connections that were reset.
	Resets uint64 `json:"resets,omitempty"`
}

// And adds two sets of counters.
func (t Traffic) And(other Traffic) Traffic {
	return Traffic{
		Passed: t.Passed + other.Passed, Dropped: t.Dropped + other.Dropped,
		Queued: t.Queued + other.Queued, Overtaken: t.Overtaken + other.Overtaken,
		Duplicated: t.Duplicated + other.Duplicated, Corrupted: t.Corrupted + other.Corrupted,
		Held: t.Held + other.Held, Stalled: t.Stalled + other.Stalled, Resets: t.Resets + other.Resets,
	}
}

// Flap has the mean durations for which flapping links are cut and open. Each duration is chosen at random from Seed.
type Flap struct {
	Cut, Open time.Duration
	Seed      uint64
}
