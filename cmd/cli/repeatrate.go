package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/cmdline"
	"github.com/sunder-dev/sunder/cmd/internal/console"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/revision"
	"github.com/sunder-dev/sunder/cmd/internal/spec"
	"github.com/sunder-dev/sunder/harness/prose"
)

// This file measures the rate of a reproducer.

// A reference is a server that is known to have the bug. That is the reproducer's own or, if git bisects a target file,
// the bad commit.
type reference struct {
	*repeatFlags
	own []reproducer.Reproducer
	say io.Writer
	// measured has the results by their fleets.
	measured map[string][]reproducer.Reproducer
}

// prepare returns the ways to try a subject, and the function that measures their rate if they lack one.
func (r reference) prepare(
	ctx context.Context, s subject,
) (ways []reproducer.Reproducer, measure func(fleet string) (reproducer.Rate, error), err error) {
	ways = slices.Clone(s.ways)
	measure = func(fleet string) (reproducer.Rate, error) {
		measured, err := r.measure(ctx, s, fleet)
		return measured[0].Rate, err
	}
	if !slices.ContainsFunc(ways, func(way reproducer.Reproducer) bool { return way.NumberedPlaces() != nil }) {
		return ways, measure, nil
	}

	// Only the reference knows which statements the numbers mean.
	measured, err := r.measure(ctx, s, cmp.Or(ways[0].Fleet, spec.FleetAuto))
	ways[0].Rate = measured[0].Rate
	for i, way := range measured {
		ways[i].Schedule = way.Schedule
		ways[i].Nemesis = way.Nemesis
	}
	return ways, nil, err
}

// measure returns the ways of the reproducer, with their rate on a fleet. They have no rate if there is no reference
// for a subject.
func (r reference) measure(ctx context.Context, s subject, fleet string) (ways []reproducer.Reproducer, err error) {
	if r.measured[fleet] != nil {
		return r.measured[fleet], nil
	}

	scratch, err := os.MkdirTemp("", "sunder-bad-")
	if err != nil {
		return r.own, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()

	ways, err = r.choose(ctx, s, fleet, scratch)
	if err == nil && ways != nil {
		ways, err = r.measureOn(ctx, ways, reproducer.FreshTries, r.mostFresh(), r.say)
	}
	if err != nil && ctx.Err() == nil {
		console.Warn(r.say, "the rate cannot be measured", []string{err.Error()})
	}
	if err != nil || ways == nil {
		ways = slices.Clone(r.own)
		ways[0].Rate = reproducer.Rate{}
	}
	r.measured[fleet] = ways
	return ways, ctx.Err()
}

// choose returns the ways on the reference for a subject, or nil if that is the subject itself.
func (r reference) choose(ctx context.Context, s subject, fleet, scratch string) ([]reproducer.Reproducer, error) {
	flags := reproducer.Flags{"fleet": fleet}
	switch file := s.ways[0].Target; {
	case r.bisect && r.targets().IsFile(file):
		dir, err := revision.Export(ctx, filepath.Dir(file), "refs/bisect/bad", scratch)
		if err != nil {
			return nil, err
		}
		flags["target"] = filepath.Join(dir, filepath.Base(file))
		fmt.Fprintln(r.say, "Measuring how often it shows at the bad commit.")
	case s.isOwn:
		return nil, nil
	case r.own[0].Starts() != nil: // the user may have applied the fix to it
		return nil, fmt.Errorf("%s may no longer have the bug", prose.List(r.own[0].Starts()))
	default:
		fmt.Fprintln(r.say, "Measuring how often it shows in the reproducer's own server.")
	}
	return r.on(r.own, flags)
}

// mostFresh returns the most tries that measure a rate. A user who asks for many tries expects a rare bug.
func (f *repeatFlags) mostFresh() int {
	if f.persistent {
		return f.tries
	}
	return reproducer.FreshTries
}

// measureOn returns some ways with their rate. Their steps name the statements that numbered failpoints meant there.
func (f *repeatFlags) measureOn(
	ctx context.Context, ways []reproducer.Reproducer, least, most int, say io.Writer,
) ([]reproducer.Reproducer, error) {
	t, err := f.tester(ctx, ways[0], f.out, say)
	if err != nil {
		return nil, err
	}
	rate, hit, err := t.Measure(ctx, ways, least, most)
	printOthers(say, t.Others)

	ways = slices.Clone(ways)
	for i, way := range ways {
		if err == nil && rate.Hits > 0 && way.NumberedPlaces() != nil {
			ways[i], err = way.WithPlacesOf(hit.Dir)
		}
	}
	ways[0] = ways[0].WithRate(rate)
	return ways, err
}

// writeRate implements --measure.
func (f *repeatFlags) writeRate(cmd *cobra.Command, own reproducer.Reproducer, s subject) error {
	ways, err := f.measureOn(cmd.Context(), s.ways[:1], f.mostFresh(), f.mostFresh(), cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	r := ways[0]
	console.New(cmd.OutOrStdout()).Linef("%s: it showed %s in %s.", s.name, own.Finding, r.Rate)
	if r.Rate.Hits == 0 {
		return cmdline.ExitCode(child.Unknown)
	}

	path := filepath.Join(f.out, reproducer.File)
	if err := r.Write(path); err != nil {
		return err
	}
	if len(f.allowed) == 0 {
		r.Settings().Trust() // the user has named its server
	}
	fmt.Fprintln(cmd.OutOrStdout(), "Use this file, or copy its rate:", path)
	return cmdline.ExitCode(child.Invalid)
}
