package harness

import (
	"cmp"
	"testing"
	"time"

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

func (trackedTarget) Can() []capability.Name { return nil }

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
			&history.KnownBug{Tolerated: true, Avoided: "request"}},
		{"avoided by a director", []string{"v3.4.9"}, func(t *Test, b *target.UpstreamBug) {
			b.Trigger, t.Lanes = target.StalledGoroutines, []fault.Stream{{Direct: func() fault.Director { return nil }}}
		}, &history.KnownBug{Tolerated: true, Avoided: target.StalledGoroutines}},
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

func TestWhenATriggerComes(t *testing.T) {
	const avoided, always, s = time.Duration(-1), time.Duration(-2), time.Second
	supplied := func(t *Test, _ *target.UpstreamBug) { t.Supplied = true }
	mild := func(_ *Test, b *target.UpstreamBug) { b.Harm = history.WrongAnswer }
	hiding := func(_ *Test, b *target.UpstreamBug) { b.HidesOthers = true }
	fail := func(t *Test, _ *target.UpstreamBug) { t.FailOnKnownBugs = true }
	named := func(t *Test, _ *target.UpstreamBug) { t.FailOnBugs = []string{"db#1"} }
	attached := func(t *Test, _ *target.UpstreamBug) { t.About.Attached = true }
	power := func(t *Test, b *target.UpstreamBug) {
		losingNames(t, b, capability.NodeDisk)
		t.Fleet = capableFleet{can: []capability.Name{capability.NodeKill, capability.NodeDisk, capability.NodeFileNames}}
	}
	stalls := func(t *Test, b *target.UpstreamBug) {
		b.Trigger = target.StalledGoroutines
		t.Fleet = capableFleet{}
		t.Lanes = []fault.Stream{{Direct: func() fault.Director { return nil }}}
	}
	library := func(release string) func(*Test, *target.UpstreamBug) {
		return func(t *Test, b *target.UpstreamBug) {
			b.Library, b.LastSeen = "lib", "v1.8.0"
			if release != "" {
				t.About.Libraries = map[string]string{"lib": release}
			}
		}
	}
	type changes = []func(*Test, *target.UpstreamBug)

	for name, c := range map[string]struct {
		version  string
		changes  changes
		from     time.Duration // of 36 s of faults
		deferred bool
	}{
		"where it was seen":             {from: avoided},
		"with planted bugs":             {"v3.7.5+bugs", nil, avoided, false},
		"a certain wrong answer":        {"", changes{mild}, avoided, false},
		"a later release":               {"v3.7.6", nil, 33 * s, true},
		"a working tree":                {"v3.7.5+source", nil, 33 * s, true},
		"a program":                     {"", changes{supplied}, 33 * s, true},
		"a fault comes before requests": {"", changes{supplied, power}, 24 * s, true},
		"a fault that cannot come":      {"", changes{supplied, stalls}, always, false},
		"a program's wrong answer":      {"", changes{supplied, mild}, 0, false},
		"a program's old library":       {"", changes{supplied, library("v1.7.3")}, avoided, false},
		"a later library":               {"", changes{library("v1.8.1")}, 33 * s, true},
		"a commit of the library":       {"", changes{library("v1.7.4-0.20250101000000-abcdefabcdef")}, 33 * s, true},
		"an image's library":            {"", changes{supplied, library("")}, 33 * s, true},
		"named":                         {"", changes{named}, 0, false},
		"a named fault":                 {"", changes{named, power}, 0, false},
		"all fail, and it is a fault":   {"", changes{fail, power}, always, false},
		"all fail, and it is a request": {"", changes{fail}, always, false},
		"all fail, but it hides others": {"v3.7.6", changes{fail, hiding}, avoided, false},
		"it hides others, and is named": {"", changes{fail, hiding, named}, 0, false},
		"attached, later release":       {"v3.7.6", changes{attached}, avoided, false},
		"attached, and all fail":        {"", changes{attached, fail}, avoided, false},
		"attached, and named":           {"", changes{attached, named}, 0, false},
		"attached, no lasting harm":     {"v3.7.6", changes{attached, mild}, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			test := &Test{Workload: avoidingWorkload{}, TimeLimit: 38 * s}
			b := target.UpstreamBug{Ref: "db#1", LastSeen: "v3.7.5", Trigger: "request", Harm: history.DataLoss}
			for _, change := range c.changes {
				change(test, &b)
			}
			test.Target = trackedTarget{bug: b, versions: []string{cmp.Or(c.version, "v3.7.5")}}

			known := test.knownBugs(serverVersions{}, test.avoid)
			require.Len(t, known, 1)
			require.Equal(t, c.from == avoided, known[0].Avoided == b.Trigger)
			require.Equal(t, c.deferred, known[0].Deferred == b.Trigger)
			from, aims := test.provocations(known)[b.Trigger]
			require.Equal(t, c.from >= 0, aims)
			require.Equal(t, max(c.from, 0), from)
		})
	}
}

// The program of a release is not always at hand, so its libraries may be unknown.
func TestAReleaseDeterminesItsLibraries(t *testing.T) {
	inLibrary := history.KnownBug{Library: "lib", LastSeen: "v9.0.0"}
	all := []history.KnownBug{inLibrary, {LastSeen: "v1.22.7"}}
	require.True(t, new(Test).isKnownToHave(inLibrary, all, []string{"v1.21.0", "v1.22.7"}))
	require.False(t, new(Test).isKnownToHave(inLibrary, all, []string{"v1.22.7", "v1.22.8"}))
	require.False(t, new(Test).isKnownToHave(inLibrary, all, nil))
}
