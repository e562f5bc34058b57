package control

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
)

// A member of a [target.OrderedStarter] may ask to join before the others can admit it, and many programs then exit.
// During the launch, all members but the first are therefore on probation: an exit is not reported at once, and the
// member is started again. Probation ends once the member is known to have joined, because it would then hide a bug.
const (
	// maxJoinRetries limits those starts. The first follows after firstJoinDelay, which doubles each time.
	maxJoinRetries = 5
	firstJoinDelay = 250 * time.Millisecond
	// joinTime is how long a member must have run before the launch ends, because it may listen before it joins.
	joinTime = time.Second
)

// joiner is a member on probation. Only the launch uses it, from one goroutine at a time.
type joiner struct {
	start   nodeAction // repeats the first start, with its arguments
	started time.Time
	retries int
}

// joins reports whether a node joins members that are running already.
func (c *Cluster) joins(name string) bool {
	o, ok := c.Target.(target.OrderedStarter)
	return ok && o.StartsInOrder() && slices.Index(c.names, name) > 0
}

// mistakePanic matches the panics with which Go's runtime and standard library report a mistake in a program. Only some
// of them say "runtime error".
var mistakePanic = regexp.MustCompile(`runtime error|assignment to entry in nil map|(close of|send on) (closed|nil) ` +
	`channel|interface conversion: |called using nil |makechan: |^panic: (sync|sync/atomic|reflect)[:.]`)

// showsCrash reports whether a log line shows a failure that a refused join cannot explain. That is every alarm except
// a Go program's own call of panic, which is a common way to exit with an error.
func showsCrash(line []byte) bool {
	_, alarm := target.ParseAlarm(line)
	deliberate := bytes.HasPrefix(line, []byte("panic: ")) && !mistakePanic.Match(line)
	return alarm && !deliberate
}

// retryJoins starts exited members again, if all of them may have joined too early and ctx leaves the time.
func (c *Cluster) retryJoins(ctx context.Context, exited []string) (retried bool, err error) {
	var delay time.Duration
	for _, name := range exited {
		s := c.byName[name]
		if state := s.state.get(); !state.onProbation || state.crashed || s.joiner.retries == maxJoinRetries {
			return false, nil
		}
		delay = max(delay, firstJoinDelay<<s.joiner.retries)
	}
	if len(exited) == 0 || !wait.Sleep(ctx, delay) {
		return false, nil
	}

	for _, name := range exited {
		s := c.byName[name]
		c.OnEarlyExit(name)
		s.state.update(func(n *nodeState) { n.exited = false })
		s.joiner.retries++
		s.joiner.started = time.Now()
		if err := s.start(ctx, s.joiner.start); err != nil {
			return false, fmt.Errorf("launch %s again: %w", name, err)
		}
	}
	return true, nil
}

// joined returns an error while a member on probation may still be refused.
func (c *Cluster) joined() error {
	for _, name := range c.names {
		s := c.byName[name]
		if state := s.state.get(); state.onProbation && (state.exited || time.Since(s.joiner.started) < joinTime) {
			return fmt.Errorf("%s may not have joined yet", name)
		}
	}
	return nil
}

// noteJoined takes the statuses of members that agree on a leader, and ends the probation of those in its term. To name
// the leader proves nothing: a member may have that from its arguments, and a target may fill it in.
func (c *Cluster) noteJoined(statuses map[string]history.Status) {
	for name, s := range statuses {
		if s.Term > 0 && s.Term == statuses[s.Leader].Term {
			c.endProbation(name)
		}
	}
}

// endProbation makes the exits of members count, including those that have not led to another start.
func (c *Cluster) endProbation(names ...string) {
	for _, name := range names {
		before := c.byName[name].state.update(func(n *nodeState) { n.onProbation = false })
		if before.onProbation && before.exited {
			c.onExit(name)
		}
	}
}
