package netns

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/idmap"
	"github.com/sunder-dev/sunder/harness/node"
)

// Steps of a [trial].
const (
	stepClone    = "clone"
	stepMount    = "mount /proc"
	stepLoopback = "loopback"
	stepNetwork  = "network"
	stepPacket   = "one packet"
	stepCut      = "cut"
)

// tryTimeout is how long a trial may take.
const tryTimeout = 20 * time.Second

// trial is the failure of a step in the check whether namespaces work.
type trial struct {
	Step string        `json:"step,omitempty"` // empty on success
	Why  string        `json:"why,omitempty"`
	No   syscall.Errno `json:"errno,omitempty"`
	// Late says that the step ran out of time, which does not show that it cannot work.
	Late bool `json:"late,omitempty"`
}

// Error implements [error].
func (t *trial) Error() string { return fmt.Sprintf("%s: %s", t.Step, t.Why) }

func failed(step string, err error) *trial {
	t := &trial{Step: step, Why: err.Error(), Late: errors.Is(err, context.DeadlineExceeded)}
	errors.As(err, &t.No)
	return t
}

// try sets up a network of two nodes, sends a packet, and cuts a link.
func try(ownPID bool) *trial {
	if t := settle(ownPID); t != nil {
		return t
	}
	ctx, cancel := context.WithTimeout(context.Background(), tryTimeout/2)
	defer cancel()
	f := New(os.TempDir(), "")
	defer func() { _ = f.Close() }() // the namespaces end with this process
	if err := f.Plan(ctx, []string{"n1", "n2"}, []string{"peer"}); err != nil {
		return failed(stepNetwork, err)
	}
	link := node.Link{From: "n1", To: "n2"}
	counts := func(what string, of func(node.Traffic) uint64) *trial {
		for ctx.Err() == nil {
			seen, err := f.Traffic(ctx, []node.Link{link})
			if err == nil && of(seen[link]) > 0 {
				return nil
			}
			if err = errors.Join(err, f.Probe(ctx, []node.Link{link})); err != nil {
				return failed(what, err)
			}
			time.Sleep(time.Millisecond)
		}
		return failed(what, ctx.Err())
	}
	if t := counts(stepPacket, func(t node.Traffic) uint64 { return t.Passed }); t != nil {
		return t
	}
	if err := f.Shape(ctx, map[node.Link]node.Impairment{link: {Drop: true}}); err != nil {
		return failed(stepCut, err)
	}
	return counts(stepCut, func(t node.Traffic) uint64 { return t.Dropped })
}

var errNotArrived = errors.New(
	"this program cannot enter namespaces: it must call netns.Arrive first, in main or TestMain")

// works checks whether namespaces work by entering them, and returns the role in which a run can.
func works(ctx context.Context) (role string, err error) {
	if !arrived.Load() {
		return "", errNotArrived
	}
	first := attempt(ctx, roleTry)
	if first == nil {
		return roleRun, nil
	}
	last := first
	if first.Step == stepMount { // containers mask parts of /proc, which forbids mounting another one
		last = attempt(ctx, roleTryNoPID)
		if last == nil {
			return roleRunNoPID, nil
		}
		err = fmt.Errorf("; without a process namespace: %w", last)
	}
	if ctx.Err() != nil {
		return "", ctx.Err()
	}
	if last.Late {
		return "", fmt.Errorf("the check of namespaces did not finish (step %q): %w", last.Step, context.DeadlineExceeded)
	}
	return "", errors.New(first.Error() + advice(*first) + errorText(err))
}

// errorText returns the text of an error, or "" for nil.
func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func attempt(ctx context.Context, role string) *trial {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	var output, complained strings.Builder
	code, err := enter(ctx, role, nil, nil, &output, &complained)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return failed(stepClone, err)
	}
	var t *trial
	if err := json.Unmarshal([]byte(output.String()), &t); err != nil {
		return failed(stepClone, fmt.Errorf("exit code %d: %s%s", code, output.String(), complained.String()))
	}
	return t
}

// limitation describes what a role lacks.
func limitation(role string) string {
	if role == roleRunNoPID {
		return "; processes share a namespace with others, as /proc cannot be mounted"
	}
	return ""
}

// advice returns the remedy for a failed step.
func advice(t trial) string {
	denied := t.No == syscall.EPERM || t.No == syscall.EACCES
	restrictable := denied && !idmap.Capable(unix.CAP_SYS_ADMIN)
	switch {
	case t.Step == stepClone && t.No == syscall.ENOSPC, setting("user.max_user_namespaces") == "0":
		return "; no user namespaces are allowed: sudo sysctl -w user.max_user_namespaces=10000"
	case t.Step == stepClone && t.No == syscall.EACCES && os.Geteuid() == 0 && !idmap.MapsOthers(): // from the exec
		return "; without CAP_SETUID and CAP_SETGID, root cannot use other users' files inside: " +
			"copy sunder to a directory of root"
	case restrictable && setting("kernel.unprivileged_userns_clone") == "0":
		return "; only root may make user namespaces: sudo sysctl -w kernel.unprivileged_userns_clone=1"
	case restrictable && setting("kernel.apparmor_restrict_unprivileged_userns") == "1":
		return "; AppArmor forbids it: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0"
	case t.Step == stepClone && denied:
		return "; in a container, start it with --security-opt seccomp=unconfined --security-opt apparmor=unconfined"
	case t.Step == stepMount && denied:
		return "; in a container, start it with --security-opt systempaths=unconfined --security-opt apparmor=unconfined"
	case t.No == syscall.EOPNOTSUPP, t.No == syscall.ENOENT, t.No == syscall.EPROTONOSUPPORT:
		return "; a kernel module is missing: sudo modprobe -a bridge veth nf_tables"
	}
	return ""
}
