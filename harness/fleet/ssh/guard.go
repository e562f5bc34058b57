package ssh

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// A guard is a process that cleans up after its agent. It has a session of its own, so that signals to the agent's
// process group miss it.
type guard struct {
	cmd   *exec.Cmd
	input io.WriteCloser
}

// startGuard takes the lock of a role, and hands it to a new guard. The lock is an abstract socket: it belongs to the
// host's network like the run's ports do, and the kernel releases it.
func startGuard(r role) (*guard, error) {
	name := fmt.Sprintf("@sunder-%d-firewall-%t", r.Port, r.Firewall)
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: name})
	if err != nil {
		return nil, fmt.Errorf("another run is using port %d here, or still cleaning up: %w", r.Port, err)
	}
	defer listener.Close()
	lock, err := listener.File()
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	g := &guard{cmd: exec.CommandContext(context.Background(), self, "agent", "guard")} // it outlives the agent
	g.cmd.ExtraFiles, g.cmd.SysProcAttr = []*os.File{lock}, &syscall.SysProcAttr{Setsid: true}
	g.input, err = g.cmd.StdinPipe()
	if err == nil {
		err = g.cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("start the guard: %w", err)
	}
	return g, json.NewEncoder(g.input).Encode(guarded{r, os.Getpid()})
}

// guarded is the first message to a guard. Each later byte is a sign of life.
type guarded struct {
	Role  role
	Agent int
}

func (g *guard) renew() error {
	if _, err := g.input.Write([]byte{'\n'}); err != nil {
		return fmt.Errorf("the guard is gone: %w", err)
	}
	return nil
}

// close ends the guard, and with it the lock.
func (g *guard) close() error { return errors.Join(g.input.Close(), g.cmd.Wait()) }

// serveGuard waits until its agent has ended, and kills one that falls silent. It then cleans up.
func serveGuard(input io.Reader) error {
	var of guarded
	if err := json.NewDecoder(input).Decode(&of); err != nil {
		return fmt.Errorf("read the agent's role: %w", err)
	}
	silence := time.AfterFunc(guardPatience, func() {
		if os.Getppid() == of.Agent { // otherwise it has ended, and its ID may be another's
			_ = syscall.Kill(of.Agent, syscall.SIGKILL) // the kernel ends its node too, even a paused one
		}
	})
	defer silence.Stop()
	for sign := make([]byte, 1); ; silence.Reset(guardPatience) {
		if _, err := input.Read(sign); err != nil {
			break
		}
	}
	var err error
	for range 10 { // a dying node may still create files
		if err = of.Role.cleanUp(); err == nil {
			break
		}
		time.Sleep(renewInterval / 10)
	}
	return err
}
