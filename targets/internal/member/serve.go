package member

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/targets/internal/builtin"
	"github.com/sunder-dev/sunder/targets/internal/durable"
	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
	"github.com/sunder-dev/sunder/targets/internal/kvserver"
)

// stateFile is the name of the file that holds a core's persistent state.
const stateFile = "memory.json"

// Remembered returns the persistent state stored in dir, or nil if there is none.
func Remembered(dir string) (json.RawMessage, error) {
	b, err := os.ReadFile(filepath.Join(dir, stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return b, err
}

// serve runs a member until ctx is done. It logs to logger, including one line for each term that it leads.
func serve(ctx context.Context, c config, core Core, logger *slog.Logger) error {
	own, err := clock.Own()
	if err != nil {
		return err
	}
	var listen net.ListenConfig
	peers, err := listen.Listen(ctx, "tcp", c.Peers[c.ID])
	if err != nil {
		return err
	}
	clients, err := listen.Listen(ctx, "tcp", c.Client)
	if err != nil {
		return errors.Join(err, peers.Close())
	}
	ctx, cancel := context.WithCancelCause(ctx)
	m := &running{
		config: c, core: core, clock: own, logger: logger, ctx: ctx, fail: cancel, events: make(chan func() Effects),
		// Start at the current time, so that a late answer to a previous process matches no request.
		next: uint64(time.Now().UnixNano()), waiting: map[uint64]chan Answer{}, out: newOutbox(ctx, c),
	}
	server := &http.Server{Handler: m.handler(), ReadHeaderTimeout: 10 * time.Second}
	stop := context.AfterFunc(ctx, func() { _, _ = peers.Close(), server.Close() })
	var wait sync.WaitGroup
	wait.Go(m.loop)
	wait.Go(func() { m.accept(peers) })
	wait.Go(m.out.run)
	logger.Info("serving", "id", c.ID)
	err = server.Serve(clients)
	cause := context.Cause(ctx)
	stop()
	_, _ = peers.Close(), server.Close() // either may be closed already
	cancel(nil)
	wait.Wait()
	switch {
	case cause != nil && !errors.Is(cause, context.Canceled):
		return cause
	case errors.Is(err, http.ErrServerClosed):
		return nil
	}
	return err
}

// running is a live member. Only the goroutine in loop touches the core.
type running struct {
	config
	core   Core
	clock  *clock.Clock // nil means the system clock
	logger *slog.Logger
	ctx    context.Context
	fail   context.CancelCauseFunc
	events chan func() Effects
	out    *outbox

	mu      sync.Mutex
	next    uint64
	waiting map[uint64]chan Answer
}

// loop feeds events to the core and carries out their effects.
func (m *running) loop() {
	tick := m.clock.NewTicker(m.Tick)
	defer tick.Stop()
	for {
		var e Effects
		select {
		case <-m.ctx.Done():
			return
		case <-tick.C:
			tick.Ticked()
			e = m.core.Tick()
		case event := <-m.events:
			e = event()
		}
		if err := m.do(m.more(e)); err != nil {
			m.fail(err) // the member must not act on state that it could not persist
			return
		}
	}
}

// maxBatch is the maximum number of events that share one sync, which is much slower than the core.
const maxBatch = 256

// more handles the events that are already queued, and adds their effects to e.
func (m *running) more(e Effects) Effects {
	for range maxBatch {
		if e.Leads > 0 {
			return e // a batch can report only one election
		}
		select {
		case event := <-m.events:
			e = e.And(event())
		default:
			return e
		}
	}
	return e
}

// notify passes an event to the loop. It reports false if ctx is done or the member stops first.
func (m *running) notify(ctx context.Context, event func() Effects) bool {
	select {
	case m.events <- event:
		return true
	case <-ctx.Done():
	case <-m.ctx.Done():
	}
	return false
}

func (m *running) do(e Effects) error {
	if e.Remember != nil {
		path := filepath.Join(m.Dir, stateFile)
		if err := durable.WriteFile(path, path+".next", e.Remember); err != nil {
			return fmt.Errorf("remember: %w", err)
		}
	}
	if e.Leads > 0 {
		m.logger.Info(builtin.BecameLeader, "term", e.Leads)
	}
	for _, message := range e.Send {
		m.out.send(message)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, a := range e.Answers {
		if waits := m.waiting[a.ID]; waits != nil {
			waits <- a // never blocks: the channel has room for its only answer
			delete(m.waiting, a.ID)
		}
	}
	return nil
}

// ask submits a client's request and waits for the answer.
func (m *running) ask(ctx context.Context, r Request) Answer {
	ctx, cancel := context.WithTimeout(ctx, m.RequestTimeout)
	defer cancel()
	answer := make(chan Answer, 1)
	m.mu.Lock()
	m.next++
	r.ID = m.next
	m.waiting[r.ID] = answer
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		delete(m.waiting, r.ID)
		m.mu.Unlock()
	}()
	if !m.notify(ctx, func() Effects {
		if ctx.Err() != nil {
			return Effects{} // the client has given up, so shed the load
		}
		return m.core.Request(r)
	}) {
		return Answer{Outcome: Refused, Why: "the member is stopping or overloaded"}
	}
	select {
	case a := <-answer:
		return a
	case <-ctx.Done():
	case <-m.ctx.Done():
	}
	return Answer{Outcome: Indeterminate, Why: "no answer in time: the request may or may not take effect"}
}

func (m *running) handler() http.Handler {
	mux := kvserver.NewMux(kvserver.JSON, m.serve, kvserver.CAS)
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, r *http.Request) {
		status := make(chan Status, 1)
		if m.notify(r.Context(), func() Effects { status <- m.core.Status(); return Effects{} }) {
			kvserver.WriteJSON(w, http.StatusOK, <-status)
			return
		}
		kvserver.JSON.Encode(w, kvserver.Refused("the member is stopping or overloaded"))
	})
	return mux
}

func (m *running) serve(ctx context.Context, r kvserver.Request) kvserver.Response {
	a := m.ask(ctx, Request{Op: Op(r.Op), Key: r.Key, Value: r.Value, Old: r.Old})
	switch a.Outcome {
	case OK, Mismatch:
		ok := a.Outcome == OK && (r.Op != kvserver.Get || a.Value != nil)
		return kvserver.Result(r.Op, ok, kvhttp.Reply{Value: a.Value, Error: a.Why})
	case Refused:
		return kvserver.Refused(a.Why)
	}
	return kvserver.Indeterminate(a.Why)
}
