//go:build linux && environments

package envtest

import (
	"archive/tar"
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/programs"
)

// An installation is a sunder program, and the variables that its user adds to the environment.
type installation struct {
	t       *testing.T
	program string
	env     []string
}

// staticInstallation returns a static build of this source tree, which needs no go command to make its image.
func staticInstallation(t *testing.T) installation {
	program, _, err := programs.Self(t.Context(), runtime.GOARCH, t.TempDir(), io.Discard)
	require.NoError(t, err)
	return installation{t: t, program: program}
}

func (i installation) with(env ...string) installation {
	i.env = slices.Concat(i.env, env)
	return i
}

// command returns a command of any program, in an empty directory.
func (i installation) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(i.t.Context(), program, args...)
	cmd.Dir, cmd.Env = i.t.TempDir(), slices.Concat(os.Environ(), i.env)
	return cmd
}

// tool runs a program, which must succeed, and returns its output.
func (i installation) tool(program string, args ...string) string {
	i.t.Helper()
	output, err := i.command(program, args...).CombinedOutput()
	require.NoError(i.t, err, "%s %v: %s", program, args, output)
	return string(output)
}

// sunder runs a command line, requires an exit code, and returns the output.
func (i installation) sunder(want int, args ...string) string {
	i.t.Helper()
	code, output := clitest.RetryStarved(i.t, func() (int, string) {
		cmd := i.command(i.program, args...)
		output, err := cmd.CombinedOutput()
		require.NotNil(i.t, cmd.ProcessState, err)
		return cmd.ProcessState.ExitCode(), string(output)
	})
	require.Equal(i.t, want, code, output)
	return output
}

// calmRun returns the command line of a short run without faults, on the docker fleet unless the flags name another.
func calmRun(flags string) []string {
	return strings.Fields("run --fleet docker --profile fixed --nodes 3 --seed 1 --workload register --nemesis none " +
		"--time-limit 6s --rate 100 --min-rate 1 " + flags)
}

// startService starts a server for the rest of the test, and waits until it listens.
func (i installation) startService(network, address, program string, args ...string) {
	cmd := i.command(program, args...)
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &output, &output, 10*time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	require.NoError(i.t, cmd.Start())
	i.t.Cleanup(func() {
		cmd.Wait()
		if i.t.Failed() {
			i.t.Logf("%s:\n%s", program, output.Bytes()[max(0, output.Len()-2000):])
		}
	})
	require.Eventually(i.t, func() bool {
		conn, err := net.Dial(network, address)
		return err == nil && conn.Close() == nil
	}, time.Minute, 50*time.Millisecond, "%s does not listen", program)
}

// podmanSettings avoid what not every machine has: systemd, high limits, and cgroups that suit crun.
const podmanSettings = `[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
[network]
network_backend = "netavark"
network_config_dir = "/run/networks"
`

// Podman runs in namespaces of its own, so that its bridges and firewall rules do not meet Docker's.
func TestEnvironmentPodman(t *testing.T) {
	clitest.NeedTools(t, "podman", "runc", "docker", "docker-registry")
	if os.Getenv(clitest.IsolatedEnv) == "" { // the namespaces reach no module proxy
		staticInstallation(t).sunder(child.Valid, "build", "etcd")
	}
	if !clitest.Isolated(t) {
		return
	}
	clitest.Shell(t, "mount -t tmpfs tmpfs /dev/shm") // for Podman's locks
	const socket = "/run/podman.sock"
	i := staticInstallation(t).with("DOCKER_HOST=unix://" + socket)
	i.with(
		"CONTAINERS_CONF="+writeFile(t, "containers.conf", podmanSettings),
		"CONTAINERS_REGISTRIES_CONF="+writeFile(t, "registries.conf", "[[registry]]\nlocation = '127.0.0.1'\ninsecure = true\n"),
	).startService("unix", socket, "podman", "--root", t.TempDir(), "--runroot", "/run/storage",
		"--storage-driver", "overlay", "--storage-opt", "overlay.skip_mount_home=true",
		"system", "service", "--time", "0", "unix://"+socket)
	tryEngine(i)
}

// tryEngine tests etcd on the engine of an installation: under faults, from a registry, and with a killed controller.
func tryEngine(i installation) {
	t := i.t
	resources := func() string {
		return i.tool("sh", "-ec", "docker ps -aq; docker volume ls -q; docker network ls -q")
	}
	before := resources()

	i.sunder(child.Valid, "images", "build", "etcd") // or the run would try to pull the official image
	faults := writeFile(t, "faults.yaml", "faults: [at 2s isolate leader for 7s, at 10s power:torn n1 for 7s]")
	i.sunder(child.Valid, append(strings.Fields("run --fleet docker --target etcd --profile fixed --nodes 3 --rate 100 "+
		"--seed 1 --time-limit 21s --schedule"), faults)...)
	require.Regexp(t, `(?m)^ok   containers `, i.sunder(child.Valid, "doctor", "--timeout", "1m"))
	runFromPrivateRegistry(i)
	require.Equal(t, before, resources())

	killed := i.command(i.program, calmRun("--time-limit 5m")...)
	require.NoError(t, killed.Start())
	require.Eventually(t, func() bool {
		running, _ := i.command("docker", "ps", "--format", "{{.Names}}").Output()
		return strings.Count(string(running), "-n") >= 3
	}, 2*time.Minute, 200*time.Millisecond)
	require.NoError(t, killed.Process.Kill())
	require.Error(t, killed.Wait())
	require.Contains(t, i.sunder(child.Valid, "clean"), "4 containers, 1 networks, 7 volumes")
	require.Equal(t, before, resources())
}

func TestEnvironmentPrivateRegistry(t *testing.T) {
	clitest.NeedTools(t, "docker", "docker-registry")
	i := staticInstallation(t)
	i.sunder(child.Valid, "build", "etcd")
	runFromPrivateRegistry(i)
}

// registryUsers has the user "user" with the password "secret".
const registryUsers = "user:$2a$04$Qe67q02r4rfLU3xZp75nT.Jaa99KHRWjOKC79NkI5sX6vq9PPYlPC\n"

// runFromPrivateRegistry tests a vendor's image of etcd, which is only in a registry that needs a login.
func runFromPrivateRegistry(i installation) {
	t := i.t
	free, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	host := free.Addr().String()
	require.NoError(t, free.Close())
	i.startService("tcp", host, "docker-registry", "serve", writeFile(t, "registry.yaml", fmt.Sprintf(
		"version: 0.1\nlog: {level: error}\nstorage: {filesystem: {rootdirectory: %q}}\nhttp: {addr: %q}\n"+
			"auth: {htpasswd: {realm: test, path: %q}}\n", t.TempDir(), host, writeFile(t, "htpasswd", registryUsers))))

	configured := func(config string) installation {
		return i.with("DOCKER_CONFIG=" + filepath.Dir(writeFile(t, "config.json", config)))
	}
	withLogin := func(login string) installation {
		return configured(fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, host, base64.StdEncoding.EncodeToString([]byte(login))))
	}
	helper := writeFile(t, "docker-credential-test", "#!/bin/sh\necho '{\"Username\": \"user\", \"Secret\": \"secret\"}'\n")
	require.NoError(t, os.Chmod(helper, 0o755))
	withHelper := configured(`{"credsStore": "test"}`).with("PATH=" + filepath.Dir(helper) + ":" + os.Getenv("PATH"))

	image := host + "/vendor/etcd:1"
	i.tool("docker", "import", "--change", "ENV PATH=/opt/vendor/bin:/usr/bin", "--change", "USER 1001", vendorLayer(t), image)
	defer func() { i.command("docker", "rmi", image).Run() }()
	withLogin("user:secret").tool("docker", "push", image)
	i.tool("docker", "rmi", image)

	run := calmRun("--target etcd --image " + image)
	require.Contains(t, configured("{}").sunder(child.Error, run...), "has no login for "+host)
	require.Contains(t, withLogin("user:wrong").sunder(child.Error, run...), "'docker login "+host+"' again")
	withLogin("user:secret").sunder(child.Valid, run...)
	i.tool("docker", "rmi", image)
	require.Contains(t, withHelper.sunder(child.Valid, run...), "pulling "+image)
}

// vendorLayer returns a layer that differs from the official image of etcd: as in Bitnami's, the program is elsewhere,
// and the directories belong to the image's user.
func vendorLayer(t *testing.T) string {
	program, err := os.ReadFile(builtEtcd(t))
	require.NoError(t, err)
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	for _, dir := range []string{"data/", "opt/", "opt/vendor/", "opt/vendor/bin/"} {
		require.NoError(t, w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir, Mode: 0o755, Uid: 1001, Gid: 1001}))
	}
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "opt/vendor/bin/etcd", Mode: 0o755, Size: int64(len(program))}))
	_, err = w.Write(program)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return writeFile(t, "layer.tar", layer.String())
}

// An operator's shell points the tools of etcd, Consul and testcontainers at the company's servers.
func TestEnvironmentOperatorsShell(t *testing.T) {
	clitest.NeedTools(t, "docker")
	for _, server := range []string{"etcd", "consul"} {
		t.Run(server, func(t *testing.T) { runInOperatorsShell(t, server) })
	}
}

func runInOperatorsShell(t *testing.T, server string) {
	i := staticInstallation(t)
	i.sunder(child.Valid, "build", server)
	i.sunder(child.Valid, "images", "build", server)

	mock, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer mock.Close()
	var contacts atomic.Int64
	go func() {
		for {
			conn, err := mock.Accept()
			if err != nil {
				return
			}
			contacts.Add(1)
			conn.Close()
		}
	}()
	i = i.with(strings.Fields(strings.NewReplacer("MOCK", mock.Addr().String(), "MISSING", t.TempDir()+"/missing").Replace(`
		HTTP_PROXY=http://MOCK HTTPS_PROXY=http://MOCK ALL_PROXY=socks5://MOCK NO_PROXY=
		http_proxy=http://MOCK https_proxy=http://MOCK all_proxy=socks5://MOCK no_proxy=
		CONSUL_HTTP_ADDR=MOCK CONSUL_GRPC_ADDR=MOCK CONSUL_HTTP_SSL=true CONSUL_HTTP_TOKEN=secret CONSUL_HTTP_AUTH=a:b
		CONSUL_HTTP_TOKEN_FILE=MISSING CONSUL_CACERT=MISSING CONSUL_NAMESPACE=team CONSUL_PARTITION=east
		ETCDCTL_ENDPOINTS=https://MOCK ETCDCTL_USER=a:b ETCDCTL_CACERT=MISSING ETCDCTL_API=3
		ETCD_NAME=production ETCD_DATA_DIR=MISSING ETCD_CONFIG_FILE=MISSING ETCD_TRUSTED_CA_FILE=MISSING
		ETCD_ENDPOINTS=http://MOCK ETCD_DISCOVERY_ENDPOINTS=http://MOCK ETCD_ADVERTISE_CLIENT_URLS=http://MOCK
		ETCD_INITIAL_CLUSTER=production=http://MOCK ETCD_INITIAL_CLUSTER_STATE=existing
		TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX=MOCK/mirror TESTCONTAINERS_RYUK_DISABLED=false
		TESTCONTAINERS_HOST_OVERRIDE=127.0.0.1 TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE=MISSING`))...)

	for _, flags := range []string{"--fleet netns --workload lock", "--workload lock", "--workload register"} {
		i.sunder(child.Valid, calmRun("--target "+server+" "+flags)...)
		require.Zero(t, contacts.Load(), "the run with %s contacted the operator's servers", flags)
	}
}

// installFromClone runs 'go install' in a new clone of this repository, with the given value of CGO_ENABLED.
// The program records its commit, as by default, even if GOFLAGS turns that off.
func installFromClone(t *testing.T, cgo string) (i installation, clone string) {
	source, err := filepath.Abs(root)
	require.NoError(t, err)
	bin := t.TempDir()
	clone = t.TempDir()
	i = installation{t: t, program: filepath.Join(bin, "sunder")}
	i.tool("git", "clone", "--quiet", "file://"+source, clone)
	i.with("CGO_ENABLED="+cgo, "GOBIN="+bin).tool("go", "-C", clone, "install", "-buildvcs=true", "./cmd/sunder")
	return i, clone
}

func TestEnvironmentGoInstall(t *testing.T) {
	clitest.NeedTools(t, "docker")
	i, clone := installFromClone(t, "0")
	require.NoError(t, os.RemoveAll(clone))
	i.sunder(child.Valid, "images", "build", "etcd")
	i.sunder(child.Valid, calmRun("--target etcd")...)
}

func TestEnvironmentReleaseArchives(t *testing.T) {
	clitest.NeedTools(t, "docker")
	clitest.NeedTools(t, "gcc")
	release, err := filepath.Abs(filepath.Join(root, ".ci", "release"))
	require.NoError(t, err)
	dist := t.TempDir()
	linux := installation{t: t}
	linux.tool(release, dist, "linux/"+runtime.GOARCH, "darwin/arm64")
	clitest.Shell(t, "cd %s && for a in *.tar.gz; do tar -xzf $a; done && mv *_linux_%s linux && mv *_darwin_arm64 macos", dist, runtime.GOARCH)
	linux.program = filepath.Join(dist, "linux", "sunder")
	linux.sunder(child.Valid, "images", "build", "etcd")
	linux.sunder(child.Valid, calmRun("--target etcd")...)

	// A dynamically linked sunder stands in for the one for macOS: it cannot be its own agent either.
	dynamic, clone := installFromClone(t, "1")
	dynamic = dynamic.with("GOPROXY=off")
	dynamic.sunder(child.Valid, calmRun("--target etcd")...)
	require.NoError(t, os.RemoveAll(clone))
	require.Regexp(t, `(?s)linked dynamically.*source tree is not here.*CGO_ENABLED=0`, dynamic.sunder(child.Error, calmRun("")...))

	agents := filepath.Join(filepath.Dir(dynamic.program), "agents")
	require.NoError(t, os.Rename(filepath.Join(dist, "macos", "agents"), agents))
	require.FileExists(t, filepath.Join(agents, "sunder-linux-amd64"))
	require.FileExists(t, filepath.Join(agents, "sunder-linux-arm64"))
	dynamic.sunder(child.Valid, calmRun("--target etcd")...)

	require.NoError(t, os.Rename(staticInstallation(t).program, filepath.Join(agents, "sunder-linux-"+runtime.GOARCH)))
	require.Contains(t, dynamic.sunder(child.Error, calmRun("")...), "unpack this sunder's whole archive again")
}

// builtEtcd returns the path of the default etcd, which it builds if necessary.
func builtEtcd(t *testing.T) string { return lastLine(requireExit(t, child.Valid, "build", "etcd")) }

func lastLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1]
}
