package repeats

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/record"
)

func TestTheFirstTryWithAFindingOfItsTargetIsEvidence(t *testing.T) {
	end := func(server string) *record.End {
		return &record.End{Server: server, Violations: []record.Violation{{Signature: "linear/stale-read"}}}
	}
	j := record.Job{Attempts: []record.Attempt{{Number: 1, Role: record.OfCase, End: end("etcd@v3.7.5")}}}
	for server, want := range map[string]bool{"etcd@v3.7.5": false, "consul@v1.22.7": true} {
		require.Equal(t, want, isEvidence(j, record.Attempt{Number: 2, Role: record.Replay, End: end(server)}), server)
	}
}

func TestAnOvertakenTryIsEvidence(t *testing.T) {
	end := &record.End{Violations: []record.Violation{{Signature: "linear/stale-read"}}}
	try := record.Attempt{Number: 1, Role: record.Replay, End: end}
	j := record.Job{Attempts: []record.Attempt{try, {Number: 2, Role: record.OfSearch, End: end}}}
	require.True(t, isEvidence(j, try))
}
