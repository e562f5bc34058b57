package target

import (
	"context"
	"errors"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// StatusReporter is a target whose members report their role, term and progress.
type StatusReporter interface {
	// Status asks one member about itself. A member that leads has the Role "leader". Leader is the node name of the
	// leader that the member knows of, such as "n2", or is empty.
	Status(ctx context.Context, n node.Node) (history.Status, error)
}

// KnowsLeader implements [Target].Ready for targets with leaders: a member is ready if it reports who the leader is.
func KnowsLeader(ctx context.Context, r StatusReporter, n node.Node) error {
	s, err := r.Status(ctx, n)
	if err == nil && s.Leader == "" {
		err = errors.New("it knows no leader")
	}
	return err
}

// Hasher is a target whose members can hash their state, so that diverged members are detected.
type Hasher interface {
	// Hash returns the hash of a member's state at a revision. If the revision is 0, or the member no longer has it,
	// Hash returns that of the current state.
	Hash(ctx context.Context, n node.Node, revision uint64) (history.Hash, error)
}

// PastHasher is a [Hasher] whose members can cheaply return the hash of their state at a past revision. Their states
// can therefore be compared while clients write.
type PastHasher interface {
	Hasher
	// HashesPast reports whether the feature is available.
	HashesPast() bool
}

// PartHasher is a target whose members replicate more than a [Hasher] covers, such as sessions or the member list.
// These parts are compared at the end of a run, and whenever a fault pauses the clients.
type PartHasher interface {
	// HashParts returns a hash of each part of a member's own state, with its name in Part. Its Revision is an index at
	// which all members must have the same hash. It fails if the member cannot tell that index now.
	HashParts(ctx context.Context, n node.Node) ([]history.Hash, error)
}

// StorageReader is a target that can decode the persistent Raft state of its members, for the checker stored.
type StorageReader interface {
	// Stored reads the data directory of a member that has no process. It must not change the files. It ignores a
	// write that a crash has torn, as the member would. If the member has stored nothing yet, the result is empty.
	Stored(ctx context.Context, dataDir string) (history.Stored, error)
}

// LoadParser is a [StorageReader] whose members log, at each start, what they have loaded. The checker stored compares
// that with their files. The last entry that Stored returns must be the last of the member's log.
type LoadParser interface {
	// Loaded returns the state if the line reports it.
	Loaded(line []byte) (s history.LogState, ok bool)
}

// LogCompactor is a target whose members compact their logs. A member that falls further behind is sent a snapshot.
type LogCompactor interface {
	// LogKept returns the largest number of entries that a member keeps.
	LogKept() uint64
}

// VoterReporter is a [StatusReporter] whose servers may change the set of voters by themselves.
type VoterReporter interface {
	// Voters returns the nodes that voted according to the last status of a node, or nil if they are unknown.
	Voters(node string) []string
}
