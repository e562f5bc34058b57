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
listen-client-urls: https://192.0.2.1:2379
listen-peer-urls: https://192.0.2.1:2380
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
		require.NotRegexp(t, `example|192\.0|/etc/|/var/|/mnt/|prod-1`, spec.Files[configFile])
		var used deploy.Tree
		require.NoError(t, yaml.Unmarshal([]byte(spec.Files[configFile]), (*map[string]any)(&used)))
		require.Equal(t, "2500", used.Text("election-timeout"))
		require.Contains(t, used.Text("initial-cluster"), "=https://")
		require.Contains(t, used.Text("auth-token"), "ttl=5m")
		_, err = tls.X509KeyPair([]byte(spec.Files[deploy.CertFile]), []byte(spec.Files[deploy.KeyFile]))
		require.NoError(t, err)
		require.Subset(t, target.Settings(), []history.Setting{
			{Name: "election-timeout", Value: "2500", Source: history.FromFile},
			{Name: "wal-dir", Source: history.Removed, Reason: deploy.ReasonOutside},
			{Name: "name", Source: history.FromSunder, Reason: deploy.ReasonPlace},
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
		{config: "listen-peer-urls: https://192.0.2.1:2380", want: "an https URL needs peer-cert-file"},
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

// upgradeWith returns a target that upgrades between two versions, with a deployment.
func upgradeWith(t *testing.T, from, to, text string) (*Target, error) {
	path := filepath.Join(t.TempDir(), "deployment")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	target, err := New(from, false, nil)
	require.NoError(t, err)
	if to != "" {
		target.Others = []string{to}
	}
	return target, target.deploy(deploy.Options{Files: []string{path}})
}

const unit = "[Service]\nExecStart=/usr/bin/etcd "

func TestSettingsReachMembersInTheirOwnForm(t *testing.T) {
	target, err := upgradeWith(t, "v3.6.16", "v3.7.5", unit+"--unsafe-no-fsync -max-wals 0x10 --raft-read-timeout=9s --wal-dir /mnt/wal\n"+
		"Environment=ETCD_SNAPSHOT_COUNT=5000 ETCD_NAME=prod GOGC=50 ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true ETCD_ON_K8S=yes\n")
	require.NoError(t, err)
	for _, version := range []string{"v3.6.16", "v3.7.5"} {
		p := placement()
		p.Version = version
		spec := target.Spec(p)
		require.Equal(t, []string{"--unsafe-no-fsync", "-max-wals", "0x10", "--raft-read-timeout=9s", "--name=n2"}, spec.Command[1:6])
		require.Equal(t, []string{"ETCD_VERIFY=assert", "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true", "ETCD_SNAPSHOT_COUNT=5000", "GOGC=50"}, spec.Env)
		require.Equal(t, []string{"ETCD_*"}, spec.Unset)
		require.NotContains(t, strings.Join(spec.Command, " "), "/mnt")
	}
	require.Contains(t, target.Warnings(), "etcd v3.7.5 ignores ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK, because it has no such setting; "+
		"from 3.6 on, use the feature gate InitialCorruptCheck")
	require.Contains(t, target.Settings(), history.Setting{Name: "ETCD_ON_K8S", Source: history.Removed, Reason: "it is no setting of etcd"})
	require.Equal(t, "16", target.setting("max-wals"))
	require.Equal(t, hazards[:1], target.Hazards(3))
}

func TestWhatEtcdWouldRejectIsRefused(t *testing.T) {
	for _, c := range []struct{ from, to, text, want string }{
		{"v3.5.35", "v3.6.16", unit + "--enable-v2=true", "--enable-v2: etcd v3.6.16 has no such flag"},
		{"v3.6.16", "v3.7.5", unit + "--experimental-compaction-batch-limit=5", "newer versions call it compaction-batch-limit"},
		{"v3.7.5", "v3.6.16", unit + "--feature-gates=PriorityRequest=true", "no feature gate PriorityRequest; etcd v3.6.16"},
		{"v3.6.16", "", unit + "--experimental-memory-mlock --memory-mlock", "does not start with both"},
		{"v3.7.5", "", unit + "--name=a\nEnvironment=ETCD_NAME=a", "ETCD_NAME: the command has --name too"},
		{"v3.7.5", "", unit + "--pre-vote true", "--pre-vote: etcd takes the next word for a stray argument"},
		{"v3.7.5", "", unit + "--listen-peer-urls=http://a.example:2380", "each URL needs an IP address"},
		{"v3.7.5", "", unit + "--log-level=verbose", "--log-level: expected one of debug, info"},
		{"v3.7.5", "", unit + "--name=a --initial-cluster=a=http://192.0.2.1:2380", "unless initial-advertise-peer-urls has"},
		{"v3.7.5", "", "ETCD_SNAPSHOT_CONUT=5", "did you mean ETCD_SNAPSHOT_COUNT?"},
		{"v3.7.5", "", "watch-progress-notify-interval: 5s", "nanoseconds"},
		{"v3.7.5", "", `pre-vote: "yes"`, "without quotes"},
		{"v3.7.5", "", "auto-compaction-retention: 1", "in quotes"},
	} {
		_, err := upgradeWith(t, c.from, c.to, c.text)
		require.ErrorContains(t, err, c.want, c.text)
	}
}

func TestSettingsThatTheFilesOnlyHintAt(t *testing.T) {
	target, err := upgradeWith(t, "v3.7.5", "", "services:\n  etcd:\n    environment: [ETCD_MAX_WALS=5, GOMAXPROCS]\n"+
		"    volumes: ['./a.yml:/opt/conf/etcd.yaml']")
	require.NoError(t, err)
	require.Len(t, target.config.warnings, 1)
	require.Contains(t, target.config.warnings[0], `"/opt/conf/etcd.yaml" is not tested`)
	require.Contains(t, target.Settings(),
		history.Setting{Name: "GOMAXPROCS", Source: history.Removed, Reason: "the files do not have its value"})
}

// A newer release may have more flags. It gets those that cannot lead out of the run.
func TestUnknownFlagsOfANewerRelease(t *testing.T) {
	target, err := upgradeWith(t, "v3.7.99", "", unit+"--new-limit 5 --new-mode")
	require.NoError(t, err)
	require.Equal(t, []string{"--new-limit", "5", "--new-mode"}, target.Spec(placement()).Command[1:4])
	require.Contains(t, target.Settings(), history.Setting{Name: "new-limit", Value: "5", Source: history.FromFile, Unverified: true})
	for _, flag := range []string{"--new-store=/var/lib/a", "--new-store backup", "--new-peer=127.0.0.1", "--admin-port=80", "--enable-new-discovery"} {
		_, err := upgradeWith(t, "v3.7.99", "", unit+flag)
		require.ErrorContains(t, err, "may name an address or a file", flag)
	}
}

func TestRejectionsAreRecognized(t *testing.T) {
	configured, err := upgradeWith(t, DefaultVersion, "", "name: a")
	require.NoError(t, err)
	for line, want := range map[string]string{
		"flag provided but not defined: -a":                                                 "flag provided but not defined: -a",
		`{"level":"warn","msg":"failed to verify flags","error":"too long"}`:                "too long",
		`{"level":"fatal","msg":"discovery failed","error":"invalid auth options"}`:         "invalid auth options",
		`{"level":"fatal","msg":"discovery failed","error":"bind: address already in use"}`: "",
		`{"level":"fatal","msg":"failed to save Raft hard state","error":"a"}`:              "",
		"panic: runtime error": "",
	} {
		reason, ok := configured.ParseRejection([]byte(line))
		require.Equal(t, want != "", ok, line)
		require.True(t, !ok || reason == want, line)
		_, ok = new(Target).ParseRejection([]byte(line))
		require.False(t, ok, "sunder's own settings are not the user's mistake")
	}
}

func TestWhatWasNotReadIsNamed(t *testing.T) {
	const service = "services: {etcd: {image: bitnami/etcd, environment: [ETCD_NAME=a, "
	for text, want := range map[string]string{
		service + "ETCD_CFG_MAX_WALS=7]}}":                        "scripts can apply them: ETCD_CFG_MAX_WALS;",
		service + "ETCD_OPTS=--max-wals=7]}}":                     "scripts can apply them: ETCD_OPTS;",
		service + "A=1], volumes: ['c:/opt/bitnami/etcd/conf']}}": "/opt/bitnami/etcd/conf",
	} {
		target, err := deployedWith(t, deploy.Options{}, text)
		require.NoError(t, err, text)
		require.Contains(t, strings.Join(target.config.warnings, "|"), want)
		require.Empty(t, target.config.text("max-wals"))
	}

	_, err := deployedWith(t, deploy.Options{}, "[Service]\nEnvironmentFile=-/nonexistent/a\nExecStart=etcd")
	require.ErrorContains(t, err, "/nonexistent/a is not on this machine")
}

func TestOnlyTheFileOfTheTestedMemberIsTested(t *testing.T) {
	member := func(name, file, volume string) string {
		return "\n  " + name + ": {image: etcd, working_dir: /c, command: --config-file=" + file + ", volumes: ['" + volume + "']}"
	}
	const compose = "compose.yaml\nservices:"
	const one, two = "\nmax-wals: 1", "\nmax-wals: 2"
	files := compose + member("a", "/e.yml", "./a.yml:/e.yml") + member("b", "/e.yml", "./b.yml:/e.yml")
	dirs := compose + member("a", "e.yml", "./a:/c") + member("b", "e.yml", "./b:/c")
	pod := "pod.yaml\nkind: Pod\nspec:\n  containers: [{name: etcd, args: [--config-file=/c/e.yml], " +
		"volumeMounts: [{name: v, mountPath: /c}]}]\n  volumes: [{name: v, "
	// files has a name and a text for each, and one whose name begins with + is not given. said is a pattern.
	for name, c := range map[string]struct{ files, tested, printed string }{
		"a later member":  {files + "\n== b.yml" + two, "2", "^service b is tested, and not service a$"},
		"all members":     {files + "\n== b.yml" + two + "\n== a.yml" + one, "1", "^b.yml is not tested.*reads a.yml"},
		"no member":       {files + "\n== +a.yml" + one + "\n== z.yml" + two, "refused", "give a.yml to"},
		"a renamed copy":  {files + "\n== z.yml" + two, "2", "z.yml is tested as if it came from a.yml"},
		"directories":     {dirs + "\n== b/e.yml" + two, "2", "^service b is tested, and not service a$"},
		"an unclear copy": {dirs + "\n== e.yml" + two, "2", "as if it came from a/e.yml"},
		"one directory":   {compose + member("a", "a.yml", "./c:/c") + member("b", "b.yml", "./c:/c") + "\n== c/b.yml" + two, "2", "^service b is"},
		"a common file":   {compose + member("a", "e.yml", "./c:/c") + member("b", "e.yml", "./c:/c") + "\n== c/e.yml" + one, "1", "^$"},
		"a Secret":        {pod + "secret: {secretName: s}}]\n== e.yml" + one, "1", "as if it came from the Secret s"},
		"a unit":          {"etcd.service\n" + unit + "--config-file=/etc/e.yml\n== e.yml" + one, "1", "^$"},
		"a ConfigMap": {
			pod + "configMap: {name: m}}]\n---\nkind: ConfigMap\nmetadata: {name: m}\ndata: {e.yml: 'max-wals: 1'}\n== z.yml" + two,
			"1", "z.yml is not tested",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			var paths []string
			for part := range strings.SplitSeq(c.files, "\n== ") {
				name, text, _ := strings.Cut(part, "\n")
				name, hidden := strings.CutPrefix(name, "+")
				require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
				require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
				if !hidden {
					paths = append(paths, name)
				}
			}
			config, err := readConfig(paths, []string{DefaultVersion}, false)
			if c.tested == "refused" {
				require.ErrorContains(t, err, c.printed)
				return
			}
			require.NoError(t, err)
			require.Equal(t, c.tested, config.text("max-wals"))
			require.Regexp(t, c.printed, strings.Join(config.warnings, "|"))
		})
	}
}
