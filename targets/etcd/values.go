package etcd

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
)

// The types of the keys in a configuration file, without the prefix "experimental-". All others are strings.
var (
	booleans = deploy.Filter(strings.Fields(`*.auto-tls *.client-cert-auth *skip-client-san-verification socket-options
		compact-hash-check-enabled debug enable-grpc-gateway enable-lease-checkpoint* enable-pprof enable-v2
		force-new-cluster initial-corrupt-check initial-election-tick-advance memory-mlock next-cluster-version-compatible
		pre-vote stop-grpc-service-on-defrag strict-reconfig-check txn-mode-write-with-shared-buffer unsafe-no-fsync`))
	integers = deploy.Filter(strings.Fields(`*-limit *bytes max-* snapshot-* auth-token-ttl bcrypt-cost election-timeout
		heartbeat-interval self-signed-cert-validity`))
	durations = deploy.Filter{"*-time", "*-interval", "*-timeout", "*-duration"} // unless they are integers
	lists     = deploy.Filter{"cipher-suites", "log-outputs", "*.allowed-cn", "*.allowed-hostname"}
)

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

var (
	errBoolean = errors.New("expected true or false")
	errInteger = errors.New("expected a whole number without a unit")
)

// fromFlag converts the text of a flag to the type of its key.
func fromFlag(path, text string) (value any, err error) {
	var wrong error // err would quote the text
	switch key := strings.TrimPrefix(path, "experimental-"); {
	case outside.Has(path) || strings.HasSuffix(key, "-file") || key == "initial-cluster-token": // it will be replaced
		return text, nil
	case strings.Contains(text, "$"):
		return nil, errors.New("it refers to a variable that the files do not set")
	case booleans.Has(key):
		value, err = strconv.ParseBool(text)
		wrong = errBoolean
	case integers.Has(key):
		value, err = strconv.ParseInt(text, 0, 64)
		wrong = errInteger
	case durations.Has(key):
		value, err = time.ParseDuration(text) // JSON has it in nanoseconds, as etcd expects
		wrong = errors.New("expected a duration, such as 5s")
	case lists.Has(key):
		var list []any
		for element := range strings.SplitSeq(text, ",") {
			list = append(list, element)
		}
		value = list
	default:
		value = text
	}
	if err != nil {
		return nil, wrong
	}
	return value, nil
}

// fromYAML converts the spellings of YAML 1.1, which etcd reads, such as yes and 8e9.
func fromYAML(path string, value any) (any, error) {
	key, text := strings.TrimPrefix(path, "experimental-"), strings.ToLower(fmt.Sprint(value))
	_, isString := value.(string)
	switch {
	case booleans.Has(key):
		if _, ok := value.(bool); !ok && !slices.Contains([]string{"y", "yes", "on", "n", "no", "off"}, text) {
			return nil, fmt.Errorf("%w, without quotes", errBoolean)
		}
		return slices.Contains([]string{"true", "y", "yes", "on"}, text), nil
	case integers.Has(key), durations.Has(key):
		n, err := strconv.ParseFloat(text, 64)
		switch whole := err == nil && n == math.Trunc(n) && math.Abs(n) < math.MaxInt64; {
		case whole && strings.Contains(text, "e"):
			return int64(n), nil
		case integers.Has(key) && (isString || err != nil || n != math.Trunc(n) || math.IsInf(n, 0)):
			return nil, fmt.Errorf("%w or quotes", errInteger)
		}
	}
	return value, nil
}
