package workload

import "time"

// VariableLoad is a variable load: it returns the load for each moment of a run. It must be pure.
type VariableLoad func(elapsed time.Duration) Load

// Load says how many clients call, how fast, and where.
type Load struct {
	// Rate limits the calls per second of all clients together. 0 means no limit.
	Rate float64
	// Clients is the number of active clients. The others are idle.
	Clients int
	Crowd   Routing
	// Node is the index, modulo the number of nodes, of the node that all clients call if Crowd is [AtOne].
	Node int
}

// Routing says how clients are routed to nodes.
type Routing uint8

// The values of Crowd. They change how much the nodes differ: a leader that is cut off together with all clients
// accepts more writes that no other node has, and a node that no client calls has fewer requests of its own.
const (
	Spread   Routing = iota // each client chooses by itself; see harness.Test.Roam
	AtLeader                // all clients call the leader, if one is known
	AtOne                   // all clients call the same node
)
