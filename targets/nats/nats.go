// Package nats is the target for NATS JetStream. Its constructor [New] is meant for users.
//
// As in JetStream's key-value buckets, a stream has one subject per key, whose last message is the value. NATS
// documents that servers sync only every two minutes by default, so a power failure can lose acknowledged writes. Use
// --sync always for a control run.
//
// In 2.15.3, a leader that was isolated may take over a minute to catch up, and meanwhile logs "Expected first catchup
// entry to be a snapshot and peerstate". The checker state is then unknown, unless the run has --recover-timeout 3m.
package nats

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/target"
)

// The ports of a server.
const (
	portCluster = "cluster"
	portClient  = "client"
	portMonitor = "monitor"
)

const (
	// program is the path of the server in the official images and in sunder's.
	program = "/nats-server"
	// DefaultVersion is the version tested unless another is named.
	DefaultVersion = "v2.15.3"
	// oldest is the first version that reports its Raft state (/raftz).
	oldest = "v2.11.0"
)

// The election timing, which is not configurable (server/raft.go).
const (
	heartbeat = time.Second
	election  = 4 * time.Second // the minimum; the maximum is 9 s
)

// maxReplicas is JetStream's limit on the replicas of a stream.
const maxReplicas = 5

// Entry returns the catalogue entry of NATS JetStream.
func Entry() target.Entry {
	return target.Entry{
		About: "NATS JetStream (nats@v2.12.1 picks a version); a power failure loses acknowledged writes " +
			"unless --sync is always",
		Version: DefaultVersion,
		Image:   func(version string) string { return "nats:" + strings.TrimPrefix(version, "v") },
		Recipe: func(version string) programs.Recipe {
			const module = "github.com/nats-io/nats-server/v2"
			return programs.Recipe{
				Name: "nats", Version: version, Module: module, Package: module, Path: program, Clock: true,
			}
		},
		Shell: func(clients []string) string { return "nats --server " + clients[0] + " stream report" },
		New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
			sync := flags.String("sync", "", "how often servers fsync: always, or an interval (default 2m)")
			return func(c target.Config) (target.Target, error) {
				if len(c.Flags) > 0 {
					return nil, errors.New("--target-flag: NATS servers take no flags; the only setting is --sync")
				}
				return New(c.Version, *sync)
			}
		},
	}
}

// Target launches servers that have one stream.
type Target struct {
	// Sync is how often servers sync: "always", an interval, or empty for the server's default.
	Sync string

	monitor *http.Client
}

var _ interface {
	target.CaveatReporter
	target.CheckerSelector
	target.DirectCaller
	target.MajorityServer
	target.FleetRequirer
	target.Hasher
	target.SizeChecker
	target.StatusReporter
	target.TimingReporter
} = (*Target)(nil)

// New returns a target for a version of the server and a value of [Target.Sync].
func New(version, sync string) (*Target, error) {
	if semver.Canonical(version) != version || semver.Compare(version, oldest) < 0 {
		return nil, fmt.Errorf("nats %s: use %s or later, in the form %s; older servers do not report the leader",
			version, oldest, DefaultVersion)
	}
	if _, err := time.ParseDuration(sync); err != nil && sync != "" && sync != "always" {
		return nil, fmt.Errorf("--sync %s: use always, or an interval such as 2m", sync)
	}
	return &Target{Sync: sync, monitor: &http.Client{Transport: &http.Transport{
		MaxIdleConnsPerHost: 1, DialContext: (&net.Dialer{Timeout: time.Second}).DialContext,
	}}}, nil
}

// Close closes the connections to the servers' monitoring ports.
func (t *Target) Close() error {
	t.monitor.CloseIdleConnections()
	return nil
}

// Caveat implements [target.CaveatReporter].
func (t *Target) Caveat() string {
	if t.Sync == "always" {
		return ""
	}
	return "NATS documents that servers sync every two minutes by default, so power failures can lose acknowledged " +
		"messages; --sync always prevents that"
}

// Timing implements [target.TimingReporter].
func (*Target) Timing() history.Timing {
	return history.Timing{Heartbeat: heartbeat, Election: election}
}

// Ports implements [target.Target].
func (*Target) Ports() []string { return []string{portCluster, portClient, portMonitor} }

// configFile is a server's configuration, in its data directory.
const configFile = "nats.conf"

// Spec implements [target.Target].
func (t *Target) Spec(p node.Placement) node.Spec {
	var self node.Member
	var routes []string
	for _, m := range p.Members {
		if m.Name == p.Node {
			self = m
			continue
		}
		routes = append(routes, quote("nats://"+m.Addr[portCluster]))
	}
	sync := ""
	if t.Sync != "" {
		sync = "\n  sync_interval: " + quote(t.Sync)
	}
	addr := self.Addr
	config := fmt.Sprintf(`server_name: %s
listen: %s
http: %s
jetstream {
  store_dir: %s
  max_file_store: 4G%s
}
cluster {
  name: sunder
  listen: %s
  no_advertise: true
  routes: [%s]
}
`, quote(p.Node), quote(addr[portClient]), quote(addr[portMonitor]), quote(p.DataDir+"/jetstream"), sync,
		quote(addr[portCluster]), strings.Join(routes, ", "))
	return node.Spec{
		Name: p.Node, Command: []string{cmp.Or(p.Program, program), "--config", p.DataDir + "/" + configFile},
		DataDir: p.DataDir, Files: map[string]string{configFile: config},
	}
}

// quote writes a string for the configuration file. Without quotes the server would guess its type, and read the
// duration 2m as the number two million.
func quote(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(value) + `"`
}

// DirectCalls implements [target.DirectCaller].
func (*Target) DirectCalls() bool { return true }

// MajorityServes implements [target.MajorityServer].
func (*Target) MajorityServes() bool { return true }

// Can implements [target.Target].
func (*Target) Can() []capability.Name {
	return []capability.Name{capability.KV, capability.CAS, capability.Leader, capability.Clock, capability.TimeOfDay}
}

// Needs implements [target.FleetRequirer]. Servers exchange addresses, so each needs one address that all peers can
// use.
func (*Target) Needs() []capability.Name {
	return []capability.Name{capability.NodeAddress, capability.NodeProgram}
}

// Checkers implements [target.CheckerSelector].
func (*Target) Checkers() []string { return []string{"leader", "state"} }

// Fits implements [target.SizeChecker].
func (*Target) Fits(nodes int) error {
	if nodes < 3 || nodes > maxReplicas {
		return fmt.Errorf("a replicated stream needs 3 to %d nodes, got %d", maxReplicas, nodes)
	}
	return nil
}

// A group is a server's view of a stream's Raft group (/raftz).
type group struct {
	ID, State, Leader        string
	Size                     int
	Term, Committed, Applied uint64
	CatchingUp               bool `json:"catching_up"`
	Peers                    map[string]struct{ Name string }
}

// account is the default account, which owns the stream.
const account = "$G"

// group returns the stream's Raft group, or nil if the server knows none.
func (t *Target) group(ctx context.Context, n node.Node) (*group, error) {
	var accounts map[string]map[string]group
	if err := t.get(ctx, n, "/raftz?acc="+url.QueryEscape(account), &accounts); err != nil {
		return nil, err
	}
	for _, g := range accounts[account] {
		return &g, nil
	}
	return nil, nil
}

var errNoStream = errors.New("it has no stream")

// Hash implements [target.Hasher] with a summary of the server's local replica. Replicas at the same sequence number
// have the same messages, with the timestamps that the leader assigned.
func (t *Target) Hash(ctx context.Context, n node.Node, _ uint64) (history.Hash, error) {
	var decoded struct {
		Accounts []struct {
			Name    string
			Streams []struct {
				State struct {
					Messages, Bytes uint64
					First           uint64 `json:"first_seq"`
					Last            uint64 `json:"last_seq"`
					Subjects        uint64 `json:"num_subjects"`
					At              string `json:"last_ts"`
				}
			} `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := t.get(ctx, n, "/jsz?accounts=true&streams=true", &decoded); err != nil {
		return history.Hash{}, err
	}
	for _, a := range decoded.Accounts {
		if a.Name == account && len(a.Streams) == 1 {
			s := a.Streams[0].State
			sum := fmt.Sprintf("%d messages from %d on, %d bytes, %d subjects, the last at %s",
				s.Messages, s.First, s.Bytes, s.Subjects, s.At)
			return history.Hash{Revision: s.Last, Sum: sum}, nil
		}
	}
	return history.Hash{}, errNoStream
}

// maxAnswer limits the size of a response.
const maxAnswer = 16 << 20

// get decodes a response from a server's monitoring port.
func (t *Target) get(ctx context.Context, n node.Node, path string, answer any) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Addr(portMonitor)+path, nil)
	if err != nil {
		return err
	}
	response, err := t.monitor.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", path, response.Status)
	}
	return json.NewDecoder(io.LimitReader(response.Body, maxAnswer)).Decode(answer)
}

// Ready implements [target.Target]. A server is ready once it is in the stream's group and forwards to its leader. If
// the stream does not exist, Ready tries to create it, which succeeds once enough servers are up.
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	g, err := t.group(ctx, n)
	switch {
	case err != nil:
		return err
	case g == nil:
		return errors.Join(errors.New("it has no stream yet"), t.makeStream(ctx, n))
	case g.Leader == "":
		return errors.New("its stream has no leader")
	case g.CatchingUp:
		return errors.New("it has not caught up with the leader of its stream")
	}
	return reachesLeader(ctx, n)
}

// Status implements [target.StatusReporter]. Servers read role and term under one lock (server/raft.go, monitor.go), so
// a leader's status proves that it led that term.
func (t *Target) Status(ctx context.Context, n node.Node) (history.Status, error) {
	g, err := t.group(ctx, n)
	if err != nil {
		return history.Status{}, err
	}
	if g == nil {
		return history.Status{}, errNoStream
	}
	s := history.Status{Role: strings.ToLower(g.State), Term: g.Term, Commit: g.Committed, Applied: g.Applied}
	s.Leader = g.Peers[g.Leader].Name
	if g.Leader == g.ID {
		s.Leader = n.Name()
	}
	return s, nil
}

// servers returns the size of the cluster, from a server's configured routes.
func (t *Target) servers(ctx context.Context, n node.Node) (int, error) {
	var decoded struct {
		Cluster struct{ URLs []string }
	}
	err := t.get(ctx, n, "/varz", &decoded)
	return len(decoded.Cluster.URLs) + 1, err
}
