//go:build integration

package cli

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/targettest"
)

// The targets take turns: four clusters in containers saturate two cores, and a starved run has no verdict.
func TestRunsInContainers(t *testing.T) {
	needContainers(t, "etcd", "consul")
	clitest.Parallel(t)
	for target, tt := range map[string]timetable{"raft": fastElections, "etcd": slowFailovers, "consul": slowFailovers} {
		t.Run(target, func(t *testing.T) {
			stdout, _ := live(t, child.Valid, tt.run(t, "--fleet docker --target "+target, "kill leader", "isolate leader")...)
			require.FileExists(t, lastLine(stdout))
		})
	}
}

// desktopEngine returns the address of a proxy that passes the engine off as Docker Desktop, so that sunder relies on
// neither its kernel nor its addresses.
func desktopEngine(t *testing.T) string {
	out, err := exec.Command("docker", "context", "inspect", "--format", "{{.Endpoints.docker.Host}}").Output()
	require.NoError(t, err)
	socket := strings.TrimPrefix(strings.TrimSpace(string(out)), "unix://")
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "engine"})
	proxy.ErrorLog = log.New(io.Discard, "", 0) // requests that sunder cancels
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}
	t.Cleanup(transport.CloseIdleConnections)
	proxy.Transport = transport
	proxy.ModifyResponse = func(r *http.Response) error {
		if !strings.HasSuffix(r.Request.URL.Path, "/info") {
			return nil
		}
		info, err := io.ReadAll(r.Body)
		const field = `"OperatingSystem":"`
		r.Body = io.NopCloser(strings.NewReader(strings.Replace(string(info), field, field+"Docker Desktop on ", 1)))
		r.Header.Del("Content-Length")
		return err
	}
	dir, err := os.MkdirTemp("", "engine") // not t.TempDir: the path of a socket must be short
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	l, err := new(net.ListenConfig).Listen(t.Context(), "unix", filepath.Join(dir, "docker.sock"))
	require.NoError(t, err)
	server := &httptest.Server{Listener: l, Config: &http.Server{Handler: proxy}}
	server.Start()
	t.Cleanup(server.Close)
	return "unix://" + l.Addr().String()
}

func TestDeepFaultsThroughForwardedPorts(t *testing.T) {
	needContainers(t, "etcd")
	clitest.Parallel(t)
	environment := append(os.Environ(), "DOCKER_HOST="+desktopEngine(t))
	doctor := exec.Command(os.Args[0], "doctor", "--timeout", "1m")
	doctor.Env = environment
	require.Regexp(t, `(?m)^no   addresses `, clitest.LiveProcess(t, doctor))

	run := exec.Command(os.Args[0], slowElections.run(t, "--fleet docker --target etcd --speed 2 --verbose",
		"power:torn n1", "failpoint:crash:raftBeforeSave n2", "clients:answers n3", "replace n1")...)
	run.Env = environment
	output := clitest.LiveProcess(t, run)
	require.Regexp(t, `wire +valid`, output)
	require.Regexp(t, `stored +valid`, output)
	require.NotContains(t, output, "did nothing")
}

// Every target passes the conformance suite in containers.
func TestTargetsInContainers(t *testing.T) {
	needContainers(t, "etcd", "consul", "redis", "zookeeper")
	clitest.Parallel(t)
	c := Default()
	options := c.parts(pflag.NewFlagSet("", pflag.ContinueOnError))
	for name, entry := range c.Targets {
		t.Run(name, func(t *testing.T) {
			clitest.Parallel(t)
			target, err := options.NewTarget[name](target.Config{Version: entry.Version})
			require.NoError(t, err)
			defer func() { require.NoError(t, targetset.Close(target)) }()
			targettest.Test(t, targettest.Config{Target: target, Fleet: func() (node.Fleet, error) {
				f, _ := openDocker(t, name)
				return f, nil
			}})
		})
	}
}

// inContainers are the flags of a run that the test interrupts.
var inContainers = []string{"--target", "raft", "--fleet", "docker", "--nodes", "3"}

// A killed controller cannot clean up. 'sunder clean' does, and the history can still be checked.
func TestAKilledControllerInContainers(t *testing.T) {
	needContainers(t)
	c := startController(t, inContainers...)
	run := filepath.Base(c.dir)
	code, stdout, _ := typed(t, "clean")
	require.Equal(t, child.Valid, code)
	require.Contains(t, stdout, "kept     "+run+": it is running")
	require.NoError(t, c.cmd.Process.Kill())
	_ = c.cmd.Wait()
	require.NotEmpty(t, ours(t, run))
	code, stdout, _ = typed(t, "clean")
	require.Equal(t, child.Valid, code)
	require.Contains(t, stdout, "removed  "+run+": 4 containers, 1 networks, 7 volumes")
	require.Empty(t, ours(t, run))
	code, stdout, _ = typed(t, "check", c.dir, "--verbose")
	require.Equal(t, child.Unknown, code, stdout)
	require.Regexp(t, `linear +valid`, stdout)
}

func TestSweepRemovesOnlyItsOwnDeadRun(t *testing.T) {
	needContainers(t)
	a := app{Catalogue: Default()}
	own := startController(t, inContainers...)
	other := startController(t, inContainers...)
	require.NoError(t, a.sweep(t.Context(), own.dir))
	require.NotEmpty(t, ours(t, filepath.Base(own.dir)), "it is alive")

	for _, c := range []*controller{own, other} {
		require.NoError(t, c.cmd.Process.Kill())
		require.Error(t, c.cmd.Wait())
	}
	require.NoError(t, a.sweep(t.Context(), own.dir))
	require.Empty(t, ours(t, filepath.Base(own.dir)))
	require.NotEmpty(t, ours(t, filepath.Base(other.dir)))

	require.NoError(t, os.RemoveAll(other.dir))
	require.NoError(t, a.sweep(t.Context(), other.dir))
	require.Empty(t, ours(t, filepath.Base(other.dir)))

	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none"))
	require.NoError(t, a.sweep(t.Context(), own.dir), "without leftovers, it needs no engine")
}

func TestAnInterruptedControllerInContainers(t *testing.T) {
	allowHangUps(t)
	needContainers(t)
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGHUP} {
		c := startController(t, inContainers...)
		require.NoError(t, c.cmd.Process.Signal(signal))
		var exit *exec.ExitError
		require.ErrorAs(t, c.cmd.Wait(), &exit)
		require.Equal(t, child.Interrupted, exit.ExitCode(), c.stdout)
		require.Empty(t, ours(t, filepath.Base(c.dir)))
	}
}

func TestDoctorAndImages(t *testing.T) {
	needContainers(t, "etcd")
	code, stdout, stderr := typed(t, "images", "build", "raft")
	require.Equal(t, child.Valid, code, stderr)
	require.Regexp(t, `^sunder/sunder:[0-9a-f]{12} is ready`, stdout)
	code, stdout, _ = typed(t, "images")
	require.Equal(t, child.Valid, code)
	require.Contains(t, stdout, "sunder/sunder:")
	code, stdout, stderr = typed(t, "doctor", "--timeout", "1m")
	require.Equal(t, child.Valid, code, stderr)
	for _, want := range []string{"engine", "cgroup", "kernel", "disk", "link.cut", "link.loss", "link.tap", "node.disk", "etcd", "consul"} {
		require.Regexp(t, `(?m)^(ok|no)   `+want+` `, stdout)
	}
	require.Regexp(t, `(?m)^ok   link\.cut`, stdout)
}
