package etcd

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/grpc/status"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/harness/history/mvcc"
	"github.com/sunder-dev/sunder/harness/target"
)

// refusals maps the errors with which a healthy etcd rejects a request to their reasons. etcd checks each before it
// changes anything (v3rpc/key.go; txn: checkTxn; lessor.go: Grant; processInternalRaftRequestOnce).
var refusals = map[string]string{
	"etcdserver: requested lease not found":                    history.NoLease,
	"etcdserver: lease already exists":                         history.Taken,
	"etcdserver: key not found":                                history.NoKey,
	"etcdserver: mvcc: required revision has been compacted":   history.Compacted,
	"etcdserver: mvcc: required revision is a future revision": history.FutureRevision,

	"etcdserver: key is not provided":                mvcc.EmptyKey,
	"etcdserver: value is provided":                  mvcc.ValueProvided,
	"etcdserver: lease is provided":                  mvcc.LeaseProvided,
	"etcdserver: duplicate key given in txn request": mvcc.DuplicateKey,
	"etcdserver: too many operations in txn request": mvcc.TooManyOps,
	"etcdserver: request is too large":               mvcc.TooLarge,
	"etcdserver: too large lease TTL":                mvcc.TTLTooLarge,
}

// refused converts a known rejection to a [target.Refusal], and passes other errors to [classify].
func refused(err error) error {
	for text, reason := range refusals {
		if strings.Contains(err.Error(), text) {
			return target.Refusal{Reason: reason}
		}
	}
	return classify(err)
}

// An outcome records what an etcd error implies about the request.
type outcome struct {
	message string // a substring of the error
	proof   bool   // the request did not and never will take effect
	why     string
}

// outcomes lists the known errors by message, because their codes differ between versions. Any other error, like any
// plain timeout, leaves the outcome unknown.
var outcomes = []outcome{
	{"transport: Error while dialing", true, "nothing is sent without a connection; a later break gives another error"},
	{"error reading server preface", true, "the connection was never ready, so nothing was sent (grpc, http2_client.go)"},
	{"while waiting for connections to become ready", true, "timed out before connecting (grpc, picker_wrapper.go)"},
	{"raft proposal dropped", true, "Step neither appended nor forwarded it: there was no leader, or it was resigning"},
	{"etcdserver: rpc not supported for learner", true, "checked before the call is made (v3rpc/interceptor.go)"},
	{"etcdserver: too many requests", true, "checked before the proposal (processInternalRaftRequestOnce)"},
	{"etcdserver: request is too large", true, "checked before the proposal (processInternalRaftRequestOnce)"},
	{"etcdserver: key is not provided", true, "checked before anything else (checkPutRequest)"},
	{"etcdserver: duplicate key given in txn request", true, "checked before anything else (checkTxnRequest)"},
	{"etcdserver: too many operations in txn request", true, "checked before anything else (checkTxnRequest)"},
	{"transport: authentication handshake failed", true, "nothing is sent before the TLS handshake has succeeded"},
	{"etcdserver: invalid auth token", true, "checked before the proposal (processInternalRaftRequestOnce)"},
	{"etcdserver: user name is empty", true, "checked before the entry changes anything (authApplierV3)"},
	{"etcdserver: revision of auth store is old", true, "checked before the entry changes anything (authApplierV3)"},

	{"etcdserver: mvcc: database space exceeded", false, "quotaApplierV3 may apply the change and still return this"},
	// This includes the variants "due to previous leader failure" and "due to connection lost".
	{"etcdserver: request timed out", false, "the proposal is in some log, or on its way to one"},
	{"etcdserver: leader changed", false, "the proposal may be in the log of either leader"},
	{"etcdserver: no leader", false, "also returned when the leader is lost after the proposal"},
	{"etcdserver: server stopped", false, "it may have proposed before it stopped"},
	{"etcdserver: corrupt cluster", false, "members may differ in whether they apply it"},
	{"error reading from server", false, "the connection broke after the request was sent"},
	{"transport is closing", false, "the connection broke, perhaps after the request was sent"},
	{"context deadline exceeded", false, "the member may have proposed it, or may yet"},
}

// classify wraps err in [target.ErrNotApplied] if it proves that the request had no effect.
func classify(err error) error {
	message := err.Error()
	if s, ok := status.FromError(err); ok {
		message = s.Message()
	}
	i := slices.IndexFunc(outcomes, func(o outcome) bool { return strings.Contains(message, o.message) })
	if i >= 0 && outcomes[i].proof {
		return fmt.Errorf("%w: %w", err, target.ErrNotApplied)
	}
	return err
}
