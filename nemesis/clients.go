package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// The variants say which direction of the clients' traffic is lost.
const (
	asked    = "requests"
	answered = "answers"
	bothWays = "both"
)

var clientVariants = []string{asked, answered, bothWays}

// cutClients cuts clients off from some nodes, while the nodes still reach each other.
var cutClients = newFamily(Family{
	About:     "cut clients off from nodes that still reach each other",
	Variants:  clientVariants,
	Selectors: atMostMinority,
	Rare:      true,
	Deeds: fault.ActionKinds{"strand": nodeAction(fault.ActionKind{
		About: "cut clients off from nodes",
		Needs: []capability.Name{capability.ClientCut},
	}, func(nodes []string, s strandSettings) (impact history.Impact, err error) {
		if !slices.Contains(clientVariants, s.Lost) {
			return impact, fmt.Errorf("lost must be one of %v, got %q", clientVariants, s.Lost)
		}
		return history.Impact{Stranded: nodes}, nil
	}, strand)},
}, func(r *rand.Rand, v fault.View, variant, sel string) *fault.Fault {
	sel, variant = random.Or(r, sel, atMostMinority), random.Or(r, variant, clientVariants)
	return nodeFault("clients", variant, sel, running(r, v, sel), "strand", strandSettings{variant})
})

type strandSettings struct {
	Lost string `json:"lost"` // the direction that is lost: "requests", "answers" or "both"
}

func strand(ctx context.Context, in *fault.Injection, nodes []string, s strandSettings) error {
	var links []node.Link
	for _, n := range nodes {
		if s.Lost != answered {
			links = append(links, node.Link{From: history.Clients, To: n})
		}
		if s.Lost != asked {
			links = append(links, node.Link{From: n, To: history.Clients})
		}
	}
	return in.Impair(ctx, node.Impairment{Drop: true}, links...)
}
