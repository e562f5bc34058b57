package harness

import (
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/internal/streams"
	"github.com/sunder-dev/sunder/harness/node"
)

// Interactive is an interactive fault stream: a person or a program asks for faults while the run is under way. They
// are injected, recorded, and finally healed like all others. The methods are safe for concurrent use.
type Interactive struct{ driver *streams.InteractiveDriver }

// NewInteractive returns an interactive fault stream for one run.
func NewInteractive() *Interactive { return &Interactive{streams.NewInteractiveDriver()} }

// ErrNotRunning is returned by the methods of [Interactive] before the cluster serves, and after the load has ended.
var ErrNotRunning = streams.ErrNotRunning

// Injected is the result of injecting a fault; see [Interactive.Inject].
type Injected struct {
	fault.Active
	// Unseen says why the fault is unconfirmed, or is nil if it is confirmed. It may be in effect either way.
	Unseen error
	// Acknowledged says that the fault is a request whose effect has not been observed.
	Acknowledged bool
}

// Ready returns a channel that is closed once the cluster serves and faults can be injected.
func (i *Interactive) Ready() <-chan struct{} { return i.driver.Ready }

// Inject lets the nemesis of l choose a fault now, and returns once that is in effect. If hold is not 0, the fault is
// healed after that time.
func (i *Interactive) Inject(l fault.Stream, hold time.Duration) (Injected, error) {
	r, err := i.driver.Inject(l, hold)
	return Injected{r.Active, r.Unconfirmed, r.Acknowledged}, err
}

// Heal heals the faults with the given IDs, or all faults if no ID is given, and returns those that it healed. A heal
// that fails ends the run.
func (i *Interactive) Heal(ids ...int) ([]fault.Active, error) { return i.driver.Heal(ids...) }

// View returns the state of the cluster, with the active faults of this stream.
func (i *Interactive) View() (fault.View, error) { return i.driver.View() }

// Node returns a node of the running cluster, for example to dial it.
func (i *Interactive) Node(name string) (node.Node, error) { return i.driver.Node(name) }

// Addr returns the address of a node's port.
func (i *Interactive) Addr(name, port string) (string, error) {
	n, err := i.Node(name)
	if err != nil {
		return "", err
	}
	return n.Addr(port), nil
}

// End ends the load. The run then heals all faults and finishes as usual.
func (i *Interactive) End() error { return i.driver.End() }
