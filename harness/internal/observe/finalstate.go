package observe

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// partsTimeout limits the wait for a moment at which all members of a [target.PartHasher] are at the same indices.
const partsTimeout = 2 * time.Second

// RecordFinalState records the members' states after all calls have ended, so that the checkers can compare them. It
// waits up to patience for the members to reach the same index, and again for the same revision.
func RecordFinalState(ctx context.Context, r Recorder, cluster *control.Cluster, patience time.Duration) {
	if _, ok := cluster.Target.(target.StatusReporter); ok {
		statuses := finalStatuses(ctx, cluster, patience)
		for _, name := range cluster.Members() {
			if s, ok := statuses[name]; ok {
				r.Observed(name, history.FStatus, Encode(s))
			}
		}
	}
	if hasher, ok := cluster.Target.(target.Hasher); ok {
		recordHashes(r, finalHashes(ctx, hasher, cluster, patience))
	}
	if hasher, ok := cluster.Target.(target.PartHasher); ok {
		recordHashes(r, finalParts(ctx, hasher, cluster))
	}
}

// finalStatuses waits until all members answer, and those with a state hash have applied the same index.
func finalStatuses(ctx context.Context, cluster *control.Cluster, patience time.Duration) map[string]history.Status {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		statuses, err := cluster.Statuses(ctx, cluster.Members())
		indices := make(map[uint64]bool)
		for _, s := range statuses {
			if s.Hash != "" {
				indices[s.Applied] = true
			}
		}
		if err == nil && len(indices) <= 1 || !wait.Sleep(ctx, control.PollInterval) {
			return statuses
		}
	}
}

// finalHashes waits until all members return a hash for the same revision.
func finalHashes(
	ctx context.Context, hasher target.Hasher, cluster *control.Cluster, patience time.Duration,
) (hashes []nodeHash) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	members := cluster.Members()
	for revision := uint64(0); ; {
		if round := askHashes(ctx, hasher, cluster, members, revision); len(round) >= len(hashes) {
			hashes = round // a round that ran into the timeout has fewer answers
		}
		if len(hashes) > 0 {
			revision = lowestRevision(hashes)
		}
		atRevision := lists.Filter(hashes, func(h nodeHash) bool { return h.Revision == revision })
		if len(atRevision) == len(members) || !wait.Sleep(ctx, control.PollInterval) {
			return hashes
		}
	}
}

// finalParts returns the hashes of the round in which most members were at the same indices.
func finalParts(ctx context.Context, hasher target.PartHasher, cluster *control.Cluster) (best []nodeHash) {
	ctx, cancel := context.WithTimeout(ctx, partsTimeout)
	defer cancel()
	members := cluster.Members()
	for most := 0; ; {
		if round, alike := askParts(ctx, hasher, cluster, members); alike > most {
			best, most = round, alike
		}
		if most == len(members) || !wait.Sleep(ctx, control.PollInterval) {
			return best
		}
	}
}

// askParts returns the hashes of the members that answer, and the size of the largest group with the same indices.
func askParts(
	ctx context.Context, hasher target.PartHasher, cluster *control.Cluster, members []string,
) (round []nodeHash, most int) {
	alike := make(map[string]int) // members, by their indices
	for _, name := range members {
		hashes, err := hasher.HashParts(ctx, cluster.Node(name))
		if err != nil {
			continue // the checker says which parts were compared
		}
		var indices []byte
		for _, h := range hashes {
			round = append(round, nodeHash{name, h})
			indices = binary.AppendUvarint(indices, h.Revision)
		}
		alike[string(indices)]++
		most = max(most, alike[string(indices)])
	}
	return round, most
}

// RecordUpgrade records how far a rolling upgrade has come. It gives the cluster time to adopt the new version.
func RecordUpgrade(
	ctx context.Context, record Recorder, cluster *control.Cluster, version string, patience time.Duration,
) {
	note := history.Upgrade{To: version, Left: cluster.OfLaunchedVersion()}
	if target, ok := cluster.Target.(target.Upgradable); ok && len(note.Left) == 0 {
		waiting, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		err := wait.Retry(waiting, control.PollInterval, func(ctx context.Context) error {
			_, err := panics.Collect(cluster.Members(), func(name string) (string, error) {
				runs, err := target.VersionOf(ctx, cluster.Node(name))
				if err == nil && !control.SameVersion(runs, version) {
					err = fmt.Errorf("it runs %s", runs)
				}
				if err == nil {
					err = target.ClusterRuns(ctx, cluster.Node(name), version)
				}
				if err != nil {
					err = fmt.Errorf("%s: %w", name, err)
				}
				return runs, err
			})
			return err
		})
		if err != nil {
			note.Why = err.Error()
		}
	}
	if ctx.Err() == nil {
		record.Note(history.FUpgrade, Encode(note))
	}
}
