package target

import (
	"context"
	"io"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/programs"
)

// Operator is a target whose members accept requests of an operator: those of [capability.MoveLeader],
// [capability.Defragment], [capability.SaveSnapshot], [capability.Compact], [capability.LargeEntry] and
// [capability.SmallEntry] that [Target].Can lists. The last is requested by many goroutines at once.
type Operator interface {
	// Operate sends a request to one member. An error that wraps [ErrNotApplied] proves that it had no effect.
	Operate(ctx context.Context, n node.Node, what capability.Name) error
}

// MembershipChanger is a target whose members can be removed, and new ones added, while the others continue to serve.
// Each method sends its request to one member and may be called repeatedly. It returns nil once the cluster has agreed
// to the change, even if that happened in an earlier call.
type MembershipChanger interface {
	RemoveMember(ctx context.Context, asked node.Node, m node.Member) error
	// AddMember announces a member that is about to start with an empty disk.
	AddMember(ctx context.Context, asked node.Node, m node.Member) error
	// PromoteMember makes an added member a voter, and fails until it is one.
	PromoteMember(ctx context.Context, asked node.Node, m node.Member) error
}

// RequestRelay is an [Operator] or a [MembershipChanger] that only passes on the members' answers, so that a success
// does not prove an effect. The history marks such a fault as acknowledged, unless the run shows the effect.
type RequestRelay interface {
	// MembersAfter returns how many members a process counts after a line of its log, given the number before, which
	// is 0 at its start. It returns false for a line about something else. A decrease is the evidence of a removal.
	MembersAfter(line []byte, before int) (after int, ok bool)
	// ReplaysChanges reports whether a process logs old changes again when it replays its log.
	ReplaysChanges() bool
}

// PromotionDelayer is a target whose settings make a new or returning member wait for its vote. Each limit on that wait
// grows by the delay, which is in real time.
type PromotionDelayer interface{ PromotionDelay() time.Duration }

// PromotionDelay returns the delay of a [PromotionDelayer], and zero for any other target.
func PromotionDelay(t Target) time.Duration {
	if d, ok := t.(PromotionDelayer); ok {
		return d.PromotionDelay()
	}
	return 0
}

// LeaderMover is a [StatusReporter] whose leader can hand over to a given member, and whose clients write keys as those
// of the workload register do. At the end of a run, each member then leads in turn.
type LeaderMover interface {
	// MoveLeaderTo asks the leader to hand over. It need not wait for the result.
	MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error
}

// Restorable is a target that can be rebuilt from a snapshot; see harness.Test.Restore.
type Restorable interface {
	// RestoreTools returns the programs that RestoreDisk finds in the cache.
	RestoreTools() []programs.Recipe
	// Save writes a member's snapshot, which includes every write that was acknowledged before the call.
	Save(ctx context.Context, n node.Node, w io.Writer) error
	// RestoreDisk prepares the empty data directory of a member, before it starts. RestoreCluster is then called at
	// one member, once all serve, and repeated until it succeeds. A system needs only one of the two.
	RestoreDisk(ctx context.Context, snapshot string, p node.Placement) error
	RestoreCluster(ctx context.Context, snapshot string, n node.Node) error
}

// QuotaAlarmer is a target with the capability [capability.QuotaAlarm].
type QuotaAlarmer interface {
	// SetQuotaAlarm raises or clears the alarm with this ID, through one member.
	SetQuotaAlarm(ctx context.Context, n node.Node, id uint64, raised bool) error
}

// BallastStorer is a target with the capability [capability.LargeState], whose snapshots are otherwise small.
type BallastStorer interface {
	// SetBallast stores or deletes a few megabytes that no workload uses, through one member.
	SetBallast(ctx context.Context, n node.Node, stored bool) error
}
