package console

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/prose"
)

// adapted reports how a run was fitted to its target.
func (s Summary) adapted() (rows []Row) {
	if c := s.History.Notes().Capacity; c != nil {
		rows = append(rows, Row{"load",
			fmt.Sprintf("at most %.0f calls a second at first; the cluster answered %.0f without faults",
				c.Limit, c.Throughput)})
	}

	var long []time.Duration
	for _, f := range s.History.Notes().Faults {
		if f.Long() {
			long = append(long, f.Healing-f.InForce)
		}
	}
	if t, _ := s.History.Test(); t.LongFaults && long != nil {
		rows = append(rows, Row{"timeouts", fmt.Sprintf("%s lasted more than %s, the longest %s",
			prose.Count(len(long), "fault"), history.LongFault, slices.Max(long).Round(time.Second))})
	}
	return rows
}
