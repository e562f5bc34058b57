package consul

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/harness"
)

// proof is an error which proves that a change has not happened, and will not.
type proof struct {
	code    int
	message string // what it begins with
	why     string
}

// proofs are all such errors, beside [neverAppended]. Any other leaves the outcome unknown.
var proofs = []proof{
	{
		http.StatusInternalServerError,
		"No cluster leader",
		"said by ForwardRPC when it knows nobody to forward to; nothing was proposed, and it gives up",
	},
	{
		http.StatusInternalServerError,
		"Raft leader not found in server lookup mapping",
		"said by getLeader, before anything is forwarded",
	},
	{
		http.StatusInternalServerError,
		"rpc error getting client",
		"there is no connection to the leader, and the call is made only on one (agent/pool, getClient)",
	},
	{http.StatusTooManyRequests, "", "the limiter refuses a request before it is handled"},
	{http.StatusBadRequest, "", "the request is refused before it is handled"},
	{http.StatusForbidden, "", "permissions are checked before anything is proposed"},
	{http.StatusRequestEntityTooLarge, "", "the size is checked before anything is proposed"},
}

// neverAppended matches Raft's refusal to append an entry (raft.go: runFollower, runCandidate, leaderLoop), as the
// endpoints for keys, transactions and sessions wrap it, and the servers that forwarded the call. An entry that was
// appended fails with "leadership lost while committing log" instead, and may still be committed.
var neverAppended = regexp.MustCompile(
	`^(rpc error making call: )*(raft )?apply failed: (node is not the leader|leadership transfer in progress)$`)

// statusError is an answer whose status is not a success.
type statusError struct {
	code    int
	message string
}

// Error implements error.
func (e statusError) Error() string { return fmt.Sprintf("%d: %.200s", e.code, e.message) }

// judge says of an answer whether it proves that nothing has happened.
func judge(code int, message string) error {
	err := statusError{code, message}
	known := slices.ContainsFunc(proofs, func(p proof) bool {
		return p.code == code && strings.HasPrefix(message, p.message)
	})
	if known || code == http.StatusInternalServerError && neverAppended.MatchString(message) {
		return fmt.Errorf("%w: %w", err, harness.ErrNotApplied)
	}
	return err
}
