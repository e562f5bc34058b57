package consul

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
)

// Hash implements [target.Hasher] over the server's local keys, with their indexes, flags and locks. Consul keeps no
// history, so the revision is ignored.
func (t *Target) Hash(ctx context.Context, n node.Node, _ uint64) (history.Hash, error) {
	var entries []entry
	index, err := t.local(ctx, n, "/v1/kv/?recurse&stale", &entries)
	if err != nil {
		return history.Hash{}, err
	}
	h := sha256.New()
	for _, e := range entries { // in the order of the keys
		fmt.Fprintf(h, "%q %d %d %q %d %q %d\n", e.Key, e.CreateIndex, e.ModifyIndex, e.Value, e.Flags, e.Session,
			e.LockIndex)
	}
	return history.Hash{Revision: index, Sum: fmt.Sprintf("%x of %d keys", h.Sum(nil)[:8], len(entries))}, nil
}

// HashParts implements [target.PartHasher] for the sessions and the members of Raft.
func (t *Target) HashParts(ctx context.Context, n node.Node) ([]history.Hash, error) {
	var sessions []struct {
		ID, Name, Node, Behavior, TTL string
		LockDelay                     int64
		CreateIndex                   uint64
	}
	index, err := t.local(ctx, n, "/v1/session/list?stale", &sessions)
	if err != nil {
		return nil, err
	}
	members, err := t.hashMembers(ctx, n)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%+v", sessions)) // in the order of their IDs
	return []history.Hash{
		{Part: "sessions", Revision: index, Sum: fmt.Sprintf("%x of %d sessions", sum[:8], len(sessions))}, members,
	}, nil
}

// hashMembers hashes Raft's configuration. A server reports its latest one, committed or not, so the whole log must be
// committed. The fields of one response are not read atomically, so a second one confirms that the log did not grow.
func (t *Target) hashMembers(ctx context.Context, n node.Node) (history.Hash, error) {
	var before, after agentSelf
	for _, s := range []*agentSelf{&before, &after} {
		if _, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/agent/self", s); err != nil {
			return history.Hash{}, err
		}
	}
	raft := before.Stats.Raft
	index, err := strconv.ParseUint(raft.CommitIndex, 10, 64)
	if err != nil || raft.LastLogIndex != raft.CommitIndex || after.Stats.Raft.LastLogIndex != raft.CommitIndex {
		return history.Hash{}, fmt.Errorf("the log has entries after commit index %q", raft.CommitIndex)
	}
	// Each server bootstraps with the members in a different order. The text is "[{Suffrage:Voter ID:...} {...}]".
	members := strings.Split(strings.Trim(raft.Configuration, "[{}]"), "} {")
	slices.Sort(members)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", members))
	return history.Hash{Part: "members", Revision: index, Sum: fmt.Sprintf("%x of %d members", sum[:8], len(members))}, nil
}

// local makes a stale read, and returns its index if the answer is from the server's own state.
func (t *Target) local(ctx context.Context, n node.Node, path string, answer any) (uint64, error) {
	index, err := get(ctx, t.status, n.Addr(portHTTP), path, answer)
	if err != nil {
		return 0, err
	}
	// A server that has not heard from the leader since it started forwards even stale reads.
	var s agentSelf
	if _, err := get(ctx, t.status, n.Addr(portHTTP), "/v1/agent/self", &s); err != nil {
		return 0, err
	}
	if applied, err := strconv.ParseUint(s.Stats.Raft.AppliedIndex, 10, 64); err != nil || applied < index {
		return 0, fmt.Errorf("the state at index %d is not local: the server has applied only %q",
			index, s.Stats.Raft.AppliedIndex)
	}
	return index, nil
}
