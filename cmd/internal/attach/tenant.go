package attach

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/workloads"
)

// system is what the fleet needs of a target.
type system interface {
	target.Target
	target.Attachable
	target.StatusReporter
	target.VersionReporter
	logReader
	target.Operator
	target.CaveatReporter
	io.Closer
}

type logReader interface {
	target.ClaimParser
	target.AlarmParser
}

// A tenant is a target as one user among others. It does not embed the system: the harness would then find the methods
// that read all keys, move the leader or change members.
type tenant struct {
	logReader
	system system
	file   *File
	// losesMembers says that the run may inject a fault of the file.
	losesMembers bool
	// These are set when the fleet is opened.
	prefix string
	shell  shell

	written atomic.Int64 // bytes
	// lastIndeterminate is when the last write with an unknown outcome returned, or nil.
	lastIndeterminate atomic.Pointer[time.Time]
}

var _ interface {
	target.Adviser
	target.AlarmParser
	target.CaveatReporter
	target.CheckerSelector
	target.ClaimParser
	target.DirectCaller
	target.Operator
	target.StatusReporter
	target.UncheckedReporter
	target.VersionReporter
} = (*tenant)(nil)

func (t *tenant) Ports() []string { return t.system.Ports() }
func (t *tenant) Caveat() string  { return t.system.Caveat() }
func (t *tenant) Close() error    { return t.system.Close() }
func (*tenant) DirectCalls() bool { return true }

func (*tenant) Spec(p node.Placement) node.Spec { return node.Spec{Name: p.Node} }

func (t *tenant) Ready(ctx context.Context, n node.Node) error {
	return target.KnowsLeader(ctx, t, n)
}

func (t *tenant) VersionOf(ctx context.Context, n node.Node) (string, error) {
	version, err := t.system.VersionOf(ctx, n)
	return version, secret.MaskError(err)
}

func (t *tenant) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := t.system.Status(ctx, n)
	return s, secret.MaskError(err)
}

// shared are the capabilities that leave other users' data alone, and exclusive those that do not.
var (
	shared = []capability.Name{
		capability.KV, capability.CAS, capability.Txn, capability.TxnRegister, capability.Leader, capability.MoveLeader,
	}
	exclusive = []capability.Name{capability.Compact, capability.Defragment, capability.SaveSnapshot}
)

func (t *tenant) Can() []capability.Name {
	return slices.DeleteFunc(t.system.Can(), func(c capability.Name) bool {
		return !slices.Contains(shared, c) && (!t.file.Exclusive || !slices.Contains(exclusive, c))
	})
}

// Advice implements [target.Adviser].
func (t *tenant) Advice(c capability.Name) string {
	if slices.Contains(exclusive, c) && !t.file.Exclusive {
		return "it affects all users of the cluster, so the file must say exclusive: true"
	}
	if slices.Contains(t.system.Can(), c) {
		return "--attach allows only calls that stay below one prefix: " +
			"those of the workloads register, append, bank, counter, set and wr"
	}
	return ""
}

// Operate implements [target.Operator].
func (t *tenant) Operate(ctx context.Context, n node.Node, what capability.Name) error {
	if !slices.Contains(t.Can(), what) {
		return fmt.Errorf("%s is not allowed: %w", what, target.ErrNotApplied) // nothing was sent
	}
	if what == capability.Defragment {
		return secret.MaskError(n.(*attachedNode).defragment(ctx))
	}
	return secret.MaskError(t.system.Operate(ctx, n, what))
}

// Checkers implements [target.CheckerSelector].
func (t *tenant) Checkers() []string {
	if len(t.file.Logs) == 0 {
		return nil
	}
	return []string{"leader"}
}

// Unchecked implements [target.UncheckedReporter].
func (t *tenant) Unchecked() []string {
	unchecked := []string{"the members' states, disks and messages: only sunder's own keys were read"}
	if len(t.file.Logs) == 0 {
		unchecked = append(unchecked, "one leader per term, and panics: the file has no command for logs")
	}
	return unchecked
}

func (t *tenant) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	c, err := t.system.Dial(ctx, n)
	if err != nil {
		return nil, secret.MaskError(err)
	}
	return &client{t, c.(store)}, nil
}

// store is a client of a [system].
type store interface {
	target.Client
	workloads.KV
	workloads.Transactor
}

// A client puts the run's prefix before every key, and counts what it writes. It has no other calls.
type client struct {
	tenant *tenant
	store  store
}

var _ interface {
	workloads.KV
	workloads.Transactor
} = (*client)(nil)

func (c *client) Close() error { return c.store.Close() }

// spend returns an error if a write would exceed the file's limit.
func (c *client) spend(key, value string) error {
	t := c.tenant
	if t.written.Add(int64(len(t.prefix)+len(key)+len(value))) > t.file.MaxBytes {
		return target.Refusal{Reason: history.OverLimit}
	}
	return nil
}

// wrote notes the outcome of a write, and returns its error without the secret.
func (c *client) wrote(err error) error {
	if err != nil && !errors.Is(err, target.ErrNotApplied) {
		c.tenant.lastIndeterminate.Store(new(time.Now()))
	}
	return secret.MaskError(err)
}

func (c *client) Read(ctx context.Context, key string) (*string, history.Stamp, error) {
	value, at, err := c.store.Read(ctx, c.tenant.prefix+key)
	return value, at, secret.MaskError(err)
}

func (c *client) Write(ctx context.Context, key, value string) (at history.Stamp, err error) {
	if err = c.spend(key, value); err == nil {
		at, err = c.store.Write(ctx, c.tenant.prefix+key, value)
	}
	return at, c.wrote(err)
}

func (c *client) CompareAndSet(ctx context.Context, key, old, value string) (at history.Stamp, err error) {
	if err = c.spend(key, value); err == nil {
		at, err = c.store.CompareAndSet(ctx, c.tenant.prefix+key, old, value)
	}
	return at, c.wrote(err)
}

func (c *client) ReadAll(ctx context.Context, keys []string) ([]mvcc.KV, history.Stamp, error) {
	var prefixed []string
	for _, key := range keys {
		prefixed = append(prefixed, c.tenant.prefix+key)
	}
	read, at, err := c.store.ReadAll(ctx, prefixed)
	for i := range read {
		read[i].Key = strings.TrimPrefix(read[i].Key, c.tenant.prefix)
	}
	return read, at, secret.MaskError(err)
}

func (c *client) WriteAll(ctx context.Context, read []mvcc.KV, values map[string]string) (history.Stamp, error) {
	read, prefixed := slices.Clone(read), map[string]string{}
	for i := range read {
		read[i].Key = c.tenant.prefix + read[i].Key
	}
	for key, value := range values {
		if err := c.spend(key, value); err != nil {
			return history.Stamp{}, err
		}
		prefixed[c.tenant.prefix+key] = value
	}
	at, err := c.store.WriteAll(ctx, read, prefixed)
	return at, c.wrote(err)
}
