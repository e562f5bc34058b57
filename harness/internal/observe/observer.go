package observe

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/lists"
	"github.com/sunder-dev/sunder/harness/internal/nodelog"
	"github.com/sunder-dev/sunder/harness/internal/panics"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/harness/secret"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// statusLifetime is how long a node's last status counts as current.
const statusLifetime = time.Second

// progressPeriod is the least time between two notes of a leader's progress.
const progressPeriod = time.Second

// Observer records what nodes say about themselves, in their logs and in their status.
type Observer struct {
	target target.Target
	record Recorder
	events *Events
	guard  *panics.Guard
	outage *outage

	retired atomic.Bool
	dumped  atomic.Bool // the history has the notes of a hang

	mu      sync.Mutex
	nodes   map[string]*observedNode
	topTerm uint64   // the highest term that was claimed
	topNode string   // its latest claimant
	voters  []string // as last recorded; nil before the first report
}

// observedNode is what the observer remembers about a node.
type observedNode struct {
	last       history.Status
	lastSeen   time.Time // zero before the first status
	lastLogged time.Time
	changed    time.Time // when it first had the role, term and leader of last
	// current is last, updated by later claims. It is nil while the node does not answer.
	current *history.Status
	claims  map[history.Claim]bool
	alarms  processAlarms
	gaps    []history.Gap // those that were recorded
	alias   string
	catchUp catchUp // of its current process
	// progress is the last note of its progress as a leader.
	progress struct {
		applied uint64
		at      time.Time
	}
	// reload has what was read from the disk before the current process started, until that logs what it has loaded.
	reload *history.Reload
}

// NewObserver returns an observer that has seen nothing yet.
func NewObserver(t target.Target, record Recorder, e *Events, guard *panics.Guard) *Observer {
	o := &Observer{
		target: t, record: record, events: e, guard: guard, outage: newOutage(), nodes: map[string]*observedNode{},
	}
	record.Log.Subscribe(o.outage.see)
	return o
}

// Retire ends the parsing of logs, because a restored cluster uses its terms again, and a dump resembles a crash.
func (o *Observer) Retire() { o.retired.Store(true) }

// update calls change under the lock.
func (o *Observer) update(node string, change func(*observedNode)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.nodes[node] == nil {
		o.nodes[node] = &observedNode{claims: map[history.Claim]bool{}}
	}
	change(o.nodes[node])
}

// Leader returns the node that claimed the highest term so far.
func (o *Observer) Leader() (node string, term uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.topNode, o.topTerm
}

// recent returns the current statuses of nodes without asking them.
func (o *Observer) recent(nodes []string) map[string]history.Status {
	o.mu.Lock()
	defer o.mu.Unlock()
	statuses := make(map[string]history.Status)
	for _, name := range nodes {
		if n := o.nodes[name]; n != nil && n.current != nil {
			statuses[name] = *n.current
		}
	}
	return statuses
}

// claim records that a node claims to lead a term, once for each source.
func (o *Observer) claim(node string, c history.Claim) {
	o.update(node, func(n *observedNode) {
		if n.claims[c] {
			return
		}
		n.claims[c] = true
		if s := *cmp.Or(n.current, &history.Status{}); c.Term >= s.Term {
			s.Role, s.Term = "leader", c.Term
			n.current = &s
		}
		if c.Term > o.topTerm {
			o.events.Elected()
		}
		if c.Term >= o.topTerm {
			o.topNode, o.topTerm = node, c.Term
		}
		o.record.Observed(node, history.FClaim, Encode(c))
	})
}

// status records a node's status if its role, term, leader or state hash has changed. The hash matters because a
// snapshot may repair a diverged node before the run ends. While two nodes report being leader, it records each of
// their statuses, to show that both still do. It also records a leader's progress while writes fail, which
// tells a slow cluster from a stuck one.
func (o *Observer) status(node string, s history.Status) {
	if s.Role == "leader" && !s.Vague {
		o.claim(node, history.Claim{Term: s.Term, Source: "status"})
	}
	o.events.status(node, s)
	writesFail := o.outage.writesFail()
	o.update(node, func(n *observedNode) {
		if s.Role == "leader" && o.topTerm == 0 { // the target has no terms
			o.topNode = node
		}
		last, first := n.last, n.lastSeen.IsZero()
		n.last, n.current, n.lastSeen = s, &s, time.Now()
		n.catchUp = n.catchUp.seeing(s.Applied)
		progresses := s.Role == "leader" && s.Applied > n.progress.applied && time.Since(n.progress.at) >= progressPeriod
		switch {
		case first || last.Role != s.Role || last.Term != s.Term || last.Leader != s.Leader:
			n.changed = n.lastSeen
			o.record.Observed(node, history.FStatus, Encode(s))
			o.events.changedRole()
		case last.Hash != s.Hash || s.Role == "leader" && o.hasOtherLeader(node):
			o.record.Observed(node, history.FStatus, Encode(s))
		case writesFail && progresses:
			n.progress.applied = s.Applied
			n.progress.at = time.Now()
			o.record.Observed(node, history.FStatus, Encode(s))
		}
	})
}

// noteVoters records the voters that a node of the latest term reports, if they are news. Those of a leader are. While
// there is none, a member may know of a removal that the last leader had no time to report.
func (o *Observer) noteVoters(node string, s history.Status, voters, all []string) {
	voters = lists.Without(all, lists.Without(all, voters...)...) // in the order of the nodes
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(voters) == 0 || slices.Equal(voters, o.voters) || s.Term < o.topTerm {
		return
	}
	onlyRemoves := len(lists.Without(voters, o.voters...)) == 0
	if s.Role == "leader" || onlyRemoves && !o.hasOtherLeader(node) {
		o.voters = voters
		o.record.Observed(node, history.FVoters, Encode(history.Members{Nodes: voters}))
	}
}

// hasOtherLeader reports whether another node has recently reported being leader. The caller holds mu.
func (o *Observer) hasOtherLeader(node string) bool {
	for name, n := range o.nodes {
		if name != node && n.last.Role == "leader" && time.Since(n.lastSeen) < statusLifetime {
			return true
		}
	}
	return false
}

// AllVote returns an error if the server has taken the vote from some of the members.
func (o *Observer) AllVote(members []string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if missing := lists.Without(members, o.voters...); o.voters != nil && len(missing) > 0 {
		return fmt.Errorf("the voters lack %s", strings.Join(missing, ", "))
	}
	return nil
}

// silent notes that a node does not answer.
func (o *Observer) silent(node string) {
	o.events.silent(node)
	o.update(node, func(n *observedNode) { n.current = nil })
}

// Poll asks every node for its status repeatedly, until ctx ends.
func (o *Observer) Poll(ctx context.Context, c *control.Cluster) {
	reporter, ok := o.target.(target.StatusReporter)
	if !ok {
		return
	}
	// A silent node is asked more often: once it is back, a scenario may have less than an election timeout to act.
	whileSilent := control.PollInterval
	if timing := features.Timing(o.target); timing != nil && timing.Election > 0 {
		whileSilent = min(control.PollInterval, timing.Election/4)
	}
	pollOnce := func(name string) (pause time.Duration) {
		ctx, cancel := context.WithTimeout(ctx, control.StatusTimeout)
		defer cancel()
		s, err := reporter.Status(ctx, c.Node(name))
		if err != nil {
			o.silent(name)
			return whileSilent
		}
		o.status(name, s)
		if r, ok := o.target.(target.VoterReporter); ok {
			o.noteVoters(name, s, r.Voters(name), c.Nodes())
		}
		return control.PollInterval
	}
	var wg sync.WaitGroup
	for _, name := range c.Nodes() {
		o.guard.Spawn(&wg, "a poll of "+name, func() {
			for wait.Sleep(ctx, pollOnce(name)) {
			}
		})
	}
	wg.Wait()
}

// Tap returns a writer that copies a node's output to w, and records the alarms, aliases, claims, loaded states,
// steps and triggered bugs in it.
func (o *Observer) Tap(node string, w io.Writer) io.Writer {
	restarting := func() {
		o.silent(node)
		o.expectReload(node, nil)
		o.forgetProcess(node)
		o.update(node, func(n *observedNode) { n.catchUp = catchUp{} })
	}
	missed := func(gap history.Gap) { o.gap(node, gap) }
	return &nodelog.Tap{Writer: w, OnReset: restarting, OnGap: missed, OnLine: func(line []byte) {
		defer o.guard.Catch("the log parser of " + node)
		if o.retired.Load() {
			return
		}
		o.update(node, func(n *observedNode) { n.lastLogged = time.Now() })
		o.alarm(node, line)
		o.outage.logged(node, secret.Mask(line))
		if bug, ok := programs.Triggered(line); ok {
			step := history.Step{What: history.StepBugTriggered, Bug: foreign.Clip(bug, nodelog.MaxQuoted)}
			o.record.Observed(node, history.FStep, Encode(step))
		}
		if a, ok := o.target.(target.AliasParser); ok {
			if alias, ok := a.Alias(line); ok {
				o.alias(node, alias)
			}
		}
		if witness, ok := o.target.(target.ClaimParser); ok {
			if term, ok := witness.Claim(line); ok {
				o.claim(node, history.Claim{Term: term, Source: "log"})
			}
		}
		if p, ok := o.target.(target.LoadParser); ok {
			if state, ok := p.Loaded(line); ok {
				o.loaded(node, state)
			}
		}
		if teller, ok := o.target.(target.StepParser); ok {
			if step, ok := teller.ParseStep(line); ok {
				o.record.Observed(node, history.FStep, Encode(step))
				o.events.logged(step.What)
			}
		}
	}}
}

// gap records a gap in a node's log or alarms, once for each cause.
func (o *Observer) gap(node string, gap history.Gap) {
	o.update(node, func(n *observedNode) { o.noteGap(node, n, gap) })
}

// noteGap is like gap, for a caller that holds mu.
func (o *Observer) noteGap(node string, n *observedNode, gap history.Gap) {
	if !o.retired.Load() && !slices.Contains(n.gaps, gap) {
		n.gaps = append(n.gaps, gap)
		o.record.Observed(node, history.FGap, Encode(gap))
	}
}

// alias records the name under which a node appears in logs, if it has changed.
func (o *Observer) alias(node, alias string) {
	o.update(node, func(n *observedNode) {
		if n.alias != alias {
			n.alias = alias
			o.record.Observed(node, history.FAlias, Encode(history.Alias{Alias: alias}))
		}
	})
}
