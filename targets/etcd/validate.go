package etcd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/tlsutil"
	"go.etcd.io/etcd/client/pkg/v3/types"
)

// This file has the rules by which etcd refuses to start. They matter most for the settings that sunder replaces, which
// no member gets to judge. For the others, they let a dry run give the answer of a run.

func isTrue(text string) bool {
	on, _ := strconv.ParseBool(text) // the type is checked elsewhere
	return on
}

func oneOf(text string, choices ...string) error {
	if slices.Contains(choices, text) {
		return nil
	}
	return fmt.Errorf("expected one of %s", strings.Join(slices.DeleteFunc(choices, func(c string) bool { return c == "" }), ", "))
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
		case s.flag == "cors" && s.Text != "*" && s.Text != "":
			return checkOrigins(s.Text)
		case strings.HasSuffix(s.flag, "-urls") && s.Text != "":
			if _, err := types.NewURLs(strings.Split(s.Text, ",")); err != nil {
				return errURLs
			}
		}
		return nil
	})
}

var errURLs = errors.New("expected URLs such as http://HOST:PORT, without a path, and joined by commas")

func checkOrigins(text string) error {
	if _, err := types.NewURLs(strings.Split(text, ",")); err != nil {
		return errURLs
	}
	return nil
}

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
var otherGates = map[string]int{"AllAlpha": 6, "AllBeta": 6, "SetMemberLocalAddr": 6, "FastLeaseKeepAlive": 7, "PriorityRequest": 7}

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
		known = known && since <= r.minor || slices.Contains(slices.Collect(maps.Values(gatesByFlag)), name)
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

// validate returns the problems that involve several settings.
func (c *config) validate() []error {
	problems := []error{
		c.checkTimeouts(), c.checkTLS(""), c.checkTLS("peer-"), c.checkTLSVersions(), c.checkLogRotation(),
		c.checkListeners(), c.checkBootstrap(),
	}
	for _, r := range c.releases {
		problems = append(problems, c.checkExperimental(r))
	}
	return slices.DeleteFunc(problems, func(err error) bool { return err == nil })
}

// reject returns an error about the first of some flags that the deployment sets.
func (c *config) reject(why string, flags ...string) error {
	for _, flag := range flags {
		if s, ok := c.find(flag); ok {
			return s.wrap(errors.New(why))
		}
	}
	return errors.New(why)
}

// known returns the text of a setting, and whether the files determine it.
func (c *config) known(flag string) (text string, ok bool) {
	s, given := c.find(flag)
	return s.Text, s.Unknown == "" && (given || !c.incomplete)
}

func (c *config) checkTimeouts() error {
	const longest = 50_000
	number := func(flag string, preset uint64) uint64 {
		n, err := strconv.ParseUint(c.text(flag), 0, 64)
		if err != nil {
			return preset
		}
		return n
	}
	switch election, heartbeat := number("election-timeout", electionMs), number("heartbeat-interval", heartbeatMs); {
	case heartbeat == 0:
		return c.reject("etcd does not start unless it is above zero", "heartbeat-interval")
	case election/5 < heartbeat:
		return c.reject("etcd does not start unless election-timeout is at least five times heartbeat-interval",
			"election-timeout", "heartbeat-interval")
	case election > longest:
		return c.reject(fmt.Sprintf("etcd does not start with more than %d ms", longest), "election-timeout")
	}
	return nil
}

// secures reports whether the settings turn TLS on for clients, or with the prefix "peer-" for peers.
func (c *config) secures(prefix string) bool {
	return c.text(prefix+"cert-file") != "" || isTrue(c.text(prefix+"auto-tls"))
}

// checkTLS returns an error if the settings about TLS with such a prefix do not fit their URLs.
func (c *config) checkTLS(prefix string) error {
	listen := "listen-" + cmp.Or(prefix, "client-") + "urls"
	urls, certain := c.known(listen)
	secure := strings.Contains(urls, "https://") || strings.Contains(urls, "unixs:")
	if !certain && !strings.Contains(urls, "://") {
		secure = c.secures(prefix)
	}
	given := func(flag string) bool { return c.text(prefix+flag) != "" }
	switch {
	case c.secures(prefix) && !secure:
		return c.reject("etcd would ignore it and serve plain HTTP, because "+listen+" has no https URL",
			prefix+"cert-file", prefix+"auto-tls")
	case secure && !c.secures(prefix):
		return c.reject("an https URL needs "+prefix+"cert-file or "+prefix+"auto-tls", listen)
	case !secure && isTrue(c.text(prefix+"client-cert-auth")):
		return c.reject("etcd would ignore it, because it has no certificate", prefix+"client-cert-auth")
	case secure && prefix == "" && !given("cert-file"):
		return c.reject("clients cannot verify the certificates of auto-tls; name a cert-file", "auto-tls")
	case secure && given("cert-file") != given("key-file"):
		return c.reject("etcd does not start without both of "+prefix+"cert-file and "+prefix+"key-file",
			prefix+"cert-file", prefix+"key-file")
	case secure && given("client-cert-file") != given("client-key-file"):
		return c.reject("etcd does not start without both of "+prefix+"client-cert-file and "+prefix+"client-key-file",
			prefix+"client-cert-file", prefix+"client-key-file")
	case secure && prefix != "" && given("cert-allowed-cn") && given("cert-allowed-hostname"):
		return c.reject("etcd does not start with both an allowed name and an allowed host", "peer-cert-allowed-cn")
	}
	return nil
}

func (c *config) checkTLSVersions() error {
	suites := c.text("cipher-suites")
	onlyNewest := c.text("tls-min-version") == "TLS1.3"
	switch {
	case onlyNewest && c.text("tls-max-version") == "TLS1.2":
		return c.reject("etcd does not start if it is above tls-max-version", "tls-min-version")
	case suites == "":
		return nil
	case onlyNewest:
		return c.reject("etcd does not start with it if tls-min-version is TLS1.3", "cipher-suites")
	}
	if _, err := tlsutil.GetCipherSuites(strings.Split(suites, ",")); err != nil {
		return c.reject("etcd does not start, because it does not know one of the suites", "cipher-suites")
	}
	return nil
}

func (c *config) checkLogRotation() error {
	outputs, certain := c.known("log-outputs")
	if !isTrue(c.text("enable-log-rotation")) || !certain {
		return nil
	}
	all := strings.Split(outputs, ",")
	files := slices.DeleteFunc(slices.Clone(all), func(o string) bool {
		return slices.Contains([]string{"", "default", "stderr", "stdout"}, o)
	})
	if len(files) > 1 || len(files) == 0 && len(all) == 1 {
		return c.reject("etcd does not start with it unless log-outputs has exactly one file", "enable-log-rotation")
	}
	if s, ok := c.find("log-rotation-config-json"); ok && s.Unknown == "" && !json.Valid([]byte(s.Text)) {
		return s.wrap(errors.New("etcd does not start unless it is JSON"))
	}
	return nil
}

func (c *config) checkListeners() error {
	_, listens := c.find("listen-client-urls")
	if advertised, certain := c.known("advertise-client-urls"); listens && certain && advertised == "" && !c.hasFile {
		return c.reject("etcd does not start with it unless advertise-client-urls is set too", "listen-client-urls")
	}
	if strings.Contains(c.text("listen-metrics-urls"), "https://") && !c.secures("") {
		return c.reject("an https URL needs cert-file", "listen-metrics-urls")
	}
	var bound []string
	for _, flag := range []string{"listen-peer-urls", "listen-client-urls", "listen-client-http-urls", "listen-metrics-urls"} {
		text, certain := c.known(flag)
		var own []string
		for _, u := range urlsOf(text) {
			if certain && u.Port() != "0" && u.Host != "" && slices.Contains(bound, u.Host) {
				return c.reject("etcd does not start, because it already listens at one of these addresses", flag)
			}
			own = append(own, u.Host)
		}
		bound = append(bound, own...)
	}
	return nil
}

// checkBootstrap returns an error if a member with an empty data directory could not find its place in the cluster.
func (c *config) checkBootstrap() error {
	methods := 0
	for _, flag := range []string{"initial-cluster", "discovery", "discovery-srv", "discovery-endpoints"} {
		if c.text(flag) != "" {
			methods++
		}
	}
	if methods > 1 {
		return c.reject("etcd does not start with more than one of initial-cluster and the kinds of discovery",
			"discovery", "discovery-srv", "discovery-endpoints")
	}
	if (c.text("discovery-token") == "") != (c.text("discovery-endpoints") == "") && !c.incomplete {
		return c.reject("etcd does not start without both of discovery-token and discovery-endpoints",
			"discovery-token", "discovery-endpoints")
	}

	text, certain := c.known("initial-cluster")
	if text == "" || !certain {
		return nil
	}
	members, err := types.NewURLsMap(text)
	if err != nil {
		return c.reject("expected NAME=URL, joined by commas; etcd does not start with this value", "initial-cluster")
	}
	if urls := members.URLs(); len(slices.Compact(urls)) < len(members.URLs()) {
		return c.reject("etcd does not start if it has a URL twice", "initial-cluster")
	}
	name, certain := c.known("name")
	if !certain {
		return nil
	}
	own, listed := members[cmp.Or(name, "default")]
	if !listed {
		return c.reject("a new member does not start unless this list has its name", "initial-cluster")
	}
	advertised, certain := c.known("initial-advertise-peer-urls")
	if !certain || c.text("initial-cluster-state") == "existing" {
		return nil
	}
	if differ(own, urlsOf(advertised)) {
		return c.reject("a new member does not start unless these are its URLs in initial-cluster",
			"initial-advertise-peer-urls")
	}
	// The default is localhost, or the machine's address if etcd listens at all addresses.
	listened, certain := c.known("listen-peer-urls")
	if advertised == "" && certain && !strings.Contains(listened, "0.0.0.0") && slices.ContainsFunc(own, isRemote) {
		return c.reject("a new member does not start unless initial-advertise-peer-urls has its URLs in this list",
			"initial-cluster")
	}
	return nil
}

// isRemote reports whether a URL is certain not to be one of localhost.
func isRemote(u url.URL) bool {
	ip := net.ParseIP(u.Hostname())
	return ip != nil && !ip.IsLoopback()
}

// differ reports whether two lists of URLs are certain to differ. etcd resolves host names, which sunder must not.
func differ(a, b []url.URL) bool {
	named := slices.ContainsFunc(slices.Concat(a, b), func(u url.URL) bool { return net.ParseIP(u.Hostname()) == nil })
	return len(b) > 0 && !slices.EqualFunc(a, b, func(x, y url.URL) bool {
		return named || x.Scheme == y.Scheme && x.Port() == y.Port() && net.ParseIP(x.Hostname()).Equal(net.ParseIP(y.Hostname()))
	})
}

// checkExperimental applies a release's rules about experimental settings and what replaces them.
func (c *config) checkExperimental(r release) error {
	gates := map[string]bool{}
	if r.minor >= 6 {
		gates, _ = parseGates(c.text("feature-gates"), r) // checkValue has passed
	}
	for _, s := range c.settings {
		stable, isExperimental := strings.CutPrefix(s.flag, "experimental-")
		if !s.read || !isExperimental || !s.knownTo(r.version) {
			continue
		}
		gate := gatesByFlag[s.flag]
		_, hasStable := c.find(stable)
		hasGate := gate != "" && strings.Contains(c.text("feature-gates"), gate)
		if r.minor == 6 && (hasGate || hasStable && stable != "warning-unary-request-duration") {
			return s.wrap(fmt.Errorf("etcd %s does not start with both this and %s", r.name, cmp.Or(gate, stable)))
		}
		if gate != "" {
			gates[gate] = isTrue(s.Text)
		}
	}
	checkpoints, set := gates["LeaseCheckpoint"]
	if gates["LeaseCheckpointPersist"] && !checkpoints && (set || !gates["AllAlpha"]) {
		return c.reject("etcd "+r.name+" does not persist lease checkpoints, and does not start, unless they are on",
			"experimental-enable-lease-checkpoint-persist", "feature-gates")
	}
	return nil
}
