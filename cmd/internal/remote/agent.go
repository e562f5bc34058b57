package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/rpc"
	"os"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/fleet/process"
)

// AgentArguments make sunder call [Serve].
var AgentArguments = []string{"agent", "stdio"}

// greeting is the agent's first line. Its number changes with the methods of [Agent].
const greeting = "sunder agent 2\n"

// Each of these times exceeds the one before, so that the first safeguard that works is also the tidiest.
const (
	renewInterval = time.Second
	lease         = 10 * time.Second // the agent ends without a renewal
	guardPatience = 12 * time.Second // the guard kills an agent that renews nothing
	cutTimeout    = 15 * time.Second // the kernel heals a link
)

// Role says what an agent does: it runs the host's node, or else its firewall.
type Role struct {
	Firewall bool
	Address  netip.Addr
	Port     uint16
	Peers    []netip.Addr // a firewall touches no other address
}

// dataDir includes the address, because hosts may share a home directory.
func (r Role) dataDir() string { return fmt.Sprintf("data-%d-%s", r.Port, r.Address) }

// cleanUp removes what an agent of this role leaves on its host.
func (r Role) cleanUp() error {
	if r.Firewall {
		return removeTable(r.Port)
	}
	return os.RemoveAll(r.dataDir())
}

// The arguments and results of the methods of [Agent].
type (
	// Launch starts the process with a number.
	Launch struct {
		Spec   harness.NodeSpec
		Number int
	}
	// Peers are some of the other hosts.
	Peers struct{ Addresses []netip.Addr }
	// Reply has the results of all methods.
	Reply struct {
		Output  []byte
		Exited  int // the number of a process that ended after Output
		Wiped   int64
		Traffic map[netip.Addr]harness.Traffic
	}
)

// The arguments of [Agent.Act].
const (
	verbKill, verbStop    = "kill", "stop"
	verbPause, verbResume = "pause", "resume"
	verbWipe              = "wipe"
)

// Agent is what the controller calls on a host, with net/rpc.
type Agent struct {
	ctx    context.Context
	quit   context.CancelCauseFunc
	expiry *time.Timer
	thread process.Thread
	events chan Reply

	mu       sync.Mutex
	role     Role
	guard    *guard // nil until Open has succeeded
	firewall *firewall
	node     *process.Node
	number   int // of the node's last process
}

// maxEvents is how many writes of a node may wait for the controller. The node blocks beyond that.
const maxEvents = 1024

// errInputEnded is the orderly end of an agent.
var errInputEnded = errors.New("the input has ended")

// Serve runs an agent until its input or its lease ends, or ctx does. It then removes all that it has made.
func Serve(ctx context.Context, input io.Reader, output io.WriteCloser) error {
	a := &Agent{thread: process.NewThread(), events: make(chan Reply, maxEvents)}
	defer a.thread.Close()
	a.ctx, a.quit = context.WithCancelCause(ctx)
	a.expiry = time.AfterFunc(lease, func() { a.quit(errors.New("the controller has not renewed the lease")) })
	defer a.expiry.Stop()
	server := rpc.NewServer()
	if err := server.Register(a); err != nil {
		return err
	}
	if _, err := io.WriteString(output, greeting); err != nil {
		return err
	}
	go server.ServeConn(duplex{watched{input, a.quit}, output})
	<-a.ctx.Done()
	if why := context.Cause(a.ctx); !errors.Is(why, errInputEnded) {
		return errors.Join(why, a.close())
	}
	return a.close()
}

// watched reports the end of its input.
type watched struct {
	io.Reader
	quit context.CancelCauseFunc
}

func (w watched) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil {
		w.quit(errInputEnded)
	}
	return n, err
}

func (a *Agent) close() (err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.guard == nil {
		return nil
	}
	if a.node != nil {
		err = a.node.Kill(context.Background())
	}
	return errors.Join(err, a.role.cleanUp(), a.guard.dismiss())
}

// locked calls do under the lock, unless the agent is ending: nothing may be made after the clean-up.
func (a *Agent) locked(do func() error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := context.Cause(a.ctx); err != nil {
		return err
	}
	return do()
}

// Open takes on a role. It fails if another run has that role on the same port.
func (a *Agent) Open(r Role, _ *Reply) error {
	return a.locked(func() (err error) {
		if a.guard, err = startGuard(r); err != nil {
			return err
		}
		a.role = r
		if r.Firewall {
			a.firewall, err = newFirewall(r)
			return err
		}
		return errors.Join(r.cleanUp(), os.Mkdir(r.dataDir(), 0o700))
	})
}

// Renew extends the lease, the guard's patience, and the cuts.
func (a *Agent) Renew(bool, *Reply) error {
	return a.locked(func() error {
		a.expiry.Reset(lease)
		if a.guard == nil {
			return nil
		}
		err := a.guard.reassure()
		if a.firewall != nil {
			err = errors.Join(err, a.firewall.renew())
		}
		return err
	})
}

// Start starts the node's process, unless it runs.
func (a *Agent) Start(l Launch, _ *Reply) error {
	return a.locked(func() error {
		if a.node == nil {
			a.node = process.New(l.Spec, nil, nodeOutput{a}, a.thread)
		}
		a.node.LaunchAs(l.Spec)
		if l.Number == a.number {
			return nil
		}
		a.number = l.Number
		if err := a.node.Start(a.ctx); err != nil {
			go a.tell(Reply{Exited: l.Number})
			return err
		}
		go func(exited <-chan struct{}) {
			<-exited
			a.tell(Reply{Exited: l.Number})
		}(a.node.Exited())
		return nil
	})
}

func (a *Agent) tell(event Reply) {
	select {
	case a.events <- event:
	case <-a.ctx.Done():
	}
}

type nodeOutput struct{ agent *Agent }

func (o nodeOutput) Write(p []byte) (int, error) {
	o.agent.tell(Reply{Output: append([]byte{}, p...)})
	return len(p), nil
}

// Follow waits for the node's next output or exit.
func (a *Agent) Follow(_ bool, r *Reply) error {
	select {
	case *r = <-a.events:
	case <-a.ctx.Done():
		return context.Cause(a.ctx)
	}
	for n := len(a.events); n > 0 && r.Exited == 0; n-- {
		next := <-a.events
		r.Output, r.Exited = append(r.Output, next.Output...), next.Exited
	}
	return nil
}

// stopTimeout limits a clean shutdown. The controller then kills the node.
const stopTimeout = 10 * time.Second

// Act kills, stops, pauses, resumes or wipes the node.
func (a *Agent) Act(verb string, r *Reply) error {
	var node *process.Node
	if err := a.locked(func() error { node = a.node; return nil }); err != nil || node == nil {
		return errors.Join(err, errors.New("there is no node"))
	}
	ctx := a.ctx
	switch verb {
	case verbKill:
		return node.Kill(ctx)
	case verbStop:
		ctx, cancel := context.WithTimeout(ctx, stopTimeout)
		defer cancel()
		return node.Stop(ctx)
	case verbPause:
		return node.Pause(ctx)
	case verbResume:
		return node.Resume(ctx)
	case verbWipe:
		var err error
		r.Wiped, err = node.Wipe(ctx)
		return err
	}
	return fmt.Errorf("unknown action %q", verb)
}

func (a *Agent) withFirewall(do func(*firewall) error) error {
	return a.locked(func() error {
		if a.firewall == nil {
			return errors.New("this agent has no firewall")
		}
		return do(a.firewall)
	})
}

// Cut drops the run's packets from exactly these peers.
func (a *Agent) Cut(from Peers, _ *Reply) error {
	return a.withFirewall(func(f *firewall) error { return f.set(from.Addresses) })
}

// Probe sends a datagram to some peers.
func (a *Agent) Probe(to Peers, _ *Reply) error {
	return a.withFirewall(func(f *firewall) error { return f.probe(to.Addresses) })
}

// Traffic returns the counters of the links from all peers.
func (a *Agent) Traffic(_ bool, r *Reply) error {
	return a.withFirewall(func(f *firewall) (err error) {
		r.Traffic, err = f.traffic()
		return err
	})
}
