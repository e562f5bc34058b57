package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/clitest"
	"github.com/sunder-dev/sunder/harness/history"
)

// markingTarget writes a target file whose server only creates the file mark.
func markingTarget(t *testing.T) (path, mark string) {
	t.Helper()
	mark = filepath.Join(t.TempDir(), "started")
	return writeFile(t, "theirs.yaml", fmt.Sprintf(talkative, mark)), mark
}

// runWith writes an invalid run that claims to have had some options.
func runWith(t *testing.T, options string) (dir string) {
	t.Helper()
	const description = `{"at":0,"process":-3,"kind":"note","f":"test","value":{"version":1,"target":"talkative",` +
		`"fleet":"local","workload":"register","nemesis":"none","nodes":["n1"],"checkers":["linear"],` +
		`"options":{"workload":"register","nemesis":"none","seed":"1","nodes":"1","time-limit":"1s",%s}}}` + "\n"
	return filepath.Dir(writeFile(t, history.File, fmt.Sprintf(description, options)+staleJSONL))
}

// commandsFor returns the command lines that would run a reproducer or a run with a target file.
func commandsFor(t *testing.T, target string) map[string][]string {
	t.Helper()
	file := writeFile(t, "r.yaml", fmt.Sprintf("{finding: linear/stale-read, target: %q, fleet: local, nemesis: none}", target))
	run := runWith(t, fmt.Sprintf(`"target":%q`, target))
	return map[string][]string{
		"repeat":       {"repeat", file, "--tries", "1"},
		"measure":      {"repeat", file, "--measure", "--tries", "1"},
		"repeat a run": {"repeat", run, "--tries", "1"},
		"shrink":       {"shrink", run, "--tries", "1"},
		"suite":        {"suite", writeFile(t, "s.yaml", fmt.Sprintf("runs: [{reproducer: %q, name: r}]", file))},
	}
}

func TestAFileFromElsewhereStartsNoProgram(t *testing.T) {
	clitest.Parallel(t)
	target, mark := markingTarget(t)
	for name, args := range commandsFor(t, target) {
		code, _, stderr := typed(t, append(args, "-o", t.TempDir())...)
		require.Equal(t, child.Usage, code, "%s: %s", name, stderr)
		require.Contains(t, stderr, "target="+target, name)
		require.NoFileExists(t, mark, name)
	}
}

func TestAFileStartsAProgramThatTheUserHasNamedOrRun(t *testing.T) {
	clitest.Parallel(t)
	for _, name := range []string{"repeat", "measure", "repeat a run", "shrink"} {
		target, mark := markingTarget(t)
		_, _, stderr := typed(t, append(commandsFor(t, target)[name], "--allow", "target="+target, "-o", t.TempDir())...)
		require.FileExists(t, mark, "%s: %s", name, stderr)
		requireExit(t, child.Usage, commandsFor(t, target)[name]...) // the permission does not last
	}

	target, mark := markingTarget(t)
	typed(t, "run", "--target", target, "--fleet", "local", "-o", t.TempDir())
	for name, args := range commandsFor(t, target) {
		require.NoError(t, os.Remove(mark))
		_, _, stderr := typed(t, append(args, "-o", t.TempDir())...)
		require.FileExists(t, mark, "%s: %s", name, stderr)
	}
}

func TestANamedServerGetsNoPathOfAFileFromElsewhere(t *testing.T) {
	clitest.Parallel(t)
	mine, mark := markingTarget(t)
	file := writeFile(t, "r.yaml", "{finding: linear/stale-read, target: x.yaml, flags: {target-flag: 'dir=2027'}}")
	for _, args := range [][]string{
		{"repeat", file, "--target", mine},
		{"suite", writeFile(t, "s.yaml", fmt.Sprintf("runs: [{reproducer: %q, target: %q}]", file, mine))},
		{"shrink", runWith(t, `"target":"raft","target-flag":"dir=2027"`)},
	} {
		code, _, stderr := typed(t, append(args, "-o", t.TempDir())...)
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, stderr, "target-flag=dir=2027")
		require.NoFileExists(t, mark)
	}
}

func TestShrinkReachesNoHostOfARun(t *testing.T) {
	clitest.Parallel(t)
	for options, says := range map[string]string{
		`"target":"etcd","attach":"/attach.yaml"`: "a cluster that sunder did not start",
		`"target":"etcd","hosts":"/hosts.yaml"`:   "--allow hosts=/hosts.yaml",
	} {
		code, _, stderr := typed(t, "shrink", runWith(t, options), "-o", t.TempDir())
		require.Equal(t, child.Usage, code, stderr)
		require.Contains(t, strings.Join(strings.Fields(stderr), " "), says)
	}
}

// A CI job has run nothing before, but the reproducers in its repository are as much its own as its suite is.
func TestASuiteTrustsTheReproducersOfItsRepository(t *testing.T) {
	clitest.Parallel(t)
	target, _ := markingTarget(t)
	text := fmt.Sprintf("{finding: linear/stale-read, target: %q}", target)
	file := writeFile(t, "r.yaml", text)
	suite := filepath.Join(filepath.Dir(file), "s.yaml")
	require.NoError(t, os.WriteFile(suite, fmt.Appendf(nil, "runs: [{reproducer: %q}]", file), 0o644))
	git := func(args ...string) {
		identity := []string{"-C", filepath.Dir(file), "-c", "user.name=test", "-c", "user.email=test@example.com"}
		out, err := exec.Command("git", append(identity, args...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}

	git("init")
	git("add", ".")
	requireExit(t, child.Usage, "suite", suite, "--list")
	git("commit", "-m", "add both")
	requireExit(t, child.Valid, "suite", suite, "--list")
	require.NoError(t, os.WriteFile(file, []byte(text+"\n# replaced"), 0o644))
	requireExit(t, child.Usage, "suite", suite, "--list")
}

func TestADirectoryCannotPermitItself(t *testing.T) {
	target, mark := markingTarget(t)
	commands := commandsFor(t, target)
	t.Chdir(filepath.Dir(writeFile(t, "sunder.yaml", fmt.Sprintf("repeat: {target: %[1]q}\nshrink: {allow: target=%[1]s}", target))))
	for _, name := range []string{"repeat", "shrink"} {
		requireExit(t, child.Usage, commands[name]...)
		require.NoFileExists(t, mark)
	}
}
