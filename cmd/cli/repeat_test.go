package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
)

// uncheckedCAS is the reproducer of a planted bug that shows at once. Its time limit is for tries that must be clean.
const uncheckedCAS = `
finding: linear/lost-update
seed: 3
flags: {bug: cas-unchecked, nodes: 1, keys: 1, clients: 2, rate: 400, min-rate: 1, time-limit: 1s}
rate: {hits: 5, tries: 5}
`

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
		{"finding: log/panic\nflags: {program: /bin/true}", "--bisect --allow program=/bin/true", "--bisect needs a server that comes from the checkout"},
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

func TestAServerIsRecognizedUnderAnyName(t *testing.T) {
	a := app{Catalogue: Default()}
	tester := reproducer.Tester{Identify: a.identifyServer}
	on := func(flags reproducer.Flags) reproducer.Reproducer { return reproducer.Reproducer{}.With(flags) }
	release := on(reproducer.Flags{"target": "etcd@" + a.Targets["etcd"].Version})

	require.True(t, tester.HasServerOf(t.Context(), on(reproducer.Flags{"target": "etcd"}), release, true))
	require.False(t, tester.HasServerOf(t.Context(), on(reproducer.Flags{"target": "etcd@v3.5.35"}), release, true))

	// A fix may replace a program in place, so only its content counts.
	self, err := os.Executable()
	require.NoError(t, err)
	program := on(reproducer.Flags{"target": "etcd", "program": self})
	require.False(t, tester.HasServerOf(t.Context(), program, program, true))
	program.Rate.Server, _ = a.identifyServer(t.Context(), program.Settings().Args())
	require.True(t, tester.HasServerOf(t.Context(), program, program, true))
	require.False(t, tester.HasServerOf(t.Context(), release, program, true))

	// A target file can start code that sunder does not see, so the user's word decides.
	path, _ := markingTarget(t)
	file := on(reproducer.Flags{"target": path})
	file.Rate.Server, _ = a.identifyServer(t.Context(), file.Settings().Args())
	require.True(t, tester.HasServerOf(t.Context(), file, file, false))
	require.False(t, tester.HasServerOf(t.Context(), file, file, true))
	require.NoError(t, os.WriteFile(path, append(storedBytes(t, path), "# fixed"...), 0o644))
	require.False(t, tester.HasServerOf(t.Context(), file, file, false))
}
