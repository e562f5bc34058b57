package member

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/builtin"
	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
)

// TickTime is the interval of a member's logical clock.
const TickTime = 10 * time.Millisecond

// Target launches members of a protocol by running a subcommand of sunder itself.
type Target struct {
	// Command is the subcommand, and Args are its arguments in addition to those derived from the placement.
	Command string
	Args    []string
	// Warning describes the guarantees that the protocol lacks, if any.
	Warning string
	Times   history.Timing
	Judges  []string // the names of additional checkers
	// Leaderless marks a protocol in which every member serves requests and none leads.
	Leaderless bool
	// Majority marks a protocol that serves while any minority of its members has failed.
	Majority bool
}

var _ interface {
	target.CaveatReporter
	target.CheckerSelector
	target.ClaimParser
	target.DirectCaller
	target.MajorityServer
	target.StatusReporter
	target.TimingReporter
} = (*Target)(nil)

// Caveat implements [target.CaveatReporter].
func (t *Target) Caveat() string { return t.Warning }

// MajorityServes implements [target.MajorityServer].
func (t *Target) MajorityServes() bool { return t.Majority }

// Timing implements [target.TimingReporter].
func (t *Target) Timing() history.Timing { return t.Times }

// Checkers implements [target.CheckerSelector].
func (t *Target) Checkers() []string { return t.Judges }

// Ports implements [target.Target].
func (*Target) Ports() []string { return []string{builtin.PortPeer, builtin.PortClient} }

// Spec implements [target.Target].
func (t *Target) Spec(p node.Placement) node.Spec {
	command := slices.Concat([]string{t.Command}, builtin.Flags(p.Node, p), t.Args)
	return node.Spec{Name: p.Node, Self: true, DataDir: p.DataDir, Command: command}
}

// DirectCalls implements [target.DirectCaller].
func (*Target) DirectCalls() bool { return true }

// Can implements [target.Target].
func (t *Target) Can() []capability.Name {
	can := []capability.Name{capability.KV, capability.CAS, capability.Clock}
	if !t.Leaderless {
		can = append(can, capability.Leader)
	}
	return can
}

// Ready implements [target.Target].
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	if t.Leaderless {
		_, err := t.Status(ctx, n)
		return err
	}
	return target.KnowsLeader(ctx, t, n)
}

// Dial implements [target.Target]. Nothing is sent yet.
func (*Target) Dial(_ context.Context, n node.Node) (target.Client, error) {
	return kvhttp.NewClient(n.Addr(builtin.PortClient)), nil
}

// Status implements [target.StatusReporter].
func (*Target) Status(ctx context.Context, n node.Node) (history.Status, error) {
	var s Status
	err := builtin.Status(ctx, n, &s)
	return history.Status{Role: s.Role, Term: s.Term, Leader: s.Leader, Applied: s.Applied, Hash: s.Hash}, err
}

// Claim implements [target.ClaimParser].
func (*Target) Claim(line []byte) (term uint64, ok bool) { return builtin.Claim(line) }

// Command holds the flags of a member's subcommand.
type Command struct {
	config config
	peers  string
	seed   uint64
}

// Options declares the flags of a member.
func Options(f *flag.FlagSet) *Command {
	c := &Command{config: config{Tick: TickTime, RequestTimeout: 2 * time.Second}}
	f.StringVar(&c.config.ID, "id", "", "this member: n1, n2, ...")
	f.StringVar(&c.peers, "peers", "", "all members, as n1=host:port,n2=host:port,...; this one listens on its own")
	f.StringVar(&c.config.Client, "client", "", "where to listen for clients")
	f.StringVar(&c.config.Dir, "dir", "", "data directory")
	f.Uint64Var(&c.seed, "seed", 0, "seed for random choices, such as timeouts")
	return c
}

// Begin creates a member's core. After a restart, remembered is its persistent state.
type Begin func(id string, members []string, seed uint64, remembered json.RawMessage) (Core, error)

// Role returns the subcommand that runs one member of a protocol. The function declare adds the protocol's flags, and
// returns a function that is called after they are parsed.
func Role(name, protocol string, declare func(*flag.FlagSet) func() (Begin, error)) *target.Subcommand {
	return &target.Subcommand{
		Name: name, About: "Run one member of " + protocol,
		Help: `'sunder run' starts such members itself; start one yourself to
debug it. The client API is HTTP and JSON: GET and PUT /kv/{key}, POST /kv/{key}/cas, GET /status.`,
		Example: "  sunder " + name + ` --id n1 --peers n1=127.0.0.1:7001 --client 127.0.0.1:8001 --dir /tmp
  curl -X PUT -d '{"value": "1"}' http://127.0.0.1:8001/kv/x`,
		New: func(flags *flag.FlagSet) func([]string) (target.Serve, error) {
			c, begin := Options(flags), declare(flags)
			return func([]string) (target.Serve, error) {
				b, err := begin()
				return func(ctx context.Context, _, log io.Writer) error { return c.Serve(ctx, b, log) }, err
			}
		},
	}
}

// Serve runs a member until ctx is done or the harness that started it exits. It logs to out.
func (c *Command) Serve(ctx context.Context, begin Begin, out io.Writer) error {
	config := c.config
	names, peers, err := builtin.ParsePeers(c.peers)
	if err != nil {
		return err
	}
	config.Peers = peers
	if _, ok := config.Peers[config.ID]; !ok {
		return fmt.Errorf("--id: %q is not in --peers", config.ID)
	}
	remembered, err := Remembered(config.Dir)
	if err != nil {
		return err
	}
	core, err := begin(config.ID, names, c.seed, remembered)
	if err != nil {
		return fmt.Errorf("restore the state of %s: %w", config.ID, err)
	}
	if ctx, err = node.Watchdog(ctx); err != nil {
		return err
	}
	return serve(ctx, config, core, slog.New(slog.NewJSONHandler(out, nil)))
}
