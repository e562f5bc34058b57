package harness_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/harnesstest"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// movable is a fake whose leader hands over, and whose node n3 has a flaw that shows only then.
type movable struct {
	*harnesstest.Fake
	neverLeads, cannotWrite, neglectsN1 bool
	moved                               chan struct{} // closed when n3 is asked to lead
}

func (m movable) MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error {
	if to.Name == "n3" && m.neverLeads {
		return errors.New("refused")
	}
	if to.Name == "n3" {
		close(m.moved)
	}
	return m.Operate(ctx, leader, capability.MoveLeader) // to the next node, which is the one whose turn it is
}

func (m movable) ledByN3() bool {
	select {
	case <-m.moved:
		return true
	default:
		return false
	}
}

func (m movable) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	if m.cannotWrite && m.ledByN3() {
		return nil, errors.New("stuck")
	}
	return m.Fake.Dial(ctx, n)
}

func (m movable) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := m.Fake.Status(ctx, n)
	if m.neglectsN1 && m.ledByN3() && n.Name() == "n1" {
		s.Applied--
	}
	return s, err
}

func TestEachMemberLeadsInTurn(t *testing.T) {
	for name, tt := range map[string]struct {
		target         movable
		verdict        checking.Verdict
		why, signature string
	}{
		"correct":         {movable{}, checking.Valid, "5 members led in turn", ""},
		"never leads":     {movable{neverLeads: true}, checking.Unknown, "not tested with n3 as its leader", ""},
		"cannot write":    {movable{cannotWrite: true}, checking.Invalid, "no writes when n3 leads", "leader-cannot-write"},
		"neglects a peer": {movable{neglectsN1: true}, checking.Invalid, "n1 did not catch up with the leader n3", "member-behind"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				target := tt.target
				target.Fake, target.moved = harnesstest.New(harnesstest.Mistakes{}), make(chan struct{})
				test := newTest(t, target.Fake, "none")
				test.Target, test.TimeLimit = target, 5*time.Second
				h, _, err := run(t, t.Context(), test)
				require.NoError(t, err)
				h.Notes().Machine = nil // a busy test machine must not excuse the flaw
				r := judge(t, h)["recovery"]
				if tt.signature != "" {
					h.Notes().Machine = &history.Machine{Others: 1}
					require.Equal(t, checking.Unknown, judge(t, h)["recovery"].Verdict, "the nodes may have lacked CPU")
					turns := h.Notes().Leaderships
					turns[len(turns)-1].What.CPUWait = new(0.1)
					require.Equal(t, checking.Invalid, judge(t, h)["recovery"].Verdict, "they had it during the turn")
					h.Notes().Interference = &history.Interference{Why: "n1 was disconnected"}
					require.Equal(t, checking.Unknown, judge(t, h)["recovery"].Verdict, "another program may be the cause")
				}
				require.Equal(t, tt.verdict, r.Verdict, r.Why)
				require.Contains(t, r.Why, tt.why)
				if tt.signature != "" {
					require.Equal(t, "recovery/no-recovery/"+tt.signature, r.Findings[0].Signature)
				}
			})
		})
	}
}

// unknownStore is a fake that behaves like the target of a file: only its leader serves, and its states are unknown.
type unknownStore struct{ movable }

func (unknownStore) Adapts() bool           { return true }
func (unknownStore) OnlyLeaderServes() bool { return true }

// failingReads is such a store, whose node n3 fails all reads once it leads.
type failingReads struct{ unknownStore }

type writeOnly struct{ *harnesstest.Client }

func (writeOnly) Read(context.Context, string) (*string, history.Stamp, error) {
	return nil, history.Stamp{}, errors.New("no index")
}

func (u failingReads) Dial(ctx context.Context, n node.Node) (target.Client, error) {
	c, err := u.Fake.Dial(ctx, n)
	if err == nil && u.ledByN3() {
		c = writeOnly{c.(*harnesstest.Client)}
	}
	return c, err
}

func TestALeaderThatAnswersNoReadIsNoPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Target = failingReads{unknownStore{movable{Fake: fake, moved: make(chan struct{})}}}
		_, results, err := run(t, t.Context(), test)
		require.NoError(t, err)
		require.Equal(t, checking.Unknown, results["recovery"].Verdict)
		require.Contains(t, results["recovery"].Why, "n3 did not answer the final reads as leader")
	})
}

func TestEachLeaderOfATargetFileAnswersTheFinalReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := harnesstest.New(harnesstest.Mistakes{})
		test := newTest(t, fake, "none")
		test.Target = unknownStore{movable{Fake: fake, moved: make(chan struct{})}}
		h, _, err := run(t, t.Context(), test)
		require.NoError(t, err)

		final, _ := h.Notes().Phase(history.PhaseFinal)
		keys := map[string]map[string]bool{}
		for _, n := range h.Notes().Test.Nodes {
			keys[n] = map[string]bool{}
		}
		for c := range h.Calls() {
			if c.Begin() >= final.From && c.Kind() == history.OK {
				keys[c.Node()][c.Key()] = true
			}
		}
		require.Greater(t, len(keys["n1"]), 1)
		for _, read := range keys {
			require.Subset(t, read, keys["n1"])
		}
	})
}

// promoting is a fake whose node n3 gets its vote only at a certain time.
type promoting struct {
	movable
	t  *testing.T
	at time.Time
}

func (p promoting) Voters(string) []string {
	if time.Now().Before(p.at) {
		return []string{"n1", "n2", "n4", "n5"}
	}
	return []string{"n1", "n2", "n3", "n4", "n5"}
}

func (p promoting) MoveLeaderTo(ctx context.Context, leader node.Node, to node.Member) error {
	if !slices.Contains(p.Voters(leader.Name()), to.Name) {
		p.t.Errorf("%s was asked to lead without a vote", to.Name)
	}
	return p.movable.MoveLeaderTo(ctx, leader, to)
}

func (promoting) PromotionDelay() time.Duration { return 90 * time.Second }

func TestRotationWaitsForAMemberToVote(t *testing.T) {
	for wait, why := range map[time.Duration]string{
		14 * time.Second:  "5 members led in turn",
		95 * time.Second:  "5 members led in turn",
		150 * time.Second: "it is not a voter",
	} {
		synctest.Test(t, func(t *testing.T) {
			fake := harnesstest.New(harnesstest.Mistakes{})
			test := newTest(t, fake, "none")
			test.Target = promoting{movable{Fake: fake, moved: make(chan struct{})}, t, time.Now().Add(wait)}
			test.TimeLimit = 5 * time.Second
			h, _, err := run(t, t.Context(), test)
			require.NoError(t, err)
			require.Contains(t, judge(t, h)["recovery"].Why, why)
		})
	}
}
