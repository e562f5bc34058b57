package consul

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/harness/target"
)

// A proof is an error which shows that a request did not and never will take effect.
type proof struct {
	code    int
	message string // a prefix of the error
	why     string
}

// proofs lists those errors, except for [neverAppended]. Any other leaves the outcome unknown.
var proofs = []proof{
	{http.StatusInternalServerError, "No cluster leader", "ForwardRPC knew no leader, and gave up before proposing"},
	{http.StatusInternalServerError, leaderNotInGossip, "getLeader precedes forwarding"},
	{http.StatusInternalServerError, "rpc error getting client", "no connection to the leader (agent/pool, getClient)"},
	{http.StatusTooManyRequests, "", "the limiter refuses a request before it is handled"},
	{http.StatusBadRequest, "", "the request is refused before it is handled"},
	{http.StatusForbidden, "", "permissions are checked before anything is proposed"},
	{http.StatusRequestEntityTooLarge, "", "the size is checked before anything is proposed"},
}

// neverAppended matches Raft's refusal to append an entry (raft.go: runFollower, runCandidate, leaderLoop), as wrapped
// by the KV, transaction and session endpoints and by forwarding servers. An entry that was appended fails with
// "leadership lost while committing log" instead, and may still be committed.
var neverAppended = regexp.MustCompile(
	`^(rpc error making call: )*(raft )?apply failed: (node is not the leader|leadership transfer in progress)$`)

// A statusError is an unsuccessful HTTP response.
type statusError struct {
	code    int
	message string
}

var _ target.TransientError = statusError{}

func (e statusError) Error() string {
	return fmt.Sprintf("%d: %s", e.code, foreign.Clip(e.message, 200))
}

// classify returns the error for a response, wrapping [target.ErrNotApplied] if the request certainly had no effect.
func classify(code int, message string) error {
	err := statusError{code, message}
	known := slices.ContainsFunc(proofs, func(p proof) bool {
		return p.code == code && strings.HasPrefix(message, p.message)
	})
	if known || code == http.StatusInternalServerError && neverAppended.MatchString(message) {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return err
}
