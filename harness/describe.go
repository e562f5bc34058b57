package harness

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/internal/clients"
	"github.com/sunder-dev/sunder/harness/internal/control"
	"github.com/sunder-dev/sunder/harness/internal/features"
	"github.com/sunder-dev/sunder/harness/internal/observe"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
)

// describe writes the description of a run to test.json, and as the first event of the history.
func describe(t *Test, known []history.KnownBug, pool *clients.Pool, record observe.Recorder, started time.Time) error {
	about := t.About
	about.Version, about.Started, about.Timing = 1, started.UTC(), features.Timing(t.Target)
	about.Seed, about.Nodes, about.Clients = t.Seed, node.Names(t.Nodes), t.Clients
	about.MinRate, about.RecoverWithin, about.FailFast = t.MinRate, t.RecoverTimeout, t.FailFast
	about.OpTimeout = t.OpTimeout
	if t.Speed > 1 {
		about.Speed = t.Speed
	}
	if c, ok := t.Target.(target.CaveatReporter); ok {
		about.Caveat = c.Caveat()
	}
	if c, ok := t.Target.(target.SettingsReporter); ok {
		about.Settings = c.Settings()
	}
	if r, ok := t.Target.(target.TraitReporter); ok {
		about.Traits = r.Traits()
	}
	if r, ok := t.Target.(target.HazardReporter); ok {
		about.Hazards = r.Hazards(t.Nodes)
	}
	if w, ok := t.Target.(target.Warner); ok {
		about.Warnings = w.Warnings()
	}
	if p, ok := t.Target.(target.UncheckedReporter); ok {
		about.Unchecked = slices.Concat(about.Unchecked, p.Unchecked())
	}
	_, stores := t.Target.(target.StorageReader)
	if _, readable := t.Fleet.(node.LocalDisks); stores && !readable {
		about.Unchecked = append(slices.Clip(about.Unchecked), "Raft's rules on disk, because this fleet cannot read disks")
	}
	if teller, ok := t.Target.(target.StepParser); ok {
		about.Tells = teller.Tells()
	}
	if d, ok := t.Target.(target.DirectCaller); ok {
		about.DirectCalls = d.DirectCalls()
	}
	pool.Describe(&about)
	about.KnownBugs = slices.Concat(about.KnownBugs, known)
	about.Companions = control.CompanionNames(t.companions())
	about.Sites = t.Sites.Of(about.Nodes)
	if about.Sites != nil {
		about.SitesApart = t.Sites.Apart
	}
	pretty, err := json.MarshalIndent(about, "", "  ")
	if err != nil {
		return err
	}
	record.Note(history.FTest, observe.Encode(about))
	return os.WriteFile(filepath.Join(t.Dir, history.TestFile), append(pretty, '\n'), 0o644)
}
