package shrink

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis"
)

func TestSchedulesShrink(t *testing.T) {
	all := fault.Schedule{Version: fault.ScheduleVersion}
	for i, family := range []string{"kill", "pause", "pause", "kill", "pause"} {
		all.Faults = append(all.Faults, fault.Scheduled{
			At: fault.Duration(time.Duration(5+5*i) * time.Second), For: fault.Duration(time.Second),
			Fault: &fault.Fault{Family: family, Deeds: []fault.Action{{Kind: family, Nodes: []string{"n1"}}}},
		})
	}
	describe := func(flags map[string]string) string {
		s, err := nemesis.Default().ReadSchedule(flags["schedule"])
		require.NoError(t, err)
		words := []string{flags["time-limit"] + ":"}
		for _, f := range s.Faults {
			words = append(words, fmt.Sprint(f.Name(), "@", time.Duration(f.At)))
		}
		return strings.Join(words, " ")
	}
	s := Shrinker{Out: t.TempDir()}
	original := map[string]string{"nemesis": "search", "ledger": "l.json", "time-limit": "30s", "nodes": "3"}
	none, err := s.Replay(original, all, time.Second)
	require.NoError(t, err)
	require.Nil(t, none, "the violation came before all faults")
	replay, err := s.Replay(original, all, 22*time.Second)
	require.NoError(t, err)
	require.Equal(t, "25s: kill@5s pause@10s pause@15s kill@20s", describe(replay))
	require.Equal(t, map[string]string{"schedule": replay["schedule"], "time-limit": "25s", "nodes": "3"}, replay)

	smaller, err := s.smallerReplays(replay)
	require.NoError(t, err)
	var got []string
	for _, flags := range smaller {
		got = append(got, describe(flags))
	}
	require.Equal(t, []string{
		"11s: pause@2s kill@7s", "14s: kill@5s pause@10s", "19s: pause@10s pause@15s", "24s: kill@5s kill@20s",
	}, got)
}
