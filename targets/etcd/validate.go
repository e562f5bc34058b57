package etcd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/tlsutil"
	"go.etcd.io/etcd/client/pkg/v3/types"
)

// This file has the rules by which etcd refuses a combination of settings.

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

// members counts the names in initial-cluster. It returns 0 if they are unknown.
func (c *config) members() int {
	text, certain := c.known("initial-cluster")
	members, err := types.NewURLsMap(text)
	if err != nil || !certain {
		return 0
	}
	return len(members)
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
	for _, use := range []string{"peer", "client", "client-http", "metrics"} {
		flag := "listen-" + use + "-urls"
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
		sameHost := net.ParseIP(x.Hostname()).Equal(net.ParseIP(y.Hostname()))
		same := sameHost && x.Scheme == y.Scheme && x.Port() == y.Port()
		return named || same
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
