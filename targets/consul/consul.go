// Package consul is the target for Consul's key-value store. It launches servers, and has a client that talks to one
// server and never retries. Its constructor [New] is meant for users.
package consul

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/speed"
	"github.com/sunder-dev/sunder/targets/internal/tuning"
)

// The ports of a server. Gossip needs UDP as well as TCP.
const (
	portRPC    = "rpc"
	portGossip = "gossip"
	portHTTP   = "client"
)

// program is the path of Consul in the official images and in sunder's.
const program = "/bin/consul"

// DefaultVersion is the version tested unless another is named.
const DefaultVersion = "v1.22.7"

// oldest is the first version that can be tested.
const oldest = "v1.16.0"

// firstPreVote is the first series that may have hashicorp/raft 1.7, which added pre-votes.
const firstPreVote = "v1.20.0"

// firstWithOwnAWSAuth is the first version that is built with the consul-awsauth of its own go.mod.
const firstWithOwnAWSAuth = "v1.22.0"

// Entry returns the catalogue entry of Consul.
func Entry() target.Entry {
	return target.Entry{
		About:       "Consul's key-value store; consul@v1.16.3 picks a version",
		Version:     DefaultVersion,
		Image:       func(version string) string { return "hashicorp/consul:" + strings.TrimPrefix(version, "v") },
		Recipe:      buildRecipe,
		WorkTree:    workTree,
		Workloads:   []string{"register,tree,wait,append,lease,lock", "register,tree,wait,append,lease,election"},
		Bugs:        plantedBugs(),
		BugsVersion: "v1.21.0",
		Hazards:     hazards,
		KnownBugs:   upstreamBugs,
		Search:      searchSettings,
		Speed:       func(map[string]string) int { return defaultSpeed },
		Shell:       func(clients []string) string { return "consul kv get -recurse -http-addr=http://" + clients[0] },
		New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
			consistency := flags.String("consistency", "",
				"consistency of reads: consistent, default or stale (default consistent)")
			deployed, limits := deploy.Declare(flags), tuning.Declare(flags)
			return func(c target.Config) (target.Target, error) {
				args := c.Arguments("-")
				if _, isClient, _ := deploy.Inherited(); isClient { // it may not see the files; deploy reports the error
					args = withoutFiles(args)
				}
				t, err := New(c.Version, Consistency(*consistency), args)
				if err != nil {
					return nil, err
				}
				for _, other := range c.OtherVersions {
					if err := checkVersion(other); err != nil {
						return nil, err
					}
				}
				t.Others = c.OtherVersions
				if t.env, err = target.SwitchOn(plantedBugs(), c.Bugs); err != nil {
					return nil, err
				}
				if err := limits.Check(buildRecipe, c); err != nil {
					return nil, err
				}
				t.limits = limits
				return t, t.deploy(*deployed)
			}
		},
	}
}

// buildRecipe returns the instructions for building a version of the server. The module proxy cannot serve 2.x, whose
// module path lacks /v2.
func buildRecipe(version string) programs.Recipe {
	r := programs.Recipe{
		Name: "consul", Version: version, Module: consulModule, Package: consulModule, Path: program, Clock: true,
		Points: []string{raftModule}, Limits: tuning.Declared(serverLimits),
		PointDirs: []string{"agent/consul", "agent/consul/fsm", "agent/consul/state", "agent/consul/stream"},
	}
	if semver.Compare(version, firstWithOwnAWSAuth) < 0 {
		// These releases compile with this commit. Later ones need the one that they require, for version 2 of AWS's SDK.
		r.Replace = map[string]string{"github.com/hashicorp/consul-awsauth": "v0.0.0-20220713182709-05ac1c5c2706"}
	}
	if version == "v1.22.7" { // it uses the api module of its own tree, which is ahead of the version that it requires
		r.Replace = map[string]string{consulModule + "/api": "v1.34.2"}
	}
	if strings.HasSuffix(version, target.SourceSuffix) {
		r.Variables = map[string]string{consulModule + "/version.VersionMetadata": programs.SourceEdition}
	}
	if semver.Compare(version, "v1.16.3") > 0 {
		r.Licence = "Business Source License 1.1: fine for testing; do not redistribute the image (1.16.3 and earlier are " +
			"MPL-2.0)"
	}
	return r
}

// Consistency is a consistency mode for reads, as named in Consul's documentation.
type Consistency string

// The consistency modes.
const (
	// Consistent reads are linearizable: the leader makes sure that it still leads. In theory one can be stale after a
	// pause, because VerifyLeader in hashicorp/raft v1.7.0 can count a reply to an older request. No run has shown that.
	Consistent Consistency = "consistent"
	// Default reads trust the leader's lease. They may be stale while leadership changes.
	Default Consistency = "default"
	// Stale reads are answered from the local state of any server.
	Stale Consistency = "stale"
)

// Target launches servers of a Consul cluster.
type Target struct {
	Consistency Consistency
	// LockDelay is how long a lock stays unavailable after its holder's session is lost.
	LockDelay time.Duration
	// Others are the versions with which servers may be restarted.
	Others []string
	// Flags are passed to the agent in addition to those derived from the placement.
	Flags []string

	deployment
	users    sync.Map // the [aclUser]s that exist, by number
	peers    sync.Map // the latest Raft configuration in each server's status, by node name
	nameByID sync.Map // the node name of each ID that a server was started with
	version  string
	env      []string       // the servers' environment, which switches on planted bugs
	limits   *tuning.Limits // may be nil
	speed    speed.Factor
	status   *http.Client

	mu    sync.Mutex
	names map[string]string // the known node names, by Raft address
	// gossipers are the gossip addresses of the servers that have answered so far, by node name.
	gossipers map[string]string
	// removed holds the ID of the last removed server, by node name.
	removed map[string]string
	// rewritten are the parts of the log that some server has truncated, or has replaced with a snapshot.
	rewritten []indexRange

	sessions sessionIDs
}

var _ interface {
	target.Accelerable
	target.Adviser
	target.APIReporter
	target.AlarmParser
	target.Attachable
	target.BallastStorer
	target.CaveatReporter
	target.CheckerSelector
	target.ClaimParser
	target.CredentialProvider
	target.DirectCaller
	target.MajorityServer
	target.FleetRequirer
	target.Hasher
	target.HazardReporter
	target.Initializer
	target.LeaderMover
	target.LockProvider
	target.LogCompactor
	target.MembershipChanger
	target.OperationLocator
	target.Operator
	target.PartHasher
	target.PromotionDelayer
	target.RejectionParser
	target.Restorable
	target.SettingsReporter
	target.StatusReporter
	target.StepParser
	target.StockTimeoutSetter
	target.StorageReader
	target.Tappable
	target.TimingReporter
	target.TraitReporter
	target.UncheckedReporter
	target.Upgradable
	target.UpstreamBugLister
	target.VersionReporter
	target.VoterReporter
	target.Warner
	target.DefaultsProvider
	target.VoterKeeper
} = (*Target)(nil)

// New returns a target for a version of Consul and a consistency mode, which defaults to [Consistent].
func New(version string, c Consistency, flags []string) (*Target, error) {
	if err := checkVersion(version); err != nil {
		return nil, err
	}
	switch c {
	case "":
		c = Consistent
	case Consistent, Default, Stale:
	default:
		return nil, fmt.Errorf("consul has no consistency %q; choose from %s, %s, %s", c, Consistent, Default, Stale)
	}
	fromFlags, err := readFlags(flags)
	if err != nil {
		return nil, err
	}
	return &Target{
		fromFlags:   fromFlags,
		Consistency: c, LockDelay: defaultLockDelay, Flags: flags, status: newHTTP(target.Access{}),
		names:   map[string]string{},
		removed: map[string]string{}, gossipers: map[string]string{}, version: version,
	}, nil
}

// checkVersion returns an error if a version cannot be tested.
func checkVersion(version string) error {
	switch {
	case semver.Canonical("v"+version) == "v"+version:
		return fmt.Errorf("versions begin with v; did you mean consul@v%s?", version)
	case semver.Canonical(version) != strings.TrimSuffix(version, target.SourceSuffix) || !semver.IsValid(version):
		return fmt.Errorf("consul has no version %q; use a version such as %s, or --source DIR for a branch",
			version, DefaultVersion)
	case semver.Compare(version, oldest) < 0:
		return fmt.Errorf("consul %s: versions before %s do not log the term in which an election was won", version, oldest)
	}
	return nil
}

// Close closes the connections for status and maintenance calls.
func (t *Target) Close() error {
	t.status.CloseIdleConnections()
	return nil
}

// Caveat implements [target.CaveatReporter].
func (t *Target) Caveat() string {
	switch t.Consistency {
	case Stale:
		return "Consul documents that stale reads may be stale"
	case Default:
		return "Consul documents that default reads may be stale while leadership changes"
	default:
		return ""
	}
}

// Timing implements [target.TimingReporter]. With a raft_multiplier of 1, a server starts an election after one to two
// seconds without a heartbeat (raft v1.7.0 config.go, HeartbeatTimeout), and heartbeats are 100 to 200 ms apart
// (replication.go:397). The timing is unknown if Flags may have changed it.
func (t *Target) Timing() history.Timing {
	for _, flag := range t.Flags {
		if strings.Contains(deploy.Fold(flag), "multiplier") || strings.HasPrefix(strings.TrimLeft(flag, "-"), "config") {
			return history.Timing{}
		}
	}
	election := time.Second
	if t.ownFile || t.stockTimeouts {
		multiplier, _ := strconv.Atoi(t.given.Text("performance.raft_multiplier")) // Consul reports anything else
		election *= time.Duration(cmp.Or(multiplier, defaultMultiplier))
	}
	return history.Timing{Heartbeat: t.speed.Real(election / 5), Election: t.speed.Real(election)}
}

var _ target.StockTimeoutSetter = (*Target)(nil)

// UseStockTimeouts implements [target.StockTimeoutSetter].
func (t *Target) UseStockTimeouts() { t.stockTimeouts = true }

// shortensTimeouts reports whether sunder makes the servers elect as fast as Consul allows.
func (t *Target) shortensTimeouts() bool {
	return !t.ownFile && !t.stockTimeouts && t.fromFlags.files.Get("performance.raft_multiplier") == nil &&
		!slices.ContainsFunc(t.Flags, func(flag string) bool { return strings.Contains(strings.ToLower(flag), "multiplier") })
}

// defaultMultiplier is Consul's own default of raft_multiplier.
const defaultMultiplier = 5

// defaultSpeed is the speed of most default runs. No setting shortens Consul's election timeout below a second.
const defaultSpeed = 5

// SetSpeed implements [target.Accelerable].
func (t *Target) SetSpeed(times int) { t.speed = speed.Factor(times) }

// Ports implements [target.Target].
func (t *Target) Ports() []string { return []string{portRPC, portGossip, portHTTP} }

// settings make a cluster survive several servers being down at once, take snapshots during a short run, and verify its
// logs. Autopilot's cleanup of dead servers is off, because rolling kills could otherwise lose the quorum permanently
// (consul issue 8118). The limits on connections are high because all clients share one address, and sessions may be
// short so that they expire during a run.
const settings = `
autopilot {
  cleanup_dead_servers = false
  server_stabilization_time = "1s"
  last_contact_threshold = "10s"
}
raft_snapshot_threshold = 1000
raft_snapshot_interval = "2s"
raft_trailing_logs = 500
raft_logstore {
  verification {
    enabled = true
    interval = "1s"
  }
}
session_ttl_min = "1s"
limits {
  http_max_conns_per_client = 2000
  rpc_max_conns_per_client = 2000
}
connect { enabled = false }
disable_update_check = true
leave_on_terminate = false
skip_leave_on_interrupt = true
retry_interval = "1s"
`

// Spec implements [target.Target].
func (t *Target) Spec(p node.Placement) node.Spec {
	id := nodeID(p.Node, p.Incarnation)
	t.nameByID.Store(id, p.Node)
	command := []string{
		cmp.Or(p.Program, program), "agent", "-server",
		"-node=" + p.Node, "-node-id=" + id, "-disable-host-node-id",
		"-data-dir=" + p.DataDir + "/consul", "-log-json",
	}
	if !t.ownFile {
		command = append(command, "-hcl="+settings)
	}
	if t.shortensTimeouts() {
		command = append(command, "-hcl=performance { raft_multiplier = 1 }")
	}
	if !p.Joins {
		command = append(command, "-bootstrap-expect="+strconv.Itoa(len(p.Members)))
	}
	host := ""
	for _, m := range p.Members {
		if m.Name == p.Node {
			host = hostOf(m.Addr[portRPC])
			command = append(command, "-bind="+host, "-client="+host, "-hcl="+ports(m, t.credentials.Files != nil))
		} else { // joining itself would count as a success, and end the retries
			command = append(command, "-retry-join="+m.Addr[portGossip])
		}
	}
	env := slices.Concat(t.env, t.limits.Env())
	return t.deployed(node.Spec{Name: p.Node, Command: command, Env: env, DataDir: p.DataDir}, host)
}

// nodeID returns an ID that stays the same for a server. Without it, a server that lost its data would get a new ID,
// and its peers would refuse it because they remember the old one (consul issue 7396). A new member in its place gets
// another ID, so that a request to remove the old member does not remove the new one.
func nodeID(name string, incarnation int) string {
	if incarnation > 0 {
		name = fmt.Sprint(name, "/", incarnation)
	}
	sum := sha256.Sum256([]byte(name))
	h := hex.EncodeToString(sum[:])
	return fmt.Sprintf("%s-%s-4%s-8%s-%s", h[0:8], h[8:12], h[13:16], h[17:20], h[20:32])
}

func hostOf(addr string) string {
	host, _, _ := net.SplitHostPort(addr) // a fleet's addresses are well-formed
	return host
}

func ports(m node.Member, https bool) string {
	api := "http"
	if https {
		api = "http = -1\n https"
	}
	number := func(port string) string {
		_, n, _ := net.SplitHostPort(m.Addr[port])
		return n
	}
	return fmt.Sprintf(
		"ports { server = %s\n serf_lan = %s\n %s = %s\n serf_wan = -1\n dns = -1\n grpc = -1\n grpc_tls = -1 }",
		number(portRPC),
		number(portGossip),
		api, number(portHTTP),
	)
}

// agentSelf has the relevant fields of the response to /v1/agent/self.
type agentSelf struct {
	Config struct{ Version string }
	Member struct {
		Addr string
		Tags struct{ Port string }
	}
	Stats struct {
		Consul struct {
			LeaderAddr string `json:"leader_addr"`
		}
		Raft struct {
			State         string
			Term          string
			CommitIndex   string `json:"commit_index"`
			AppliedIndex  string `json:"applied_index"`
			LastLogIndex  string `json:"last_log_index"`
			Configuration string `json:"latest_configuration"`
			LastContact   string `json:"last_contact"`
		}
	}
}

// DirectCalls implements [target.DirectCaller].
func (*Target) DirectCalls() bool { return true }

// MajorityServes implements [target.MajorityServer].
func (*Target) MajorityServes() bool { return true }

// Can implements [target.Target].
func (t *Target) Can() []capability.Name {
	can := []capability.Name{
		capability.KV, capability.CAS, capability.Await, capability.Txn, capability.TxnRegister, capability.Lock,
		capability.Lease,
		capability.Leader, capability.MoveLeader, capability.SaveSnapshot, capability.ReplaceMember, capability.Clock,
		capability.TimeOfDay,
		capability.KVTree, capability.Failpoints, capability.LargeEntry, capability.LargeState, capability.SmallEntry,
	}
	if t.authority == nil {
		can = append(can, capability.RaftMessages)
	}
	if t.credentials.Secret != "" {
		can = append(can, capability.AccessControl)
	}
	if len(t.Others) == 1 {
		can = append(can, capability.RollVersions)
	}
	if len(t.Others) > 0 {
		can = append(can, capability.MixVersions)
	}
	return can
}

// Needs implements [target.FleetRequirer]. Servers exchange addresses, so each needs one address that all peers can
// use.
func (t *Target) Needs() []capability.Name {
	needs := []capability.Name{capability.NodeAddress, capability.NodeProgram}
	if len(t.Others) > 0 {
		needs = append(needs, capability.NodeRelaunch)
	}
	return needs
}

// Checkers implements [target.CheckerSelector].
func (t *Target) Checkers() []string {
	names := []string{"state", "leader"}
	if t.authority == nil {
		names = append(names, "wire")
	}
	if t.Consistency == Stale { // stale reads are still monotonic on each server
		names = append(names, "session")
	}
	return names
}

// Ready implements [target.Target].
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	if err := t.rejoinGossip(ctx, n); err != nil {
		return err
	}
	return target.KnowsLeader(ctx, t, n)
}

// Status implements [target.StatusReporter]. It is marked Vague because Raft's Stats does not read state and term
// atomically: a leader that steps down in between appears to lead its successor's term.
func (t *Target) Status(ctx context.Context, n node.Node) (history.Status, error) {
	var s agentSelf
	if _, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/agent/self", &s); err != nil {
		return history.Status{}, err
	}
	status := history.Status{Role: strings.ToLower(s.Stats.Raft.State), Vague: true}
	for _, number := range []struct {
		text string
		to   *uint64
	}{{s.Stats.Raft.Term, &status.Term}, {s.Stats.Raft.CommitIndex, &status.Commit},
		{s.Stats.Raft.AppliedIndex, &status.Applied}} {
		var err error
		if *number.to, err = strconv.ParseUint(number.text, 10, 64); err != nil {
			return history.Status{}, fmt.Errorf("raft's stats: %w", err)
		}
	}
	t.peers.Store(n.Name(), s.Stats.Raft.Configuration)
	status.Leader = t.name(net.JoinHostPort(s.Member.Addr, s.Member.Tags.Port), n.Name(), s.Stats.Consul.LeaderAddr)
	return status, nil
}

// name records the node name for the address self, and returns the node name for the address other. It returns other
// itself if that server has not been seen yet.
func (t *Target) name(self, name, other string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.names[self] = name
	if known, ok := t.names[other]; ok {
		return known
	}
	return other
}
