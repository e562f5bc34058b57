package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// RepeatShare is the default share of repeats: one part of a night's time in so many.
const RepeatShare = 5

// A finding that has shown tonight cannot be closed, so it is repeated only to measure its rate: until it has
// measuredHits, and at most measuringRepeats times. maxInconclusive repeats in a row end those of an example.
const (
	measuredHits     = 3
	measuringRepeats = 10
	maxInconclusive  = 3
)

// ErrOtherShard means that another shard repeats a finding.
var ErrOtherShard = errors.New("its test case is in another shard")

// A Repeater repeats the open findings of a job against tonight's server.
type Repeater struct {
	// Plan returns the run that repeats a finding.
	Plan func(context.Context, Tracked) (RepeatRun, error)
	// Budget is the time for repeats. The first may take up to Grace instead, so that a short job makes progress too.
	Budget, Grace time.Duration
	// Ended, if set, is called after each repeat.
	Ended func(signatures []string, result string)
}

// A RepeatRun is a run with the seed, load and faults of an example.
type RepeatRun struct {
	// Case is the index of the test case that supplies everything else.
	Case int
	Args []string
	// AtLeast and AtMost are its expected and its worst-case duration.
	AtLeast, AtMost time.Duration
}

// turns is what a night has done for one example.
type turns struct {
	made, inconclusive int
	took               time.Duration // the last one
	over               bool
}

// Run repeats the findings in turn, until the budget is spent or more repeats would change nothing.
func (r Repeater) Run(ctx context.Context, d *Dir) error {
	deadline := time.Now().Add(r.Budget)
	grace := r.Grace
	all := map[string]turns{}
	for ctx.Err() == nil {
		t, signatures := nextRepeat(d.Result().Tracked, d.Job().series(), all)
		if signatures == nil {
			break
		}
		own := all[t.Example.ID]

		var obstacle error
		switch run, err := r.Plan(ctx, t); {
		case err != nil:
			obstacle = err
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

// add counts a repeat, and returns an error if there should be no more.
func (t *turns) add(end End) error {
	t.made++
	t.took = end.Took
	if len(end.Lacks) > 0 || len(end.Violations) > 0 {
		t.inconclusive = 0
		return nil
	}
	t.inconclusive++
	if t.inconclusive < maxInconclusive {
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

// repeat makes one repeat. Its directory stays only if it has shown something.
func (r Repeater) repeat(ctx context.Context, d *Dir, t Tracked, signatures []string, run RepeatRun) (End, error) {
	a := Attempt{Role: Repeat, Case: run.Case, Example: t.Example.ID, Sought: signatures, ExampleHad: t.Example.Had}
	a, err := d.Begin(a, "", run.Args)
	if err == nil {
		a, _, err = d.Run(ctx, a, run.Args, run.AtMost)
	}
	if err != nil {
		return End{}, err
	}

	result := "inconclusive: " + cmp.Or(a.End.Blind, a.End.Why)
	switch {
	case len(a.End.Violations) > 0:
		result = "found " + prose.List(a.End.Signatures())
	case len(a.End.Lacks) > 0:
		result = "clean"
	}
	if r.Ended != nil {
		r.Ended(signatures, result)
	}
	if len(a.End.Violations) == 0 && a.End.Exits == "" {
		err = d.Discard(a)
	}
	return *a.End, errors.Join(err, d.Publish())
}
