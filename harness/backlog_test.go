package harness_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/workload"
)

// replicating is a fake with a log. Its n3 applies nothing from the third second on, for the time lag.
type replicating struct {
	wedging
	lag time.Duration
}

func (r replicating) MoveLeaderTo(ctx context.Context, leader node.Node, _ node.Member) error {
	return r.Operate(ctx, leader, capability.MoveLeader)
}

func (r replicating) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := r.Fake.Status(ctx, n)
	if since := time.Since(r.from); n.Name() == "n3" && since >= 0 && since < r.lag {
		s.Applied = 1
	}
	return s, err
}

// owing is a workload that sees some work unfinished until a time.
type owing struct {
	workload.Workload
	work  string
	until time.Time
}

func (o owing) Overdue(_, _ time.Time) (*history.Unfinished, time.Time) {
	if time.Now().After(o.until) {
		return nil, time.Time{}
	}
	return &history.Unfinished{Work: o.work, Why: "planted"}, time.Now()
}

// The probe begins after 5 s, and waits for 10 s.
func TestAProbeAwaitsTheBacklog(t *testing.T) {
	const s = time.Second
	for name, tt := range map[string]struct {
		work     string
		lasts    time.Duration // from the third second on
		election bool          // after 10 s
		found    bool
	}{
		"nothing is owed":               {},
		"a member stays behind":         {work: history.CatchUpWork, lasts: 13 * s, found: true},
		"a member catches up":           {work: history.CatchUpWork, lasts: 11 * s},
		"a member is behind two reigns": {work: history.CatchUpWork, lasts: 13 * s, election: true},
		"a lease stays":                 {work: history.ExpiryWork, lasts: 13 * s, found: true},
		"a lease ends":                  {work: history.ExpiryWork, lasts: 11 * s},
		"a lease outlives its leader":   {work: history.ExpiryWork, lasts: 13 * s, election: true},
		"a lock stays":                  {work: history.LockWork, lasts: 13 * s, found: true},
		"a lock is granted":             {work: history.LockWork, lasts: 11 * s},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				adjust := func(test *harness.Test, w wedging) {
					fake := replicating{wedging: w}
					if tt.work == history.CatchUpWork {
						fake.lag = tt.lasts
					} else {
						test.Workload = owing{test.Workload, tt.work, w.from.Add(tt.lasts)}
					}
					test.Target = fake
					if tt.election {
						test.Target = handingOver{fake, w.from.Add(7 * s)}
					}
				}
				h, r := runWedging(t, wedging{}, "none", func(o *testOptions) { o.adjust = adjust })

				require.Len(t, h.Notes().Probes, 1)
				if !tt.found {
					require.Equal(t, checking.Valid, r.Verdict, r.Why)
					require.Nil(t, h.Notes().Probes[0].What.Unfinished)
					return
				}
				require.Equal(t, checking.Invalid, r.Verdict, r.Why)
				require.Equal(t, "recovery/no-recovery/"+tt.work, r.Findings[0].Signature)
				require.NotNil(t, h.Notes().Probes[0].What.Unfinished)
				require.Len(t, h.Notes().Hangs, 5, "the nodes were asked for their stacks")
			})
		})
	}
}

// handingOver is a fake whose first leader hands over at some time.
type handingOver struct {
	replicating
	at time.Time
}

func (h handingOver) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := h.replicating.Status(ctx, n)
	if err == nil && s.Role == "leader" && s.Term == 1 && time.Now().After(h.at) {
		err = h.Operate(ctx, n, capability.MoveLeader)
	}
	return s, err
}

// inTurn returns a director that makes each move once the one before it is complete.
func inTurn(moves ...fault.Move) *plan {
	p := &plan{moves: moves, after: map[int]func(fault.View) bool{}}
	for i := range moves {
		p.after[i] = func(v fault.View) bool {
			return !slices.ContainsFunc(v.Standing, func(f fault.Active) bool { return f.Changing })
		}
	}
	return p
}

// refusing is a fake that adds no member until some time.
type refusing struct {
	replicating
	until time.Time
}

func (r refusing) AddMember(ctx context.Context, asked node.Node, m node.Member) error {
	if time.Now().Before(r.until) {
		return refuse(ctx)
	}
	return r.Fake.AddMember(ctx, asked, m)
}

// The heal of a replacement gives up after 12 s. The probe then tries for as long again.
func TestAProbeCompletesAReplacement(t *testing.T) {
	n2 := []string{"n2"}
	replace := &fault.Fault{Family: "replace", Nodes: n2, Deeds: []fault.Action{{Kind: "replace", Nodes: n2}}}
	for name, tt := range map[string]struct {
		refusesFor      time.Duration
		meanwhile       *fault.Fault
		down            []string
		rejoined, found bool
	}{
		"accepted at last":       {refusesFor: 20 * time.Second, rejoined: true},
		"refused":                {refusesFor: 30 * time.Second, found: true},
		"the new member is hit":  {refusesFor: 30 * time.Second, meanwhile: delays("n1", "n2")},
		"another member is away": {refusesFor: 30 * time.Second, meanwhile: kills("n5"), down: []string{"n5"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				moves := []fault.Move{{Start: replace}, {Heal: []int{0}}}
				probed := slices.DeleteFunc(node.Names(5), func(n string) bool { return slices.Contains(tt.down, n) })
				if tt.meanwhile != nil {
					moves = append(moves, fault.Move{Start: tt.meanwhile})
				}
				h, r := runWedging(t, wedging{}, "none", func(o *testOptions) {
					o.timeLimit = 45 * time.Second
					o.director = inTurn(append(moves, fault.Move{Probe: probed})...)
					o.adjust = func(test *harness.Test, w wedging) {
						test.Target = refusing{replicating{wedging: w}, time.Now().Add(tt.refusesFor)}
					}
				})

				probe := h.Notes().Probes[0]
				require.NotContains(t, probe.What.Members, "n2")
				require.Equal(t, tt.rejoined, slices.Contains(h.Notes().MembersAt(probe.At), "n2"))
				require.Equal(t, tt.found, probe.What.Unfinished != nil)
				if !tt.found {
					require.Equal(t, checking.Valid, r.Verdict, r.Why)
					return
				}
				require.Equal(t, checking.Invalid, r.Verdict, r.Why)
				require.Equal(t, "recovery/no-recovery/"+history.ReplacementWork, r.Findings[0].Signature)
			})
		})
	}
}
