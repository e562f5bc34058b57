package spec

import (
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
)

// Overtime returns a generous estimate of how long a test may outlast its time limit, because a series of failovers,
// an upgrade and the last scenario of a search run to their end. It is zero for other tests.
func Overtime(t *harness.Test) (most time.Duration) {
	const step, turns = 5 * time.Minute, 10 // the harness gives up on a step sooner
	for _, l := range t.Lanes {
		most += time.Duration(len(l.Series)) * step
		if l.Name == searchStream && l.Direct != nil {
			most += t.TimeLimit / 2
		}
		if slices.Contains(l.Needs(), capability.RollVersions) {
			most += time.Duration(t.Nodes) * (step + turns*(l.Hold+l.Rest))
		}
	}
	return most
}

// Duration says for how long a test runs.
func Duration(t *harness.Test) string {
	if Overtime(t) > 0 {
		return "at least " + t.TimeLimit.String()
	}
	return t.TimeLimit.String()
}

// These are the names of the fault streams of --nemesis failover and --nemesis search.
const failoverStream, searchStream = "failover", "search"

// fitReplay gives a replay what its nemesis gave the original run: the servers' stock timeouts for failovers, and the
// time beyond the limit that [Overtime] describes.
func fitReplay(t *harness.Test) {
	const coolDown = 2 * time.Second
	var outlasts, searched bool
	var lastStart, end time.Duration
	for _, f := range t.Schedule.Faults {
		if f.Stream == failoverStream {
			useStockTimeouts(t)
		}
		outlasts = outlasts || f.Stream == failoverStream || f.Fault != nil && f.Fault.Family == "upgrade"
		searched = searched || f.Stream == searchStream
		lastStart = max(lastStart, time.Duration(f.At))
		end = max(end, time.Duration(f.At+f.For))
	}
	if searched && end > t.TimeLimit-coolDown && lastStart < t.TimeLimit*3/2 { // otherwise the limit is not the run's
		outlasts = true
	}
	if outlasts && t.TimeLimit > 0 {
		t.TimeLimit = max(t.TimeLimit, (end + coolDown + time.Second).Truncate(time.Second))
	}
}
