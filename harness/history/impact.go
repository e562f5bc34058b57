package history

import "slices"

// Link is the network path from one node to another, in one direction.
type Link struct {
	From string `json:"from"` // the sending node
	To   string `json:"to"`   // the receiving node
}

// String returns "n1>n2".
func (l Link) String() string { return l.From + ">" + l.To }

// Both returns the link and its reverse.
func (l Link) Both() []Link { return []Link{l, {From: l.To, To: l.From}} }

// Clients stands for all clients, including the harness's own, as one end of a [Link].
const Clients = "clients"

// Impact says which nodes and links are down or impaired while a fault is in effect. That is enough to tell whether a
// quorum is left, whatever the kind of the fault.
type Impact struct {
	// Down are the nodes that do not run, or have no network.
	Down []string `json:"down,omitempty"`
	// Killed, Paused and Unplugged say how nodes are down: their processes ended, their processes are stopped, or they
	// have no network. Unsynced are killed nodes that lose the data which they had not synced. In Go, all four follow
	// by default from the capabilities that an action needs: node.kill, node.pause, node.unplug and node.disk.
	Killed    []string `json:"killed,omitempty"`
	Paused    []string `json:"paused,omitempty"`
	Unplugged []string `json:"unplugged,omitempty"`
	Unsynced  []string `json:"unsynced,omitempty"`
	// Stopped are killed nodes that were first asked to shut down.
	Stopped []string `json:"stopped,omitempty"`
	// Cut links drop everything, Lossy links drop some packets, and Slow links delay them.
	Cut   []Link `json:"cut,omitempty"`
	Lossy []Link `json:"lossy,omitempty"`
	Slow  []Link `json:"slow,omitempty"`
	// Stalled are lossy links that may keep back one kind of message for good, while they deliver others.
	Stalled []Link `json:"stalled,omitempty"`
	// Garbled are links that reorder or duplicate packets.
	Garbled []Link `json:"garbled,omitempty"`
	// Stranded are nodes that clients cannot talk to, although they run and reach each other.
	Stranded []string `json:"stranded,omitempty"`
	// Disk and Clock are the nodes with a disk fault or a clock fault.
	Disk  []string `json:"disk,omitempty"`
	Clock []string `json:"clock,omitempty"`
	// Erring are nodes of Disk on which calls fail, and which are not killed. They may exit on purpose, and are then
	// restarted. Otherwise they must serve as before once the errors end.
	Erring []string `json:"erring,omitempty"`
	// Full are nodes of Disk whose only error is a lack of space, which damages no data.
	Full []string `json:"full,omitempty"`
	// Reset are lossy links that lose nothing but one connection.
	Reset []Link `json:"reset,omitempty"`
	// Erased are nodes that lose data which they had synced. In Go, the default is the nodes that are down under an
	// action that needs the capability node.wipe or node.rot.
	Erased []string `json:"erased,omitempty"`
	// Frozen are nodes in which some threads are held, while the others run.
	Frozen []string `json:"frozen,omitempty"`
	// Version are nodes that run another version of the server.
	Version []string `json:"version,omitempty"`
	// Upgraded are the nodes of Version that keep it after the heal.
	Upgraded []string `json:"upgraded,omitempty"`
	// Past says that the store may have compacted all but the newest version of each key.
	Past bool `json:"past,omitempty"`
	// Transfer says that a leader was asked to hand over, which starts a term without a timeout.
	Transfer bool `json:"transfer,omitempty"`
	// Held says that one goroutine of a server is held for a moment, which ends no connection.
	Held bool `json:"held,omitempty"`
	// ReadOnly says that the whole cluster refuses writes.
	ReadOnly bool `json:"read_only,omitempty"`
	// Idle says that the clients begin no calls.
	Idle bool `json:"idle,omitempty"`
}

// And combines two impacts.
func (t Impact) And(other Impact) Impact {
	return Impact{
		Down: slices.Concat(t.Down, other.Down), Cut: slices.Concat(t.Cut, other.Cut),
		Lossy: slices.Concat(t.Lossy, other.Lossy), Slow: slices.Concat(t.Slow, other.Slow),
		Killed: slices.Concat(t.Killed, other.Killed), Unsynced: slices.Concat(t.Unsynced, other.Unsynced),
		Paused: slices.Concat(t.Paused, other.Paused), Unplugged: slices.Concat(t.Unplugged, other.Unplugged),
		Stalled:  slices.Concat(t.Stalled, other.Stalled),
		Garbled:  slices.Concat(t.Garbled, other.Garbled),
		Stranded: slices.Concat(t.Stranded, other.Stranded),
		Erased:   slices.Concat(t.Erased, other.Erased),
		Erring:   slices.Concat(t.Erring, other.Erring),
		Full:     slices.Concat(t.Full, other.Full),
		Reset:    slices.Concat(t.Reset, other.Reset),
		Frozen:   slices.Concat(t.Frozen, other.Frozen),
		Version:  slices.Concat(t.Version, other.Version),
		Upgraded: slices.Concat(t.Upgraded, other.Upgraded),
		Stopped:  slices.Concat(t.Stopped, other.Stopped),
		Disk:     slices.Concat(t.Disk, other.Disk), Clock: slices.Concat(t.Clock, other.Clock),
		Past: t.Past || other.Past, ReadOnly: t.ReadOnly || other.ReadOnly, Idle: t.Idle || other.Idle,
		Transfer: t.Transfer || other.Transfer, Held: t.Held || other.Held,
	}
}

// Quorate reports whether the two-way links of some running node connect it to a majority of the given nodes. It is
// true for an empty list, which means that the members are unknown.
func (t Impact) Quorate(nodes []string) bool {
	return len(nodes) == 0 || slices.ContainsFunc(nodes, func(n string) bool {
		return !slices.Contains(t.Down, n) && t.majority(n, nodes)
	})
}

// Served reports whether clients can write: they are not paused, they reach a node that has a quorum, and the
// cluster is not read-only.
// A node that needs a stalled link for its quorum can block the whole cluster: if it leads, its heartbeats may keep the
// others from replacing it, although it cannot commit.
func (t Impact) Served(nodes []string) bool {
	t.Cut = slices.Concat(t.Cut, t.Stalled)
	stuck := func(n string) bool {
		return slices.Contains(nodes, n) && !slices.Contains(t.Down, n) && !t.majority(n, nodes)
	}
	if t.ReadOnly || t.Idle || len(t.Frozen) > 0 || slices.ContainsFunc(ends(t.Stalled), stuck) {
		return false
	}
	return len(nodes) == 0 || slices.ContainsFunc(nodes, func(n string) bool {
		return !slices.Contains(t.Down, n) && !slices.Contains(t.Stranded, n) && t.majority(n, nodes)
	})
}

// Survivors returns a majority of the given members that are free of faults and reach each other and the clients, while
// each of the others is down or cut off from all of them in both directions. Any protocol that tolerates the failure
// of a minority must then make progress. It returns nil if there is no such majority.
func (t Impact) Survivors(members []string) []string {
	if t.ReadOnly || t.Idle {
		return nil
	}
	for _, anchor := range members {
		survivors := slices.DeleteFunc(slices.Clone(members), func(n string) bool {
			return slices.Contains(t.Down, n) || slices.Contains(t.Cut, Link{anchor, n})
		})
		if 2*len(survivors) > len(members) && t.sparesOnly(survivors, members) {
			return survivors
		}
	}
	return nil
}

// sparesOnly reports whether the impact leaves some members alone, and keeps all other members away from them.
func (t Impact) sparesOnly(survivors, members []string) bool {
	isOut := func(n string) bool { return slices.Contains(members, n) && !slices.Contains(survivors, n) }
	for _, n := range slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version) {
		if !isOut(n) {
			return false
		}
	}
	for _, l := range slices.Concat(t.Cut, t.Lossy, t.Slow, t.Stalled, t.Garbled) {
		if !isOut(l.From) && !isOut(l.To) {
			return false
		}
	}
	for _, n := range members {
		reaches := func(survivor string) bool {
			return !slices.Contains(t.Cut, Link{n, survivor}) || !slices.Contains(t.Cut, Link{survivor, n})
		}
		if isOut(n) && !slices.Contains(t.Down, n) && slices.ContainsFunc(survivors, reaches) {
			return false
		}
	}
	return true
}

// CutOff reports whether a node has too few working two-way links to form a majority. It does not matter whether the
// node is running.
func (t Impact) CutOff(node string, nodes []string) bool {
	return !Impact{Cut: t.Cut}.majority(node, nodes)
}

func (t Impact) majority(node string, nodes []string) bool {
	reach := 0
	for _, o := range nodes {
		cut := slices.Contains(t.Cut, Link{node, o}) || slices.Contains(t.Cut, Link{o, node})
		if o == node || !slices.Contains(t.Down, o) && !cut {
			reach++
		}
	}
	return reach > len(nodes)/2
}

// Spares reports whether a node is healthy and reaches clients, even if its links to other nodes are impaired. An empty
// impact, as of a defragmentation, spares no node, because it is unknown which nodes the operation delays.
func (t Impact) Spares(node string) bool {
	toClients := slices.DeleteFunc(slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled), func(l Link) bool {
		return l.From != Clients && l.To != Clients
	})
	held := slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version, ends(toClients))
	return len(t.members()) > 0 && !slices.Contains(held, node)
}

// members returns all nodes that the impact names.
func (t Impact) members() []string {
	links := slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled, t.Stalled)
	return slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Frozen, t.Version, ends(links))
}
