//go:build linux && (integration || release)

package cli

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// labHosts are the network namespaces of [newLab], and their names for ssh.
var labHosts = []string{"h1", "h2", "h3"}

// labDomain ends the names in the file of [newLab], so that a test can search for them.
const labDomain = ".lab.test"

// requireAnonymous fails if a file below dir has the user, the name or the home directory of a host of the lab.
func requireAnonymous(t *testing.T, dir, hostsFile string) {
	t.Helper()
	home := filepath.Join(filepath.Dir(hostsFile), "home")
	require.Empty(t, clitest.Shell(t, "grep -rIoF -e root@ -e %s -e %s %s || test $? = 1", labDomain, home, dir))
}

// newLab creates three hosts on a bridge, each with an sshd and a firewall rule of its own. They share a home directory,
// and print half a line at login. It returns a file for --hosts. The test must be [clitest.Isolated].
func newLab(t testing.TB) (hostsFile string) {
	const sshd = "/usr/sbin/sshd"
	clitest.NeedTools(t, sshd, "ssh", "ssh-keygen", "nft")
	dir := t.TempDir()
	write := func(name, format string, args ...any) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, fmt.Appendf(nil, format, args...), 0o600))
		return path
	}
	clitest.Shell(t, `cd %s; mkdir /run/sshd; ssh-keygen -qt ed25519 -N '' -f user; ssh-keygen -qt ed25519 -N '' -f host
		echo "* $(cat host.pub)" >known
		ip link add lab type bridge; ip addr add 192.0.2.254/24 dev lab; ip link set lab up`, dir)
	aliases, hosts := "", ""
	for i, h := range labHosts {
		addr := fmt.Sprintf("192.0.2.%d", i+1)
		clitest.Shell(t, `mkdir -p %[3]s/home; ip netns add %[1]s; ip link add %[1]s type veth peer name eth0 netns %[1]s
			ip link set %[1]s master lab up; ip -n %[1]s addr add %[2]s/24 dev eth0
			ip -n %[1]s link set eth0 up; ip -n %[1]s link set lo up
			ip netns exec %[1]s nft 'add table ip own; add chain ip own input { type filter hook input priority 0; };
				add rule ip own input tcp dport 23 drop'`, h, addr, dir)
		config := write(h+".conf", `ListenAddress %[1]s
			HostKey %[2]s/host
			AuthorizedKeysFile %[2]s/user.pub
			StrictModes no
			PidFile none
			PermitUserRC no
			SetEnv HOME=%[2]s/home
			ForceCommand printf welcome && cd && eval "$SSH_ORIGINAL_COMMAND"`+"\n", addr, dir)
		server := exec.CommandContext(t.Context(), "ip", "netns", "exec", h, sshd, "-D", "-f", config)
		require.NoError(t, server.Start())
		t.Cleanup(func() { _ = server.Wait() }) // it was killed
		awaitListener(t, addr+":22")
		aliases += "Host " + h + " " + h + labDomain + "\n HostName " + addr + "\n"
		hosts += "  - host: root@" + h + labDomain + "\n"
	}
	config := write("ssh.conf", "IdentityFile %[1]s/user\nIdentityAgent none\nUserKnownHostsFile %[1]s/known\n"+
		"KexAlgorithms curve25519-sha256\nCiphers aes128-gcm@openssh.com\n%s", dir, aliases)
	return write("hosts.yaml", "ssh: [ssh, -F, %s]\nhosts:\n%s", config, hosts)
}

func awaitListener(t testing.TB, addr string) {
	require.Eventually(t, func() bool {
		conn, err := net.DialTimeout("tcp", addr, time.Second)
		return err == nil && conn.Close() == nil
	}, time.Minute, 10*time.Millisecond, "%s listens", addr)
}

// firewalls returns the rules of all hosts of the lab.
func firewalls(t testing.TB) string {
	return clitest.Shell(t, "for h in %s; do ip netns exec $h nft list ruleset; done", strings.Join(labHosts, " "))
}

// processes returns the IDs of the processes whose command line matches. In an [clitest.Isolated] test, it has started them all.
func processes(t testing.TB, pattern string) (ids []int) {
	paths, err := filepath.Glob("/proc/[0-9]*/cmdline")
	require.NoError(t, err)
	for _, path := range paths {
		line, _ := os.ReadFile(path) // the process may have ended
		if regexp.MustCompile(pattern).MatchString(strings.ReplaceAll(string(line), "\x00", " ")) {
			id, err := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			require.NoError(t, err)
			ids = append(ids, id)
		}
	}
	return ids
}
