package target

import (
	"context"
	"time"

	"github.com/sunder-dev/sunder/harness/node"
)

// LockProvider is a target that has its own way to take locks and elect leaders: a client library, or a documented
// recipe. For other targets that have [capability.CAS], sunder stores a lease under a key instead.
type LockProvider interface {
	// Locker returns a lock client that knows all members. Its locks expire if the cluster does not hear from it for
	// ttl.
	Locker(members []node.Member, ttl time.Duration) (Locker, error)
}

// Locker is a lock client with its own session or leases. It is used by one goroutine at a time.
type Locker interface {
	// Acquire waits until it holds a lock, or ctx ends. After an error, the client does not act as a holder.
	Acquire(ctx context.Context, name string) (Tenure, error)
	// Close closes the client. Locks that were not released expire.
	Close(ctx context.Context) error
}

// Elector is a [Locker] that elects leaders by other means than locks.
type Elector interface {
	// Campaign waits until it is elected, or ctx ends.
	Campaign(ctx context.Context, election, candidate string) (Tenure, error)
}

// Tenure is an acquired lock, or a won election.
type Tenure interface {
	// Token returns the fencing token, which is higher for each later holder. A resource that remembers the highest
	// token can refuse the writes of earlier holders.
	Token() uint64
	// Lost is closed when the holder learns, from the cluster or from its own clock, that the lock may have expired.
	Lost() <-chan struct{}
	Release(ctx context.Context) error
}

// ClientFlagger is a target whose lock clients need some of its flags. A lock client is a process of its own, which
// creates the target anew with these [Config].Flags.
type ClientFlagger interface{ ClientFlags() map[string]string }

// CredentialProvider is a target whose lock clients need secrets, which must not appear on a command line. ClientEnv
// returns them as environment variables.
type CredentialProvider interface{ ClientEnv() []string }

// CompanionHost is a target whose package calls workloads.ServeIfNode in a process with these environment variables, so
// that a Go test needs no TestMain to start lock clients.
type CompanionHost interface{ CompanionEnv() []string }
