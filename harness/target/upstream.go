package target

// UpstreamBugLister is a target with known upstream bugs.
type UpstreamBugLister interface {
	// UpstreamBugs returns the bugs of all releases, and the releases that the members of the test may run.
	UpstreamBugs() (bugs []UpstreamBug, versions []string)
}

// UpstreamBug is a known bug in releases of a target. A finding with one of its signatures is attributed to it.
type UpstreamBug struct {
	// Ref, About and Signatures are as in [history.KnownBug].
	Ref, About string
	Signatures []string
	// Since is the first affected release, such as "v3.7.0"; empty if all earlier releases are affected.
	Since string
	// Fixed has the first fixed release of each series that got a fix. Series after the last one are not affected.
	Fixed []string
	// Narrow says that no other bug is likely to have these signatures. Only such a bug is tolerated.
	Narrow bool
	// Trigger names what provokes the bug, if it wrecks the rest of a run: [StalledGoroutines], or some requests; see
	// workload.Avoider.
	Trigger string
	// Planted names a planted bug that has the same signature, if there is one.
	Planted string
}

// StalledGoroutines is the trigger of a bug that shows when a goroutine resumes after a stall at a failpoint. Directors
// can avoid it.
const StalledGoroutines = "stalled-goroutines"
