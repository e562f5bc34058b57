package remote

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/rpc"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/foreign"
)

// A session is one ssh command. It dies with the controller, and Ctrl-C does not reach it, so that the run can heal.
type session struct {
	host   string
	cmd    *exec.Cmd
	stderr tail
	thread process.Thread
}

// session returns a command that runs a script in the run's directory of the node's host.
func (n *node) session(ctx context.Context, script string) *session {
	file := n.fleet.file
	// The echo ends a line that a start-up file may have begun.
	script = fmt.Sprintf("echo && umask 077 && mkdir -p %[1]s && cd %[1]s && %s", child.Quote(file.Dir), script)
	args := slices.Concat(file.SSH[1:], []string{
		"-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "--", n.Host, "exec sh -c " + child.Quote(script),
	})
	s := &session{host: n.Host, cmd: exec.CommandContext(ctx, file.SSH[0], args...)}
	s.cmd.Dir, s.cmd.Stderr, s.cmd.WaitDelay = file.dir, &s.stderr, time.Second
	return s
}

func (s *session) start() error {
	s.thread = process.NewThread()
	err := s.thread.Start(s.cmd)
	if err != nil {
		s.thread.Close()
	}
	return err
}

func (s *session) wait() error {
	defer s.thread.Close()
	if err := s.cmd.Wait(); err != nil && !errors.Is(err, exec.ErrWaitDelay) { // a shared connection outlives it
		return fmt.Errorf("ssh %s: %w: %s", s.host, err, s.stderr.String())
	}
	return nil
}

// run runs a script, and returns the last line of its output. A login script may print others.
func (n *node) run(ctx context.Context, script string, input io.Reader) (string, error) {
	var output tail
	s := n.session(ctx, script)
	s.cmd.Stdin, s.cmd.Stdout = input, &output
	if err := s.start(); err != nil {
		return "", err
	}
	err := s.wait()
	text := bytes.TrimSpace(output.text)
	return string(text[bytes.LastIndexByte(text, '\n')+1:]), err
}

// A tail keeps the end of what is written to it.
type tail struct {
	mu   sync.Mutex
	text []byte
}

const maxTail = 400

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, p...)
	t.text = t.text[max(0, len(t.text)-maxTail):]
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return foreign.Printable(strings.TrimSpace(string(t.text)), maxTail)
}

// facts are what a host says about itself.
type facts struct {
	arch       string
	root       bool
	controller netip.Addr // where the connection comes from
}

// ask learns the facts of a node's host and, unless the file has it, its address.
func (n *node) ask(ctx context.Context) error {
	said, err := n.run(ctx, `echo "$(uname -sm) $(id -u) $SSH_CONNECTION"`, nil)
	if err != nil {
		return err
	}
	var system, machine, user, from, port, to string
	_, _ = fmt.Sscan(said, &system, &machine, &user, &from, &port, &to) // the checks below cover missing fields
	n.arch, n.root = map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[machine], user == "0"
	if system != "Linux" || n.arch == "" {
		return fmt.Errorf("%s must run Linux on amd64 or arm64, but says %.80q", n.Host, said)
	}
	n.controller, _ = netip.ParseAddr(from)
	if !n.Address.IsValid() {
		n.Address, _ = netip.ParseAddr(to)
	}
	if !n.Address.Is4() || !n.Address.IsGlobalUnicast() {
		return fmt.Errorf("%s needs an IPv4 address that the others can reach, and has %s; set its field address", n.Host,
			n.Address)
	}
	return nil
}

// remoteName returns the path of a program on the hosts, which includes a hash of it.
func remoteName(local string) (string, error) {
	file, err := os.Open(local)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return "", err
	}
	return fmt.Sprintf("./%.8x/%s", sum.Sum(nil), filepath.Base(local)), nil
}

// install copies a program to a node's host, unless it is there. A copy that was cut short never gets the final name.
// Its temporary name has the address, because hosts that share a directory may use the same process ID.
func (n *node) install(ctx context.Context, local, remote string) error {
	said, err := n.run(ctx, "if test -x "+child.Quote(remote)+"; then echo there; else echo missing; fi", nil)
	if err != nil || said == "there" {
		return err
	}
	file, err := os.Open(local)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err == nil {
		_, err = n.run(ctx, fmt.Sprintf(`mkdir -p %s && f=%s.%[4]s.$$ && trap 'rm -f "$f"' EXIT && cat >"$f" && `+
			`test "$(wc -c <"$f")" -eq %[3]d && chmod 700 "$f" && mv "$f" %[2]s`,
			child.Quote(path.Dir(remote)), child.Quote(remote), info.Size(), n.Address), file)
	}
	return err
}

// A connection calls one agent, and renews its lease.
type connection struct {
	session *session
	client  *rpc.Client
	input   io.Closer
	// done ends the renewals, and ended is closed when they have.
	done  context.CancelFunc
	ended chan struct{}
}

// startTimeout limits the start of an agent.
const startTimeout = 30 * time.Second

// dial starts an agent on a node's host.
func (n *node) dial(ctx context.Context, role Role) (*connection, error) {
	command := child.Quote(n.fleet.programs[agentProgram]) + " " + strings.Join(AgentArguments, " ")
	if role.Firewall && !n.root {
		command = "sudo -n " + command
	}
	s := n.session(context.WithoutCancel(ctx), "exec "+command)
	input, err := s.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	pipe, err := s.cmd.StdoutPipe()
	if err == nil {
		err = s.start()
	}
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, s.kill)()
	output := bufio.NewReader(pipe)
	for line := ""; line != greeting; {
		if line, err = output.ReadString('\n'); err != nil {
			return nil, errors.Join(fmt.Errorf("no agent of this version started on %s", n.Host), input.Close(), s.wait())
		}
	}
	c := &connection{session: s, client: rpc.NewClient(duplex{output, input}), input: input, ended: make(chan struct{})}
	var renewing context.Context
	renewing, c.done = context.WithCancel(context.WithoutCancel(ctx))
	go c.renew(renewing, n.fleet.lose)
	if err := c.call(ctx, "Open", role, nil); err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (s *session) kill() { _ = s.cmd.Process.Signal(syscall.SIGKILL) } // it may have ended

type duplex struct {
	io.Reader
	io.WriteCloser
}

// call calls a method of [Agent]. It returns when ctx ends, even if the pipe is full.
func (c *connection) call(ctx context.Context, method string, request any, reply *Reply) error {
	var r Reply
	done := make(chan error, 1)
	go func() { done <- c.client.Call("Agent."+method, request, &r) }()
	var err error
	select {
	case <-ctx.Done():
		err = context.Cause(ctx)
	case err = <-done:
		if reply != nil {
			*reply = r
		}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", c.session.host, err)
	}
	return nil
}

// renew renews the lease until ctx ends. If that fails, the agent ends the run's faults and its node.
func (c *connection) renew(ctx context.Context, lose func(error)) {
	defer close(c.ended)
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(renewInterval):
		}
		renewing, cancel := context.WithTimeout(ctx, lease-2*renewInterval)
		err := c.call(renewing, "Renew", true, nil)
		if cancel(); err != nil && ctx.Err() == nil {
			lose(fmt.Errorf("the agent no longer answers: %w %s", err, c.session.stderr.String()))
			c.session.kill()
			return
		}
	}
}

// close ends the agent's input, and waits until it has cleaned up.
func (c *connection) close() error {
	c.done()
	<-c.ended
	defer time.AfterFunc(lease, c.session.kill).Stop()
	c.input.Close()
	return c.session.wait()
}
