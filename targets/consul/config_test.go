package consul

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/forms"
)

func deployedWith(t *testing.T, o deploy.Options, config string) (*Target, error) {
	o.Files = []string{filepath.Join(t.TempDir(), "server.hcl")}
	require.NoError(t, os.WriteFile(o.Files[0], []byte(config), 0o600))
	target := &Target{version: DefaultVersion}
	return target, target.deploy(o)
}

func TestAConfigurationKeepsAllButAddressesPathsAndSecrets(t *testing.T) {
	const hcl = `retry_join = ["a.example"]
encrypt = "users+secret+AAAAAAAAA=="
ports { https = 8501 }
performance { raft_multiplier = 3 }
tls { defaults { ca_path = "/etc/ca" cert_file = "/etc/a.pem" key_file = "/etc/a.key" } }
acl { enabled = true tokens { agent = "users-secret" } }
telemetry { statsd_address = "b.example:8125" }
watches = [{ type = "nodes" args = ["/etc/notify"] }]
`
	const asJSON = `{"retry_join": ["a.example"], "encrypt": "users+secret+AAAAAAAAA==", "ports": {"https": 8501},
		"performance": {"raft_multiplier": 3}, "acl": {"enabled": true, "tokens": {"agent": "users-secret"}},
		"tls": {"defaults": {"ca_path": "/etc/ca", "cert_file": "/etc/a.pem", "key_file": "/etc/a.key"}}}`
	for _, text := range []string{hcl, asJSON, "\ufeff" + strings.ReplaceAll(hcl, "\n", "\r\n")} {
		target, err := deployedWith(t, deploy.Options{}, text)
		require.NoError(t, err)
		files := target.deployed(node.Spec{DataDir: "data"}, "192.0.2.1").Files
		require.NotRegexp(t, `example|/etc/|users.secret`, files[configFile])
		require.Contains(t, files[configFile], `"ca_file": "data/`+deploy.CAFile)
		require.Contains(t, files[configFile], target.access.Secret)
		require.NotNil(t, target.access.TLS)
		require.Subset(t, target.Settings(), []history.Setting{
			{Name: "performance.raft_multiplier", Value: "3", Source: history.FromFile, Unverified: true},
			{Name: "retry_join", Source: history.FromSunder, Reason: deploy.ReasonPlace},
		})
		reported, err := json.Marshal(target.Settings())
		require.NoError(t, err)
		for _, secret := range []string{"users-secret", "users+secret", target.access.Secret, target.gossipKey} {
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

func TestMistakesInSettingsThatServersDoNotGet(t *testing.T) {
	for config, want := range map[string]string{
		`bootstrap_expected = 3`:                      "bootstrap_expected: there is no such key",
		`services = [{name = "a" prot = 80}]`:         "services.prot: there is no such key",
		`service { check { interval = 10 } }`:         "service.check.interval: expected a text",
		`service { port = 80 }`:                       "each service has a name",
		`service { name = "a" meta { "a.b" = "c" } }`: "service.meta: Consul does not start",
		`bind_addr = "[::1]"`:                         "one IP address",
		`advertise_addr = "[::]"`:                     "other than 0.0.0.0",
		`retry_join = "a"`:                            "expected a list",
		`encrypt = "users-secret"`:                    "a key from consul keygen",
		`bind_addr = "a.example"`:                     "one IP address",
		`log_level = "verbose"`:                       "one of trace",
		"bootstrap = true\nbootstrap_expect = 3":      "0 if bootstrap is true",
		`ports { http = 8600 }`:                       "also the port dns",
	} {
		_, err := deployedWith(t, deploy.Options{}, config)
		require.ErrorContains(t, err, want, config)
		require.NotContains(t, err.Error(), "users-secret")
	}
}

// Consul warns of these keys, whatever their values.
func TestRetiredKeys(t *testing.T) {
	for _, config := range []string{
		`acl_enforce_version_8 = false`, `acl_enforce_version_8 = "false"`, `audit { sink "a" { name = "a" } }`,
	} {
		_, err := deployedWith(t, deploy.Options{}, config)
		require.NoError(t, err, config)
	}
}

func TestAllAddressesOfIPv6(t *testing.T) {
	_, err := deployedWith(t, deploy.Options{}, `bind_addr = "[::]" client_addr = "[::]" addresses { http = "[::] ::1" }`)
	require.NoError(t, err)
}

// Another release may have other keys. Its servers get those that cannot lead out of the run.
func TestUnknownKeysOfAnotherRelease(t *testing.T) {
	for config, passes := range map[string]bool{`new_limit = 5`: true, `new_store = "/var/lib/a"`: false, `new_port = 80`: false, `bootstrap_new = 1`: false} {
		one, err := parseFile(forms.File{Text: config})
		require.NoError(t, err)
		problems := checkKeys("file", one, []string{"v1.99.0"})
		require.Equal(t, passes, len(problems) == 0, config)
	}
}

func TestOldAndSwitchedOffSettings(t *testing.T) {
	target, err := deployedWith(t, deploy.Options{Auth: true}, `acl_datacenter = "dc1"
acl_default_policy = "deny"
ports { https = -1 }
tls { https { verify_incoming = false } }
telemetry { disable_hostname = true }`)
	require.NoError(t, err)
	require.NotEmpty(t, target.access.Secret)
	require.Subset(t, target.Settings(), []history.Setting{
		{Name: "acl.enabled", Value: "true", Source: history.FromFile, Unverified: true},
		{Name: "telemetry.disable_hostname", Value: "true", Source: history.FromFile, Unverified: true},
		{Name: "tls.https.verify_incoming", Source: history.Removed, Reason: "HTTPS is off"},
	})
}

const chart = `apiVersion: v1
kind: ConfigMap
metadata: {name: config}
data:
  server.json: '{"server": true, "bootstrap_expect": 3, "datacenter": "west", "bind_addr": "0.0.0.0"}'
---
apiVersion: v1
kind: ConfigMap
metadata: {name: extra}
data:
  values.json: '{"performance": {"raft_multiplier": 2}}'
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: server}
spec:
  template:
    spec:
      volumes:
      - {name: config, configMap: {name: config}}
      - {name: extra, configMap: {name: extra}}
      containers:
      - name: consul
        env:
        - {name: IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: KEY, valueFrom: {secretKeyRef: {name: gossip, key: key}}}
        - {name: TOKEN, valueFrom: {secretKeyRef: {name: acl, key: token}}}
        volumeMounts:
        - {name: config, mountPath: /consul/config}
        - {name: extra, mountPath: /consul/tmp/extra-config}
        command:
        - /bin/sh
        - -ec
        - |
          cp /consul/tmp/extra-config/values.json /consul/extra-config/
          exec /usr/local/bin/docker-entrypoint.sh consul agent -advertise="${IP}" -encrypt="${KEY}" \
            -config-dir=/consul/config -config-dir=/consul/extra-config -datacenter east -ui \
            -hcl="acl { enabled = true tokens { initial_management = \"${TOKEN}\" } }" MORE
`

func TestAChartsCommandAndFiles(t *testing.T) {
	read := func(more string) (*Target, error) {
		path := filepath.Join(t.TempDir(), "chart.yaml")
		require.NoError(t, os.WriteFile(path, []byte(strings.Replace(chart, "MORE", more, 1)), 0o600))
		target := &Target{version: DefaultVersion}
		return target, target.deploy(deploy.Options{Files: []string{path}})
	}
	target, err := read("")
	require.NoError(t, err)
	spec := target.deployed(node.Spec{DataDir: "data"}, "192.0.2.1")
	require.Equal(t, []string{"-config-file=data/" + configFile, "-datacenter=east", "-ui=true"}, spec.Command)
	require.Contains(t, spec.Files[configFile], `"raft_multiplier": 2`)
	require.NotRegexp(t, "west|advertise|"+forms.Placeholder, spec.Files[configFile])
	require.NotEmpty(t, target.gossipKey)
	require.NotEmpty(t, target.access.Secret)

	for more, want := range map[string]string{
		"-ui true":           "is not a flag",
		"-bootstrap-expct=3": "no such flag",
		"-retry-max=many":    "of the type number",
		`-domain="${IP}"`:    "domain: the files do not determine its value",
		"-dev":               "development mode",
	} {
		_, err := read(more)
		require.ErrorContains(t, err, want, more)
	}
}

// deployedFrom returns a target with some files, given as names and contents.
func deployedFrom(t *testing.T, files ...string) (*Target, error) {
	t.Chdir(t.TempDir())
	var o deploy.Options
	for file := range slices.Chunk(files, 2) {
		require.NoError(t, os.WriteFile(file[0], []byte(file[1]), 0o600))
		o.Files = append(o.Files, file[0])
	}
	target := &Target{version: DefaultVersion}
	return target, target.deploy(o)
}

func TestFilesMountedFromTheHost(t *testing.T) {
	const service = "services:\n  consul:\n    image: consul\n    command: agent -server\n    "
	for text, want := range map[string]string{
		service + "volumes: ['./conf:/consul/config', 'data:/consul/data']":                           "conf",
		service + "volumes: [{type: bind, source: /srv, target: /consul}]":                            "/srv/config",
		service + "configs: [{source: c, target: /consul/config/a.hcl}]\nconfigs: {c: {file: b.hcl}}": "b.hcl",
		"docker run -v /srv/a:/etc/a:ro consul agent -server -config-dir /etc/a":                      "/srv/a",
		"kind: Pod\nspec:\n  volumes: [{name: v, hostPath: {path: /srv/b}}]\n" +
			"  containers: [{args: [agent, -server], volumeMounts: [{name: v, mountPath: /consul/config}]}]": "/srv/b",
	} {
		target, err := deployedFrom(t, "deployment", text)
		require.NoError(t, err, text)
		require.Equal(t, []string{"the settings in " + want + " are not tested; add them with another --server-config"},
			target.user.warnings, text)
	}

	const agents = `services:
  a: {image: consul, command: agent -datacenter=client, volumes: ['./a.json:/consul/config/a.json']}
  b: {image: consul, command: agent -datacenter=server, volumes: ['./b.json:/consul/config/b.json']}`
	_, err := deployedFrom(t, "compose.yaml", strings.Replace(agents, "=server", "=server -bootstrap-expect=3", 1))
	require.EqualError(t, err, "--server-config: compose.yaml:3: Consul would read ./b.json; give it to --server-config too")
	target, err := deployedFrom(t, "compose.yaml", agents, "b.json", `{"server": true}`)
	require.NoError(t, err)
	require.Equal(t, "server", target.given.Text("datacenter"))
	require.Empty(t, target.user.warnings)
}

func TestWhatAUnitsAgentWouldRejectIsRefused(t *testing.T) {
	const unit = "[Service]\nExecStart=/usr/bin/consul agent -config-dir=/etc/consul.d "
	_, err := deployedFrom(t, "consul.service", unit, "a.hcl", "server = true")
	require.ErrorContains(t, err, "data_dir: Consul does not start without it")
	_, err = deployedFrom(t, "consul.service", unit+"-data-dir=/a -config-format=yaml", "a.hcl", "server = true")
	require.ErrorContains(t, err, "expected hcl or json")
	_, err = deployedFrom(t, "consul.service", unit+"-data-dir=/a -config-format=hcl", "a.hcl", "server = true")
	require.NoError(t, err)
}

func TestALaterFileTurnsOldACLsOff(t *testing.T) {
	target, err := deployedFrom(t, "a.hcl", `acl_datacenter = "dc1"`, "b.hcl", "acl { enabled = false }")
	require.NoError(t, err)
	require.Empty(t, target.access.Secret)
}

func TestRejectionsAreRecognized(t *testing.T) {
	target, err := deployedWith(t, deploy.Options{}, "server = true")
	require.NoError(t, err)
	for line, want := range map[string]bool{
		"==> performance.raft_multiplier cannot be 11": true, "\t* invalid config key a": true,
		"==> Starting Consul agent...": false, "==> mkdir a: permission denied": false, `{"@level":"error"}`: false,
		`{"@message":"Error starting agent","error":"Failed to start Consul server: Unsupported default ACL policy: a"}`: true,
		`{"@message":"Error starting agent","error":"Failed to start Raft: failed to load any existing snapshots"}`:      false,
		`{"@message":"Error starting agent","error":"listen tcp: bind: address already in use"}`:                         false,
	} {
		_, ok := target.ParseRejection([]byte(line))
		require.Equal(t, want, ok, line)
	}
}

func TestARedactedKeyIsWarnedOf(t *testing.T) {
	target, err := deployedWith(t, deploy.Options{}, `encrypt = "<redacted>"`)
	require.NoError(t, err)
	require.NotEmpty(t, target.gossipKey)
	require.Contains(t, strings.Join(target.Warnings(), ""), "Consul would not start with this file")
}
