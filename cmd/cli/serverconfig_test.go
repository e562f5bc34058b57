package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// configForms maps a target and files in testdata/config to a pattern of their dry run.
var configForms = map[string]string{
	"etcd default-etcd":                 `election-timeout=5000`,
	"etcd etcd.env":                     `heartbeat-interval=1000.*Warning: election-timeout=5000`,
	"etcd etcd.service":                 `GOMAXPROCS=2.*interval=50ms, election-timeout=2500.*max-wals=7.*snapshot-count=5000.*Warning: pre-vote=false`,
	"etcd etcd.service extra.env":       `retention=8.*election-timeout=2500`,
	"etcd kubeadm-etcd.yaml":            `client-cert-auth=true.*notify-interval=5s.*Left out: listen-metrics-urls`,
	"etcd etcd-rsa.yml":                 `cipher-suites=\[TLS_ECDHE_RSA`,
	"etcd etcd-unsafe.yml":              `Warning: unsafe-no-fsync=true`,
	"etcd etcd-yes.yaml":                `pre-vote=true`,
	"etcd etcd-no.yaml":                 `force-new-cluster=false`,
	"etcd etcd-exponent.yaml":           `quota-backend-bytes=8000000000`,
	"etcd etcd-leftovers.yaml":          `Left out: proxy, proxy-failure-wait, proxy-read-timeout \(this version of etcd ignores it\)`,
	"consul consul.d":                   `acl.enabled=true.*connect.enabled=true.*Set by sunder:.*retry_join.*Left out: addresses.grpc`,
	"consul consul-a.hcl consul-b.hcl":  `raft_multiplier=8, server=true`,
	"consul consul-a.hcl autopilot.hcl": `raft_multiplier=1.*Warning: autopilot.cleanup_dead_servers=true`,
}

func configFlags(form string) []string {
	return strings.Fields("--target=" + strings.ReplaceAll(form, " ", " --server-config=testdata/config/"))
}

func TestDryRunsOfConfigurations(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", dir)
	for form, want := range configForms {
		out := requireExit(t, child.Valid, append([]string{"run", "--dry-run", "--out", dir}, configFlags(form)...)...)
		require.Regexp(t, want, unwrapped(out), form)
		require.NotRegexp(t, `127\.0\.9|/var/lib|/etc/|AAAA`, out, form)
	}
	requireEmptyDir(t, dir)
}

func requireEmptyDir(t *testing.T, dir string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, entries)
}

// refusedRun returns the usage error of a dry run.
func refusedRun(t *testing.T, args ...string) string {
	t.Helper()
	code, _, stderr := typed(t, append([]string{"run", "--dry-run"}, args...)...)
	require.Equal(t, child.Usage, code, args)
	return unwrapped(stderr)
}

func TestOtherSpellingsOfConfigurations(t *testing.T) {
	env := writeFile(t, "env", "ETCD_MAX_WALS=7\n")
	for _, c := range []struct{ target, text, want string }{
		{"etcd", "Max-Wals: 7\nWAL-Dir: decoy\nhost-whitelist: a", "max-wals=7 .*Left out: host-whitelist, wal-dir"},
		{"etcd", "\ufeff; it's mine\r\nN=7\r\nexport ETCD_MAX_WALS = \"${N}\" # it's more\r\n", "max-wals=7"},
		{"etcd", "ETCD_OPTS=\"--wal-dir=decoy \\\n --max-wals=7\"", "max-wals=7 .*Left out: .*wal-dir"},
		{"etcd", "[Service]\nEnvironmentFile=" + env + "\nExecStart=/bin/bash -c \"A=$(nproc) /usr/bin/etcd --name=a\"", "max-wals=7"},
		{"etcd", "kind: Pod\nspec: {containers: [{args: ['--max-wals=$(N)'], env: [{name: N, value: '7'}]}]}", "max-wals=7"},
		{"etcd", "kind: Pod\nspec: {containers: [{command: [sh, -ec, \"# it's mine\\nmkdir -p a/etcd\\nexec etcd --max-wals=7 >>log 2>&1\\n\"]}]}", "max-wals=7"},
		{"consul", `{"Retry_Join": ["127.0.9.1"], "node_meta": {"Rack": "a\/b"}}`, "node_meta.Rack=a/b.*Set by sunder: .*retry_join"},
		{"consul", `{"Connect": [{"CA_Config": [{"address": "127.0.9.1"}]}]}`, "Left out: connect.ca_config.address"},
		{"etcd", "[Service]\nExecStart=env ETCD_UNSAFE_NO_FSYNC=true etcd --name a", "Warning: unsafe-no-fsync"},
		{"etcd", "[Service]\nExecStart=docker run -e ETCD_MAX_WALS=7 --env-file a image etcd", "max-wals=7.*--env-file"},
		{"etcd", "[Service]\nExecStart=docker run --env=ETCD_WAL_DIR=decoy image sh -c etcd", "Left out: wal-dir"},
		{"etcd", "[Service]\nExecStart=etcd --quota-backend-bytes -1", "quota-backend-bytes=-1"},
		{"consul", `http_config { response_headers { Authorization = "dummy" } }`, "headers.Authorization Set"},
		{"etcd", "ETCD_NAME=a\rETCD_MAX_WALS=7\r", "max-wals=7"},
		{"consul", `{"raft_trailing_logs": 30000000.0}`, "raft_trailing_logs=30000000 "},
		{"consul", `http_config = [{ allow_write_http_from = ["127.0.0.1/32"] }]`, "Left out: http_config.allow_write"},
	} {
		out := requireExit(t, child.Valid, "run", "--dry-run", "--target", c.target, "--server-config", writeFile(t, "file", c.text))
		require.Regexp(t, c.want, unwrapped(out), c.text)
	}
}

func TestConfigurationErrorsAreCompleteAndQuoteNoValues(t *testing.T) {
	duplicate, err := os.ReadFile("testdata/config/etcd-duplicate.yaml")
	require.NoError(t, err)
	for _, c := range []struct{ target, text, want string }{
		{"etcd", string(duplicate), "already defined"},
		{"etcd", "one: dummy\npre-vote: dummy\ntwo: 2", "one: .*pre-vote: .*two: "},
		{"etcd", "ETCD_MAX_WALS=dummy\ndummy\nETCD_PRE_VOTES=dummy", "file:2: .*file:1: ETCD_MAX_WALS.*file:3: ETCD_PRE_VOTES"},
		{"etcd", "ETCD_DISCOVERY_PASSWORD=\"dummy\n", "file:1: "},
		{"etcd", "ETCD_CONFIG_FILE=dummy", "would read only that file"},
		{"etcd", "# ETCD_NAME=dummy\n", "no settings"},
		{"etcd", "[Service]\n[a] dummy\n", "systemd unit"},
		{"etcd", "[Service]\nExecStart=etcd --name=a dummy", "argument 2"},
		{"consul", "server = true\nencrypt = dummy", "line 2"},
		{"consul", `tokens { agent = "dummy" }`, "tokens.agent: there is no such key"},
		{"consul", `encrypt = "dummy"`, "consul keygen"},
		{"consul", `encrypt "dummy"`, "line "},
		{"consul", "{\n\"encrypt\": dummy}", "line 2"},
		{"consul", "server = false\nports { https = 1 }", "client agent.*needs cert_file"},
	} {
		text := refusedRun(t, "--target", c.target, "--server-config", writeFile(t, "file", c.text))
		require.Regexp(t, c.want, text)
		require.NotContains(t, text, "dummy")
	}
}

func TestTargetFlagsCannotMoveNodes(t *testing.T) {
	decoy := t.TempDir()
	file := writeFile(t, "extra.json", `{"Data_Dir": "`+decoy+`"}`)
	for target, flags := range map[string][]string{
		"etcd": {"data-dir=" + decoy, "-WAL_dir=" + decoy, "log-outputs=" + decoy + "/log", "initial-cluster=a", "discovery-srv=localhost"},
		"consul": {
			"data-dir=" + decoy, "-retry-join=127.0.9.1", "join=127.0.9.1", `"hcl=Retry_Join = [""127.0.9.1""]"`,
			"config-file=" + file, "config-dir=" + filepath.Dir(file), "pid-file=" + decoy + "/pid",
		},
	} {
		for _, flag := range flags {
			require.Contains(t, refusedRun(t, "--target", target, "--target-flag="+flag), "must stay within the run")
		}
	}
	requireEmptyDir(t, decoy)
	requireExit(t, child.Valid, "run", "--dry-run", "--target=etcd", "--target-flag=log-level=debug,log-outputs=stderr")
	requireExit(t, child.Valid, "run", "--dry-run", "--target=etcd",
		`--target-flag="log-outputs=stderr,stdout",discovery-fallback=exit,wal-dir=`)
	requireExit(t, child.Valid, "run", "--dry-run", "--target=consul",
		"--target-flag=log-level=debug,hcl=raft_trailing_logs=9,config-file=testdata/config/consul-b.hcl")
}

func TestNoFlagDropsAFile(t *testing.T) {
	for _, args := range []string{
		"--schedule a --schedule b", "--hosts a --hosts b", "--attach a --attach b", "--target a.yaml --target b.yaml",
		"--accept ../../docs/examples/deployment/accept.yaml --accept b", "--target-flag config-file=a,config-file=b",
	} {
		require.Contains(t, refusedRun(t, strings.Fields(args)...), "only one can be used")
	}
	require.Contains(t, refusedRun(t, configFlags("etcd etcd-yes.yaml etcd-no.yaml")...), "only one YAML file")
	require.Contains(t, refusedRun(t, configFlags("etcd etcd-yes.yaml etcd.env")...), "beside its YAML file")
	require.Contains(t, refusedRun(t, configFlags("etcd etcd.service default-etcd")...), "ETCD_NAME: the command has --name too")
}

func TestCorrectionsOfRunFlags(t *testing.T) {
	require.Contains(t, refusedRun(t, "--config", "a"), "did you mean --server-config?")
	require.Contains(t, refusedRun(t, "--nemesis", "partiton"), `"partiton"; did you mean partition?`)
	require.Regexp(t, "--server-config --tls .*--hosts --attach", unwrapped(requireExit(t, child.Valid, "run", "--help")))
}

func TestASuiteTakesItsFleetFromHosts(t *testing.T) {
	file := writeFile(t, "suite.yaml", "runs: [{target: etcd, flags: {hosts: ../../docs/examples/deployment/hosts.yaml}}]")
	require.Contains(t, requireExit(t, child.Valid, "suite", file, "--list"), "etcd/ssh/")
}

// The seed alone would choose a timeout of 260 ms, which is too short for a deployment's heartbeats.
func TestRandomSettingsOfAConfiguredRun(t *testing.T) {
	args := append([]string{"run", "--dry-run", "--seed=2145554191"}, configFlags("etcd default-etcd")...)
	out := unwrapped(requireExit(t, child.Valid, args...))
	require.Contains(t, out, "--op-timeout 1s")
	require.NotContains(t, out, "--op-timeout 260ms")
}

func TestTheConfigurationStatesTheSize(t *testing.T) {
	etcd := writeFile(t, "etcd.yaml", "name: a\ninitial-advertise-peer-urls: http://127.0.0.1:1\n"+
		"initial-cluster: a=http://127.0.0.1:1,b=http://127.0.0.1:2\n")
	consul := writeFile(t, "consul.hcl", "server = true\nbootstrap_expect = 7\n")
	for flags, want := range map[string]string{
		"--target etcd --server-config " + etcd:                     "on 2 nodes",
		"--target etcd --nodes 5 --server-config " + etcd:           "on 5 nodes",
		"--target consul --server-config " + consul:                 "on 7 nodes",
		"--target consul --profile fixed --server-config " + consul: "on 7 nodes",
	} {
		require.Contains(t, requireExit(t, child.Valid, strings.Fields("run --dry-run "+flags)...), want, flags)
	}
}

func TestADryRunSaysWhatOnlyARunCanTell(t *testing.T) {
	for version, want := range map[string]bool{"v3.7.5": false, "v3.7.0": true} {
		out := requireExit(t, child.Valid, "run", "--dry-run", "--target", "etcd@"+version, "--server-config", writeFile(t, "file", "max-wals: 7"))
		require.Equal(t, want, strings.Contains(unwrapped(out), "Only a run can tell whether the servers accept: max-wals"), version)
	}
}
