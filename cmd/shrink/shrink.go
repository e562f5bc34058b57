// Package shrink reduces an invalid run by trying smaller ones.
//
// It is not meant for users. Its API is frozen, and stays exported for compatibility.
package shrink

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// Command returns the shell command for a run with these flags.
func Command(flags map[string]string) string { return child.CommandLine(argsOf(flags)) }

func argsOf(flags map[string]string) (args []string) {
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		args = append(args, "--"+name+"="+flags[name])
	}
	return args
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
	Flags                   map[string]string
	Made, invalid, verdicts int
	blind                   int    // tries with a verdict that could have missed the violation
	trouble                 string // error of the last try without a verdict
}

// Invalid returns how many of the tries were invalid.
func (t Tried) Invalid() int { return t.invalid }

// String says how many of the tries were invalid.
func (t Tried) String() string {
	text := fmt.Sprintf("%d of %d tries", t.invalid, t.Made)
	if broken := t.Made - t.verdicts; broken > 0 {
		text += fmt.Sprintf(" (%d came to no verdict)", broken)
	}
	if t.blind > 0 {
		text += fmt.Sprintf(" (%d could have missed it)", t.blind)
	}
	return text
}

// Shrink returns the smallest invalid run that it found, even if it is interrupted. Made is 0 if no smaller run failed.
// It is an error if no run reached a verdict.
func (s Shrinker) Shrink(
	ctx context.Context, flags map[string]string, within time.Duration,
) (smallest Tried, err error) {
	smallest.Flags = flags
	verdicts, trouble := 0, ""
	for again := true; again; {
		again = false
		replays, err := s.smallerReplays(smallest.Flags)
		if err != nil {
			return smallest, err
		}
		for _, smaller := range slices.Concat(replays, smallerRuns(smallest.Flags, within)) {
			t, err := s.Try(ctx, smaller)
			if err != nil {
				return smallest, err
			}
			verdicts += t.verdicts
			trouble = t.trouble
			s.Say("invalid in %s: %s", t, Command(smaller))
			if t.invalid >= s.Need {
				smallest, again, within = t, true, 0
				break
			}
		}
	}
	if verdicts == 0 && trouble != "" {
		return smallest, fmt.Errorf("no run reached a verdict: %s", trouble)
	}
	return smallest, index.Write(s.Out)
}

// Try repeats a run up to Tries times. It stops as soon as Need is out of reach.
func (s Shrinker) Try(ctx context.Context, flags map[string]string) (Tried, error) {
	t := Tried{Flags: flags}
	for t.Made < s.Tries && t.invalid+s.Tries-t.Made >= s.Need {
		end, err := s.run(ctx, append(argsOf(flags), s.Args...))
		if s.Ended != nil {
			s.Ended(end)
		}
		if err := ctx.Err(); err != nil {
			return t, err
		}
		t.Made++
		switch verdict, same := end.Says(); {
		case err != nil:
			t.trouble = err.Error()
		case end.Code == child.Usage: // invalid flags, so a retry is pointless
			t.trouble = end.Stderr
			return t, nil
		case !same:
			t.trouble = fmt.Sprintf("exit code %d: %s", end.Code, end.Stderr)
		default:
			t.verdicts++
			if verdict == checking.Invalid && (s.Signature == "" || slices.Contains(end.Summary.Signatures, s.Signature)) {
				t.invalid++
			} else if end.Summary.CouldMiss(s.Signature, &reports.Conditions{}) != nil { // it has fewer faults on purpose
				t.blind++
			}
		}
	}
	return t, nil
}

func (s Shrinker) run(ctx context.Context, args []string) (child.Ended, error) {
	if s.Run != nil {
		return s.Run(ctx, args)
	}
	return child.Run(ctx, s.Program, s.Out, args)
}

// smallerRuns returns runs that are smaller by one change, the largest change first. within is the time to the
// violation, or 0 if that is unknown.
func smallerRuns(flags map[string]string, within time.Duration) (runs []map[string]string) {
	with := func(name, value string) {
		if value != flags[name] {
			smaller := maps.Clone(flags)
			smaller[name] = value
			runs = append(runs, smaller)
		}
	}
	if within > 0 { // leave a margin, because the next run may be slower
		if limit, err := time.ParseDuration(flags["time-limit"]); err == nil && within+2*time.Second < limit {
			with("time-limit", (within + time.Second).Round(time.Second).String())
		}
	}
	spec, own := flags["nemesis"]
	if own {
		with("nemesis", "none")
	}
	if list, short := nemesis.Lists()[spec]; short {
		for family := range strings.SplitSeq(list, ",") {
			with("nemesis", family)
		}
	} else {
		for _, joint := range []string{"+", ","} {
			if parts := strings.Split(spec, joint); len(parts) > 1 {
				for i := range parts {
					with("nemesis", strings.Join(slices.Delete(slices.Clone(parts), i, i+1), joint))
				}
			}
		}
	}
	if limit, err := time.ParseDuration(flags["time-limit"]); err == nil && limit >= 4*time.Second {
		with("time-limit", (limit / 2).Round(time.Second/10).String())
	}
	if n, err := strconv.Atoi(flags["nodes"]); err == nil && n > 3 {
		with("nodes", strconv.Itoa(max(3, n-2)))
	}
	for _, name := range []string{"clients", "keys"} {
		if n, err := strconv.Atoi(flags[name]); err == nil && n > 1 {
			with(name, strconv.Itoa(n/2))
		}
	}
	return runs
}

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
