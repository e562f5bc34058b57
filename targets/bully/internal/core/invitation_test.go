package core

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/targets/internal/member"
)

func inviters(t *testing.T, seed uint64) *member.Network {
	n := member.NewNetwork(seed, names, func(id string, remembered json.RawMessage) member.Core {
		i, err := NewInviter(id, names, remembered)
		require.NoError(t, err)
		return i
	})
	n.Run(4 * Silence)
	return n
}

// Groups merge into one. A restarted member joins the existing group, whatever its number.
func TestGroupsMerge(t *testing.T) {
	for seed := range uint64(20) {
		n := inviters(t, seed)
		require.Equal(t, []string{"n5"}, leaders(n), "seed %d", seed)
		n.Stop("n5")
		n.Run(4 * Silence)
		require.Equal(t, []string{"n4"}, leaders(n), "seed %d", seed)
		n.Request("n1", member.Request{ID: 1, Op: member.Put, Key: "x", Value: "a"})
		n.Start("n5")
		n.Run(4 * Silence)
		require.Equal(t, []string{"n4"}, leaders(n), "seed %d: nobody is bullied", seed)
		n.Request("n5", member.Request{ID: 2, Op: member.Get, Key: "x"})
		n.Run(20)
		require.Equal(t, "a", *n.Answers[2].Value, "seed %d", seed)
	}
}

// A partition produces two groups, which merge when it heals. The lower-numbered group's writes are lost.
func TestAPartitionMakesTwoGroups(t *testing.T) {
	for seed := range uint64(20) {
		n := inviters(t, seed)
		n.Cut([]string{"n1", "n2"}, []string{"n3", "n4", "n5"})
		n.Run(4 * Silence)
		require.Equal(t, []string{"n2", "n5"}, leaders(n), "seed %d", seed)
		n.Request("n1", member.Request{ID: 1, Op: member.Put, Key: "x", Value: "minority"})
		n.Run(20)
		require.Equal(t, member.OK, n.Answers[1].Outcome)
		n.Heal()
		n.Run(4 * Silence)
		require.Equal(t, []string{"n5"}, leaders(n), "seed %d", seed)
		n.Request("n1", member.Request{ID: 2, Op: member.Get, Key: "x"})
		n.Run(20)
		require.Nil(t, n.Answers[2].Value)
	}
}

func TestMalformedInvitations(t *testing.T) {
	n := inviters(t, 1)
	for _, text := range []string{"7", `{"kind":"invite","value":"n9"}`, `{"kind":"invite","value":"n3"}`} {
		require.Equal(t, member.Effects{}, n.Core("n1").Receive("n2", json.RawMessage(text)), text)
	}
	_, err := NewInviter("n1", names, json.RawMessage("nonsense"))
	require.Error(t, err)
}
