package etcd

import (
	"slices"
	"strings"
)

// etcd ignores unknown keys in a configuration file, so sunder checks them. These are the JSON names of embed.Config in
// the latest patch releases, with the minor versions that have them.
var configKeys = []struct {
	since, until int
	keys         string
}{
	{4, 7, `advertise-client-urls auth-token auth-token-ttl auto-compaction-mode auto-compaction-retention
		backend-batch-interval backend-batch-limit bcrypt-cost cipher-suites cors data-dir discovery-srv
		discovery-srv-name election-timeout enable-grpc-gateway enable-pprof force-new-cluster grpc-keepalive-interval
		grpc-keepalive-min-time grpc-keepalive-timeout heartbeat-interval host-whitelist initial-advertise-peer-urls
		initial-cluster initial-cluster-state initial-cluster-token initial-election-tick-advance listen-client-http-urls
		listen-client-urls listen-metrics-urls listen-peer-urls log-level log-outputs logger max-concurrent-streams
		max-request-bytes max-snapshots max-txn-ops max-wals metrics name pre-vote quota-backend-bytes snapshot-count
		strict-reconfig-check tls-max-version tls-min-version unsafe-no-fsync wal-dir
		*.auto-tls *.cert-file *.client-cert-auth *.key-file *.trusted-ca-file`},
	{5, 7, `backend-bbolt-freelist-type enable-log-rotation log-rotation-config-json self-signed-cert-validity
		socket-options.reuse-address socket-options.reuse-port v2-deprecation
		*.allowed-cn *.allowed-hostname *.client-cert-file *.client-key-file`},
	{6, 7, `bootstrap-defrag-threshold-megabytes compact-hash-check-time compaction-batch-limit compaction-sleep-interval
		corrupt-check-time distributed-tracing-address distributed-tracing-instance-id
		distributed-tracing-sampling-rate distributed-tracing-service-name downgrade-check-time
		enable-distributed-tracing feature-gates log-format max-learners memory-mlock snapshot-catchup-entries
		warning-apply-duration warning-unary-request-duration watch-progress-notify-interval
		*.skip-client-san-verification`},
	{4, 4, `debug experimental-backend-bbolt-freelist-type log-output log-package-levels next-cluster-version-compatible`},
	{4, 5, `discovery-fallback enable-v2 experimental-enable-v2v3 proxy proxy-dial-timeout proxy-failure-wait
		proxy-read-timeout proxy-refresh-interval proxy-write-timeout`},
	{4, 6, `discovery discovery-proxy experimental-compaction-batch-limit experimental-corrupt-check-time
		experimental-enable-lease-checkpoint experimental-enable-lease-checkpoint-persist
		experimental-initial-corrupt-check experimental-warning-apply-duration
		experimental-watch-progress-notify-interval`},
	{5, 6, `experimental-bootstrap-defrag-threshold-megabytes experimental-compact-hash-check-enabled
		experimental-compact-hash-check-time experimental-compaction-sleep-interval
		experimental-distributed-tracing-address experimental-distributed-tracing-instance-id
		experimental-distributed-tracing-sampling-rate experimental-distributed-tracing-service-name
		experimental-downgrade-check-time experimental-enable-distributed-tracing experimental-memory-mlock
		experimental-snapshot-catch-up-entries experimental-stop-grpc-service-on-defrag
		experimental-txn-mode-write-with-shared-buffer`},
	{6, 6, `experimental-peer-skip-client-san-verification experimental-warning-unary-request-duration`},
}

// reads reports whether a version of etcd reads the setting at a path. In configKeys, * is a section about TLS.
func (v version) reads(path string) bool {
	if section, key, _ := strings.Cut(path, "."); section == clientSecurity || section == peerSecurity {
		path = "*." + key
	}
	for _, group := range configKeys {
		if group.since <= v.minor && v.minor <= group.until && slices.Contains(strings.Fields(group.keys), path) {
			return true
		}
	}
	return false
}

// renamed maps flags to keys with another name, except for those that [keyOf] derives.
var renamed = map[string]string{
	"client-cert-allowed-hostname":          clientSecurity + ".allowed-hostname",
	"peer-cert-allowed-hostname":            peerSecurity + ".allowed-hostname",
	"peer-cert-allowed-cn":                  peerSecurity + ".allowed-cn",
	"peer-skip-client-san-verification":     peerSecurity + ".skip-client-san-verification",
	"socket-reuse-address":                  "socket-options.reuse-address",
	"socket-reuse-port":                     "socket-options.reuse-port",
	"experimental-snapshot-catchup-entries": "experimental-snapshot-catch-up-entries",
}

// keyOf returns the path in a configuration file that stands for a flag.
func keyOf(flag string) string {
	key, ofPeers := strings.CutPrefix(flag, "peer-")
	switch {
	case renamed[flag] != "":
		return renamed[flag]
	case certificateFiles[key] == "" && key != "auto-tls" && key != "client-cert-auth":
		return flag
	case ofPeers:
		return peerSecurity + "." + key
	}
	return clientSecurity + "." + key
}

// keysWithoutFlags are the settings that only a configuration file has.
var keysWithoutFlags = map[string]kind{
	clientSecurity + ".allowed-cn":                   listKind,
	clientSecurity + ".skip-client-san-verification": boolKind,
}
