package harness

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// partsTimeout limits the wait for a moment at which all members of a [PartHasher] are at the same indices.
const partsTimeout = 2 * time.Second

// recordFinalState records the members' states after all calls have ended, so that the checkers can compare them. It
// waits up to patience for the members to reach the same index, and again for the same revision.
func recordFinalState(ctx context.Context, r recorder, nodes *nodeSet, patience time.Duration) {
	if _, ok := nodes.target.(Reporter); ok {
		statuses := finalStatuses(ctx, nodes, patience)
		for _, name := range nodes.members.get() {
			if s, ok := statuses[name]; ok {
				r.observed(name, history.FStatus, encode(s))
			}
		}
	}
	if hasher, ok := nodes.target.(Hasher); ok {
		recordHashes(r, finalHashes(ctx, hasher, nodes, patience))
	}
	if hasher, ok := nodes.target.(PartHasher); ok {
		recordHashes(r, finalParts(ctx, hasher, nodes))
	}
}

// finalStatuses waits until all members answer, and those with a state hash have applied the same index.
func finalStatuses(ctx context.Context, nodes *nodeSet, patience time.Duration) map[string]history.Status {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		statuses, err := nodes.statuses(ctx, nodes.members.get())
		indices := make(map[uint64]bool)
		for _, s := range statuses {
			if s.Hash != "" {
				indices[s.Applied] = true
			}
		}
		if err == nil && len(indices) <= 1 || !sleep(ctx, pollInterval) {
			return statuses
		}
	}
}

// finalHashes waits until all members return a hash for the same revision.
func finalHashes(ctx context.Context, hasher Hasher, nodes *nodeSet, patience time.Duration) (hashes []nodeHash) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	members := nodes.members.get()
	for revision := uint64(0); ; {
		if round := askHashes(ctx, hasher, nodes, members, revision); len(round) >= len(hashes) {
			hashes = round // a round that ran into the timeout has fewer answers
		}
		if len(hashes) > 0 {
			revision = lowestRevision(hashes)
		}
		atRevision := filter(hashes, func(h nodeHash) bool { return h.Revision == revision })
		if len(atRevision) == len(members) || !sleep(ctx, pollInterval) {
			return hashes
		}
	}
}

// finalParts returns the hashes of the round in which most members were at the same indices.
func finalParts(ctx context.Context, hasher PartHasher, nodes *nodeSet) (best []nodeHash) {
	ctx, cancel := context.WithTimeout(ctx, partsTimeout)
	defer cancel()
	members := nodes.members.get()
	for most := 0; ; {
		var round []nodeHash
		alike := make(map[string]int) // members, by their indices
		for _, name := range members {
			hashes, err := hasher.HashParts(ctx, nodes.node(name))
			if err != nil {
				continue // the checker says which parts were compared
			}
			var indices []byte
			for _, h := range hashes {
				round, indices = append(round, nodeHash{name, h}), binary.AppendUvarint(indices, h.Revision)
			}
			alike[string(indices)]++
		}
		for _, n := range alike {
			if n > most {
				best, most = round, n
			}
		}
		if most == len(members) || !sleep(ctx, pollInterval) {
			return best
		}
	}
}
