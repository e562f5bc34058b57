//go:build integration

package netns

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	randv2 "math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/raft"
)

// Environment variables that make the test binary a controller to be killed, and set its role inside the namespaces.
const (
	controllerEnv = "NETNS_TEST_CONTROLLER"
	insideEnv     = "NETNS_TEST_INSIDE"
)

// All tests run inside the namespaces, because the fleet works only there.
func TestMain(m *testing.M) {
	raft.ServeIfNode()
	fleettest.ServeIfStub()
	Arrive()
	switch {
	case Inside() && os.Getenv(controllerEnv) != "":
		controller()
	case Inside():
		goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/sunder-dev/sunder/harness/fleet/process.ReapOrphans"))
	}
	var code int
	var err error
	if role := os.Getenv(insideEnv); role != "" {
		code, err = enter(context.Background(), role, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	} else {
		code, err = Enter(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "the integration tests of this package need namespaces:", err)
		os.Exit(1)
	}
	os.Exit(code)
}

// There is no route out of the namespaces.
func TestNoWayOut(t *testing.T) {
	launch(t, 3)
	d := net.Dialer{Timeout: time.Second}
	_, err := d.DialContext(t.Context(), "tcp", "192.0.2.1:80") // an address for documentation
	require.ErrorIs(t, err, syscall.ENETUNREACH)
}

// controller launches nodes, prints the result, and waits to be killed.
func controller() {
	target, err := raft.New(nil)
	if err == nil {
		c := cluster.New(target, New(os.Getenv(controllerEnv), os.Args[0]), node.Names(3), func(string) {})
		err = c.Launch(context.Background(), 1, func(string) io.Writer { return io.Discard })
	}
	fmt.Printf("launched: %v\n", err)
	select {}
}

// marked returns the command lines of the visible processes that have mark in their environment.
func marked(mark string) (commands []string) {
	paths, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, path := range paths {
		if text, err := os.ReadFile(path); err == nil && strings.Contains(string(text), mark) {
			command, _ := os.ReadFile(filepath.Join(filepath.Dir(path), "cmdline"))
			commands = append(commands, strings.ReplaceAll(string(command), "\x00", " "))
		}
	}
	return commands
}

// Whenever the outer process gets SIGKILL, the kernel removes everything: no process remains, and so no namespace,
// interface or mount.
func TestNothingIsLeft(t *testing.T) {
	r := randv2.New(randv2.NewPCG(1, 1))
	for i := range 12 {
		mark := rand.Text()
		role := []string{roleRun, roleRunNoPID}[i/6]
		cmd := exec.CommandContext(t.Context(), os.Args[0])
		cmd.Env = append(os.Environ(), controllerEnv+"="+t.TempDir(), "MARK="+mark, roleEnv+"=", insideEnv+"="+role)
		out, err := cmd.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, cmd.Start())
		if i%6 == 0 { // wait for the launch, so that all processes exist
			line, err := bufio.NewReader(out).ReadString('\n')
			require.NoError(t, err)
			require.Equal(t, "launched: <nil>\n", line)
			require.GreaterOrEqual(t, len(marked(mark)), 5, "a process outside, one inside, and three nodes")
		} else {
			timer := time.NewTimer(time.Duration(r.IntN(250)) * time.Millisecond)
			<-timer.C
		}
		require.NoError(t, cmd.Process.Kill())
		_ = cmd.Wait()
		require.Eventually(t, func() bool { return len(marked(mark)) == 0 }, 10*time.Second, 5*time.Millisecond,
			"left in role %s: %v", role, marked(mark))
	}
}

// Setting the role variable outside the namespaces is refused, to protect the host's network and mounts.
func TestTheVariableAloneIsNotTrusted(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), roleEnv+"=leap")
	output, err := cmd.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(output), "is internal to sunder")
	require.NoError(t, enclosed(), "this is inside")
}

// If /proc cannot be mounted, a run continues without its own PID namespace.
func TestWithoutAProcessNamespace(t *testing.T) {
	require.Nil(t, attempt(t.Context(), roleTryNoPID))
	require.Nil(t, attempt(t.Context(), roleTry))
	require.NotNil(t, attempt(t.Context(), "no such role"))
}
