package target

import "github.com/sunder-dev/sunder/harness/history"

// ConsistencyReporter is a target that says which consistency model it keeps. The verdict is then against that model.
type ConsistencyReporter interface {
	// Promise returns [Linearizable], [Sequential], [Eventual], or an isolation level such as "read-committed".
	Promise() string
}

// The promises other than isolation levels. Each includes the next.
const (
	Linearizable = "linearizable"
	Sequential   = "sequential"
	Eventual     = "eventual" // members converge, and no acknowledged write is lost
)

// MajorityServer is a target that may promise to tolerate the failure of any minority of its members. If MajorityServes
// is true, a run requires a healthy majority to serve while the others are down or cut off. It also probes the healthy
// members with each kind of call: each of them, or any if the target is [LeaderServed].
type MajorityServer interface{ MajorityServes() bool }

// CheckerSelector is a target or a workload that names checkers for its runs, in addition to those that judge every
// run.
type CheckerSelector interface{ Checkers() []string }

// CaveatReporter is a target that promises less than the checkers test for. Caveat says what it does not promise, so
// that documented behaviour is not mistaken for a bug.
type CaveatReporter interface{ Caveat() string }

// UncheckedReporter is a target that hides a part of the system from the checkers.
type UncheckedReporter interface {
	// Unchecked says what the verdict does not cover.
	Unchecked() []string
}

// TraitReporter is a target whose version or settings decide which answers are legal.
type TraitReporter interface {
	// Traits says which traits the members of the test have.
	Traits() map[history.Trait]bool
}

// APIReporter is a target that describes its requests and guarantees for a bug report. Without it, the report has the
// events as they were recorded.
type APIReporter interface{ API() history.API }

// ReleaseTraits is a [TraitReporter] whose traits depend on the versions that run.
type ReleaseTraits interface {
	TraitsOf(versions []string) map[history.Trait]bool
}
