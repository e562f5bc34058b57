package harness

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// Companion is a node that runs beside the cluster without being a member of it. It is either a client in a process
// of its own, which can be paused, killed and cut off like a member, or a service that clients use in addition to the
// cluster.
type Companion struct {
	Name string
	// Dial returns a client that calls the cluster through the companion, in place of [Target].Dial. It is nil if the
	// companion is not a client.
	Dial func(ctx context.Context, n Node) (Client, error)
	// Spec says how it is launched. It is pure.
	Spec func(p Placement) NodeSpec
	// Ready returns nil if it serves, and otherwise says why it does not.
	Ready func(ctx context.Context, n Node) error
}

// Accompanied is a workload with companions.
type Accompanied interface {
	// Companions returns those of a test. It is pure.
	Companions(t *Test) []Companion
	// Heed reads a line that a companion prints, and returns the note that it is for the history, if it is one. Times on
	// the machine's monotonic clock become times of the run by at.
	Heed(line []byte, at func(monotonic int64) time.Duration) (f string, note json.RawMessage, ok bool)
}

// Holding is a workload whose clients hold something, such as a lock, so that faults can be aimed at who does.
type Holding interface {
	// Holds reports whether a client holds something once a call of its has ended.
	Holds(o Outcome) bool
	// Lease is how long a holder that nobody hears of keeps what it holds.
	Lease() time.Duration
}

// Beside is a fleet that must know which nodes are companions before [Fleet].Plan is called. The links from
// companions to members lead to the port for clients, not to the port on which members talk to each other.
type Beside interface {
	PlanBeside(companions []string)
}

func companionNames(list []Companion) (names []string) {
	for _, c := range list {
		names = append(names, c.Name)
	}
	return names
}

// clientNames returns the names of the companions that are clients. Faults hit only these, because the services that
// clients use in addition to the cluster are not under test.
func clientNames(list []Companion) []string {
	return companionNames(slices.DeleteFunc(slices.Clone(list), func(c Companion) bool { return c.Dial == nil }))
}

// companions returns those of a test.
func (t *Test) companions() []Companion {
	if a, ok := workloadThatIs[Accompanied](t); ok {
		return a.Companions(t)
	}
	return nil
}

// heedCompanion returns a writer that copies a companion's output to w, and adds the notes in it to the history.
func (r *run) heedCompanion(name string, w io.Writer) io.Writer {
	a, _ := workloadThatIs[Accompanied](r.Test) // which has started the companion
	at := func(monotonic int64) time.Duration { return time.Duration(monotonic - r.monotonic) }
	return &tap{Writer: w, see: func(line []byte) {
		defer r.crashed("the reading of the log of " + name)
		if f, note, ok := a.Heed(line, at); ok {
			r.log.Append(history.Event{Process: history.Observer, Kind: history.Note, F: f, Node: name, Value: note})
		}
	}}
}

// held notes which companions hold something, for faults to be aimed at.
func (w *worker) held(o Outcome) {
	h, ok := w.group.Workload.(Holding)
	if !ok {
		return
	}
	w.cluster.mu.Lock()
	defer w.cluster.mu.Unlock()
	if slot := w.group.first + w.index; h.Holds(o) {
		w.cluster.holders[slot] = w.node
	} else {
		delete(w.cluster.holders, slot)
	}
}

// clients returns the companions that are clients and run.
func (c *Cluster) clients() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(clientNames(c.Companions), func(name string) bool { return !c.ableToServe(c.members[name]) })
}

// holding returns the companions that run and hold something, sorted.
func (c *Cluster) holding() (names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range c.holders {
		if m := c.members[name]; m != nil && c.ableToServe(m) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
