package scheduler

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
	"github.com/sunder-dev/sunder/nemesis/internal/selector"
	"github.com/sunder-dev/sunder/nemesis/internal/trap"
)

// The roles of an overlap.
const (
	subject = "subject" // the member on which the operations meet
	peer    = "peer"    // another member, a follower if possible
)

// A topic is the part of a server's state that an operation changes.
type topic int

const (
	noTopic topic = iota
	storage
	leadership
)

// An operation is something that a server does apart from serving calls, and the steps that make it do so.
type operation struct {
	name  string // it is stored in ledgers
	topic topic
	// family is the fault family that causes it, and needs is a further condition, which may be nil.
	family string
	needs  func(fault.View) bool
	// prepare, which may be nil, leads up to the operation. The subject then performs it soon after cause has begun.
	// Steps of cause that may block go into the background.
	prepare, cause scenario
	// impaired, which may be nil, returns the operation with a peer to which an action is applied.
	impaired func(op operation, by action) operation
	// delay, which may be nil, returns how long the subject may take to begin.
	delay func(fault.View) time.Duration
	// role is leader or follower if the subject must be that when the operation is the first.
	role string
	// writes says that the operation needs the load, and ends that it ends the subject's process.
	writes, ends bool
	// resumes says that it releases the held goroutine, and gives it an error.
	resumes bool
	// peers says that it needs other members.
	peers bool
	// quick says that one request causes it.
	quick bool
	// slowness is roughly how many seconds it adds to an overlap.
	slowness float64
	// An operation that is onlyFirst is not caused while a goroutine is held. One that is onlySecond is not held.
	onlyFirst, onlySecond bool
}

// The operations that an overlap treats specially.
const (
	crashName   = "crash"
	receiveName = "receive-snapshot"
	returnName  = "return-leadership"
	failName    = "failpoint-error" // unlike [trap.Error], it fails the failpoint at which the subject is held
)

var crashing = operation{
	name: crashName, family: "kill", cause: fixed(begin(crash, subject), awaitEffect), ends: true, onlySecond: true,
}

var operations = withImpairedPeers([]operation{
	{name: trap.Load, family: "freeze", cause: fixed(), writes: true, onlyFirst: true},
	{name: "apply", topic: storage, family: "freeze", cause: fixed(), writes: true, onlyFirst: true},
	{name: "compact", topic: storage, family: "compact", cause: requested(compact, subject), quick: true},
	{name: "defragment", topic: storage, family: "defragment", cause: requested(defragment, subject), quick: true},
	{name: "save-snapshot", topic: storage, family: "snapshot", cause: requested(checkpoint, subject), quick: true},
	{
		name: "take-snapshot", topic: storage, family: "freeze", needs: trimsLog, writes: true, onlyFirst: true,
		cause: fixed(), delay: func(fault.View) time.Duration { return trap.MaxDelay / 2 },
	},
	{
		name: receiveName, topic: storage, family: "partition", needs: trimsLog, writes: true, peers: true, role: follower,
		prepare: fallBehind, cause: catchUp(subject), delay: reconnection, impaired: midway(castSender),
		slowness: 2,
	},
	{
		name: "install-snapshot", topic: storage, family: "partition", needs: trimsLog, writes: true, peers: true,
		role: follower, prepare: fallBehind, cause: catchUp(subject), delay: reconnection, onlyFirst: true,
		slowness: 1,
	},
	{
		name: "send-snapshot", topic: storage, family: "partition", needs: trimsLog, writes: true, peers: true, role: leader,
		prepare: trim(peer), cause: catchUp(peer), delay: reconnection, impaired: midway(), slowness: 3,
	},
	{
		name: "transfer-leadership", topic: leadership, family: "move-leader", quick: true, peers: true, role: leader,
		cause: fixed(transfer(peer), awaitLaunched(handOver, leader)), impaired: beforehand,
	},
	{
		name: "take-leadership", topic: leadership, family: "move-leader", peers: true, role: follower, onlyFirst: true,
		cause: fixed(transfer(subject), awaitLaunched(handOver, leader)),
	},
	{
		name: returnName, topic: leadership, family: "move-leader", peers: true, onlySecond: true,
		cause: fixed(transfer(peer), awaitHandOver, reassignLeader, transfer(subject), awaitHandOver),
	},
	{
		name: "election", topic: leadership, family: "partition", peers: true,
		needs: func(v fault.View) bool { return slices.Contains(v.Can, capability.Leader) },
		delay: func(v fault.View) time.Duration { return 2 * electionTimeout(v) },
		cause: fixed(begin(cutAway, leader), awaitSuccessor(patience/2), heal(cutAway, leader)),
	},
	{
		name: "change-members", family: "replace", peers: true, slowness: 3, role: leader, cause: cycle(replace, peer),
		impaired: func(op operation, by action) operation {
			op.family = "remove" // "replace" would kill the peer first
			op.cause = requested(remove, peer)
			return beforehand(op, by)
		},
	},
	{name: "alarm", family: "quota", peers: true, cause: cycle(alarm, peer)},
	{
		name: "expire-leases", topic: leadership, family: "idle", role: leader, slowness: 2,
		needs: func(v fault.View) bool { return v.Lease > 0 && v.Lease*3/2 <= trap.MaxDelay },
		delay: func(v fault.View) time.Duration { return v.Lease * 3 / 2 },
		cause: func(r *rand.Rand) []step {
			return []step{launch(idle, subject), outlastLease(r), release(idle, subject)}
		},
	},
	{
		name: "leave", family: "remove", peers: true, cause: requested(remove, subject), ends: true, slowness: 5,
		delay: func(fault.View) time.Duration { return trap.MaxDelay }, // a cluster may refuse it after a recent failure
	},
	{name: "shut-down", family: "restart", cause: requested(shutDown, subject), ends: true},
	{
		name: "start", family: "kill", onlyFirst: true, delay: func(fault.View) time.Duration { return time.Second },
		prepare: fixed(begin(crash, subject), awaitWrite, heal(crash, subject), awaitEffect), cause: fixed(),
		needs: func(v fault.View) bool { return !slices.Contains(v.Avoid, target.SlowStart) },
	},
	{
		name: trap.Error, family: "disk-error", onlySecond: true, resumes: true,
		cause: fixed(launch(oneError, subject), awaitArmed, release(holdInside, subject), awaitFewCalls),
	},
	{
		// Only a store on disk, which is one that can be defragmented, has failpoints that can return an error.
		name: failName, family: "defragment", onlySecond: true, resumes: true,
		cause: fixed(release(holdInside, subject), awaitFewCalls),
	},
	crashing,
})

// Operations returns the names of the operations that can be the first of an overlap, and the second. It leaves out
// their variants with an impaired peer.
func Operations() (first, second []string) {
	for _, o := range operations {
		if o.name != trap.WithoutPeerState(o.name) {
			continue
		}
		if !o.onlySecond {
			first = append(first, o.name)
		}
		if !o.onlyFirst {
			second = append(second, o.name)
		}
	}
	return first, second
}

func trimsLog(v fault.View) bool { return v.LogKept > 0 }

// fixed returns a scenario without variants.
func fixed(steps ...step) scenario { return func(*rand.Rand) []step { return slices.Clone(steps) } }

// requested returns the cause of an operation that one request starts.
func requested(a action, role string) scenario { return fixed(launch(a, role), awaitLaunched(a, role)) }

// cycle returns the cause of an operation that consists of a fault and its heal.
func cycle(a action, role string) scenario {
	return fixed(launch(a, role), awaitLaunched(a, role), release(a, role), awaitLaunched(a, role))
}

// trim cuts off the nodes of a role until the others have discarded entries that they lack. Sometimes the snapshot
// that they then need is large.
func trim(role string, afterCut ...step) scenario {
	return func(r *rand.Rand) []step {
		steps := slices.Concat([]step{begin(cutAway, role)}, afterCut, []step{fillSegment(role)})
		if r.IntN(4) == 0 {
			steps = append(steps, launch(largeState, leader))
		}
		return append(steps, awaitTrimmed)
	}
}

// fallBehind is trim for the subject. The leadership usually moves meanwhile, because a leader that has just sent a
// snapshot keeps its log for the receiver.
func fallBehind(r *rand.Rand) []step {
	if r.IntN(4) == 0 {
		return trim(subject)(r)
	}
	return trim(subject, transfer(peer), awaitLaunched(handOver, leader))(r)
}

// fillSegment makes the members that are not of a role begin a new file of their logs. Some logs go on serving the
// entries that they have discarded from their newest file, so that no snapshot is needed.
func fillSegment(role string) step {
	return func(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
		leaders := selector.Without(v.Leaders, p.roles[role])
		if !p.supports(v, "large-entry") || p.left(v, patience/2) <= 0 {
			return fault.Move{}, true
		}
		if len(leaders) == 0 || changing(v) {
			return fault.Move{Wait: pollInterval / 3}, false
		}
		p.roles[leader] = leaders[:1]
		return launch(largeEntry, leader)(p, r, v)
	}
}

// connectionTimeouts is the number of election timeouts in which servers give up a silent connection, or replace it.
const connectionTimeouts = 6

// reconnection returns how long that takes.
func reconnection(v fault.View) time.Duration { return connectionTimeouts * electionTimeout(v) }

// catchUp ends the cut of a role, and waits until a node has received a snapshot.
func catchUp(role string) scenario {
	return func(r *rand.Rand) []step { return []step{heal(cutAway, role), awaitInstalled, sleep(r, 0.5, 1)} }
}

// longestInstall is how long a step waits for a snapshot.
const longestInstall = 3 * time.Second

var snapshotInstalled = fault.Trigger{Event: fault.Logged, What: history.StepInstalledSnapshot}

// awaitInstalled waits until some node has installed a snapshot. It gives up early, because a node that is held may be
// unable to install it.
func awaitInstalled(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	// A service's wait for a connection need not follow its failover time.
	if v.Adapt || reconnection(v) > longestInstall {
		return awaitInstalledPatiently(p, r, v)
	}
	return p.awaitCount(v, snapshotInstalled, connectionTimeouts)
}

// awaitInstalledPatiently waits for the whole of [longestInstall]. Disks and TCP's timers keep their speed, however
// short the election timeout is.
func awaitInstalledPatiently(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	return p.awaitCount(v, snapshotInstalled, float64(longestInstall)/float64(electionTimeout(v)))
}

// awaitTrimmed waits until the cluster has applied more entries than it keeps in its log, but no longer than
// [trap.MaxDelay]. Unlike awaitBehind, it needs no status of the nodes that lag, which may be held.
func awaitTrimmed(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
	highest := func(v fault.View) (applied uint64) {
		for _, s := range v.Statuses {
			applied = max(applied, s.Applied)
		}
		return applied
	}
	behind := v.LogKept
	if p.left(v, connectionTimeouts) > 0 { // after that, the entries in flight are lost with their connection
		behind += inFlight
	}
	applied := highest(v) > highest(*p.began)+behind
	written := v.Events[acknowledged] - p.began.Events[acknowledged] // not every status has an index
	hopeless := written == 0 && p.left(v, patience/2) <= 0 || v.Elapsed >= p.began.Elapsed+trap.MaxDelay
	return fault.Move{Wait: pollInterval / 3}, applied || written > behind || hopeless
}

// awaitSuccessor waits for another leader, for some election timeouts. Unlike awaitElection, it lets the scenario go on
// without one.
func awaitSuccessor(timeouts float64) step {
	return func(p *play, _ *rand.Rand, v fault.View) (fault.Move, bool) {
		left := p.left(v, timeouts)
		elected := len(v.Leaders) > 0 && v.Leaders[0] != p.roles[leader][0]
		return fault.Move{Wait: left, Until: []fault.Trigger{{Event: fault.LeaderElected}}}, elected || left <= 0
	}
}

// awaitHandOver waits for the result of a transfer, which a leader gives up after one election timeout.
var awaitHandOver = awaitSuccessor(2)

// reassignLeader gives the role of leader to the node that has it now. The peer stays, unless it leads or is
// unavailable.
func reassignLeader(p *play, r *rand.Rand, v fault.View) (fault.Move, bool) {
	if len(v.Leaders) > 0 {
		p.roles[leader] = v.Leaders[:1]
	}
	others := selector.Without(v.Up, slices.Concat(p.roles[subject], v.Out))
	if followers := selector.Without(others, p.roles[leader]); len(followers) > 0 {
		others = followers
	}
	if len(p.roles[peer]) == 0 || !slices.Contains(others, p.roles[peer][0]) {
		p.roles[peer] = random.Shuffled(r, others)[:min(1, len(others))]
	}
	return fault.Move{}, true
}
