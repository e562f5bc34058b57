package repeats

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/harness/foreign"
)

// Tries is the [reproducer.Runner] of a job: each try is an attempt. It is not safe for concurrent use.
type Tries struct {
	Dir *record.Dir
	// Attempt is the pattern of the attempts, Below the subdirectory that has them, and Limit the time for each.
	Attempt record.Attempt
	Below   string
	Limit   time.Duration
	// Owner, if set, calls a function in the only goroutine that may change or read Dir, and waits for it.
	Owner func(func())

	// begun has the attempts by their paths, and needed those that the job's outputs may name.
	begun  map[string]record.Attempt
	needed map[string]bool
	last   int // the number of the latest one
}

// withDir calls a function that uses the directory.
func (t *Tries) withDir(use func() error) (err error) {
	if t.Owner == nil {
		return use()
	}
	t.Owner(func() { err = use() })
	return err
}

// Begin implements [reproducer.Runner].
func (t *Tries) Begin(args []string) (string, error) {
	if t.begun == nil {
		t.begun = map[string]record.Attempt{}
		t.needed = map[string]bool{}
	}
	var a record.Attempt
	err := t.withDir(func() (err error) {
		a, err = t.Dir.Begin(t.Attempt, t.Below, args)
		return err
	})
	dir := filepath.Join(t.Dir.Path, a.Dir)
	t.begun[dir] = a
	t.last = a.Number
	return dir, err
}

// Run implements [reproducer.Runner]. It publishes the result if the try adds to it.
func (t *Tries) Run(ctx context.Context, dir string, args []string) (end child.Ended, err error) {
	ended := t.Dir.Await(ctx, t.begun[dir], args, t.Limit)
	err = t.withDir(func() (err error) {
		t.begun[dir], end, err = t.Dir.End(ctx, ended)
		t.needed[dir] = isEvidence(t.Dir.Job(), t.begun[dir])
		if err != nil || !t.needed[dir] {
			return err
		}
		return t.Dir.Publish()
	})
	return end, err
}

// Discard implements [reproducer.Runner].
func (t *Tries) Discard(dir string) error {
	if t.needed[dir] {
		return nil
	}
	return t.withDir(func() error { return t.Dir.Discard(t.begun[dir]) })
}

// isEvidence reports whether an attempt is the first with one of its violations, or among the first with an exit.
// So is any repeat that has hung or crashed. The outputs name the attempt that began first, whichever ended first.
func isEvidence(j record.Job, a record.Attempt) bool {
	unseen, exits := a.End.Signatures(), 0
	for _, other := range j.Attempts {
		sameServer := (other.Role == record.OfBase) == (a.Role == record.OfBase)
		if other.Number >= a.Number || other.End == nil || !sameServer {
			continue
		}
		if tracking.TargetOf(other.End.Server) == tracking.TargetOf(a.End.Server) { // each target has its own findings
			unseen = slices.DeleteFunc(unseen, func(s string) bool { return slices.Contains(other.End.Signatures(), s) })
		}
		if other.End.Exits != "" {
			exits++
		}
	}
	earlyExit := a.End.Exits != "" && exits < record.MaxExamples && a.Role != record.OfBase
	return len(unseen) > 0 || earlyExit || a.Role == record.Repeat && a.End.Troubled()
}

// Shrink makes the reproducer of a finding, puts it into the directory of a hit, and records what it has achieved.
func (t *Tries) Shrink(
	ctx context.Context, s reproducer.Shrinker, seeded reproducer.Reproducer, run *reproducer.Run,
) (reproducer.Result, record.Remark, error) {
	t.Attempt.Role = record.Replay
	t.Attempt.Ignored = run.Avoided()
	t.Attempt.Sought = []string{seeded.Finding}
	s.Runner = t
	result, err := s.Shrink(ctx, seeded, run)

	remark := record.Remark{Signature: seeded.Finding, Role: record.Replay, Attempt: t.last}
	switch {
	case errors.Is(err, reproducer.ErrNoVerdict):
		remark.Text = fmt.Sprintf("It could not be shrunk: %.300v.", err)
	case err != nil && ctx.Err() == nil, result.Made == 0, ctx.Err() != nil && result.Hit.Dir == "":
		return result, remark, err
	case result.Hit.Dir == "":
		remark.Text = fmt.Sprintf("None of %d tries with other faults or its seed showed it again.", result.Made)
	default:
		if err := result.Write(result.Hit.Dir); err != nil {
			return result, remark, err
		}
		remark.Command = "sunder repeat " + foreign.Quote(result.Hit.Dir)
		remark.Attempt = t.begun[result.Hit.Dir].Number
		remark.Hits = result.Rate.Hits
		remark.Tries = result.Rate.Tries
		remark.Text = "No time was left to measure its reproducer."
		if remark.Tries > 0 {
			remark.Text = fmt.Sprintf("Its reproducer showed it in %s.", result.Rate)
		}
	}
	return result, remark, t.withDir(func() error { return t.Dir.AddRemark(remark) })
}
