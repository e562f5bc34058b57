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

// overdueWorkload is a workload that sees some work unfinished until a time.
type overdueWorkload struct {
	workload.Workload
	work  string
	until time.Time
}

func (o overdueWorkload) Overdue(_, _ time.Time) (*history.Unfinished, time.Time) {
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
						test.Workload = overdueWorkload{test.Workload, tt.work, w.from.Add(tt.lasts)}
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

// slowlyApplying is a fake with a log. Some of its members apply only one entry a second, from the third second on and each
// for its own time.
type slowlyApplying struct {
	replicating
	lasts map[string]time.Duration
}

func (c slowlyApplying) Status(ctx context.Context, n node.Node) (history.Status, error) {
	s, err := c.Fake.Status(ctx, n)
	lasts, creeps := c.lasts[n.Name()]
	if since := max(0, time.Since(c.from)); creeps {
		s.Applied = uint64(min(since, lasts) / time.Second)
	}
	return s, err
}

// The probe at the end of the load waits from second 5 to second 15, and the first leader's turn for 10 s more.
func TestASlowMemberIsNotCalledStuck(t *testing.T) {
	const s, forEver = time.Second, time.Hour
	type members = map[string]time.Duration
	for name, tt := range map[string]struct {
		lasts                   members
		slowInProbe, slowInTurn bool
		verdict                 checking.Verdict
		why                     string
	}{
		"slow":                  {members{"n3": forEver}, true, true, checking.Unknown, "may only be slow"},
		"two are slow":          {members{"n2": forEver, "n3": forEver}, true, true, checking.Unknown, "may only be slow"},
		"stops in the probe":    {members{"n3": 6 * s}, false, false, checking.Invalid, "n3 did not catch up"},
		"stops after the probe": {members{"n3": 13 * s}, true, false, checking.Invalid, "n3 did not catch up"},
		"slow before stuck":     {members{"n2": forEver, "n3": 0}, false, false, checking.Invalid, "n3 did not catch up"},
		"stuck before slow":     {members{"n2": 0, "n3": forEver}, false, false, checking.Invalid, "n2"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				adjust := func(test *harness.Test, w wedging) { test.Target = slowlyApplying{replicating{wedging: w}, tt.lasts} }
				h, r := runWedging(t, wedging{}, "none", func(o *testOptions) { o.adjust = adjust })

				require.Equal(t, tt.verdict, r.Verdict, r.Why)
				require.Contains(t, r.Why, tt.why)
				if tt.verdict == checking.Unknown {
					require.Equal(t, checking.TestedTooLittle, r.Reason)
				}
				require.Equal(t, tt.slowInProbe, h.Notes().Probes[0].What.Unfinished.Advancing)
				if turns := h.Notes().Leaderships; tt.slowInProbe {
					require.Len(t, turns, 1)
					require.Equal(t, tt.slowInTurn, turns[0].What.Advancing)
				}
			})
		})
	}
}

// The probe waits from second 5. The member is behind until second 12, and the lease has 10 s from then.
func TestOtherWorkHasItsTimeAfterAMemberCaughtUp(t *testing.T) {
	const s = time.Second
	for leaseUntil, want := range map[time.Duration]checking.Verdict{21 * s: checking.Valid, 23 * s: checking.Invalid} {
		synctest.Test(t, func(t *testing.T) {
			adjust := func(test *harness.Test, w wedging) {
				test.Target = replicating{wedging: w, lag: 9 * s}
				test.Workload = overdueWorkload{test.Workload, history.ExpiryWork, time.Now().Add(leaseUntil)}
			}
			_, r := runWedging(t, wedging{}, "none", func(o *testOptions) { o.adjust = adjust })
			require.Equal(t, want, r.Verdict, r.Why)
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
			return !slices.ContainsFunc(v.Active, func(f fault.Active) bool { return f.Changing })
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

// withholding is a fake that gives no new member its vote until some time.
type withholding struct {
	slowlyApplying
	until time.Time
}

func (w withholding) PromoteMember(ctx context.Context, asked node.Node, m node.Member) error {
	if time.Now().Before(w.until) {
		return refuse(ctx)
	}
	return w.Fake.PromoteMember(ctx, asked, m)
}

func TestASlowNewMemberIsNotCalledStuck(t *testing.T) {
	n2 := []string{"n2"}
	replace := &fault.Fault{Family: "replace", Nodes: n2, Deeds: []fault.Action{{Kind: "replace", Nodes: n2}}}
	for name, tt := range map[string]struct {
		creeps  map[string]time.Duration
		verdict checking.Verdict
	}{
		"it is slow":  {map[string]time.Duration{"n2": time.Hour}, checking.Unknown},
		"it is stuck": {map[string]time.Duration{"n2": 0}, checking.Invalid},
		"it keeps up": {nil, checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h, r := runWedging(t, wedging{}, "none", func(o *testOptions) {
					o.timeLimit = 45 * time.Second
					o.director = inTurn(fault.Move{Start: replace}, fault.Move{Heal: []int{0}}, fault.Move{Probe: node.Names(5)})
					o.adjust = func(test *harness.Test, w wedging) {
						test.Target = withholding{slowlyApplying{replicating{wedging: w}, tt.creeps}, time.Now().Add(30 * time.Second)}
					}
				})

				require.Equal(t, history.ReplacementWork, h.Notes().Probes[0].What.Unfinished.Work)
				require.Equal(t, tt.verdict, r.Verdict, r.Why)
				require.Contains(t, r.Why, "the replacement of n2 did not complete")
			})
		})
	}
}

// The heal gives up after 12 s, a probe after 24 s, and the end of the run half a minute later.
func TestANewMemberThatNeverGetsItsVote(t *testing.T) {
	n2 := []string{"n2"}
	replace := &fault.Fault{Family: "replace", Nodes: n2, Deeds: []fault.Action{{Kind: "replace", Nodes: n2}}}
	for name, tt := range map[string]struct {
		creeps      map[string]time.Duration
		slowInProbe bool
		verdict     checking.Verdict
	}{
		"it is slow":               {map[string]time.Duration{"n2": time.Hour}, true, checking.Unknown},
		"it stops in the probe":    {map[string]time.Duration{"n2": 14 * time.Second}, false, checking.Invalid},
		"it stops after the probe": {map[string]time.Duration{"n2": 30 * time.Second}, true, checking.Invalid},
		"it keeps up":              {nil, false, checking.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h, r := runWedging(t, wedging{}, "none", func(o *testOptions) {
					o.timeLimit = 45 * time.Second
					o.director = inTurn(fault.Move{Start: replace}, fault.Move{Heal: []int{0}}, fault.Move{Probe: node.Names(5)})
					o.adjust = func(test *harness.Test, w wedging) {
						test.Target = withholding{slowlyApplying{replicating{wedging: w}, tt.creeps}, time.Now().Add(time.Hour)}
					}
				})

				require.Equal(t, tt.slowInProbe, h.Notes().Probes[0].What.Unfinished.Advancing)
				require.False(t, h.Notes().Recovery.Served)
				require.Equal(t, tt.verdict, r.Verdict, r.Why)
			})
		})
	}
}

// stabilizing is a fake whose settings make a new member wait 90 s for its vote.
type stabilizing struct{ withholding }

func (stabilizing) PromotionDelay() time.Duration { return 90 * time.Second }

func TestThePromotionDelayExtendsAReplacement(t *testing.T) {
	n2 := []string{"n2"}
	replace := &fault.Fault{Family: "replace", Nodes: n2, Deeds: []fault.Action{{Kind: "replace", Nodes: n2}}}
	unprobed := []fault.Move{{Start: replace}, {Heal: []int{0}}}
	probed := append(slices.Clone(unprobed), fault.Move{Probe: node.Names(5)})
	for name, tt := range map[string]struct {
		moves     []fault.Move
		voteAfter time.Duration
		verdict   checking.Verdict
		why       string
	}{
		"in a probe":          {probed, 100 * time.Second, checking.Valid, ""},
		"after the last heal": {unprobed, 100 * time.Second, checking.Valid, ""},
		"too late":            {probed, 150 * time.Second, checking.Invalid, "(the limit is 1m40s)"},
		"never":               {unprobed, time.Hour, checking.Invalid, "is not a voter yet"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, r := runWedging(t, wedging{}, "none", func(o *testOptions) {
					o.timeLimit = 15 * time.Second
					o.director = inTurn(tt.moves...)
					o.adjust = func(test *harness.Test, w wedging) {
						fake := slowlyApplying{replicating{wedging: w}, nil}
						test.Target = stabilizing{withholding{fake, time.Now().Add(tt.voteAfter)}}
					}
				})

				require.Equal(t, tt.verdict, r.Verdict, r.Why)
				require.Contains(t, r.Why, tt.why)
			})
		})
	}
}

// clinging is a fake whose leader never hands over.
type clinging struct{ slowlyApplying }

func (clinging) MoveLeaderTo(ctx context.Context, _ node.Node, _ node.Member) error {
	return refuse(ctx)
}

func (c clinging) Status(ctx context.Context, n node.Node) (history.Status, error) {
	if afterProbe := time.Since(c.from) > 14*time.Second; afterProbe {
		return c.Fake.Status(ctx, n)
	}
	return c.slowlyApplying.Status(ctx, n)
}

// A search forgives a slow member, but not one that cannot become the leader.
func TestASlowMemberHidesNoFailedTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		adjust := func(test *harness.Test, w wedging) {
			test.Target = clinging{slowlyApplying{replicating{wedging: w}, map[string]time.Duration{"n3": time.Hour}}}
		}
		h, r := runWedging(t, wedging{}, "none", func(o *testOptions) { o.adjust = adjust })

		require.True(t, h.Notes().Probes[0].What.Unfinished.Advancing)
		require.Contains(t, r.Why, "which it did not become")
	})
}
