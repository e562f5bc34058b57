package etcd

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// deployedWith returns a target with options and, unless it is empty, a configuration file.
func deployedWith(t *testing.T, o deploy.Options, config string, flags ...string) (*Target, error) {
	if config != "" {
		o.Files = []string{filepath.Join(t.TempDir(), "etcd.yaml")}
		require.NoError(t, os.WriteFile(o.Files[0], []byte(config), 0o600))
	}
	target, err := New("v3.7.5", false, nil)
	require.NoError(t, err)
	target.Flags = flags
	return target, target.deploy(o)
}

func TestAConfigurationKeepsAllButAddressesPathsAndSecrets(t *testing.T) {
	const config = `name: prod-1
data-dir: /var/lib/etcd
wal-dir: /mnt/wal
election-timeout: 2500
listen-client-urls: https://a.example:2379
listen-peer-urls: https://a.example:2380
discovery-srv: etcd.example
auth-token: jwt,priv-key=/etc/etcd/jwt.pem,sign-method=RS256,ttl=5m
client-transport-security: {cert-file: /etc/etcd/a.pem, key-file: /etc/etcd/a.key}
peer-transport-security: {cert-file: /etc/etcd/a.pem, key-file: /etc/etcd/a.key, client-cert-auth: true}
`
	for _, text := range []string{config, "\ufeff" + strings.ReplaceAll(config, "\n", "\r\n")} {
		target, err := deployedWith(t, deploy.Options{Auth: true}, text)
		require.NoError(t, err)
		spec := target.Spec(placement())
		require.Equal(t, []string{"--config-file=" + spec.DataDir + "/" + configFile}, spec.Command[1:])
		require.NotRegexp(t, `example|/etc/|/var/|/mnt/|prod-1`, spec.Files[configFile])
		var used deploy.Tree
		require.NoError(t, yaml.Unmarshal([]byte(spec.Files[configFile]), (*map[string]any)(&used)))
		require.Equal(t, "2500", used.Text("election-timeout"))
		require.Contains(t, used.Text("initial-cluster"), "=https://")
		require.Contains(t, used.Text("auth-token"), "ttl=5m")
		_, err = tls.X509KeyPair([]byte(spec.Files[deploy.CertFile]), []byte(spec.Files[deploy.KeyFile]))
		require.NoError(t, err)
		require.Subset(t, target.Settings(), []history.Setting{
			{Name: "election-timeout", Value: "2500", Source: history.FromFile},
			{Name: "wal-dir", Source: history.Removed},
			{Name: "name", Source: history.FromSunder},
		})
		require.Contains(t, target.Can(), capability.AccessControl)
		require.NotContains(t, target.Can(), capability.RaftMessages)
	}
}

func TestIgnoredSettingsAreErrors(t *testing.T) {
	for _, c := range []struct {
		options            deploy.Options
		config, flag, want string
	}{
		{config: "name: a\nelection-timeot: 1", want: "etcd.yaml:2:"},
		{config: "cert-file: a.pem", want: "cert-file: etcd v3.7.5 has no such setting"},
		{config: "client-transport-security: {cert-file: a.pem}", want: "would ignore it and serve plain HTTP"},
		{config: "listen-peer-urls: https://a.example:2380", want: "an https URL needs cert-file"},
		{config: "peer-transport-security: {client-cert-auth: true}", want: "has no certificate"},
		{config: "auth-token: simple", want: "add --auth"},
		{config: "force-new-cluster: true", want: "force-new-cluster"},
		{config: "name: [", want: "etcd.yaml"},
		{config: "name: a", options: deploy.Options{TLS: true}, want: "remove --tls"},
		{config: "name: a", flag: "--snapshot-count=5", want: "ignores flags beside a configuration file"},
		{flag: "--cert-file=a.pem", want: "use --tls"},
		{flag: "--peer-auto-tls=true", want: "add --tls"},
		{flag: "--config-file=a.yaml", want: "use --server-config"},
	} {
		_, err := deployedWith(t, c.options, c.config, strings.Fields(c.flag)...)
		require.ErrorContains(t, err, c.want)
	}
}
