//go:build integration

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// untilItShows is uncheckedCAS for tries that must hit. A try ends at its hit.
var untilItShows = strings.Replace(uncheckedCAS, "time-limit: 1s", "time-limit: 1m", 1)

// measuredFile writes a reproducer whose rate has a checksum, so that 'sunder repeat' need not measure it first.
func measuredFile(t *testing.T, text string) string {
	t.Helper()
	path := writeFile(t, reproducer.File, text)
	r, err := reproducer.Read(path)
	require.NoError(t, err)
	r.Fleet = "local"
	r.Rate.Fleet = r.Fleet
	require.NoError(t, r.WithRate(r.Rate).Write(path))
	return path
}

func TestRepeat(t *testing.T) {
	clitest.Parallel(t)
	unmeasured := writeFile(t, "r.yaml", untilItShows+"nemesis: none")
	measured := measuredFile(t, uncheckedCAS+"nemesis: none")
	idle := measuredFile(t, uncheckedCAS+`schedule: {faults: ["when behind:100000000 kill n1 for 100ms"]}`)
	neverHadIt := measuredFile(t, strings.Replace(uncheckedCAS, "bug: cas-unchecked, ", "", 1)+"nemesis: none")
	otherBug := measuredFile(t, strings.NewReplacer("linear/lost-update", "log/panic", "1s", "3s").Replace(uncheckedCAS)+"nemesis: none")
	for name, c := range map[string]struct {
		file, flags string
		code        int
		says        string
	}{
		"reproduced":      {unmeasured, "", child.Invalid, "cas-unchecked: reproduced: try 1 showed linear/"},
		"not reproduced":  {measured, "--target raft", child.Valid, "raft: not reproduced: 5 clean runs, against hits in 5 of 5"},
		"too few tries":   {measured, "--target raft --tries 1", child.Unknown, "cannot tell: 1 clean run, but 5 are needed"},
		"the same server": {neverHadIt, "--target raft", child.Unknown, "5 clean runs of the server that had the bug"},
		"another bug":     {otherBug, "--tries 2", child.Invalid, "another violation: no try showed the bug, but"},
		"an idle step":    {idle, "--target raft --tries 1", child.Unknown, "acted in 0 of 1 round"},
	} {
		t.Run(name, func(t *testing.T) {
			clitest.Parallel(t)
			args := []string{"repeat", c.file, "-o", t.TempDir()}
			code, stdout, stderr := typed(t, append(args, strings.Fields(c.flags)...)...)
			t.Log(stdout, stderr)
			require.Equal(t, c.code, code)
			require.Contains(t, strings.Join(strings.Fields(stdout), " "), c.says)
			if code == child.Invalid {
				require.FileExists(t, lastLine(stdout))
			}
		})
	}
}

// The file says that its own server always shows the bug, but that server does not have it.
func TestAnEditedFileDoesNotKeepItsRate(t *testing.T) {
	clitest.Parallel(t)
	out := t.TempDir()
	stdout := requireExit(t, child.Invalid, "repeat", writeFile(t, "r.yaml", untilItShows+"nemesis: none"), "--measure", "-o", out)
	r, err := reproducer.Read(filepath.Join(out, reproducer.File))
	require.NoError(t, err)
	require.Equal(t, 5, r.Rate.Hits, stdout)
	require.True(t, r.IsMeasured())

	measured := measuredFile(t, uncheckedCAS+"nemesis: none")
	code, stdout, stderr := typed(t, "repeat", filepath.Dir(measured), "--target", "raft", "--tries", "1", "-o", t.TempDir())
	require.Equal(t, child.Unknown, code)
	require.Contains(t, stdout, "5 are needed")
	require.NotContains(t, stderr, "Measuring")

	edited := writeFile(t, "r.yaml", strings.Replace(string(storedBytes(t, measured)), "keys: 1", "keys: 1\n  mix: read=50,write=50", 1))
	code, stdout, _ = typed(t, "repeat", edited, "--target", "raft", "--tries", "1", "-o", t.TempDir())
	require.Equal(t, child.Unknown, code)
	require.Contains(t, strings.Join(strings.Fields(stdout), " "), "the reproducer does not work here")
}

func TestANamedServerStartsNoProgramOfTheReproducer(t *testing.T) {
	clitest.Parallel(t)
	dir := t.TempDir()
	program, marker := filepath.Join(dir, "theirs"), filepath.Join(dir, "started")
	clitest.WriteProgram(t, program, []byte("#!/bin/sh\ntouch "+marker))
	file := writeFile(t, "r.yaml", strings.Replace(uncheckedCAS, "bug: cas-unchecked", "program: "+program, 1)+"nemesis: none")

	code, _, stderr := typed(t, "repeat", file, "--target", "raft", "--tries", "1", "-o", t.TempDir())
	require.Equal(t, child.Unknown, code, stderr)
	require.Contains(t, stderr, "may no longer have the bug")
	require.NoFileExists(t, marker)

	suite := writeFile(t, "s.yaml", fmt.Sprintf("flags: {roam: true}\nruns: [{name: r, reproducer: %q, target: raft}]", file))
	_, _, stderr = typed(t, "suite", suite, "--list", "--time-limit", "500ms")
	require.Contains(t, stderr, "differs from its reproducer in --roam and --time-limit")
}

func TestRepeatKeepsTheUsersDirectory(t *testing.T) {
	clitest.Parallel(t)
	empty := t.TempDir()
	link := filepath.Join(t.TempDir(), "link")
	require.NoError(t, os.Symlink(t.TempDir(), link))
	file := measuredFile(t, uncheckedCAS+"nemesis: none")
	for _, out := range []string{empty, link} {
		requireExit(t, child.Unknown, "repeat", file, "--target", "raft", "--tries", "1", "-o", out)
		_, err := os.Stat(out)
		require.NoError(t, err)
	}
}

func TestARegressionTestMustBeAbleToShowItsFinding(t *testing.T) {
	clitest.Parallel(t)
	for finding, want := range map[string]int{"linear/lost-update": child.Valid, "lease/broken-lease": child.Unknown} {
		file := writeFile(t, "r.yaml", strings.Replace(uncheckedCAS, "linear/lost-update", finding, 1)+"nemesis: none")
		suite := writeFile(t, "s.yaml", fmt.Sprintf("runs: [{name: r, reproducer: %q, target: raft}]", file))
		code, stdout, stderr := typed(t, "suite", suite, "-o", filepath.Join(t.TempDir(), "out"))
		require.Equal(t, want, code, "%s%s", stdout, stderr)
	}
}

func TestOnlyTheNamedCheckerEndsTheLoad(t *testing.T) {
	clitest.Parallel(t)
	for checker, first := range map[string]time.Duration{"linear": time.Minute, "leader": 2 * time.Second} {
		t.Run(checker, func(t *testing.T) {
			clitest.Parallel(t)
			args := strings.Fields("run --profile fixed --bug cas-unchecked --nemesis none --nodes 1 --keys 1 --rate 400")
			args = append(args, "--fail-fast-on", checker, "-o", t.TempDir())
			var code int
			var stdout string
			withMoreTime(t, first, func(limit string) bool {
				code, stdout, _ = typed(t, append(args, "--time-limit", limit)...)
				return code != child.Unknown
			})
			require.Equal(t, child.Invalid, code, stdout)
			h, _, err := history.ReadDir(filepath.Dir(lastLine(stdout)))
			require.NoError(t, err)
			run := reports.Run{History: h}
			require.Equal(t, checker == "linear", run.Summarize().Conditions.FailedFast)
		})
	}
}
