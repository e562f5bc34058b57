package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/revision"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/harness/programs"
)

// This file chooses the servers that repeat gives answers for.

// A subject is such a server, with the ways to show the finding on it.
type subject struct {
	name  string
	isOwn bool
	ways  []reproducer.Reproducer
}

// chooseServers validates the flags, and returns the servers that they name.
func (f *repeatFlags) chooseServers(
	ctx context.Context, path string, own []reproducer.Reproducer,
) (all []subject, err error) {
	r := own[0]
	for _, flag := range serverFlags {
		for _, value := range *f.servers[flag[0]] {
			s := subject{name: value}
			flags, err := f.serverOf(r, flag[0], value)
			if err == nil {
				s.ways, err = f.on(own, flags)
			}
			if err != nil {
				return nil, fmt.Errorf("--%s %s: %w", flag[0], value, err)
			}
			all = append(all, s)
		}
	}

	if len(all) == 0 {
		s := subject{name: cmp.Or(r.Flags["source"], r.Flags["program"], r.Flags["image"], r.Target, "raft"), isOwn: true}
		if bug := r.Flags["bug"]; bug != "" {
			s.name += " with the planted bug " + bug
		}
		if s.ways, err = f.on(own, nil); err != nil {
			return nil, err
		}
		all = []subject{s}
	}

	switch {
	case f.tries < 1:
		return nil, fmt.Errorf("--tries must be at least 1, got %d", f.tries)
	case f.bisect && f.onlyMeasure:
		return nil, errors.New("--measure gives no answer for --bisect")
	case (f.bisect || f.onlyMeasure) && len(all) > 1:
		return nil, errors.New("--bisect judges one server, and --measure tries one; name at most one")
	}
	for _, s := range all { // first, because planning a run already reads its tree
		if err := checkAllowed(path, s.ways[0].Settings(), f.named(r)); err != nil {
			return nil, err
		}
	}
	if err := f.validate(r, all[0].ways[0]); err != nil || !f.bisect {
		return all, err
	}
	return all, f.checkBisected(ctx, all[0])
}

// named returns the unconfined settings that the command line names, and those of a reproducer of the user's own.
func (f *repeatFlags) named(r reproducer.Reproducer) []string {
	named := append(slices.Clone(f.allowed), r.Settings().Trusted()...)
	named = append(named, "hosts="+f.hosts)
	for flag, values := range f.servers {
		for _, value := range *values {
			named = append(named, flag+"="+value)
		}
	}
	return named
}

// on returns some ways on the server that some flags name, and on the fleet and the hosts of the command line.
func (f *repeatFlags) on(ways []reproducer.Reproducer, server reproducer.Flags) ([]reproducer.Reproducer, error) {
	given := reproducer.Flags{}
	if f.hosts != "" {
		given = reproducer.Flags{"hosts": f.hosts, "fleet": "ssh"}
	}
	given = given.Merge(server)
	if f.fleet != "" {
		given["fleet"] = f.fleet
	}

	var changed []reproducer.Reproducer
	for _, r := range ways {
		r, err := r.For(given)
		if err != nil {
			return nil, err
		}
		changed = append(changed, r)
	}
	return changed, nil
}

// serverOf returns the flags of a run for the value of one of [serverFlags].
func (f *repeatFlags) serverOf(r reproducer.Reproducer, flag, value string) (reproducer.Flags, error) {
	flags := reproducer.Flags{flag: value}
	target := cmp.Or(flags["target"], r.System())

	// A target file changes from commit to commit, so its mistakes are no usage errors.
	isFile := f.targets().IsFile(target)
	switch {
	case strings.TrimSpace(value) == "":
		return nil, errors.New("it is empty")
	case flag == "source" && isFile:
		return nil, errors.New("a target file names its own tree; give that tree's file with --target")
	case flag == "source" && f.Targets[target].WorkTree == nil:
		return nil, fmt.Errorf("sunder cannot build %s from a working tree", target)
	case flag == "target" && !isFile:
		if _, _, _, err := f.targets().Find(value); err != nil {
			return nil, err
		}
	case flag == "image":
		flags["fleet"] = "docker"
	case flag == "program" && r.Fleet == "docker": // containers take images
		flags["fleet"] = "auto"
	}

	if slices.Contains(r.Needs, string(checking.RaceDetector)) && (flag == "target" || flag == "source") {
		if race, _ := f.raceArgs(target, flag == "source"); race != nil { // without it, no try is conclusive
			flags["target"] = strings.TrimPrefix(race[0], "--target=")
		}
	}
	return flags, nil
}

// validate returns the mistakes that a reproducer has with any server. first is the same on the first server. A target
// file changes from commit to commit, so under git bisect its mistakes only skip one.
func (f *repeatFlags) validate(own, first reproducer.Reproducer) error {
	target := cmp.Or(own.Target, "raft")
	if f.targets().IsFile(target) {
		target = first.Target
	}
	if f.bisect && f.targets().IsFile(target) || strings.Contains(target, programs.SourceEdition) {
		return nil
	}

	settings := first.Settings()
	for _, flag := range runflag.With(runflag.Program) {
		delete(settings, flag)
	}
	settings["target"] = target
	return first.With(settings).WithDraft(f.try)
}

// checkBisected returns an error if a server is the same at each commit, so that git would blame an innocent one.
// A program, an image or a target file on the command line is taken to follow the checkout.
func (f *repeatFlags) checkBisected(ctx context.Context, s subject) error {
	r := s.ways[0]
	if r.Starts() == nil || s.isOwn && r.Flags["program"]+r.Flags["image"] != "" {
		return errors.New("--bisect needs a server that comes from the checkout; " +
			"name it with --source, --program, --image or a target file")
	}

	return r.WithDraft(func(args []string) error {
		p, err := f.planOf(args)
		if err != nil {
			return nil //nolint:nilerr // it skips this commit
		}
		_ = targetset.Close(p.Test.Target) // idle connections

		dir := "."
		if p.Source != nil {
			dir = p.Source.Dir
		} else if s.isOwn {
			dir = filepath.Dir(r.Target)
		}
		if top := revision.Top(ctx, "."); !strings.HasPrefix(revision.Top(ctx, dir)+"/", top+"/") {
			return fmt.Errorf("--bisect: the server comes from %s, which is not in the checkout %s", dir, top)
		}
		return nil
	})
}
