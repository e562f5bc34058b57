package harness

import (
	"context"
	"crypto/tls"
	"io"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/programs"
)

// Access says how clients connect to a cluster. The zero value uses neither TLS nor authentication.
type Access struct {
	TLS *tls.Config
	// Secret is the password of User, or a token in a system without passwords.
	User, Secret string
}

// Configured is a target whose members may run from a user's configuration file.
type Configured interface {
	// Settings returns the effective settings, without secrets. It is nil if there is no such file.
	Settings() []history.Setting
}

// TraitReporter is a target whose version or settings decide which answers are legal.
type TraitReporter interface {
	// Traits says which traits the members of the test have.
	Traits() map[history.Trait]bool
}

// HazardReporter is a target that finds its dangerous settings itself, including defaults and combinations. For other
// targets, the command line looks for those of [TargetEntry].Hazards.
type HazardReporter interface{ Hazards() []history.Hazard }

// VoterReporter is a [Reporter] whose servers may change the set of voters by themselves.
type VoterReporter interface {
	// Voters returns the nodes that voted according to the last status of a node, or nil if they are unknown.
	Voters(node string) []string
}

// StockTimed is a target whose timeouts sunder shortens, unless a run measures failover time.
type StockTimed interface {
	// UseStockTimeouts is called before the launch. It does not override timeouts that the user gave.
	UseStockTimeouts()
}

// Warner is a target that can run as requested, although its vendor does not support that.
type Warner interface{ Warnings() []string }

// Partial is a target that hides a part of the system from the checkers.
type Partial interface {
	// Unchecked says what the verdict does not cover.
	Unchecked() []string
}

// Identity identifies a member of a cluster that sunder did not start.
type Identity struct {
	Cluster, Member string
	// Voters is the number of members that vote, as far as this one knows.
	Voters int
}

// Attachable is a target whose clients can share a running cluster with other users. Each method calls one member, and
// may be repeated.
type Attachable interface {
	// SetAccess is called before the first connection.
	SetAccess(a Access)
	Identify(ctx context.Context, n Node) (Identity, error)
	// Reserve stores owner under a key for about a minute, or extends that time. It returns the owner that the key has
	// afterwards, which is another one if the key was taken. Release removes the key if it has that owner.
	Reserve(ctx context.Context, n Node, key, owner string) (holder string, err error)
	Release(ctx context.Context, n Node, key, owner string) error
	// HasPrefix reports whether any key begins with a prefix, and DeletePrefix deletes those keys.
	HasPrefix(ctx context.Context, n Node, prefix string) (bool, error)
	DeletePrefix(ctx context.Context, n Node, prefix string) error
}

// Restorable is a target that can be rebuilt from a snapshot; see [Test].Restore.
type Restorable interface {
	// RestoreTools returns the programs that RestoreDisk finds in the cache.
	RestoreTools() []programs.Recipe
	// Save writes a member's snapshot, which includes every write that was acknowledged before the call.
	Save(ctx context.Context, n Node, w io.Writer) error
	// RestoreDisk prepares the empty data directory of a member, before it starts. RestoreCluster is then called at
	// one member, once all serve, and repeated until it succeeds. A system needs only one of the two.
	RestoreDisk(ctx context.Context, snapshot string, p Placement) error
	RestoreCluster(ctx context.Context, snapshot string, n Node) error
}

// Enumerable is a workload of registers that can name all its keys.
type Enumerable interface {
	// ReadAll returns a read of each key, given the number of calls so far.
	ReadAll(calls int) []Call
}
