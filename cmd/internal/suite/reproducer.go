package suite

import (
	"fmt"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/revision"
	"github.com/sunder-dev/sunder/cmd/internal/runflag"
	"github.com/sunder-dev/sunder/harness/prose"
)

// addReproducer fills in the fields that an entry leaves to its reproducer, and returns its flags with the entry's own.
// common has those of the suite, whose file is at a path.
func (e *entry) addReproducer(path string, rules Rules, common, own reproducer.Flags) (map[string]string, error) {
	file, err := reproducer.ReadChecked(e.Reproducer, rules.Flag, rules.Expect)
	if err != nil {
		return nil, err
	}
	e.Reproducer = file.Path()

	// The suite may name the server and its hosts, and add pairs. In all else, the reproducer goes first.
	given := reproducer.Flags{}
	for name, value := range common {
		if runflag.Has(name, runflag.Program) || name == "hosts" || name == "attach" {
			given[name] = value
		} else if file.Flags[name] != "" {
			given[name] = reproducer.Flags{name: value}.Merge(file.Flags)[name]
		}
	}
	given = given.Merge(own)
	if len(e.Fleet) > 0 {
		given["fleet"] = e.Fleet[0]
	}

	r, err := file.For(given)
	needsRace := slices.Contains(file.Needs, string(checking.RaceDetector)) && strings.Contains(file.Target, "+race")
	for _, target := range e.Target {
		if needsRace && !strings.Contains(target, "+race") {
			return nil, fmt.Errorf("it needs the race detector, which %s lacks; add +race to its version or its path", target)
		}
		if r, err = file.For(given.Merge(reproducer.Flags{"target": target})); err != nil {
			break
		}
	}
	if err != nil {
		return nil, err
	}

	named := slices.Concat(file.Settings().Trusted(), common.Named(), own.Named())
	for _, target := range e.Target {
		named = append(named, "target="+target)
	}
	if unnamed := r.Settings().Unnamed(named); len(unnamed) > 0 && !revision.TracksBoth(path, e.Reproducer) {
		return nil, fmt.Errorf("it could start any program, reach another host or write outside its run, with %s; "+
			"if you trust it, name that in the entry, or commit it to the suite's repository", prose.List(unnamed))
	}

	flags := r.RunFlags(e.Reproducer).Merge(own)
	e.keepsSeed = e.Seed == nil && r.Seed != ""
	for name, field := range map[string]*many{
		"target": &e.Target, "fleet": &e.Fleet, "workload": &e.Workload, "nemesis": &e.Nemesis, "seed": &e.Seed,
	} {
		if *field == nil && flags[name] != "" {
			*field = many{flags[name]}
		}
		if _, misplaced := own[name]; !misplaced { // that is refused later
			delete(flags, name)
		}
	}
	return flags, nil
}
