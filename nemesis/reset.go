package nemesis

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// reset breaks one connection between two members, as a firewall or a proxy does that has lost its state. Unlike after
// a crash, both processes go on, and neither knows how much the other has received.
var reset = newFamily(Family{
	About:     "reset one TCP connection between two members",
	Selectors: singleNode,
	Explicit:  true,
	Deeds: fault.ActionKinds{"reset": linkAction("reset one TCP connection of each link", capability.LinkReset,
		func(links []node.Link) history.Impact { return history.Impact{Lossy: links, Reset: links} },
		func(s resetSettings) (node.Impairment, error) {
			return node.Impairment{ResetConnection: s.SkipBusiest + 1}, checkSkipped(s.SkipBusiest)
		},
	)},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	sel = random.Or(r, sel, singleNode)
	nodes := running(r, v, sel)
	links := busyLinks(r, v, nodes)
	if len(links) == 0 {
		return nil
	}
	with, _ := json.Marshal(resetSettings{SkipBusiest: random.OneOf(r, 0, 1, maxSkipped)}) // plain data always marshals
	return &fault.Fault{
		Family: "reset", Selector: sel, Nodes: nodes,
		Deeds: []fault.Action{{Kind: "reset", Links: []node.Link{random.OneOf(r, links...)}, With: with}},
	}
})

type resetSettings struct {
	// SkipBusiest is how many of the busiest connections are reset only if no other one sends data for a while.
	SkipBusiest int `json:"spare,omitempty"`
}

// maxSkipped exceeds the number of files or connections that a server keeps busy.
const maxSkipped = 16

func checkSkipped(n int) error {
	if n < 0 || n > maxSkipped {
		return fmt.Errorf(`"spare" must be between 0 and %d, got %d`, maxSkipped, n)
	}
	return nil
}
