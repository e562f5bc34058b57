//go:build unix

package process

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/sunder-dev/sunder/harness/wait"
)

// status is a row of the process table.
type status struct {
	pid, parent, group, session int
	state                       byte // as ps shows it
}

func (s status) alive() bool { return s.state != 'Z' && s.state != 'X' }

// running reports whether the process can execute code before it handles a pending signal.
func (s status) running() bool { return s.state == 'R' || s.state == 'S' || s.state == 'I' }

// markEnv is the environment variable that marks the processes of a node.
const markEnv = "SUNDER_NODE_MARK"

// tree identifies the processes of a node: a process group and its descendants. A daemon, such as a PostgreSQL that
// Patroni has started, has left the group and lost its parent. It is recognized by an inherited environment entry.
type tree struct {
	group int
	mark  string
}

// strays returns the processes that have left the group, so that a signal to the group misses them.
func (t tree) strays(table []status) []int {
	pids := daemons(table, t.mark)
	parents := slices.Clone(pids)
	for _, s := range table {
		if s.group == t.group {
			parents = append(parents, s.pid)
		}
	}
	for i := 0; i < len(parents); i++ {
		for _, s := range table {
			if s.parent == parents[i] && !slices.Contains(parents, s.pid) {
				parents, pids = append(parents, s.pid), append(pids, s.pid)
			}
		}
	}
	return pids
}

// kill sends SIGKILL to all processes, and returns the strays among them. Stopping them first keeps them from forking,
// and from losing the parent by which they are found.
func (t tree) kill() (strays []int, err error) {
	strays, err = t.signal(syscall.SIGSTOP)
	return strays, errors.Join(err, signal(syscall.SIGKILL, append(strays, -t.group)...))
}

// signal sends SIGSTOP or SIGCONT to all processes, and returns the strays among them. It reads the process table until
// no new one appears, because a process may fork until the signal reaches it.
func (t tree) signal(s syscall.Signal) (signalled []int, err error) {
	for next := []int{-t.group}; len(next) > 0; signalled = append(signalled, next...) {
		if err := signal(s, next...); err != nil {
			return signalled, err
		}
		table, err := processes()
		if err != nil {
			return signalled, fmt.Errorf("list processes: %w", err)
		}
		next = slices.DeleteFunc(t.strays(table), func(pid int) bool { return slices.Contains(signalled, pid) })
	}
	return signalled, nil
}

// signal signals processes, or process groups by their negative IDs. It ignores those that are gone.
func signal(s syscall.Signal, pids ...int) (all error) {
	for _, pid := range pids {
		if err := syscall.Kill(pid, s); !errors.Is(err, syscall.ESRCH) {
			all = errors.Join(all, err)
		}
	}
	return all
}

// awaitNone waits until none of the processes is in a state.
func awaitNone(ctx context.Context, pids []int, in func(status) bool) error {
	if len(pids) == 0 {
		return nil
	}
	for {
		table, err := processes()
		if err != nil {
			return fmt.Errorf("list processes: %w", err)
		}
		i := slices.IndexFunc(table, func(s status) bool { return slices.Contains(pids, s.pid) && in(s) })
		if i < 0 {
			return nil
		}
		if !wait.Sleep(ctx, time.Millisecond) {
			return fmt.Errorf("child process %d is still in state %c: %w", table[i].pid, table[i].state, ctx.Err())
		}
	}
}
