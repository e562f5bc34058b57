package suite

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/reports"
)

var anything = Rules{
	Flag: func(name, _ string) error {
		if name == "bugg" {
			return errors.New(`there is no flag "bugg"`)
		}
		return nil
	},
	TestCase: func(c TestCase) error {
		if c.Target == "mysql" {
			return errors.New(`unknown target "mysql"`)
		}
		return nil
	},
	Expect: func(e reports.Expectation) error { return e.Check(checkers.Default()) },
}

func TestParse(t *testing.T) {
	s, err := Parse("nightly.yaml", []byte(`
about: what runs at night
flags:
  time-limit: 20s
runs:
  - target: [etcd@v3.6.16, consul]
    fleet: docker
    nemesis: [partition, "kill,pause"]
    seed: [1, 2]
  - flags: {bug: stale-read, time-limit: 5s, nodes: 3}
    expect: invalid
`), anything)
	require.NoError(t, err)
	require.Equal(t, "what runs at night", s.About)
	require.Len(t, s.TestCases, 9)
	require.Equal(t, TestCase{
		Target: "etcd@v3.6.16", Fleet: "docker", Workload: asRun, Nemesis: "partition", Seed: 1,
		Flags: map[string]string{"time-limit": "20s"}, Expect: reports.ExpectValid,
	}, s.TestCases[0])
	require.Equal(t, "consul/docker/(default)/kill,pause seed 2", s.TestCases[7].Name())
	last := s.TestCases[8]
	require.Equal(t, reports.ExpectInvalid, last.Expect)
	require.Equal(t, "raft/auto/(default)/(default) bug=stale-read nodes=3 time-limit=5s seed 1", last.Name())
	require.Equal(t, []string{"--target=raft", "--fleet=auto", "--seed=1", "--bug=stale-read", "--nodes=3", "--time-limit=5s"}, last.Args())
}

// The line `defaults: run` changes nothing.
func TestDefaultsOfARun(t *testing.T) {
	s, err := Parse("s.yaml", []byte("defaults: run\nruns:\n  - target: etcd\n  - {workload: 'kv,lease', nemesis: kill}"), anything)
	require.NoError(t, err)
	require.Equal(t, []string{"--target=etcd", "--fleet=auto", "--seed=1"}, s.TestCases[0].Args())
	require.Equal(t, "etcd/auto/(default)/(default) seed 1", s.TestCases[0].Name())
	require.Equal(t, []string{"--target=raft", "--fleet=auto", "--workload=kv,lease", "--nemesis=kill", "--seed=1"},
		s.TestCases[1].Args())

	_, err = Parse("s.yaml", []byte("defaults: all\nruns: [{}]"), anything)
	require.ErrorContains(t, err, `s.yaml:1:11: the only value of defaults is "run"`)
}

func TestAListRepeatsAFlag(t *testing.T) {
	s, err := Parse("s.yaml", []byte(`
flags: {server-config: [a.hcl, b.hcl], nodes: [3]}
runs:
  - flags: {target-flag: ["a=1,2", "b=3,c=4"], threshold: ""}
`), anything)
	require.NoError(t, err)
	want := map[string]string{"server-config": "a.hcl,b.hcl", "nodes": "3", "target-flag": `"a=1,2",b=3,c=4`, "threshold": ""}
	require.Equal(t, want, s.TestCases[0].Flags)

	for list, want := range map[string]string{
		"nodes: [3, 5]":          "s.yaml:1:23: --nodes cannot be repeated",
		"server-config: []":      "the list is empty",
		`server-config: [a, ""]`: "a value in the list is empty",
	} {
		_, err := Parse("s.yaml", []byte("runs: [flags: {"+list+"}]"), anything)
		require.ErrorContains(t, err, want)
	}
}

const staleRead = `
finding: linear/stale-read
target: raft
workload: kv
seed: 7
flags: {bug: stale-read, nodes: 3, time-limit: 6s}
schedule: {every: 2s, faults: [at 1s isolate leader for 1s]}
`

func TestAnEntryRunsAReproducer(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("r.yaml", []byte(staleRead), 0o644))
	const rest = " --nodes=3 --profile=fixed --schedule=r.yaml --time-limit="
	for fields, want := range map[string]struct{ name, args string }{
		"expect: invalid": {"r.yaml seed 7", "--target=raft --fleet=auto --workload=kv --seed=7 --bug=stale-read" + rest + "6s"},
		"target: raft":    {"r.yaml seed 7", "--target=raft --fleet=auto --workload=kv --seed=7" + rest + "6s"},
		"name: stale, target: raft, fleet: netns, seed: 2, flags: {time-limit: 1m}": {
			"stale seed 2", "--target=raft --fleet=netns --workload=kv --seed=2" + rest + "1m",
		},
	} {
		s, err := Parse("s.yaml", []byte("flags: {time-limit: 20s}\nruns: [{reproducer: r.yaml, "+fields+"}]"), anything)
		require.NoError(t, err, fields)
		require.Len(t, s.TestCases, 1)
		require.Equal(t, want.name, s.TestCases[0].Name())
		require.Equal(t, want.args, strings.Join(s.TestCases[0].Args(), " "))
	}
}

func TestASuiteAddsPairsToThoseOfAReproducer(t *testing.T) {
	dir := filepath.Join(t.TempDir(), strings.Repeat("long", 30), "etcd@v3.7.5")
	require.NoError(t, os.MkdirAll(dir, 0o755))
	const file = "finding: log/panic\ntarget: etcd@v3.7.5\nflags: {target-flag: [a=1, b=1], program: theirs}"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "reproducer.yaml"), []byte(file), 0o644))

	text := "flags: {target-flag: 'a=0,c=0', image: mine}\nruns: [{reproducer: " + dir + ", flags: {target-flag: b=2}}]"
	s, err := Parse("s.yaml", []byte(text), anything)
	require.NoError(t, err)
	require.Equal(t, map[string]string{"profile": "fixed", "image": "mine", "target-flag": "c=0,a=1,b=2"}, s.TestCases[0].Flags)
}

func TestMistakesWithReproducers(t *testing.T) {
	const race = "finding: log/panic/warning-data-race\ntarget: etcd@v3.7.5+race\nneeds: [race-detector]"
	t.Chdir(t.TempDir())
	for _, c := range []struct{ file, runs, want string }{
		{staleRead, "{reproducer: gone.yaml}", "s.yaml:1:21: open gone.yaml"},
		{"target: raft", "{reproducer: r.yaml}", "s.yaml:1:21: r.yaml is not a reproducer"},
		{staleRead + "fleat: local", "{reproducer: r.yaml}", `unknown field "fleat"`},
		{staleRead + "rate: {hits: 6, tries: 5}", "{reproducer: r.yaml}", "6 of 5 tries is not a rate"},
		{"finding: log/panic\ntarget: mysql", "{reproducer: r.yaml}", `unknown target "mysql"`},
		{"finding: linear/stale-raed", "{reproducer: r.yaml}", `r.yaml:1:10: finding: `},
		{staleRead, "{reproducer: r.yaml, target: [raft, etcd]}", "the reproducer is for raft"},
		{"finding: log/panic\nflags: {hosts: h.yaml}", "{reproducer: r.yaml}", "name your own hosts"},
		{"finding: log/panic\nflags: {attach: a.yaml}", "{reproducer: r.yaml}", "a cluster that sunder did not start"},
		{"finding: log/panic\ntarget: s.yaml", "{reproducer: r.yaml, flags: {program: mine}}", "could start any program"},
		{race, "{reproducer: r.yaml, target: [etcd@v3.7.6+race, etcd]}", "needs the race detector, which etcd lacks"},
		{staleRead, "{reproducer: r.yaml, nemesis: kill}", "a schedule replaces the nemesis"},
		{staleRead, "{reproducer: r.yaml, expect: valid}", "a run with a planted bug is never valid"},
		{staleRead, "{reproducer: r.yaml}, {reproducer: r.yaml, target: etcd}", `an earlier entry is also named "r.yaml"`},
	} {
		require.NoError(t, os.WriteFile("r.yaml", []byte(c.file), 0o644))
		_, err := Parse("s.yaml", []byte("runs: ["+c.runs+"]"), anything)
		require.ErrorContains(t, err, c.want)
	}
}

// Errors are reported with line and column.
func TestParseRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"":                          "s.yaml: there are no runs",
		"runs: []":                  "s.yaml: there are no runs",
		"runs:\n  - tarjet: raft":   `unknown field "tarjet"`,
		"runs:\n  - target: {a: 1":  "s.yaml: [2:",
		"runs:\n  - target: {a: 1}": "a value or a list of values is required",
		"runs:\n  - seed: [1, x]":   `s.yaml:2:11: a seed must be a number from 0 up, got "x"`,
		"runs:\n  - seed: -1":       `a seed must be a number from 0 up, got "-1"`,
		"runs:\n  - expect: fail":   `s.yaml:2:13: an expectation must be valid, invalid, invalid:CHECKER, finds:SIGNATURE or lacks:SIGNATURE, got "fail"`,
		"runs:\n  - flags:\n      bugg: stale-read":      `s.yaml:3:13: there is no flag "bugg"`,
		"flags:\n  bugg: stale-read\nruns:\n  - seed: 1": `s.yaml:2:9: there is no flag "bugg"`,
		"runs:\n  - seed: 1\n  - target: [raft, mysql]":  `raft/auto/(default)/(default) seed 1 is there twice`,
		"runs:\n  - seed: 1\n    target: [raft, mysql]":  `mysql/auto/(default)/(default) seed 1: unknown target "mysql"`,
		"runs:\n  - seed: 1\n    flags: {seed: 2}":       "seed is not allowed among the flags of a suite",
		"runs:\n  - seed: 1\n    seed: 2":                "s.yaml: [3:5]",
		"runs:\n  - seed: 1\n---\nruns:\n  - seed: 2":    "s.yaml:4:5: the file has a second YAML document",
		"runs: " + strings.Repeat("[", 200_000):          "nested more than 100 deep",
		"runs:\n" + strings.Repeat("- ", 100_000):        "nested more than 100 deep",
		"runs:\n- seed: !!str 1":                         "s.yaml:2:9: tags are not supported",
		"runs:\n- <<: {seed: 1}":                         "s.yaml:2:3: anchors, aliases and merges are not supported",
		"runs: [null]":                                   "s.yaml:1:8: a value is missing",
		"runs:\n- seed:\n  target: raft":                 "a value is missing",
		"runs:\n  - target: []":                          "s.yaml:2:13: the list is empty",
		"runs:\n  - seed: &a 1\n  - seed: *a":            "s.yaml:2:11: anchors, aliases and merges are not supported",
		"runs:\n  - seed: [" + strings.Repeat("1,", 200) + "1]\n    nemesis: [" + strings.Repeat("a,", 200) + "b]": "more than 10000 runs",
	} {
		_, err := Parse("s.yaml", []byte(text), anything)
		require.ErrorContains(t, err, want, text)
	}
}

// Shards partition the test cases into parts of about equal size.
func TestShard(t *testing.T) {
	var cases []TestCase
	for i := range 10 {
		cases = append(cases, TestCase{Seed: uint64(i)})
	}
	for n := 1; n <= 12; n++ {
		seen := make(map[uint64]bool)
		for i := 1; i <= n; i++ {
			part := Shard(cases, i, n)
			require.LessOrEqual(t, len(part), (len(cases)+n-1)/n)
			for _, c := range part {
				require.False(t, seen[c.Seed])
				seen[c.Seed] = true
			}
		}
		require.Len(t, seen, len(cases), fmt.Sprint(n))
	}
}
