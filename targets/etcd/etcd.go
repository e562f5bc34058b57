// Package etcd is the target for etcd 3.4 to 3.7. It launches members, and has a client that talks to one member and
// never retries. Its constructor [New] is meant for users.
package etcd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/speed"
	"github.com/sunder-dev/sunder/targets/internal/tuning"
)

// The ports of a member.
const (
	portPeer   = "peer"
	portClient = "client"
)

// program is the path of etcd in the official images and in sunder's.
const program = "/usr/local/bin/etcd"

// DefaultVersion is the version tested unless another is named.
const DefaultVersion = "v3.7.5"

// buildRecipe returns the instructions for building a version of the server.
func buildRecipe(version string) programs.Recipe {
	raft := raftModule
	if v, err := parse(version); err == nil && v.minor < 6 { // the library was still in etcd's repository
		raft = "go.etcd.io/etcd/raft/v3"
	}
	r := programs.Recipe{
		Name: "etcd", Version: version, Module: serverModule, Package: serverModule,
		Path: program, Clock: true, Points: []string{serverModule, "go.etcd.io/bbolt", raft}, Limits: limitsOf(version),
	}
	if strings.HasSuffix(version, target.SourceSuffix) {
		r.Variables = map[string]string{"go.etcd.io/etcd/api/v3/version.Version": version[len("v"):]}
	}
	return r
}

// Entry returns the catalogue entry of etcd.
func Entry() target.Entry {
	return target.Entry{
		About:    "etcd 3.4 to 3.7; etcd@v3.5.35 picks a version",
		Version:  DefaultVersion,
		Image:    func(version string) string { return "gcr.io/etcd-development/etcd:" + version },
		Recipe:   buildRecipe,
		WorkTree: workTree,
		Shell: func(clients []string) string {
			return "etcdctl --endpoints=" + strings.Join(clients, ",") + " endpoint status"
		},
		RandomFlags: randomFlags,
		Search:      searchSettings,
		Speed:       speedFor,
		Bugs:        plantedBugs(),
		BugsVersion: "v3.6.16",
		Hazards:     hazards,
		KnownBugs:   upstreamBugs,
		Workloads:   []string{"kv,register,append,lease,lock", "kv,register,append,lease,election"},
		New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
			serializable := flags.Bool("serializable", false,
				"use serializable reads, which a node answers from its own, possibly stale state")
			deployed, limits := deploy.Declare(flags), tuning.Declare(flags)
			return func(c target.Config) (target.Target, error) {
				t, err := New(c.Version, *serializable, c.Arguments("--"))
				if err != nil {
					return nil, err
				}
				if t.env, err = target.SwitchOn(plantedBugs(), c.Bugs); err != nil {
					return nil, err
				}
				if err := t.setOthers(c.OtherVersions); err != nil {
					return nil, err
				}
				if err := limits.Check(buildRecipe, c); err != nil {
					return nil, err
				}
				t.limits, t.toolSource = limits, &programs.Checkout{Dir: filepath.Join(c.WorkTree, "etcdutl")}
				return t, t.deploy(*deployed)
			}
		},
	}
}

// randomFlags picks timeouts in etcd's documented range (an election timeout of 5 to 50 heartbeats) and a snapshot
// interval. With a short interval, a restarted member needs a snapshot.
func randomFlags(r *rand.Rand) map[string]string {
	heartbeat := []int{30, 50, 100}[r.IntN(3)]
	return map[string]string{
		"heartbeat-interval": strconv.Itoa(heartbeat),
		"election-timeout":   strconv.Itoa(heartbeat * []int{6, 10}[r.IntN(2)]),
		"snapshot-count":     []string{"100", "100", "100", "1000", "10000"}[r.IntN(5)],
	}
}

// speedFor returns the speed at which an election timeout lasts about [fastElection] of real time. It is at least 2,
// because etcd also has long waits that no flag shortens, such as 5 s before a restarted member announces itself again.
func speedFor(flags map[string]string) int {
	ms, _ := strconv.Atoi(flags["election-timeout"]) // randomFlags has set it
	return min(max(2, int(time.Duration(ms)*time.Millisecond/fastElection)), 5)
}

// fastElection is about the shortest election timeout that a busy machine does not exceed by accident.
const fastElection = 120 * time.Millisecond

// Target launches members of an etcd cluster.
type Target struct {
	// Version is the server's version, such as "v3.6.16". It determines the available flags.
	Version string
	// Serializable makes each member answer reads from its own, possibly stale state. This is etcd's documented trade
	// of consistency for speed.
	Serializable bool
	// Others are the versions with which members may be restarted.
	Others []string
	// Flags are passed to etcd after sunder's own, and override them. [New] refuses addresses and paths.
	Flags []string

	// toolSource is the etcdutl of a version that is built from a working tree.
	toolSource *programs.Checkout

	deployment
	tokens   tokens
	users    sync.Map       // the numbers of the users that exist
	prepared sync.Map       // the names of the members that are ready for a downgrade
	env      []string       // the members' environment
	limits   *tuning.Limits // may be nil
	speed    speed.Factor
	mu       sync.Mutex
	members  map[uint64]string           // the known node names, by member ID
	conns    map[string]*grpc.ClientConn // for status and maintenance calls, by address
}

var _ interface {
	target.Accelerable
	target.Adviser
	target.APIReporter
	target.AlarmParser
	target.AliasParser
	target.Attachable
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
	target.LoadParser
	target.LockProvider
	target.LogCompactor
	target.MembershipChanger
	target.OperationLocator
	target.Operator
	target.PartHasher
	target.PastHasher
	target.QuotaAlarmer
	target.RejectionParser
	target.Restorable
	target.SettingsReporter
	target.StatusReporter
	target.StepParser
	target.StorageReader
	target.Tappable
	target.TimingReporter
	target.TraitReporter
	target.UncheckedReporter
	target.Upgradable
	target.UpstreamBugLister
	target.VersionReporter
	target.Warner
	target.DefaultsProvider
} = (*Target)(nil)

// New returns a target for a supported version of etcd.
func New(version string, serializable bool, flags []string) (*Target, error) {
	if _, err := parse(version); err != nil {
		return nil, err
	}
	if err := checkPlacement(flags); err != nil {
		return nil, err
	}
	return &Target{
		Version: version, Serializable: serializable, Flags: flags,
		members: map[uint64]string{}, conns: map[string]*grpc.ClientConn{},
	}, nil
}

// Caveat implements [target.CaveatReporter].
func (t *Target) Caveat() string {
	var all []string
	if t.Serializable {
		all = append(all, "etcd documents that serializable reads may be stale")
	}
	// Members inherit the environment, which a history does not record otherwise.
	if t.inherited("auto-compaction-retention") != "" {
		all = append(all, "ETCD_AUTO_COMPACTION_RETENTION is set, so etcd may compact itself")
	}
	return strings.Join(all, "; ")
}

// The default timeouts, which Flags can override.
const (
	heartbeatMs = 100
	electionMs  = 1000
)

// Timing implements [target.TimingReporter].
func (t *Target) Timing() history.Timing {
	timing := history.Timing{Heartbeat: heartbeatMs * time.Millisecond, Election: electionMs * time.Millisecond}
	if ms, err := strconv.Atoi(t.setting("heartbeat-interval")); err == nil {
		timing.Heartbeat = time.Duration(ms) * time.Millisecond
	}
	if ms, err := strconv.Atoi(t.setting("election-timeout")); err == nil {
		timing.Election = time.Duration(ms) * time.Millisecond
	}
	return history.Timing{Heartbeat: t.speed.Real(timing.Heartbeat), Election: t.speed.Real(timing.Election)}
}

// SetSpeed implements [target.Accelerable]. The workload kv sends and records TTLs in the members' time.
func (t *Target) SetSpeed(times int) { t.speed = speed.Factor(times) }

// Ports implements [target.Target].
func (t *Target) Ports() []string { return []string{portPeer, portClient} }

// A version is a release of etcd 3: v3.6.5 has minor 6 and patch 5.
type version struct{ minor, patch int }

// The minor versions whose flags are known.
const (
	oldest = 4
	newest = 7
)

var versionForm = regexp.MustCompile(`^v3\.(\d{1,2})\.(\d{1,4})(-[0-9A-Za-z.-]+)?(\+source)?(\+bugs)?$`)

func parse(text string) (v version, err error) {
	m := versionForm.FindStringSubmatch(text)
	if versionForm.MatchString("v" + text) {
		return v, fmt.Errorf("versions begin with v; did you mean etcd@v%s?", text)
	}
	if m == nil {
		return v, fmt.Errorf("etcd has no version %q; use a version such as %s, or --source DIR for a branch",
			text, DefaultVersion)
	}
	v.minor, _ = strconv.Atoi(m[1]) // the pattern admits only short numbers
	v.patch, _ = strconv.Atoi(m[2])
	if v.minor < oldest || v.minor > newest && m[4] == "" { // a working tree may be ahead of all releases
		return v, fmt.Errorf("etcd %s: versions 3.%d to 3.%d are supported", text, oldest, newest)
	}
	return v, nil
}

// DirectCalls implements [target.DirectCaller].
func (*Target) DirectCalls() bool { return true }

// MajorityServes implements [target.MajorityServer].
func (*Target) MajorityServes() bool { return true }

// Can implements [target.Target].
func (t *Target) Can() []capability.Name {
	can := []capability.Name{
		capability.KV, capability.CAS, capability.MVCC, capability.Txn, capability.TxnRegister, capability.Lock,
		capability.Lease, capability.Leader,
		capability.MoveLeader, capability.Defragment, capability.SaveSnapshot, capability.Compact, capability.Clock,
		capability.TimeOfDay,
		capability.Failpoints, capability.QuotaAlarm, capability.LargeEntry, capability.SmallEntry,
	}
	if !t.peerTLS {
		can = append(can, capability.RaftMessages)
	}
	if t.credentials.Secret != "" {
		can = append(can, capability.AccessControl)
	}
	if v, err := parse(t.Version); err == nil && v.minor > 4 { // older versions cannot list members linearizably
		can = append(can, capability.ReplaceMember)
	}
	return append(can, t.versionChanges()...)
}

// Needs implements [target.FleetRequirer]. Members exchange addresses, so each needs one address that all peers can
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
	if !t.peerTLS {
		names = append(names, "wire")
	}
	if t.Serializable { // serializable reads still have session guarantees
		names = append(names, "session")
	}
	return names
}

// Unchecked implements [target.UncheckedReporter].
func (t *Target) Unchecked() []string {
	if t.peerTLS {
		return []string{deploy.Encrypted}
	}
	return nil
}

// Ready implements [target.Target].
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	return target.KnowsLeader(ctx, t, n)
}

// Status implements [target.StatusReporter]. It is marked Vague because role and term are not read atomically: etcd
// reports a leader at once, but the term of the last applied entry (server.go: setTerm in apply). A new leader
// therefore briefly appears to lead the previous term.
func (t *Target) Status(ctx context.Context, n node.Node) (history.Status, error) {
	c, err := t.maintenance(n)
	if err != nil {
		return history.Status{}, err
	}
	s, err := c.Status(ctx, &etcdserverpb.StatusRequest{})
	if err != nil {
		return history.Status{}, err
	}
	self := s.Header.MemberId
	status := history.Status{
		Role: "follower", Vague: true, Term: s.RaftTerm, Leader: t.name(self, n.Name(), s.Leader),
		Commit: s.RaftIndex, Applied: s.RaftAppliedIndex,
	}
	switch {
	case s.IsLearner:
		status.Role = "learner"
	case s.Leader == self:
		status.Role = "leader"
	}
	return status, nil
}

// name records the node name of the member self, and returns the node name of other. It returns other's ID if that
// member has not been seen yet, and "" for ID 0.
func (t *Target) name(self uint64, name string, other uint64) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.members[self] = name
	switch known, ok := t.members[other]; {
	case ok:
		return known
	case other == 0:
		return ""
	default:
		return strconv.FormatUint(other, 16)
	}
}

// maintenance returns a client of a member's maintenance API.
func (t *Target) maintenance(n node.Node) (etcdserverpb.MaintenanceClient, error) {
	c, err := t.conn(n)
	return etcdserverpb.NewMaintenanceClient(c), err
}

// conn returns the connection for status and maintenance calls to a member, which lasts for the whole run.
func (t *Target) conn(n node.Node) (*grpc.ClientConn, error) { return t.connTo(n.Addr(portClient)) }

func (t *Target) connTo(addr string) (*grpc.ClientConn, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c, ok := t.conns[addr]
	if !ok {
		var err error
		if c, err = t.dial(addr); err != nil {
			return nil, err
		}
		t.conns[addr] = c
	}
	return c, nil
}

// Close closes the connections for status and maintenance calls.
func (t *Target) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	var errs []error
	for addr, c := range t.conns {
		errs = append(errs, c.Close())
		delete(t.conns, addr)
	}
	return errors.Join(errs...)
}
