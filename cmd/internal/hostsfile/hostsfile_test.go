package hostsfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fleet/ssh"
)

func TestBadHostsFiles(t *testing.T) {
	const one = "hosts: [{host: a.example}]\n"
	for text, want := range map[string]string{
		"port: 7001":                             ": hosts: ",
		"hosts: [{host: -v}]":                    ": hosts[0]: ",
		"hosts: [{host: a.example, address: a}]": "hosts.yaml",
		one + "port: 40000":                      "hosts.yaml:2:",
		one + "dir: ~/sunder":                    ": dir: ",
		one + "user: root":                       "user",
	} {
		path := filepath.Join(t.TempDir(), "hosts.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		_, err := Read(path)
		require.ErrorContains(t, err, want, text)
	}
}

func TestHostsStayAsTypedAndUnquoted(t *testing.T) {
	read := func(text string) (ssh.Config, error) {
		path := filepath.Join(t.TempDir(), "hosts.yaml")
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		return Read(path)
	}
	f, err := read("ssh: [ssh, -p, 022, no]\ndir: 1.10\nhosts: [{host: 010}]")
	require.NoError(t, err)
	require.Equal(t, []string{"ssh", "-p", "022", "no", "1.10", "010"}, append(f.Command, f.Dir, f.Hosts[0].Host))
	for _, text := range []string{"ssh: [sshpass, -p, hunter2", "ssh: sshpass -p hunter2", "ssh: [hunter2]\nport: x"} {
		_, err := read(text)
		require.Error(t, err, text)
		require.NotContains(t, err.Error(), "hunter2")
	}
}
