package history

import "slices"

// Link is the way from one node to another. The way back is another link.
type Link struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// String returns "n1>n2".
func (l Link) String() string { return l.From + ">" + l.To }

// Both returns a link and the way back.
func (l Link) Both() []Link { return []Link{l, {From: l.To, To: l.From}} }

// Clients is one end of the links between nodes and all clients, the harness's own questions included.
const Clients = "clients"

// Takes describes the effect of a fault while it is in force: which nodes and links do not work, or not as they
// should. Code that asks whether a quorum is left needs only this, and not the kind of the fault.
type Takes struct {
	// Down are nodes that do not run, or that nobody reaches.
	Down []string `json:"down,omitempty"`
	// Killed, Paused and Unplugged say how nodes are down: their processes ended, their processes are stopped, or they
	// have no network. Unsynced are killed nodes that lose the data which they had not synced. By default, all four
	// follow from the capabilities that an action needs: node.kill, node.pause, node.unplug and node.disk.
	Killed    []string `json:"killed,omitempty"`
	Paused    []string `json:"paused,omitempty"`
	Unplugged []string `json:"unplugged,omitempty"`
	Unsynced  []string `json:"unsynced,omitempty"`
	// Cut are links that lose everything; Lossy lose some, and Slow are late.
	Cut   []Link `json:"cut,omitempty"`
	Lossy []Link `json:"lossy,omitempty"`
	Slow  []Link `json:"slow,omitempty"`
	// Garbled are links over which packets come in another order than they were sent, or twice.
	Garbled []Link `json:"garbled,omitempty"`
	// Stranded are nodes that clients cannot talk to, although they run and reach each other.
	Stranded []string `json:"stranded,omitempty"`
	// Disk and Clock are nodes whose disk or clock is not as it should be.
	Disk  []string `json:"disk,omitempty"`
	Clock []string `json:"clock,omitempty"`
	// Erased are nodes that lose data which they had synced. By default, these are the nodes that are down under an
	// action that needs the capability node.wipe or node.rot.
	Erased []string `json:"erased,omitempty"`
	// Version are nodes that run another version of the server.
	Version []string `json:"version,omitempty"`
	// Past says that the store may have forgotten all but the newest version of each key.
	Past bool `json:"past,omitempty"`
	// ReadOnly says that the whole cluster refuses writes.
	ReadOnly bool `json:"read_only,omitempty"`
}

// And returns what two takes come to.
func (t Takes) And(other Takes) Takes {
	return Takes{
		Down: slices.Concat(t.Down, other.Down), Cut: slices.Concat(t.Cut, other.Cut),
		Lossy: slices.Concat(t.Lossy, other.Lossy), Slow: slices.Concat(t.Slow, other.Slow),
		Killed: slices.Concat(t.Killed, other.Killed), Unsynced: slices.Concat(t.Unsynced, other.Unsynced),
		Paused: slices.Concat(t.Paused, other.Paused), Unplugged: slices.Concat(t.Unplugged, other.Unplugged),
		Garbled:  slices.Concat(t.Garbled, other.Garbled),
		Stranded: slices.Concat(t.Stranded, other.Stranded),
		Erased:   slices.Concat(t.Erased, other.Erased),
		Version:  slices.Concat(t.Version, other.Version),
		Disk:     slices.Concat(t.Disk, other.Disk), Clock: slices.Concat(t.Clock, other.Clock),
		Past: t.Past || other.Past, ReadOnly: t.ReadOnly || other.ReadOnly,
	}
}

// Quorate reports whether some node that runs can talk, both ways, with enough others of the given ones for a majority.
// It is true of no nodes: it is not known who there is.
func (t Takes) Quorate(nodes []string) bool {
	return len(nodes) == 0 || slices.ContainsFunc(nodes, func(n string) bool {
		return !slices.Contains(t.Down, n) && t.majority(n, nodes)
	})
}

// Served reports whether clients can write: they reach a node that has a quorum, and the cluster is not read-only.
func (t Takes) Served(nodes []string) bool {
	if t.ReadOnly {
		return false
	}
	return len(nodes) == 0 || slices.ContainsFunc(nodes, func(n string) bool {
		return !slices.Contains(t.Down, n) && !slices.Contains(t.Stranded, n) && t.majority(n, nodes)
	})
}

// CutOff reports whether a node cannot talk, both ways, with enough of the others for a majority, whether or not it
// runs.
func (t Takes) CutOff(node string, nodes []string) bool {
	return !Takes{Cut: t.Cut}.majority(node, nodes)
}

func (t Takes) majority(node string, nodes []string) bool {
	reach := 0
	for _, o := range nodes {
		cut := slices.Contains(t.Cut, Link{node, o}) || slices.Contains(t.Cut, Link{o, node})
		if o == node || !slices.Contains(t.Down, o) && !cut {
			reach++
		}
	}
	return reach > len(nodes)/2
}

// Spares reports whether a node runs as it should and reaches clients, whatever is taken from its links to others. An
// operation that takes nothing, such as a defragmentation, spares nobody, because it is not known whom it holds up.
func (t Takes) Spares(node string) bool {
	toClients := slices.DeleteFunc(slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled), func(l Link) bool {
		return l.From != Clients && l.To != Clients
	})
	held := slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Version, ends(toClients))
	return len(t.members()) > 0 && !slices.Contains(held, node)
}

// members returns all nodes that are named.
func (t Takes) members() []string {
	links := slices.Concat(t.Cut, t.Lossy, t.Slow, t.Garbled)
	return slices.Concat(t.Down, t.Stranded, t.Disk, t.Clock, t.Version, ends(links))
}
