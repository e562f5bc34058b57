package cli

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
)

// A dry run contacts nothing, so the examples can be used as they are.
func TestDryRuns(t *testing.T) {
	for _, c := range []struct {
		flags string
		code  int
		want  string
	}{
		{"attach.yaml", child.Valid, "It would inject no faults."},
		{"attach.yaml --nemesis kill", child.Valid, "kill, undo:"},
		{"statefulset.yaml --nemesis partition,kill", child.Valid, "partition, check:"},
		{"attach.yaml --nemesis watch", child.Usage, "only the faults that you name"},
		{"attach.yaml --nemesis compact", child.Usage, "exclusive: true"},
		{"attach.yaml --nemesis kill@all", child.Usage, "all"},
		{"attach.yaml --nemesis external+kill", child.Usage, "cannot be combined"},
		{"attach.yaml --nemesis external --schedule x", child.Usage, "give only one of them"},
		{"attach.yaml --workload kv", child.Usage, "stay below one prefix"},
		{"attach.yaml --restore", child.Usage, "for clusters that sunder starts"},
	} {
		code, stdout, stderr := typed(t, strings.Fields("run --target etcd --dry-run --attach ../../docs/examples/deployment/"+c.flags)...)
		require.Equal(t, c.code, code, "%s: %s", c.flags, stderr)
		require.Contains(t, stdout+stderr, c.want)
	}
}

// The script of the StatefulSet must not take a failure of kubectl for an answer. The stand-in fails the calls that
// contain $FAIL, and otherwise describes a pod with a stopped etcd.
func TestTheStatefulSetScriptWhenKubectlFails(t *testing.T) {
	bin := t.TempDir()
	writeProgram(t, filepath.Join(bin, "kubectl"), []byte(`#!/bin/sh
case "$*" in
*"$FAIL"*) exit 1 ;;
*hostNetwork*) printf %s "$HOST_NETWORK" ;;
*containerID*) printf 'containerd://%064d' 1 ;;
*exec*) echo active ;;
*get*) echo something ;;
esac`))
	for _, c := range []struct {
		verb, fault, fail, hostNetwork string
		want                           int
	}{
		{"do", "partition", "nothing", "", 0},
		{"do", "partition", "nothing", "true", 2},
		{"do", "partition", "hostNetwork", "true", 2},
		{"do", "kill", "persistentVolumeClaim", "", 2},
		{"check", "kill", "nothing", "", 0},
		{"check", "kill", "ignore-not-found", "", 2},
		{"check", "partition", "exec", "", 2},
		{"undo", "kill", "State:", "", 2},
		{"undo", "partition", "exec", "", 2},
	} {
		cmd := exec.CommandContext(t.Context(), "../../docs/examples/deployment/statefulset.sh", c.verb, "etcd-0", c.fault)
		cmd.Env = []string{"PATH=" + bin + ":/usr/bin:/bin", "FAIL=" + c.fail, "HOST_NETWORK=" + c.hostNetwork}
		output, _ := cmd.CombinedOutput()
		require.Equal(t, c.want, cmd.ProcessState.ExitCode(), "%+v: %s", c, output)
	}
}
