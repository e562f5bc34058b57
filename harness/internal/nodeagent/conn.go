// Package nodeagent controls a node in a container or on another host. The agent is a process of sunder there, which
// serves package nodehost with net/rpc. [Service] is its side, and [Node] the controller's.
//
// An agent listens on no port. It is called over its standard input and output, so only the run that started it can
// reach it, no network fault can cut it off, and it notices the end of that run as the end of its input. It shares
// neither files nor a clock with the controller.
package nodeagent

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/rpc"
	"regexp"
	"strings"
	"sync/atomic"
)

// greeting is an agent's first line. Its number changes with the methods that agents serve.
const greeting = greetingPrefix + "4\n"

const greetingPrefix = "sunder agent "

// anyGreeting matches the greetings of all releases.
var anyGreeting = regexp.MustCompile(`^` + greetingPrefix + `\d{1,9}\n$`)

// None is the argument or the result of a method that has none.
type None struct{}

type duplex struct {
	io.Reader
	io.WriteCloser
}

// Serve answers calls until the input or ctx ends. It does not wait for the calls that are under way.
func Serve(ctx context.Context, server *rpc.Server, input io.Reader, output io.WriteCloser) error {
	if _, err := io.WriteString(output, greeting); err != nil {
		return err
	}
	serving, end := context.WithCancel(ctx)
	defer end()
	go server.ServeConn(duplex{watched{input, end}, output})
	<-serving.Done()
	return context.Cause(ctx)
}

// watched reports the end of its input.
type watched struct {
	io.Reader
	ended func()
}

func (w watched) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil {
		w.ended()
	}
	return n, err
}

// Conn is the controller's connection to an agent.
type Conn struct {
	name   string // of the host or the container, for errors
	client *rpc.Client
	ids    atomic.Uint64
}

// ErrNoAgent means that a program ended without the greeting, or is an agent of another release.
var ErrNoAgent = errors.New("no agent of this version started")

// Connect waits for the greeting of an agent, and skips what a login script may print before it.
func Connect(name string, output io.Reader, input io.WriteCloser) (*Conn, error) {
	lines := bufio.NewReader(output)
	for {
		switch line, err := lines.ReadString('\n'); {
		case err != nil:
			return nil, fmt.Errorf("%w on %s", ErrNoAgent, name)
		case line == greeting:
			return &Conn{name: name, client: rpc.NewClient(duplex{lines, input})}, nil
		case anyGreeting.MatchString(line):
			return nil, fmt.Errorf("%w on %s: it says %q instead of %q; use the same release of sunder there",
				ErrNoAgent, name, strings.TrimSpace(line), strings.TrimSpace(greeting))
		}
	}
}

// Call calls a method of an agent. It returns when ctx ends, even if the pipe is full.
func Call[Result, Argument any](ctx context.Context, c *Conn, method string, argument Argument) (Result, error) {
	var result, none Result
	done := make(chan error, 1)
	go func() { done <- c.client.Call(method, argument, &result) }()
	select {
	case <-ctx.Done():
		return none, fmt.Errorf("%s: %w", c.name, context.Cause(ctx))
	case err := <-done:
		if err != nil {
			return none, fmt.Errorf("%s: %w", c.name, err)
		}
		return result, nil
	}
}

// Do calls a method that has no result.
func Do[Argument any](ctx context.Context, c *Conn, method string, argument Argument) error {
	_, err := Call[None](ctx, c, method, argument)
	return err
}

// A ContextID names a context at the agent. It ends soon after the controller's context that it stands for.
type ContextID uint64

// share extends ctx to the agent, until stop is called.
func (c *Conn) share(ctx context.Context) (id ContextID, stop func()) {
	id = ContextID(c.ids.Add(1))
	// If the call fails, the agent is ending, and all its contexts with it.
	unshare := context.AfterFunc(ctx, func() { _ = c.client.Call("Node.Cancel", id, nil) })
	return id, func() {
		if ctx.Err() == nil { // a caller that has seen ctx end could still get ahead of the cancellation
			unshare()
		}
	}
}
