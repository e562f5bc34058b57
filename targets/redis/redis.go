// Package redis is the target for Redis with Sentinel. Its [Target] and [Entry] are meant for users.
//
// The primary acknowledges writes before it replicates them, and the sentinels promote a replica when they lose contact
// with it. As Redis documents, a partition can leave two primaries for a while, and the writes of one are then lost.
package redis

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// The ports of a member. Clients and replicas share the server's port.
const (
	portServer   = "client"
	portSentinel = "sentinel"
)

// primaryName is the name under which the sentinels monitor the primary.
const primaryName = "main"

// Programs of a member.
const (
	serverProgram   = "redis-server"
	sentinelProgram = "redis-sentinel"
)

// The sentinels' timeouts.
const (
	downAfter       = time.Second
	failoverTimeout = 5 * time.Second
)

// Entry returns the catalogue entry of Redis with Sentinel.
func Entry() target.Entry {
	return target.Entry{
		About:     "Redis with Sentinel, as installed on this machine; a failover can lose acknowledged writes",
		Installed: true,
		Role: &target.Subcommand{
			Name: subcommand, About: "Run a Redis server with a sentinel beside it, as one member of a cluster",
			Help: `'sunder run --target redis'
starts such members itself; start one yourself to debug it. Both programs must be on PATH.`,
			Example:   "  sunder redisd --server 127.0.0.1:7001 --sentinel 127.0.0.1:8001 --servers 127.0.0.1:7001 --dir /tmp",
			Arguments: "-- [FLAGS OF REDIS-SERVER]",
			New: func(flags *flag.FlagSet) func([]string) (target.Serve, error) {
				m := serverOptions(flags)
				return func(more []string) (target.Serve, error) {
					return func(ctx context.Context, out, _ io.Writer) error { return m.Serve(ctx, more, out) }, nil
				}
			},
		},
		Files: func() (files []string, err error) {
			for _, program := range []string{serverProgram, sentinelProgram} {
				file, err := exec.LookPath(program)
				if err != nil {
					return nil, fmt.Errorf("%s is not on PATH; on Debian and Ubuntu: apt-get install redis-server redis-sentinel",
						program)
				}
				files = append(files, file)
			}
			return files, nil
		},
		Shell: func(clients []string) string {
			host, port, _ := strings.Cut(clients[0], ":")
			return "redis-cli -h " + host + " -p " + port + " info replication"
		},
		New: func(flags *flag.FlagSet) func(target.Config) (target.Target, error) {
			wait := flags.Int("wait", 0, "number of replicas that must confirm each write (WAIT)")
			replicas := flags.Int("min-replicas-to-write", 0,
				"number of connected replicas that the primary needs to accept writes")
			return func(c target.Config) (target.Target, error) {
				redis.SetLogger(silent{}) // the client's errors have the same information
				if *wait < 0 || *replicas < 0 {
					return nil, fmt.Errorf("--wait %d, --min-replicas-to-write %d: neither may be negative", *wait, *replicas)
				}
				return &Target{Wait: *wait, MinReplicas: *replicas, Flags: c.Arguments("--")}, nil
			}
		},
	}
}

// silent discards the client library's log.
type silent struct{}

func (silent) Printf(context.Context, string, ...any) {}

// Target launches servers with a sentinel each.
type Target struct {
	// Wait is the number of replicas that must confirm a write before a client treats it as successful.
	Wait int
	// MinReplicas is how many connected replicas the primary needs to take writes.
	MinReplicas int
	// Flags are passed to redis-server in addition to those derived from the placement.
	Flags []string

	addresses addressBook
}

var _ interface {
	target.CaveatReporter
	target.CheckerSelector
	target.FaultExcluder
	target.FleetRequirer
	target.LockProvider
	target.SizeChecker
	target.StatusReporter
	target.TimingReporter
} = (*Target)(nil)

// Caveat implements [target.CaveatReporter].
func (*Target) Caveat() string {
	return "Redis documents that its replication is asynchronous: acknowledged writes can be lost, and there can be two " +
		"primaries during a partition (WAIT and min-replicas-to-write make it rarer)"
}

// Timing implements [target.TimingReporter].
func (*Target) Timing() history.Timing {
	return history.Timing{Heartbeat: downAfter / 4, Election: downAfter}
}

// Ports implements [target.Target].
func (*Target) Ports() []string { return []string{portServer, portSentinel} }

// subcommand is the name of the command that runs a member.
const subcommand = "redisd"

// Spec implements [target.Target]. The first member is the initial primary.
func (t *Target) Spec(p node.Placement) node.Spec {
	var self node.Member
	var servers []string
	for _, m := range p.Members {
		servers = append(servers, m.Addr[portServer])
		if m.Name == p.Node {
			self = m
		}
	}
	command := []string{
		subcommand, "--server", self.Addr[portServer], "--sentinel", self.Addr[portSentinel], "--dir", p.DataDir,
		"--servers", strings.Join(servers, ","), "--",
		"--min-replicas-to-write", strconv.Itoa(t.MinReplicas), "--min-replicas-max-lag", "1",
	}
	return node.Spec{Name: p.Node, Self: true, Command: append(command, t.Flags...), DataDir: p.DataDir}
}

// Can implements [target.Target].
func (*Target) Can() []capability.Name {
	return []capability.Name{capability.KV, capability.CAS, capability.Lock, capability.Lease, capability.Leader}
}

// Spare implements [target.FaultExcluder]. It rules out disk faults, because by default a server syncs only
// once a second.
func (*Target) Spare() []capability.Name {
	return []capability.Name{capability.NodeDisk, capability.NodeFileNames}
}

// Needs implements [target.FleetRequirer]. Sentinels exchange addresses, so each server needs one that all peers can
// use.
func (*Target) Needs() []capability.Name { return []capability.Name{capability.NodeAddress} }

// Checkers implements [target.CheckerSelector].
func (*Target) Checkers() []string { return []string{"leader:single"} }

// Fits implements [target.SizeChecker].
func (*Target) Fits(nodes int) error {
	if nodes < 3 {
		return fmt.Errorf("a failover needs at least 3 nodes, got %d", nodes)
	}
	return nil
}

// Ready implements [target.Target]. The member's sentinel must know all others, or it could not fail over, and its
// server must be the primary or connected to it.
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	known, err := askSentinel(ctx, n)
	if err != nil {
		return err
	}
	server, err := info(ctx, n.Addr(portServer), "replication")
	switch {
	case err != nil:
		return err
	case known["flags"] != "master":
		return fmt.Errorf("its sentinel says that the primary is %s", known["flags"])
	case known["num-slaves"] != known["num-other-sentinels"] || known["num-slaves"] == "0":
		return fmt.Errorf("its sentinel knows %s replicas and %s other sentinels",
			known["num-slaves"], known["num-other-sentinels"])
	case server["role"] == "slave" && server["master_link_status"] != "up":
		return errors.New("it is not connected to the primary")
	}
	return t.addresses.learn(ctx, n)
}

// Status implements [target.StatusReporter]. The role comes from the server, and the leader and term from its sentinel.
func (t *Target) Status(ctx context.Context, n node.Node) (history.Status, error) {
	server, err := info(ctx, n.Addr(portServer), "replication")
	if err != nil {
		return history.Status{}, err
	}
	s := history.Status{Role: "follower", Vague: true}
	t.addresses.add(n.Addr(portServer), address{n.Name(), n.Addr(portServer)}) // in case Ready never succeeded
	if server["role"] == "master" {
		s.Role = "leader"
	}
	if known, err := askSentinel(ctx, n); err == nil { // the role alone is still useful
		s.Term, _ = strconv.ParseUint(known["config-epoch"], 10, 64) // 0 if it is malformed
		s.Term++                                                     // epochs start at 0, but terms at 1
		s.Leader = t.addresses.find(net.JoinHostPort(known["ip"], known["port"])).node
	}
	return s, nil
}

// info returns one section of the INFO of a server or a sentinel.
func info(ctx context.Context, addr, section string) (map[string]string, error) {
	c := single(addr)
	defer c.Close()
	text, err := c.Info(ctx, section).Result()
	if err != nil {
		return nil, err
	}
	return parseInfo(text), nil
}

// parseInfo returns the fields of an answer to INFO.
func parseInfo(text string) map[string]string {
	fields := make(map[string]string)
	for line := range strings.Lines(text) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
			fields[name] = value
		}
	}
	return fields
}

// askSentinel asks a member's sentinel about the primary.
func askSentinel(ctx context.Context, n node.Node) (map[string]string, error) {
	c := redis.NewSentinelClient(options(n.Addr(portSentinel)))
	defer c.Close()
	return c.Master(ctx, primaryName).Result()
}

const dialTimeout = time.Second

// options configures a client that never retries, because a resent command could be applied twice.
func options(addr string) *redis.Options {
	return &redis.Options{
		Addr: addr, MaxRetries: -1, PoolSize: 1, DialTimeout: dialTimeout, ContextTimeoutEnabled: true,
		DisableIdentity: true, Protocol: 2, DialerRetries: 1,
	}
}

func single(addr string) *redis.Client { return redis.NewClient(options(addr)) }
