package nodeagent

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/fleet/process"
	"github.com/sunder-dev/sunder/harness/node"
)

// unprivilegedThread returns a thread whose children have none of the agent's capabilities, and cannot get them:
//
//   - Capabilities belong to a thread, and this one drops all of its own.
//   - A child of root would regain them when it executes a program, which no_new_privs prevents.
//   - A process may trace another of the same user, unless that is not dumpable.
func unprivilegedThread(s node.Spec) (process.Thread, error) {
	if s.NonRoot {
		if err := becomeNonRoot(); err != nil {
			return process.Thread{}, fmt.Errorf("change the user: %w", err)
		}
	}
	thread := process.NewThread()
	return thread, thread.Do(func() error {
		var none [2]unix.CapUserData
		return errors.Join(
			unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0),
			unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]),
			unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0),
		)
	})
}

// becomeNonRoot changes the user of the whole agent, which keeps its capabilities. As the node's own user, it needs no
// further ones to signal the node and to change its files, and the node may use its FUSE file system.
func becomeNonRoot() error {
	const id = node.NonRootID
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var capabilities [2]unix.CapUserData
	err := errors.Join(unix.Capget(&header, &capabilities[0]), os.Chown(DataDir, id, id), os.Chown(ScratchDir, id, id))
	if err != nil {
		return err
	}
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_KEEPCAPS, 1, 0); errno != 0 {
		return errno
	}
	if err := errors.Join(syscall.Setgroups(nil), syscall.Setgid(id), syscall.Setuid(id)); err != nil {
		return err
	}
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_CAPSET, // the change of user has cleared the effective set
		uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&capabilities[0])), 0)
	if errno != 0 {
		return errno
	}
	return os.Setenv("HOME", "/tmp") // the engine has set it to root's home directory
}
