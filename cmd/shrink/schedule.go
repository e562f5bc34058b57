package shrink

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/nemesis"
)

const (
	// lead is the load before the first fault of a shortened schedule.
	lead = 2 * time.Second
	// tail is the load after its last fault. Faults end up to 2 s before the load does.
	tail = 3 * time.Second
)

// Replay returns the flags of a run that repeats the faults of a schedule until a time, and then ends. If until is 0,
// it repeats all of them. The flags are nil if there is no such fault. The shortened schedule is written to Out.
func (s Shrinker) Replay(flags map[string]string, all fault.Schedule, until time.Duration) (map[string]string, error) {
	all.Faults = slices.DeleteFunc(slices.Clone(all.Faults), func(f fault.Scheduled) bool {
		return until > 0 && time.Duration(f.At) > until
	})
	if len(all.Faults) == 0 {
		return nil, nil
	}
	end := until
	for _, f := range all.Faults {
		end = max(end, time.Duration(f.At+f.For))
	}
	text, err := json.Marshal(all)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	replay := maps.Clone(flags)
	replay["schedule"] = filepath.Join(s.Out, fmt.Sprintf("schedule-%x.json", sum[:4]))
	replay["time-limit"] = (end + tail).Round(time.Second).String()
	for _, name := range []string{"nemesis", "ledger", "hold", "rest"} {
		delete(replay, name)
	}
	return replay, all.Write(replay["schedule"])
}

// smallerReplays returns runs with fewer faults, if flags replay a recorded schedule: its later half, moved to the
// start, its earlier half, and then the whole without one family, the most frequent first.
func (s Shrinker) smallerReplays(flags map[string]string) (runs []map[string]string, err error) {
	if flags["schedule"] == "" {
		return nil, nil
	}
	whole, err := nemesis.Default().ReadSchedule(flags["schedule"])
	if err != nil || len(whole.Faults) < 2 ||
		slices.ContainsFunc(whole.Faults, func(f fault.Scheduled) bool { return f.Fault == nil || f.When != nil }) {
		return nil, nil //nolint:nilerr // the run reports a wrong schedule; one with selectors or triggers stays as it is
	}
	half := len(whole.Faults) / 2
	parts := [][]fault.Scheduled{fromStart(whole.Faults[half:]), whole.Faults[:half]}
	counts := map[string]int{}
	for _, f := range whole.Faults {
		counts[f.Fault.Family]++
	}
	families := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(families, func(a, b string) int { return counts[b] - counts[a] })
	for _, family := range families {
		parts = append(parts, slices.DeleteFunc(slices.Clone(whole.Faults), func(f fault.Scheduled) bool {
			return f.Fault.Family == family
		}))
	}
	for _, faults := range parts {
		run, err := s.Replay(flags, fault.Schedule{Version: whole.Version, Nodes: whole.Nodes, Faults: faults}, 0)
		if err != nil {
			return nil, fmt.Errorf("write a smaller schedule: %w", err)
		}
		if run != nil {
			runs = append(runs, run)
		}
	}
	return runs, nil
}

// fromStart moves faults to the start of the load, and keeps their distances.
func fromStart(faults []fault.Scheduled) []fault.Scheduled {
	first := faults[0].At
	for _, f := range faults {
		first = min(first, f.At)
	}
	moved := slices.Clone(faults)
	for i := range moved {
		moved[i].At -= max(0, first-fault.Duration(lead))
	}
	return moved
}
