package consul

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

func deployedWith(t *testing.T, o deploy.Options, config string) (*Target, error) {
	o.Files = []string{filepath.Join(t.TempDir(), "server.hcl")}
	require.NoError(t, os.WriteFile(o.Files[0], []byte(config), 0o600))
	target := &Target{}
	return target, target.deploy(o)
}

func TestAConfigurationKeepsAllButAddressesPathsAndSecrets(t *testing.T) {
	const hcl = `retry_join = ["a.example"]
encrypt = "users-secret"
ports { https = 8501 }
performance { raft_multiplier = 3 }
tls { defaults { ca_path = "/etc/ca" cert_file = "/etc/a.pem" key_file = "/etc/a.key" } }
acl { enabled = true tokens { agent = "users-secret" } }
telemetry { statsd_address = "b.example:8125" }
watches = [{ type = "nodes" args = ["/etc/notify"] }]
`
	const asJSON = `{"retry_join": ["a.example"], "encrypt": "users-secret", "ports": {"https": 8501},
		"performance": {"raft_multiplier": 3}, "acl": {"enabled": true, "tokens": {"agent": "users-secret"}},
		"tls": {"defaults": {"ca_path": "/etc/ca", "cert_file": "/etc/a.pem", "key_file": "/etc/a.key"}}}`
	for _, text := range []string{hcl, asJSON, "\ufeff" + strings.ReplaceAll(hcl, "\n", "\r\n")} {
		target, err := deployedWith(t, deploy.Options{}, text)
		require.NoError(t, err)
		files := target.deployed(node.Spec{DataDir: "data"}, "192.0.2.1").Files
		require.NotRegexp(t, `example|/etc/|users-secret`, files[configFile])
		require.Contains(t, files[configFile], `"ca_file": "data/`+deploy.CAFile)
		require.Contains(t, files[configFile], target.access.Secret)
		require.NotNil(t, target.access.TLS)
		require.Subset(t, target.Settings(), []history.Setting{
			{Name: "performance.raft_multiplier", Value: "3", Source: history.FromFile},
			{Name: "retry_join", Source: history.Removed},
		})
		reported, err := json.Marshal(target.Settings())
		require.NoError(t, err)
		for _, secret := range []string{"users-secret", target.access.Secret, target.gossipKey} {
			require.NotContains(t, string(reported), secret)
		}
	}
}

func TestIgnoredSettingsAreErrors(t *testing.T) {
	for config, want := range map[string]string{
		`server = false`:                        "client agent",
		`ports { https = 8501 }`:                "needs cert_file",
		`tls { https { cert_file = "a.pem" } }`: "serve plain HTTP",
		`acl { default_policy = "deny" }`:       "acl.enabled is not set",
		`datacenter = "a"`:                      "does not enable ACLs",
		`ports {`:                               "server.hcl",
	} {
		_, err := deployedWith(t, deploy.Options{Auth: true}, config)
		require.ErrorContains(t, err, want, config)
	}
}

func TestUnsupportedUpgradesAreWarnedOf(t *testing.T) {
	for other, want := range map[string]string{
		"v2.0.3": "go through a release in between", "v1.18.0": "", "v1.21.0": "go through a release in between", "v1.20.1": "", "v1.17.3": "no rolling downgrade",
	} {
		target := &Target{version: "v1.18.2", Others: []string{other}}
		require.Equal(t, want == "", len(target.Warnings()) == 0, other)
		require.Contains(t, strings.Join(target.Warnings(), ""), want)
	}
}
