package nemesis

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/node"
)

// The fault streams of a spec can choose a fault, and their triggers survive a round trip.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		"none", "mix", "watch+swarm", "kill@leader,partition:halves=2s/1s", "pause@n1:n3=1s/0s/behind:50/1ms", "kill=1s/1s/fault:pause",
	} {
		f.Add(seed)
	}
	all := Default()
	for _, name := range all.Names() {
		for _, variant := range all[name].Variants {
			f.Add(name + ":" + variant + ":1")
		}
	}
	f.Fuzz(func(t *testing.T, spec string) {
		streams, err := all.Parse(spec, time.Second, time.Second)
		if err != nil {
			return
		}
		for _, stream := range streams {
			if stream.Direct == nil {
				fault.CanAct(stream.Nemesis, fault.Layout{Nodes: node.Names(3)})
			}
			if stream.When != nil {
				again, err := fault.ParseTrigger(stream.When.String())
				require.NoError(t, err)
				require.Equal(t, *stream.When, again)
			}
		}
	})
}

// A schedule can be checked, and one of explicit faults is still valid after it is written and read again.
func FuzzParseSchedule(f *testing.F) {
	f.Add([]byte("faults:\n  - at 5s isolate leader for 3s\n  - when write-acknowledged/300ms pause n1,n3 for 2s\n"))
	f.Add([]byte("faults:\n  - {at: 3, for: 1s}\n"))
	f.Add([]byte(`{"version":1,"nodes":["n1","n2","n3"],"faults":[{"at":"1s","for":"2s","when":"leader-elected","fault":{"family":"partition",` +
		`"deeds":[{"deed":"cut","links":[{"from":"n1","to":"n2"}]},{"deed":"kill","nodes":["n1"]}]}}]}`))
	all, layout, path := Default(), fault.Layout{Nodes: node.Names(3)}, filepath.Join(f.TempDir(), "schedule.json")
	f.Fuzz(func(t *testing.T, text []byte) {
		s, err := all.ParseSchedule(text)
		if err != nil || s.Check(all.Deeds(), layout, time.Minute) != nil ||
			slices.ContainsFunc(s.Faults, func(f fault.Scheduled) bool { return f.Fault == nil }) {
			return
		}
		require.NoError(t, s.Write(path))
		written, err := os.ReadFile(path)
		require.NoError(t, err)
		again, err := all.ParseSchedule(written)
		require.NoError(t, err)
		require.NoError(t, again.Check(all.Deeds(), layout, time.Minute))
		require.Len(t, again.Faults, len(s.Faults))
	})
}
