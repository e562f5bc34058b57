package etcd

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/types"
)

// This file has the rules by which etcd refuses the value of one setting. They matter most for the settings that sunder
// replaces, which no member gets to judge. For the others, they let a dry run give the answer of a run.

func isTrue(text string) bool {
	on, _ := strconv.ParseBool(text) // the type is checked elsewhere
	return on
}

func oneOf(text string, choices ...string) error {
	if slices.Contains(choices, text) {
		return nil
	}
	named := slices.DeleteFunc(slices.Clone(choices), func(c string) bool { return c == "" })
	return fmt.Errorf("expected one of %s", strings.Join(named, ", "))
}

// forReleases returns the first error that a check finds for a release which has a setting.
func (c *config) forReleases(s setting, check func(r release) error) error {
	for _, r := range c.releases {
		if !s.knownTo(r.version) {
			continue
		}
		if err := check(r); err != nil {
			return fmt.Errorf("%w; etcd %s does not start with this value", err, r.name)
		}
	}
	return nil
}

// checkParsed returns an error if etcd rejects a value as soon as it parses it, even if it then ignores it.
func (c *config) checkParsed(s setting) error {
	return c.forReleases(s, func(r release) error {
		switch {
		case s.flag == "initial-cluster-state" && (s.form != asKey || s.Text != ""):
			return oneOf(s.Text, "new", "existing")
		case s.flag == "discovery-fallback" && s.form != asKey:
			return oneOf(s.Text, "exit", "proxy")
		case s.flag == "v2-deprecation" && (s.form != asKey || r.minor == 5 && s.Text != ""):
			return checkV2Deprecation(s, r)
		case s.flag == "feature-gates":
			_, err := parseGates(s.Text, r)
			return err
		case s.Text == "", s.flag == "cors" && s.Text == "*":
		case s.flag == "cors", strings.HasSuffix(s.flag, "-urls"):
			if _, err := types.NewURLs(strings.Split(s.Text, ",")); err != nil {
				return errURLs
			}
		}
		return nil
	})
}

var errURLs = errors.New("expected URLs such as http://HOST:PORT, without a path, and joined by commas")

func checkV2Deprecation(s setting, r release) error {
	stages := []string{"write-only", "write-only-skip-check", "write-only-drop-data", "gone"}
	if r.minor == 5 {
		stages = append(stages, "not-yet")
	}
	return oneOf(s.Text, stages...)
}

// checkValue returns an error if etcd rejects the value of a setting that it acts on.
func (c *config) checkValue(s setting) error {
	if err := s.checkType(); err != nil {
		return err
	}
	if err := c.checkParsed(s); err != nil {
		return err
	}
	return c.forReleases(s, func(r release) error {
		switch flag := strings.TrimPrefix(s.flag, "experimental-"); flag {
		case "logger":
			if r.minor == oldest {
				return oneOf(s.Text, "zap", "capnslog")
			}
			return oneOf(s.Text, "zap")
		case "log-level":
			return oneOf(strings.ToLower(s.Text), "", "debug", "info", "warn", "warning", "error", "dpanic", "panic", "fatal")
		case "log-format":
			return oneOf(s.Text, "", "json", "console")
		case "log-outputs":
			return checkLogOutputs(s)
		case "discovery-fallback":
			if r.minor >= 6 {
				return oneOf(s.Text, "exit")
			}
		case "auto-compaction-mode":
			if r.minor <= 5 {
				return oneOf(s.Text, "", "periodic", "revision")
			}
			return oneOf(s.Text, "periodic", "revision")
		case "auto-compaction-retention":
			return checkRetention(s.Text)
		case "compact-hash-check-time":
			if d, _ := time.ParseDuration(s.Text); d <= 0 {
				return errors.New("it must be above zero")
			}
		case "tls-min-version", "tls-max-version":
			return oneOf(s.Text, "", "TLS1.2", "TLS1.3")
		case "auth-token":
			return checkAuthToken(s.Text)
		case "listen-client-urls", "listen-client-http-urls", "listen-peer-urls", "listen-metrics-urls":
			return checkHosts(s.Text, "an IP address or localhost", func(host string) bool {
				return host == "localhost" || net.ParseIP(host) != nil
			})
		case "advertise-client-urls", "initial-advertise-peer-urls":
			return checkHosts(s.Text, "a host", func(host string) bool { return host != "" })
		}
		return nil
	})
}

func checkLogOutputs(s setting) error {
	outputs := strings.Split(s.Text, ",")
	if s.form != asKey { // the flag is a set
		slices.Sort(outputs)
		outputs = slices.Compact(outputs)
	}
	if len(outputs) > 1 && (slices.Contains(outputs, "default") || slices.Contains(outputs, "systemd/journal")) {
		return errors.New("default and systemd/journal cannot be combined with other outputs")
	}
	return nil
}

func checkRetention(text string) error {
	if n, err := strconv.Atoi(text); text == "" || err == nil && n >= 0 {
		return nil
	}
	if durationKind.check(text) != nil {
		return errors.New("expected a number, or a duration such as 5m")
	}
	return nil
}

// signMethods are those that etcd's JWT library has.
var signMethods = strings.Fields("ES256 ES384 ES512 EdDSA HS256 HS384 HS512 PS256 PS384 PS512 RS256 RS384 RS512")

func checkAuthToken(text string) error {
	words := strings.Split(text, ",")
	options := map[string]string{}
	for _, pair := range words[1:] {
		name, value, _ := strings.Cut(pair, "=")
		if _, twice := options[name]; twice || strings.Count(pair, "=") != 1 {
			return errors.New("expected each option once, as NAME=VALUE")
		}
		options[name] = value
	}
	switch {
	case words[0] != "jwt":
		return oneOf(words[0], "", "simple", "jwt")
	case options["priv-key"] == "" && options["pub-key"] == "":
		return errors.New("jwt needs priv-key or pub-key")
	case options["ttl"] != "" && durationKind.check(options["ttl"]) != nil:
		return fmt.Errorf("ttl: %w", errDuration)
	case !slices.Contains(signMethods, options["sign-method"]):
		return fmt.Errorf("sign-method: %w", oneOf("", signMethods...))
	}
	return nil
}

// urlsOf returns the URLs in a text, or none if it is malformed.
func urlsOf(text string) []url.URL {
	urls, _ := types.NewURLs(strings.Split(text, ","))
	return urls
}

func checkHosts(text, expected string, ok func(host string) bool) error {
	for _, u := range urlsOf(text) {
		if !strings.HasPrefix(u.Scheme, "unix") && !ok(u.Hostname()) {
			return errors.New("each URL needs " + expected)
		}
	}
	return nil
}

// gatesByFlag has the feature gates that replace experimental flags from 3.6 on.
var gatesByFlag = map[string]string{
	"experimental-stop-grpc-service-on-defrag":       "StopGRPCServiceOnDefrag",
	"experimental-initial-corrupt-check":             "InitialCorruptCheck",
	"experimental-compact-hash-check-enabled":        "CompactHashCheck",
	"experimental-txn-mode-write-with-shared-buffer": "TxnModeWriteWithSharedBuffer",
	"experimental-enable-lease-checkpoint":           "LeaseCheckpoint",
	"experimental-enable-lease-checkpoint-persist":   "LeaseCheckpointPersist",
}

// otherGates has the remaining feature gates, with the first minor version that has them.
var otherGates = map[string]int{
	"AllAlpha": 6, "AllBeta": 6, "SetMemberLocalAddr": 6, "FastLeaseKeepAlive": 7, "PriorityRequest": 7,
}

// parseGates parses a value of feature-gates.
func parseGates(text string, r release) (map[string]bool, error) {
	gates := map[string]bool{}
	for pair := range strings.SplitSeq(text, ",") {
		if pair == "" {
			continue
		}
		name, value, _ := strings.Cut(pair, "=")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		since, known := otherGates[name]
		replacesFlag := slices.Contains(slices.Collect(maps.Values(gatesByFlag)), name)
		known = replacesFlag || (known && since <= r.minor)
		switch {
		case boolKind.check(value) != nil || !flagName.MatchString(name):
			return nil, errors.New("expected NAME=true or NAME=false, joined by commas")
		case !known && r.allFlagsKnown():
			return nil, fmt.Errorf("there is no feature gate %s", name)
		}
		gates[name] = isTrue(value)
	}
	return gates, nil
}
