package searchbench

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/cli"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/score"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

func TestEveryBugHasSymptoms(t *testing.T) {
	hardBugs := slices.Concat(bugsOf("etcd", hard), bugsOf("consul", hard))
	require.Len(t, hardBugs, 55)
	all := slices.Concat(hardBugs, bugsOf("etcd", ordinary), bugsOf("consul", ordinary), []string{harmless})
	require.ElementsMatch(t, all, slices.Collect(maps.Keys(symptoms)))
	for _, bug := range all {
		require.True(t, canHide(bug, bug), "the usual symptom of %s is no example of a signature", bug)
		require.False(t, canCause(bug, "log/panic/nil-dereference/kv-store-get/server-serve/main-run"), bug)
	}
}

// The score has its own list of crashes, because it needs no other symptoms.
func TestTheScoreCreditsTheStoredFinds(t *testing.T) {
	for _, server := range []string{"etcd", "consul"} {
		runs, err := series{filepath.Join("testdata", "*"), server, "*"}.read()
		require.NoError(t, err)
		require.NotEmpty(t, runs)
		for _, bug := range cli.Default().Targets[server].Bugs {
			for _, r := range runs {
				credited := slices.ContainsFunc(r.Violations, func(v violation) bool {
					return slices.Contains(r.suspects(v), bug.Name) && !score.IsOtherCrash(bug.Name, v.Signature)
				})
				require.True(t, credited || !r.found(bug.Name), "%s with seed %d", bug.Name, r.Seed)
			}
		}
	}
}

func TestChosenFaultsNameABugAndItsSymptom(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join("testdata", "chosen", "*.yaml"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		r, err := reproducer.Read(path)
		require.NoError(t, err)
		bug := r.Flags["bug"]
		require.Equal(t, bug+".yaml", filepath.Base(path))
		require.True(t, canCause(bug, r.Finding), path)
	}
}

func TestTheServersGetTheSwitches(t *testing.T) {
	for server, bugs := range map[string][]string{
		"etcd":   {"etcd-read-one-ack", "etcd-read-local"},
		"consul": {"consul-missing-log-wrapped"},
	} {
		entry := catalogue().Targets[server]
		newTarget := entry.New(flag.NewFlagSet("", flag.ContinueOnError))
		system, err := newTarget(target.Config{Version: entry.BugsVersion, Bugs: bugs})
		require.NoError(t, err)
		require.Contains(t, system.Spec(node.Placement{Node: "n1"}).Env, programs.SwitchEnv+"="+strings.Join(bugs, ","))

		_, err = newTarget(target.Config{Version: entry.BugsVersion, Bugs: []string{"misspelt"}})
		require.ErrorContains(t, err, "misspelt")
	}
}

func TestAFindNeedsItsOwnTriggerAndSymptom(t *testing.T) {
	const (
		stale, alsoStale, corrupt = "etcd-read-one-ack", "etcd-compare-local", "etcd-first-chunk-only"
		panics                    = "log/panic/index-out-of-range/strings-cut"
	)
	type triggers = map[string]float64
	staleRead := violation{Signature: "linear/stale-read", At: 20}
	diverged := violation{Signature: "state/diverged-state", At: 20}
	for name, tt := range map[string]struct {
		triggered        triggers
		violations       []violation
		found, ambiguous []string
	}{
		"both":                  {triggers{stale: 10}, []violation{staleRead}, []string{stale}, nil},
		"no trigger":            {nil, []violation{staleRead}, nil, nil},
		"no violation":          {triggers{stale: 10}, nil, nil, nil},
		"a later trigger":       {triggers{stale: 30}, []violation{staleRead}, nil, nil},
		"a log that lags":       {triggers{stale: 21}, []violation{staleRead}, []string{stale}, nil},
		"another's symptom":     {triggers{stale: 10}, []violation{diverged}, nil, nil},
		"any panic":             {triggers{stale: 1, corrupt: 1}, []violation{{Signature: panics, At: 20}}, nil, nil},
		"a bug of the release":  {triggers{stale: 10}, []violation{{staleRead.Signature, 20, true}}, nil, nil},
		"two suspects":          {triggers{stale: 1, alsoStale: 1}, []violation{staleRead}, nil, []string{stale, alsoStale}},
		"a symptom of only one": {triggers{stale: 1, corrupt: 1}, []violation{staleRead, diverged}, []string{corrupt}, []string{stale}},
	} {
		t.Run(name, func(t *testing.T) {
			r := run{Bugs: []string{stale, alsoStale, corrupt}, Triggered: tt.triggered, Violations: tt.violations}
			var found, ambiguous []string
			for bug, counts := range talliesOf(r) {
				found = append(found, slices.Repeat([]string{bug}, counts.found)...)
				ambiguous = append(ambiguous, slices.Repeat([]string{bug}, counts.ambiguous)...)
			}
			require.ElementsMatch(t, tt.found, found)
			require.ElementsMatch(t, tt.ambiguous, ambiguous)
		})
	}
}

func TestAnAmbiguousRunIsNoMiss(t *testing.T) {
	const stale, alsoStale = "etcd-read-one-ack", "etcd-compare-local"
	find := run{
		Elapsed: 60, Bugs: []string{stale, alsoStale}, Triggered: map[string]float64{stale: 1},
		Violations: []violation{{Signature: "linear/stale-read", At: 20}},
	}
	ambiguous, miss := find, find
	ambiguous.Triggered = map[string]float64{stale: 1, alsoStale: 1}
	miss.Violations = nil

	require.InDelta(t, 0.5, talliesOf(find, ambiguous)[stale].chance(30*time.Second), 1e-9)
	require.InDelta(t, 0.25, talliesOf(find, miss)[stale].chance(30*time.Second), 1e-9)
	require.Zero(t, talliesOf(ambiguous).expected(time.Hour))
}

func TestGroups(t *testing.T) {
	const stale, alsoStale, hangs, alsoHangs = "etcd-compare-local", "etcd-read-one-ack", "etcd-publish-gives-up", "etcd-read-loop-ends"
	always, seldom := tally{runs: 50, triggered: 50}, tally{runs: 50, triggered: 2}
	for name, tt := range map[string]struct {
		earlier tallies
		want    [][]string
	}{
		"different symptoms":         {tallies{stale: always, hangs: always}, [][]string{{stale, hangs}}},
		"one symptom":                {tallies{stale: always, alsoStale: always}, [][]string{{stale}, {alsoStale}}},
		"one symptom, rare triggers": {tallies{hangs: seldom, alsoHangs: seldom}, [][]string{{hangs, alsoHangs}}},
		"one trigger is not rare":    {tallies{hangs: seldom, alsoHangs: always}, [][]string{{hangs}, {alsoHangs}}},
		"unknown triggers":           {tallies{hangs: {}, alsoHangs: {}}, [][]string{{hangs, alsoHangs}}},
		"enough finds":               {tallies{stale: {found: enoughFinds}, hangs: always}, [][]string{{hangs}}},
	} {
		t.Run(name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(1, 1))
			groups := map[string][]string{}
			for range 50 {
				group := nextGroup(r, slices.Sorted(maps.Keys(tt.earlier)), tt.earlier)
				groups[fmt.Sprint(group)] = group
			}
			require.ElementsMatch(t, tt.want, slices.Collect(maps.Values(groups)))
		})
	}
}

// The simulated bugs have known rates, from one find in five hours to one in two minutes.
func TestTheIntervalCoversTheTruth(t *testing.T) {
	const measurements, runsInEach, elapsed = 40, 240, 45 * time.Second
	chances := map[string]float64{} // of a find in one run
	for i, bug := range bugsOf("etcd", hard) {
		chances[bug] = 0.0025 * math.Pow(150, float64(i)/40)
	}
	bugs := slices.Sorted(maps.Keys(chances))

	for _, length := range []time.Duration{10 * time.Minute, time.Hour} {
		truth := 0.0
		for _, p := range chances {
			truth += 1 - math.Pow(1-p, length.Seconds()/elapsed.Seconds())
		}
		r := rand.New(rand.NewPCG(1, uint64(length)))
		var covered int
		var sum, margins, squares float64
		for range measurements {
			total := tallies{}
			for range runsInEach {
				for _, bug := range bugs {
					if total[bug].found >= enoughFinds {
						continue
					}
					counts := tally{runs: 1, exposure: elapsed}
					if r.Float64() < chances[bug] {
						counts.found = 1
					}
					total[bug] = total[bug].plus(counts)
				}
			}
			found := total.expected(length)
			sum += found
			margin := total.margin(length)
			margins += margin
			squares += (found - truth) * (found - truth)
			if math.Abs(found-truth) <= margin {
				covered++
			}
		}
		require.InEpsilon(t, truth, sum/measurements, 0.04, length)
		require.GreaterOrEqual(t, covered, measurements*85/100, length)
		require.Less(t, margins/measurements, 3*math.Sqrt(squares/measurements), "the interval is too wide for %s", length)
	}
}

func TestPartsAddUp(t *testing.T) {
	s := series{t.TempDir(), "etcd", hard}
	other := series{s.dir, "etcd", ordinary}
	stored := run{Seed: 7, Elapsed: 40.5, Bugs: []string{"etcd-read-one-ack"}, Triggered: map[string]float64{"etcd-read-one-ack": 1}}
	for seed, into := range []series{s, s, other} {
		part, err := into.createPart(uint64(seed))
		require.NoError(t, err)
		require.NoError(t, json.NewEncoder(part).Encode(stored))
		require.NoError(t, part.Close())
	}
	runs, err := s.read()
	require.NoError(t, err)
	require.Equal(t, tallies{"etcd-read-one-ack": {runs: 2, triggered: 2, exposure: 81 * time.Second}}, talliesOf(runs...))

	_, err = s.createPart(1)
	require.ErrorIs(t, err, os.ErrExist)
}
