package netns

import (
	"context"
	"fmt"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// A failure names its step and the command that fixes it.
func TestAdvice(t *testing.T) {
	require.Contains(t, advice(*failed(stepNetwork, fmt.Errorf("veth: %w", unsupported))), "modprobe")
	require.Contains(t, advice(*failed(stepClone, noSpace)), "user.max_user_namespaces")
	require.Contains(t, advice(*failed(stepMount, denied)), "systempaths=unconfined")
	require.Contains(t, advice(*failed(stepClone, denied)), "seccomp=unconfined")
	require.Equal(t, "mount /proc: operation not permitted", failed(stepMount, denied).Error())
	require.Empty(t, advice(*failed(stepPacket, context.DeadlineExceeded)))
}

// Errors that the kernel may return.
const (
	unsupported = syscall.EOPNOTSUPP
	noSpace     = syscall.ENOSPC
	denied      = syscall.EPERM
)
