package harness

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
)

// describe writes the description of a run to test.json, and as the first event of the history.
func describe(t *Test, known []history.KnownBug, clients *clientEnv, record recorder, started time.Time) error {
	about := t.About
	about.Version, about.Started, about.Timing = 1, started.UTC(), timingOf(t.Target)
	about.Seed, about.Nodes, about.Clients = t.Seed, NodeNames(t.Nodes), t.Clients
	about.MinRate, about.RecoverWithin, about.FailFast = t.MinRate, t.RecoverTimeout, t.FailFast
	about.OpTimeout = t.OpTimeout
	if t.Speed > 1 {
		about.Speed = t.Speed
	}
	if c, ok := t.Target.(Caveater); ok {
		about.Caveat = c.Caveat()
	}
	if c, ok := t.Target.(Configured); ok {
		about.Settings = c.Settings()
	}
	if r, ok := t.Target.(TraitReporter); ok {
		about.Traits = r.Traits()
	}
	if r, ok := t.Target.(HazardReporter); ok {
		about.Hazards = r.Hazards()
	}
	if w, ok := t.Target.(Warner); ok {
		about.Warnings = w.Warnings()
	}
	if p, ok := t.Target.(Partial); ok {
		about.Unchecked = slices.Concat(about.Unchecked, p.Unchecked())
	}
	_, stores := t.Target.(Storer)
	if _, readable := t.Fleet.(LocalDisks); stores && !readable {
		about.Unchecked = append(slices.Clip(about.Unchecked), "Raft's rules on disk, because this fleet cannot read disks")
	}
	if teller, ok := t.Target.(Teller); ok {
		about.Tells = teller.Tells()
	}
	if d, ok := t.Target.(Direct); ok {
		about.DirectCalls = d.DirectCalls()
	}
	describeWorkloads(&about, clients.groups)
	about.KnownBugs = slices.Concat(about.KnownBugs, known)
	about.Canaries, about.Companions = nil, companionNames(t.companions())
	for _, c := range newCanaries(clients) {
		about.Canaries = append(about.Canaries, c.process)
	}
	if about.Sites = t.Sites.Of(about.Nodes); about.Sites != nil {
		about.SitesApart = t.Sites.Apart
	}
	pretty, err := json.MarshalIndent(about, "", "  ")
	if err != nil {
		return err
	}
	record.note(history.FTest, encode(about))
	return os.WriteFile(filepath.Join(t.Dir, history.TestFile), append(pretty, '\n'), 0o644)
}

func describeWorkloads(about *history.Test, groups []*clientGroup) {
	add := func(list *[]string, name string) {
		if !slices.Contains(*list, name) {
			*list = append(*list, name)
		}
	}
	for _, g := range groups {
		own := history.Workload{Name: g.Name, Slots: g.clients + len(about.Nodes)}
		if judged, ok := g.Workload.(Judged); ok {
			own.Checkers = judged.Checkers()
		}
		if w, ok := g.Workload.(Operator); ok {
			for _, o := range w.Operations() {
				add(&own.Operations, o.F)
				add(&about.Operations, o.F)
				if o.ReadOnly {
					add(&about.Reads, o.F)
				}
				if o.Lasting {
					add(&about.Lasting, o.F)
				}
			}
		}
		if len(groups) > 1 {
			about.Workloads = append(about.Workloads, own)
		}
	}
}
