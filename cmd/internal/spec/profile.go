package spec

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/cmd/internal/suggest"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
)

// Profile chooses the settings that the user did not give.
type Profile struct {
	About  string
	choose func(r *rand.Rand, target target.Entry) Settings
}

// ProfileFixed is the profile that randomizes nothing.
const ProfileFixed = "fixed"

// ProfileFailover is the profile of sunder failover. It randomizes nothing either.
const ProfileFailover = "failover"

// ProfileSearch is the profile that also varies what only rare code depends on.
const ProfileSearch = "search"

// Profiles are all profiles, by name.
var Profiles = map[string]Profile{
	ProfileFixed: {
		"constant settings: five nodes, ten clients, 2000 calls per second, one fault at a time",
		func(*rand.Rand, target.Entry) Settings { return Settings{"nemesis": "mix"} },
	},
	ProfileFailover: {
		"the settings of sunder failover: five nodes, stock timeouts, a light load, and faults that stop the leader",
		func(*rand.Rand, target.Entry) Settings {
			// With fewer nodes, a split only isolates the leader. Most of the time goes to elections, so the required rate
			// is low.
			return Settings{
				"nemesis": "failover", "nodes": "5", "stock-timeouts": "true", "rate": "200", "min-rate": "1",
				"time-limit": "16s",
			}
		},
	},
	"swarm": {
		"settings randomized from the seed: nodes, timeouts, load, faults, and the workloads of some targets",
		swarm,
	},
	ProfileSearch: {
		"the runs of sunder search: like swarm, with overlaps of operations, and random features and limits of the servers",
		search,
	},
}

// Settings returns the profile's settings for a seed, regardless of those that the user gave.
func (p Profile) Settings(seed uint64, target target.Entry) Settings {
	const stream = 5 << 32 // independent of the other uses of the seed
	return p.choose(rand.New(rand.NewPCG(seed, stream)), target)
}

// swarm favours settings that are known to expose bugs (swarm testing: Groce and others, ISSTA 2012): small clusters,
// sometimes of even size, and loads from a trickle to saturation. Stored commands rely on the order in which it uses r.
// It also sets options that several workloads share; each applies only to a workload that declares it.
func swarm(r *rand.Rand, system target.Entry) Settings {
	between := func(low, high float64) float64 { return low * math.Pow(high/low, r.Float64()) }
	clients := int(between(sunder.SwarmMinClients, sunder.SwarmMaxClients))
	if system.MostClients > 0 {
		clients = min(clients, system.MostClients)
	}
	nodes := []string{"3", "3", "3", "3", "5", "5", "5", "5", "5", "4"}[r.IntN(10)]
	timeout := time.Duration(between(0.25, longestOpTimeout.Seconds()) * float64(time.Second))

	chosen := Settings{
		"nodes":      nodes,
		"clients":    strconv.Itoa(clients),
		"load":       LoadVariable,
		"canaries":   "true",
		"roam":       "true",
		"op-timeout": timeout.Round(10 * time.Millisecond).String(),
		"nemesis":    sunder.DefaultNemesis,
		"keys":       strconv.Itoa(int(between(4, 13))),
		"vary":       "true",
	}
	if len(system.Workloads) > 0 {
		chosen["workload"] = system.Workloads[r.IntN(len(system.Workloads))]
	}
	var server target.Config
	if system.RandomFlags != nil {
		server.Flags = system.RandomFlags(r)
		if len(server.Flags) > 0 {
			chosen["target-flag"] = strings.Join(server.Arguments(""), ",")
		}
	}
	chosen["ops-per-key"] = strconv.Itoa(int(between(200, 2000)))
	if system.Speed != nil && r.IntN(realSpeedOneIn) > 0 {
		chosen["speed"] = strconv.Itoa(system.Speed(server.Flags))
	}
	return chosen
}

// search adds the target's own choices to the settings that swarm has for the same seed. It prefers three nodes, which
// need the fewest faults to lose a quorum and the least CPU time. Only five can change their members while one is away.
func search(r *rand.Rand, system target.Entry) Settings {
	chosen := swarm(r, system)
	chosen["nemesis"] = "search"
	sizes := strings.Fields("3 3 3 3 3 3 3 3 3 3 5 5 5 5 5 5 5 4 4 5")
	chosen["nodes"] = sizes[r.IntN(len(sizes))]
	if system.Search == nil {
		return chosen
	}
	for name, value := range system.Search(r, system.Version) {
		if name == "target-flag" && chosen[name] != "" {
			value = chosen[name] + "," + value // the last value of a flag counts
		}
		chosen[name] = value
	}
	return chosen
}

// longestOpTimeout is the longest random timeout of a call.
const longestOpTimeout = 2 * time.Second

// One run in realSpeedOneIn has real speed. Only these runs test locks, and have the proportions of a deployment
// between timeouts and the work of processors and disks.
const realSpeedOneIn = 6

// accessWorkload joins the default workloads of a target with authentication.
const accessWorkload = "access"

// clientsPerWorkload is the number of clients that a profile adds for each workload after the first.
const clientsPerWorkload = 6

// randomize returns the profile's settings, without those that were given or that conflict with a given one.
func (s *Spec) randomize(system Target) (Settings, error) {
	p, err := suggest.Find("profile", Profiles, s.Profile)
	if err != nil {
		return nil, fmt.Errorf("--profile: %w", err)
	}
	entry := system.Entry
	entry.Version = release(system.Versions[0])
	if len(system.Versions) > 1 || s.supplied() != "" { // the choices suit one version, as sunder builds it
		entry.Search = nil
	}
	chosen := p.Settings(s.Seed, entry)
	if system.Source != nil && chosen["limits"] != "" {
		chosen["limits"] = system.Source.keptLimits(chosen["limits"])
	}
	if hasRace(system.Versions[0]) || hasRace(s.Target) {
		lightenForRaceDetector(chosen)
	}
	if s.Given["hold"] || s.Given["rest"] { // the default nemesis would ignore them
		chosen["nemesis"] = "mix"
	}
	if chosen["nodes"] == "1" && s.needsPeers() {
		chosen["nodes"] = "3"
	}
	maps.DeleteFunc(chosen, func(name, _ string) bool { return s.Given[name] || s.pins(name) })
	if s.Schedule != "" && chosen["nodes"] != "" {
		chosen["nodes"] = strconv.Itoa(s.scheduledNodes())
	}
	s.auth = s.auth || chosen["auth"] == "true"
	s.randomSpeed, s.randomTimeout = chosen["speed"] != "", chosen["op-timeout"] != ""
	workloads := s.Workload
	if list := chosen["workload"]; list != "" {
		names := s.suitable(s.provokingFirst(strings.Split(list, ","), entry))
		if s.randomSpeed || s.Speed > 1 || s.Parts.Fleets[s.Fleet].MembersOnly {
			names = s.without(names, capability.Lock)
		}
		if _, ok := s.Parts.Workloads[accessWorkload]; ok && s.auth && len(names) > 1 {
			names = append(names, accessWorkload)
		}
		workloads = strings.Join(names, ",")
		chosen["workload"] = workloads
	}
	if clients, err := strconv.Atoi(chosen["clients"]); err == nil {
		chosen["clients"] = strconv.Itoa(clients + clientsPerWorkload*strings.Count(workloads, ","))
	}
	s.randomLimits = chosen["limits"] != ""
	used := append(Owners("workload", workloads), Owner{"target", system.Name})
	maps.DeleteFunc(chosen, func(name, _ string) bool { return !s.Parts.usedBy(name, used) })
	return chosen, nil
}

// scheduledNodes returns the size of the cluster on which sunder failover plays a schedule: the size that it was
// recorded on, or three if it does not say.
func (s *Spec) scheduledNodes() int {
	schedule, err := s.Parts.Nemeses.ReadSchedule(s.Schedule)
	if err != nil || len(schedule.Nodes) == 0 { // build reports the error
		return 3
	}
	return len(schedule.Nodes)
}

// lightenForRaceDetector adapts random settings to servers that are several times slower. Clients that time out leave
// their writes queued and send more, until a member lags too far to answer. A data race needs no large cluster.
func lightenForRaceDetector(chosen Settings) {
	delete(chosen, "speed")
	if nodes, _ := strconv.Atoi(chosen["nodes"]); nodes > 3 {
		chosen["nodes"] = "3"
	}
	if chosen["op-timeout"] != "" {
		chosen["op-timeout"] = longestOpTimeout.String()
	}
}

// needsPeers reports whether a given setting may be meant for a cluster of several members.
func (s *Spec) needsPeers() bool {
	return slices.ContainsFunc(strings.Fields("nemesis hold rest latency threshold server-config restore"),
		func(name string) bool { return s.Given[name] })
}

// pins reports whether the given settings require another setting to keep its default.
func (s *Spec) pins(name string) bool {
	switch name {
	case "nemesis":
		return s.Schedule != "" || s.Manual
	case "nodes": // a schedule names nodes, so their number must not be random
		return s.Schedule != "" && s.Profile != ProfileFailover
	case "auth": // these settings may need or exclude it, and a threshold is meant for the settings that the user chose
		return s.Given["server-config"] || s.Given["workload"] || s.Given["target-flag"] || s.Given["threshold"]
	case "load":
		return s.Given["rate"]
	case "target-flag", "limits": // a short timeout or a small batch may not tolerate the latency, and is not the user's
		return s.Given["latency"] || s.Given["sites"] || s.Given["server-config"] || s.Given["threshold"] || s.StockTimeouts
	case "speed": // these settings have durations, or may name faults or locks, that are meant for real speed
		if fleet, ok := s.Parts.Fleets[s.Fleet]; ok && !slices.Contains(fleet.Can, capability.NodeClock) {
			return true
		}
		return slices.ContainsFunc(strings.Fields("nemesis hold rest workload target-flag"), func(other string) bool {
			return s.Given[other] || s.pins(other)
		})
	case "canaries": // they add to the rate, to the clients and to the share of reads
		return s.Given["rate"] || s.Given["clients"] || s.Given["mix"]
	case "workload":
		for workload := range s.Parts.Workloads {
			if s.givenOption(Owner{"workload", workload}) != "" {
				return true
			}
		}
		_, checkers, _ := strings.Cut(string(s.Expect), ":") // another workload would have other checkers
		few := s.Given["clients"] && s.Clients < 3           // some workloads need clients that only wait or watch
		return s.Manual || few || checkers != ""
	}
	return false
}

// suitable returns those of a target's default workloads that suit the given settings. The first always does.
func (s *Spec) suitable(names []string) []string {
	if s.Schedule != "" || s.Given["clients"] && s.Clients < clientsPerWorkload*len(names) {
		return names[:1]
	}
	streams, _ := s.Parts.Nemeses.Parse(s.Nemesis, s.Hold, s.Rest) // build reports the error
	if !slices.ContainsFunc(streams, func(l fault.Stream) bool {
		return slices.Contains(l.Needs(), capability.NodeClock)
	}) {
		return names
	}
	return s.without(names, capability.Lease, capability.Lock) // they are safe only if clocks agree
}

// without returns the first workload, and those of the others that need none of the capabilities.
func (s *Spec) without(names []string, lacking ...capability.Name) []string {
	return append(names[:1:1], slices.DeleteFunc(names[1:], func(name string) bool {
		w, err := s.workload(name)
		return err == nil && len(capability.Missing(lacking, w.Needs())) < len(lacking)
	})...)
}
