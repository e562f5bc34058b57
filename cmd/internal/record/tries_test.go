package record

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheFirstTryWithAFindingOfItsTargetIsEvidence(t *testing.T) {
	end := func(server string) *End {
		return &End{Server: server, Violations: []Violation{{Signature: "linear/stale-read"}}}
	}
	j := Job{Attempts: []Attempt{{Number: 1, Role: OfCase, End: end("etcd@v3.7.5")}}}
	for server, want := range map[string]bool{"etcd@v3.7.5": false, "consul@v1.22.7": true} {
		require.Equal(t, want, j.isEvidence(Attempt{Number: 2, Role: Replay, End: end(server)}), server)
	}
}
