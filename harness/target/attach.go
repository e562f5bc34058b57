package target

import (
	"context"
	"crypto/tls"

	"github.com/sunder-dev/sunder/harness/node"
)

// Attachable is a target whose clients can share a running cluster with other users. Each method calls one member, and
// may be repeated.
//
// The target must also be a [StatusReporter], [VersionReporter], [ClaimParser], [AlarmParser], [Operator],
// [CaveatReporter] and io.Closer. Its clients must implement workloads.KV and workloads.Transactor.
type Attachable interface {
	// SetAccess is called before the first connection.
	SetAccess(a Access)
	Identify(ctx context.Context, n node.Node) (Identity, error)
	// Reserve stores owner under a key for about a minute, or extends that time. It returns the owner that the key has
	// afterwards, which is another one if the key was taken. Release removes the key if it has that owner.
	Reserve(ctx context.Context, n node.Node, key, owner string) (holder string, err error)
	Release(ctx context.Context, n node.Node, key, owner string) error
	// HasPrefix reports whether any key begins with a prefix, and DeletePrefix deletes those keys.
	HasPrefix(ctx context.Context, n node.Node, prefix string) (bool, error)
	DeletePrefix(ctx context.Context, n node.Node, prefix string) error
}

// Access says how clients connect to a cluster. The zero value uses neither TLS nor authentication.
type Access struct {
	TLS *tls.Config
	// Secret is the password of User, or a token in a system without passwords.
	User, Secret string
}

// Identity identifies a member of a cluster that sunder did not start.
type Identity struct {
	Cluster, Member string
	// Voters is the number of members that vote, as far as this one knows.
	Voters int
}

// VoterKeeper is an [Attachable] system that can be configured to remove a voter that is down. Other systems never do
// that. KeepsVoters returns an error if the cluster of n would do it.
type VoterKeeper interface {
	KeepsVoters(ctx context.Context, n node.Node, voters int) error
}
