package scheduler

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/nemesis/internal/random"
)

// StallAction is the action that waits for a goroutine to enter a rare block of the server's code, and then holds it.
const StallAction = "stall-block"

// stalls adds stalls to the faults of a search, which does not see them. Its scenarios lead the servers into rare code,
// and a stall there lets timers, messages and other goroutines overtake that code. No scenario has to know where it is.
//
// One stall waits in each member. Until it catches a goroutine, it has no effect and is not in the history.
type stalls struct {
	inner *search
	// ends has the time at which each stall that is in effect will be healed, by its ID. spent is the sum of their
	// durations so far.
	ends  map[int]time.Duration
	spent time.Duration
	// armed has the time at which each member last got a stall.
	armed map[string]time.Duration
	// beside may be nil. The search waits until it is over.
	beside *besideStall
	// probe is a move of the search that waits until no stall is left, because a stall would void its result.
	probe *fault.Move
}

const (
	// stalledShare is the share of a run after which only the rarest blocks get stalls, and twice that ends them for a
	// while. Checkers excuse more during a fault, so a run that always had one would miss other bugs.
	stalledShare = 0.25
	// besideOneIn is how many stalls there are for each with another fault, in the runs that allow one.
	besideOneIn = 2
	// longestStall ends a stall even if the fault beside it is not over, which may be waiting for the goroutine.
	longestStall = 3 * time.Second
	// rearmInterval keeps a member that cannot be stalled from being asked all the time.
	rearmInterval = 100 * time.Millisecond
)

func isStall(f fault.Active) bool { return f.Fault.Deeds[0].Kind == StallAction }

// isWaiting reports whether a stall has not caught a goroutine yet.
func isWaiting(f fault.Active) bool { return f.Changing && f.Since == 0 }

// Finished tells the harness whether the faults may end.
func (s *stalls) Finished(v fault.View) bool { return s.inner.finished(v) }

func (s *stalls) Next(r *rand.Rand, v fault.View) fault.Move {
	var own, others []fault.Active
	for _, f := range v.Standing {
		if isStall(f) {
			own = append(own, f)
		} else {
			others = append(others, f)
		}
	}
	v.Standing = others

	timed := v
	if s.inner.chosen != nil {
		timed.Timing = s.inner.chosen.timing(v)
	}
	due, next := s.review(r, timed, own)
	if len(due) > 0 {
		return fault.Move{Heal: due}
	}
	if f := s.arm(r, v, own); f != nil {
		return fault.Move{Start: f}
	}

	m, over := fault.Move{}, true
	if s.beside != nil {
		m, over = s.beside.next(r, timed)
	}
	if over {
		s.beside = nil
		m = s.searchMove(r, v, own)
	}
	m.Wait = min(m.Wait, next-v.Elapsed)
	return m
}

// review plans the stalls that have caught a goroutine. It returns those to heal now, and the time of the
// next review.
func (s *stalls) review(r *rand.Rand, v fault.View, own []fault.Active) (due []int, next time.Duration) {
	next = v.Elapsed + rearmInterval
	for _, f := range own {
		if f.Changing {
			continue
		}
		if _, planned := s.ends[f.ID]; !planned {
			// Other faults hold goroutines briefly. This one lets a timeout or an election pass.
			length := time.Duration(random.LogUniform(r, 1, 4) * float64(electionTimeout(v)))
			length = min(max(length, minHold), longestStall)
			s.ends[f.ID] = f.Since + length
			s.spent += length
			s.planBeside(r, v, f)
		}
		switch end := s.ends[f.ID]; {
		case end > v.Elapsed:
			next = min(next, end)
		case !s.beside.holds(f.ID) || v.Elapsed >= f.Since+longestStall:
			due = append(due, f.ID)
		}
	}
	return due, next
}

// planBeside sometimes plans to change the world of a stalled goroutine before it resumes: its member crashes or
// installs a snapshot, or the leader is deposed.
func (s *stalls) planBeside(r *rand.Rand, v fault.View, stall fault.Active) {
	// An overlap must not be kept waiting: its goroutine would resume before a crash that is meant to come first.
	busy := slices.ContainsFunc(v.Standing, func(f fault.Active) bool { return f.Changing || f.Fault.Family == "freeze" })
	if s.beside != nil || s.probe != nil || s.inner.isScripted() || busy || r.IntN(besideOneIn) > 0 {
		return
	}
	p := &play{
		Catalogue: s.inner.withExplicit(), roles: roles{subject: stall.Fault.Nodes},
		faults: map[faultKey][]int{}, background: map[faultKey]bool{},
	}
	risky := len(v.Standing) > 0 && slices.Contains(v.Avoid, target.RepeatedTransfers)
	follows := !slices.Contains(v.Leaders, stall.Fault.Nodes[0])
	switch canDepose := len(v.Leaders) > 0 && len(v.Nodes) >= minNodes; {
	case !canDepose || r.IntN(4) == 0:
		p.steps = []step{sleep(r, 0.05, 0.4), begin(crash, subject), awaitEffect}
	case follows && trimsLog(v) && r.IntN(3) == 0:
		p.steps = slices.Concat([]step{recast}, trim(subject)(r), catchUp(subject)(r))
	case p.supports(v, "move-leader") && !risky && r.IntN(3) > 0:
		// If the member leads again, its goroutine resumes in the same role, but in another term.
		p.steps = append([]step{recast, transfer(peer), awaitHandOver}, maybe(r, recast, transfer(subject), awaitHandOver)...)
	case p.observable(v, isolation(v, v.Leaders[0])):
		p.steps = []step{recast, begin(isolate, leader), awaitSuccessor(patience / 2)}
	default:
		return
	}
	p.steps = append(p.steps, surface(), healAll)
	s.beside = &besideStall{play: p, stall: stall.ID}
	for _, f := range v.Standing {
		s.beside.foreign = append(s.beside.foreign, f.ID)
	}
}

// besideAim stands for the target selector of a fault beside a stall. In a reproducer, that fault waits for the stall.
const besideAim = "beside-stall"

// A besideStall is the play of other faults while a stall lasts.
type besideStall struct {
	*play
	stall int
	// foreign are the faults of the search, which the play must not heal.
	foreign []int
}

func (b *besideStall) next(r *rand.Rand, v fault.View) (m fault.Move, over bool) {
	v.Standing = slices.DeleteFunc(slices.Clone(v.Standing), func(f fault.Active) bool {
		return slices.Contains(b.foreign, f.ID)
	})
	m, over = b.play.next(r, v)
	if m.Start != nil {
		m.Start.Aim = besideAim
	}
	return m, over
}

// holds reports whether a stall must go on. It ends before the faults are healed, because those may wait for it.
func (b *besideStall) holds(stall int) bool { return b != nil && b.stall == stall && len(b.steps) > 1 }

// arm returns a stall for a member in which none waits, or nil.
func (s *stalls) arm(r *rand.Rand, v fault.View, own []fault.Active) *fault.Fault {
	share := s.spent.Seconds() / max(v.Elapsed, time.Second).Seconds()
	if share > 2*stalledShare {
		return nil
	}
	for _, name := range v.Up {
		// Each process runs its start once, so that code would otherwise get most of the stalls.
		_, answers := v.Statuses[name]
		starting := !answers && len(v.Statuses) > 0
		waits := slices.ContainsFunc(own, func(f fault.Active) bool { return isWaiting(f) && f.Fault.Nodes[0] == name })
		if !s.wanted(v, name) || waits || starting || v.Elapsed < s.armed[name]+rearmInterval {
			continue
		}
		s.armed[name] = v.Elapsed

		settings := struct {
			Draw    uint32  `json:"draw"`
			Density float64 `json:"density"`
			Outside string  `json:"outside,omitempty"`
		}{Draw: r.Uint32(), Density: random.LogUniform(r, 0.004, 0.05)}
		if share > stalledShare {
			settings.Density /= 5
		}
		if slices.Contains(v.Avoid, target.StalledGoroutines) {
			settings.Outside = raftPackage
		}
		with, _ := json.Marshal(settings) // plain data always marshals
		nodes := []string{name}
		return &fault.Fault{
			Family: "freeze", Shape: "block", Nodes: nodes, Deeds: []fault.Action{{Kind: StallAction, Nodes: nodes, With: with}},
		}
	}
	return nil
}

// wanted reports whether a stall may begin in a member now. One in a leader can depose it.
func (s *stalls) wanted(v fault.View, member string) bool {
	mustLead := s.inner.keepsLeader && slices.Contains(v.Leaders, member)
	return !mustLead && s.probe == nil && s.inner.allowsStalls(v) && s.inner.supports(v, "freeze")
}

// searchMove returns the next move of the search, and withdraws the waiting stalls if they would disturb it.
func (s *stalls) searchMove(r *rand.Rand, v fault.View, own []fault.Active) (m fault.Move) {
	if s.probe == nil {
		m = s.inner.Next(r, v)
	}
	if len(m.Probe) > 0 {
		s.probe = new(m)
	}
	if s.probe != nil {
		m = fault.Move{Wait: minHold}
		if len(own) == 0 {
			m = *s.probe
			s.probe = nil
		}
	}
	for _, f := range own {
		if isWaiting(f) && !s.wanted(v, f.Fault.Nodes[0]) {
			m.Heal = append(slices.Clip(m.Heal), f.ID)
		}
	}
	return m
}
