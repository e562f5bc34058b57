package etcd

import (
	"encoding/csv"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/tuning"
)

// A search chooses only flags and limits that the version has.
func TestSearchSettings(t *testing.T) {
	require.Empty(t, searchSettings(rand.New(rand.NewPCG(1, 0)), "v3.4.37"))
	for _, text := range []string{"v3.5.0", "v3.5.35", "v3.6.16", "v3.7.5"} {
		v, err := parse(text)
		require.NoError(t, err)
		for seed := range uint64(200) {
			settings := searchSettings(rand.New(rand.NewPCG(seed, 0)), text)
			limits := strings.FieldsFunc(settings["limits"], func(r rune) bool { return r == ',' })
			require.NoError(t, buildRecipe(text).CheckLimits(limits))
			require.NotRegexp(t, "maxWatchersPerSync.*watchBatchMaxRevs", settings["limits"])
			flags, _ := csv.NewReader(strings.NewReader(settings["target-flag"])).Read() // none is io.EOF
			for _, flag := range flags {
				name, _, _ := strings.Cut(flag, "=")
				require.True(t, v.reads(keyOf(name)) || "--"+name == catchUpFlag(v), "%s %s", text, flag)
			}
		}
	}
}

func TestLogKeptFollowsTheFlags(t *testing.T) {
	for version, flag := range map[string]string{
		"v3.5.35": "--experimental-snapshot-catchup-entries=5", "v3.7.5": "--snapshot-catchup-entries=5",
	} {
		target, err := New(version, false, []string{"--snapshot-count=25", flag})
		require.NoError(t, err)
		require.EqualValues(t, 30, target.LogKept(), version)
	}
	old, err := New("v3.5.4", false, []string{"--snapshot-count=25"})
	require.NoError(t, err)
	require.EqualValues(t, 5025, old.LogKept())
	old.limits = &tuning.Limits{catchUpLimit + "=5"}
	require.EqualValues(t, 30, old.LogKept())
}

func TestSlowReader(t *testing.T) {
	const ms = time.Millisecond
	var r slowReader
	for _, c := range []struct{ now, pause time.Duration }{
		{0, 250 * ms}, {250 * ms, 0}, {749 * ms, 0}, {750 * ms, 500 * ms}, {1250 * ms, 0},
		{10_000 * ms, 1000 * ms}, {20_000 * ms, 2000 * ms}, {30_000 * ms, 4000 * ms}, {40_000 * ms, 4000 * ms},
	} {
		require.Equal(t, c.pause, r.pause(c.now), c.now)
	}
}
