//go:build linux && environments

package envtest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// A kubeNights is the guide's nightly job on a node.
type kubeNights struct {
	*kubeNode
	results string
}

// install applies the manifests with another suite, unless that is empty, and with edits of the CronJob.
func (k kubeNights) install(suite string, edits ...string) {
	dir := copyExample(k.t, "kubernetes")
	editFile(k.t, filepath.Join(dir, "nightly.yaml"), "time-limit: 3m", "time-limit: 20s", "[1, 2, 3, 4]", "[1]")
	if suite != "" {
		require.NoError(k.t, os.WriteFile(filepath.Join(dir, "nightly.yaml"), []byte(suite), 0o644))
	}
	editFile(k.t, filepath.Join(dir, "cronjob.yaml"), append(edits, "parallelism: 2", "parallelism: 1")...)
	k.kubectl("apply -k %s", dir)
}

// night starts a night by hand, and requires its exit code.
func (k kubeNights) night(name string, want int) (output string) {
	k.t.Helper()
	k.kubectl("-n sunder create job %s --from=cronjob/nightly", name)
	code, output := k.awaitJob(name)
	require.Equal(k.t, want, code)
	return output
}

// page returns a page that the Deployment serves.
func (k kubeNights) page(path string) string {
	request, err := http.NewRequestWithContext(k.t.Context(), http.MethodGet, "http://127.0.0.1:8080/"+path, nil)
	require.NoError(k.t, err)
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	require.NoError(k.t, err)
	defer response.Body.Close()
	require.Equal(k.t, http.StatusOK, response.StatusCode, path)
	body, err := io.ReadAll(response.Body)
	require.NoError(k.t, err)
	return string(body)
}

// files returns the paths on the volume that match a pattern.
func (k kubeNights) files(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(k.results, pattern))
	require.NoError(k.t, err)
	return paths
}

// buggySuite has a planted bug in its first shard. Its verb is the flags that end that run.
const buggySuite = `fleet: local
flags: {profile: fixed, nodes: 3, rate: 200}
runs:
  - {name: buggy, target: raft, workload: register, nemesis: "partition:isolate@leader=1500ms/1s",
     flags: {bug: %s, time-limit: 5m}}
  - {name: correct, target: raft, workload: register, nemesis: "kill@one=1s/1s", flags: {time-limit: 6s}}
`

func TestEnvironmentKubernetesNights(t *testing.T) {
	node := newKubeNode(t)
	if node == nil {
		return
	}
	k := kubeNights{node, node.addVolume("results", "ReadWriteMany")}

	t.Log("The schedule starts a suite of etcd and Raft.")
	k.install("", "17 2 * * *", "* * * * *")
	var scheduled string
	k.await("the schedule", func() bool {
		scheduled = k.kubectl("-n sunder get jobs -o jsonpath={.items[*].metadata.name}")
		return scheduled != ""
	})
	k.install("")
	code, output := k.awaitJob(scheduled)
	require.Equal(t, child.Valid, code)
	require.Contains(t, output, "nightly: 2 passed")
	k.startService("tcp", "127.0.0.1:8080", "kubectl", "-n", "sunder", "port-forward", "deployment/page", "8080")
	require.Contains(t, k.page("index.html"), "nightly</a> passed")

	t.Log("The second night of a search continues from the first.")
	k.install("", "[suite, /night/nightly.yaml, --time-budget=5h]\n              env",
		"[search, --target=etcd@v3.7.5, --time-budget=1s, --time-limit=15s]\n              env")
	for i, name := range []string{"search-1", "search-2"} {
		k.night(name, child.Valid)
		inputs := k.files("nights/" + name + "-*/attempts/*/ledger.json")
		require.Len(t, inputs, 2)
		for _, input := range inputs {
			require.Equal(t, fmt.Sprintln(2*i+1), k.tool("jq", ".searches | length", input))
		}
	}

	t.Log("A planted bug fails the Job, and the page leads to its report.")
	k.install(fmt.Sprintf(buggySuite, "ack-before-commit, fail-fast: true"))
	require.Contains(t, k.night("planted", child.Invalid), "State: new")
	link := regexp.MustCompile(`findings/[^"]*/report.html`).FindString(k.page("index.html"))
	require.Contains(t, k.page(link), "INVALID")

	t.Log("A violation of an evicted pod fails the Job, although the retry has no time for a run.")
	k.evictAfterViolation()

	t.Log("A broken suite fails the Job, and the page says so.")
	k.install("runs: [{target: rafft}]")
	require.Contains(t, k.night("broken", child.Error), `unknown target "rafft"`)
	require.Contains(t, k.page("index.html"), "the suite left nothing")
}

func (k kubeNights) evictAfterViolation() {
	// This sunder comes first on the PATH.
	clitest.WriteProgram(k.t, filepath.Join(k.results, "sunder"), []byte(`#!/bin/sh
if [ "$1" = suite ] && [ -e /results/no-time ]; then set -- "$@" --time-budget=1ns; fi
exec /usr/local/bin/sunder "$@"`))
	k.install(fmt.Sprintf(buggySuite, "stale-read"),
		"- {name: SHARDS", "- {name: PATH, value: \"/results:/bin\"}\n                - {name: SHARDS")
	k.kubectl("-n sunder create job evicted --from=cronjob/nightly")

	var pod string
	k.await("a violation", func() bool {
		for _, path := range k.files("nights/evicted-*/attempts/*/2*/history.jsonl") {
			if text, _ := os.ReadFile(path); strings.Contains(string(text), `"f":"finding"`) {
				pod = filepath.Base(filepath.Dir(filepath.Dir(path)))
			}
		}
		return pod != ""
	})
	require.NoError(k.t, os.WriteFile(filepath.Join(k.results, "no-time"), nil, 0o644))
	k.kubectl("create --raw /api/v1/namespaces/sunder/pods/%s/eviction -f %s", pod, writeFile(k.t, "eviction.json",
		fmt.Sprintf(`{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": %q}}`, pod)))

	code, output := k.awaitJob("evicted")
	require.Equal(k.t, child.Invalid, code)
	require.Contains(k.t, output, "1 failed")
	require.Len(k.t, k.files("nights/evicted-*/attempts/*"), 3)
}
