package netns

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/internal/digest"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/internal/wire"
	"github.com/sunder-dev/sunder/harness/target"
)

// NoTap keeps the fleet from reading the Raft messages between members. Call it before any other method.
func (f *Fleet) NoTap() { f.noTap = true }

// Tap is for the harness. It captures the packets that members send to each other's peer port, at the bridge's ends of
// their veth pairs. That is before any fault, because the packet rules are at the receiver. One socket serves all
// interfaces, so that an answer always comes after its question.
func (f *Fleet) Tap(w target.RaftWire, members []string, d *digest.Digest) (read func(context.Context), err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.noTap {
		return nil, errors.New("the tap was turned off")
	}
	var addrs []netip.Addr
	var interfaces []int
	for _, name := range members {
		addrs = append(addrs, f.places[name].addr)
		interfaces = append(interfaces, f.bridge.ends[slices.Index(f.order, name)].Attrs().Index)
	}
	c, err := nodehost.NewCapture(nodehost.CaptureConfig{
		Interfaces: interfaces, Port: firstPort, Bytes: ringBytes, Delay: ringDelay,
	})
	if err != nil {
		return nil, fmt.Errorf("packets cannot be captured: %w", err)
	}
	for i, name := range members {
		f.places[name].hooks = nodehost.Hooks{
			Starting: func(at time.Time) { d.Started(i, at) },
			Synced:   func(began, ended time.Time) { d.Synced(i, began, ended) },
		}
	}
	return func(ctx context.Context) {
		a := wire.NewAssembler(addrs, firstPort, wire.ProtocolOf(w), d)
		defer a.Close()
		if err := errors.Join(c.Read(ctx, a.Packet, a.Missed), c.Close()); err != nil {
			d.Lost(fmt.Sprintf("packets could not be read: %v", err))
		}
	}, nil
}

// The ring of the capture, which lasts for three quarters of a second while the controller waits for a CPU.
const (
	ringBytes = 32 << 20
	ringDelay = 3 * time.Millisecond
)
