package cli

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
)

func TestARepeatTakesOnlySeedLoadAndFaultsFromTheMemory(t *testing.T) {
	a := app{Catalogue: Default()}
	original, ok := a.describe([]string{"--target=etcd", "--seed=5"})
	require.True(t, ok)
	var finding record.Tracked
	finding.Example.Settings = original.About.Options
	for _, flag := range []string{"target", "program", "out", "target-flag", "hosts", "schedule"} {
		finding.Example.Settings[flag] = "/stored"
	}

	run, err := a.repeatOf(finding, []string{"--target=etcd", "--seed=9", "--time-limit=5m"})
	require.NoError(t, err)
	require.Equal(t, []string{"--target=etcd", "--seed=5", "--time-limit=30s"}, run.Args)

	finding.Example.Settings["nemesis"] = "kill --program=/stored"
	_, err = a.repeatOf(finding, []string{"--target=etcd"})
	require.Error(t, err)
}

func TestAFindingIsRepeatedByTheMostSimilarTestCase(t *testing.T) {
	f := suiteFlags{app: app{Catalogue: Default()}}
	s, err := f.readSuite(writeFile(t, "s.yaml", "runs: [{target: [raft, etcd@v3.5.35, etcd@v3.6.16], nemesis: [pause, kill]}]"))
	require.NoError(t, err)
	var finding record.Tracked
	finding.Target = "etcd"
	finding.Example.Class = "etcd@v3.6.15/auto/register/kill"
	class, err := f.classFor(finding, s.Cells)
	require.NoError(t, err)
	require.Equal(t, "etcd@v3.6.16/auto/register/kill", class)

	finding.Target = "consul"
	_, err = f.classFor(finding, s.Cells)
	require.Error(t, err)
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
	var recorded, earlier, plain record.Tracked
	recorded.Example.Had = &reports.Conditions{Instruments: []checking.Instrument{checking.RaceDetector}}
	earlier.Last.Server = "etcd@v3.6.15+race"
	for want, findings := range map[string][]record.Tracked{"etcd@v3.6.16+race": {recorded, earlier}, "etcd@v3.6.16": {plain}} {
		for _, finding := range findings {
			finding.Example.Settings = map[string]string{"seed": "5"}
			run, err := a.repeatOf(finding, []string{"--target=etcd@v3.6.16"})
			require.NoError(t, err)
			test, _ := a.describe(run.Args)
			require.Equal(t, want, test.About.Target)
		}
	}
}
