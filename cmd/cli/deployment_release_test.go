//go:build linux && release

package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
)

func TestRollingUpgrades(t *testing.T) {
	clitest.Parallel(t)
	needNamespaces(t, "etcd", "etcd@v3.6.16")
	for _, target := range []string{"etcd@v3.6.16,v3.7.5", "etcd@v3.7.5,v3.6.16"} {
		t.Run(target, func(t *testing.T) {
			clitest.Parallel(t)
			stdout, _ := live(t, child.Valid, append(strings.Fields("run --nodes 3 --time-limit 40s --seed 1 --workload register "+
				"--nemesis upgrade=1s/5s+partition,kill --target "+target), "-o", t.TempDir())...)
			require.Regexp(t, `upgrade +valid`, stdout)
		})
	}
}

func TestEtcdIsRestored(t *testing.T) {
	clitest.Parallel(t)
	needNamespaces(t, "etcd")
	stdout, _ := live(t, child.Valid, slowFailovers.run(t, "--target etcd --tls --auth --restore", "isolate n1")...)
	require.Regexp(t, `restore +valid +3 members restored`, stdout)
}

func TestEveryFormOfConfigurationRuns(t *testing.T) {
	clitest.Parallel(t)
	needNamespaces(t, "etcd", "consul")
	for form := range configForms {
		t.Run(form, func(t *testing.T) {
			args := strings.Fields("run --nodes 3 --nemesis none --workload register --time-limit 3s --rate 200")
			requireExit(t, child.Valid, slices.Concat(args, configFlags(form), []string{"--out", t.TempDir()})...)
		})
	}
}

func TestAutopilotsRemovalsAreRecordedAndDrawn(t *testing.T) {
	clitest.Parallel(t)
	needNamespaces(t, "consul")
	out := t.TempDir()
	args := strings.Fields("run --nodes 5 --speed 4 --workload register --time-limit 25s --rate 100 --min-rate 1 " +
		"--schedule testdata/config/autopilot-schedule.yaml")
	requireExit(t, child.Valid, slices.Concat(args, configFlags("consul autopilot.hcl"), []string{"--out", out})...)
	page, err := os.ReadFile(filepath.Join(out, "latest", "report.html"))
	require.NoError(t, err)
	require.Contains(t, string(page), "n4 had no vote from")
}
