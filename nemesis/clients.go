package nemesis

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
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
	About:  "cut clients off from nodes that still reach each other",
	Shapes: clientVariants,
	Aims:   atMostMinority,
	Rare:   true,
	Deeds: harness.Deeds{"strand": nodeAction(harness.DeedKind{
		About: "cut clients off from nodes",
		Needs: []harness.Capability{harness.ClientCut},
	}, func(nodes []string, s strandSettings) (impact history.Takes, err error) {
		if !slices.Contains(clientVariants, s.Lost) {
			return impact, fmt.Errorf("lost must be one of %v, got %q", clientVariants, s.Lost)
		}
		return history.Takes{Stranded: nodes}, nil
	}, strand)},
}, func(r *rand.Rand, v harness.View, variant, sel string) *harness.Fault {
	sel, variant = random.Or(r, sel, atMostMinority), random.Or(r, variant, clientVariants)
	return nodeFault("clients", variant, sel, running(r, v, sel), "strand", strandSettings{variant})
})

type strandSettings struct {
	Lost string `json:"lost"`
}

func strand(ctx context.Context, in *harness.Injection, nodes []string, s strandSettings) error {
	var links []harness.Link
	for _, n := range nodes {
		if s.Lost != answered {
			links = append(links, harness.Link{From: history.Clients, To: n})
		}
		if s.Lost != asked {
			links = append(links, harness.Link{From: n, To: history.Clients})
		}
	}
	return in.Impair(ctx, harness.Impairment{Drop: true}, links...)
}
