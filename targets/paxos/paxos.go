// Package paxos is the target for sunder's built-in Paxos. Its constructor [New] is meant for users. Members run the
// subcommand `sunder paxosd`.
//
// It has two modes: Multi-Paxos, a replicated log with a leader in which classic bugs can be planted, and single-decree
// Paxos, with one leaderless instance per key.
package paxos

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/member"
	"github.com/sunder-dev/sunder/targets/paxos/internal/core"
)

// command is the name of the command that runs a member.
const command = "paxosd"

// about has each bug's description and the checkers that detect it.
var about = map[core.Bug][2]string{
	core.ForgetPromise: {"a promise is lost when a member restarts", "state or linear"},
	core.OwnValue:      {"a new leader proposes its own value instead of the accepted one", "state or linear"},
	core.ReuseBallot:   {"two members use the same ballot", "leader or state or linear"},
	core.MixedQuorum:   {"promises for different ballots are counted together", "state or linear"},
	core.FewLearn:      {"a value counts as chosen with one acceptance less than a majority", "state or linear"},
}

// reproduce has the flags of a run that exposes consensus bugs through constant leader changes.
const reproduce = "--nodes 3 --nemesis partition:halves@leader=400ms/200ms+kill@one=100ms/300ms --rate 500 " +
	"--time-limit 30s"

// reproduceRare has specific flags for the bugs that reproduce seldom finds.
var reproduceRare = map[core.Bug]string{
	// A deposed leader must reach a restarted member before the new leader does.
	core.ForgetPromise: "--nodes 3 --nemesis partition:isolate@leader=700ms/10ms+kill@one=50ms/660ms --rate 500 " +
		"--min-rate 1 --time-limit 2m",
	// Promises from two partitions must add up to a majority, which needs five members.
	core.MixedQuorum: "--nodes 5 --nemesis partition:halves=1s/100ms --rate 500 --time-limit 30s",
}

// plantedBugs returns the bugs that can be planted.
func plantedBugs() (all []target.Bug) {
	for _, b := range core.Bugs() {
		all = append(all, target.Bug{
			Name: "paxos-" + string(b), Layer: "core", Source: "Lamport, Paxos Made Simple, 2001",
			About: about[b][0], Property: about[b][1], ReproduceWith: cmp.Or(reproduceRare[b], reproduce),
		})
	}
	return all
}

// Entry returns the catalogue entry of the built-in Paxos.
func Entry() target.Entry {
	return target.Entry{
		About: "a built-in Multi-Paxos with classic bugs to plant, or single-decree Paxos without a leader",
		Self:  true,
		Role: member.Role(command, "Paxos", func(flags *flag.FlagSet) func() (member.Begin, error) {
			decrees := declare(flags)
			bugs := flags.String("bug", "", "planted bugs, separated by commas; see 'sunder list bugs'")
			return func() (member.Begin, error) { return beginNode(*decrees, *bugs) }
		}),
		Bugs:  plantedBugs(),
		Shell: func(clients []string) string { return "curl http://" + clients[0] + "/status" },
		New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
			decrees := declare(flags)
			return func(c target.Config) (target.Target, error) {
				if len(c.Flags) > 0 {
					return nil, fmt.Errorf("its members take no flags, but got %v", c.Arguments("--"))
				}
				return New(*decrees, c.Bugs...)
			}
		},
	}
}

// The modes, which are the values of --decrees.
const (
	Multi  = "multi"  // a replicated log with a leader
	Single = "single" // leaderless consensus on each key
)

func declare(flags *flag.FlagSet) *string {
	return flags.String("decrees", Multi,
		"multi for a replicated log with a leader, or single for leaderless consensus on each key")
}

// New returns the target for a mode, [Multi] or [Single], with the named bugs planted.
func New(decrees string, bugs ...string) (*member.Target, error) {
	if _, err := beginNode(decrees, strings.Join(bugs, ",")); err != nil {
		return nil, err
	}
	if decrees == Single {
		return &member.Target{Command: command, Args: []string{"--decrees", decrees}, Leaderless: true, Majority: true}, nil
	}
	t := &member.Target{
		Command:  command,
		Majority: true,
		Times:    history.Timing{Heartbeat: core.AliveEvery * member.TickTime, Election: core.Silence * member.TickTime},
		Judges:   []string{"state", "leader"},
	}
	if len(bugs) > 0 {
		t.Args = []string{"--bug", strings.Join(bugs, ",")}
	}
	return t, nil
}

// parse parses a comma-separated list of bugs.
func parse(list string) (bugs []core.Bug, err error) {
	if list == "" {
		return nil, nil
	}
	for name := range strings.SplitSeq(list, ",") {
		b := core.Bug(strings.TrimPrefix(name, "paxos-"))
		if !slices.Contains(core.Bugs(), b) {
			return nil, fmt.Errorf("unknown bug %q; see 'sunder list bugs'", name)
		}
		bugs = append(bugs, b)
	}
	return bugs, nil
}

// beginNode returns the constructor of a member's core, for a mode and a comma-separated list of bugs.
func beginNode(decrees, bugs string) (member.Begin, error) {
	planted, err := parse(bugs)
	switch {
	case err != nil:
		return nil, err
	case decrees == Single && len(planted) > 0:
		return nil, fmt.Errorf("--bug %s needs a replicated log, which --decrees %s does not have", bugs, Single)
	case decrees == Single:
		return func(id string, members []string, seed uint64, remembered json.RawMessage) (member.Core, error) {
			return core.NewSynod(id, members, seed, remembered)
		}, nil
	case decrees != Multi:
		return nil, fmt.Errorf("--decrees: %q is neither %s nor %s", decrees, Multi, Single)
	}
	return func(id string, members []string, seed uint64, remembered json.RawMessage) (member.Core, error) {
		return core.New(id, members, seed, planted, remembered)
	}, nil
}
