package replay

import (
	"time"

	"github.com/sunder-dev/sunder/checkers/internal/excuse"
	"github.com/sunder-dev/sunder/harness/history"
)

// conditions are the facts of a run, apart from its calls, that decide which answers are legal.
type conditions struct {
	test           *history.Test // may be nil
	faults         []history.Fault
	excuses        *excuse.Ledger
	autoCompaction autoCompaction
	// shared says that other workloads make revisions too.
	shared     bool
	othersMade map[int64]bool // some of those revisions
	// mayHaveCustomLimits says that the store may not have the default limits on the size of requests.
	mayHaveCustomLimits bool
	// tolerated reports whether a finding leaves the verdict valid. It may be nil.
	tolerated func(*Finding) bool
}

type autoCompaction int

const (
	autoCompactionOff autoCompaction = iota
	autoCompactionOn
	autoCompactionUnknown
)

func conditionsOf(n *history.Notes) conditions {
	return conditions{
		test: n.Test, faults: n.Faults, excuses: excuse.ForNotes(n), autoCompaction: autoCompactionOf(n.Test),
		shared:              n.Test != nil && len(n.Test.Workloads) > 1,
		mayHaveCustomLimits: n.Test.Has(history.CustomLimits) || excuse.UnknownSettings(n.Test),
	}
}

func autoCompactionOf(t *history.Test) autoCompaction {
	switch may, does := excuse.MayCompactItself(t); {
	case does:
		return autoCompactionOn
	case may:
		return autoCompactionUnknown
	}
	return autoCompactionOff
}

// ttl converts a TTL in seconds on the members' clocks to real time.
func (c conditions) ttl(seconds int64) time.Duration {
	const longest = int64(history.Never/time.Second) / 4
	return c.test.Real(time.Duration(min(max(seconds, 0), longest)) * time.Second)
}

// expiry returns the earliest time at which a lease can expire after a call gave it a TTL in seconds.
func (c conditions) expiry(call call, ttl int64) time.Duration {
	at := call.Begin + c.ttl(ttl)
	if w, ok := c.excuses.Find(excuse.ClockFault, call.Node, call.Begin, at); ok {
		c.excuses.Count(excuse.ClockFault, call.Index)
		return max(call.Begin, w.From)
	}
	return at
}
