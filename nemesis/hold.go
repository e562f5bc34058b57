package nemesis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
)

// holdLinks is a partition whose links deliver their packets at the heal. Old messages then arrive in a burst, and the
// links work again at once, because no sender has to wait for its retransmission timer.
var holdLinks = newFamily(Family{
	About:     "partition nodes, and deliver the held packets at the heal",
	Variants:  partitionVariants,
	Selectors: partitionSelectors,
	Weight:    2,
	Deeds: fault.ActionKinds{"hold": linkAction("hold all that is sent, until the heal", capability.LinkHold,
		func(links []node.Link) history.Impact { return history.Impact{Cut: links} },
		func(noSettings) (node.Impairment, error) { return node.Impairment{Hold: true}, nil },
	)},
}, partitions("hold", "hold"))

// The variants of hold-connection. Under load, the busiest connection from a leader usually carries its entries.
const (
	busiest = "busiest"
	quieter = "quieter" // the second or third busiest
)

var connectionVariants = []string{busiest, quieter}

// holdConnection holds one TCP connection of some links. Servers that send heartbeats and entries over different
// connections then see a peer that is alive but silent on one matter.
var holdConnection = newFamily(Family{
	About:     "hold one TCP connection of links, while the others pass",
	Variants:  connectionVariants,
	Selectors: atMostMinority,
	Deeds:     fault.ActionKinds{"hold-connection": holdConnectionAction()},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	sel, variant = selector.Choose(r, v, sel, atMostMinority), random.Or(r, variant, connectionVariants)
	nodes := running(r, v, sel)
	links := busyLinks(r, v, nodes)
	if len(links) == 0 {
		return nil
	}
	settings := connectionSettings{Rank: 1}
	if variant == quieter {
		settings.Rank = 2 + r.IntN(2)
	}
	with, _ := json.Marshal(settings) // plain data always marshals
	return &fault.Fault{
		Family: "hold-connection", Variant: variant, Selector: sel, Nodes: nodes,
		Deeds: []fault.Action{{Kind: "hold-connection", Links: links, With: with}},
	}
})

// busyLinks returns links of nodes that are likely to carry a connection, in one direction: those from the leader or,
// one time in three, those to it. Without a leader, it returns the links from the nodes or those to them.
func busyLinks(r *rand.Rand, v fault.View, nodes []string) []node.Link {
	senders := selector.Up(v, v.Leaders)
	if len(senders) == 0 {
		senders = nodes
	}
	reverse := r.IntN(3) == 0
	return slices.DeleteFunc(selector.Around(v, nodes), func(l node.Link) bool {
		if reverse {
			l.From, l.To = l.To, l.From
		}
		return !slices.Contains(senders, l.From) || !slices.Contains(v.Up, l.To)
	})
}

type connectionSettings struct {
	Rank int `json:"rank,omitempty"` // which connection, by its amount of data; 1, the default, is the busiest
}

// holdConnectionAction returns the action that holds a connection. If none is in use, it holds the links as a whole,
// because a fault without an effect would leave the run's verdict unknown.
func holdConnectionAction() fault.ActionKind {
	kind := linkAction("hold one TCP connection of each link, until the heal", capability.LinkHoldConnection,
		func(links []node.Link) history.Impact { return history.Impact{Lossy: links, Stalled: links} },
		func(s connectionSettings) (node.Impairment, error) {
			if s.Rank < 0 {
				return node.Impairment{}, fmt.Errorf(`"rank" must be at least 1, got %d`, s.Rank)
			}
			return node.Impairment{HoldConnection: max(1, s.Rank)}, nil
		})
	holdOne := kind.Do
	kind.Needs = append(kind.Needs, capability.LinkHold)
	kind.Do = func(ctx context.Context, in *fault.Injection, d fault.Action) error {
		if err := holdOne(ctx, in, d); !errors.Is(err, fault.ErrNoConnection) {
			return err
		}
		in.CameTo("no connection was in use, so whole links were held")
		return in.Impair(ctx, node.Impairment{Hold: true}, d.Links...)
	}
	return kind
}
