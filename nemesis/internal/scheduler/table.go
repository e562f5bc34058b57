package scheduler

import (
	"slices"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
)

// This file says how a run spends its time.
//
//  1. The run has one focus. In a search, its seed chooses the focus from [rotation]. [search.pursue] replaces a focus
//     that the cluster does not allow.
//  2. The focus and the cluster select rows of the [table]. The next scenario is the one that has had the least time,
//     relative to its weight. A run with rare scenarios begins with its own third of them; see [giveHeadStart].
//  3. Random episodes get the time that [scenarioShare] leaves, if the focus has them.
//  4. Beside all that, a search stalls goroutines for up to twice [stalledShare] of the run.

// A focus is what a run spends its time on. Each scenario or overlap takes seconds, so a run with more than one focus
// would finish few.
type focus int

const (
	defaultRun      focus = iota // no search: scenarios between random episodes
	onDefault                    // likewise, in a search
	onRareScenarios              // only scenarios that pay over many runs
	onMishaps                    // only mishaps, so that the final checks find what the one leader has left undone
	onOverlaps                   // only overlaps, which [overlaps.weight] divides their time among
)

// Turns is the length of the rotation. It is prime, so that a focus does not keep meeting the same cluster size, or
// anything else that a search does periodically.
const Turns = 7

// rotation has the focus of each turn. A run's turn is the remainder of its seed. That lets a search give each focus
// its share of a few runs, and whatever repeats a seed repeats its focus. Overlaps need only one turn, because they
// also get most runs of a single member. A rare scenario takes about six seconds, so three turns play each once.
var rotation = [Turns]focus{
	onOverlaps, onDefault, onRareScenarios, onMishaps, onRareScenarios, onDefault, onRareScenarios,
}

const (
	// scenarioShare is the share of scenarios in a run with episodes. A tapped cluster has about twice as many scenarios,
	// and gives them tappedShare.
	scenarioShare, tappedShare = 0.6, 0.8
	// stalledShare is the share of a run after which only the rarest blocks get stalls, and twice that ends them for a
	// while. Checkers excuse more during a fault, so a run that always had one would miss other bugs.
	stalledShare = 0.25
)

// A row says when a scenario is played.
type row struct {
	scenario scenario
	// in has the focuses that play it, and weight is its share of their time, relative to the other rows.
	in     []focus
	weight float64
	// possible is whether the cluster has what the scenario needs.
	possible bool
	finds    bugClass
	traits   trait
}

// A bugClass is the kind of bug that a scenario is for. Only the reference shows it.
type bugClass string

const (
	reads      bugClass = "stale reads"
	votes      bugClass = "wrong votes"
	commits    bugClass = "wrong commits"
	retries    bugClass = "repeated requests"
	terms      bugClass = "races at a change of leader"
	durability bugClass = "data lost in a crash"
	snapshots  bugClass = "wrong snapshots"
	leases     bugClass = "wrong leases"
	members    bugClass = "wrong changes of members"
	handlers   bugClass = "wrong handling of errors"
	progress   bugClass = "lack of progress"
)

// A trait is a property of a scenario that affects how it is played.
type trait int

const (
	whole      trait = 1 << iota // it is never cut short, because the heals of its faults need certain members
	scarce                       // few clusters of a search allow it, so each of them plays it first
	leaderless                   // it can do without a known leader
	anySize                      // it can then also do with fewer than three nodes
	crashes                      // it has no faults other than crashes
)

// table returns the rows of all scenarios, for one cluster. Their order decides what a seed plays. A new scenario needs
// a function in any file of this package, a row here, and 'make docs'.
func table(c Catalogue, v fault.View) []row {
	common := []focus{defaultRun, onDefault}
	plain, mixed := []focus{defaultRun}, []focus{onDefault}
	rare, mishap := []focus{onRareScenarios}, []focus{onMishaps}

	has := func(families ...string) bool {
		return !slices.ContainsFunc(families, func(name string) bool { return !c.supports(v, name) })
	}
	tap, probes, trims := tapped(v), v.MajorityServes, trimsLog(v)
	service := v.Adapt         // a target file describes it
	large := len(v.Nodes) >= 5 // it can replace a member while another is away
	fails := len(c.singleErrors(v)) > 0
	watches := slices.Contains(v.Can, capability.MVCC) || slices.Contains(v.Can, capability.Await)
	freezes := has("freeze") && !slices.Contains(v.Avoid, target.StalledGoroutines)
	transfers := has("move-leader") && (tap || service) // a service's own code for a new term has no tap
	away := changes{snapshots: trims, members: large && has("replace")}
	restartsWeight, blackoutsWeight := crashWeights(c, v)

	return []row{
		{staleLeader, common, 1, true, reads, 0},
		{pausedLeader, common, 1, true, reads, 0},
		{lateAnswers, common, 1, true, reads, 0},
		{forgetfulVoters, common, 4, true, votes, 0},
		{shortTerms, common, 1, true, commits, 0},
		{bareMajority, common, 1, true, commits, leaderless},
		{lateFollowers, common, 2, true, retries, leaderless},
		{catchingUp, common, 1, true, snapshots, leaderless},
		{restarts, common, restartsWeight, true, durability, leaderless | crashes},
		{blackouts, common, blackoutsWeight, true, durability, leaderless | anySize | crashes},
		{lateLeader, common, 1, electionTimeout(v) < maxDelay, commits, 0}, // otherwise no delay causes an election
		{snapshotWhileServing, common, 6, watches && trims, snapshots, 0},
		{outlastedLeases, common, 6, v.Lease > 0, leases, 0},
		{frozenLeader, common, 4, freezes, terms, 0},
		{hiddenCommit, common, 5, tap, commits, 0},
		{interruptedTerms, common, 3, tap, commits, 0},
		{halfHeard, common, 3, tap && has("hold-connection"), reads, 0},
		{handOvers, common, 14, transfers, terms, 0},
		{unheardHandOver, common, 3, transfers, reads, 0},
		{installedSnapshot, common, 6, service && trims, snapshots, 0},
		{reloadedSnapshot, common, 4, service && has("kill") && (trims || has("snapshot")), snapshots, 0},

		{splitVote, plain, 2, probes && has("hold"), progress, whole},
		{keptLeader(c, v), plain, 10, probes, progress, whole},

		{pausedMinority, mixed, 8, hasKnownQuorum(v), reads, whole},
		{slowMinority, mixed, 8, hasKnownQuorum(v) && c.supports(withClocks(v), "clock"), reads, whole},

		{slowSplitVote, rare, 8, probes && has("hold"), progress, whole},
		{unevenTerms, rare, 8, probes && has("kill", "delay"), progress, whole},
		{removedLeader, rare, 3, has("remove"), members, 0},
		{away.absence, rare, 12, has("partition", "kill"), snapshots, whole},
		{crashAtRest, rare, 10, has("kill"), durability, whole},
		{tornWrites, rare, 10, has("power"), durability, whole},
		{powerAfterSnapshot, rare, 10, trims && has("power", "partition"), durability, whole},
		{errorsAmidOperations, rare, 10, fails, handlers, whole},
		{replacements, rare, 12, has("replace"), members, whole},
		{unheardPromotion, rare, 8, has("replace", "partition", "delay"), members, whole},
		{refusedLinks, rare, 10, has("refuse"), handlers, whole},
		{longTail, rare, 10, has("partition", "backlog"), commits, whole},
		{staleLeaderAndNewcomer, rare, 30, large && has("replace", "partition", "pause"), members, whole | scarce},
		{strandedNewcomer, rare, 12, service && has("replace", "refuse"), members, whole | scarce},

		{interruptedFollower, mishap, 4, true, progress, whole},
		{maintenance, mishap, 3, true, progress, whole},
		{interruptedSnapshot, mishap, 8, trims, snapshots, whole},
		{failedHandOvers, mishap, 4, has("move-leader"), progress, whole},
		{singleError, mishap, 2, fails, handlers, whole},
		{stalledCommits, mishap, 2, has("hold-connection"), leases, whole},
		{strandedFollowers, slices.Concat(mixed, mishap), 8, v.Lease > 0, leases, whole},
		{interruptedReplacement, mishap, 4, has("replace"), members, whole},
	}
}

// crashWeights returns the weights of the two scenarios that crash nodes at failpoints.
func crashWeights(c Catalogue, v fault.View) (restarts, blackouts float64) {
	switch {
	case c.supports(v, "failpoint") && slices.Contains(v.Can, capability.Defragment):
		// A store on disk has hundreds of failpoints, and each is a different crash.
		return 3, 8
	case c.supports(v, "failpoint-power") && v.Adapt && !tapped(v):
		// Nothing checks that such a service syncs before it sends. Only a power failure between the two shows that.
		return 50, 15
	}
	return 1, 1
}
