package netns

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/internal/idmap"
)

// roleEnv tells a process that it is inside the namespaces, and for which purpose.
const roleEnv = "SUNDER_NETNS"

// outsideEnv has the host's process ID of the process that created the namespaces.
const outsideEnv = "SUNDER_NETNS_OUTSIDE"

// The values of roleEnv.
const (
	roleRun      = "run"        // a run, with its own PID namespace
	roleRunNoPID = "run-no-pid" // a run without one, where /proc cannot be mounted
	roleTry      = "try"        // a check whether the namespaces work
	roleTryNoPID = "try-no-pid"
)

// interruptGrace is how long an interrupted run may take to heal its faults and check its history.
const interruptGrace = 3 * time.Minute

// Inside reports whether this process is in namespaces that [Enter] made.
func Inside() bool { return strings.HasPrefix(os.Getenv(roleEnv), roleRun) }

// door returns a command prefix with which another terminal can reach the nodes.
func door() string {
	return fmt.Sprintf("nsenter --preserve-credentials -U -n -t $(pgrep -P %s)", os.Getenv(outsideEnv))
}

// arrived records that this program calls [Arrive]. Without that call, the program would start over inside the
// namespaces and enter new ones forever.
var arrived atomic.Bool

// Arrive must be the first call of a program that calls [Enter]. Inside the namespaces it sets up the process. Outside
// it does nothing.
func Arrive() {
	arrived.Store(true)
	role := os.Getenv(roleEnv)
	var err error
	switch role {
	case "":
		return
	case roleTry, roleTryNoPID, roleRun, roleRunNoPID:
		err = enclosed()
	default:
		err = fmt.Errorf("%s=%q: this variable is internal to sunder", roleEnv, role)
	}
	switch {
	case err != nil:
	case role == roleTry || role == roleTryNoPID:
		err = json.NewEncoder(os.Stdout).Encode(try(role == roleTry))
	default:
		failed := settle(role == roleRun)
		if failed == nil {
			if role == roleRun {
				go process.ReapOrphans()
			}
			return
		}
		err = failed
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "sunder:", err)
		os.Exit(255)
	}
	os.Exit(0)
}

// enclosed returns an error unless this process is in the kind of user namespace that enter creates. This protects the
// host's network and mounts if a user sets [roleEnv] by hand: no process in such a namespace may change them.
func enclosed() error {
	users, err := idmap.Read("/proc/self/uid_map")
	if err == nil && !idmap.OfRoot(users) {
		err = fmt.Errorf("%s is set, but this process is not in a user namespace of sunder; unset it", roleEnv)
	}
	return err
}

// settle sets up a /proc that shows the processes inside, and the loopback interface.
func settle(ownPID bool) *trial {
	if ownPID {
		if err := syscall.Mount("", "/", "", syscall.MS_REC|syscall.MS_PRIVATE, ""); err != nil {
			return failed(stepMount, err)
		}
		const flags = syscall.MS_NOSUID | syscall.MS_NODEV | syscall.MS_NOEXEC
		if err := syscall.Mount("proc", "/proc", "proc", flags, ""); err != nil {
			return failed(stepMount, err)
		}
	}
	onlyIPv4()
	if err := upLoopback(); err != nil {
		return failed(stepLoopback, err)
	}
	return nil
}

// Enter runs this program again with the given arguments, in new user, network, mount, PID and IPC namespaces, and
// returns its exit code. There it is root, and reaches only the network that it creates. If this process dies, the
// kernel kills that one and all its descendants.
func Enter(ctx context.Context, args []string, stdin *os.File, stdout, stderr io.Writer) (code int, err error) {
	role, err := works(ctx)
	if err != nil {
		return 0, err
	}
	return enter(ctx, role, args, stdin, stdout, stderr)
}

func enter(
	ctx context.Context, role string, args []string, stdin *os.File, stdout, stderr io.Writer,
) (code int, err error) {
	program, err := os.Executable()
	if err != nil {
		return 0, err
	}
	users, groups, err := idmap.As(0)
	if err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stdout, cmd.Stderr = stdout, stderr
	if stdin != nil {
		cmd.Stdin = stdin
	}
	cmd.Env = append(os.Environ(), roleEnv+"="+role, fmt.Sprintf("%s=%d", outsideEnv, os.Getpid()))
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // it still heals, checks and reports
	cmd.WaitDelay = interruptGrace
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET | syscall.CLONE_NEWNS | syscall.CLONE_NEWIPC,
		UidMappings: users,
		GidMappings: groups,
		Pdeathsig:   syscall.SIGKILL,
		Setpgid:     true, // so that Ctrl-C reaches only this process, which passes it on
	}
	if role == roleRun || role == roleTry {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWPID
	}
	ended := make(chan error)
	go func() {
		runtime.LockOSThread() // Pdeathsig is tied to the starting thread (golang/go#27505)
		ended <- cmd.Run()
	}()
	err = <-ended
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit) && exit.ExitCode() >= 0:
		return exit.ExitCode(), nil
	case err != nil && cmd.ProcessState != nil && cmd.ProcessState.ExitCode() >= 0:
		// ctx ended, and the process exited in time.
		return cmd.ProcessState.ExitCode(), nil
	}
	return 0, err
}
