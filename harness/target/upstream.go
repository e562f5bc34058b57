package target

import "github.com/sunder-dev/sunder/harness/history"

// UpstreamBugLister is a target with known upstream bugs.
type UpstreamBugLister interface {
	// UpstreamBugs returns the bugs of all releases, and the releases that the members of the test may run.
	UpstreamBugs() (bugs []UpstreamBug, versions []string)
}

// UpstreamBug is a known bug in releases of a target. It needs an ID or a Ref, an About and Signatures. A run decides
// how to treat it, and records that in FixedIn, AssumedIn, Tolerated, Avoided and Deferred.
type UpstreamBug = history.KnownBug

// StalledGoroutines is the trigger of a bug that shows when a goroutine resumes after a stall at a failpoint. Directors
// can avoid it.
const StalledGoroutines = "stalled-goroutines"

// LateAnswers is the trigger of a bug that shows when a leader, still in office after the election of its successor,
// receives answers that were sent before that election. Directors can avoid it.
const LateAnswers = "late-answers"

// RepeatedTransfers is the trigger of a bug that shows when a leader is asked again to hand over to a member that has
// not answered. Directors can avoid it.
const RepeatedTransfers = "repeated-transfers"

// SlowStart is the trigger of a bug that shows when a goroutine is held while its process starts. Directors can avoid
// it.
const SlowStart = "slow-start"

// LostName begins the trigger of a bug that shows when a power failure undoes the creation, renaming or deletion of a
// file. A pattern for the file's name follows, as in "lost-name:*.db". Power failures can avoid it, and still lose all
// other names.
const LostName = "lost-name:"

// LibraryReporter is a target that can find the release of a library in its members' program, or else returns "".
type LibraryReporter interface {
	ReleaseOf(module string) string
}
