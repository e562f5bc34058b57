// Package bully is the target for a built-in store that elects its leader with the Bully algorithm, or with the
// invitation algorithm of the same paper. A partition gives it two leaders, by design. Its constructor [New] is meant
// for users. Members run the subcommand `sunder bullyd`.
package bully

import (
	"encoding/json"
	"flag"
	"fmt"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/bully/internal/core"
	"github.com/sunder-dev/sunder/targets/internal/member"
)

// command is the name of the command that runs a member.
const command = "bullyd"

// Entry returns the catalogue entry of the Bully store.
func Entry() target.Entry {
	return target.Entry{
		About: "a built-in store that uses Bully election; by design, a partition gives it two leaders",
		Self:  true,
		Role: member.Role(command, "the Bully algorithm", func(flags *flag.FlagSet) func() (member.Begin, error) {
			rules := declare(flags)
			return func() (member.Begin, error) { return beginNode(*rules) }
		}),
		Shell: func(clients []string) string { return "curl http://" + clients[0] + "/status" },
		New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
			rules := declare(flags)
			return func(c target.Config) (target.Target, error) {
				if len(c.Flags) > 0 {
					return nil, fmt.Errorf("its members take no flags, but got %v", c.Arguments("--"))
				}
				return New(*rules)
			}
		},
	}
}

// The election algorithms, which are the values of --rules.
const (
	RulesBully      = "bully"      // the highest-numbered live member leads
	RulesInvitation = "invitation" // members that reach each other form a group; groups that meet merge
)

func declare(flags *flag.FlagSet) *string {
	return flags.String("rules", RulesBully, "election algorithm: bully or invitation")
}

// New returns the target for an election algorithm. Its terms only number the elections and fence nothing, so it is
// checked for one leader at a time instead of one per term.
func New(rules string) (*member.Target, error) {
	if _, err := beginNode(rules); err != nil {
		return nil, err
	}
	return &member.Target{
		Command: command, Args: []string{"--rules", rules},
		Warning: "the algorithm has no quorum: under partitions each side elects its own leader, and acknowledged writes " +
			"can be lost",
		Times:  history.Timing{Heartbeat: core.AliveEvery * member.TickTime, Election: core.Silence * member.TickTime},
		Judges: []string{"leader:single"},
	}, nil
}

// beginNode returns the constructor of a member's core for an election algorithm.
func beginNode(rules string) (member.Begin, error) {
	switch rules {
	case RulesBully:
		return func(id string, members []string, _ uint64, remembered json.RawMessage) (member.Core, error) {
			return core.New(id, members, remembered)
		}, nil
	case RulesInvitation:
		return func(id string, members []string, _ uint64, remembered json.RawMessage) (member.Core, error) {
			return core.NewInviter(id, members, remembered)
		}, nil
	}
	return nil, fmt.Errorf("--rules: %q is neither %s nor %s", rules, RulesBully, RulesInvitation)
}
