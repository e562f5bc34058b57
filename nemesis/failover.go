package nemesis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/fault"
)

const (
	failoverSpec = "failover"
	// failoverRounds is the least number of samples that has a median besides its extremes.
	failoverRounds    = 3
	maxFailoverRounds = 1000
)

// leaderFaults are the common ways to lose a leader.
var leaderFaults = []string{"kill@leader", "pause@leader", "partition:isolate@leader", "restart@leader"}

// failoverStream parses "failover" or "failover:ROUNDS". Each round has those of [leaderFaults] that the catalogue has.
func (all Families) failoverStream(text string) (fault.Stream, error) {
	rounds := failoverRounds
	if text != failoverSpec {
		var err error
		rounds, err = strconv.Atoi(strings.TrimPrefix(text, failoverSpec+":"))
		if err != nil || rounds < 1 || rounds > maxFailoverRounds {
			return fault.Stream{}, fmt.Errorf("failover chooses its own faults and timing, and takes only a number of rounds "+
				"from 1 to %d, as in failover:10", maxFailoverRounds)
		}
	}
	possible := slices.Clone(leaderFaults)
	if all["partition"].Variants == nil { // the user's own command, for an attached cluster
		possible = append(possible, "partition@leader")
	}
	possible = slices.DeleteFunc(possible, func(item string) bool {
		_, _, err := all.parseOne(item)
		return err != nil
	})
	if len(possible) == 0 {
		return fault.Stream{}, fmt.Errorf("failover needs one of the faults %s", strings.Join(leaderFaults, ", "))
	}
	stream, err := all.parseStream(strings.Join(possible, ","))
	if err != nil {
		return stream, err
	}
	stream.Name, stream.Series = failoverSpec, slices.Repeat(stream.Nemesis.(mix), rounds)
	return stream, nil
}
