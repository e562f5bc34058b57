package nodeagent

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/internal/nodehost"
	"github.com/sunder-dev/sunder/harness/node"
)

// Service runs one node. Register it under the name "Node".
type Service struct {
	ctx    context.Context
	cancel context.CancelFunc
	// newThread returns the thread that starts the node's processes.
	newThread func(node.Spec) (process.Thread, error)
	hooks     nodehost.Hooks
	workDir   string // if set, it replaces the agent's as the base of the node's working directory
	inImage   bool   // the node runs in an image, whose layout its target may not know
	events    chan Event

	// opened is held for reading while the node is used, and for writing while it is opened or released.
	opened  sync.RWMutex
	node    *nodehost.Node // nil unless it is open
	thread  *process.Thread
	dataDir string
	below   *os.Root // the files, opened before a disk was mounted on them

	mu         sync.Mutex
	contexts   map[ContextID]*sharedContext
	diskFaults map[string]diskFault
}

// sharedContext is the agent's side of a [ContextID].
type sharedContext struct {
	context.Context
	cancel    context.CancelFunc
	awaitTrap func() (string, error) // nil unless a trap was set under this context
}

// An Event is some output of the node, which may be followed by its exit.
type Event struct {
	Output []byte
	Exited int // the number of the process, or 0
}

// maxEvents is how many writes of a node may wait for the controller. The node blocks beyond that.
const maxEvents = 256

// NewService returns a service without a node. The caller must call [Service.Close].
func NewService() *Service {
	s := &Service{
		newThread: func(node.Spec) (process.Thread, error) { return process.NewThread(), nil },
		events:    make(chan Event, maxEvents), contexts: map[ContextID]*sharedContext{}, diskFaults: map[string]diskFault{},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s
}

// Close kills the node, and refuses all further calls.
func (s *Service) Close() error {
	s.cancel()
	return s.Release(None{}, nil)
}

// OpenRequest is the argument of [Service.Open].
type OpenRequest struct {
	Config nodehost.Config
	Spec   node.Spec
}

// Open sets up the node, and does not start it.
func (s *Service) Open(r OpenRequest, _ *None) (err error) {
	s.opened.Lock()
	defer s.opened.Unlock()
	if s.node != nil || s.ctx.Err() != nil {
		return errors.New("the agent has a node already, or is ending")
	}
	if s.thread == nil {
		thread, err := s.newThread(r.Spec)
		if err != nil {
			return err
		}
		s.thread = &thread // it ends with the agent
	}
	s.dataDir = r.Config.DataDir
	below := cmp.Or(r.Config.Backing, s.dataDir)
	if err := os.MkdirAll(below, 0o755); err != nil {
		return err
	}
	if s.below, err = os.OpenRoot(below); err != nil {
		return err
	}
	s.node, err = nodehost.Open(r.Config, process.New(r.Spec, nil, nodeOutput{s}, *s.thread), *s.thread, s.hooks)
	if err == nil {
		err = s.launchAs(r.Spec)
	}
	if err != nil {
		return errors.Join(err, s.release())
	}
	return nil
}

// launchAs refuses a specification with which faults would change files outside the node's data directory.
func (s *Service) launchAs(spec node.Spec) error {
	spec.DataDir = cmp.Or(spec.DataDir, s.dataDir)
	for _, name := range append(slices.Collect(maps.Keys(spec.Files)), ".") {
		path := filepath.Join(spec.DataDir, name)
		relative, err := filepath.Rel(s.dataDir, path)
		if err != nil || !filepath.IsLocal(relative) {
			return fmt.Errorf("%s is outside the node's data directory %s", path, s.dataDir)
		}
		if _, err := s.below.Stat(relative); err != nil && !errors.Is(err, os.ErrNotExist) { // a link may lead out
			return fmt.Errorf("in the node's data directory: %w", err)
		}
	}
	if s.workDir != "" && !filepath.IsAbs(spec.Dir) {
		spec.Dir = filepath.Join(s.workDir, spec.Dir)
		if err := os.MkdirAll(s.workDir, 0o755); err != nil { // a new or wiped disk lacks it
			return err
		}
	}
	s.node.LaunchAs(spec)
	return os.MkdirAll(spec.DataDir, 0o700)
}

// Release undoes Open, so that another agent can take over the node's files.
func (s *Service) Release(None, *None) error {
	s.opened.Lock()
	defer s.opened.Unlock()
	return s.release()
}

func (s *Service) release() (err error) {
	if s.node != nil {
		err = s.node.Close()
	}
	if s.below != nil {
		err = errors.Join(err, s.below.Close())
	}
	s.node, s.below = nil, nil
	return err
}

// with calls do with the open node.
func (s *Service) with(do func(*nodehost.Node) error) error {
	s.opened.RLock()
	defer s.opened.RUnlock()
	if s.node == nil {
		return errors.New("the agent has no node")
	}
	return do(s.node)
}

// within is like with, and has a context that the controller can cancel.
func (s *Service) within(id ContextID, do func(*nodehost.Node, context.Context) error) error {
	defer s.forget(id)
	return s.with(func(n *nodehost.Node) error { return do(n, s.context(id)) })
}

// context creates a context at its first mention. That may be its cancellation, because calls run concurrently.
func (s *Service) context(id ContextID) *sharedContext {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.contexts[id] == nil {
		ctx, cancel := context.WithCancel(s.ctx)
		s.contexts[id] = &sharedContext{Context: ctx, cancel: cancel}
	}
	return s.contexts[id]
}

func (s *Service) forget(id ContextID) {
	s.context(id).cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.contexts, id)
}

// Cancel ends a context.
func (s *Service) Cancel(id ContextID, _ *None) error {
	s.context(id).cancel()
	return nil
}

// StartRequest is the argument of [Service.Start].
type StartRequest struct {
	Context ContextID
	Spec    node.Spec
	Number  int // of the process, from 1
}

// Start starts a process, and returns its ID. An [Event] reports its exit, even if it could not be started.
func (s *Service) Start(r StartRequest, pid *int) error {
	var exited <-chan struct{}
	err := s.within(r.Context, func(n *nodehost.Node, ctx context.Context) error {
		spec, err := s.locateProgram(r.Spec)
		if err == nil {
			err = s.launchAs(spec)
		}
		if err == nil {
			err = n.Start(ctx)
		}
		*pid, exited = n.Pid(), n.Exited()
		return err
	})
	go func() {
		if err == nil {
			<-exited
		}
		s.send(Event{Exited: r.Number})
	}()
	return err
}

func (s *Service) send(e Event) {
	if s.ctx.Err() != nil { // the kill by Close must not pass for a crash
		return
	}
	select {
	case s.events <- e:
	case <-s.ctx.Done():
	}
}

type nodeOutput struct{ service *Service }

func (o nodeOutput) Write(p []byte) (int, error) {
	o.service.send(Event{Output: bytes.Clone(p)})
	return len(p), nil
}

// Follow waits for the node's next output or exit.
func (s *Service) Follow(_ None, e *Event) error {
	select {
	case *e = <-s.events:
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
	for n := len(s.events); n > 0 && e.Exited == 0; n-- {
		next := <-s.events
		e.Output, e.Exited = append(e.Output, next.Output...), next.Exited
	}
	return nil
}

// Kill serves [Node.Kill].
func (s *Service) Kill(id ContextID, _ *None) error { return s.within(id, (*nodehost.Node).Kill) }

// Stop serves [Node.Stop].
func (s *Service) Stop(id ContextID, _ *None) error { return s.within(id, (*nodehost.Node).Stop) }

// Pause serves [Node.Pause].
func (s *Service) Pause(id ContextID, _ *None) error { return s.within(id, (*nodehost.Node).Pause) }

// Resume serves [Node.Resume].
func (s *Service) Resume(id ContextID, _ *None) error { return s.within(id, (*nodehost.Node).Resume) }
