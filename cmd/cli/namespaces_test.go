//go:build linux && integration

package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/netns"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/targettest"
)

// Without a container engine, real servers run in namespaces.
func TestServersInNamespaces(t *testing.T) {
	needNamespaces(t, "etcd", "consul")
	clitest.Parallel(t)
	for _, target := range []string{"etcd", "consul"} {
		t.Run(target, func(t *testing.T) {
			clitest.Parallel(t)
			cmd := exec.Command(os.Args[0], slowFailovers.run(t, "--target "+target, "kill leader", "isolate leader")...)
			cmd.Env = append(os.Environ(), "DOCKER_HOST=unix:///nowhere/docker.sock")
			output := clitest.LiveProcess(t, cmd)
			require.Contains(t, strings.Split(output, "\n")[0], "(fleet netns)")
			require.Equal(t, 1, strings.Count(output, "Testing "+target), "only the outer process prints it")
			require.FileExists(t, lastLine(output))
		})
	}
}

// etcd's serializable reads are documented as possibly stale, and the run catches them.
func TestStaleReadsInNamespaces(t *testing.T) {
	needNamespaces(t, "etcd")
	clitest.Parallel(t)
	stdout, stderr := live(t, child.Invalid, untilStale.run(t, "--target etcd --fleet netns --serializable "+staleReads, "isolate leader")...)
	require.Regexp(t, notLinearizable, stdout)
	require.Contains(t, stderr, "(fleet netns)")
}

// Every target passes the conformance suite in namespaces.
func TestTargetsInNamespaces(t *testing.T) {
	needNamespaces(t, "etcd", "consul", "nats", "redis", "zookeeper")
	clitest.Parallel(t)
	if !netns.Inside() {
		var output bytes.Buffer
		code, err := netns.Enter(t.Context(), []string{"-test.run=^TestTargetsInNamespaces$", "-test.v"}, nil, &output, &output)
		require.NoError(t, err)
		require.Zero(t, code, output.String())
		for name := range Default().Targets {
			require.Contains(t, output.String(), "--- PASS: TestTargetsInNamespaces/"+name)
		}
		return
	}
	c := Default()
	options := c.parts(pflag.NewFlagSet("", pflag.ContinueOnError))
	for name, entry := range c.Targets {
		t.Run(name, func(t *testing.T) {
			target, err := options.NewTarget[name](target.Config{Version: entry.Version})
			require.NoError(t, err)
			defer func() { require.NoError(t, targetset.Close(target)) }()
			targettest.Test(t, targettest.Config{Target: target, Fleet: func() (node.Fleet, error) {
				f, _, err := options.FleetOptions["netns"].Open(t.Context(), provider.Config{
					Dir: t.TempDir(), Target: entry, Version: entry.Version, Sunder: "(test)", Say: io.Discard,
				})
				return f, err
			}})
		})
	}
}

// The netns fleet works without root.
func TestAsAPlainUser(t *testing.T) {
	needNamespaces(t)
	if os.Getuid() != 0 {
		t.Skip("all tests already run as a plain user")
	}
	clitest.Parallel(t)
	const nobody = 65534
	dir := t.TempDir()
	program := filepath.Join(dir, "sunder")
	content, err := os.ReadFile(os.Args[0])
	require.NoError(t, err)
	clitest.WriteProgram(t, program, content)
	for at := dir; at != os.TempDir() && at != "/"; at = filepath.Dir(at) {
		require.NoError(t, os.Chmod(at, 0o755))
	}
	out := filepath.Join(dir, "runs")
	require.NoError(t, os.Mkdir(out, 0o755))
	require.NoError(t, os.Chown(out, nobody, nobody))
	cmd := exec.Command(program, short(t, "-o", out, "--target", "raft", "--fleet", "netns", "--nodes", "3")...)
	cmd.Env = append(os.Environ(), "HOME="+out)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	info, err := os.Stat(lastLine(clitest.LiveProcess(t, cmd)))
	require.NoError(t, err)
	require.EqualValues(t, nobody, info.Sys().(*syscall.Stat_t).Uid)
}

// Invalid programs and options are rejected before the run starts.
func TestInvalidPrograms(t *testing.T) {
	needNamespaces(t)
	for say, args := range map[string][]string{
		"is not an executable file":   {"--target", "etcd", "--program", t.TempDir()},
		"--program /nowhere/etcd":     {"--target", "etcd", "--program", "/nowhere/etcd"},
		"is an option of fleet netns": {"--target", "etcd", "--program", "/nowhere/etcd", "--fleet", "docker"},
		"nemesis defragment needs store.defragment, which target raft does not have": {"--target", "raft", "--nemesis", "defragment"},
		`etcd has no version "v3.6"`:                          {"--target", "etcd@v3.6", "--fleet", "netns"},
		"--nodes: the netns fleet supports at most 200 nodes": {"--target", "raft", "--fleet", "netns", "--nodes", "201"},
	} {
		out := t.TempDir()
		code, _, stderr := typed(t, append([]string{"run", "-o", out}, args...)...)
		require.Contains(t, []int{child.Usage, child.Error}, code, stderr)
		require.Contains(t, stderr, say)
		left, err := os.ReadDir(out)
		require.NoError(t, err)
		require.Empty(t, left, "nothing was run")
	}
}

// sunder build builds a target's program by name, and rejects unknown names and versions.
func TestTheBuildCommand(t *testing.T) {
	needNamespaces(t, "etcd")
	code, stdout, stderr := typed(t, "build", "etcd")
	require.Equal(t, child.Valid, code, stderr)
	require.Equal(t, cached(t, "etcd")+"\n", stdout)
	for say, args := range map[string]string{
		"there is nothing to build": "raft", "unknown target": "etc", `no version "latest"`: "etcd@latest",
	} {
		code, _, stderr := typed(t, "build", args)
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, stderr, say)
	}
}

// A cluster in namespaces is reachable with the command that sunder prints.
func TestInteractiveClusterInNamespaces(t *testing.T) {
	needNamespaces(t)
	clitest.NeedTools(t, "nsenter", "pgrep", "python3")
	out := t.TempDir()
	code, text := ran(t, "", "up", "-d", "-o", out, "--nodes", "3", "--fleet", "netns")
	require.Zero(t, code, text)
	dir := filepath.Join(out, "latest")
	t.Cleanup(func() { _, _ = ran(t, "", "down", "--run", dir) })
	door := regexp.MustCompile(`(?m)^  (nsenter .*) curl (http:.*)$`).FindStringSubmatch(text)
	require.NotNil(t, door, text)
	ask := fmt.Sprintf("%s python3 -c 'import urllib.request; print(urllib.request.urlopen(%q).read())'", door[1], door[2])
	require.EventuallyWithT(t, func(c *assert.CollectT) { // a busy machine may be in an election
		answer, err := exec.Command("sh", "-c", ask).CombinedOutput()
		assert.NoError(c, err, string(answer))
		assert.Contains(c, string(answer), `"leader":"n`)
	}, 20*time.Second, 100*time.Millisecond)
}
