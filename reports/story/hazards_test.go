package story

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/harness/history"
)

func TestAHazardComesFirstOnlyIfItCanBeTheCause(t *testing.T) {
	notes := &history.Notes{
		Test: &history.Test{Nodes: []string{"n1", "n2", "n3"}, Hazards: []history.Hazard{
			{Setting: "cleanup", Value: "true", Reason: "voters go", NeedsRemoval: true, OnlyOutages: true},
		}},
		Voters: []history.Observed[history.Members]{
			{At: 2 * time.Second, What: history.Members{Nodes: []string{"n1", "n3"}}},
			{At: 4 * time.Second, What: history.Members{Nodes: []string{"n1", "n2", "n3"}}},
		},
	}
	logged := func(class Class, at time.Duration) string {
		s := &Story{Class: class, Headline: "Found.", From: at, At: at}
		s.addHazards(notes)
		return s.Headline + s.Chain()
	}
	require.Regexp(t, `^The servers ran with cleanup=true: voters go. Found.*removed n2 .* at 2.*back at 4`, logged(NoRecovery, 5*time.Second))
	require.Equal(t, "Found.", logged(NoRecovery, time.Second))
	require.Equal(t, "Found.", logged(StaleRead, 5*time.Second))
}

func TestAHazardOfMemberChangesNeedsOne(t *testing.T) {
	test := &history.Test{Hazards: []history.Hazard{{Setting: "check", Value: "false", NeedsMemberChange: true}}}
	erased := history.Fault{Began: 2 * time.Second, Impact: history.Impact{Erased: []string{"n2"}}}
	for name, notes := range map[string]*history.Notes{
		"confirmed":   {Test: test, Memberships: []history.Observed[history.Members]{{At: 2 * time.Second}}},
		"unconfirmed": {Test: test, Faults: []history.Fault{erased}},
	} {
		require.Empty(t, exposedHazards(notes, time.Second, true), name)
		require.Len(t, exposedHazards(notes, 3*time.Second, true), 1, name)
	}
}

func TestTitle(t *testing.T) {
	for signature, want := range map[string]string{
		"linear/stale-read":                     "Stale read",
		"linear/stale-read-or-lost-write":       "Stale read or lost write",
		"lease/broken-lease/early-expiry":       "Broken lease (early expiry)",
		"log/panic/nil-dereference/get/serve":   "Panic (nil dereference)",
		"cycles/g-single":                       "Not serializable (g single)",
		"threshold/exceeded-threshold/failover": "Threshold exceeded (failover)",
		"own/unpaid-order":                      "Unpaid order",
		"own":                                   "Own",
	} {
		title, _ := Title(signature)
		require.Equal(t, want, title)
	}
}
