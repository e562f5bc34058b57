// Package doctor tries each operation and each fault once on a running cluster, so that a mistake in a target file
// shows at once. It judges whether sunder and the system understand each other, and not whether the system is correct.
package doctor

import (
	"context"
	"errors"
	"time"

	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/wait"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/targets/described"
)

// A Step is the result of trying one thing.
type Step struct {
	What string `json:"what"`
	// Request and Response are the last ones that were exchanged, if any.
	Request  string `json:"request,omitempty"`
	Response string `json:"response,omitempty"`
	// Understood is what sunder made of it.
	Understood string `json:"understood"`
	// Problem says what is wrong. It is empty if the step worked.
	Problem string `json:"problem,omitempty"`
	// Bug says that the problem is probably one of the system, and not of its target file.
	Bug bool `json:"bug,omitempty"`
	// Skipped says that the step showed nothing either way.
	Skipped bool `json:"skipped,omitempty"`
	// Log has the last lines of a node that has exited.
	Log []string `json:"log,omitempty"`
}

// A Trial tries a test's target. The test must have Interactive, and no other source of faults.
type Trial struct {
	Test     *harness.Test
	Families nemesis.Families
	// Report receives each step.
	Report func(Step)

	nodes []node.Node
	calls int // numbers the keys
}

// Run runs the test until everything is tried. It returns an error only if the cluster does not start, or the harness
// fails.
func (t *Trial) Run(ctx context.Context) error {
	running, stop := context.WithCancel(ctx)
	defer stop()
	ended := make(chan error, 1)
	go func() {
		ended <- harness.Run(running, t.Test)
		stop()
	}()
	var err error
	select {
	case <-running.Done():
	case <-t.Test.Interactive.Ready():
		err = t.try(running)
	}
	stop()
	if runErr := <-ended; !errors.Is(runErr, context.Canceled) {
		err = errors.Join(err, runErr)
	}
	if len(t.nodes) > 0 { // the error of a failed launch already quotes the node
		err = errors.Join(err, t.reportExits())
	}
	return errors.Join(err, ctx.Err())
}

// reportExits reports the first exit of each node, because later ones may only follow from it. An exit is no problem in
// itself: a server may stop on purpose under a fault.
func (t *Trial) reportExits() error {
	h, _, err := history.ReadDir(t.Test.Dir)
	if err != nil {
		return err
	}
	reported := map[string]bool{}
	for _, exit := range h.Notes().Exits {
		if !reported[exit.Node] {
			t.Report(Step{What: exit.Node, Understood: "exited by itself", Skipped: true, Log: exit.What.Log})
		}
		reported[exit.Node] = true
	}
	return nil
}

func (t *Trial) try(ctx context.Context) error {
	for _, name := range node.Names(t.Test.Nodes) {
		n, err := t.Test.Interactive.Node(name)
		if err != nil {
			return err
		}
		t.nodes = append(t.nodes, n)
	}
	t.Report(Step{What: "start", Understood: "all members are ready"})
	t.tryStatuses(ctx)
	for _, kind := range t.kinds() {
		if !t.tryKind(ctx, kind) {
			t.Report(Step{What: "faults", Understood: "not tried, because the operations do not work", Skipped: true})
			return nil
		}
	}
	if !t.tryOperatorRequests(ctx) {
		t.Report(Step{What: "faults", Understood: "not tried, because the requests do not work", Skipped: true})
		return nil
	}
	err := t.tryFaults(ctx)
	if r, ok := t.Test.Target.(target.UncheckedReporter); ok {
		for _, what := range r.Unchecked() {
			t.Report(Step{What: "not tested", Understood: what, Skipped: true})
		}
	}
	return err
}

const (
	// callPatience is how long a cluster may take to accept its first write, or a member to show a value.
	callPatience = 5 * time.Second
	retryDelay   = 100 * time.Millisecond
)

// retry repeats a step until it has no problem or the time is up, and returns the last attempt.
func retry(ctx context.Context, patience time.Duration, attempt func() Step) (s Step) {
	deadline := time.Now().Add(patience)
	wait.Until(ctx, retryDelay, func() bool {
		s = attempt()
		return s.Problem == "" || time.Now().After(deadline)
	})
	return s
}

// traced returns a context for one call, whose request and response go to s.
func (t *Trial) traced(ctx context.Context, s *Step) (context.Context, context.CancelFunc) {
	return t.tracedFor(ctx, s, t.Test.OpTimeout)
}

func (t *Trial) tracedFor(ctx context.Context, s *Step, timeout time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(described.WithTrace(ctx, func(sent bool, text string) {
		if sent {
			s.Request = text
		} else {
			s.Response = text
		}
	}), timeout)
}
