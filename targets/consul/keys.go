package consul

import (
	_ "embed" // for keysText
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/mod/semver"

	"github.com/sunder-dev/sunder/targets/internal/deploy"
	"github.com/sunder-dev/sunder/targets/internal/forms"
)

// This file has the rules by which Consul refuses a configuration, as far as sunder needs them. The servers judge all
// settings that they get. But they never see those that sunder leaves out, so a mistake there must be found here.

// keysRead is the release from which keys.txt is taken. Consul keeps accepting the keys that it deprecates.
const keysRead = "v1.22.7"

//go:embed keys.txt
var keysText string

// keyTypes has the type of each key, by path.
var keyTypes = func() map[string]string {
	types := map[string]string{}
	current := ""
	for line := range strings.Lines(keysText) {
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "#"):
		case strings.HasPrefix(line, "["):
			current = strings.Trim(line, "[]")
		default:
			for path := range strings.FieldsSeq(line) {
				types[path] = current
			}
		}
	}
	return types
}()

// plural matches the ways to write a section that keys.txt has as "service" or "check".
var plural = regexp.MustCompile(`^(?:(?:services?\.)?(check)s?|(service)s)\b`)

// typeOf returns the type of the key at a path, or "" if Consul has no such key.
func typeOf(path string) string {
	path = plural.ReplaceAllString(path, "$1$2")
	for at := path; at != ""; at = at[:max(0, strings.LastIndex(at, "."))] {
		if keyTypes[at] == "any" || keyTypes[at] == "open" && at != path {
			return "open"
		}
	}
	if keyTypes[path] == "open" {
		return "section"
	}
	return keyTypes[path]
}

// knowsAllKeys reports whether keys.txt has all keys of one of the versions, so that any other is certain to be
// rejected.
func knowsAllKeys(versions []string) bool {
	return slices.ContainsFunc(versions, func(v string) bool {
		sameSeries := semver.MajorMinor(v) == semver.MajorMinor(keysRead)
		return sameSeries && semver.Compare(v, keysRead) <= 0 && !strings.Contains(v, "+source")
	})
}

// checkKeys returns the problems with the names and types of the settings from one place.
func checkKeys(place string, settings deploy.Tree, versions []string) (problems []error) {
	for _, path := range settings.Paths() {
		var err error
		switch value := settings.Get(path); {
		case value == nil: // a key with a dot; see [checkConfig]
		case typeOf(path) == "duration" && overridden.Has(path): // Consul never parses it
			err = checkType("text", value)
		case typeOf(path) != "":
			err = checkType(typeOf(path), value)
		case knowsAllKeys(versions):
			err = errors.New("there is no such key, and Consul does not start with it; check its spelling")
		case dropped.Has(path), deploy.MayNamePlace(path, settings.Text(path)):
			err = deploy.ErrUnknown
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: %s: %w", place, path, err))
		}
	}
	return problems
}

// checkType returns an error unless Consul can decode a value. It takes no text for a boolean or a number.
func checkType(want string, value any) error {
	text, isText := value.(string)
	if strings.Contains(text, forms.Placeholder) {
		return nil
	}
	_, isBool := value.(bool)
	_, isList := value.([]any)
	switch {
	case want == "section":
		return errors.New("expected a block")
	case want == "bool" && !isBool:
		return errors.New("expected true or false, without quotes")
	case want == "number" && (isText || isBool || isList):
		return errors.New("expected a number, without quotes")
	case want == "list" && !isList:
		return errors.New("expected a list, in brackets")
	case (want == "text" || want == "duration") && !isText:
		return errors.New("expected a text, in quotes")
	case want == "duration":
		if _, err := time.ParseDuration(text); err != nil {
			return errors.New(`expected a duration, such as "5s"`)
		}
	}
	return nil
}

var (
	basicName = regexp.MustCompile(`^[a-z0-9_-]*$`)
	logLevel  = regexp.MustCompile(`(?i)^(trace|debug|info|warn|err|error)$`)
	nodeUUID  = regexp.MustCompile(`(?i)^([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})?$`)
)

// isRedacted reports whether a user has put words in the place of a secret, as the manual's example does.
func isRedacted(secret string) bool { return strings.ContainsAny(strings.TrimSpace(secret), " <") }

// checkLeftOut returns the reasons why Consul would not start with the values of settings that servers do not get.
func checkLeftOut(given deploy.Tree) (problems []error) {
	check := func(path, expected string, ok func(text string) bool) {
		text := given.Text(path)
		// The deployment, or a template of Consul, fills in such a value on the real host.
		open := strings.Contains(text, forms.Placeholder) || strings.Contains(text, "{{")
		if given.Get(path) != nil && !open && !ok(text) {
			problems = append(problems, fmt.Errorf("%s: Consul does not start unless it is %s", path, expected))
		}
	}
	check("encrypt", "a key from consul keygen; any key will do, because sunder replaces it", func(text string) bool {
		key, err := base64.StdEncoding.DecodeString(text)
		valid := err == nil && slices.Contains([]int{0, 16, 24, 32}, len(key))
		return valid || isRedacted(text)
	})
	check("bind_addr", "one IP address", func(text string) bool { return parseIP(text) != nil })
	for _, path := range []string{"advertise_addr", "advertise_addr_wan"} {
		check(path, "one IP address other than 0.0.0.0", func(text string) bool {
			return text == "" || parseIP(text) != nil && !parseIP(text).IsUnspecified()
		})
	}
	for _, path := range []string{"client_addr", "addresses.dns", "addresses.grpc", "addresses.http", "addresses.https"} {
		check(path, "IP addresses or unix:// sockets", func(text string) bool {
			return !slices.ContainsFunc(strings.Fields(text), func(word string) bool {
				return parseIP(word) == nil && !strings.HasPrefix(word, "unix://")
			})
		})
	}
	check("bootstrap_expect", "0 or more, and 1 or 0 if bootstrap is true", func(text string) bool {
		n, _ := strconv.Atoi(text) // its type is checked
		return n == 0 || n == 1 || n > 1 && given.Text("bootstrap") != "true"
	})
	check("primary_datacenter", "in letters, digits, - and _", func(text string) bool {
		return basicName.MatchString(strings.ToLower(text))
	})
	check("log_level", "one of trace, debug, info, warn and error", logLevel.MatchString)
	check("node_id", "a UUID", nodeUUID.MatchString)
	check("auto_config.enabled", "false on a server", func(text string) bool { return text != "true" })
	check("connect.ca_provider", "one of consul, vault and aws-pca", func(text string) bool {
		return slices.Contains([]string{"", "consul", "vault", "aws-pca"}, text)
	})
	for _, section := range []string{"service", "services"} {
		if given.Get(section) != nil && given.Text(section+".name") == "" {
			problems = append(problems, fmt.Errorf("%s: Consul does not start unless each service has a name", section))
		}
		meta, _ := given.Get(section + ".meta").(map[string]any)
		for key := range meta {
			if !basicName.MatchString(key) { // keys are in lower case by now
				problems = append(problems,
					fmt.Errorf("%s.meta: Consul does not start unless its keys are in letters, digits, - and _", section))
				break
			}
		}
	}
	return append(problems, checkPorts(given))
}

// parseIP parses an address as Consul does, which takes brackets only in [::].
func parseIP(text string) net.IP {
	text = strings.TrimSpace(text)
	if text == "[::]" {
		return net.IPv6unspecified
	}
	return net.ParseIP(text)
}

// defaultPorts are some of those at which a server listens by default.
var defaultPorts = map[string]int{
	"dns": 8600, "http": 8500, "serf_lan": 8301, "serf_wan": 8302, "server": 8300,
}

// checkPorts returns an error if two ports are the same, unless they may be at different addresses.
func checkPorts(given deploy.Tree) error {
	if given.Get("addresses") != nil {
		return nil
	}
	for _, group := range [][]string{{"dns", "http", "https"}, {"server", "serf_lan", "serf_wan"}} {
		users := map[int]string{}
		for _, name := range group {
			port, err := strconv.Atoi(given.Text("ports." + name))
			if err != nil {
				port = defaultPorts[name]
			}
			if other := users[port]; port > 0 && other != "" {
				return fmt.Errorf("ports.%s: Consul does not start, because it is also the port %s", name, other)
			}
			users[port] = name
		}
	}
	return nil
}
