package observe

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/target"
)

const (
	// compareInterval is the time between comparisons while no fault is healed. The sooner a difference is noticed, the
	// more likely it is that the revision at which it began has not been compacted yet.
	compareInterval = 2 * time.Second
	// compareTimeout limits one round of requests. Nodes that do not answer are left out.
	compareTimeout = time.Second
)

// nodeHash is the hash of one node's state.
type nodeHash struct {
	node string
	history.Hash
}

// askHashes asks the nodes for their hashes at a revision, or at their newest one if it is 0. It returns the answers in
// order, and omits nodes that do not answer.
func askHashes(
	ctx context.Context, hasher target.Hasher, cluster *control.Cluster, names []string, revision uint64,
) (all []nodeHash) {
	hashes, _ := panics.Collect(names, func(name string) (history.Hash, error) {
		return hasher.Hash(ctx, cluster.Node(name), revision)
	})
	for _, name := range names {
		if h, ok := hashes[name]; ok {
			all = append(all, nodeHash{name, h})
		}
	}
	return all
}

func lowestRevision(hashes []nodeHash) uint64 {
	return slices.MinFunc(hashes, func(a, b nodeHash) int { return cmp.Compare(a.Revision, b.Revision) }).Revision
}

func recordHashes(r Recorder, hashes []nodeHash) {
	for _, h := range hashes {
		r.Observed(h.node, history.FHash, Encode(h.Hash))
	}
}

// Comparer compares the states of members during the run: before and after every heal, and every few seconds. Two
// members may diverge during a partition, and a snapshot may make them equal again before the end. State
// that has no history is compared whenever a fault pauses the clients.
type Comparer struct {
	cluster   *control.Cluster
	record    Recorder
	requested chan struct{} // has room for one

	agreed  uint64 // the last revision at which all members had the same state
	located bool   // the first difference has been found, which is done only once
}

// NewComparer returns a comparer, which is idle until its loop runs.
func NewComparer(cluster *control.Cluster, record Recorder) *Comparer {
	return &Comparer{cluster: cluster, record: record, requested: make(chan struct{}, 1)}
}

// Request asks for a comparison without waiting for it.
func (c *Comparer) Request() {
	select {
	case c.requested <- struct{}{}:
	default:
	}
}

// Loop compares until ctx ends, if the target is a [target.PastHasher] or a [target.PartHasher].
func (c *Comparer) Loop(ctx context.Context) {
	past, hashesPast := c.cluster.Target.(target.PastHasher)
	hashesPast = hashesPast && past.HashesPast()
	parts, hashesParts := c.cluster.Target.(target.PartHasher)
	if !hashesPast && !hashesParts {
		return
	}
	tick := time.NewTicker(compareInterval)
	defer tick.Stop()
	poll := time.NewTicker(control.PollInterval)
	defer poll.Stop()
	compared := false // in this pause of the clients, and since the last heal
	for {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
			compared = hashesParts && c.cluster.Calls.Closed() && (compared || c.compareAtRest(ctx, parts))
			continue
		case <-c.requested:
			compared = false
			tick.Reset(compareInterval)
		case <-tick.C:
		}
		if hashesPast {
			c.compare(ctx, past)
		}
	}
}

// compareAtRest records the hashes of the members' current states, and reports whether it could. It requires that all
// nodes are members, and are at the same indices: one that catches up may report a state of another index.
func (c *Comparer) compareAtRest(ctx context.Context, hasher target.PartHasher) bool {
	members := c.cluster.Members()
	if len(members) < 2 || len(c.cluster.Up()) < len(members) || len(c.cluster.Replaced()) > 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	round, alike := askParts(ctx, hasher, c.cluster, members)
	if alike < len(members) {
		return false
	}
	recordHashes(c.record, round)

	if hasher, ok := hasher.(target.Hasher); ok {
		hashes := askHashes(ctx, hasher, c.cluster, members, 0)
		moved := slices.ContainsFunc(hashes, func(h nodeHash) bool { return h.Revision != hashes[0].Revision })
		if moved || len(hashes) < len(members) {
			return false
		}
		recordHashes(c.record, hashes)
	}
	return true
}

// compare records the hashes of the members at the newest revision that all of them have. If two differ, it bisects for
// the first revision at which they do.
func (c *Comparer) compare(ctx context.Context, hasher target.Hasher) {
	ask := func(names []string, revision uint64) []nodeHash {
		ctx, cancel := context.WithTimeout(ctx, compareTimeout)
		defer cancel()
		return askHashes(ctx, hasher, c.cluster, names, revision)
	}
	newest := ask(c.cluster.Up(), 0)
	if len(newest) < 2 {
		return
	}
	var answered []string
	for _, h := range newest {
		answered = append(answered, h.node)
	}
	common := lowestRevision(newest)
	hashes := ask(answered, common)
	recordHashes(c.record, hashes)
	pair := divergedPair(hashes)
	if pair == nil && len(hashes) == len(c.cluster.Members()) {
		c.agreed = common
	}
	if pair == nil || c.located || ctx.Err() != nil {
		return
	}
	c.located = true
	// A revision that was compacted can no longer be compared, and counts as equal.
	for low, high := c.agreed, common; high-low > 1 && ctx.Err() == nil; {
		middle := low + (high-low)/2
		hashes := ask(pair, middle)
		recordHashes(c.record, hashes)
		if divergedPair(hashes) != nil {
			high = middle
		} else {
			low = middle
		}
	}
}

// divergedPair returns two nodes whose hashes differ although they cover the same revisions, or nil.
func divergedPair(hashes []nodeHash) []string {
	for i, a := range hashes {
		for _, b := range hashes[i+1:] {
			if a.Revision == b.Revision && a.Since == b.Since && a.Sum != b.Sum {
				return []string{a.node, b.node}
			}
		}
	}
	return nil
}
