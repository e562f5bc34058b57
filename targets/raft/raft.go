// Package raft is the target for sunder's built-in Raft, a key-value store in which bugs can be planted. It is meant
// for users: call [ServeIfNode] first in main or TestMain, and create the target with [New].
package raft

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/builtin"
	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
	raftnode "github.com/sunder-dev/sunder/targets/raft/internal/node"
)

// Target launches nodes of the built-in Raft.
type Target struct {
	// Program is a binary with the subcommand raftd, which it gets by calling [ServeIfNode] first. If Program is empty,
	// the fleet chooses; the local fleet uses the running binary.
	Program string
	// Flags are passed to raftd in addition to those derived from the placement.
	Flags []string
	// Times is the timing that results from Flags and raftd's defaults.
	Times history.Timing
	// Kept is the maximum length of a node's log under the same settings.
	Kept uint64
}

var _ interface {
	target.CheckerSelector
	target.ClaimParser
	target.DirectCaller
	target.MajorityServer
	target.LeaderMover
	target.LogCompactor
	target.MembershipChanger
	target.Operator
	target.StatusReporter
	target.StepParser
	target.StorageReader
	target.TimingReporter
} = (*Target)(nil)

// LogKept implements [target.LogCompactor].
func (t *Target) LogKept() uint64 { return t.Kept }

// Timing implements [target.TimingReporter].
func (t *Target) Timing() history.Timing { return t.Times }

// Ports implements [target.Target].
func (t *Target) Ports() []string { return []string{builtin.PortPeer, builtin.PortClient} }

// Spec implements [target.Target].
func (t *Target) Spec(p node.Placement) node.Spec {
	placement := builtin.Flags(serverID(p.Node, p.Incarnation), p)
	command := slices.Concat([]string{cmp.Or(t.Program, p.Program), "raftd"}, placement, t.Flags)
	return node.Spec{Name: p.Node, Command: command, DataDir: p.DataDir}
}

// Dial implements [target.Target]. Nothing is sent yet.
func (t *Target) Dial(_ context.Context, n node.Node) (target.Client, error) {
	return kvhttp.NewClient(n.Addr(builtin.PortClient)), nil
}

// DirectCalls implements [target.DirectCaller].
func (*Target) DirectCalls() bool { return true }

// MajorityServes implements [target.MajorityServer].
func (*Target) MajorityServes() bool { return true }

// Can implements [target.Target].
func (t *Target) Can() []capability.Name {
	return []capability.Name{
		capability.KV, capability.CAS, capability.Txn, capability.TxnRegister, capability.Leader, capability.MoveLeader,
		capability.SaveSnapshot, capability.ReplaceMember, capability.Clock,
	}
}

// operations maps each maintenance operation to its HTTP path.
var operations = map[capability.Name]string{capability.MoveLeader: "/transfer", capability.SaveSnapshot: "/snapshot"}

// Operate implements [target.Operator].
func (t *Target) Operate(ctx context.Context, n node.Node, what capability.Name) error {
	path, known := operations[what]
	if !known {
		return fmt.Errorf("%s: %w", what, target.ErrNotApplied) // nothing was sent
	}
	c := kvhttp.NewClient(n.Addr(builtin.PortClient))
	defer c.Close()
	var answer kvhttp.Reply
	code, err := c.Do(ctx, http.MethodPost, path, nil, &answer)
	switch {
	case err != nil:
		return err
	case code == http.StatusConflict: // the node refused before it started
		return fmt.Errorf("%s: %w", answer.Error, target.ErrNotApplied)
	case code != http.StatusOK:
		return fmt.Errorf("%s: %d: %s", what, code, answer.Error)
	}
	return nil
}

// Checkers implements [target.CheckerSelector].
func (t *Target) Checkers() []string { return []string{"state", "leader", "monotonic"} }

// Ready implements [target.Target].
func (t *Target) Ready(ctx context.Context, n node.Node) error {
	return target.KnowsLeader(ctx, t, n)
}

// Status implements [target.StatusReporter].
func (t *Target) Status(ctx context.Context, n node.Node) (history.Status, error) {
	var s raftnode.Status
	if err := builtin.Status(ctx, n, &s); err != nil {
		return history.Status{}, err
	}
	return history.Status{
		Role: s.Role, Term: s.Term, Leader: s.Leader, Commit: s.Commit, Applied: s.Applied,
		Hash: fmt.Sprintf("%016x", s.Hash),
	}, nil
}

// Claim implements [target.ClaimParser]: a node logs one line when it becomes leader.
func (t *Target) Claim(line []byte) (term uint64, ok bool) { return builtin.Claim(line) }

// stepOfMessage maps log messages, other than "became leader", to protocol events.
var stepOfMessage = map[string]string{
	"became candidate":   history.StepCandidate,
	"became follower":    history.StepFollower,
	"voted":              history.StepVote,
	"sends snapshot":     history.StepSendsSnapshot,
	"installed snapshot": history.StepInstalledSnapshot,
}

// StepKinds implements [target.StepParser].
func (t *Target) StepKinds() []string { return slices.Sorted(maps.Values(stepOfMessage)) }

// ParseStep implements [target.StepParser].
func (t *Target) ParseStep(line []byte) (what history.Step, ok bool) {
	var decoded struct {
		Msg string
		To  string // the receiver of a snapshot
		history.Step
	}
	if json.Unmarshal(line, &decoded) != nil {
		return what, false
	}
	what = decoded.Step
	what.What = stepOfMessage[decoded.Msg]
	what.For, _, _ = strings.Cut(cmp.Or(what.For, decoded.To), ".") // without the incarnation
	return what, what.What != ""
}
