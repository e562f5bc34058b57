package failpoint

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAUnixSocketInALongDirectory(t *testing.T) {
	path := filepath.Join(t.TempDir(), strings.Repeat("d", 120), "failpoints")
	require.NoError(t, os.Mkdir(filepath.Dir(path), 0o700))
	require.NoError(t, os.WriteFile(path, nil, 0o600)) // of a killed process
	t.Setenv(Env, path)
	Serve().Add(Point{Name: "a"})

	dir, err := os.Open(filepath.Dir(path))
	require.NoError(t, err)
	defer dir.Close()
	c := New(func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", fmt.Sprintf("/proc/self/fd/%d/failpoints", dir.Fd()))
	})
	require.Eventually(t, func() bool {
		points, _ := c.Points(t.Context())
		return len(points) == 1
	}, time.Minute, 10*time.Millisecond)
}
