package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/internal/digest"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/internal/wire"
	"github.com/sunder-dev/sunder/harness/target"
)

// Tap is for the harness. Each member's agent captures the packets that it sends from or to the peer port. That is
// before any fault, because the packet rules are at the receiver.
func (f *Fleet) Tap(w target.RaftWire, members []string, d *digest.Digest) (read func(context.Context), err error) {
	if !f.can(capability.LinkTap) {
		return nil, errors.New(cmp.Or(f.lacks[capability.LinkTap], "the tap was turned off"))
	}
	ctx, cancel := context.WithTimeout(f.control, makeTimeout)
	defer cancel()
	f.tapped = members
	var addrs []netip.Addr
	for _, name := range members {
		addrs = append(addrs, f.pods[name].addr)
		if err := f.addSource(ctx, name, f.pods[name].agent, firstPort); err != nil {
			return nil, fmt.Errorf("packets cannot be captured: %w", err)
		}
	}
	return func(ctx context.Context) {
		a := wire.NewAssembler(addrs, firstPort, wire.ProtocolOf(w), d)
		defer a.Close()
		tap := nodeagent.Tap{Sources: f.tapSources, Ahead: f.ahead, Output: tapOutput{d, a}}
		tap.Run(ctx)
	}, nil
}

// tapOutput passes starts and syncs to a digest, and packets and their losses to its assembler.
type tapOutput struct {
	*digest.Digest
	*wire.Assembler
}

func (o tapOutput) Lost(why string) { o.Missed(why) }

// addSource adds an agent of a node to the tap, if there is one. A port of 0 captures no packets.
func (f *Fleet) addSource(ctx context.Context, name string, a *agent, port uint16) error {
	member := slices.Index(f.tapped, name)
	if member < 0 {
		return nil
	}
	if err := nodeagent.Do(ctx, a.conn, "Container.Tap", port); err != nil {
		return err
	}
	poll := func(ctx context.Context) (nodeagent.Activity, error) {
		return nodeagent.Call[nodeagent.Activity](ctx, a.conn, "Container.Activity", nodeagent.None{})
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sources = append(f.sources, nodeagent.Source{Member: member, Poll: poll})
	return nil
}

func (f *Fleet) tapSources() []nodeagent.Source {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.sources
}
