package console

import (
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/harness/target"
)

// adapted reports how a run was fitted to its target.
func (s Summary) adapted() (rows []Row) {
	if c := s.History.Notes().Capacity; c != nil {
		rows = append(rows, Row{"load",
			fmt.Sprintf("at most %.0f calls a second at first; the cluster answered %.0f without faults",
				c.Limit, c.Throughput)})
	}
	if long, longest, needed := s.longFaults(); needed && long > 0 {
		rows = append(rows, Row{"timeouts", fmt.Sprintf("%s lasted more than %s, the longest %s",
			prose.Count(long, "fault"), target.LongFault, longest.Round(time.Second))})
	}
	return rows
}

// longFaults counts the faults that may have outlasted the target's timeouts, and reports whether the run needed some.
func (s Summary) longFaults() (long int, longest time.Duration, needed bool) {
	notes := s.History.Notes()
	if notes.Test == nil || !notes.Test.LongFaults {
		return 0, 0, false
	}
	for _, f := range notes.Faults {
		if held := f.Healing - f.InForce; f.Confirmed && f.Healing != history.Never && held > target.LongFault {
			long++
			longest = max(longest, held)
		}
	}
	failedFast := notes.Test.FailFast && len(notes.Findings) > 0
	return long, longest, !failedFast
}
