// Package targettest is a conformance test for targets, in the manner of testing/fstest. It is meant for users who
// write a target: call [Test] once.
//
// It first makes the checks that need no running system. Given a fleet, it then launches three members and checks that
// their clients behave as the harness and the workloads expect.
package targettest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/cluster"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// Config names the target to test.
type Config struct {
	Target target.Target
	// Fleet creates the fleet on which the target runs, and the test closes it. If Fleet is nil, only the checks
	// without a running system are made.
	Fleet func() (node.Fleet, error)
}

// patience limits each wait.
const patience = time.Minute

// callTimeout bounds one call.
const callTimeout = 5 * time.Second

// Test fails t if [Check] returns an error.
func Test(t *testing.T, c Config) {
	t.Helper()
	require.NoError(t, Check(t.Context(), c))
}

// Check tests a target and returns the first defect that it finds.
func Check(ctx context.Context, c Config) error {
	if err := checkOffline(ctx, c.Target); err != nil || c.Fleet == nil {
		return err
	}
	return checkRunning(ctx, c)
}

// placement returns a placement in a fictitious cluster of three members.
func placement(nodeName string, ports []string) node.Placement {
	p := node.Placement{Node: nodeName, DataDir: "/data/" + nodeName, Seed: 7, Program: "/program"}
	for i, name := range node.Names(3) {
		addr := map[string]string{}
		for j, port := range ports {
			addr[port] = fmt.Sprintf("10.0.0.%d:%d", i+1, 7001+j)
		}
		p.Members = append(p.Members, node.Member{Name: name, Addr: addr})
	}
	return p
}

// absentNode is a node whose address has no listener.
type absentNode struct {
	node.Node
	addr string
}

func (n absentNode) Name() string       { return "n1" }
func (n absentNode) Addr(string) string { return n.addr }

// checkOffline makes the checks that need no running system.
func checkOffline(ctx context.Context, t target.Target) error {
	ports := t.Ports()
	if len(ports) == 0 || len(ports) > 4 || len(slices.Compact(slices.Sorted(slices.Values(ports)))) != len(ports) {
		return fmt.Errorf("a target needs 1 to 4 ports with distinct names, got %q", ports)
	}
	for _, node := range node.Names(3) {
		p := placement(node, ports)
		spec := t.Spec(p)
		if !reflect.DeepEqual(spec, t.Spec(placement(node, ports))) {
			return errors.New("Spec is not pure: two calls with the same placement differ")
		}
		if spec.Name != node || len(spec.Command) == 0 || spec.Command[0] == "" || spec.DataDir != p.DataDir {
			return fmt.Errorf("the spec of %s is %+v", node, spec)
		}
		text := strings.Join(slices.Concat(spec.Command, spec.Env, slices.Sorted(maps.Values(spec.Files))), " ")
		for _, m := range p.Members {
			if host, _, _ := net.SplitHostPort(m.Addr[ports[0]]); !strings.Contains(text, host) {
				return fmt.Errorf("%s is not given the address of %s: %s", node, m.Name, text)
			}
		}
	}
	if w, ok := t.(target.ClaimParser); ok {
		for _, line := range []string{
			"", "leader", "{", `{"msg":`, strings.Repeat("x", 1<<20), "\x00\xff", "became leader at term",
		} {
			if term, claims := w.Claim([]byte(line)); claims {
				return fmt.Errorf("the line %.40q is mistaken for a claim to term %d", line, term)
			}
		}
	}
	return checkAbsent(ctx, t)
}

// checkAbsent checks that an absent member serves nothing, and that a call which was never sent fails definitely.
func checkAbsent(ctx context.Context, t target.Target) error {
	var listen net.ListenConfig
	l, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	n := absentNode{addr: l.Addr().String()}
	if err := l.Close(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := t.Ready(ctx, n); err == nil {
		return errors.New("a member that is not there is ready")
	}
	if r, ok := t.(target.StatusReporter); ok {
		if s, err := r.Status(ctx, n); err == nil {
			return fmt.Errorf("a member that is not there has the status %+v", s)
		}
	}
	c, err := t.Dial(ctx, n)
	if err != nil {
		return nil //nolint:nilerr // failing to dial is also correct
	}
	defer func() { _ = c.Close() }() // its error is irrelevant here
	kv, ok := c.(workloads.KV)
	if slices.Contains(t.Can(), capability.KV) != ok {
		return fmt.Errorf("the capabilities %v disagree with whether the client implements workloads.KV", t.Can())
	}
	if !ok {
		return nil
	}
	if _, err := kv.Write(ctx, "k", "1"); !errors.Is(err, target.ErrNotApplied) {
		return fmt.Errorf("a write to a closed port must return target.ErrNotApplied, got %w", err)
	}
	if _, _, err := kv.Read(ctx, "k"); err == nil {
		return errors.New("a read from a closed port succeeded")
	}
	return nil
}

// lines collects a node's output.
type lines struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *lines) all() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Split(l.text.String(), "\n")
}

// checkRunning tests a target on a fleet.
func checkRunning(ctx context.Context, c Config) (err error) {
	f, err := c.Fleet()
	if err != nil {
		return err
	}
	nodes := node.Names(3)
	logs := map[string]*lines{}
	for _, n := range nodes {
		logs[n] = &lines{}
	}
	running := cluster.New(c.Target, f, nodes, func(string) {})
	defer func() { err = errors.Join(err, running.Close()) }()
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	if err := running.Launch(ctx, 1, func(node string) io.Writer { return logs[node] }); err != nil {
		return err
	}
	serving, stop := context.WithTimeout(ctx, patience)
	defer stop()
	if err := running.Serving(serving); err != nil {
		return err
	}
	if err := claims(ctx, c.Target, running, logs); err != nil {
		return err
	}
	for _, suite := range []struct {
		needs  capability.Name
		prefix string
		check  func(context.Context, target.Target, *cluster.Cluster) error
	}{
		{capability.KV, "", keyValue},
		{capability.Lease, "leases: ", leases},
		{capability.Await, "waiting for changes: ", waits},
		{capability.Txn, "transactions: ", transactions},
		{capability.MVCC, "revisions: ", revisions},
	} {
		if slices.Contains(c.Target.Can(), suite.needs) {
			if err := suite.check(ctx, c.Target, running); err != nil {
				return fmt.Errorf("%s%w", suite.prefix, err)
			}
		}
	}
	if h, ok := c.Target.(target.Hasher); ok {
		if err := hashes(ctx, h, running); err != nil {
			return err
		}
	}
	return operations(ctx, c.Target, running)
}

// operations requests each maintenance operation that the target declares, and one that it does not.
func operations(ctx context.Context, t target.Target, c *cluster.Cluster) error {
	o, ok := t.(target.Operator)
	asked := slices.DeleteFunc([]capability.Name{
		capability.MoveLeader, capability.Defragment, capability.SaveSnapshot, capability.Compact,
	}, func(what capability.Name) bool { return !slices.Contains(t.Can(), what) })
	if len(asked) > 0 && !ok {
		return fmt.Errorf("the target declares the operations %v, but does not implement target.Operator", asked)
	}
	if !ok {
		return nil
	}
	if err := o.Operate(ctx, c.Node("n1"), "leap"); !errors.Is(err, target.ErrNotApplied) {
		return fmt.Errorf("an unsupported operation must return target.ErrNotApplied, got %w", err)
	}
	for _, what := range asked {
		if what != capability.MoveLeader {
			if err := o.Operate(ctx, c.Node("n1"), what); err != nil {
				return fmt.Errorf("%s: %w", what, err)
			}
			continue
		}
		var before []string
		err := harnesstest.Eventually(ctx, patience, "a leader", func() bool {
			before = c.View(ctx).Leaders
			return len(before) == 1
		})
		if err != nil {
			return err
		}
		if err := o.Operate(ctx, c.Node(before[0]), what); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
		err = harnesstest.Eventually(ctx, patience, before[0]+" hands leadership over", func() bool {
			now := c.View(ctx).Leaders
			return len(now) == 1 && now[0] != before[0]
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// claims checks that the leader's log records its election.
func claims(ctx context.Context, t target.Target, c *cluster.Cluster, logs map[string]*lines) error {
	w, ok := t.(target.ClaimParser)
	if !ok || !slices.Contains(t.Can(), capability.Leader) {
		return nil
	}
	leader := c.View(ctx).Leaders
	if len(leader) == 0 {
		return errors.New("the target declares leaders, but no member reports that it leads")
	}
	return harnesstest.Eventually(ctx, patience, "the log of "+leader[0]+" says that it leads", func() bool {
		return slices.ContainsFunc(logs[leader[0]].all(), func(line string) bool {
			term, ok := w.Claim([]byte(line))
			return ok && term > 0
		})
	})
}

// keyValue checks the reads, writes and, if supported, compare-and-set that the workloads rely on.
func keyValue(ctx context.Context, t target.Target, cluster *cluster.Cluster) (err error) {
	var clients []workloads.KV
	for _, name := range cluster.Nodes() {
		c, dialErr := t.Dial(ctx, cluster.Node(name))
		if dialErr != nil {
			return dialErr
		}
		defer func() { err = errors.Join(err, c.Close()) }()
		clients = append(clients, c.(workloads.KV))
	}
	first, second := clients[0], clients[1]
	holds := func(kv workloads.KV, want string) error {
		value, err := read(ctx, kv, "k")
		switch {
		case err != nil:
			return fmt.Errorf("read: %w", err)
		case value == nil && want != "" || value != nil && *value != want:
			return fmt.Errorf("the key holds %s, not %q", shown(value), want)
		}
		return nil
	}
	if err := holds(first, ""); err != nil {
		return fmt.Errorf("before anything was written: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	one, err := retry(ctx, func() (history.Stamp, error) { return first.Write(ctx, "k", "1") })
	if err != nil {
		return fmt.Errorf("write: %w", err)
	}
	if err := holds(second, "1"); err != nil {
		return fmt.Errorf("at another member after a write: %w", err)
	}
	change := second.CompareAndSet
	if !slices.Contains(t.Can(), capability.CAS) {
		change = func(ctx context.Context, key, _, value string) (history.Stamp, error) {
			return second.Write(ctx, key, value)
		}
	}
	two, err := retry(ctx, func() (history.Stamp, error) { return change(ctx, "k", "1", "2") })
	if err != nil {
		return fmt.Errorf("compare-and-set: %w", err)
	}
	if one.Version > two.Version || one.Revision > two.Revision {
		return fmt.Errorf("a change at %+v comes after one at %+v", two, one)
	}
	if slices.Contains(t.Can(), capability.CAS) {
		if err := refuses(ctx, first); err != nil {
			return err
		}
	} else if _, err := first.CompareAndSet(ctx, "k", "2", "3"); !errors.Is(err, target.ErrNotApplied) {
		return fmt.Errorf("an unsupported compare-and-set must return target.ErrNotApplied, got %w", err)
	}
	if err := holds(clients[2], "2"); err != nil {
		return fmt.Errorf("after two changes, and one that was refused: %w", err)
	}
	odd := "</script> \x00 \"é\" 漢字"
	if _, err := retry(ctx, func() (history.Stamp, error) { return first.Write(ctx, "odd/key ?&#", odd) }); err != nil {
		return fmt.Errorf("write of an odd value under an odd key: %w", err)
	}
	value, err := read(ctx, second, "odd/key ?&#")
	if err != nil || value == nil || *value != odd {
		return fmt.Errorf("an odd value was read as %s (%w)", shown(value), err)
	}
	return nil
}

// retry repeats a call while it fails definitely, which is normal during an election. A refusal is a result, and is not
// retried.
func retry(ctx context.Context, call func() (history.Stamp, error)) (at history.Stamp, err error) {
	_ = harnesstest.Eventually(ctx, patience, "a call is made", func() bool { // on a timeout, err has the reason
		at, err = call()
		return !errors.Is(err, target.ErrNotApplied) || errors.As(err, new(target.Refusal))
	})
	return at, err
}

// read is a read with [retry].
func read(ctx context.Context, kv workloads.KV, key string) (value *string, err error) {
	_, err = retry(ctx, func() (at history.Stamp, err error) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		value, at, err = kv.Read(ctx, key)
		return at, err
	})
	return value, err
}

// refuses checks that a compare-and-set with a wrong old value is refused. The key must hold 2.
func refuses(ctx context.Context, kv workloads.KV) error {
	var refusal target.Refusal
	_, err := retry(ctx, func() (history.Stamp, error) { return kv.CompareAndSet(ctx, "k", "1", "3") })
	if !errors.As(err, &refusal) {
		return fmt.Errorf("a compare-and-set that finds another value must return a target.Refusal, got %w", err)
	}
	if refusal.Known && (refusal.Found == nil || *refusal.Found != "2") {
		return fmt.Errorf("a compare-and-set found %s, and the key holds 2", shown(refusal.Found))
	}
	return nil
}

func shown(value *string) string {
	if value == nil {
		return "nothing"
	}
	return fmt.Sprintf("%q", *value)
}

// hashes checks that members in the same state report the same hash.
func hashes(ctx context.Context, h target.Hasher, cluster *cluster.Cluster) error {
	return harnesstest.Eventually(ctx, patience, "all members have the same hash at the same revision", func() bool {
		sums := map[string]bool{}
		for _, name := range cluster.Nodes() {
			hash, err := h.Hash(ctx, cluster.Node(name), 0)
			if err != nil {
				return false
			}
			sums[fmt.Sprint(hash.Revision, hash.Sum)] = true
		}
		return len(sums) == 1
	})
}
