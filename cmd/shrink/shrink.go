// Package shrink reduces an invalid run by trying smaller ones.
//
// Deprecated: Run 'sunder shrink' and 'sunder repeat'. This package adapts their code to the API of earlier releases.
package shrink

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/index"
)

// Command returns the shell command for a run with these flags.
func Command(flags map[string]string) string {
	return child.CommandLine(reproducer.Flags(flags).Args())
}

// Shrinker searches for the smallest run that is still invalid.
type Shrinker struct {
	// Each smaller run is tried up to Tries times, and must be invalid in Need of them.
	Tries, Need int
	// Out is the directory for the runs, and Program the path of the sunder binary.
	Out, Program string
	// Say receives the result of each smaller run.
	Say func(format string, args ...any)
	// Args are further arguments of each try, which are no part of its command.
	Args []string
	// Signature, if set, is the violation that an invalid run must have in order to count.
	Signature string
	// Ended, if set, is called after each try.
	Ended func(child.Ended)
	// Run, if set, makes each try in place of [child.Run].
	Run func(ctx context.Context, args []string) (child.Ended, error)
}

// Tried is the result of the tries of one run.
type Tried struct {
	Flags             map[string]string
	Made              int
	invalid, unjudged int
}

// Invalid returns how many of the tries were invalid.
func (t Tried) Invalid() int { return t.invalid }

// String says how many of the tries were invalid.
func (t Tried) String() string {
	text := fmt.Sprintf("%d of %d tries", t.invalid, t.Made)
	if t.unjudged > 0 {
		text += fmt.Sprintf(" (%d came to no verdict)", t.unjudged)
	}
	return text
}

// Shrink returns the smallest invalid run that it found, even if it is interrupted. Made is 0 if no smaller run failed.
// It is an error if no run reached a verdict. The last argument is not used.
func (s Shrinker) Shrink(ctx context.Context, flags map[string]string, _ time.Duration) (Tried, error) {
	const noLimit = 100_000 * time.Hour
	shrinker := reproducer.Shrinker{Tester: s.tester(flags), Budget: noLimit, Tries: s.Tries, Need: max(1, s.Need)}
	shrinker.Say = s.Say
	result, err := shrinker.Shrink(ctx, s.reproducerOf(flags), nil)
	if result.Hit.Dir == "" {
		return Tried{Flags: flags}, err
	}

	smallest, writeErr := s.store(result.Reproducer, flags)
	tried := Tried{Flags: smallest, Made: max(1, result.Rate.Tries), invalid: max(1, result.Rate.Hits)}
	return tried, errors.Join(err, writeErr, index.Write(s.Out))
}

// Try repeats a run up to Tries times. It stops as soon as Need is out of reach.
func (s Shrinker) Try(ctx context.Context, flags map[string]string) (Tried, error) {
	t := Tried{Flags: flags}
	for t.Made < s.Tries && t.invalid+s.Tries-t.Made >= s.Need {
		end := s.run(ctx, slices.Concat(reproducer.Flags(flags).Args(), s.Args))
		if err := ctx.Err(); err != nil {
			return t, err
		}
		t.Made++
		switch try := s.tester(flags).Judge(s.reproducerOf(flags), end); {
		case try.Hit != "":
			t.invalid++
		case !try.Judged:
			t.unjudged++
			if try.Refused {
				return t, nil
			}
		}
	}
	return t, nil
}

// Replays returns the flags of runs that repeat the faults that a recorded run had until a time, or all if that is 0.
// The first has only the last few of them. Their schedules are written to Out.
func (s Shrinker) Replays(
	flags map[string]string, h *history.History, until time.Duration,
) (runs []map[string]string, err error) {
	all, err := s.reproducerOf(flags).Replays(h, until)
	for _, r := range all {
		run, err := s.store(r, flags)
		if err != nil {
			return nil, err
		}
		runs = append(runs, run)
	}
	return runs, err
}

func (s Shrinker) reproducerOf(flags map[string]string) reproducer.Reproducer {
	return reproducer.Reproducer{Finding: s.Signature}.With(flags)
}

// store writes a reproducer to Out, and returns the flags of its run, with the profile of the original flags.
func (s Shrinker) store(r reproducer.Reproducer, original map[string]string) (map[string]string, error) {
	dir, err := runner{s}.Begin(nil)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, reproducer.File)
	flags := maps.Clone(r.RunFlags(path))
	flags["profile"] = profileOf(original)
	return flags, r.Write(path)
}

func profileOf(flags map[string]string) string {
	if flags["profile"] == "" {
		return sunder.DefaultProfile
	}
	return flags["profile"]
}

func (s Shrinker) tester(flags map[string]string) reproducer.Tester {
	pin := append(slices.Clip(s.Args), "--profile="+profileOf(flags))
	return reproducer.Tester{Runner: runner{s}, Exact: true, Pin: pin}
}

func (s Shrinker) run(ctx context.Context, args []string) (end child.Ended) {
	var err error
	if s.Run != nil {
		end, err = s.Run(ctx, args)
	} else {
		end, err = child.Run(ctx, s.Program, s.Out, args)
	}
	if s.Ended != nil {
		s.Ended(end)
	}
	if err != nil {
		return child.Ended{Code: child.Error, Stderr: err.Error()}
	}
	return end
}

// A runner lets the runs choose their own directories, and keeps them all.
type runner struct{ s Shrinker }

func (r runner) Begin([]string) (string, error) { return os.MkdirTemp(r.s.Out, "schedule-") }

func (r runner) Run(ctx context.Context, _ string, args []string) (child.Ended, error) {
	return r.s.run(ctx, args), nil
}

func (runner) Discard(string) error { return nil }

// TimeToViolation returns the time from the start of the load until the evidence of the first violation was complete,
// or 0 if that is unknown.
func TimeToViolation(h *history.History, results []checking.Result) time.Duration {
	first := history.Never
	load, _ := h.Notes().Phase(history.PhaseLoad)
	for _, r := range results {
		if r.Verdict == checking.Invalid {
			first = min(first, r.Complete(h))
		}
	}
	if first == history.Never {
		return 0
	}
	return max(first-load.From, 0)
}
