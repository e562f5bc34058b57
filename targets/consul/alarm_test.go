package consul

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAlarm(t *testing.T) {
	const failure = `{"@message":"verification checksum FAILED: storage corruption","@module":"agent.server.raft.logstore.verifier","rangeStart":100,"rangeEnd":200}`
	for before, want := range map[string]bool{
		`{"@message":"verification checksum OK","@module":"agent.server.raft.logstore.verifier"}`: true,
		`{"@message":"clearing log suffix","@module":"agent.server.raft","from":50,"to":60}`:      true,
		`{"@message":"clearing log suffix","@module":"agent.server.raft","from":150,"to":160}`:    false,
		`{"@message":"snapshot restore progress","@module":"agent.server.raft","last-index":150}`: false,
		`{"@message":"verification checksum FAILED","@module":"agent.http"}`:                      true,
	} {
		target := &Target{}
		_, alarm := target.Alarm([]byte(before))
		require.False(t, alarm, before)
		_, alarm = target.Alarm([]byte(failure))
		require.Equal(t, want, alarm, before)
	}
}
