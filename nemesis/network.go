package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/scheduler"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// unplug removes the network interfaces of nodes until it is healed. Unlike a partition, it also cuts off clients.
var unplug = nodeFamily("unplug", Family{
	About:     "disconnect nodes from all other nodes and from clients",
	Selectors: anyNodesOrHolder,
	Deeds: fault.ActionKinds{"unplug": holdAction("disconnect nodes from the network", capability.NodeUnplug, node.State{
		Name: "unplugged", NoNetwork: true,
		Enter: func(ctx context.Context, n node.Node) error {
			u, ok := n.(node.Unplugger)
			if !ok {
				return unsupported("unplug nodes")
			}
			return u.Unplug(ctx)
		},
		Leave: func(ctx context.Context, n node.Node) error {
			if u, ok := n.(node.Unplugger); ok {
				return u.Plug(ctx)
			}
			return nil
		},
	})},
}, nil)

// The variants of delays: well below a typical election timeout, above it, and varying by message.
var (
	delayVariants = []string{"short", "long", "jittery"}
	delays        = map[string]delaySettings{
		"short":   {By: fault.Duration(50 * time.Millisecond)},
		"long":    {By: fault.Duration(500 * time.Millisecond)},
		"jittery": {By: fault.Duration(20 * time.Millisecond), Jitter: fault.Duration(200 * time.Millisecond)},
	}
)

var delay = linkFamily("delay", Family{
	About: "delay messages", Variants: delayVariants, amount: delayAmount, Rare: true,
	Deeds: fault.ActionKinds{"delay": linkAction("delay messages", capability.LinkDelay,
		func(links []node.Link) history.Impact { return history.Impact{Slow: links} },
		func(s delaySettings) (node.Impairment, error) {
			i := node.Impairment{Delay: time.Duration(s.By), Jitter: time.Duration(s.Jitter)}
			if i.Delay <= 0 || i.Jitter < 0 || i.Delay+i.Jitter > longestDelay {
				return i, fmt.Errorf(`"by" must be above 0s, "jitter" at least 0s, and their sum at most %v, got %v and %v`,
					longestDelay, i.Delay, i.Jitter)
			}
			return i, nil
		})},
	hints: scheduler.Hints{Scaled: scaledDelay},
}, delays)

// scaledDelay returns the random scheduler's delay fault. Half of these faults have jitter, and half delay only the
// incoming or only the outgoing links.
func scaledDelay(r *rand.Rand, v fault.View, sel string, by time.Duration) *fault.Fault {
	settings := delaySettings{By: fault.Duration(by)}
	if r.IntN(2) == 0 {
		settings.Jitter = settings.By
	}
	f := linkFault(v, "delay", "", sel, selector.Nodes(r, v, sel), "delay", settings)
	direction := r.IntN(4)
	if f == nil || direction > 1 {
		return f
	}
	incoming := direction == 0
	links := slices.DeleteFunc(slices.Clone(f.Deeds[0].Links), func(l node.Link) bool {
		return slices.Contains(f.Nodes, l.To) != incoming && slices.Contains(f.Nodes, l.From) == incoming
	})
	if selector.InUse(v, links) {
		f.Deeds[0].Links = links
	}
	return f
}

// longestDelay is the longest delay that can be measured within the timeout of an injection.
const longestDelay = 3 * time.Second

type delaySettings struct {
	By     fault.Duration `json:"by"`               // the delay of each message; at most 3s, including Jitter
	Jitter fault.Duration `json:"jitter,omitempty"` // the maximum random extra delay of each message
}
