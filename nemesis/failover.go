package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
)

const (
	failoverSpec = "failover"
	// failoverRounds is the least number of samples that has a median besides its extremes.
	failoverRounds    = 3
	maxFailoverRounds = 1000
)

const (
	leaderSplit    = "partition:halves@leader"
	leaderHungDisk = "slow-disk:stalled@leader"
)

// leaderFaults are the common ways to lose a leader. The hung disk comes last, because the failovers before it show how
// long to wait for a successor that may never come.
var leaderFaults = []string{
	"kill@leader", "pause@leader", "partition:isolate@leader", "restart@leader", leaderSplit, leaderHungDisk,
}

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

	round := stream.Nemesis.(mix)
	if i := slices.Index(possible, leaderSplit); i >= 0 {
		round[i] = withMajority(round[i])
	}
	stream.Name, stream.Series = failoverSpec, slices.Repeat(round, rounds)
	stream.Optional = fault.Optional{Faults: "hung disk", Need: capability.NodeDisk}
	return stream, nil
}

// withMajority returns a nemesis that chooses again if a split has equal sides, because neither could elect a leader.
func withMajority(split fault.Nemesis) fault.Nemesis {
	return nemesisFunc(func(r *rand.Rand, v fault.View) *fault.Fault {
		for {
			f := split.Next(r, v)
			if f == nil || len(f.Nodes) <= 1 || 2*len(f.Nodes) != len(v.Nodes) {
				return f
			}
		}
	})
}
