package spec

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/liveness"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/history"
)

// defaultApart is a typical latency between neighbouring regions.
const defaultApart = 10 * time.Millisecond

// Declare binds the settings to flags, with their defaults. The other arguments list names for the help.
func (s *Spec) Declare(flags *pflag.FlagSet, targets, fleets, workloads string) {
	s.flags = flags
	flags.StringVar(&s.Target, "target", "raft", "system under test: "+targets+
		", a YAML file, or example:patroni; etcd@v3.5.35 picks a version, and etcd@v3.5.35,v3.6.16 mixes two")
	flags.StringVar(&s.Fleet, "fleet", FleetAuto,
		"where nodes run: "+fleets+"; auto picks the most capable that needs no privilege")
	flags.StringVar(&s.Workload, "workload", "register",
		"what clients do: "+workloads+"; join several with commas")
	flags.StringVar(&s.Nemesis, "nemesis", sunder.DefaultNemesis, "faults to inject, as family[:variant][@selector]; "+
		"'a,b' alternates faults and 'a+b' overlaps them; 'random-faults' uses all safe faults; 'none' turns faults off")
	flags.Lookup("nemesis").Value = nemesisValue{flags.Lookup("nemesis").Value}
	flags.IntVar(&s.Nodes, "nodes", sunder.DefaultNodes, "number of nodes")
	flags.IntSliceVar(&s.Sites, "sites", nil, "nodes in each site, such as 3,2 for two sites (default one site)")
	flags.DurationVar(&s.SitesApart, "sites-apart", defaultApart, "one-way latency between sites")
	flags.IntVar(&s.Clients, "clients", 0, "number of concurrent clients; 0 means two per node and workload")
	flags.Float64Var(&s.Rate, "rate", 2000,
		"calls per second of all clients together; implies --load steady; 0 means no limit")
	flags.StringVar(&s.Profile, "profile", sunder.DefaultProfile,
		"source of the settings that you do not give: swarm randomizes them, search also the servers' features "+
			"and limits, fixed uses constants")
	flags.StringVar(&s.Load, "load", LoadSteady,
		"load pattern: steady keeps --rate; tides varies the rate and the number of active clients every few seconds")
	flags.BoolVar(&s.Roam, "roam", false,
		"let some clients follow the leader or move between nodes, instead of each staying with one node")
	flags.BoolVar(&s.Canaries, "canaries", false,
		"add a client at each node that keeps reading while the others are blocked, if the workload supports it")
	flags.Float64Var(&s.MinRate, "min-rate", liveness.DefaultMinRate,
		"the verdict is unknown below this many successful calls per second while a quorum is reachable; the default is "+
			"capped at a quarter of --rate, and at 20 with --load tides")
	flags.DurationVar(&s.TimeLimit, "time-limit", sunder.DefaultTimeLimit, "duration of the load")
	flags.IntVar(&s.Speed, "speed", 1,
		"run the clocks of etcd or Consul this many times as fast, for more elections; other durations stay real time")
	flags.BoolVar(&s.StockTimeouts, "stock-timeouts", false,
		"keep the election timeouts that etcd and Consul ship with, unless you give your own")
	flags.DurationVar(&s.OpTimeout, "op-timeout", sunder.DefaultOpTimeout, "how long a client waits for an answer")
	flags.DurationVar(&s.Hold, "hold", sunder.DefaultHold,
		"mean duration of a fault; without --nemesis, this flag selects mix (partition,kill,pause)")
	flags.DurationVar(&s.Rest, "rest", sunder.DefaultRest, "mean pause between faults, extended until the cluster "+
		"serves again; 0s means no pause; without --nemesis, this flag selects mix")
	flags.DurationVar(&s.LaunchTimeout, "launch-timeout", sunder.DefaultPatience,
		"how long the nodes may take to start and answer calls, once their containers exist")
	flags.DurationVar(&s.RecoverTimeout, "recover-timeout", sunder.DefaultPatience,
		"how long the healed cluster may take to answer calls again")
	flags.Uint64Var(&s.Seed, "seed", 0, "seed of settings, calls and faults (default random)")
	flags.StringVar(&s.Schedule, "schedule", "",
		"replay the faults of a schedule `file` or a run directory, instead of --nemesis")
	flags.StringSliceVar(&s.Bugs, "bug", nil, "plant bugs in the target; see 'sunder list bugs'")
	flags.StringToStringVar(&s.TargetFlags, "target-flag", nil, "flags for the servers, as name=value `pairs`")
	flags.Lookup("target-flag").Value = pairsValue{flags.Lookup("target-flag").Value}
	flags.BoolVar(&s.Restore, "restore", false,
		"save a snapshot under load; at the end, rebuild the cluster from it and check its registers")
	flags.StringVar((*string)(&s.Expect), "expect", "",
		"expected outcome: valid, invalid, invalid:CHECKER,... (exactly these find a violation), finds:SIGNATURE,... "+
			"or lacks:SIGNATURE,...; the exit code is then 0 if it is met, 1 if not, and 2 if that is unknown")
	flags.BoolVar(&s.FailFast, "fail-fast", false, "stop the load at the first violation")
	flags.StringVar(&s.FailFastOn, "fail-fast-on", "",
		"stop the load at the first violation that this `checker` finds, and at no other")
	flags.StringVar(&s.Source, "source", "", "build etcd or Consul from the working tree in this `directory`; "+
		"among several versions it is called source, as in etcd@v3.7.5,source")
	flags.StringVar(&s.pinned, PinFlag, "", "version and snapshot of the source (used by child processes)")
	flags.Lookup(PinFlag).Hidden = true
	flags.StringVar(&s.Ledger, "ledger", "", "`file` of 'sunder search': --nemesis search prefers what it lists as "+
		"least tried, and the history records the failpoints that were passed; the file is only read")
}

// nemesisValue is a string that accepts the former name of the default nemesis.
type nemesisValue struct{ pflag.Value }

func (v nemesisValue) Set(text string) error { return v.Value.Set(history.CurrentNemesis(text)) }

// pairsValue is a map of package pflag that refuses the lines which that would drop.
type pairsValue struct{ pflag.Value }

func (v pairsValue) Set(text string) error {
	runflag.HideSecrets("target-flag", text) // an error quotes the text
	if _, err := runflag.SplitPairs(text); err != nil {
		return err
	}
	return v.Value.Set(text)
}
