package ssh

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/internal/nodeagent"
	"github.com/sunder-dev/sunder/harness/wait"
)

// A session is one ssh command. It dies with the controller, and Ctrl-C does not reach it, so that the run can heal.
type session struct {
	node   *hostNode
	cmd    *exec.Cmd
	stderr foreign.Tail
	thread process.Thread
}

// session returns a command that runs a script in the run's directory of the node's host.
func (n *hostNode) session(ctx context.Context, script string) *session {
	c := n.fleet.config
	// The echo ends a line that a start-up file may have begun.
	script = fmt.Sprintf("echo && umask 077 && mkdir -p %[1]s && cd %[1]s && %s", foreign.Quote(c.Dir), script)
	args := slices.Concat(c.Command[1:], []string{
		"-T", "-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "--", n.host, "exec sh -c " + foreign.Quote(script),
	})
	s := &session{node: n, cmd: exec.CommandContext(ctx, c.Command[0], args...)}
	s.cmd.Dir, s.cmd.Stderr, s.cmd.WaitDelay = c.LocalDir, &s.stderr, time.Second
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
		return fmt.Errorf("ssh to %s: %w: %s", s.node.name, err, s.complaint())
	}
	return nil
}

// complaint returns what ssh has printed, with the node's name in place of its user and host.
func (s *session) complaint() string {
	host := s.node.host
	if destination, err := url.Parse("ssh://" + strings.TrimPrefix(host, "ssh://")); err == nil {
		host = destination.Hostname()
	}
	// ssh's configuration may give the host another name, and the user.
	names := regexp.MustCompile(`[\w.-]+@[\w.-]+|(?i:\b` + regexp.QuoteMeta(host) + `\b)`)
	return names.ReplaceAllLiteralString(s.stderr.String(), s.node.name)
}

// run runs a script, and returns the last line of its output. A login script may print others.
func (n *hostNode) run(ctx context.Context, script string, input io.Reader) (string, error) {
	var output foreign.Tail
	s := n.session(ctx, script)
	s.cmd.Stdin, s.cmd.Stdout = input, &output
	if err := s.start(); err != nil {
		return "", err
	}
	err := s.wait()
	return output.LastLine(), err
}

// facts are what a host says about itself.
type facts struct {
	arch       string
	root       bool
	controller netip.Addr // where the connection comes from
}

// ask learns the facts of a node's host and, unless the file has it, its address.
func (n *hostNode) ask(ctx context.Context) error {
	text, err := n.run(ctx, `echo "$(uname -sm) $(id -u) $SSH_CONNECTION"`, nil)
	if err != nil {
		return err
	}
	var system, machine, user, from, port, to string
	_, _ = fmt.Sscan(text, &system, &machine, &user, &from, &port, &to) // the checks below cover missing fields
	n.arch, n.root = map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[machine], user == "0"
	if system != "Linux" || n.arch == "" {
		return fmt.Errorf("%s must run Linux on amd64 or arm64, but says %.80q", n.name, text)
	}
	n.controller, _ = netip.ParseAddr(from)
	if !n.address.IsValid() {
		n.address, _ = netip.ParseAddr(to)
	}
	if !n.address.Is4() || !n.address.IsGlobalUnicast() {
		return fmt.Errorf("%s needs an IPv4 address that the others can reach, and has %s; set its field address", n.name,
			n.address)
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
func (n *hostNode) install(ctx context.Context, local, remote string) error {
	text, err := n.run(ctx, "if test -x "+foreign.Quote(remote)+"; then echo there; else echo missing; fi", nil)
	if err != nil || text == "there" {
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
			foreign.Quote(path.Dir(remote)), foreign.Quote(remote), info.Size(), n.address), file)
	}
	return err
}

// A connection calls one agent, and renews its lease.
type connection struct {
	session *session
	conn    *nodeagent.Conn
	input   io.Closer
	// done ends the renewals, and ended is closed when they have.
	done  context.CancelFunc
	ended chan struct{}
}

// startTimeout limits the start of an agent.
const startTimeout = 30 * time.Second

// dial starts an agent on a node's host.
func (n *hostNode) dial(ctx context.Context, r role) (*connection, error) {
	command := foreign.Quote(n.fleet.programs[agentProgram]) + " agent stdio"
	if r.Firewall && !n.root {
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
	conn, err := nodeagent.Connect(n.name, pipe, input)
	if err != nil {
		return nil, errors.Join(err, input.Close(), s.wait())
	}
	c := &connection{session: s, conn: conn, input: input, ended: make(chan struct{})}
	var renewing context.Context
	renewing, c.done = context.WithCancel(context.WithoutCancel(ctx))
	go c.renew(renewing, n.fleet.lose)
	if err := nodeagent.Do(ctx, conn, "Agent.Open", openRequest(r)); err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (s *session) kill() { _ = s.cmd.Process.Signal(syscall.SIGKILL) } // it may have ended

// renew renews the lease until ctx ends. If that fails, the agent ends the run's faults and its node.
func (c *connection) renew(ctx context.Context, lose func(error)) {
	defer close(c.ended)
	for wait.Sleep(ctx, renewInterval) {
		renewing, cancel := context.WithTimeout(ctx, lease-2*renewInterval)
		err := nodeagent.Do(renewing, c.conn, "Agent.Renew", nodeagent.None{})
		cancel()
		if err != nil && ctx.Err() == nil {
			lose(fmt.Errorf("the agent no longer answers: %w %s", err, c.session.complaint()))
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
