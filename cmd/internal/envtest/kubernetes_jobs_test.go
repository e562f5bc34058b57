//go:build linux && environments

package envtest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
)

// The manual's list of privileges: each kind of run works with its own, and is refused with the next fewer.
func TestEnvironmentKubernetesPrivileges(t *testing.T) {
	k := newKubeNode(t)
	if k == nil {
		return
	}
	k.kubectl("create namespace sunder")
	const (
		restricted = "seccompProfile: {type: RuntimeDefault}, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}"
		unconfined = "seccompProfile: {type: Unconfined}, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}"
		etcd       = "--target etcd@v3.7.5 --workload register --fleet netns"
	)
	for i, c := range []struct {
		flags, privileges string
		refusal           string
	}{
		{"--fleet local --nemesis partition@one=1s/1s", restricted, ""},
		{etcd + " --nemesis partition@one=1s/1s", restricted, "operation not permitted"},
		{etcd + " --nemesis partition@one=1s/1s", unconfined, ""},
		{etcd + " --nemesis power@one=1s/2s", unconfined, "/dev/fuse"},
		{etcd + " --nemesis power@one=1s/2s", "privileged: true", ""},
	} {
		name := fmt.Sprint("privileges-", i)
		args := strings.Fields("run --profile fixed --nodes 3 --seed 1 --rate 200 --time-limit 10s " + c.flags)
		k.kubectl("apply -f %s", writeFile(t, "job.yaml", fmt.Sprintf(`apiVersion: batch/v1
kind: Job
metadata: {name: %s, namespace: sunder}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: sunder
          image: registry.example.com/sunder:1
          args: ["%s"]
          securityContext: {runAsNonRoot: true, %s}`, name, strings.Join(args, `", "`), c.privileges)))
		code, output := k.awaitJob(name)
		require.Equal(t, c.refusal == "", code == child.Valid, "%s with %s", c.flags, c.privileges)
		require.Contains(t, output, c.refusal)
	}
}

// The example's Jobs run a small score, at the security level restricted.
func TestEnvironmentKubernetesScore(t *testing.T) {
	k := newKubeNode(t)
	if k == nil {
		return
	}
	k.addVolume("results", "ReadWriteMany")
	dir := copyExample(t, "kubernetes")
	editFile(t, filepath.Join(dir, "setup.yaml"), "enforce: privileged", "enforce: restricted")
	k.kubectl("apply -f %s", filepath.Join(dir, "setup.yaml"))

	for _, name := range []string{"score", "score-merge"} {
		path := filepath.Join(dir, name+".yaml")
		editFile(t, path, "--bugs=tuned", "--bugs=ack-before-commit,stale-read", "--seeds=3", "--seeds=1",
			"--time-limit=30s", "--time-limit=10s\n            - --control-runs=1")
		k.kubectl("apply -f %s", path)
		code, _ := k.awaitJob(name)
		require.Equal(t, child.Valid, code)
	}
}
