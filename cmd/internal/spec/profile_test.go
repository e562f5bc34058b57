package spec

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fleet/netns"
	"github.com/sunder-dev/sunder/harness/fleet/provider"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/targets/consul"
	"github.com/sunder-dev/sunder/targets/etcd"
	"github.com/sunder-dev/sunder/workloads"
)

// anyFleet has the flags of netns, and accepts every run on every system.
type anyFleet struct{ provider.Options }

func (anyFleet) Check(provider.Config) error { return nil }

// plan plans a run of etcd or Consul with the profile search.
func plan(t *testing.T, args ...string) (*Spec, *Plan, error) {
	s := &Spec{Parts: Parts{
		Targets: targetset.Set{Entries: map[string]target.Entry{"etcd": etcd.Entry(), "consul": consul.Entry()}},
		Fleets:  map[string]provider.Entry{"netns": netns.Entry()}, Nemeses: nemesis.Default(),
	}}
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.Declare(flags, "", "", "")
	s.Parts.Declare(flags, workloads.Default())
	s.Parts.FleetOptions["netns"] = anyFleet{}
	require.NoError(t, flags.Parse(append([]string{"--profile", ProfileSearch, "--target", "etcd"}, args...)))
	p, err := s.Plan()
	if err == nil {
		t.Cleanup(func() { _ = targetset.Close(p.Test.Target) })
	}
	return s, p, err
}

// limitsOf returns the limits that a plan's servers get.
func limitsOf(p *Plan) string {
	for _, pair := range p.Test.Target.Spec(node.Placement{Node: "n1"}).Env {
		if limits, ok := strings.CutPrefix(pair, programs.LimitsEnv+"="); ok {
			return limits
		}
	}
	return ""
}

func TestSearchExtendsSwarm(t *testing.T) {
	sizes := map[string]int{}
	for seed := range uint64(1000) {
		base, more := Profiles["swarm"].Settings(seed, etcd.Entry()), Profiles[ProfileSearch].Settings(seed, etcd.Entry())
		require.NotContains(t, base, "limits")
		require.True(t, strings.HasPrefix(more["target-flag"], base["target-flag"]))
		sizes[more["nodes"]]++
		for _, name := range []string{"nodes", "auth", "limits", "nemesis", "target-flag"} {
			delete(base, name)
			delete(more, name)
		}
		require.Equal(t, base, more)
	}
	require.InDeltaMapValues(t, map[string]int{"1": 125, "3": 437, "4": 88, "5": 350}, sizes, 40)
}

// The servers get the randomized limits, and the recorded flags give them the same settings again.
func TestSearchIsRecorded(t *testing.T) {
	for _, name := range []string{"etcd", "etcd@v3.5.2", "etcd@v3.6.16+race+bugs", "consul"} {
		for seed := range 30 {
			_, p, err := plan(t, "--target", name, "--seed", fmt.Sprint(seed))
			require.NoError(t, err)
			require.Equal(t, p.Randomized["limits"], limitsOf(p))
			require.Contains(t, p.Test.About.Command, limitsOf(p))
			args := []string{"--target", name, "--profile", ProfileFixed, "--limits", p.Test.About.Options["limits"]}
			for _, flag := range []string{"target-flag", "auth"} {
				if value := p.Test.About.Options[flag]; value != "" {
					args = append(args, "--"+flag+"="+value)
				}
			}
			_, again, err := plan(t, args...)
			require.NoError(t, err)
			want, got := p.Test.Target.Spec(node.Placement{Node: "n1"}), again.Test.Target.Spec(node.Placement{Node: "n1"})
			if p.Randomized["auth"] != "" { // each run has a secret of its own
				require.Len(t, got.Files, len(want.Files))
				got.Files = want.Files
			}
			require.Equal(t, want, got)
		}
	}
}

func TestGivenSettingsWinOverSearch(t *testing.T) {
	for _, c := range []struct {
		args          string
		limits, flags bool // the target's choices are used
	}{
		{args: "", limits: true, flags: true},
		{args: "--target-flag max-wals=9", limits: true},
		{args: "--limits chanBufLen=2", flags: true},
		{args: "--limits=", flags: true},
		{args: "--program etcd"},
		{args: "--sites 2,1"},
		{args: "--target etcd@v3.6.16,v3.7.5"},
		{args: "--target etcd@v3.4.37"},
	} {
		_, p, err := plan(t, strings.Fields("--seed 1 "+c.args)...)
		require.NoError(t, err, c.args)
		require.Equal(t, c.limits, p.Randomized["limits"] != "", c.args)
		require.Equal(t, c.flags, strings.Count(p.Randomized["target-flag"], ",") > 2, c.args)
	}
}

func TestSearchVariesTheDeployment(t *testing.T) {
	count := func(args ...string) (alone, auth int) {
		for seed := range 40 {
			_, p, err := plan(t, append(args, "--seed", fmt.Sprint(seed))...)
			require.NoError(t, err)
			if p.Randomized["nodes"] == "1" {
				alone++
			}
			if p.Randomized["auth"] == "true" {
				auth++
				require.Contains(t, p.Randomized["workload"], accessWorkload)
				require.Contains(t, p.Test.Target.Can(), capability.AccessControl)
			}
		}
		return alone, auth
	}
	alone, auth := count()
	require.Positive(t, alone)
	require.Positive(t, auth)
	alone, auth = count("--nemesis", "partition", "--auth=false")
	require.Zero(t, alone+auth)
	_, auth = count("--workload", "register")
	require.Zero(t, auth)
}

func TestSettingsThatNeedABuild(t *testing.T) {
	for args, want := range map[string]string{
		"--limits nothing=1":                                  `--limits: etcd v3.7.5 has no limit "nothing"`,
		"--limits chanBufLen=1 --target consul":               `has no limit "chanBufLen"`,
		"--limits chanBufLen=1 --target etcd@v3.4.37,v3.5.35": "v3.4.37 has no limits",
		"--limits chanBufLen=1 --program etcd":                "remove it or --program",
		"--target etcd@v3.7.5+race --program etcd":            "remove it or --program",
		"--target etcd@v3.6.16+race,v3.7.5":                   "cannot be mixed",
		"--target etcd@v3.7.5+bugs+race":                      "must directly follow",
	} {
		_, _, err := plan(t, strings.Fields(args)...)
		require.ErrorContains(t, err, want, args)
	}
}

func TestRaceEditionGetsALighterRun(t *testing.T) {
	for seed := range 10 {
		_, p, err := plan(t, "--target", "consul@v1.22.7+race", "--seed", fmt.Sprint(seed))
		require.NoError(t, err)
		require.Equal(t, 1, p.Test.Speed)
		require.LessOrEqual(t, p.Test.Nodes, 3)
		require.Equal(t, 2*time.Second, p.Test.OpTimeout)
		require.True(t, p.Config.Target.Source(p.Config.Version).Race)
	}

	_, p, err := plan(t, "--target", "etcd@v3.7.5+race", "--nodes", "5", "--op-timeout", "300ms")
	require.NoError(t, err)
	require.Equal(t, 5, p.Test.Nodes)
	require.Equal(t, 300*time.Millisecond, p.Test.OpTimeout)
}

func TestClientProcessesGetNoEdition(t *testing.T) {
	for given, want := range map[string]string{
		"etcd": "etcd", "etcd@v3.7.5+race": "etcd@v3.7.5", "consul@v1.21.0+race+bugs": "consul@v1.21.0",
		"etcd@v3.6.16,v3.7.5": "etcd@v3.6.16,v3.7.5",
	} {
		s := &Spec{Target: given}
		_, versions, _ := strings.Cut(given, "@")
		require.Equal(t, want, s.hosted(Target{Versions: strings.Split(versions, ",")}))
	}
}

type openedFleet struct {
	node.Fleet
	can []capability.Name
}

func (f openedFleet) Can() []capability.Name { return f.can }

// A fleet may turn out to run a server that ignores limits, such as an official image.
func TestLimitsOnAnOpenedFleet(t *testing.T) {
	for _, c := range []struct {
		args         string
		built, fails bool
	}{
		{built: true}, {}, {args: "--limits chanBufLen=1", built: true}, {args: "--limits chanBufLen=1", fails: true},
	} {
		s, p, err := plan(t, strings.Fields("--seed 1 --nemesis kill "+c.args)...)
		require.NoError(t, err)
		require.Contains(t, p.Config.Faults, ownBuild)
		require.Equal(t, c.args != "", slices.Contains(p.Config.Required, ownBuild))
		p.Test.Fleet = openedFleet{}
		if c.built {
			p.Test.Fleet = openedFleet{can: []capability.Name{ownBuild}}
		}
		err = s.FitSpeed(p)
		if c.fails {
			require.ErrorContains(t, err, "--limits needs a server that sunder builds")
			continue
		}
		require.NoError(t, err)
		about := p.Test.About
		require.Equal(t, c.built, limitsOf(p) != "")
		require.Equal(t, limitsOf(p), about.Options["limits"])
		require.Equal(t, !c.built, strings.Contains(about.Command, "--limits ''"))
		require.Equal(t, !c.built, len(about.Unchecked) > 0)
		require.Equal(t, c.built && c.args == "", slices.Contains(about.Randomized, "limits"))
	}
}

// Only nodes with failpoints share their counters, from which a search has its coverage.
func TestARunOfASearchCountsBlocksWithAnyNemesis(t *testing.T) {
	var text strings.Builder
	require.NoError(t, ledger.New("etcd").Encode(&text))
	file := filepath.Join(t.TempDir(), ledger.File)
	require.NoError(t, os.WriteFile(file, []byte(text.String()), 0o644))
	for _, nemesis := range []string{"none", "pause"} {
		s, p, err := plan(t, "--profile", ProfileFixed, "--nemesis", nemesis)
		require.NoError(t, err)
		require.NotContains(t, p.Config.Faults, ownBuild)

		s.Ledger = file
		p, err = s.Plan()
		require.NoError(t, err)
		require.NoError(t, targetset.Close(p.Test.Target))
		require.Contains(t, p.Config.Faults, ownBuild)
		require.NotContains(t, p.Config.Required, ownBuild)
	}
}
