//go:build linux && integration

package etcd

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

var (
	agreementCases = flag.Int("settings.cases", 12, "generated deployments for each version")
	agreementSeed  = flag.Uint64("settings.seed", 1, "seed of the first deployment")
	agreementAll   = flag.Bool("settings.all", false, "test each minor version, not only the default")
)

// deliberate matches the refusals of deployments that etcd would start with, but not as the user expects.
var deliberate = regexp.MustCompile(`would ignore it`)

// sunder never accepts a deployment that etcd rejects, refuses no other without a reason, and lists every setting.
func TestSunderAgreesWithEtcdOnSettings(t *testing.T) {
	versions := []string{DefaultVersion}
	if *agreementAll {
		versions = nil
		for minor := oldest + 1; minor <= newest; minor++ {
			versions = append(versions, fmt.Sprintf("v3.%d.%d", minor, lastRead[minor]))
		}
	}
	for i, name := range versions {
		program, err := programs.Program(t.Context(), buildRecipe(name), runtime.GOARCH, false, io.Discard)
		require.NoError(t, err)
		outcomes := map[string]int{}
		for n := range *agreementCases {
			seed := *agreementSeed + uint64(n)
			t.Run(fmt.Sprintf("%s/seed %d", name, seed), func(t *testing.T) {
				outcomes[compareWithEtcd(t, rand.New(rand.NewPCG(seed, uint64(i))), name, program)]++
			})
		}
		t.Logf("%s: %v", name, outcomes)
	}
}

// compareWithEtcd gives one deployment to both, and says how it ended.
func compareWithEtcd(t *testing.T, r *rand.Rand, name, program string) (outcome string) {
	v, err := parse(name)
	require.NoError(t, err)
	// Other tests take ports of 127.0.0.1 at any time.
	host := fmt.Sprintf("127.77.%d.%d", os.Getpid()>>8&255, os.Getpid()&255)
	peer, client := net.JoinHostPort(host, "2380"), net.JoinHostPort(host, "2379")
	g := generate(t, r, v, peer, client)
	paths, args := g.write(t)
	starts, output := serves(t, node.Spec{Command: append([]string{program}, args...), Env: g.env, DataDir: g.dir})
	about := fmt.Sprintf("%s: %q %q %q\netcd said: %.400s", g.form, g.args, g.env, g.keys, strings.Join(output[max(0, len(output)-1):], "\n"))

	server, err := New(name, false, nil)
	require.NoError(t, err)
	if err := server.deploy(deploy.Options{Files: paths, Auth: true}); err != nil {
		if starts {
			require.Regexp(t, deliberate, err.Error(), about)
			return "sunder refuses what etcd would ignore"
		}
		return "both refuse"
	}

	listed := server.Settings()
	for _, setting := range g.names {
		i := slices.IndexFunc(listed, func(s history.Setting) bool { return s.Name == setting })
		require.GreaterOrEqual(t, i, 0, "%s is not listed; %s", setting, about)
		require.Equal(t, listed[i].Source != history.FromFile, listed[i].Reason != "", "%+v", listed[i])
	}
	member := node.Member{Name: "n1", Addr: map[string]string{portPeer: peer, portClient: client}}
	spec := server.Spec(node.Placement{Node: "n1", DataDir: t.TempDir(), Program: program, Members: []node.Member{member}})
	require.NotContains(t, fmt.Sprint(spec), g.dir, "a path of the user reaches the member")
	memberStarts, output := serves(t, spec)
	require.Equal(t, starts, memberStarts, "%s\nthe member said: %.1500s", about, output[max(0, len(output)-2):])
	if starts {
		return "both accept"
	}
	require.True(t, slices.ContainsFunc(listed, func(s history.Setting) bool { return s.Unverified }), "a dry run accepts %s", about)
	require.True(t, slices.ContainsFunc(output, func(line string) bool {
		_, ok := server.ParseRejection([]byte(line))
		return ok
	}), "no rejection is recognized in %q", output)
	return "the member refuses"
}

// serves runs etcd until it serves or exits.
func serves(t *testing.T, spec node.Spec) (ok bool, output []string) {
	for name, text := range spec.Files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(spec.DataDir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(spec.DataDir, name), []byte(text), 0o600))
	}
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	cmd := exec.CommandContext(ctx, spec.Command[0], spec.Command[1:]...)
	cmd.Dir, cmd.Env = spec.DataDir, append([]string{}, spec.Env...)
	pipe, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	require.NoError(t, cmd.Start())
	for lines := bufio.NewScanner(pipe); !ok && lines.Scan(); {
		output = append(output, lines.Text())
		ok = strings.Contains(lines.Text(), "serving client traffic")
	}
	require.NoError(t, ctx.Err(), "etcd neither served nor exited: %q", output)
	stop()
	_ = cmd.Wait() // it was killed, or has rejected its settings
	return ok, output
}
