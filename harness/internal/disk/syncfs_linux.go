package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// FUSE receives neither sync(2) nor syncfs(2). A seccomp filter therefore hands both to this process; see
// seccomp_unotify(2).

// auditArchs has the architectures as seccomp names them.
var auditArchs = map[string]uint32{
	"386": unix.AUDIT_ARCH_I386, "amd64": unix.AUDIT_ARCH_X86_64, "arm": unix.AUDIT_ARCH_ARM,
	"arm64": unix.AUDIT_ARCH_AARCH64, "ppc64le": unix.AUDIT_ARCH_PPC64LE, "riscv64": unix.AUDIT_ARCH_RISCV64,
	"s390x": unix.AUDIT_ARCH_S390X,
}

// notification is the kernel's struct seccomp_notif, and response its struct seccomp_notif_resp.
type (
	notification struct {
		id     uint64
		thread uint32
		_      uint32
		number int32
		_      [12]byte
		args   [6]uint64
	}
	response struct {
		id    uint64
		_     int64
		errno int32 // negated
		_     uint32
	}
)

// ServeSyncs makes the disk serve sync and syncfs for the processes that the calling thread starts from now on. The
// thread must be locked, and end with its goroutine.
func (d *Disk) ServeSyncs() error {
	const numberAt, archAt = 0, 4 // in struct seccomp_data
	const load, equals = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: load, K: archAt},
		{Code: equals, K: auditArchs[runtime.GOARCH], Jf: 3},
		{Code: load, K: numberAt},
		{Code: equals, K: unix.SYS_SYNC, Jt: 2},
		{Code: equals, K: unix.SYS_SYNCFS, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return fmt.Errorf("intercept sync and syncfs with seccomp: %w", errno)
	}
	if err := unix.SetNonblock(int(fd), true); err != nil { // so that Close interrupts the wait
		return errors.Join(err, unix.Close(int(fd)))
	}

	d.syncCalls = os.NewFile(fd, "seccomp")
	conn, err := d.syncCalls.SyscallConn()
	if err != nil {
		return err
	}
	d.syncServer.Go(func() {
		_ = conn.Read(func(fd uintptr) (done bool) { // it ends when the file is closed
			for d.serveSync(fd) {
			}
			return false
		})
	})
	return nil
}

// serveSync answers one call, and reports whether one was waiting.
func (d *Disk) serveSync(listener uintptr) bool {
	waiting := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
	if _, err := unix.Poll(waiting, 0); err != nil || waiting[0].Revents&unix.POLLIN == 0 {
		return errors.Is(err, unix.EINTR)
	}

	// Both requests fail if a signal has interrupted the caller, which then calls again or is dead.
	var call notification
	_, _, errno := unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_RECV, uintptr(unsafe.Pointer(&call)))
	if errno == 0 {
		answer := response{id: call.id}
		if d.concerns(call) {
			answer.errno = -int32(d.syncAll(call.thread))
		}
		_, _, _ = unix.Syscall(unix.SYS_IOCTL, listener, unix.SECCOMP_IOCTL_NOTIF_SEND, uintptr(unsafe.Pointer(&answer)))
	}
	return true
}

// concerns reports whether a call syncs the disk. A syncfs of the root or of the directory around the data counts too,
// because on a real machine those are usually on the data's file system.
func (d *Disk) concerns(call notification) bool {
	var synced unix.Stat_t
	path := fmt.Sprintf("/proc/%d/fd/%d", call.thread, int32(call.args[0]))
	if call.number == unix.SYS_SYNC || unix.Stat(path, &synced) != nil {
		return true
	}
	return slices.ContainsFunc([]string{d.dir, filepath.Dir(d.dir), "/"}, func(dir string) bool {
		var s unix.Stat_t
		return unix.Stat(dir, &s) != nil || s.Dev == synced.Dev
	})
}

// syncAll makes all files and names durable, for a thread that waits for that.
func (d *Disk) syncAll(thread uint32) (errno syscall.Errno) {
	began := time.Now()
	if d.pace.wait(func() bool { return dying(thread) }) != nil {
		return syscall.EINTR
	}
	if dir, err := unix.Open(d.dir, unix.O_RDONLY|unix.O_CLOEXEC, 0); err == nil {
		_ = errors.Join(unix.Syncfs(dir), unix.Close(dir)) // only the pages of mapped files have not arrived yet
	}

	d.mu.Lock()
	for _, f := range d.files {
		f.mu.Lock()
		if failed := f.sync(); failed != 0 {
			errno = failed
		}
		f.mu.Unlock()
	}
	d.mu.Unlock()
	if errno != 0 {
		return errno
	}

	if n := d.names.Load(); n != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.settle(func(*renaming) bool { return true }) != nil {
			return syscall.EIO
		}
	}
	d.synced(began)
	return 0
}
