package etcd

import (
	"errors"
	"strconv"
	"strings"
	"time"
)

// A kind is the type of a setting.
type kind int

const (
	textKind kind = iota
	listKind      // a flag joins the elements with commas
	boolKind
	intKind
	uintKind
	uint32Kind
	durationKind // a key has nanoseconds
	obsoleteKind // a flag of etcd 2, which needs no value and has no effect
)

// lastRead are the releases from whose source sunder has etcd's flags and the rules of [config.validate], by minor
// version. A test compares both with these servers.
var lastRead = map[int]int{5: 35, 6: 16, 7: 5}

// flagGroups are the flags of those releases, with the minor versions that have them. The module proxy does not serve
// 3.4, so its flags are inferred from its keys; see [version.hasFlag].
var flagGroups = []struct {
	since, until int
	kind         kind
	names        string
}{
	{4, 7, textKind, `advertise-client-urls auth-token auto-compaction-mode auto-compaction-retention
		backend-bbolt-freelist-type cert-file client-cert-file client-crl-file client-key-file config-file cors data-dir
		discovery-fallback discovery-srv discovery-srv-name host-whitelist initial-advertise-peer-urls initial-cluster
		initial-cluster-state initial-cluster-token key-file listen-client-http-urls listen-client-urls
		listen-metrics-urls listen-peer-urls log-level log-rotation-config-json logger metrics name peer-cert-file
		peer-client-cert-file peer-client-key-file peer-crl-file peer-key-file peer-trusted-ca-file tls-max-version
		tls-min-version trusted-ca-file v2-deprecation wal-dir`},
	{4, 7, listKind, `cipher-suites client-cert-allowed-hostname log-outputs peer-cert-allowed-cn
		peer-cert-allowed-hostname`},
	{4, 7, boolKind, `auto-tls client-cert-auth enable-grpc-gateway enable-log-rotation enable-pprof force-new-cluster
		initial-election-tick-advance peer-auto-tls peer-client-cert-auth pre-vote socket-reuse-address socket-reuse-port
		strict-reconfig-check unsafe-no-fsync version`},
	{4, 7, intKind, `backend-batch-limit quota-backend-bytes`},
	{4, 7, uintKind, `auth-token-ttl bcrypt-cost election-timeout heartbeat-interval max-request-bytes max-snapshots
		max-txn-ops max-wals self-signed-cert-validity snapshot-count`},
	{4, 7, uint32Kind, `max-concurrent-streams`},
	{4, 7, durationKind, `backend-batch-interval grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout
		raft-read-timeout raft-write-timeout`},
	{4, 7, obsoleteKind, `cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer
		max-retry-attempts peer-election-timeout peer-heartbeat-interval retry-interval snapshot v vv`},

	{4, 4, textKind, `experimental-backend-bbolt-freelist-type log-package-levels`},
	{4, 4, listKind, `log-output`},
	{4, 4, boolKind, `debug next-cluster-version-compatible`},

	{4, 5, textKind, `experimental-enable-v2v3 proxy`},
	{4, 5, boolKind, `enable-v2`},
	{4, 5, uintKind, `proxy-dial-timeout proxy-failure-wait proxy-read-timeout proxy-refresh-interval
		proxy-write-timeout`},

	{4, 6, textKind, `discovery discovery-proxy experimental-distributed-tracing-address
		experimental-distributed-tracing-instance-id experimental-distributed-tracing-service-name`},
	{4, 6, boolKind, `experimental-compact-hash-check-enabled experimental-enable-distributed-tracing
		experimental-enable-lease-checkpoint experimental-enable-lease-checkpoint-persist
		experimental-initial-corrupt-check experimental-memory-mlock experimental-peer-skip-client-san-verification
		experimental-stop-grpc-service-on-defrag experimental-txn-mode-write-with-shared-buffer`},
	{4, 6, intKind, `experimental-compaction-batch-limit experimental-distributed-tracing-sampling-rate`},
	{4, 6, uintKind, `experimental-bootstrap-defrag-threshold-megabytes experimental-snapshot-catchup-entries`},
	{4, 6, durationKind, `experimental-compact-hash-check-time experimental-compaction-sleep-interval
		experimental-corrupt-check-time experimental-downgrade-check-time experimental-warning-apply-duration
		experimental-watch-progress-notify-interval`},
	{6, 6, durationKind, `experimental-warning-unary-request-duration`},

	{6, 7, textKind, `discovery-cacert discovery-cert discovery-endpoints discovery-key discovery-password discovery-token
		discovery-user distributed-tracing-address distributed-tracing-instance-id distributed-tracing-service-name
		feature-gates log-format`},
	{6, 7, boolKind, `discovery-insecure-skip-tls-verify discovery-insecure-transport enable-distributed-tracing
		memory-mlock peer-skip-client-san-verification`},
	{6, 7, intKind, `compaction-batch-limit distributed-tracing-sampling-rate max-learners`},
	{6, 7, uintKind, `bootstrap-defrag-threshold-megabytes snapshot-catchup-entries`},
	{6, 7, durationKind, `compact-hash-check-time compaction-sleep-interval corrupt-check-time discovery-dial-timeout
		discovery-keepalive-time discovery-keepalive-timeout discovery-request-timeout downgrade-check-time
		warning-apply-duration warning-unary-request-duration watch-progress-notify-interval`},
}

// A flagInfo is a flag's entry in [flagGroups].
type flagInfo struct {
	since, until int
	kind         kind
}

// knownFlags has the flags of all versions, by name.
var knownFlags = func() map[string]flagInfo {
	all := map[string]flagInfo{}
	for _, g := range flagGroups {
		for name := range strings.FieldsSeq(g.names) {
			all[name] = flagInfo{g.since, g.until, g.kind}
		}
	}
	return all
}()

// hasFlag reports whether a version has a flag, as far as sunder knows.
func (v version) hasFlag(name string) bool {
	f, ok := knownFlags[name]
	if key := keyOf(name); v.minor == 4 && (version{minor: 5}).reads(key) {
		return ok && v.reads(key)
	}
	return ok && f.since <= v.minor && v.minor <= f.until
}

// variableOf returns the name of the environment variable that stands for a flag.
func variableOf(flag string) string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

var (
	errBoolean  = errors.New("expected true or false")
	errInteger  = errors.New("expected a whole number without a unit")
	errUnsigned = errors.New("expected a whole number without a unit or a sign, and within its range")
	errDuration = errors.New("expected a duration, such as 5s")
)

// check returns an error unless Go's flag package takes a text as a value of the kind. It does not quote the text.
func (k kind) check(text string) error {
	var failed, reason error
	switch k {
	case boolKind:
		_, failed = strconv.ParseBool(text)
		reason = errBoolean
	case intKind:
		_, failed = strconv.ParseInt(text, 0, 64)
		reason = errInteger
	case uintKind:
		_, failed = strconv.ParseUint(text, 0, 64)
		reason = errUnsigned
	case uint32Kind:
		_, failed = strconv.ParseUint(text, 0, 32)
		reason = errUnsigned
	case durationKind:
		_, failed = time.ParseDuration(text)
		reason = errDuration
	}
	if failed != nil {
		return reason
	}
	return nil
}
