package described

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

const portClient = "client"

// Target is a described system. [New] wraps it in other types if its members report a status or log their elections.
type Target struct {
	description Description
	flags       []string
	built       string // the program that Build has made
	roles       []target.NodeRole
	builtins    []target.Target // of roles
	ports       []string        // of members and roles
	directory   directory
	keys        numbering
	services    maelstromServices
	drivers     drivers
	shards      http.Transport // shared by the clients of a sharded target, which change members at most calls
	driverExits atomic.Int32   // consecutive drivers that exited before becoming ready
	transfers   atomic.Uint32  // those for which the target chose the receiver
	statuses    sync.Map       // each member's last answer to the HTTP status, as printable text
}

var _ interface {
	target.Adaptive
	target.Adviser
	target.APIReporter
	target.Builder
	target.CheckerSelector
	target.ClientFlagger
	target.ClientLimiter
	target.CompanionHost
	target.ConsistencyReporter
	target.DefaultsProvider
	target.DirectCaller
	target.MajorityServer
	target.MembershipChanger
	target.Operator
	target.FaultExcluder
	target.FleetRequirer
	target.Initializer
	target.LeaderServed
	target.LogCompactor
	target.Namer
	target.OperationLocator
	target.OrderedStarter
	target.PlacementReceiver
	target.ReadinessParser
	target.RequestRelay
	target.RoleProvider
	target.Sharded
	target.SizeChecker
	target.StackDumper
	target.StepParser
	target.Tappable
	target.TraitReporter
	target.UncheckedReporter
	target.UpstreamBugLister
	target.LibraryReporter
	target.MistakeReporter
} = (*Target)(nil)

// New returns the target for a description from [Parse] or [Read]. A flag of the form --NAME=VALUE sets one of
// [Description].Flags, and all others are appended to each member's arguments.
func New(d Description, flags ...string) (target.Target, error) {
	return Builtins(nil).New(d, flags...)
}

var errUnchecked = errors.New("the description has not been checked; described.Parse does that")

// New is like the function [New], for a description whose roles may be these targets.
func (b Builtins) New(d Description, flags ...string) (target.Target, error) {
	if d.dir == "" {
		return nil, errUnchecked
	}
	flags, err := d.setFlags(flags)
	if err != nil {
		return nil, err
	}
	d.implyClaim()
	d.findSecrets()
	d.mistakes = make(chan error, 1)
	t := &Target{description: d, flags: flags, ports: d.Ports}
	t.shards.MaxIdleConnsPerHost, t.shards.DisableCompression = math.MaxInt, true
	if err := t.addRoles(b); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	hasStatus := d.hasStatus()
	moves := d.namesReceiver() && d.clientsCan(capability.KV) // each leader is tested with a write of a key
	switch {
	case moves && d.claim != nil:
		return claimingMoving{&claimingReporter{&reporting{t}}}, nil
	case moves:
		return moving{&reporting{t}}, nil
	case hasStatus && d.claim != nil:
		return &claimingReporter{&reporting{t}}, nil
	case hasStatus:
		return &reporting{t}, nil
	case d.claim != nil:
		return &claiming{t}, nil
	}
	return t, nil
}

// setFlags sets the flags that the file declares, and returns the others.
func (d *Description) setFlags(flags []string) (others []string, err error) {
	d.Flags = maps.Clone(d.Flags)
	for _, flag := range flags {
		name, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		if _, declared := d.Flags[name]; declared {
			d.Flags[name] = value
		} else {
			others = append(others, flag)
		}
	}
	d.flagsSet = true
	field, err := d.checkTemplates() // they may take other branches now
	switch {
	case err == nil:
		return others, nil
	case len(others) < len(flags):
		return nil, fmt.Errorf("with the target flags %s: %s: %w", strings.Join(flags, " "), field, err)
	}
	return nil, fmt.Errorf("%s: %w", field, err)
}

// Close stops the idle driver processes, and closes the idle connections.
func (t *Target) Close() error {
	t.shards.CloseIdleConnections()
	err := t.drivers.Close()
	for _, builtin := range t.builtins {
		if c, ok := builtin.(io.Closer); ok {
			err = errors.Join(err, c.Close())
		}
	}
	return err
}

// MostClients returns the recommended maximum number of clients, or 0 for no limit.
func (t *Target) MostClients() int { return t.description.mostClients() }

// Name returns the target's name in runs.
func (t *Target) Name() string { return t.description.Name }

// Ports implements [target.Target].
func (t *Target) Ports() []string { return t.ports }

// DirectCalls implements [target.DirectCaller].
func (*Target) DirectCalls() bool { return true }

// ClientFlags returns the target flags that a client in another process needs.
func (t *Target) ClientFlags() map[string]string { return t.description.Flags }

// OnlyLeaderServes implements [target.LeaderServed].
func (t *Target) OnlyLeaderServes() bool { return t.description.Serves == servesLeader }

// ServesByKey implements [target.Sharded].
func (t *Target) ServesByKey() bool { return t.description.Serves == servesByKey }

// Can implements [target.Target].
func (t *Target) Can() []capability.Name {
	d := &t.description
	can := append(d.clientCapabilities(), d.operatorCapabilities()...)
	if d.hasStatus() || d.claim != nil || t.OnlyLeaderServes() {
		can = append(can, capability.Leader)
	}
	if d.tapped() {
		can = append(can, capability.RaftMessages)
	}
	return append(can, t.description.Build.capabilities()...)
}

// Spare implements [target.FaultExcluder].
func (t *Target) Spare() (spared []capability.Name) {
	if t.description.Volatile {
		spared = append(spared, capability.NodeKill)
	}
	if t.description.preparesOnce() {
		spared = append(spared, capability.NodeWipe, capability.NodeRot)
	}
	return spared
}

// Announces implements [target.ReadinessParser].
func (t *Target) Announces() bool { return t.description.readyLog != nil }

// Serves implements [target.ReadinessParser].
func (t *Target) Serves(line []byte) bool { return t.description.readyLog.Match(line) }

// Needs implements [target.FleetRequirer].
func (t *Target) Needs() (needs []capability.Name) {
	d := &t.description
	if d.SameAddresses || len(d.Roles) > 0 || d.usesOthersPorts() || d.addsByAddress() {
		needs = append(needs, capability.NodeAddress)
	}
	if d.Image != "" {
		needs = append(needs, capability.NodeImage)
	}
	return needs
}

// Checkers implements [target.CheckerSelector].
func (t *Target) Checkers() (names []string) {
	if t.description.SingleLeader {
		names = append(names, "leader:single")
	}
	if t.description.claim != nil || t.description.Status != nil && t.description.Status.Exact {
		names = append(names, "leader")
	}
	if t.description.tapped() {
		names = append(names, "wire")
	}
	return names
}

// Ready implements [target.Target].
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	if err := t.services.connect(ctx, &t.description, n); err != nil {
		return err
	}
	if err := t.description.ready(ctx, n); err != nil || t.description.Driver == nil {
		return err
	}
	return t.tryDriver(ctx, n)
}

// ready checks that a node accepts connections or, if the description has a path for that, says that it is ready.
func (d *Description) ready(ctx context.Context, n node.Node) error {
	if d.Ready == "" {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", n.Addr(portClient))
		if err != nil {
			return err
		}
		return conn.Close()
	}
	c := newClient(*d, n.Addr(portClient))
	defer c.Close()
	_, err := c.get(ctx, d.Ready)
	return err
}

// Dial implements [target.Target]. Nothing is sent yet.
func (t *Target) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	_, made := transacts[t.description.Maelstrom]
	client := newClient(t.description, n.Addr(portClient))
	if t.ServesByKey() {
		client.members, client.http.Transport = &t.directory, &t.shards
	}
	switch {
	case t.description.Driver.calls():
		return t.drivers.take(ctx, t, n)
	case made:
		return &transacting{client}, nil
	case t.description.Maelstrom != "":
		return &numbered{client, &t.keys}, nil
	default:
		return client, nil
	}
}

// The members of a claiming target log their elections. Those of a claimingReporter also report a status.
type (
	claiming         struct{ *Target }
	claimingReporter struct{ *reporting }
)

var (
	_ target.ClaimParser = (*claiming)(nil)
	_ target.ClaimParser = (*claimingReporter)(nil)
)

func (t *claiming) Claim(line []byte) (term uint64, ok bool) { return t.claimIn(line) }

func (t *claimingReporter) Claim(line []byte) (term uint64, ok bool) { return t.claimIn(line) }

func (t *Target) claimIn(line []byte) (term uint64, ok bool) {
	found := t.description.claim.FindSubmatch(line)
	if found == nil {
		return 0, false
	}
	term, err := strconv.ParseUint(string(found[1]), 10, 64)
	if err != nil {
		return 0, true // 0 is an invalid term, so the history's reader reports the claim and the verdict is unknown
	}
	return term, true
}

// Mistakes delivers the first mistake in the file that an answer shows. The harness then ends the run.
func (t *Target) Mistakes() <-chan error { return t.description.mistakes }
