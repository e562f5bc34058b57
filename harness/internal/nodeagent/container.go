package nodeagent

import (
	"net/netip"

	"github.com/sunder-dev/sunder/harness/node"
)

// This file has the arguments and results of the service "Container", which an agent in a container offers besides
// "Node".

// The directories in a node's container. Each is a volume.
const (
	DataDir = "/data"
	// ScratchDir has what a node's containers share besides its data.
	ScratchDir = "/.sunder/scratch"
	// ProgramDir has a copy of sunder, so that an agent runs in any image.
	ProgramDir = "/.sunder/bin"
	Program    = ProgramDir + "/sunder"
)

// Network describes the network of a node.
type Network struct {
	Own   netip.Prefix
	Peers []netip.Addr
	// Clients is where a probe of the link to the clients goes. It is sent only while that link drops it.
	Clients netip.Addr
}

// Links is the desired state of all links that a node's rules control.
type Links struct {
	// Number rises with each request, so that one that timed out and arrives late is refused.
	Number uint64
	From   map[netip.Addr]node.Impairment // a link that is not named is healthy
	// These cut the links from and to clients.
	CutRequests, CutAnswers bool
}

// Traffic has the counters of those links.
type Traffic struct {
	From              map[netip.Addr]node.Traffic
	Requests, Answers node.Traffic
}

// Activity is what has happened at an agent since it was last asked. Times are nanoseconds of the agent's wall clock.
type Activity struct {
	// Until is the time before which everything has been reported. Later things may be included.
	Until   int64
	Starts  []int64
	Syncs   [][2]int64 // when each began and ended
	Packets []Packet
	Lost    string // why packets may be missing
}

// Packet is an IP packet that a node has sent.
type Packet struct {
	At   int64
	Data []byte
}
