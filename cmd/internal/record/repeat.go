package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// RepeatShare is the default share of repeats: one part of a night's time in so many.
const RepeatShare = 5

// A finding that has shown tonight cannot be closed, so it is repeated only to measure its rate: until it has
// measuredHits, and at most measuringRepeats times.
const (
	measuredHits     = 3
	measuringRepeats = 10
)

// leastToShrink is the least time in which a reproducer can be made and measured.
const leastToShrink = time.Minute

// ErrOtherShard means that another shard repeats a finding.
var ErrOtherShard = errors.New("its test case is in another shard")

// A Repeater makes the reproducers of a job's open findings, and runs them against tonight's server.
type Repeater struct {
	// Plan returns the run that repeats a finding, whose example is in a directory.
	Plan func(t Tracked, dir string) (RepeatRun, error)
	// Shrinker lacks its runner. If it has no budget, no reproducer is made.
	Shrinker reproducer.Shrinker
	// Budget is the time for repeats. The first may take up to Grace instead, so that a short job makes progress too.
	Budget, Grace time.Duration
	// Ended, if set, is called after each repeat.
	Ended func(signatures []string, result string)
}

// A RepeatRun is a run with the seed, load and faults of an example.
type RepeatRun struct {
	// Case is the index of the test case that supplies everything else.
	Case       int
	Reproducer reproducer.Reproducer
	// Pin is that of [reproducer.Tester].
	Pin []string
	// AtLeast and AtMost are its expected and its worst-case duration.
	AtLeast, AtMost time.Duration
}

// turns is what a night has done for one example.
type turns struct {
	made, inconclusive int
	took               time.Duration // the last one
	over, shrunk       bool
}

// Run repeats the findings in turn, until the budget is spent or more repeats would change nothing.
func (r Repeater) Run(ctx context.Context, d *Dir) error {
	deadline := time.Now().Add(r.Budget)
	grace := r.Grace
	all := map[string]turns{}
	for ctx.Err() == nil {
		findings := d.Result().Tracked
		t, signatures := nextRepeat(findings, d.Job().series(), all)
		if signatures == nil {
			break
		}
		own := all[t.Example.ID]
		dir := filepath.Join(d.Path, cmp.Or(t.Dir, filepath.Join(d.Record().Background.Evidence, t.Example.ID)))
		toShrink := min(time.Until(deadline), r.Shrinker.Budget)
		if slices.ContainsFunc(findings, mayBeFixed) { // leave time for the repeats that would close it
			toShrink = min(toShrink, time.Until(deadline)/2)
		}

		var obstacle error
		switch run, err := r.Plan(t, dir); {
		case err != nil:
			obstacle = err
		case !t.Example.Shrunk && !own.shrunk && toShrink >= leastToShrink:
			own.shrunk = true
			if err := r.shrink(ctx, d, dir, run, toShrink); err != nil && ctx.Err() == nil {
				return err
			}
		case max(run.AtLeast, own.took) > max(time.Until(deadline), grace):
			obstacle = errors.New("no time was left; raise --repeat-budget or --time-budget")
		default:
			grace = 0
			end, err := r.repeat(ctx, d, t, signatures, run)
			if err != nil {
				return err
			}
			obstacle = own.add(end)
		}
		own.over = obstacle != nil
		all[t.Example.ID] = own

		neglected := own.over && own.made == own.inconclusive && t.HitsTonight == 0
		if neglected && !errors.Is(obstacle, ErrOtherShard) && ctx.Err() == nil {
			warning := fmt.Sprintf("%s was not tested again: %v", prose.List(signatures), obstacle)
			if err := d.add(entry{Warning: warning}); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayBeFixed reports whether an open finding has a reproducer, and has not shown tonight.
func mayBeFixed(t Tracked) bool {
	return t.Example.Measured && t.State != reports.StateClosed && t.HitsTonight == 0
}

// add counts a repeat, and returns an error if there should be no more.
func (t *turns) add(end End) error {
	t.made++
	t.took = end.Took
	showedIt := len(end.Violations) > 0 && end.Blind == "" // another violation may hide it in every repeat
	if len(end.Lacks) > 0 || showedIt {
		t.inconclusive = 0
		return nil
	}
	t.inconclusive++
	if t.inconclusive < reproducer.MostInconclusive && end.Blind != relatedViolation { // it cannot close tonight
		return nil
	}
	return fmt.Errorf("its repeats were inconclusive: %s", cmp.Or(end.Blind, end.Why))
}

// nextRepeat returns the finding whose turn it is, and the signatures of all that have its example.
func nextRepeat(findings []Tracked, job string, all map[string]turns) (next Tracked, signatures []string) {
	due := slices.DeleteFunc(slices.Clone(findings), func(t Tracked) bool {
		own := all[t.Example.ID]
		measured := t.HitsTonight > 0 && (t.RepeatHits >= measuredHits || own.made >= measuringRepeats)
		return t.Example.Job != job || t.State == reports.StateClosed || own.over || measured
	})
	if len(due) == 0 {
		return next, nil
	}
	next = slices.MinFunc(due, func(a, b Tracked) int {
		return cmp.Or(all[a.Example.ID].made-all[b.Example.ID].made, a.Repeats-b.Repeats)
	})
	for _, t := range findings {
		if t.Example.ID == next.Example.ID {
			signatures = append(signatures, t.Signature)
			next.Example.Had = latest(next.Example.Had, t.Example.Had)
		}
	}
	return next, signatures
}

// latest returns the conditions of one run at the later of two moments.
func latest(a, b *reports.Conditions) *reports.Conditions {
	if a == nil || b != nil && len(b.Faults) > len(a.Faults) {
		return b
	}
	return a
}

// shrink makes the reproducer of the example in a directory.
func (r Repeater) shrink(ctx context.Context, d *Dir, dir string, run RepeatRun, budget time.Duration) error {
	signature := run.Reproducer.Finding
	example, err := reproducer.Open(dir, signature)
	if err != nil {
		r.ended([]string{signature}, "not shrunk: "+err.Error())
		return nil //nolint:nilerr // it can still be repeated from its seed
	}
	s := r.Shrinker
	s.Budget = budget
	s.Pin = run.Pin
	tries := Tries{Dir: d, Attempt: Attempt{Case: run.Case}, Limit: run.AtMost + budget}
	_, remark, err := tries.Shrink(ctx, s, run.Reproducer, example)
	if err != nil {
		return err
	}
	r.ended([]string{signature}, remark.Text)
	return d.Publish()
}

// repeat makes one repeat. Its directory stays only if it has shown something.
func (r Repeater) repeat(ctx context.Context, d *Dir, t Tracked, signatures []string, run RepeatRun) (End, error) {
	tries := &Tries{Dir: d, Limit: run.AtMost, Attempt: Attempt{
		Role: Repeat, Case: run.Case, Example: t.Example.ID, Sought: signatures, ExampleHad: t.Example.Had,
		Measured: t.Example.Measured,
	}}
	tester := r.Shrinker.Tester
	tester.Runner = tries
	tester.Pin = run.Pin
	if len(signatures) > 1 {
		tester.Pin = append(slices.Clip(run.Pin), reproducer.WholeLoad)
	}
	try, err := tester.Try(ctx, run.Reproducer)
	a, made := tries.begun[try.Dir]
	if err != nil && ctx.Err() == nil || !made {
		return End{Why: try.Blind}, err
	}

	result := "inconclusive: " + cmp.Or(a.End.Blind, a.End.Why)
	switch {
	case len(a.End.Violations) > 0:
		result = "found " + prose.List(a.End.Signatures())
	case len(a.End.Lacks) > 0:
		result = "clean"
	}
	r.ended(signatures, result)
	return *a.End, d.Publish()
}

func (r Repeater) ended(signatures []string, result string) {
	if r.Ended != nil {
		r.Ended(signatures, result)
	}
}
