package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/capability"
)

// planned returns the plan of a run, and its flags as they are recorded.
func planned(t *testing.T, args ...string) (*spec.Plan, map[string]string) {
	f := runFlags{Catalogue: Default()}
	cmd := f.newRun(&f)
	require.NoError(t, cmd.ParseFlags(args))
	p, err := f.plan()
	require.NoError(t, err)
	t.Cleanup(func() { _ = targetset.Close(p.Test.Target) })
	return p, p.Test.About.Options
}

// The recorded command contains the settings that the seed chose, and reproduces the same plan.
func TestRandomizedSettingsAreRecorded(t *testing.T) {
	randomized := map[string]bool{}
	for seed := range 30 {
		p, options := planned(t, "--seed", fmt.Sprint(seed))
		randomized[p.RandomizedFlags()] = true
		again, theirs := planned(t, words(strings.TrimPrefix(p.Test.About.Command, "sunder run "))...)
		delete(options, "profile")
		delete(theirs, "profile")
		require.Equal(t, options, theirs)
		require.Equal(t, p.Test.Nodes, again.Test.Nodes)
		require.Equal(t, p.Test.About.Command, again.Test.About.Command)
		require.NotEmpty(t, p.Fleets)
	}
	require.Greater(t, len(randomized), 25)
}

// The recorded flags of every run are accepted again, both unchanged and as shrinking passes them.
func TestRecordedFlagsAreAccepted(t *testing.T) {
	runs := [][]string{{"--sites", "3,2"}, {"--nemesis", "kill", "--target-flag", "heartbeat=100ms,election-timeout=2s"}}
	for name, entry := range Default().Targets {
		for _, workload := range entry.Workloads {
			runs = append(runs, []string{"--target", name, "--workload", workload})
		}
	}
	for _, args := range runs {
		p, options := planned(t, args...)
		_, again := planned(t, words(strings.TrimPrefix(p.Test.About.Command, "sunder run "))...)
		options["profile"], again["profile"] = "", ""
		require.Equal(t, options, again)
		seeded := reproducer.Reproducer{}.With(app{Catalogue: Default()}.changed(options))
		shrunk := child.CommandLine(seeded.RunFlags("").Args())
		_, again = planned(t, words(strings.TrimPrefix(shrunk, "sunder run "))...)
		again["profile"] = ""
		require.Equal(t, options, again, shrunk)
	}
}

func TestExplicitFlagsAreNotRandomized(t *testing.T) {
	for seed := range 10 {
		p, _ := planned(t, "--seed", fmt.Sprint(seed), "--nodes", "7", "--rate", "300", "--nemesis", "kill", "--latency", "20ms")
		require.Equal(t, 7, p.Test.Nodes)
		require.Nil(t, p.Test.Load, "a rate that is given is kept")
		require.Equal(t, "kill", p.Test.Lanes[0].Name)
		require.NotContains(t, p.Randomized, "target-flag", "not all timeouts bear a latency")
	}
	p, _ := planned(t, "--profile", "fixed", "--seed", "3")
	require.Equal(t, 5, p.Test.Nodes)
	require.Equal(t, 10, p.Test.Clients)
	require.Equal(t, "mix", p.Test.About.Nemesis)
	require.Nil(t, p.Test.Load)
	// Workload options are randomized only for their workload, and node settings only for targets that have them.
	p, _ = planned(t, "--target", "consul", "--seed", "3")
	require.NotContains(t, p.Randomized, "target-flag")
	require.Contains(t, p.Randomized, "keys")
}

// For a target that offers more than registers, the workload is randomized too, unless a flag implies one.
func TestRandomizedWorkload(t *testing.T) {
	randomized := map[string]int{}
	for seed := range 20 {
		p, _ := planned(t, "--target", "etcd", "--speed", "1", "--seed", fmt.Sprint(seed))
		require.Equal(t, p.Randomized["workload"], p.Test.About.Workload)
		randomized[p.Test.About.Workload]++
		for _, meant := range [][]string{{"--mix", "read=1,write=1"}, {"--expect", "invalid:linear"}, {"--workload", "register"}, {"--clients", "1"}} {
			p, _ := planned(t, append(meant, "--target", "etcd", "--seed", fmt.Sprint(seed))...)
			require.Equal(t, "register", p.Test.About.Workload, meant)
			require.NotContains(t, p.Randomized, "workload")
		}
	}
	for _, name := range Default().Targets["etcd"].Workloads {
		require.NotZero(t, randomized[name], randomized)
	}
}

// Most default runs have fast clocks and no locks. Settings that are meant for real speed keep it.
func TestRandomizedSpeed(t *testing.T) {
	speeds := map[int]int{}
	for seed := range 30 {
		args := []string{"--target", "consul", "--seed", fmt.Sprint(seed)}
		p, _ := planned(t, args...)
		speeds[p.Test.Speed]++
		require.Equal(t, p.Test.Speed == 1, len(p.Test.Workloads) == 6, p.Test.About.Workload)
		inContainers, _ := planned(t, append(args, "--fleet", "docker")...)
		require.Equal(t, p.Test.Speed, inContainers.Test.Speed)
		require.Contains(t, p.Config.Faults, capability.NodeClock)
		for _, given := range []string{"--nemesis kill", "--workload lock", "--target-flag a=b", "--sites 2,1"} {
			p, _ := planned(t, append(strings.Fields(given), args...)...)
			require.Equal(t, 1, p.Test.Speed, given)
		}
	}
	require.Len(t, speeds, 2)
	require.Greater(t, speeds[5], speeds[1])
	p, _ := planned(t, "--target", "etcd", "--speed", "3", "--nemesis", "kill")
	require.Equal(t, []string{"netns", "docker"}, p.Fleets)
	require.Contains(t, p.Config.Faults, capability.NodeClock)
	for args, want := range map[string]string{
		"--speed 2":               "runs only at speed 1",
		"--target etcd --speed 0": "from 1 to 10, got 0",
		"--target etcd --speed 2 --workload lock": "need speed 1",
		"--target etcd --speed 2 --image other":   "rules out clock faults and --speed",
	} {
		require.ErrorContains(t, app{Catalogue: Default()}.try(strings.Fields(args)), want, args)
	}
}

// Stored commands and published scores name only a seed, so a seed must keep giving the same settings.
func TestSeedsKeepTheirSettings(t *testing.T) {
	var got strings.Builder
	for _, args := range []string{
		"", "--target etcd", "--target consul", "--target zookeeper", "--target paxos", "--target redis",
		"--profile fixed", "--rate 300", "--hold 1s", "--sites 2,1", "--workload lock,register",
		"--target etcd --clients 8", "--target etcd --nemesis clock", "--target etcd --keys 3",
	} {
		for seed := 1; seed <= 3; seed++ {
			args := fmt.Sprintf("--seed %d %s", seed, args)
			p, _ := planned(t, strings.Fields(args)...)
			fmt.Fprintf(&got, "%s\n\t%s\n", strings.TrimSpace(args), p.Test.About.Command)
		}
	}
	const golden = "testdata/settings.txt"
	if *updateDocs {
		require.NoError(t, os.WriteFile(golden, []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err)
	require.Equal(t, string(want), got.String(), "if the change is intended, run this test with -update")
}
