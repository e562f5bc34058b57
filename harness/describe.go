package harness

import (
	"context"
	"encoding/json"
	"errors"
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

// describePlan writes the description of a run to test.json, and as the first event of the history.
func (r *runner) describePlan() error {
	// A workload cannot stop avoiding a bug, so it avoids none before the version is certain.
	known := r.test.knownBugs(serverVersions{}, func(string) bool { return false })
	about := describe(r.test, known, r.clients, r.started)
	r.record.Note(history.FTest, observe.Encode(about))
	return writeDescription(r.test.Dir, about)
}

// describeLaunched revises the description with the version that the servers report. It fails if the test requires
// another.
func (r *runner) describeLaunched(ctx context.Context) error {
	t := r.test
	versions := askVersions(ctx, r.cluster)
	r.known = t.knownBugs(versions, t.avoid)
	about := describe(t, r.known, r.clients, r.started)
	versions.describe(t, &about)
	about.Launches = r.launches(about)
	return errors.Join(r.file.revise(about), writeDescription(t.Dir, about), versions.require(t.RequiredVersion))
}

func describe(t *Test, known []history.KnownBug, pool *clients.Pool, started time.Time) history.Test {
	about := t.About
	about.Version, about.Started, about.Timing = 1, started.UTC(), features.Timing(t.Target)
	about.Seed, about.Nodes, about.Clients = t.Seed, node.Names(t.Nodes), t.Clients
	about.MinRate, about.RecoverWithin, about.FailFast = t.MinRate, t.RecoverTimeout, t.FailFast
	about.OpTimeout = t.OpTimeout
	about.MajorityServes = t.majorityServes()
	about.Failovers = t.plannedFailovers()
	about.FollowerCut = slices.Contains(about.Failovers, history.PlannedFailover{Kind: history.LeaderPartition})
	about.RuledOut = slices.Concat(about.RuledOut, t.ruledOut(), t.optionalLeftOut())
	if t.Speed > 1 {
		about.Speed = t.Speed
	}
	if c, ok := t.Target.(target.CaveatReporter); ok {
		about.Caveat = c.Caveat()
	}
	if r, ok := t.Target.(target.APIReporter); ok {
		about.API = r.API()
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
	if c, ok := t.Target.(target.LogCompactor); ok && c.LogKept() > 0 && target.Adapts(t.Target) && !t.Canaries {
		about.Unchecked = append(slices.Clip(about.Unchecked), "old keys after a snapshot, which only --canaries reads")
	}
	_, stores := t.Target.(target.StorageReader)
	if _, readable := t.Fleet.(node.LocalDisks); stores && !readable {
		about.Unchecked = append(slices.Clip(about.Unchecked), "Raft's rules on disk, because this fleet cannot read disks")
	}
	if teller, ok := t.Target.(target.StepParser); ok {
		about.StepKinds = teller.StepKinds()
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
	return about
}

func writeDescription(dir string, about history.Test) error {
	pretty, err := json.MarshalIndent(about, "", "  ")
	if err != nil {
		return err
	}
	file, err := replaceFile(filepath.Join(dir, history.TestFile), append(pretty, '\n'))
	if err != nil {
		return err
	}
	return file.Close()
}
