//go:build linux

package cli

import (
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/suite"
	"github.com/sunder-dev/sunder/cmd/internal/targetset"
	"github.com/sunder-dev/sunder/reports"
)

// features are the values that the suite pairwise combines. The empty value is the default.
var features = map[string][]string{
	"target":  {"raft", "paxos", "nats", "etcd", "consul", "file"},
	"fleet":   {"local", "netns", "docker"},
	"promise": {"", "serializable", "sequential", "eventual"},
	"config":  {"", "on"}, "tls": {"", "on"}, "speed": {"", "on"}, "upgrade": {"", "on"}, "restore": {"", "on"},
	"threshold": {"", "on"}, "accept": {"", "on"},
}

// A combination gives features their values.
type combination map[string]string

// combinationOf returns the features of the test that a test case plans.
func combinationOf(t *testing.T, testCase suite.TestCase) combination {
	f, test := planRun(t, testCase.Args()...)
	target, versions, _ := strings.Cut(testCase.Target, "@")
	check := f.check.Options(io.Discard)
	c := combination{"target": target, "fleet": test.About.Fleet, "promise": string(check.ConsistencyModel)}
	if example, ok := strings.CutPrefix(target, targetset.ExamplePrefix); ok {
		c["target"], c["promise"] = "file", strings.TrimPrefix(example, "store")
	}
	tls := testCase.Flags["tls"] == "true"
	for _, s := range test.About.Settings {
		tls = tls || strings.HasSuffix(s.Value, "cert.pem")
	}
	for name, on := range map[string]bool{
		"config": len(test.About.Settings) > 0, "tls": tls, "speed": test.Speed > 1, "restore": test.Restore,
		"upgrade":   strings.Contains(versions, ",") && strings.HasPrefix(testCase.Nemesis, "upgrade"),
		"threshold": len(check.Thresholds) > 0, "accept": len(check.Accepted) > 0,
	} {
		if on {
			c[name] = "on"
		}
	}
	return c
}

// args returns the simplest run that has the features.
func (c combination) args() []string {
	const files = root + "/docs/examples/deployment/"
	target, config := c["target"], "etcd-plain.yaml"
	if target == "consul" {
		config = "consul-plain.hcl"
	}
	args := []string{"--profile=fixed", "--fleet=" + c["fleet"], "--nemesis=kill"}
	switch promise := c["promise"]; {
	case target == "file" && (promise == "sequential" || promise == "eventual"):
		target = targetset.ExamplePrefix + promise
	case promise != "":
		args = append(args, "--workload=register,append", "--consistency-model="+promise)
	}
	if target == "file" {
		target = targetset.ExamplePrefix + "store"
	}
	if c["upgrade"] != "" {
		target += map[string]string{"etcd": "@v3.6.16,v3.7.5", "consul": "@v1.20.6,v1.22.7", "nats": "@v2.12.1,v2.12.2"}[target]
	}
	flags := map[string]string{
		"config": "--server-config=" + files + config, "tls": "--tls", "speed": "--speed=2", "upgrade": "--nemesis=upgrade",
		"restore": "--restore", "threshold": "--threshold=downtime.max<30s", "accept": "--accept=" + files + "accept.yaml",
	}
	if c["config"] != "" && c["tls"] != "" { // the file decides
		flags["config"], flags["tls"] = strings.Replace(flags["config"], "-plain", "", 1), "--auth"
	}
	for name, flag := range flags {
		if c[name] != "" {
			args = append(args, flag)
		}
	}
	return append(args, "--target="+target)
}

func (c combination) has(pair combination) bool {
	return !slices.ContainsFunc(sorted(pair), func(name string) bool { return c[name] != pair[name] })
}

// feasible reports whether any target and fleet can have the features. Other features could only add demands.
func (c combination) feasible() bool {
	for _, target := range features["target"] {
		for _, fleet := range features["fleet"] {
			whole := maps.Clone(c)
			whole["target"], whole["fleet"] = target, fleet
			if whole.has(c) && (app{Catalogue: Default()}).try(whole.args()) == nil {
				return true
			}
		}
	}
	return false
}

func allPairs() (pairs []combination) {
	names := sorted(features)
	for i, first := range names {
		for _, second := range names[:i] {
			for _, a := range features[first] {
				for _, b := range features[second] {
					pairs = append(pairs, combination{first: a, second: b})
				}
			}
		}
	}
	return pairs
}

// The suite has a pair of features if and only if sunder does not refuse it.
func TestPairwiseSuite(t *testing.T) {
	pretendPython(t)
	s, err := app{Catalogue: Default()}.readSuite("pairwise")
	require.NoError(t, err)
	var cases []combination
	for _, testCase := range s.TestCases {
		require.Equal(t, reports.ExpectValid, testCase.Expect)
		cases = append(cases, combinationOf(t, testCase))
	}
	for _, pair := range allPairs() {
		covered := slices.ContainsFunc(cases, func(c combination) bool { return c.has(pair) })
		refusedLater := pair.has(combination{"speed": "on", "threshold": "on"}) // by the checker, as below
		assert.Equal(t, pair.feasible() && !refusedLater, covered, "%q", pair)
	}
	fast := writeFile(t, "history.jsonl", `{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"nodes":["n1"],"checkers":["log"],"speed":2}}`+"\n")
	require.Contains(t, requireExit(t, child.Unknown, "check", fast, "--threshold=downtime.max<30s"), "use --speed 1")
}
