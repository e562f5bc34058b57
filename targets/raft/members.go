package raft

import (
	"context"
	"fmt"
	"net/http"

	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/targets/internal/builtin"
	"github.com/sunder-dev/sunder/targets/internal/kvhttp"
)

// RemoveMember implements [target.MembershipChanger]. Only the leader accepts it, and responds once it is committed.
func (t *Target) RemoveMember(ctx context.Context, asked node.Node, m node.Member) error {
	return change(ctx, http.MethodDelete, asked, m, "")
}

// AddMember implements [target.MembershipChanger]. The member joins as a learner (thesis §4.2.1).
func (t *Target) AddMember(ctx context.Context, asked node.Node, m node.Member) error {
	return change(ctx, http.MethodPut, asked, m, "")
}

// PromoteMember implements [target.MembershipChanger]. The leader refuses as long as the learner is behind.
func (t *Target) PromoteMember(ctx context.Context, asked node.Node, m node.Member) error {
	return change(ctx, http.MethodPost, asked, m, "/promote")
}

// MoveLeaderTo implements [target.LeaderMover].
func (t *Target) MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error {
	return change(ctx, http.MethodPost, leader, to, "/lead")
}

// change sends one node a request about a member.
func change(ctx context.Context, method string, asked node.Node, m node.Member, what string) error {
	c := kvhttp.NewClient(asked.Addr(builtin.PortClient))
	defer c.Close()
	var answer kvhttp.Reply
	code, err := c.Do(ctx, method, "/members/"+serverID(m.Name, m.Incarnation)+what, nil, &answer)
	if err == nil && code != http.StatusOK {
		err = fmt.Errorf("%s says %d: %s", asked.Name(), code, answer.Error)
	}
	return err
}

// serverID returns the name of a server: its node name and, for a replacement, its incarnation.
func serverID(name string, incarnation int) string {
	if incarnation > 0 {
		return fmt.Sprintf("%s.%d", name, incarnation)
	}
	return name
}
