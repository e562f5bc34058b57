package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// uncheckedCAS is the reproducer of a planted bug that shows at once.
const uncheckedCAS = `
finding: linear/lost-update
seed: 3
flags: {bug: cas-unchecked, nodes: 1, keys: 1, clients: 2, rate: 400, min-rate: 1, time-limit: 1s}
rate: {hits: 5, tries: 5}
`

// measuredFile writes a reproducer whose rate has a checksum, so that 'sunder repeat' need not measure it first.
func measuredFile(t *testing.T, text string) string {
	t.Helper()
	path := writeFile(t, "r.yaml", text)
	r, err := reproducer.Read(path)
	require.NoError(t, err)
	r.Rate.Fleet = "local"
	require.NoError(t, r.WithRate(r.Rate).Write(path))
	return path
}

func TestRepeat(t *testing.T) {
	t.Parallel()
	unmeasured := writeFile(t, "r.yaml", uncheckedCAS+"nemesis: none")
	measured := measuredFile(t, uncheckedCAS+"nemesis: none")
	idle := measuredFile(t, uncheckedCAS+`schedule: {faults: ["when behind:100000000 kill n1 for 100ms"]}`)
	for name, c := range map[string]struct {
		file, flags string
		code        int
		says        string
	}{
		"reproduced":     {unmeasured, "", child.Invalid, "cas-unchecked: reproduced: try 1 showed linear/"},
		"not reproduced": {unmeasured, "--target raft", child.Valid, "raft: not reproduced: 5 clean runs, against hits in 5 of 5"},
		"too few tries":  {measured, "--target raft --tries 1", child.Unknown, "cannot tell: 1 clean run, but 5 are needed"},
		"an idle step":   {idle, "--target raft --tries 1", child.Unknown, "acted in 0 of 1 round"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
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
	t.Parallel()
	out := t.TempDir()
	stdout := requireExit(t, child.Invalid, "repeat", writeFile(t, "r.yaml", uncheckedCAS+"nemesis: none"), "--measure", "-o", out)
	require.Contains(t, strings.Join(strings.Fields(stdout), " "), "in 5 of 5 tries")
	measured := string(storedBytes(t, out, "reproducer.yaml"))

	code, stdout, stderr := typed(t, "repeat", out, "--target", "raft", "--tries", "1", "-o", t.TempDir())
	require.Equal(t, child.Unknown, code)
	require.Contains(t, stdout, "5 are needed")
	require.NotContains(t, stderr, "Measuring")

	edited := writeFile(t, "r.yaml", strings.Replace(measured, "keys: 1", "keys: 1\n  mix: read=50,write=50", 1))
	code, stdout, _ = typed(t, "repeat", edited, "--target", "raft", "--tries", "1", "-o", t.TempDir())
	require.Equal(t, child.Unknown, code)
	require.Contains(t, strings.Join(strings.Fields(stdout), " "), "the reproducer does not work here")
}

func TestANamedServerStartsNoProgramOfTheReproducer(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	program, marker := filepath.Join(dir, "theirs"), filepath.Join(dir, "started")
	writeProgram(t, program, []byte("#!/bin/sh\ntouch "+marker))
	file := writeFile(t, "r.yaml", strings.Replace(uncheckedCAS, "bug: cas-unchecked", "program: "+program, 1)+"nemesis: none")

	code, _, stderr := typed(t, "repeat", file, "--target", "raft", "--tries", "1", "-o", t.TempDir())
	require.Equal(t, child.Unknown, code, stderr)
	require.Contains(t, stderr, "which you have not named")
	require.NoFileExists(t, marker)

	suite := writeFile(t, "s.yaml", fmt.Sprintf("flags: {roam: true}\nruns: [{name: r, reproducer: %q}]", file))
	_, _, stderr = typed(t, "suite", suite, "--list", "--time-limit", "500ms")
	require.Contains(t, stderr, "The reproducer starts the program "+program)
	require.Contains(t, stderr, "differs from its reproducer in --roam and --time-limit")
}

func TestRepeatKeepsTheUsersDirectory(t *testing.T) {
	t.Parallel()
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

func TestRepeatRefusesBadInput(t *testing.T) {
	for _, c := range []struct{ file, flags, says string }{
		{"runs: []", "", `unknown field "runs"`},
		{"seed: 1", "", "it names no finding"},
		{"finding: liner/stale-read", "", "liner"},
		{uncheckedCAS + "schedule: {faults: [at 1s drown for 1s]}", "", `line 6: fault 1`},
		{uncheckedCAS + "schedule: {faults: []}", "--bisect", "the schedule has no faults"},
		{uncheckedCAS + `schedule: {faults: ["at 100ms failpoint n1 for 100ms"]}`, "", "which target raft does not have"},
		{uncheckedCAS, "--fleet bogus", "bogus"},
		{uncheckedCAS, "--source .", "cannot build raft from a working tree"},
		{"finding: kv/stale-read\ntarget: etcd@v3.5.35,v3.6.16", "--source .", "the reproducer mixes versions"},
		{uncheckedCAS, "--bisect", "--bisect needs a server that comes from the checkout"},
		{"finding: log/panic\nflags: {program: /bin/true}", "--bisect", "--bisect needs a server that comes from the checkout"},
		{"finding: log/panic\nflags: {pinned-source: v1=theirs}", "", "a reproducer cannot have this among its flags"},
		{uncheckedCAS, "--bisect --target raft", "--bisect needs a server that comes from the checkout"},
		{"finding: log/panic\nflags: {client: 3}", "", "r.yaml:2:17: flags.client: sunder run has no flag --client"},
		{"finding: log/panic\nfleet: ssh\nflags: {hosts: h.yaml}", "--target raft", "name your own hosts"},
		{"finding: log/panic\ntarget: theirs.yaml", "--program mine", "could start any program"},
		{uncheckedCAS + "schedule: {faults: [{at: 1s, fault: kill}]}", "", "fault cannot be this string"},
		{uncheckedCAS, "--tries 0", "--tries must be at least 1"},
		{uncheckedCAS, "--target etcd", "the reproducer is for raft"},
		{uncheckedCAS, "--program=", "it is empty"},
		{uncheckedCAS, "--bisect --target raft --target raft", "--bisect judges one server"},
	} {
		out := filepath.Join(t.TempDir(), "out")
		args := append([]string{"repeat", writeFile(t, "r.yaml", c.file), "-o", out}, strings.Fields(c.flags)...)
		code, _, stderr := typed(t, args...)
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, strings.Join(strings.Fields(stderr), " "), c.says)
		require.NoDirExists(t, out)
	}
	requireExit(t, child.Usage, "repeat", filepath.Join(t.TempDir(), "missing.yaml"))
	requireExit(t, child.Usage, "repeat", recorded(t, "raft-valid"))
}

func TestARegressionTestMustBeAbleToShowItsFinding(t *testing.T) {
	t.Parallel()
	for finding, want := range map[string]int{"linear/lost-update": child.Valid, "lease/broken-lease": child.Unknown} {
		file := writeFile(t, "r.yaml", strings.Replace(uncheckedCAS, "linear/lost-update", finding, 1)+"nemesis: none")
		suite := writeFile(t, "s.yaml", fmt.Sprintf("runs: [{name: r, reproducer: %q, target: raft}]", file))
		code, stdout, stderr := typed(t, "suite", suite, "-o", filepath.Join(t.TempDir(), "out"))
		require.Equal(t, want, code, "%s%s", stdout, stderr)
	}
}

func TestOnlyTheNamedCheckerEndsTheLoad(t *testing.T) {
	t.Parallel()
	for checker, limit := range map[string]string{"linear": "1m", "leader": "2s"} {
		t.Run(checker, func(t *testing.T) {
			t.Parallel()
			args := strings.Fields("run --profile fixed --bug cas-unchecked --nemesis none --nodes 1 --keys 1 --rate 400")
			args = append(args, "--fail-fast-on", checker, "--time-limit", limit, "-o", t.TempDir())
			dir := filepath.Dir(lastLine(requireExit(t, child.Invalid, args...)))
			h, _, err := history.ReadDir(dir)
			require.NoError(t, err)
			run := reports.Run{History: h}
			require.Equal(t, checker == "linear", run.Summarize().Had.FailedFast)
		})
	}
}
