// Package zookeeper is the target for ZooKeeper. Its constructor [New] is meant for users.
//
// An ensemble orders all writes with ZAB, and each server answers reads from its local state. A silent client's session
// expires, which deletes its ephemeral znodes.
package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// The ports of a server: for replication, for elections, and for clients.
const (
	portPeer     = "peer"
	portElection = "election"
	portClient   = "client"
)

// The servers' timing.
const (
	tick      = 500 * time.Millisecond
	syncLimit = 4 // the ticks of silence after which a leader and a follower disconnect
)

// Consistency is a consistency mode for reads.
type Consistency string

// The consistency modes.
const (
	// Linear precedes each read with a dummy write. A server handles a client's calls in order, so the read sees every
	// write that completed before.
	Linear Consistency = "linear"
	// Sync precedes each read with a sync, as ZooKeeper's documentation advises. That is documented as not
	// linearizable: a deposed leader answers a sync without asking a quorum.
	Sync Consistency = "sync"
	// Local reads the server's local state.
	Local Consistency = "local"
)

var consistencies = []Consistency{Linear, Sync, Local}

// subcommand is the name of the command that runs a server.
const subcommand = "zookeeperd"

// Entry returns the catalogue entry of ZooKeeper.
func Entry() target.Entry {
	return target.Entry{
		About:     "ZooKeeper, as installed on this machine",
		Installed: true,
		Workloads: []string{"register,wait", "wait,register"},
		Files: func() ([]string, error) {
			p, err := find()
			if err != nil {
				return nil, err
			}
			return p.files()
		},
		Role: &target.Subcommand{
			Name: subcommand, About: "Run a ZooKeeper server, as one of an ensemble",
			Help: `'sunder run --target zookeeper'
starts such servers itself; start one yourself to debug it. It needs java on PATH, and ZooKeeper
from Debian's package libzookeeper-java, from Homebrew, or where ZOOKEEPER_HOME says.`,
			Example: `  sunder zookeeperd --id 1 --servers 1=127.0.0.1:2888:3888 --client 127.0.0.1:2181 --dir /tmp/zk
  echo srvr | nc 127.0.0.1 2181`,
			Arguments: "-- [NAME=VALUE OF ZOO.CFG]",
			New: func(flags *flag.FlagSet) func([]string) (target.Serve, error) {
				s := options(flags)
				return func(more []string) (target.Serve, error) {
					return func(ctx context.Context, out, _ io.Writer) error { return s.Serve(ctx, more, out) }, s.check(more)
				}
			},
		},
		Shell: func(clients []string) string {
			host, port, _ := net.SplitHostPort(clients[0])
			return "sh -c 'echo srvr | nc " + host + " " + port + "'"
		},
		New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
			consistency := flags.String("consistency", "",
				"consistency of reads: linear (after a write by the same client), sync or local (default linear)")
			return func(c target.Config) (target.Target, error) {
				t, err := New(Consistency(*consistency), c.Arguments(""))
				if err != nil {
					return nil, err
				}
				t.Home = os.Getenv(homeEnv)
				return t, nil
			}
		},
	}
}

// Target launches an ensemble of servers.
type Target struct {
	// Consistency is the consistency mode for reads.
	Consistency Consistency
	// Config holds lines for zoo.cfg in addition to those derived from the placement.
	Config []string
	// Home is the directory of an unpacked ZooKeeper release. If it is empty, the locations of packages and images are
	// searched.
	Home string

	mu      sync.Mutex
	leaders map[uint64]string // the nodes that reported leading, by epoch
}

var _ interface {
	target.CaveatReporter
	target.CheckerSelector
	target.ClaimParser
	target.DirectCaller
	target.MajorityServer
	target.FaultExcluder
	target.FleetRequirer
	target.LockProvider
	target.SizeChecker
	target.StackDumper
	target.StatusReporter
	target.StepParser
	target.TimingReporter
} = (*Target)(nil)

// StackDump implements [target.StackDumper].
func (*Target) StackDump(node.Placement) (node.Dump, bool) { return node.Dump{Signal: "SIGQUIT"}, true }

// New returns a target for a consistency mode, which defaults to [Linear], and extra lines for zoo.cfg.
func New(c Consistency, config []string) (*Target, error) {
	c = cmp.Or(c, Linear)
	if !slices.Contains(consistencies, c) {
		return nil, fmt.Errorf("ZooKeeper has no consistency %q; choose from %v", c, consistencies)
	}
	return &Target{Consistency: c, Config: config, leaders: map[uint64]string{}}, nil
}

// Caveat implements [target.CaveatReporter].
func (t *Target) Caveat() string {
	switch t.Consistency {
	case Sync:
		return "ZooKeeper documents that a sync and a read are not linearizable together: a sync does not ask a quorum"
	case Local:
		return "ZooKeeper documents that servers answer reads from local state, which may be stale"
	}
	return ""
}

// Timing implements [target.TimingReporter].
func (*Target) Timing() history.Timing {
	return history.Timing{Heartbeat: tick / 2, Election: syncLimit * tick}
}

// Ports implements [target.Target].
func (*Target) Ports() []string { return []string{portPeer, portElection, portClient} }

// Spec implements [target.Target].
func (t *Target) Spec(p node.Placement) node.Spec {
	var servers []string
	command := []string{subcommand}
	for i, m := range p.Members {
		_, election, _ := net.SplitHostPort(m.Addr[portElection])
		servers = append(servers, fmt.Sprintf("%d=%s:%s", i+1, m.Addr[portPeer], election))
		if m.Name == p.Node {
			command = append(command, "--id", strconv.Itoa(i+1), "--client", m.Addr[portClient])
		}
	}
	command = append(command, "--servers", strings.Join(servers, ","), "--dir", p.DataDir, "--")
	spec := node.Spec{Name: p.Node, Self: true, Command: append(command, t.Config...), DataDir: p.DataDir}
	if t.Home != "" {
		spec.Env = []string{homeEnv + "=" + t.Home}
	}
	return spec
}

// DirectCalls implements [target.DirectCaller].
func (*Target) DirectCalls() bool { return true }

// MajorityServes implements [target.MajorityServer].
func (*Target) MajorityServes() bool { return true }

// Can implements [target.Target].
func (*Target) Can() []capability.Name {
	return []capability.Name{capability.KV, capability.CAS, capability.Await, capability.Lock, capability.Leader}
}

// Spare implements [target.FaultExcluder]. It rules out disk faults: a server does not sync its first
// snapshot, so a power failure in its first seconds stops it for good ("No snapshot found, but there are log entries").
func (*Target) Spare() []capability.Name {
	return []capability.Name{capability.NodeDisk, capability.NodeFileNames}
}

// Needs implements [target.FleetRequirer]. Servers exchange addresses, so each needs one address that all peers can
// use.
func (*Target) Needs() []capability.Name { return []capability.Name{capability.NodeAddress} }

// Checkers implements [target.CheckerSelector].
func (*Target) Checkers() []string { return []string{"leader"} }

// Fits implements [target.SizeChecker].
func (*Target) Fits(nodes int) error {
	if nodes < 2 {
		return errors.New("an ensemble needs at least 2 nodes to hold elections")
	}
	return nil
}

// Ready implements [target.Target]. The server must follow or lead, and commit a new session and a write.
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	if _, err := srvr(ctx, n); err != nil {
		return err
	}
	c, err := t.Dial(ctx, n)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.(*client).fence(ctx)
}

// Status implements [target.StatusReporter]. A follower does not report its leader, so Status uses the server that
// reported leading the epoch of the follower's last transaction.
func (t *Target) Status(ctx context.Context, n node.Node) (history.Status, error) {
	reported, err := srvr(ctx, n)
	if errors.Is(err, errNotServing) {
		return history.Status{Role: "looking", Vague: true}, nil
	}
	if err != nil {
		return history.Status{}, err
	}
	zxid, err := strconv.ParseUint(strings.TrimPrefix(reported["Zxid"], "0x"), 16, 64)
	if err != nil {
		return history.Status{}, fmt.Errorf("zxid: %w", err)
	}
	s := history.Status{Role: reported["Mode"], Term: epoch(zxid), Vague: true}
	t.mu.Lock()
	defer t.mu.Unlock()
	if s.Role == "leader" && s.Term > 0 {
		t.leaders[s.Term] = n.Name()
	}
	s.Leader = t.leaders[s.Term]
	return s, nil
}

// epoch returns the upper half of a zxid.
func epoch(zxid uint64) uint64 { return zxid >> 32 }

// leads matches the log line of a leader that has gained a quorum (Leader.java: startZkServer).
var leads = regexp.MustCompile(`Leader.* - Have quorum of supporters, sids: \[[][0-9, ]*\]; ` +
	`starting up and setting last processed zxid: 0x([0-9a-f]+)\s*$`)

// Claim implements [target.ClaimParser]: a term is an epoch.
func (*Target) Claim(line []byte) (term uint64, ok bool) {
	m := leads.FindSubmatch(line)
	if m == nil {
		return 0, false
	}
	zxid, err := strconv.ParseUint(string(m[1]), 16, 64)
	return epoch(zxid), err == nil && epoch(zxid) > 0
}

// logEvents matches the log lines about snapshot transfers (LearnerHandler.java, Learner.java).
var logEvents = map[string]*regexp.Regexp{
	history.StepSendsSnapshot:     regexp.MustCompile(`LearnerHandler.* - Sending snapshot last zxid of peer is `),
	history.StepInstalledSnapshot: regexp.MustCompile(`Learner.* - Getting a snapshot from leader `),
}

// StepKinds implements [target.StepParser].
func (*Target) StepKinds() []string {
	return []string{history.StepSendsSnapshot, history.StepInstalledSnapshot}
}

// ParseStep implements [target.StepParser].
func (*Target) ParseStep(line []byte) (history.Step, bool) {
	for what, text := range logEvents {
		if text.Match(line) {
			return history.Step{What: what}, true
		}
	}
	return history.Step{}, false
}

// errNotServing reports a server that neither leads nor follows.
var errNotServing = errors.New("it is not serving requests")

// maxAnswer limits the size of a response.
const maxAnswer = 1 << 16

// srvr gets a server's status with the four-letter command of that name.
func srvr(ctx context.Context, n node.Node) (map[string]string, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", n.Addr(portClient))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // unblocks the read
	if _, err := io.WriteString(conn, "srvr"); err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(conn, maxAnswer))
	if err != nil {
		return nil, errors.Join(ctx.Err(), err)
	}
	return parseSrvr(string(text))
}

// parseSrvr returns the fields of an answer to srvr.
func parseSrvr(text string) (map[string]string, error) {
	if strings.Contains(text, "not currently serving requests") {
		return nil, errNotServing
	}
	reported := make(map[string]string)
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ": "); ok {
			reported[name] = value
		}
	}
	if reported["Mode"] != "leader" && reported["Mode"] != "follower" {
		return nil, fmt.Errorf("it says that its mode is %q", reported["Mode"])
	}
	return reported, nil
}
