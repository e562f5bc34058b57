package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/harness/fleet/netns"
)

// The test binary is also the sunder command when its first argument is a subcommand: fleets launch nodes that way,
// suites start runs, and tests start controllers that they can kill.
func TestMain(m *testing.M) {
	netns.Arrive()
	if os.Getenv(ownProcessEnv) != "" {
		os.Exit(executeWithoutLeaks())
	}
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		Main(Default())
		return
	}
	flag.Parse()
	if testing.Short() { // most tests start clusters, which are slow under the race detector
		return
	}
	os.Unsetenv("COLUMNS")        // which would wrap the lines that tests look for
	os.Unsetenv("GITHUB_ACTIONS") // with which the planted failures would become annotations of the job
	goleak.VerifyTestMain(m, ignoreReaper)
}

// typed runs a command line in this process.
func typed(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, err bytes.Buffer
	code = Execute(t.Context(), Default(), args, &out, &err)
	return code, out.String(), err.String()
}

func lastLine(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return lines[len(lines)-1]
}

func TestBadUsage(t *testing.T) {
	dir := t.TempDir()
	bad := filepath.Join(dir, "history.jsonl")
	require.NoError(t, os.WriteFile(bad, []byte("{\"at\":1}\nhello\n"), 0o644))
	plan := filepath.Join(dir, "plan.yaml")
	require.NoError(t, os.WriteFile(plan, []byte("faults:\n  - at 5s isolate leader for 3s\n"), 0o600))
	for name, c := range map[string]struct {
		args []string
		says string
	}{
		"command": {[]string{"walk"}, "there is no command"},
		"profile": {[]string{"run", "--profile", "calm"}, `unknown profile "calm"; use one of failover, fixed, search, swarm`},
		"rhythm": {
			[]string{"run", "--nemesis", "watch", "--hold", "1s"},
			"random-faults chooses the duration of faults itself; remove them",
		},
		"rate of tides":    {[]string{"run", "--load", "tides", "--rate", "9"}, "remove --rate, or use --load steady"},
		"load":             {[]string{"run", "--load", "heavy"}, `--load: unknown load "heavy"; use one of steady, tides`},
		"flag":             {[]string{"run", "--nods", "3"}, "unknown flag: --nods"},
		"value":            {[]string{"run", "--nodes", "three"}, `invalid argument "three"`},
		"argument":         {[]string{"run", "etcd"}, "did you mean 'sunder run --target etcd'?"},
		"argument, file":   {[]string{"up", "db.yaml"}, "did you mean 'sunder up --target db.yaml'?"},
		"argument, fault":  {[]string{"run", "kill@leader"}, "did you mean 'sunder run --nemesis kill@leader'?"},
		"argument, other":  {[]string{"run", "it"}, "name the system under test with --target"},
		"no fleet for it":  {[]string{"run", "--target", "etcd", "--latency", "20ms"}, "which fleet local does not have; remove --latency\n"},
		"bug, mistyped":    {[]string{"run", "--bug", "stale-raed"}, `unknown bug "stale-raed"; did you mean stale-read?` + "\n"},
		"filter":           {[]string{"list", "matrix", "--fleet", "netsn"}, "did you mean netns?"},
		"filter of a part": {[]string{"list", "suites", "--target", "etcd"}, "these filters apply to 'sunder list matrix'"},
		"target":           {[]string{"run", "--target", "zab"}, `unknown target "zab"; use one of `},
		"fleet":            {[]string{"run", "--fleet", "armada"}, `unknown fleet "armada"; use one of `},
		"workload":         {[]string{"run", "--workload", "queue"}, `unknown workload "queue"`},
		"nemesis":          {[]string{"run", "--nemesis", "flood"}, `unknown nemesis "flood"`},
		"nodes":            {[]string{"run", "--nodes", "0"}, "a cluster needs at least one node, got 0"},
		"output":           {[]string{"run", "--format", "xml"}, `"xml" for "--format" flag: use text or json`},
		"bug":              {[]string{"run", "--bug", "beetle"}, `unknown bug "beetle"; 'sunder list bugs --target raft' shows the names`},
		"mix":              {[]string{"run", "--mix", "append=1"}, `unknown operation "append"`},
		"target flag":      {[]string{"run", "--target-flag", "fsync=false"}, `a node has no flag "fsync"`},
		"etcd branch":      {[]string{"run", "--target", "etcd@my-branch"}, "--source"},
		"consul branch":    {[]string{"run", "--target", "consul@my-branch"}, "--source"},
		"version":          {[]string{"run", "--target", "etcd@v2.3"}, `etcd has no version "v2.3"; use a version such as v3.7.5`},
		"own":              {[]string{"run", "--target", "raft@v1"}, "raft has no versions"},
		"local etcd":       {[]string{"run", "--target", "etcd", "--fleet", "local"}, "target etcd needs node.address and node.program, which fleet local does not have; use --fleet netns or docker"},
		"unplug":           {[]string{"run", "--fleet", "local", "--nemesis", "unplug"}, "nemesis unplug needs node.unplug, which fleet local does not have; use --fleet netns or docker"},
		"slow":             {[]string{"run", "--profile", "fixed", "--latency", "100ms"}, "exceed the election timeout of 150ms, so no leader would last; raise it, for example with --target-flag election-timeout=500ms"},
		"reads only":       {[]string{"run", "--mix", "read=1"}, "nothing is ever written"},
		"least rate":       {[]string{"run", "--rate", "10", "--min-rate", "11"}, "--min-rate 11 is more than --rate 10 allows"},
		"no rate":          {[]string{"run", "--min-rate", "0"}, "--min-rate must be above 0"},
		"many keys":        {[]string{"run", "--keys", "2000000000"}, "the number of keys must be at least 1, and at most 1000000, got 2000000000"},
		"no such workload": {[]string{"run", "--workload", "register,regster"}, `unknown workload "regster"`},
		"two with holders": {[]string{"run", "--workload", "lock,election"}, "lock and election both start client processes"},
		"fail fast on":     {[]string{"run", "--fail-fast-on", "liner"}, "--fail-fast-on: "},
		"known bugs":       {[]string{"run", "--known-bugs", "ignore"}, "use name, tolerate or fail"},
		"no signature":     {[]string{"run", "--expect", "finds:linear"}, `"linear" is not a signature`},
		"twice":            {[]string{"run", "--target", "etcd@v3.6.16,v3.6.16"}, "names a version twice"},
		"too far":          {[]string{"run", "--target", "etcd@v3.4.30,v3.6.16"}, "a cluster of v3.4.30 cannot run v3.6.16"},
		"too few images":   {[]string{"run", "--target", "etcd@v3.5.35,v3.6.16", "--image", "127.0.0.1:1/etcd"}, "--image: give one for each version"},
		"one version":      {[]string{"run", "--target", "etcd", "--nemesis", "version"}, "nemesis version needs version.mix, which target etcd does not have"},
		"one site":         {[]string{"run", "--sites", "3"}, "there must be two or more sites with 3 nodes in total"},
		"no such sites":    {[]string{"run", "--sites", "2,1", "--nodes", "5"}, "--sites adds up to 3 nodes, but --nodes is 5"},
		"apart of what":    {[]string{"run", "--sites-apart", "5ms"}, "--sites-apart needs --sites, such as --sites 3,2"},
		"far apart":        {[]string{"run", "--sites", "2,1", "--sites-apart", "1h"}, "exceed the election timeout"},
		"sites of one":     {[]string{"run", "--nemesis", "partition:sites"}, "several sites (--sites), or another nemesis"},
		"too few":          {[]string{"run", "--nodes", "1", "--nemesis", "kill+partition:halves"}, "partition:halves cannot be applied to 1 node;"},
		"list":             {[]string{"list", "beetles"}, "unknown part \"beetles\""},
		"latency":          {[]string{"run", "--fleet", "docker", "--latency", "9ms"}, "--latency is an option of fleet local, but this run uses fleet docker; remove the flag"},
		"their bug":        {[]string{"run", "--target", "etcd", "--bug", "stale-read"}, "bug stale-read belongs to target raft, not to etcd; use --target raft"},
		"no bugs":          {[]string{"run", "--target", "zookeeper", "--bug", "stale-read"}, "no bugs can be planted in zookeeper"},
		"serializable":     {[]string{"run", "--serializable"}, "--serializable is an option of target etcd, but this run uses target raft"},
		"consistency":      {[]string{"run", "--consistency", "stale"}, "--consistency is an option of target consul and target zookeeper, but this run uses target raft"},
		"consistent":       {[]string{"run", "--target", "consul", "--consistency", "eventual"}, `consul has no consistency "eventual"; choose from consistent, default, stale`},
		"image":            {[]string{"run", "--fleet", "local", "--image", "etcd:dev"}, "--image is an option of fleet docker, but this run uses fleet local"},
		"two images":       {strings.Fields("run --target etcd@v3.6.16,v3.7.5 --fleet docker --image v3.5.0=a --image v3.7.5=b"), "--image: --target does not name the version v3.5.0"},
		"schedule":         {[]string{"run", "--schedule", dir + "/nothing.yaml"}, "no such file"},
		"two plans":        {[]string{"run", "--schedule", plan, "--nemesis", "kill"}, "give only one of them"},
		"late plan":        {[]string{"run", "--schedule", plan, "--time-limit", "4s"}, "fault 1 of the schedule: it begins at 5s, but faults end 3.5s after the start of the load; use a longer --time-limit"},
		"no such plan":     {[]string{"run", "--schedule", bad}, "[2:1] value is not allowed"},
		"build":            {[]string{"images", "build", "cassandra"}, `unknown target "cassandra"`},
		"installed":        {[]string{"images", "build", "zookeeper"}, "zookeeper uses a program that is installed on this machine: there is nothing to build"},
		"build what":       {[]string{"images", "build"}, "the form is 'sunder images build TARGET[@VERSION]...'"},
		"no history":       {[]string{"check", dir + "/nothing"}, "no such file"},
		"no run":           {[]string{"check", t.TempDir()}, "is not a run directory"},
		"bad history":      {[]string{"check", bad}, bad + `:1: not a history event: field "process" is missing`},
		"checker":          {[]string{"check", "--checker", "liner", bad}, `; did you mean linear?`},
		"nearly":           {[]string{"run", "--nemesis", "kill,partion=1s"}, "; did you mean partition?"},
		"no argument":      {[]string{"check"}, "wrong number of arguments (0); the form is 'sunder check DIR|FILE|-'"},
		"raftd id":         {[]string{"raftd", "--id", "one", "--peers", "n1=:1"}, "nodes are named n1, n2 and so on"},
		"raftd peers":      {[]string{"raftd", "--id", "n1", "--peers", "here"}, "is not of the form n1=host:port"},
	} {
		t.Run(name, func(t *testing.T) {
			code, stdout, stderr := typed(t, c.args...)
			require.Equal(t, child.Usage, code, stderr)
			require.Contains(t, stderr, c.says)
			require.Contains(t, stderr, "--help'.")
			require.Empty(t, stdout)
		})
	}
	_, err := os.Stat("runs")
	require.ErrorIs(t, err, os.ErrNotExist, "bad usage leaves nothing behind")
}

func TestCheckOfKnownHistories(t *testing.T) {
	const dir = "../../checkers/testdata/"
	for file, want := range map[string]int{"valid-handover.jsonl": child.Valid, "invalid-stale-read.jsonl": child.Invalid, "unknown-no-fault.jsonl": child.Unknown} {
		code, stdout, _ := typed(t, "check", dir+file)
		require.Equal(t, want, code, stdout)
	}
	code, stdout, _ := typed(t, "check", "--checker", "leader", dir+"invalid-two-leaders.jsonl")
	require.Equal(t, child.Invalid, code)
	require.Contains(t, stdout, "term 7 has two leaders: n2 (by its log, at 0.005 s) and n4 (by its log, at 0.009 s)")
}

func TestVersionAndCompletion(t *testing.T) {
	require.Contains(t, requireExit(t, child.Valid, "version"), "sunder ")
	require.NotEmpty(t, requireExit(t, child.Valid, "completion", "bash"))
}

// An interrupted check exits as interrupted and reports unknown.
func TestAnInterruptedCheck(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out, err bytes.Buffer
	require.Equal(t, child.Interrupted, Execute(ctx, Default(), []string{"check", "../../checkers/testdata/valid-handover.jsonl"}, &out, &err))
	require.Contains(t, out.String(), "UNKNOWN")
}

// With --format json, standard output is one JSON document.
func TestJSONOutput(t *testing.T) {
	dir := recorded(t, "raft-valid")
	for _, args := range [][]string{{"check", dir}, {"list"}, {"doctor"}} {
		_, stdout, _ := typed(t, append(args, "--format", "json")...)
		require.True(t, json.Valid([]byte(stdout)), "%v: %s", args, stdout)
	}
	code, stdout, stderr := typed(t, "check", dir, "--format", "json", "--checker", "leader")
	require.Equal(t, child.Valid, code, stderr)
	require.Contains(t, stdout, `"verdict": "valid"`)
	require.Contains(t, stdout, `"checker": "leader"`)
}

// If the container engine or an image is missing, the error gives the remedy. The built-in Raft needs neither.
func TestWithoutAnEngine(t *testing.T) {
	without := func(args ...string) (int, string) {
		cmd := exec.Command(os.Args[0], args...)
		cmd.Env = append(os.Environ(), "DOCKER_HOST=unix:///nowhere/docker.sock")
		var output bytes.Buffer
		cmd.Stdout, cmd.Stderr = &output, &output
		_ = cmd.Run()
		return cmd.ProcessState.ExitCode(), output.String()
	}
	dir := t.TempDir()
	code, text := without("run", "-o", dir, "--target", "etcd", "--fleet", "docker")
	require.Equal(t, child.Error, code)
	require.Contains(t, text, "no container engine")
	require.Contains(t, text, "'sunder doctor' says what is missing")
	code, text = without("doctor")
	require.Equal(t, child.Valid, code)
	require.Regexp(t, `(?m)^no   engine `, text)
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, entries, "nothing was run")
}
