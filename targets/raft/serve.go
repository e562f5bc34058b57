package raft

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/sunder-dev/sunder/harness/clock"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/builtin"
	"github.com/sunder-dev/sunder/targets/raft/internal/core"
	raftnode "github.com/sunder-dev/sunder/targets/raft/internal/node"
)

// raftNode holds the flags of one node of the built-in Raft.
type raftNode struct {
	config          raftnode.Config
	id, peers, bugs string
}

// nodeOptions declares the flags of a node.
func nodeOptions(f *flag.FlagSet) *raftNode {
	n := &raftNode{config: raftnode.DefaultConfig()}
	cfg := &n.config
	f.StringVar(&n.id, "id", "", "this node: n1, n2, ...")
	f.StringVar(&n.peers, "peers", "", "all nodes, as n1=host:port,n2=host:port,...; this node listens on its own")
	f.StringVar(&cfg.Client, "client", "", "where to listen for clients")
	f.StringVar(&cfg.Dir, "dir", "", "data directory")
	f.DurationVar(&cfg.Heartbeat, "heartbeat", cfg.Heartbeat, "interval of a leader's heartbeats")
	f.DurationVar(&cfg.ElectionTimeout, "election-timeout", cfg.ElectionTimeout,
		"shortest election timeout; each is random, up to twice as long")
	f.DurationVar(&cfg.RequestTimeout, "request-timeout", cfg.RequestTimeout, "how long a request may take")
	f.Uint64Var(&cfg.SnapshotEvery, "snapshot-every", cfg.SnapshotEvery, "log entries between snapshots")
	f.Uint64Var(&cfg.SnapshotKeep, "snapshot-keep", cfg.SnapshotKeep,
		"log entries kept behind a snapshot for followers that lag")
	f.IntVar(&cfg.MaxEntries, "max-entries", cfg.MaxEntries, "maximum number of log entries in one message")
	f.IntVar(&cfg.MaxBytes, "max-bytes", cfg.MaxBytes,
		"maximum bytes of entries in one message; a single entry may exceed it")
	f.IntVar(&cfg.SnapshotBytes, "snapshot-bytes", cfg.SnapshotBytes,
		"log size in bytes that triggers an early snapshot")
	f.BoolVar(&cfg.PreVote, "pre-vote", cfg.PreVote, "ask whether an election could be won before starting it")
	f.BoolVar(&cfg.CheckQuorum, "check-quorum", cfg.CheckQuorum, "step down without contact to a quorum")
	f.Uint64Var(&cfg.Seed, "seed", 0, "seed of the election timeouts")
	f.BoolVar(&cfg.Vary, "vary", false,
		"randomize heartbeat, pre-vote, check-quorum, snapshots and message sizes at each start, from the seed")
	f.StringVar(&n.bugs, "bug", "", "planted bugs, separated by commas; see 'sunder list'")
	return n
}

// Config returns the configuration from the parsed flags. An error is a usage error.
func (n *raftNode) Config() (c raftnode.Config, err error) {
	c = n.config
	if c.Peers, err = parsePeers(n.peers); err != nil {
		return c, err
	}
	if c.ID, err = raftnode.ParseID(n.id); err != nil {
		return c, err
	}
	c.Bugs, err = parseBugs(n.bugs)
	return c, err
}

// serve runs a node until ctx is done or the harness that started it exits. It logs to out.
func serve(ctx context.Context, c raftnode.Config, out io.Writer) error {
	ctx, err := node.Watchdog(ctx)
	if err != nil {
		return err
	}
	if c.Clock, err = clock.Own(); err != nil {
		return err
	}
	return raftnode.Run(ctx, c, slog.New(slog.NewJSONHandler(out, nil)))
}

// role returns the subcommand that runs a node.
func role() *target.Subcommand {
	return &target.Subcommand{
		Name: "raftd", About: "Run one node of the built-in Raft",
		Help: `'sunder run' starts such nodes itself; start one
yourself to debug it. The client API is HTTP and JSON: GET, PUT and DELETE /kv/{key},
POST /kv/{key}/cas, GET /status.`,
		Example: `  sunder raftd --id n1 --peers n1=127.0.0.1:7001 --client 127.0.0.1:8001 --dir /tmp/n1
  curl -X PUT -d '{"value": "1"}' http://127.0.0.1:8001/kv/x`,
		New: func(flags *flag.FlagSet) func([]string) (target.Serve, error) {
			n := nodeOptions(flags)
			return func([]string) (target.Serve, error) {
				c, err := n.Config()
				return func(ctx context.Context, _, log io.Writer) error { return serve(ctx, c, log) }, err
			}
		},
	}
}

// ServeIfNode runs a node and never returns if the process was started as one. Nodes are child processes of the same
// binary, so programs and tests that use the built-in Raft must call it first in main or TestMain.
func ServeIfNode() {
	builtin.ServeIfNode("raftd", func(set *flag.FlagSet) func() error {
		n := nodeOptions(set)
		return func() error {
			c, err := n.Config()
			if err != nil {
				return err
			}
			return serve(context.Background(), c, os.Stderr)
		}
	})
}

func parsePeers(list string) (map[core.ID]string, error) {
	names, addrs, err := builtin.ParsePeers(list)
	if err != nil {
		return nil, err
	}
	peers := map[core.ID]string{}
	for _, name := range names {
		id, err := raftnode.ParseID(name)
		if err == nil && id.Incarnation() > 0 {
			err = fmt.Errorf("%v must not have an incarnation number", id)
		}
		if err != nil {
			return nil, fmt.Errorf("--peers: %w", err)
		}
		peers[id] = addrs[name]
	}
	return peers, nil
}
