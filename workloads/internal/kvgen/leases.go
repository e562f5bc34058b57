package kvgen

import (
	"time"

	"github.com/sunder-dev/sunder/harness/history/mvcc"
)

// neverGranted is below the lease IDs of other workloads, and far above those that are in use.
const neverGranted = 1 << 47

// LeaseInUse returns one of the few current lease IDs. The first client to request it is granted it. Each second, one
// ID is left to expire and a new one is added, so that leases begin and end throughout the run.
func (s *Fields) LeaseInUse() int64 {
	const inUse = 4
	return int64(s.Elapsed/time.Second) + s.Int64N(inUse) + 1
}

// Grantable reports whether a lease ID is one that clients ask to be granted.
func Grantable(id int64) bool { return id > 0 && id < neverGranted }

// leaseID returns a current lease ID, or occasionally one that cannot exist.
func (s *Fields) leaseID() int64 {
	if s.IntN(16) == 0 {
		return oneOf[int64](s, 0, -1, neverGranted)
	}
	return s.LeaseInUse()
}

// Grant generates a LeaseGrantRequest for an ID; with 0, the store chooses. Most leases expire within seconds.
func (s *Source) Grant(id int64) mvcc.Op {
	ttl := 2 + s.Int64N(8)
	if s.IntN(10) == 0 {
		ttl = oneOf[int64](s, -1, 0, 1, mvcc.MaxTTL, mvcc.MaxTTL+1)
	}
	return mvcc.Op{Grant: &mvcc.Lease{ID: id, TTL: ttl}}
}

// KeepAlive generates a LeaseKeepAliveRequest.
func (s *Source) KeepAlive() mvcc.Op { return mvcc.Op{KeepAlive: &mvcc.Lease{ID: s.leaseID()}} }

// Revoke generates a LeaseRevokeRequest.
func (s *Source) Revoke() mvcc.Op { return mvcc.Op{Revoke: &mvcc.Lease{ID: s.leaseID()}} }

// TimeToLive generates a LeaseTimeToLiveRequest.
func (s *Source) TimeToLive() mvcc.Op {
	return mvcc.Op{TimeToLive: &mvcc.Lease{ID: s.leaseID(), Keys: s.IntN(4) > 0}}
}
