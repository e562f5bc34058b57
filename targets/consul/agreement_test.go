//go:build linux && integration

package consul

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

var (
	agreementCases = flag.Int("settings.cases", 8, "generated configurations")
	agreementSeed  = flag.Uint64("settings.seed", 1, "seed of the first configuration")
)

// sampleValues has values in JSON for the keys whose type does not say enough. The first is right.
var sampleValues = map[string][]string{
	"acl_datacenter":              {`"dc1"`},
	"acl_enforce_version_8":       {`false`, `"false"`},
	"addresses.http":              {`"127.0.0.1"`, `"localhost"`},
	"advertise_addr":              {`"127.0.0.1"`, `"0.0.0.0"`, `"a.invalid"`},
	"bootstrap":                   {`false`, `true`},
	"bootstrap_expect":            {`3`, `-1`, `"3"`},
	"bootstrap_expected":          {`3`},
	"client_addr":                 {`"127.0.0.1"`, `"a.invalid"`},
	"connect.ca_provider":         {`"consul"`, `"own"`},
	"datacenter":                  {`"east"`, `"east coast"`},
	"encrypt":                     {`"AAAAAAAAAAAAAAAAAAAAAA=="`, `"secret"`, `"AAAA"`},
	"log_level":                   {`"warn"`, `3`},
	"log_rotate_duration":         {`"24h"`, `"1d"`},
	"node_meta.rack":              {`"a"`, `1`},
	"performance.raft_multiplier": {`1`, `11`, `1.5`},
	"performance.raft_multipler":  {`1`},
	"ports.htp":                   {`8500`},
	"ports.http":                  {`8501`, `8600`, `"8501"`},
	"primary_datacenter":          {`"dc1"`, `"a.b"`},
	"raft_logstore.backend":       {`"wal"`, `"bolt"`},
	"retry_join":                  {`["127.0.0.1"]`, `"127.0.0.1"`},
	"retry_joins":                 {`["127.0.0.1"]`},
	"service.name":                {`"web"`},
	"service.prot":                {`80`},
	"telemetry.statsd_address":    {`"127.0.0.1:1"`, `1`},
	"telemetry.statsd_addr":       {`"127.0.0.1:1"`},
}

// plainValues has the same for each type.
var plainValues = map[string][]string{
	"bool": {`true`, `false`, `"true"`, `1`}, "number": {`5`, `"5"`, `true`, `-1`}, "duration": {`"30s"`, `"30"`, `30`},
}

// generateConfig returns the settings of a server by path, in JSON.
func generateConfig(r *rand.Rand, dir string) map[string]string {
	pick := func(from []string) string { return from[r.IntN(len(from))] }
	plain := slices.DeleteFunc(slices.Sorted(maps.Keys(keyTypes)), func(path string) bool {
		return plainValues[keyTypes[path]] == nil || dropped.Has(path)
	})
	settings := map[string]string{"server": "true", "bind_addr": `"127.0.0.1"`, "data_dir": fmt.Sprintf("%q", dir+"/data")}
	for range 1 + r.IntN(4) {
		path := pick(slices.Sorted(maps.Keys(sampleValues)))
		values := sampleValues[path]
		if r.IntN(2) == 0 {
			path = pick(plain)
			values = plainValues[keyTypes[path]]
		}
		settings[path] = values[0]
		if r.IntN(4) == 0 {
			settings[path] = pick(values)
		}
	}
	return settings
}

// writeConfig writes settings in a random form. It returns the path for sunder, and the one for Consul.
func writeConfig(t *testing.T, r *rand.Rand, dir string, settings map[string]string) (forSunder, forConsul string) {
	write := func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
	tree := deploy.Tree{}
	var blocks []string
	for _, path := range slices.Sorted(maps.Keys(settings)) {
		tree.Add(path, json.RawMessage(settings[path]))
		blocks = append(blocks, strings.ReplaceAll(path, ".", " {\n")+" = "+settings[path]+strings.Repeat("\n}", strings.Count(path, ".")))
	}
	asJSON, err := json.Marshal(tree)
	require.NoError(t, err)

	switch r.IntN(3) {
	case 0:
		for i, block := range blocks {
			write(fmt.Sprintf("%d.hcl", i), block+"\n")
		}
		return dir, dir
	case 1:
		path := write("server.json", string(asJSON))
		return path, path
	}
	return write("chart.yaml", fmt.Sprintf(`apiVersion: v1
kind: ConfigMap
metadata: {name: config}
data: {server.json: %q}
---
apiVersion: apps/v1
kind: StatefulSet
spec:
  template:
    spec:
      volumes: [{name: config, configMap: {name: config}}]
      containers:
      - name: consul
        command: [sh, -ec, exec consul agent -config-dir=/consul/config]
        volumeMounts: [{name: config, mountPath: /consul/config}]
`, asJSON)), write("server.json", string(asJSON))
}

// sunder never accepts a configuration that "consul validate" rejects, refuses no other without a reason, and lists
// every setting.
func TestSunderAgreesWithConsulOnSettings(t *testing.T) {
	program, err := programs.Program(t.Context(), buildRecipe(DefaultVersion), runtime.GOARCH, false, io.Discard)
	require.NoError(t, err)
	outcomes := map[string]int{}
	for n := range *agreementCases {
		seed := *agreementSeed + uint64(n)
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			outcomes[compareWithConsul(t, rand.New(rand.NewPCG(seed, 0)), program)]++
		})
	}
	t.Log(outcomes)
}

// compareWithConsul gives one configuration to both, and says how it ended.
func compareWithConsul(t *testing.T, r *rand.Rand, program string) (outcome string) {
	validate := func(paths ...string) (ok bool, output []byte) {
		cmd := exec.CommandContext(t.Context(), program, append([]string{"validate"}, paths...)...)
		cmd.Env = []string{}
		output, err := cmd.CombinedOutput()
		require.NotNil(t, cmd.ProcessState, err)
		return err == nil, output
	}
	dir := t.TempDir()
	settings := generateConfig(r, dir)
	forSunder, forConsul := writeConfig(t, r, dir, settings)
	valid, output := validate(forConsul)
	about := fmt.Sprintf("%s: %v\nConsul said: %.400s", filepath.Ext(forSunder), settings, output)

	server := &Target{version: DefaultVersion}
	if err := server.deploy(deploy.Options{Files: []string{forSunder}}); err != nil {
		if valid {
			require.Regexp(t, "would ignore it|client agent", err.Error(), about)
			return "sunder refuses what Consul would ignore"
		}
		return "both refuse"
	}

	listed := server.Settings()
	for path := range settings {
		i := slices.IndexFunc(listed, func(s history.Setting) bool { return s.Name == path })
		require.GreaterOrEqual(t, i, 0, "%s is not listed; %s", path, about)
		require.Equal(t, listed[i].Source != history.FromFile, listed[i].Reason != "", "%+v", listed[i])
	}
	member := t.TempDir()
	files := server.deployed(node.Spec{DataDir: member}, "127.0.0.1").Files
	require.NotContains(t, files[configFile], dir, "a path of the user reaches the server")
	files["placement.json"] = fmt.Sprintf(`{"server": true, "bind_addr": "127.0.0.1", "data_dir": %q}`, member)
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(member, name), []byte(text), 0o600))
	}
	memberValid, output := validate(member)
	require.Equal(t, valid, memberValid, "%s\nof the server's file: %.400s", about, output)
	if valid {
		return "both accept"
	}
	require.True(t, slices.ContainsFunc(listed, func(s history.Setting) bool { return s.Unverified }), "a dry run accepts %s", about)
	return "the server refuses"
}
