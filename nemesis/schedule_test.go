package nemesis

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
)

func TestSentences(t *testing.T) {
	for text, want := range map[string]string{
		"at 5s isolate leader for 3s":              "partition:isolate",
		"at 0s partition for 3s":                   "partition",
		"at 1m kill n1,n3 for 500ms":               "kill",
		"when leader-elected halves leader for 1s": "partition:halves",
		"when behind:500/1s loss:most one for 1s":  "loss:most",
	} {
		s, err := Default().ParseSchedule([]byte("faults: [" + `"` + text + `"]`))
		require.NoError(t, err, text)
		v := fault.View{Nodes: node.Names(5), Up: node.Names(5), Leaders: []string{"n2"}}
		f := s.Faults[0].Pick.Nemesis.Next(aRand(), v)
		require.Contains(t, f.Name(), want, text)
	}
	s, err := Default().ParseSchedule([]byte("faults: ['at 1m kill n1,n3 for 500ms']"))
	require.NoError(t, err)
	require.Equal(t, fault.Duration(time.Minute), s.Faults[0].At)
	require.Equal(t, fault.Duration(500*time.Millisecond), s.Faults[0].For)
	v := fault.View{Nodes: node.Names(5), Up: node.Names(5)}
	require.Equal(t, []string{"n1", "n3"}, s.Faults[0].Pick.Nemesis.Next(aRand(), v).Deeds[0].Nodes)
}

func TestThePartsOfASentence(t *testing.T) {
	const second = fault.Duration(time.Second)
	elected := &fault.Trigger{Event: fault.LeaderElected, After: 30 * time.Millisecond}
	for text, want := range map[string]fault.Scheduled{
		"after 2s kill for 1s":                                         {At: 2 * second, Relative: true},
		"at 2s when leader-elected/30ms kill leader for 1s":            {At: 2 * second, When: elected},
		"at 0s  kill n2   for 1s while n1 leads":                       {Leader: "n1"},
		"after 0s when leader-elected/30ms kill for 1s while n3 leads": {Relative: true, When: elected, Leader: "n3"},
	} {
		s, err := Default().ParseSchedule([]byte("faults: ['" + text + "']"))
		require.NoError(t, err, text)
		want.Stream = "schedule"
		want.For = second
		want.Pick = s.Faults[0].Pick
		require.Equal(t, want, s.Faults[0], text)
		require.False(t, s.Required)
	}
}

func TestTheScheduleOfAReproducer(t *testing.T) {
	s, err := Default().ParseSchedule([]byte("finding: log/a\nschedule: {every: 3s, faults: [at 1s kill for 1s]}"))
	require.NoError(t, err)
	require.True(t, s.Required)
	require.Equal(t, fault.Duration(3*time.Second), s.Every)
	require.Len(t, s.Faults, 1)
}

func TestBadSchedules(t *testing.T) {
	for text, want := range map[string]string{
		"faults: [at 5s]":                                      `a fault is written like "at 5s isolate leader for 3s"`,
		"faults: [about 5s kill for 3s]":                       `must begin with "at", "after" or "when", got "about"`,
		"faults: [at 1s kill for 1s while n1]":                 "a fault is written like",
		"faults: [after 1s at 1s kill for 1s]":                 "a fault is written like",
		"faults: [after noon kill for 3s]":                     "invalid duration",
		"finding: log/a":                                       "this reproducer has no schedule",
		"finding: a\nschedule:\n  faults: [at 5s]":             "line 3: fault 1",
		"faults: [at noon kill for 3s]":                        "invalid duration",
		"faults: [at 1s kill for long]":                        "invalid duration",
		"faults: [when noon kill for 3s]":                      "unknown event",
		"faults: [at 1s kill for 1s, at 1s drown one for 1s]":  `fault 2: "at 1s drown one for 1s": unknown nemesis "drown"`,
		"faults: [at 1s kill nobody for 1s]":                   `kill has no target selector "nobody"`,
		"faults: [{at: 1s, for: 1s, fault: {deed: kill}}]":     `unknown field "deed"`,
		"faults:\n\t- at 1s kill for 1s":                       "[2:1]",
		"fault: [at 1s kill for 1s]":                           `unknown field "fault"`,
		"faults: [{at: soon, for: 1s}]":                        "invalid duration",
		"faults: [{at: 1s, for: 1s, when: noon, fault: null}]": "unknown event",
		"nodes: [n1, n2]\nfaults: [at 1s partition: for 1s]":   "",
		"faults: [at 1s partition:square for 1s]":              `partition has no variant "square"`,
	} {
		_, err := Default().ParseSchedule([]byte(text))
		if want == "" {
			require.Error(t, err, text)
		} else {
			require.ErrorContains(t, err, want, text)
		}
	}
	_, err := Default().ReadSchedule(filepath.Join(t.TempDir(), "none.yaml"))
	require.ErrorIs(t, err, os.ErrNotExist)
	_, err = Default().ReadSchedule(t.TempDir())
	require.ErrorIs(t, err, os.ErrNotExist, "a directory without a run")
}

func TestVariantImpliesItsFamily(t *testing.T) {
	for variant, want := range map[string]string{"torn": "power:torn", "crash": "failpoint:crash", "halves": "partition:halves"} {
		stream, err := Default().Pick(variant, "")
		require.NoError(t, err)
		require.Equal(t, want, stream.Name)
	}
}

func TestSchedulesAsUsersSaveThem(t *testing.T) {
	s, err := Default().ParseSchedule([]byte("\ufefffaults:\r\n  - at 1s kill n1 for 1s\r\n"))
	require.NoError(t, err)
	require.Len(t, s.Faults, 1)
	_, err = Default().ParseSchedule([]byte("faults:\n  - at 1s kill n1 for 1s\n  - at: 3s\n    for: 2.5\n"))
	require.EqualError(t, err, "line 3: fault 2: the time 2.5 has no unit: write 2.5s")
}

// The JSON schedule of a long run may exceed the size limit for YAML files.
func TestALongSchedule(t *testing.T) {
	const fault, faults = `{"at":"1s","for":"1s","fault":{"family":"kill","deeds":[{"deed":"kill","nodes":["n1"]}]}}`, 20_000
	s, err := Default().ParseSchedule([]byte(`{"faults":[` + strings.Repeat(fault+",", faults-1) + fault + "]}"))
	require.NoError(t, err)
	require.Len(t, s.Faults, faults)
}
