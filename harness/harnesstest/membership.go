package harnesstest

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/sunder-dev/sunder/harness/node"
)

// The states of a node that is not a voting member.
const (
	removed = "removed"
	learner = "learner"
)

// RemoveMember implements [target.MembershipChanger]: a quorum must agree.
func (f *Fake) RemoveMember(ctx context.Context, asked node.Node, m node.Member) error {
	return f.agree(ctx, asked, func() error {
		if !f.nodes[m.Name].killed {
			return fmt.Errorf("%s serves", m.Name)
		}
		f.outside[m.Name] = removed
		return nil
	})
}

// AddMember implements [target.MembershipChanger].
func (f *Fake) AddMember(ctx context.Context, asked node.Node, m node.Member) error {
	return f.agree(ctx, asked, func() error {
		if f.Mistakes.KeepsOut {
			return errors.New("there is no room")
		}
		if !f.nodes[m.Name].wiped {
			return fmt.Errorf("%s is to know nothing", m.Name)
		}
		f.outside[m.Name] = learner
		return nil
	})
}

// PromoteMember implements [target.MembershipChanger].
func (f *Fake) PromoteMember(ctx context.Context, asked node.Node, m node.Member) error {
	return f.agree(ctx, asked, func() error {
		if f.outside[m.Name] == removed || f.nodes[m.Name].killed {
			return fmt.Errorf("%s is not there", m.Name)
		}
		delete(f.outside, m.Name)
		return nil
	})
}

// agree applies a change if the asked node can reach a majority.
func (f *Fake) agree(ctx context.Context, asked node.Node, change func() error) error {
	if err := asked.(*fakeNode).wait(ctx); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.serves(asked.Name()) {
		return errors.New("there is no quorum")
	}
	return change()
}

// Launched returns the specifications that nodes were given after the launch.
func (f *Fake) Launched() []node.Spec {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.launched
}

// VersionOf implements [target.VersionReporter]. The launched version is "".
func (f *Fake) VersionOf(ctx context.Context, n node.Node) (string, error) {
	if err := n.(*fakeNode).wait(ctx); err != nil {
		return "", err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.Mistakes.WrongVersion {
		return "v1", nil
	}
	return strings.Join(f.nodes[n.Name()].version, ""), nil
}
