package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

func TestHostsImplyTLSAndAuthentication(t *testing.T) {
	hosts := writeFile(t, "hosts.yaml", "hosts: [{host: a.example}, {host: b.example}, {host: c.example}]")
	for _, command := range []string{"run", "failover"} {
		for target, has := range map[string]bool{"etcd": true, "consul": true, "raft": false} {
			code, stdout, stderr := typed(t, command, "--target", target, "--hosts", hosts, "--dry-run")
			require.Equal(t, child.Valid, code, stderr)
			require.Equal(t, has, strings.Contains(stdout, " --tls"), stdout)
			require.Equal(t, has, strings.Contains(stdout, " --auth"), stdout)
		}
	}
}
