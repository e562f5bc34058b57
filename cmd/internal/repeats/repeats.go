// Package repeats makes the runs that a job spends on its findings: it shrinks them, and repeats them to learn whether
// they are fixed. Each such run is an attempt in the job's record, from which package tracking draws the conclusions.
package repeats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// Share is the default share of repeats: one part of a night's time in so many.
const Share = 5

// A source that has shown tonight cannot become clean, and neither can one without a rate. Such a source is repeated at
// most measuringRepeats times a night: until its example has measuredHits, or to check that its reproducer still works.
const (
	measuredHits     = 3
	measuringRepeats = 10
)

// leastToShrink is the least time in which a reproducer can be made and measured.
const leastToShrink = time.Minute

// Errors of [Repeater].Plan. Any other means that the example cannot be run.
var (
	ErrOtherShard = errors.New("its test case is in another shard")
	ErrNoTarget   = errors.New("this job does not test its target")
)

// A Repeater makes the reproducers of a job's findings, and runs them against tonight's server.
type Repeater struct {
	// Plan returns the run that repeats a source of a target's finding. Its example is in a directory.
	Plan func(target string, s tracking.Source, dir string) (Run, error)
	// Shrinker lacks its runner. If it has no budget, no reproducer is made.
	Shrinker reproducer.Shrinker
	// Budget is the time for repeats. The first may take up to Grace instead, so that a short job makes progress too.
	Budget, Grace time.Duration
	// Ended, if set, is called after each repeat.
	Ended func(signature, result string)
}

// A Run has the seed, the load and the faults of an example.
type Run struct {
	// Case is the index of the test case that supplies everything else.
	Case       int
	Reproducer reproducer.Reproducer
	// Pin is that of [reproducer.Tester].
	Pin []string
	// AtLeast and AtMost are its expected and its worst-case duration.
	AtLeast, AtMost time.Duration
}

// A turn is a source of a row, and what the night has done for it.
type turn struct {
	tracking.Source
	row tracking.Row
	*effort
}

type effort struct {
	made, inconclusive int
	elapsed            time.Duration // the last repeat
	over, shrunk       bool
}

// Run repeats the sources in turn, until the budget is spent or more repeats would change nothing.
func (r Repeater) Run(ctx context.Context, d *record.Dir) error {
	deadline := time.Now().Add(r.Budget)
	efforts := map[string]*effort{}
	for ctx.Err() == nil {
		due := dueTurns(d.Result().Rows, efforts)
		if len(due) == 0 {
			break
		}
		if err := r.take(ctx, d, slices.MinFunc(due, turn.compare), deadline); err != nil {
			return err
		}
	}
	return nil
}

// dueTurns returns the sources that the night should repeat again. efforts has an entry for each.
func dueTurns(rows tracking.Rows, efforts map[string]*effort) (due []turn) {
	for _, row := range rows {
		for _, s := range row.Sources {
			key := s.ID + " " + s.Example.Signature
			if efforts[key] == nil {
				efforts[key] = &effort{}
			}
			if t := (turn{s, row, efforts[key]}); s.Due && !s.OtherSettings && !t.over && t.needsRepeat() {
				due = append(due, t)
			}
		}
	}
	return due
}

func (t turn) needsRepeat() bool {
	switch {
	case t.row.State == tracking.Settled: // the first looks for a return
		isFixed := t.row.Claim.Settles == reports.StateFixed
		return isFixed && !t.Hit && (t.made == 0 || !t.IsClean() && t.made < reproducer.LeastClean)
	case !t.row.State.Open():
		return false
	case !t.Hit && t.RepeatHits > 0:
		return !t.HasEnoughRepeats() || t.SameBuild && t.made == 0 // tonight's server may be another
	case t.Example.Measured:
		return (!t.Confirmed || t.RepeatHits < measuredHits) && t.made < measuringRepeats
	}
	return t.RepeatHits < measuredHits && t.made < measuringRepeats
}

// compare puts first the reproducers that can soon close a row, because that takes little time. The others alternate.
func (t turn) compare(other turn) int {
	rank := func(t turn) int {
		if t.Example.Measured && !t.Hit && t.made < measuringRepeats {
			return 0
		}
		return 1
	}
	return cmp.Or(rank(t)-rank(other), t.made-other.made, t.Repeats-other.Repeats)
}

// take shrinks or repeats a source, or records why it cannot.
func (r *Repeater) take(ctx context.Context, d *record.Dir, t turn, deadline time.Time) error {
	dir := filepath.Join(d.Path, t.Example.Path(d.Record().Background.Evidence))
	toShrink := min(time.Until(deadline), r.Shrinker.Budget)
	// If the bug is gone, shrinking would be in vain.
	mayCloseSoon := !t.Hit && t.RepeatHits > 0 && t.Needed() <= measuringRepeats
	mayShrink := !t.Example.Shrunk && !t.shrunk && t.row.State.Open() && !mayCloseSoon && toShrink >= leastToShrink

	obstacle := tracking.Obstacle{Source: t.ID, Target: t.row.Target, Signature: t.Example.Signature}
	switch run, err := r.Plan(t.row.Target, t.Source, dir); {
	case errors.Is(err, ErrOtherShard):
	case errors.Is(err, ErrNoTarget):
		obstacle.Cause = tracking.Untested
		obstacle.Why = fmt.Sprintf("%s no longer tests %s", d.Job().SeriesName(), t.row.Target)
	case err != nil:
		obstacle.Cause = tracking.Unusable
		obstacle.Why = "it cannot be repeated: " + err.Error()
	case mayShrink:
		t.shrunk = true
		return r.shrink(ctx, d, t, dir, run, toShrink)
	case max(run.AtLeast, t.elapsed) <= max(time.Until(deadline), r.Grace):
		r.Grace = 0
		if obstacle.Why, err = r.repeat(ctx, d, t, dir, run); obstacle.Why == "" {
			return err
		}
		obstacle.Cause = tracking.Unusable
	case t.made == 0:
		obstacle.Why = "no time was left to repeat it; raise --repeat-budget or --time-budget"
	}

	t.over = true
	if obstacle.Why != "" && ctx.Err() == nil {
		return d.AddObstacle(obstacle)
	}
	return nil
}

// shrink makes the reproducer of the example in a directory.
func (r *Repeater) shrink(ctx context.Context, d *record.Dir, t turn, dir string, run Run, budget time.Duration) error {
	example, err := reproducer.Open(dir, t.Example.Signature)
	if err != nil {
		r.ended(t, "not shrunk: "+err.Error())
		return nil //nolint:nilerr // it can still be repeated from its seed
	}
	s := r.Shrinker
	s.Budget = budget
	s.Pin = run.Pin
	tries := Tries{Dir: d, Attempt: record.Attempt{Case: run.Case, Source: t.ID}, Limit: run.AtMost + budget}
	_, remark, err := tries.Shrink(ctx, s, run.Reproducer, example)
	if ctx.Err() != nil {
		return nil //nolint:nilerr // the job reports the interrupt
	}
	if err != nil {
		return err
	}
	r.ended(t, remark.Text)
	return d.Publish()
}

// repeat makes one repeat, whose directory stays only if it has shown something. refusal says why it was not made.
func (r *Repeater) repeat(ctx context.Context, d *record.Dir, t turn, dir string, run Run) (refusal string, _ error) {
	e := t.Example
	if e.Conditions == nil { // only its history has it, because its seed may give other faults today
		conditions, err := reproducer.Conditions(dir, e.Signature)
		if err != nil {
			return fmt.Sprintf("the faults that showed it are not known: %v", err), nil
		}
		e.Conditions = conditions
	}

	tries := &Tries{Dir: d, Limit: run.AtMost, Attempt: record.Attempt{
		Role: record.Repeat, Case: run.Case, Source: t.ID, Example: e.ID, Sought: []string{e.Signature},
		ExampleHad: e.Conditions, Measured: e.Measured, Ignored: e.Ignored,
	}}
	tester := r.Shrinker.Tester
	tester.Runner = tries
	tester.Pin = run.Pin
	try, err := tester.Try(ctx, run.Reproducer)
	a, made := tries.begun[try.Dir]
	switch {
	case ctx.Err() != nil && !made:
		return "", nil
	case err != nil && ctx.Err() == nil:
		return "", err
	case !made:
		return "it cannot be repeated: " + try.MissingEvidence, nil
	}

	r.ended(t, t.add(*a.End))
	return "", d.Publish()
}

// add counts a repeat, and describes it. Inconclusive ones in a row end the turns of the source for tonight.
func (t turn) add(end record.End) (result string) {
	t.made++
	t.elapsed = end.Elapsed
	t.inconclusive++
	switch {
	case len(end.Violations) > 0:
		result = "found " + prose.List(end.Signatures())
	case len(end.Lacks) > 0:
		result = "clean"
	default:
		result = "not clean, because " + cmp.Or(end.Obstacle(), "it was interrupted")
	}

	isOwn := func(signature string) bool { return slices.Contains(t.Signatures, signature) }
	if len(end.Lacks) > 0 || slices.ContainsFunc(end.Signatures(), isOwn) {
		t.inconclusive = 0
	}
	t.over = t.inconclusive == reproducer.MostInconclusive || end.Troubled()
	return result
}

func (r *Repeater) ended(t turn, result string) {
	if r.Ended != nil {
		r.Ended(t.Example.Signature, result)
	}
}
