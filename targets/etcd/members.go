package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/sunder-dev/sunder/harness/node"
)

// RemoveMember implements [target.MembershipChanger] like 'etcdctl member remove'.
func (t *Target) RemoveMember(ctx context.Context, asked node.Node, m node.Member) error {
	c, known, err := t.find(ctx, asked, m)
	if err != nil || known == nil {
		return err
	}
	if _, err := c.MemberRemove(ctx, &etcdserverpb.MemberRemoveRequest{ID: known.ID}); err != nil {
		return fmt.Errorf("remove %s: %w", m.Name, err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.members, known.ID) // the ID is never used again
	return nil
}

// AddMember implements [target.MembershipChanger]. It adds a learner, as etcd's documentation advises, so that a member
// that is not reachable yet does not count toward the quorum.
func (t *Target) AddMember(ctx context.Context, asked node.Node, m node.Member) error {
	c, known, err := t.find(ctx, asked, m)
	if err != nil || known != nil {
		return err
	}
	request := &etcdserverpb.MemberAddRequest{PeerURLs: []string{t.peerURL(m)}, IsLearner: true}
	if _, err := c.MemberAdd(ctx, request); err != nil {
		return fmt.Errorf("add %s: %w", m.Name, err)
	}
	return nil
}

var errNotMember = errors.New("it is not a member")

// PromoteMember implements [target.MembershipChanger]. etcd refuses as long as the learner is behind.
func (t *Target) PromoteMember(ctx context.Context, asked node.Node, m node.Member) error {
	c, known, err := t.find(ctx, asked, m)
	switch {
	case err != nil:
		return err
	case known == nil:
		return errNotMember
	case !known.IsLearner:
		return nil
	}
	if _, err := c.MemberPromote(ctx, &etcdserverpb.MemberPromoteRequest{ID: known.ID}); err != nil {
		return fmt.Errorf("promote %s: %w", m.Name, err)
	}
	return nil
}

// find returns the cluster's record of the member with m's peer address, or nil. From 3.5 on, the list is linearizable.
func (t *Target) find(
	ctx context.Context, asked node.Node, m node.Member,
) (etcdserverpb.ClusterClient, *etcdserverpb.Member, error) {
	conn, err := t.conn(asked)
	if err != nil {
		return nil, nil, err
	}
	c := etcdserverpb.NewClusterClient(conn)
	all, err := c.MemberList(ctx, &etcdserverpb.MemberListRequest{Linearizable: true})
	if err != nil {
		return nil, nil, fmt.Errorf("list members: %w", err)
	}
	for _, known := range all.Members {
		if slices.Contains(known.PeerURLs, t.peerURL(m)) {
			return c, known, nil
		}
	}
	return c, nil, nil
}
