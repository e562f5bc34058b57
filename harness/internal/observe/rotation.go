package observe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/machine"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

const (
	// rotationKey is written once under each leader, after the last call of the workloads.
	rotationKey = "sunder-leadership"
	// rotationPoll is the interval at which a rotation checks its progress.
	rotationPoll = 20 * time.Millisecond
	// rotationRequest limits one transfer or write. A transfer is repeated after that time.
	rotationRequest = 3 * time.Second
)

var errNoVote = errors.New("it is not a voter")

// keyWriter is the part of a client that a rotation uses.
type keyWriter interface {
	Write(ctx context.Context, key, value string) (history.Stamp, error)
}

// rotation lets each member of a healed cluster lead in turn. A member may follow well and yet be unable to lead, and a
// leader may never repair one follower, which a majority hides from clients.
type rotation struct {
	cluster *control.Cluster
	mover   target.LeaderMover
	// moved is when the last transfer to the current candidate was requested.
	moved time.Time
	// read makes the reads of the current candidate. It is nil for the first, which has answered the final reads.
	read func(context.Context) error
	// writes counts the writes, whose values are unique integers like those of the workload.
	writes int
}

// RotateLeadership records for each member whether it leads, commits a write and replicates it to all others within
// patience. It begins with the current leader, because a new one might repair what that one has neglected, and ends at
// the first failure. Each successor must also answer the reads that readsAt returns for it. It reports
// whether a turn has failed.
func RotateLeadership(
	ctx context.Context, record Recorder, cluster *control.Cluster, patience time.Duration,
	readsAt func(member string) func(context.Context) error,
) (failed bool) {
	mover, ok := cluster.Target.(target.LeaderMover)
	members := cluster.Members()
	if !ok || len(members) < 2 {
		return false
	}
	statuses, _ := cluster.Statuses(ctx, members) // the turns report a member that does not answer
	first := max(slices.Index(members, LeaderAmong(statuses)), 0)
	r := &rotation{cluster: cluster, mover: mover}
	for i, name := range slices.Concat(members[first:], members[:first]) {
		cpuWait := machine.WatchCPUWait(cluster.Processes())
		if i > 0 {
			r.read = readsAt(name)
		}
		turn := r.turn(ctx, name, patience)
		turn.CPUWait = cpuWait()
		if ctx.Err() != nil {
			return false
		}
		record.Observed(name, history.FLeadership, Encode(turn))
		if turn.Why != "" {
			return true
		}
	}
	return false
}

// LeaderAmong returns the node that leads the highest term, or "".
func LeaderAmong(statuses map[string]history.Status) (leader string) {
	for name, s := range statuses {
		if s.Role == "leader" && (leader == "" || s.Term > statuses[leader].Term) {
			leader = name
		}
	}
	return leader
}

func (r *rotation) turn(ctx context.Context, name string, patience time.Duration) (l history.Leadership) {
	began := time.Now()
	r.moved = time.Time{}
	// step repeats an attempt until it succeeds, and reports whether it did within patience.
	step := func(attempt func(context.Context) error) bool {
		since, limit := time.Now(), patience
		for {
			err := attempt(ctx)
			if err == nil {
				l.Elapsed = time.Since(began)
				return true
			}
			if errors.Is(err, errNoVote) { // the server may have removed the member, and added it again
				limit = patience + target.PromotionDelay(r.cluster.Target)
			}
			l.Elapsed = time.Since(since)
			if l.Elapsed >= limit || !wait.Sleep(ctx, rotationPoll) {
				l.Why = err.Error()
				return false
			}
		}
	}
	l.Led = step(func(ctx context.Context) error { return r.lead(ctx, name) })
	if !l.Led {
		return l
	}
	var applied uint64
	l.Wrote = step(func(ctx context.Context) (err error) {
		applied, err = r.write(ctx, name)
		return err
	})
	if !l.Wrote {
		return l
	}

	progress := map[string]catchUp{} // the observer's polls have ended
	step(func(ctx context.Context) (err error) {
		l.Behind, err = r.behind(ctx, applied, progress)
		return err
	})
	stuck := func(name string) bool { return !progress[name].advancing(patience) }
	l.Advancing = len(l.Behind) > 0 && !slices.ContainsFunc(l.Behind, stuck)

	if l.Why == "" && r.read != nil {
		l.Unread = !step(func(ctx context.Context) error {
			if err := r.lead(ctx, name); err != nil {
				return err
			}
			return r.read(ctx)
		})
	}
	return l
}

// lead returns nil if a member leads. Otherwise it requests a transfer, unless one is under way.
func (r *rotation) lead(ctx context.Context, name string) error {
	statuses, silent := r.cluster.Statuses(ctx, r.cluster.Members())
	leader := LeaderAmong(statuses)
	switch {
	case leader == name:
		return nil
	case leader == "":
		return errors.Join(errors.New("no member leads"), silent)
	case !r.votes(name, leader):
		// A transfer would fail and cause an election, after which Consul's autopilot starts its wait for promotion anew.
		return fmt.Errorf("%w according to the leader %s", errNoVote, leader)
	case time.Since(r.moved) > rotationRequest:
		ctx, cancel := context.WithTimeout(ctx, rotationRequest)
		defer cancel()
		members := r.cluster.Placement(leader).Members
		to := members[slices.IndexFunc(members, func(m node.Member) bool { return m.Name == name })]
		if err := r.mover.MoveLeaderTo(ctx, r.cluster.Node(leader), to); err != nil {
			return fmt.Errorf("%s did not hand over: %w", leader, err)
		}
		r.moved = time.Now()
	}
	return fmt.Errorf("%s leads", leader)
}

// votes reports whether a leader counts a member among the voters, or does not say who votes.
func (r *rotation) votes(name, leader string) bool {
	reporter, ok := r.cluster.Target.(target.VoterReporter)
	if !ok {
		return true
	}
	voters := reporter.Voters(leader)
	return voters == nil || slices.Contains(voters, name)
}

// write writes through a member while it leads, and returns an index that it has applied since.
func (r *rotation) write(ctx context.Context, name string) (applied uint64, err error) {
	if err := r.lead(ctx, name); err != nil {
		return 0, fmt.Errorf("it lost the leadership: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, rotationRequest)
	defer cancel()
	client, err := r.cluster.Target.Dial(ctx, r.cluster.Node(name))
	if err != nil {
		return 0, err
	}
	defer client.Close()
	w, ok := client.(keyWriter)
	if !ok {
		return 0, fmt.Errorf("a %T cannot write keys: %w", client, capability.ErrUnsupported)
	}
	r.writes++
	if _, err := w.Write(ctx, rotationKey, strconv.Itoa(r.writes)); err != nil {
		return 0, err
	}
	statuses, err := r.cluster.Statuses(ctx, []string{name})
	if err == nil && statuses[name].Role != "leader" {
		err = errors.New("it lost the leadership during the write")
	}
	return statuses[name].Applied, err
}

// behind returns the members that have not applied an index or do not answer, and an error if there are any.
func (r *rotation) behind(ctx context.Context, index uint64, progress map[string]catchUp) (names []string, err error) {
	members := r.cluster.Members()
	statuses, err := r.cluster.Statuses(ctx, members)
	for name, s := range statuses {
		progress[name] = progress[name].seeing(s.Applied)
	}
	names = lists.Filter(members, func(name string) bool { s, ok := statuses[name]; return !ok || s.Applied < index })
	if err == nil && len(names) > 0 {
		err = fmt.Errorf("%s has applied index %d of %d", names[0], statuses[names[0]].Applied, index)
	}
	return names, err
}
