//go:build linux && environments

package envtest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

// The example's attach file tests an etcd that runs as a StatefulSet. Only the cluster's ID is edited.
func TestEnvironmentKubernetesStatefulSet(t *testing.T) {
	k := newKubeNode(t)
	if k == nil {
		return
	}
	k.installation = k.with("XDG_CONFIG_HOME=" + t.TempDir()) // for the journal
	manifest, err := filepath.Abs(filepath.Join("testdata", "kubernetes", "etcd.yaml"))
	require.NoError(t, err)
	for i := range 3 {
		k.addVolume(fmt.Sprint("etcd-", i), "ReadWriteOnce")
	}
	k.kubectl("apply -f %s", manifest)
	k.kubectl("-n etcd rollout status statefulset/etcd --timeout=5m")

	example := copyExample(t, "deployment")
	file, script := filepath.Join(example, "statefulset.yaml"), filepath.Join(example, "statefulset.sh")
	for i := range 3 {
		port := fmt.Sprintf("%d2379", i+1)
		k.startService("tcp", "127.0.0.1:"+port, script, "forward", fmt.Sprint("etcd-", i), port)
	}
	run := []string{"run", "--target", "etcd", "--attach", file, "--seed", "1"}
	refusal := k.sunder(child.Error, run...)
	id := regexp.MustCompile(`belongs to the cluster "(\w+)"`).FindStringSubmatch(refusal)
	require.NotNil(t, id, refusal)
	editFile(t, file, "0123456789abcdef", id[1])
	k.requireUntouched()

	// Some member crashes twice, so the kubelet delays its restart.
	t.Log(k.sunder(child.Valid, slices.Concat(run, []string{"--nemesis", "kill@leader=3s/2s", "--time-limit", "90s"})...))
	require.Regexp(t, `Back-off restarting`, k.kubectl("-n etcd get events"))
	partitions := slices.Concat(run, []string{"--nemesis", "partition@leader=5s/2s", "--time-limit", "45s"})
	t.Log(k.sunder(child.Valid, partitions...))
	stale := k.sunder(child.Invalid, append(partitions, "--serializable", "--workload", "register")...)
	require.Contains(t, stale, "linear/stale-read")
	k.requireUntouched()

	for _, fault := range []string{"partition", "kill"} {
		killed := k.command(k.program, slices.Concat(run, []string{"--nemesis", fault + "@one=5m/1s", "--time-limit", "5m"})...)
		require.NoError(t, killed.Start())
		k.await("the "+fault, func() bool {
			return slices.ContainsFunc([]string{"etcd-0", "etcd-1", "etcd-2"}, func(pod string) bool {
				return k.command(script, "check", pod, fault).Run() == nil
			})
		})
		require.NoError(t, killed.Process.Kill())
		require.Error(t, killed.Wait())
		if fault == "partition" { // as when its node is drained
			k.kubectl("-n etcd delete pods -l !app")
		}

		t.Log(k.sunder(child.Valid, "heal", file))
		k.requireUntouched()
	}
}

// requireUntouched requires that the etcd is ready, and has no helper pod, no key and no firewall rule.
func (k *kubeNode) requireUntouched() {
	k.t.Helper()
	k.kubectl("-n etcd wait --for=condition=Ready --timeout=1m pods -l app=etcd")
	require.Equal(k.t, "pod/etcd-0\npod/etcd-1\npod/etcd-2\n", k.kubectl("get pods --all-namespaces -o name"))
	require.Empty(k.t, k.kubectl("-n etcd get pods -o jsonpath={.items[*].spec.ephemeralContainers}"))

	everyKey := `{"key": "AA==", "range_end": "AA=="}`
	require.NotContains(k.t, k.tool("curl", "-sSf", "--noproxy", "*", "-d", everyKey, "http://127.0.0.1:12379/v3/kv/range"), "kvs")
	rules := clitest.Shell(k.t, `for member in $(pgrep -f '^/etcd --name'); do echo member; nsenter -t $member -n nft list ruleset; done`)
	require.Equal(k.t, "member\nmember\nmember\n", rules)
}
