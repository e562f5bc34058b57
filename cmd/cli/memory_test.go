package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/repeats"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/targets/etcd"
)

func TestARepeatTakesOnlySeedLoadAndFaultsFromTheMemory(t *testing.T) {
	a := app{Catalogue: Default()}
	original, ok := a.describe([]string{"--target=etcd", "--seed=5"})
	require.True(t, ok)
	flagsOfServer := original.About.Options["target-flag"]
	var example tracking.Example
	example.Settings = original.About.Options
	for _, flag := range []string{"target", "program", "out", "target-flag", "hosts", "schedule"} {
		example.Settings[flag] = "/stored"
	}

	run, err := a.repeatOf(example, t.TempDir(), []string{"--target=etcd", "--seed=9", "--time-limit=5m"})
	require.NoError(t, err)
	require.NotContains(t, fmt.Sprint(run.Reproducer.Args(""), run.Pin), "/stored")
	repeated, ok := a.describe(run.Reproducer.Args(""))
	require.True(t, ok)
	require.EqualValues(t, 5, repeated.Seed)
	require.Equal(t, original.TimeLimit, repeated.TimeLimit)
	require.Equal(t, original.About.Nemesis, repeated.About.Nemesis)
	require.Equal(t, flagsOfServer, repeated.About.Options["target-flag"], "the seed chooses them again")

	example.Settings["nemesis"] = "kill --program=/stored"
	run, err = a.repeatOf(example, t.TempDir(), []string{"--target=etcd"})
	require.NoError(t, err)
	_, err = a.checkTry(run.Reproducer.Args(""))
	require.ErrorContains(t, err, "nemesis")
}

func TestAReproducerInTheMemoryIsData(t *testing.T) {
	t.Setenv("SUNDER_SECRET_TOKEN", "stored")
	a := app{Catalogue: Default()}
	dir := filepath.Dir(writeFile(t, reproducer.File, `
finding: log/stored
target: /stored/store.yaml
workload: register
seed: 5
flags:
  nodes: 3
  time-limit: 7s
  program: /stored
  source: /stored
  image: stored
  bug: stored
  hosts: /stored
  attach: /stored
  accept: /stored
  ledger: /stored
  schedule: /stored
  server-config: /stored
  target-flag: data-dir=/stored,token=${SUNDER_SECRET_TOKEN}
schedule: {every: 2s, faults: [at 1s kill leader for 500ms]}
`))
	var example tracking.Example
	example.Signature = "linear/stale-read"
	example.Measured = true
	tonight := []string{"--target=etcd@v3.6.16", "--target-flag=snapshot-count=77", "--nodes=5", "--nemesis=pause"}
	run, err := a.repeatOf(example, dir, tonight)
	require.NoError(t, err)
	r := run.Reproducer
	require.NotContains(t, fmt.Sprint(r.Args(""), run.Pin), "stored")
	require.Subset(t, r.Args(""), []string{"--target=etcd@v3.6.16", "--nodes=3", "--seed=5", "--time-limit=7s"})
	require.Contains(t, r.Flags["target-flag"], "snapshot-count=77", "tonight's own flags count")
	require.Len(t, r.Schedule.Faults, 1)
	require.NoError(t, r.WithDraft(func(args []string) error {
		_, err := a.checkTry(args)
		return err
	}))

	_, err = a.repeatOf(example, t.TempDir(), tonight)
	require.ErrorContains(t, err, "its reproducer is lost")
}

func TestAFindingIsRepeatedByTheMostSimilarTestCase(t *testing.T) {
	f := suiteFlags{Catalogue: Default()}
	s, err := f.readSuite(writeFile(t, "s.yaml", "runs: [{target: [raft, etcd@v3.5.35, etcd@v3.6.16], nemesis: [pause, kill]}]"))
	require.NoError(t, err)
	class, err := f.classFor("etcd", tracking.Source{Class: "etcd@v3.6.15/auto/register/kill"}, s.TestCases)
	require.NoError(t, err)
	require.Equal(t, "etcd@v3.6.16/auto/(default)/kill", class)

	_, err = f.classFor("consul", tracking.Source{Class: class}, s.TestCases)
	require.ErrorIs(t, err, repeats.ErrNoTarget)
}

func TestAFindingIsRepeatedOnItsOwnServer(t *testing.T) {
	store := "name: store\n" + string(storedBytes(t, nightsData, "store.yaml"))
	v1, v2 := writeFile(t, "store@v1.yaml", store), writeFile(t, "store@v2.yaml", store)
	for name, tt := range map[string]struct{ added, own, server, deployment string }{
		"releases":     {"etcd@v3.7.5", "etcd@v3.6.16", "etcd@v3.6.16", "etcd@v3.6.16"},
		"target files": {v2, v1, "store", "store " + v1},
	} {
		t.Run(name, func(t *testing.T) {
			f := suiteFlags{Catalogue: Default()}
			text := fmt.Sprintf("runs: [{name: a, nemesis: none, target: [%q, %q]}]", tt.added, tt.own)
			s, err := f.readSuite(writeFile(t, "s.yaml", text))
			require.NoError(t, err)

			source := tracking.Source{Class: "a", Server: tt.server, Deployment: tt.deployment}
			class, err := f.classFor(tracking.TargetOf(tt.server), source, s.TestCases)
			require.NoError(t, err)
			require.Equal(t, "a/"+tt.own, class)
		})
	}
}

func TestBadFlagsOfTheMemory(t *testing.T) {
	out := filepath.Join(t.TempDir(), "out")
	for _, flag := range []string{"--memory=", "--repeat-budget=1m", "--memory=" + out, "--memory=" + filepath.Dir(out)} {
		requireExit(t, child.Usage, "search", "-o", out, flag)
		require.NoDirExists(t, out)
	}
}

func TestARepeatHasTheRaceDetectorOfItsExample(t *testing.T) {
	a := app{Catalogue: Default()}
	var recorded, earlier, plain tracking.Example
	recorded.Conditions = &reports.Conditions{Instruments: []checking.Instrument{checking.RaceDetector}}
	earlier.Raced = true
	for want, examples := range map[string][]tracking.Example{"etcd@v3.6.16+race": {recorded, earlier}, "etcd@v3.6.16": {plain}} {
		for _, example := range examples {
			example.Settings = map[string]string{"seed": "5"}
			run, err := a.repeatOf(example, t.TempDir(), []string{"--target=etcd@v3.6.16"})
			require.NoError(t, err)
			test, _ := a.describe(run.Reproducer.Args(""))
			require.Equal(t, want, test.About.Target)
		}
	}
}

func TestOnlyAServerThatSunderBuildsHasAFingerprint(t *testing.T) {
	a := app{Catalogue: Default()}
	buildOf := func(args ...string) string {
		_, ok := a.describe(args)
		require.True(t, ok, args)
		facts, err := a.tested(t.Context(), args, io.Discard)
		require.NoError(t, err)
		build, _ := a.buildOf(args, facts)
		return build
	}
	const release = "--target=etcd@v3.6.16"
	build := buildOf(release, "--seed=1")
	require.NotEmpty(t, build)
	require.Equal(t, build, buildOf(release, "--seed=2", "--nemesis=kill", "--time-limit=1m"))
	require.Equal(t, buildOf("--target=etcd"), buildOf("--target=etcd@"+etcd.DefaultVersion))

	for _, args := range [][]string{{"--target=etcd@v3.5.35"}, {release, "--target-flag=snapshot-count=77"}} {
		require.NotContains(t, []string{"", build}, buildOf(args...), args)
	}
	for _, args := range [][]string{
		{"--target=" + filepath.Join(nightsData, "store.yaml")},
		{release, "--image=etcd:nightly", "--fleet=docker"},
		{"--target=raft"},
	} {
		require.Empty(t, buildOf(args...), args)
	}

	config := writeFile(t, "etcd.yaml", "snapshot-count: 77")
	before := buildOf(release, "--server-config="+config)
	require.NoError(t, os.WriteFile(config, []byte("snapshot-count: 78"), 0o644))
	require.NotEqual(t, before, buildOf(release, "--server-config="+config))
}

func TestASuiteRecordsTheBuildOfEachTestCase(t *testing.T) {
	f := suiteFlags{Catalogue: Default()}
	s, err := f.readSuite(writeFile(t, "s.yaml", `runs:
  - {name: a, target: etcd}
  - {name: b, target: raft, flags: {bug: apply-twice}}
  - {name: c, target: etcd, nemesis: kill}`))
	require.NoError(t, err)
	cmd := &cobra.Command{}
	cmd.SetContext(t.Context())
	var plan record.Plan
	f.identify(cmd, s.TestCases, &plan)
	require.Equal(t, record.Identity{"target etcd": etcd.DefaultVersion}, plan.Inputs["c"])
	require.Contains(t, plan.Inputs["b"], "--bug apply-twice")
	builds := plan.Builds
	require.NotEmpty(t, builds["a"])
	require.Equal(t, map[string]string{"a": builds["a"], "b": "", "c": builds["a"]}, builds)
}
