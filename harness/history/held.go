package history

import (
	"errors"
	"fmt"
	"time"
)

// Lost records that the holder of a lock learned, from the cluster or from its own clock, that the lock may have
// expired.
type Lost struct {
	// Process held Lock with the fencing token Token.
	Process int    `json:"process"`
	Lock    string `json:"lock"`
	Token   uint64 `json:"token"`
	// At is when the holder learned it, by the machine's clock.
	At time.Duration `json:"at_ns"`
}

func (l Lost) validate(now time.Duration) error {
	switch {
	case l.Lock == "":
		return errors.New("it names no lock")
	case l.Process < 0:
		return fmt.Errorf("process %d is not a client", l.Process)
	case l.At < 0 || l.At > now:
		return fmt.Errorf("its time %v is negative or later than its event at %v", l.At, now)
	}
	return nil
}

// LeaseOver returns the time within which a lease must have expired after it was last kept alive, provided that the
// cluster has had no faults and has served since then. It is longer than the TTL because Consul documents up to twice
// the TTL, and because a newly elected leader starts the time of all leases anew.
func LeaseOver(ttl time.Duration) time.Duration { return 2*ttl + 5*time.Second }

// Taken is the Err of a grant that failed because another client holds the key. Gone is the Err of a call that failed
// because the lease has ended.
const (
	Taken = "taken"
	Gone  = "gone"
)

// The reasons for which a store with revisions refuses an operation. They are recorded as the call's Err.
const (
	NoLease        = "no lease"          // the lease does not exist
	NoKey          = "no key"            // a put should keep the value or lease of a missing key
	Compacted      = "compacted"         // the revision was compacted
	FutureRevision = "a future revision" // the revision does not exist yet
	Conflict       = "conflict"          // a key that the transaction had read changed before it could write
)

// Stale is the Err of a write that a guarded resource refused because of its fencing token.
const Stale = "stale token"

// Guarded records how a resource handled a write from a client that held its lock, or believed so.
type Guarded struct {
	// Seq numbers the writes to the resource, from 1.
	Seq     uint64 `json:"seq"`
	Process int    `json:"process"` // the client that wrote
	Lock    string `json:"lock"`    // the lock that guards the resource
	// Token is the write's fencing token. Highest is the highest token of the earlier writes, or 0.
	Token   uint64 `json:"token"`
	Highest uint64 `json:"highest"`
	Value   uint64 `json:"value"` // the value that it wrote
	// Accepted says that the write was applied, and not refused because of its token.
	Accepted bool `json:"accepted"`
}

func (g Guarded) validate(last uint64) error {
	switch {
	case g.Lock == "":
		return errors.New("it names no lock")
	case g.Process < 0:
		return fmt.Errorf("process %d is not a client", g.Process)
	case g.Seq != last+1:
		return fmt.Errorf("write %d comes after write %d", g.Seq, last)
	}
	return nil
}
