//go:build integration

package cli

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder"
	"github.com/sunder-dev/sunder/harness"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/nemesis"
	"github.com/sunder-dev/sunder/targets/described"
)

// stallFills holds a read of the store in testdata/cached before it fills the cache, again and again.
const stallFills = "failpoint:stall:cached.cache.fill.1:50ms@n1=10ms/10ms"

// An edit of a program is built and tested, with its failpoints, on each fleet that builds.
func TestAProgramIsBuiltFromItsTargetFile(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/cached")))
	file, cache := filepath.Join(dir, "store.yaml"), filepath.Join(dir, "cache.go")

	d, err := described.Read(file)
	require.NoError(t, err)
	test := harness.Test{Nodes: 2, TimeLimit: 5 * time.Second, Clients: 6, Rate: 200, MinRate: 1, Dir: t.TempDir()}
	test.Target, err = described.New(*d)
	require.NoError(t, err)
	test.Lanes, err = nemesis.Default().Parse(stallFills+"+clock:fast@n1=1s/500ms", time.Second, time.Second)
	require.NoError(t, err)
	sunder.Require(t, test)

	text, err := os.ReadFile(cache)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(cache, bytes.Replace(text, []byte("version == version"), []byte("version >= version"), 1), 0o644))
	for _, fleet := range []string{"netns", "docker"} {
		stdout, _ := untilFound(t, "run", "--target", file, "--fleet", fleet, "--profile", "fixed", "--nodes", "2", "--keys", "1",
			"--rate", "200", "--nemesis", stallFills, "-o", t.TempDir())
		require.Contains(t, resultsOf(t, stdout).Summary.Violated, "linear")
	}
}

// A search names the lines of a change that did not run, stalls in those that do, and writes a profile that Go reads.
func TestASearchSaysWhichChangedCodeRan(t *testing.T) {
	const change = `package main; import "time"

func init() {
	go func() {
		for tick := range time.Tick(10 * time.Millisecond) {
			if tick.IsZero() {
				println("never")
			}
		}
	}()
}
`
	base, dir := t.TempDir(), t.TempDir()
	require.NoError(t, os.CopyFS(base, os.DirFS("testdata/cached")))
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/cached")))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "change.go"), []byte(change), 0o644))

	for _, fleet := range []string{"netns", "docker"} {
		out := t.TempDir()
		_, _, errs := typed(t, "search", "--target", filepath.Join(dir, "store.yaml"), "--fleet", fleet, "--base", base,
			"--nodes=2", "--time-limit=8s", "--time-budget=1s", "--seed=3", "-o", out)
		require.Contains(t, errs, "no run executed these changed lines of "+filepath.Join(dir, "change.go")+": 7\n")

		cover := exec.CommandContext(t.Context(), "go", "tool", "cover", "-func", filepath.Join(out, "coverage.out"))
		cover.Dir = dir
		report, err := cover.CombinedOutput()
		require.NoError(t, err, "%s", report)
		require.Regexp(t, `change.go:3:\s+init\s+75.0%`, string(report))
	}

	out := t.TempDir()
	input := filepath.Join(out, "input.json")
	require.NoError(t, os.WriteFile(input, []byte(`{"version":1,"target":"cached","changed":{"cached/change.go":[6]}}`), 0o644))
	withMoreTime(t, 8*time.Second, func(limit string) bool {
		typed(t, "run", "--target", filepath.Join(dir, "store.yaml"), "--fleet=docker", "--profile=search", "--ledger", input,
			"--nodes=2", "--time-limit", limit, "--seed=3", "-o", out)
		h, _, err := history.ReadDir(filepath.Join(out, "latest"))
		require.NoError(t, err)
		return slices.ContainsFunc(h.Notes().Faults, func(f history.Fault) bool {
			return f.Confirmed && len(f.Impact.Frozen) == 1 && bytes.Contains(f.Evidence, []byte("cached/change.go:6"))
		})
	})
}
