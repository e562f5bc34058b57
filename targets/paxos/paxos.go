// Package paxos is Paxos as a target. Its members run `sunder paxosd`, a command of sunder itself. It is a log under
// a leader (Multi-Paxos), in which the classic mistakes can be planted, or one instance for each key, without a
// leader (single-decree).
package paxos

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/targets/member"
	"github.com/sunder-dev/sunder/targets/paxos/core"
)

// Command is the name of the command that runs a member.
const Command = "paxosd"

// about says what each mistake is, and which checkers see it.
var about = map[core.Bug][2]string{
	core.ForgetPromise: {"a promise is lost when a member restarts", "state or linear"},
	core.OwnValue:      {"a new leader proposes its own value instead of the accepted one", "state or linear"},
	core.ReuseBallot:   {"two members use the same ballot", "leader or state or linear"},
	core.MixedQuorum:   {"promises for different ballots are counted together", "state or linear"},
	core.FewLearn:      {"a value counts as chosen with one acceptance less than a majority", "state or linear"},
}

// hunt is a run that is made to find mistakes of consensus: leaders change all the time.
const hunt = "--nodes 3 --nemesis partition:halves@leader=400ms/200ms+kill@one=100ms/300ms --rate 500 --time-limit 30s"

// hunts are made for mistakes that it seldom finds.
var hunts = map[core.Bug]string{
	// A former leader must reach a member that has begun again before the new one does.
	core.ForgetPromise: "--nodes 3 --nemesis partition:isolate@leader=700ms/10ms+kill@one=50ms/660ms --rate 500 " +
		"--min-rate 1 --time-limit 2m",
	// Promises of two partitions must add up to a majority, which takes five members.
	core.MixedQuorum: "--nodes 5 --nemesis partition:halves=1s/100ms --rate 500 --time-limit 30s",
}

// Bugs are those that can be planted.
func Bugs() (all []harness.Bug) {
	for _, b := range core.Bugs() {
		all = append(all, harness.Bug{
			Name: "paxos-" + string(b), Layer: "core", Source: "Lamport, Paxos Made Simple, 2001",
			About: about[b][0], Property: about[b][1], Hunt: cmp.Or(hunts[b], hunt),
		})
	}
	return all
}

// Entry is Paxos in a catalogue.
func Entry() harness.TargetEntry {
	return harness.TargetEntry{
		About: "a built-in Multi-Paxos with classic bugs to plant, or single-decree Paxos without a leader",
		Self:  true,
		Role: member.Role(Command, "Paxos", func(flags *flag.FlagSet) func() (member.Begin, error) {
			decrees := declare(flags)
			bugs := flags.String("bug", "", "planted bugs, separated by commas; see 'sunder list bugs'")
			return func() (member.Begin, error) { return Begin(*decrees, *bugs) }
		}),
		Bugs:  Bugs(),
		Shell: func(clients []string) string { return "curl http://" + clients[0] + "/status" },
		New: func(flags *flag.FlagSet) func(harness.TargetConfig) (harness.Target, error) {
			decrees := declare(flags)
			return func(c harness.TargetConfig) (harness.Target, error) {
				if len(c.Flags) > 0 {
					return nil, fmt.Errorf("its members have no flags, and %v were given", c.Arguments("--"))
				}
				return New(*decrees, c.Bugs...)
			}
		},
	}
}

// What Paxos decides.
const (
	Multi  = "multi"  // a log, under a leader
	Single = "single" // each key by itself, without one
)

func declare(flags *flag.FlagSet) *string {
	return flags.String("decrees", Multi,
		"multi for a replicated log with a leader, or single for leaderless consensus on each key")
}

// New returns the target, with bugs planted.
func New(decrees string, bugs ...string) (*member.Target, error) {
	if _, err := Begin(decrees, strings.Join(bugs, ",")); err != nil {
		return nil, err
	}
	if decrees == Single {
		return &member.Target{Command: Command, Args: []string{"--decrees", decrees}, Leaderless: true}, nil
	}
	t := &member.Target{
		Command: Command,
		Times:   history.Timing{Heartbeat: core.AliveEvery * member.TickTime, Election: core.Silence * member.TickTime},
		Judges:  []string{"state", "leader"},
	}
	if len(bugs) > 0 {
		t.Args = []string{"--bug", strings.Join(bugs, ",")}
	}
	return t, nil
}

// parse reads the names of bugs, separated by commas.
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

// Begin returns what makes the core of a member, with bugs, separated by commas.
func Begin(decrees, bugs string) (member.Begin, error) {
	planted, err := parse(bugs)
	switch {
	case err != nil:
		return nil, err
	case decrees == Single && len(planted) > 0:
		return nil, fmt.Errorf("--bug %s is planted in the log, which --decrees %s does not have", bugs, Single)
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
