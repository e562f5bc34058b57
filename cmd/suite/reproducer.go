package suite

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

// addReproducer fills in the fields that an entry leaves to its reproducer, and returns its flags with the entry's own.
func (e *entry) addReproducer(own map[string]string) (map[string]string, error) {
	r, err := reproducer.Read(e.Reproducer)
	if err != nil {
		return nil, err
	}
	needsRace := slices.Contains(r.Needs, string(checking.RaceDetector)) && strings.Contains(r.Target, "+race")
	for _, name := range e.Target {
		if needsRace && !strings.Contains(name, "+race") {
			return nil, fmt.Errorf("it needs the race detector, which %s lacks; add +race to its version", name)
		}
	}
	if e.Target != nil {
		r = r.On(nil)
	}

	e.Name = cmp.Or(e.Name, e.Reproducer)
	flags := r.RunFlags(e.Reproducer)
	e.keepsSeed = e.Seed == nil && flags["seed"] != ""
	for name, field := range map[string]*many{
		"target": &e.Target, "fleet": &e.Fleet, "workload": &e.Workload, "nemesis": &e.Nemesis, "seed": &e.Seed,
	} {
		if *field == nil && flags[name] != "" {
			*field = many{flags[name]}
		}
		delete(flags, name)
	}
	maps.Copy(flags, own)
	return flags, nil
}
