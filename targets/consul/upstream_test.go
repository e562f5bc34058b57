package consul

import (
	"flag"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/target"
	"github.com/sunder-dev/sunder/targets/internal/libraries"
)

// knownBugsOf returns the bugs that a run with a consistency mode knows of.
func knownBugsOf(t *testing.T, c Consistency) []target.UpstreamBug {
	flags := flag.NewFlagSet("", flag.ContinueOnError)
	create := Entry().New(flags)
	require.NoError(t, flags.Set("consistency", string(c)))
	created, err := create(target.Config{Version: DefaultVersion})
	require.NoError(t, err)
	consul := created.(*Target)
	defer consul.Close()

	bugs, _ := consul.UpstreamBugs()
	return bugs
}

func explainsStaleReads(b target.UpstreamBug) bool { return b.Causes("linear/stale-read") }

func TestRegainedLeadershipIsOnlyNamed(t *testing.T) {
	bugs := knownBugsOf(t, "")
	i := slices.IndexFunc(bugs, explainsStaleReads)
	require.GreaterOrEqual(t, i, 0)

	bug := bugs[i]
	require.Equal(t, "consul/regained-leadership", bug.Name())
	require.True(t, bug.Causes("linear/reverted-value"))
	require.False(t, bug.Narrow, "a narrow bug is tolerated")
	require.Empty(t, bug.Trigger, "a bug with a trigger is avoided")
	require.Empty(t, bug.Symptom, "a symptom changes the signature of a finding")
}

// A run that avoids a bug rules out none of its signatures.
func TestAvoidingLateConfirmationHidesNoOtherStaleRead(t *testing.T) {
	entries := slices.DeleteFunc(knownBugsOf(t, Consistent), func(b target.UpstreamBug) bool { return b.Ref != libraries.LateConfirmation })
	require.Len(t, entries, 2)
	for _, b := range entries {
		require.Equal(t, target.LateAnswers, b.Trigger)
		require.False(t, b.Narrow, "a narrow bug is tolerated")
		require.False(t, b.Causes(b.Symptom))
	}
}

func TestOtherStaleReadsAreNotRegainedLeadership(t *testing.T) {
	others := slices.DeleteFunc(slices.Clone(knownBugsOf(t, Consistent)), explainsStaleReads)
	ofWeakReads := slices.DeleteFunc(slices.Clone(others), func(b target.UpstreamBug) bool { return b.Ref == libraries.LateConfirmation })
	require.Equal(t, ofWeakReads, knownBugsOf(t, Stale))
	require.Equal(t, ofWeakReads, knownBugsOf(t, Default))

	require.True(t, slices.ContainsFunc(Entry().KnownBugs, explainsStaleReads), "--known-bugs must still accept its ID")
}

func TestBugsOfALogStore(t *testing.T) {
	const loop, sealed = "hashicorp/raft#697", "consul/sealed-segment"
	for name, c := range map[string]struct {
		server *Target
		want   []string
	}{
		"the default": {&Target{version: DefaultVersion}, []string{loop, sealed}},
		"BoltDB":      {&Target{version: DefaultVersion, Flags: []string{`-hcl=raft_logstore { backend="boltdb" }`}}, []string{loop}},
	} {
		var names []string
		bugs, _ := c.server.UpstreamBugs()
		for _, b := range bugs {
			if b.Name() == loop || b.Name() == sealed {
				names = append(names, b.Name())
			}
		}
		require.Equal(t, c.want, names, name)
	}
}
