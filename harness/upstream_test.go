package harness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/capability"
	"github.com/sunder-dev/sunder/harness/fault"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/node"
	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/harness/workload"
)

type trackedTarget struct {
	target.Target
	bug      target.UpstreamBug
	versions []string
}

func (t trackedTarget) UpstreamBugs() ([]target.UpstreamBug, []string) {
	return []target.UpstreamBug{t.bug}, t.versions
}

type avoidingWorkload struct{ workload.Workload }

func (avoidingWorkload) Avoid(trigger string) bool { return trigger == "request" }

type capableFleet struct {
	node.Fleet
	can []capability.Name
}

func (f capableFleet) Can() []capability.Name { return f.can }

// losingNames gives a bug a lost name as its trigger, and a test a fault that needs a capability.
func losingNames(t *Test, b *target.UpstreamBug, need capability.Name) {
	b.Trigger = target.LostName + "*.db"
	b.Narrow = false
	t.Fleet = capableFleet{can: []capability.Name{capability.NodeDisk, capability.NodeFileNames}}
	t.Lanes = []fault.Stream{{Deeds: fault.ActionKinds{"fail": {Needs: []capability.Name{need}}}}}
}

func TestKnownBugs(t *testing.T) {
	// Introduced in 3.4.2, and fixed in 3.5.4, 3.6.1 and all later series.
	bug := target.UpstreamBug{Ref: "db#1", Since: "v3.4.2", Fixed: []string{"v3.5.4", "v3.6.1"}, Narrow: true}
	for _, tt := range []struct {
		name     string
		versions []string
		change   func(*Test, *target.UpstreamBug)
		want     *history.KnownBug
	}{
		{name: "before it came", versions: []string{"v3.4.1"}},
		{name: "fixed", versions: []string{"v3.5.4"}},
		{name: "a later series", versions: []string{"v3.7.0"}},
		{name: "no release", versions: []string{"main"}},
		{name: "a patch fixes it", versions: []string{"v3.5.3"}, want: &history.KnownBug{FixedIn: "v3.5.4"}},
		{name: "no fix in the series", versions: []string{"v3.4.9"}, want: &history.KnownBug{Tolerated: true}},
		{name: "one of two has no fix", versions: []string{"v3.4.9", "v3.5.3"}, want: &history.KnownBug{Tolerated: true}},
		{"asked to fail", []string{"v3.4.9"}, func(t *Test, _ *target.UpstreamBug) { t.FailOnKnownBugs = true }, &history.KnownBug{}},
		{"a broad signature", []string{"v3.4.9"}, func(_ *Test, b *target.UpstreamBug) { b.Narrow = false }, &history.KnownBug{}},
		{"avoided", []string{"v3.4.9"}, func(_ *Test, b *target.UpstreamBug) { b.Trigger = "request" },
			&history.KnownBug{Avoided: "request"}},
		{"avoided by a director", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			b.Trigger, t.Lanes = target.StalledGoroutines, []fault.Stream{{Direct: func() fault.Director { return nil }}}
		}, &history.KnownBug{Avoided: target.StalledGoroutines}},
		{"a name that power failures keep", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			losingNames(t, b, capability.NodeDisk)
		}, &history.KnownBug{Avoided: target.LostName + "*.db"}},
		{"a fault that loses all names", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			losingNames(t, b, capability.NodeFileNames)
		}, &history.KnownBug{}},
		{"a schedule loses what it says", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			losingNames(t, b, capability.NodeDisk)
			t.Schedule = &fault.Schedule{}
		}, &history.KnownBug{}},
		{"no disk loses names", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			losingNames(t, b, capability.NodeKill)
			t.Fleet = capableFleet{}
		}, &history.KnownBug{}},
		{"a named fault is not avoided", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			b.Trigger, b.Narrow, t.Lanes = target.StalledGoroutines, false, []fault.Stream{{Direct: func() fault.Director { return nil }}, {}}
		}, &history.KnownBug{}},
		{"provoked, since a patch fixes it", []string{"v3.5.3"}, func(_ *Test, b *target.UpstreamBug) { b.Trigger = "request" },
			&history.KnownBug{FixedIn: "v3.5.4"}},
		{"another bug is planted", []string{"v3.5.3"}, func(t *Test, _ *target.UpstreamBug) { t.About.Bug = "other" },
			&history.KnownBug{FixedIn: "v3.5.4", Tolerated: true}},
		{"it needs peers", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			t.Nodes = 1
			b.Narrow, b.MinNodes = false, 2
		}, nil},
		{"it needs a single member", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			t.Nodes = 2
			b.Narrow, b.MaxNodes = false, 1
		}, nil},
		{"an attached member may have peers", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			t.Nodes, t.About.Attached = 1, true
			b.Narrow, b.MinNodes = false, 2
		}, &history.KnownBug{}},
		{"the size changes no verdict", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			t.Nodes, b.MinNodes = 1, 2
		}, &history.KnownBug{Tolerated: true}},
		{"a planted bug is the likelier cause", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			t.About.Bug, b.Narrow = "other", false
		}, nil},
		{"never triggered", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			b.Trigger, b.NeverTriggered, t.FailOnKnownBugs = "request", true, true
		}, &history.KnownBug{Avoided: "request"}},
		{"named", []string{"v3.4.9"}, func(t *Test, _ *target.UpstreamBug) { t.FailOnBugs = []string{"db#1"} }, &history.KnownBug{}},
		{"another is named", []string{"v3.4.9"}, func(t *Test, _ *target.UpstreamBug) { t.FailOnBugs = []string{"db#2"} },
			&history.KnownBug{Tolerated: true}},
		{"last seen earlier", []string{"v3.4.9"}, func(_ *Test, b *target.UpstreamBug) { b.LastSeen = "v3.4.8" },
			&history.KnownBug{Tolerated: true, AssumedIn: "v3.4.9"}},
		{"in a fixed library", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			b.Library, t.About.Libraries = "lib", map[string]string{"lib": "v3.5.4"}
		}, nil},
		{"in an affected library", []string{"v3.5.4"}, func(t *Test, b *target.UpstreamBug) {
			b.Library, t.About.Libraries = "lib", map[string]string{"lib": "v3.4.9"}
		}, &history.KnownBug{Tolerated: true}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			test, b := &Test{Workload: avoidingWorkload{}}, bug
			if tt.change != nil {
				tt.change(test, &b)
			}
			test.Target = trackedTarget{bug: b, versions: tt.versions}
			if tt.want == nil {
				require.Empty(t, test.knownBugs(serverVersions{}, test.avoid))
				return
			}
			b.ID, b.FixedIn, b.AssumedIn, b.Tolerated, b.Avoided = b.Ref, tt.want.FixedIn, tt.want.AssumedIn, tt.want.Tolerated, tt.want.Avoided
			require.Equal(t, []history.KnownBug{b}, test.knownBugs(serverVersions{}, test.avoid))
		})
	}
}
