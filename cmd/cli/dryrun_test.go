package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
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
	clitest.WriteProgram(t, filepath.Join(bin, "kubectl"), []byte(`#!/bin/sh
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
		{"do", "kill", "nothing", "true", 2},
		{"undo", "partition", "exec", "true", 0},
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

// The stand-in for kubectl runs the helper's commands on a made-up /proc, and prints what they would do to processes.
func TestTheStatefulSetScriptSparesTheNode(t *testing.T) {
	type process struct{ cgroup, network string }
	id := fmt.Sprintf("%064d", 1)
	var (
		initProcess = process{"/init.scope", "node"}
		containerd  = process{"/pod.slice/cri-containerd-" + id + ".scope", "pod"}
		crio        = process{"/pod.slice/crio-" + id + ".scope/container", "pod"}
		conmon      = process{"/pod.slice/crio-conmon-" + id + ".scope", "node"}
		onNode      = process{"/pod.slice/other-" + id, "node"}
	)
	for _, c := range []struct {
		name      string
		processes map[string]process
		want      string // the only process that is touched; empty if the fault is refused
	}{
		{"containerd", map[string]process{"1": initProcess, "12": containerd}, "12"},
		{"CRI-O", map[string]process{"1": initProcess, "11": conmon, "12": crio}, "12"},
		{"another monitor", map[string]process{"1": initProcess, "11": onNode, "12": containerd}, "12"},
		{"only the node's network", map[string]process{"1": initProcess, "11": conmon, "12": onNode}, ""},
		{"process 1 is hidden", map[string]process{"self": initProcess, "11": onNode, "12": containerd}, "12"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			clitest.WriteProgram(t, filepath.Join(dir, "kubectl"), []byte(`#!/bin/sh
case "$*" in
*' exec '*)
	for commands; do :; done
	cd "${0%/*}" && exec sh -ec "$(printf %s "$commands" | sed 's|/proc/|./proc/|g; s/kill -STOP/echo/')" ;;
*containerID*) echo runtime://`+id+` ;;
*nodeName}* | *Claim*) echo something ;;
esac`))
			clitest.WriteProgram(t, filepath.Join(dir, "nsenter"), []byte("#!/bin/sh\necho $2"))
			for pid, p := range c.processes {
				proc := filepath.Join(dir, "proc", pid)
				require.NoError(t, os.MkdirAll(filepath.Join(proc, "ns"), 0o755))
				require.NoError(t, os.WriteFile(filepath.Join(proc, "cgroup"), []byte("1:cpu:"+p.cgroup+"\n0::"+p.cgroup+"\n"), 0o644))
				require.NoError(t, os.WriteFile(filepath.Join(dir, p.network), nil, 0o644))
				require.NoError(t, os.Symlink(filepath.Join(dir, p.network), filepath.Join(proc, "ns", "net")))
			}

			for _, fault := range []string{"partition", "kill"} {
				cmd := exec.CommandContext(t.Context(), "../../docs/examples/deployment/statefulset.sh", "do", "etcd-0", fault)
				cmd.Env = []string{"PATH=" + dir + ":/usr/bin:/bin"}
				touched, err := cmd.Output()
				require.Equal(t, c.want, strings.TrimSpace(string(touched)), fault)
				require.Equal(t, c.want == "", err != nil, "%s: %v", fault, err)
			}
		})
	}
}
