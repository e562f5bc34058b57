package target

import (
	"fmt"
	"slices"
	"strings"
)

// RaftProtocol names the wire format of a Raft library.
type RaftProtocol string

// The values of RaftProtocol.
const (
	EtcdRaft      RaftProtocol = "etcd/rafthttp"  // etcd's package rafthttp
	HashicorpRaft RaftProtocol = "hashicorp/raft" // its NetworkTransport
)

// Tappable is a target whose Raft messages can be read on the peer port, for the checker wire. It also lists
// [capability.RaftMessages] among its capabilities.
type Tappable interface{ RaftWire() RaftWire }

// RaftWire describes the Raft messages of a target.
type RaftWire struct {
	Protocol RaftProtocol
	// Prefix is what a Raft connection begins with, if [HashicorpRaft] shares its port with other protocols.
	Prefix string
	// NoSync says that members are configured not to sync, or keep their logs outside their data directories.
	NoSync bool
	// AllVote says that all nodes are voters from the start, except while one of them is being replaced. Only then is
	// the size of a quorum known.
	AllVote bool
}

// Validate returns an error if the messages cannot be decoded.
func (w RaftWire) Validate() error {
	known := []string{string(EtcdRaft), string(HashicorpRaft)}
	switch {
	case !slices.Contains(known, string(w.Protocol)):
		return fmt.Errorf("unknown Raft protocol %q; choose from %s; with another transport, leave out the field raft",
			w.Protocol, strings.Join(known, ", "))
	case w.Prefix != "" && w.Protocol != HashicorpRaft:
		return fmt.Errorf("only %s can have a prefix", HashicorpRaft)
	}
	return nil
}
