//go:build linux && integration

package etcd

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// A generated deployment is one member on loopback, whose files are all in dir.
type generated struct {
	r    *rand.Rand
	dir  string
	form string
	// args and env are what etcd gets. keys are the lines of its YAML file, by section, if it has one.
	args, env []string
	keys      map[string][]string
	// names are those that sunder must list.
	names []string
}

var generatedForms = []string{"yaml", "unit", "unit and environment file", "pod", "script", "compose"}

// sampleValues has values of the settings whose type does not say enough. Some are wrong, or right only in some versions.
var sampleValues = map[string][]string{
	"auto-compaction-mode":        {"periodic", "revision", "hourly", ""},
	"auto-compaction-retention":   {"1", "5m", "1d", "-1"},
	"backend-bbolt-freelist-type": {"map", "array", "tree"},
	"cipher-suites":               {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "TLS_NONE"},
	"cors":                        {"*", "http://127.0.0.1:1", "127.0.0.1"},
	"discovery-fallback":          {"exit", "proxy", "none"},
	"election-timeout":            {"1000", "5000", "400", "60000", "1s"},
	"feature-gates":               {"InitialCorruptCheck=true", "PriorityRequest=true", "LeaseCheckpointPersist=true", "LeaseCheckpoint=true,LeaseCheckpointPersist=true", "Typo=true", "CompactHashCheck"},
	"heartbeat-interval":          {"100", "50", "250", "0"},
	"host-whitelist":              {"*", "localhost"},
	"initial-cluster-state":       {"new", "fresh"},
	"initial-cluster-token":       {"prod"},
	"listen-metrics-urls":         {"http://127.0.0.1:0", "127.0.0.1:0", "https://127.0.0.1:0", "http://127.0.0.1:0/metrics"},
	"log-format":                  {"json", "text"},
	"log-level":                   {"info", "debug", "INFO", "verbose"},
	"log-outputs":                 {"stderr", "default", "stdout,stderr", "default,stderr"},
	"logger":                      {"zap", "capnslog"},
	"metrics":                     {"basic", "extensive", "all"},
	"proxy":                       {"off"},
	"tls-max-version":             {"TLS1.2", "TLS1.3", "1.3"},
	"tls-min-version":             {"TLS1.2", "TLS1.3", "TLS1.1"},
	"v2-deprecation":              {"write-only", "not-yet", "never"},
	"auth-token":                  {"simple", "simple,ttl", "basic", "jwt,sign-method=ES256"},
	"bcrypt-cost":                 {"4", "99"},
	"quota-backend-bytes":         {"8000000000", "-1", "8GB"},
	"max-request-bytes":           {"1572864", "1.5M"},
}

// plainValues has two right values of each kind, and then wrong ones.
var plainValues = map[kind][]string{
	boolKind:     {"true", "false", "yes", "True", "1", ""},
	intKind:      {"100", "5000", "many", "1.5"},
	uintKind:     {"100", "5000", "-1", "1e3", "0x20"},
	uint32Kind:   {"100", "5000", "5000000000"},
	durationKind: {"5s", "1m", "5", "0s", "1d"},
	obsoleteKind: {"1", "true"},
}

// generatedFlags are the flags that keep a member on loopback and in its directory, whatever their values.
func generatedFlags() (names []string) {
	unsafe := deploy.Filter{"*tracing*", "discovery-*", "*memory-mlock", "version", "force-new-cluster", "*auto-tls"}
	for _, name := range slices.Sorted(maps.Keys(knownFlags)) {
		plain := plainValues[knownFlags[name].kind] != nil && !unsafe.Has(name)
		if plain || sampleValues[name] != nil {
			names = append(names, name)
		}
	}
	return names
}

func pick[T any](r *rand.Rand, from []T) T { return from[r.IntN(len(from))] }

func generate(t *testing.T, r *rand.Rand, v version, peer, client string) *generated {
	g := &generated{r: r, dir: t.TempDir(), form: pick(r, generatedForms)}
	if g.form == "yaml" {
		g.keys = map[string][]string{}
	}
	base := g.placement(t, peer, client)
	for _, name := range slices.Sorted(maps.Keys(base)) {
		g.add(name, base[name])
	}

	added := map[string]bool{}
	for range 1 + r.IntN(4) {
		name := pick(r, generatedFlags())
		for !v.hasFlag(name) && r.IntN(4) > 0 {
			name = pick(r, generatedFlags())
		}
		if _, ok := base[name]; ok || added[name] {
			continue
		}
		added[name] = true
		values := sampleValues[name]
		if values == nil {
			values = plainValues[knownFlags[name].kind]
		}
		if r.IntN(4) > 0 {
			values = values[:(len(values)+1)/2]
		}
		g.add(name, pick(r, values))
	}
	if g.keys == nil && r.IntN(6) == 0 {
		g.addMistake()
	}
	return g
}

// placement returns the settings that sunder replaces. One time in five, one of them is wrong.
func (g *generated) placement(t *testing.T, peer, client string) map[string]string {
	base := map[string]string{"name": "a", "data-dir": g.dir + "/data"}
	scheme := "http://"
	if g.r.IntN(4) == 0 {
		scheme = "https://"
		require.NoError(t, os.Mkdir(filepath.Join(g.dir, "tls"), 0o700))
		for name, text := range deploy.NewAuthority("a").Files("127.0.0.1") {
			require.NoError(t, os.WriteFile(filepath.Join(g.dir, name), []byte(text), 0o600))
		}
		for _, prefix := range []string{"", "peer-"} {
			for _, flag := range []string{"cert-file", "key-file", "trusted-ca-file"} {
				base[prefix+flag] = filepath.Join(g.dir, certificateFiles[flag])
			}
		}
	}
	base["listen-peer-urls"], base["initial-advertise-peer-urls"] = scheme+peer, scheme+peer
	base["listen-client-urls"], base["advertise-client-urls"] = scheme+client, scheme+client
	base["initial-cluster"] = "a=" + scheme + peer
	if g.r.IntN(5) > 0 {
		return base
	}
	mistake := pick(g.r, [][2]string{
		{"name", "b"}, {"initial-cluster", scheme + peer}, {"initial-cluster", "a=" + scheme + "127.0.0.1:1"},
		{"initial-cluster", "a=" + scheme + peer + ",b=" + scheme + peer}, {"listen-client-urls", client},
		{"listen-peer-urls", scheme + "a.invalid:2380"}, {"listen-client-urls", scheme + peer}, {"advertise-client-urls", ""},
		{"advertise-client-urls", scheme + ":2379"}, {"advertise-client-urls", scheme + client + "/"}, {"key-file", ""},
		{"peer-cert-file", ""},
	})
	base[mistake[0]] = mistake[1]
	maps.DeleteFunc(base, func(_, value string) bool { return value == "" })
	return base
}

// add adds a setting in a random spelling.
func (g *generated) add(flag, value string) {
	k := knownFlags[flag].kind
	switch {
	case g.keys != nil:
		g.addKey(keyOf(flag), k, value)
		return
	case g.r.IntN(2) == 0:
		g.env = append(g.env, variableOf(flag)+"="+value)
	case k == boolKind && value == "true" && g.r.IntN(2) == 0:
		g.args = append(g.args, "--"+flag)
	case value != "" && g.r.IntN(4) == 0: // a mistake for a boolean
		g.args = append(g.args, pick(g.r, []string{"-", "--"})+flag, value)
	default:
		g.args = append(g.args, "--"+flag+"="+value)
	}
	g.names = append(g.names, flag)
}

func (g *generated) addKey(path string, k kind, value string) {
	switch {
	case k == listKind:
		value = "[" + value + "]"
	case k == durationKind && g.r.IntN(4) > 0:
		value = "5000000000"
	case k == textKind && g.r.IntN(8) > 0, value == "*", strings.Contains(value, ":"), g.r.IntN(20) == 0:
		value = `"` + value + `"`
	}
	section, key, nested := strings.Cut(path, ".")
	if !nested {
		section, key = "", path
	}
	g.keys[section] = append(g.keys[section], key+": "+value)
	g.names = append(g.names, path)
}

// addMistake adds what only a command line or an environment can have. etcd tolerates some of it.
func (g *generated) addMistake() {
	mistake := pick(g.r, []struct {
		args, env, name string
	}{
		{"--max-wals=5", "ETCD_MAX_WALS=5", "max-wals"},
		{"--max-wals=5", "ETCD_MAX_WALS=", "max-wals"},
		{"--max-wals=5 --max-wals=6", "", "max-wals"},
		{"--max-wals=five --max-wals=6", "", "max-wals"},
		{"--Max-Wals=5", "", "Max-Wals"},
		{"--max_wals=5", "", "max_wals"},
		{"---max-wals=5", "", "max-wals"},
		{"--max-wals", "", "max-wals"},
		{"serve", "", "serve"},
		{"", "ETCD_ON_K8S=yes", "ETCD_ON_K8S"},
		{"", "GOMEMLIMIT=1GB", "GOMEMLIMIT"},
		{"", "GOMEMLIMIT=1GiB", "GOMEMLIMIT"},
	})
	if slices.Contains(g.names, mistake.name) {
		return
	}
	g.args = append(g.args, strings.Fields(mistake.args)...)
	g.env = append(g.env, strings.Fields(mistake.env)...)
	g.names = append(g.names, mistake.name)
}

// write writes the deployment in its form. It returns the files for sunder, and the arguments for etcd itself.
func (g *generated) write(t *testing.T) (paths, args []string) {
	write := func(name, text string) {
		paths = append(paths, filepath.Join(g.dir, name))
		require.NoError(t, os.WriteFile(filepath.Join(g.dir, name), []byte(text), 0o600))
	}
	each := func(format string, words []string) (text string) {
		for _, word := range words {
			text += fmt.Sprintf(format, word)
		}
		return text
	}
	asJSON := func(words []string) string {
		text, _ := json.Marshal(append([]string{}, words...))
		return string(text)
	}
	command := append([]string{"/usr/bin/etcd"}, g.args...)

	switch g.form {
	case "yaml":
		text := each("%s\n", g.keys[""])
		for _, section := range slices.Sorted(maps.Keys(g.keys)) {
			if section != "" {
				text += section + ":\n" + each("  %s\n", g.keys[section])
			}
		}
		write("etcd.yaml", text)
		return paths, []string{"--config-file=" + paths[0]}
	case "unit":
		write("etcd.service", "[Service]\n"+each("Environment=%q\n", g.env)+"ExecStart="+strings.Join(command, " \\\n  ")+"\n")
	case "unit and environment file":
		write("etcd.service", "[Service]\nEnvironmentFile=/etc/default/etcd\nExecStart="+strings.Join(command, " ")+"\n")
		write("default", "# etcd\nDAEMON_USER=etcd\n"+each("%s\n", g.env))
	case "pod":
		var env []string
		for _, pair := range g.env {
			name, value, _ := strings.Cut(pair, "=")
			env = append(env, fmt.Sprintf("{name: %s, value: %q}", name, value))
		}
		write("pod.yaml", fmt.Sprintf("apiVersion: v1\nkind: Service\nmetadata: {name: etcd}\n---\napiVersion: v1\nkind: Pod\n"+
			"spec:\n  containers:\n  - name: etcd\n    command: %s\n    env: [%s]\n", asJSON(command), strings.Join(env, ", ")))
	case "script":
		script := "set -e\n" + each("export '%s'\n", g.env) + "exec" + each(" '%s'", command)
		write("pod.yaml", "apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - name: etcd\n    command: "+
			asJSON([]string{"sh", "-c", script})+"\n")
	case "compose":
		write("compose.yaml", fmt.Sprintf("services:\n  etcd:\n    image: etcd\n    command: %s\n    environment: %s\n",
			asJSON(command), asJSON(g.env)))
	}
	return paths, g.args
}
