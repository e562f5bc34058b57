package described

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPromises(t *testing.T) {
	for _, c := range []struct{ maelstrom, promise, want, wrong string }{
		{want: "linearizable"},
		{promise: "eventual", want: "eventual"},
		{maelstrom: linKV, promise: "sequential", want: "sequential"},
		{maelstrom: txnListAppend, want: "strict-serializable"},
		{maelstrom: txnRWRegister, promise: "read-committed", want: "read-committed"},
		{promise: "serializable", wrong: "not a promise about single keys; choose from linearizable, sequential, eventual"},
		{maelstrom: txnListAppend, promise: "eventual", wrong: "not a promise about transactions"},
	} {
		target := &Target{description: Description{Maelstrom: c.maelstrom, Promise: c.promise}}
		_, err := target.description.checkPromise()
		if c.wrong != "" {
			require.ErrorContains(t, err, c.wrong)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, c.want, target.Promise())
	}
}

func TestWhoPromisesThatAMajorityServes(t *testing.T) {
	for name, tt := range map[string]struct {
		description     Description
		serves, refused bool
	}{
		"by default":              {Description{}, false, false},
		"declared":                {Description{Majority: new(true)}, true, false},
		"Raft":                    {Description{Raft: &Raft{AllVote: true}}, true, false},
		"Raft with other members": {Description{Raft: &Raft{}}, false, false},
		"opted out":               {Description{Raft: &Raft{AllVote: true}, Majority: new(false)}, false, false},
		"shards":                  {Description{Majority: new(true), Serves: servesByKey}, true, true},
	} {
		require.Equal(t, tt.serves, (&Target{description: tt.description}).MajorityServes(), name)
		_, err := tt.description.checkMajority()
		require.Equal(t, tt.refused, err != nil, name)
	}
}
