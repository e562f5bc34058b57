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
	About:    "reset one TCP connection between two members",
	Aims:     singleNode,
	Explicit: true,
	Deeds: fault.ActionKinds{"reset": linkAction("reset one TCP connection of each link", capability.LinkReset,
		func(links []node.Link) history.Impact { return history.Impact{Lossy: links, Reset: links} },
		func(s resetSettings) (node.Impairment, error) {
			return node.Impairment{ResetConnection: s.Spare + 1}, checkSpare(s.Spare)
		},
	)},
}, func(r *rand.Rand, v fault.View, _, sel string) *fault.Fault {
	sel = random.Or(r, sel, singleNode)
	nodes := running(r, v, sel)
	links := busyLinks(r, v, nodes)
	if len(links) == 0 {
		return nil
	}
	with, _ := json.Marshal(resetSettings{Spare: random.OneOf(r, 0, 1, maxSpare)}) // plain data always marshals
	return &fault.Fault{
		Family: "reset", Aim: sel, Nodes: nodes,
		Deeds: []fault.Action{{Kind: "reset", Links: []node.Link{random.OneOf(r, links...)}, With: with}},
	}
})

type resetSettings struct {
	// Spare is how many of the busiest connections are reset only if no other one sends data for a while.
	Spare int `json:"spare,omitempty"`
}

// maxSpare exceeds the number of files or connections that a server keeps busy.
const maxSpare = 16

func checkSpare(n int) error {
	if n < 0 || n > maxSpare {
		return fmt.Errorf(`"spare" must be between 0 and %d, got %d`, maxSpare, n)
	}
	return nil
}
