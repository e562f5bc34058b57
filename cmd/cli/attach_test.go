//go:build linux && integration

package cli

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/attach"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/fleet/fleettest"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// A deployment is a cluster that runs without sunder, with a key of another user.
type deployment struct {
	// start runs member $n at the address $ip. setUp ends once the cluster has authentication and the other user's key.
	// keys prints the names of all keys. Each has the secret in $SECRET.
	start, setUp, keys string
	client, access     string // a member's URL, and the other fields of the file
}

const deploymentSecret = "5ec4e700-0000-4000-8000-0123456789ab"

var deployments = map[string]deployment{
	"etcd": {
		start: `--name $n --data-dir $n --auto-tls --bcrypt-cost 4 --listen-client-urls https://$ip:2379 \
			--advertise-client-urls https://$ip:2379 --listen-peer-urls http://$ip:2380 --initial-advertise-peer-urls http://$ip:2380 \
			--initial-cluster n1=http://127.0.0.1:2380,n2=http://127.0.0.2:2380,n3=http://127.0.0.3:2380`,
		setUp: `cat n?/fixtures/client/cert.pem >ca.pem
			for i in 1 2 3; do curl -sf --cacert ca.pem https://127.0.0.$i:2379/health; done
			post() { curl -sf --cacert ca.pem https://127.0.0.1:2379/v3/$1 -d "$2"; }
			post kv/put '{"key": "Zm9yZWlnbg=="}'
			post auth/user/add '{"name": "root", "password": "'$SECRET'"}'
			post auth/user/grant '{"user": "root", "role": "root"}'
			post auth/enable {}`,
		keys: `post() { curl -sf --cacert ca.pem https://127.0.0.1:2379/v3/$1 -d "$2" -H "Authorization: $3"; }
			token=$(post auth/authenticate '{"name": "root", "password": "'$SECRET'"}' | jq -r .token)
			post kv/range '{"key": "AA==", "range_end": "AA=="}' $token | jq -r '.kvs[].key | @base64d'`,
		client: "https://127.0.0.%d:2379", access: "tls: {ca: ca.pem}\nuser: root\n",
	},
	"consul": {
		start: `agent -server -node $n -data-dir $n -bind $ip -client $ip -bootstrap-expect 3 -retry-join 127.0.0.1 \
			-retry-join 127.0.0.2 -retry-interval 1s -hcl 'disable_update_check = true performance { raft_multiplier = 1 }
			autopilot { cleanup_dead_servers = false }
			acl { enabled = true default_policy = "deny" tokens { initial_management = "'$SECRET'" agent = "'$SECRET'" } }'`,
		setUp: `for i in 1 2 3; do curl -sf http://127.0.0.$i:8500/v1/status/leader | grep 8300; done
			curl -sf http://127.0.0.1:8500/v1/status/peers | jq -e 'length == 3'
			curl -sf -H "X-Consul-Token: $SECRET" -X PUT http://127.0.0.1:8500/v1/kv/foreign`,
		keys:   `curl -sf -H "X-Consul-Token: $SECRET" 'http://127.0.0.1:8500/v1/kv/?keys' | jq -r '.[]'`,
		client: "http://127.0.0.%d:8500",
	},
}

// control is the user's script for faults. It prints the secret, which must not reach any output.
const control = `#!/bin/sh
n=$2 ip=127.0.0.${2#n}
state() { ps -o stat= -p "$(cat $n.pid)"; }
echo "the secret is $SECRET"
case $1 in
start) $0 down $n || exit 0; setsid %s %s >>$n.log 2>&1 & echo $! >$n.pid ;;
KILL | STOP | CONT) kill -$1 "$(cat $n.pid)" ;;
down) ! state | grep -q '^[^Z]' ;;
paused) state | grep -q ^T ;;
logs) exec tail -n0 -F $n.log ;;
esac
`

// launch starts the cluster in a new directory, and returns a file for --attach. The test must be [clitest.Isolated].
func (d deployment) launch(t *testing.T, target string) (file string) {
	dir := t.TempDir()
	t.Setenv("SECRET", deploymentSecret)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	t.Setenv("no_proxy", "*")
	clitest.WriteProgram(t, filepath.Join(dir, "control"), fmt.Appendf(nil, control, cached(t, target), d.start))
	text := "cluster: other\nsecret_env: SECRET\n" + d.access + "nodes:\n"
	for i := 1; i <= 3; i++ {
		clitest.Shell(t, "cd %s; ./control start n%d", dir, i)
		text += fmt.Sprintf("  n%d: {client: '"+d.client+"'}\n", i, i)
	}
	t.Cleanup(func() {
		clitest.Shell(t, "cd %s; for n in n1 n2 n3; do ./control KILL $n; until ./control down $n; do :; done; done", dir)
	})
	require.Eventually(t, func() bool { return exec.Command("sh", "-ec", "cd "+dir+"\n"+d.setUp).Run() == nil },
		time.Minute, 200*time.Millisecond, "the cluster is set up")
	text += `logs: [./control, logs, "{{.Node}}"]
faults:
  kill: {do: [./control, KILL, "{{.Node}}"], undo: [./control, start, "{{.Node}}"], check: [./control, down, "{{.Node}}"]}
  pause: {do: [./control, STOP, "{{.Node}}"], undo: [./control, CONT, "{{.Node}}"], check: [./control, paused, "{{.Node}}"]}
`
	file = filepath.Join(dir, "cluster.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))

	// A run refuses another cluster, and names it.
	code, _, stderr := typed(t, "run", "-o", t.TempDir(), "--target", target, "--attach", file)
	require.Equal(t, child.Error, code, stderr)
	id := regexp.MustCompile(`belongs\s+to\s+the\s+cluster\s+("[^"]+")`).FindStringSubmatch(stderr)
	require.NotNil(t, id, stderr)
	require.NoError(t, os.WriteFile(file, []byte(strings.Replace(text, "other", id[1], 1)), 0o600))
	return file
}

// This test runs alone: a run on an attached cluster does not measure who uses the processors, so it might not notice
// that other tests starve it.
func TestAttach(t *testing.T) {
	needNamespaces(t, "etcd", "consul")
	clitest.NeedTools(t, "curl", "jq", "ps")
	for target, d := range deployments {
		t.Run(target, func(t *testing.T) {
			if clitest.Isolated(t) {
				d.test(t, target)
			}
		})
	}
}

func (d deployment) test(t *testing.T, targetName string) {
	file := d.launch(t, targetName)
	dir, flags := filepath.Dir(file), "--target "+targetName+" --attach "+file
	untouched := func(t *testing.T) {
		require.Equal(t, "foreign\n", clitest.Shell(t, "cd %s\n%s", dir, d.keys))
		clitest.Shell(t, "cd %s; for n in n1 n2 n3; do ./control paused $n && exit 1; ./control down $n && exit 1; done; true", dir)
	}

	t.Run("a run with faults", func(t *testing.T) {
		// The kill comes last, because the guard refuses faults until a restarted Consul has caught up.
		// It would also refuse them if autopilot took the paused server's vote, so the deployment turns that off.
		args := timetable{hold: slowFailovers.hold, rest: 2 * time.Second, tail: slowFailovers.tail}.run(t, flags+" --workload register,append", "pause leader", "kill leader")
		stdout, stderr := live(t, child.Valid, args...)
		require.Contains(t, resultsOf(t, stdout).Summary.Complete, "leader")
		require.Contains(t, unwrapped(stdout), "only sunder's own keys")
		require.NotContains(t, stdout+stderr, deploymentSecret)
		require.NoError(t, filepath.WalkDir(filepath.Dir(lastPage(stdout)), func(path string, _ fs.DirEntry, err error) error {
			text, _ := os.ReadFile(path) // a directory has none
			require.False(t, bytes.Contains(text, []byte(deploymentSecret)), "%s has the secret", path)
			return err
		}))
		untouched(t)
	})
	t.Run("a majority is spared", func(t *testing.T) {
		schedule := writeFile(t, "faults.yaml", "faults:\n  - at 500ms pause n1 for 2s\n  - at 1500ms pause n2 for 500ms\n")
		code, stdout, stderr := typed(t, append(strings.Fields("run --time-limit 5s "+flags), "-o", t.TempDir(), "--schedule", schedule)...)
		require.Equal(t, child.Unknown, code, stdout+stderr)
		require.Contains(t, stdout+stderr, "allow_majority")
		untouched(t)
	})
	// pausing starts a run, and returns once it has paused a member.
	pausing := func(t *testing.T) (run *exec.Cmd, out string) {
		out = t.TempDir()
		args := append(strings.Fields("run --time-limit 10m --nemesis pause@one=5m/1s "+flags), "-o", out)
		run = exec.CommandContext(t.Context(), os.Args[0], args...)
		run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		require.NoError(t, run.Start())
		require.Eventually(t, func() bool {
			text, _ := os.ReadFile(filepath.Join(out, "latest", history.File)) // it appears with the run
			return bytes.Contains(text, []byte(`"process":-1,"kind":"ok"`))
		}, 30*time.Second, 20*time.Millisecond, "the fault is confirmed")
		return run, out
	}
	t.Run("a hang-up undoes the fault", func(t *testing.T) {
		allowHangUps(t)
		run, _ := pausing(t)
		require.NoError(t, run.Process.Signal(syscall.SIGHUP))
		require.Error(t, run.Wait())
		require.Equal(t, child.Interrupted, run.ProcessState.ExitCode())
		_, stdout, _ := typed(t, "heal", file)
		require.Equal(t, "there is nothing to undo\n", stdout)
		untouched(t)
	})
	t.Run("a killed run heals the cluster", func(t *testing.T) {
		run, out := pausing(t)
		second := append(strings.Fields("run "+flags), "-o", t.TempDir())
		code, _, stderr := typed(t, second...)
		require.Equal(t, child.Error, code, stderr)
		require.Contains(t, stderr, "is using the cluster")

		require.NoError(t, syscall.Kill(-run.Process.Pid, syscall.SIGKILL))
		require.Error(t, run.Wait())
		code, stdout, stderr := typed(t, "heal", filepath.Join(out, "latest")) // it waits for the watchdog
		require.Equal(t, child.Valid, code, stderr)
		require.Equal(t, "there is nothing to undo\n", stdout)
		code, stdout, _ = typed(t, "check", filepath.Join(out, "latest"))
		require.Equal(t, child.Unknown, code, stdout)
		require.Eventually(t, func() bool { return exec.Command("sh", "-ec", "cd "+dir+"\n"+d.keys).Run() == nil },
			time.Minute, 100*time.Millisecond)
		untouched(t)
	})
	t.Run("conformance", func(t *testing.T) {
		fleettest.Test(t, fleettest.Config{New: func() (node.Fleet, target.Target, error) {
			run := &runFlags{Catalogue: Default()}
			require.NoError(t, run.newRun(run).ParseFlags(strings.Fields(flags)))
			p, err := run.plan()
			require.NoError(t, err)
			t.Cleanup(func() { require.NoError(t, targetset.Close(p.Test.Target)) })
			f, _, err := run.spec.Parts.FleetOptions[attach.Name].Open(t.Context(), provider.Config{Dir: t.TempDir()})
			return f, p.Test.Target, err
		}})
		untouched(t)
	})
}
