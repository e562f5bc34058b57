package checkbench

import (
	"bytes"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
)

var (
	calls    = flag.Int("check.calls", 1_000_000, "calls in the larger histories")
	rounds   = flag.Int("check.rounds", 3, "runs of each command, of which the cheapest counts")
	program  = flag.String("check.program", "", "sunder to measure (default: built from the working tree)")
	baseline = flag.String("check.baseline", "", "sunder to compare with (default: built from commit "+baselineCommit+")")
	release  = flag.String("check.release", "", "released sunder (default: built from commit "+releaseCommit+")")
	recorded = flag.String("check.recorded", "", "histories of valid runs of that release to compare on too, with commas")
	keep     = flag.String("check.keep", "", "directory in which to keep the histories, for profiling")
)

const (
	baselineCommit = "8b19a79"
	releaseCommit  = "28faadf8"
	root           = "../../.."
)

// input is a kind of history, and the checkers that are measured on it.
type input struct {
	name     string
	workload workload
	checkers []string
}

var (
	oneKey     = input{"one-key", registers(1, 0, false), []string{"linear"}}
	manyKeys   = input{"many-keys", registers(10, 2000, false), []string{"linear"}}
	shortLines = input{"short-lines", terse, []string{"linear"}}
	listAppend = input{"list-append", transactions("append", false), []string{"cycles"}}
	manyBanks  = input{"banks", banks, []string{"bank"}}
	etcdCalls  = input{"revisions", revisions, []string{"kv", "watch"}}
	treeKeys   = input{"trees", trees, []string{"tree"}}

	inputs = []input{
		oneKey, manyKeys, shortLines, listAppend, manyBanks, etcdCalls, treeKeys,
		{"50-clients", fewValues, []string{"linear"}},
		{"20-writers", crowdedTrees, []string{"tree"}},
		{"revisions-many-keys", wideStore, []string{"kv"}},
		{"versioned", registers(10, 2000, true), []string{"sequential"}},
		{"rw-register", transactions("w", true), []string{"cycles"}},
		{"blind-writes", transactions("w", false), []string{"cycles"}},
		{"restored", run(restored), []string{"restore", "eventual"}},
		{"sets", sets, []string{"set"}},
		{"counters", counters, []string{"counter"}},
		{"waits", run(waits), []string{"wakeup"}},
		{"locks", locks, []string{"mutex", "fencing"}},
		{"leases", leases, []string{"lease"}},
		{"run", run(registers(10, 2000, true)), []string{
			"session", "leader", "leader:single", "state", "monotonic", "stored", "wire", "log", "recovery", "progress", "stats",
			"upgrade",
		}},
	}
)

// file generates a history of n calls.
func (in input) file(t testing.TB, n int) string {
	dir := *keep
	if dir == "" {
		dir = t.TempDir()
	}
	path := filepath.Join(dir, fmt.Sprintf("%s-%d.jsonl", in.name, n))
	generate(t, path, in.workload, n)
	return path
}

// A checker that finds a violation, or nothing to check, stops early and would seem fast.
func TestEveryCheckerHasAValidInput(t *testing.T) {
	var measured []string
	for _, in := range inputs {
		h, _, err := history.ReadFile(in.file(t, 3000))
		require.NoError(t, err, in.name)
		results, err := checkers.Default().Run(t.Context(), h, in.checkers, checking.Options{})
		require.NoError(t, err)
		for _, r := range results {
			assert.Equal(t, checking.Valid, r.Verdict, "%s of %s: %s", r.Checker, in.name, r.Why)
		}
		measured = slices.Concat(measured, in.checkers)
	}
	require.Subset(t, measured, checkers.Default().Names())
}

// cost is what a process used.
type cost struct {
	cpu  time.Duration // user and system
	peak int64         // resident bytes
}

// execute runs a command, which must succeed: for sunder, the verdict must be valid.
func execute(b *testing.B, command ...string) cost {
	var out bytes.Buffer
	cmd := exec.CommandContext(b.Context(), command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = &out, &out
	require.NoError(b, cmd.Run(), "%s: %s", strings.Join(command, " "), &out)
	peak := cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss
	if runtime.GOOS != "darwin" {
		peak <<= 10
	}
	return cost{cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), peak}
}

// compare alternates two commands, so that both see the same load, and reports the minimum cost of each.
func compare(b *testing.B, subject, reference []string) {
	var least [2]cost
	for round := range *rounds {
		for i, command := range [][]string{subject, reference} {
			c := execute(b, command...)
			if round > 0 {
				c = cost{min(c.cpu, least[i].cpu), min(c.peak, least[i].peak)}
			}
			least[i] = c
		}
	}
	b.ReportMetric(0, "ns/op") // omits it
	b.ReportMetric(least[0].cpu.Seconds(), "cpu-s")
	b.ReportMetric(least[1].cpu.Seconds(), "ref-cpu-s")
	b.ReportMetric(least[0].cpu.Seconds()/least[1].cpu.Seconds(), "x-cpu")
	b.ReportMetric(float64(least[0].peak)/1e6, "MB")
	if reference[1] == "check" { // a process as small as sha256sum reports its parent's peak
		b.ReportMetric(float64(least[1].peak)/1e6, "ref-MB")
		b.ReportMetric(float64(least[0].peak)/float64(least[1].peak), "x-memory")
	}
}

// build returns the given program, or else builds the sunder of a source tree.
func build(b *testing.B, given string, tree func() string) string {
	if given != "" {
		return given
	}
	path := filepath.Join(b.TempDir(), "sunder")
	execute(b, "go", "build", "-C", tree(), "-o", path, "./cmd/sunder")
	return path
}

func checkout(b *testing.B, commit string) string {
	dir := b.TempDir()
	archive := filepath.Join(dir, "source.tar")
	execute(b, "git", "-C", root, "archive", "-o", archive, commit)
	execute(b, "tar", "-C", dir, "-xf", archive)
	return dir
}

// BenchmarkCheck runs each command -check.rounds times, whatever b.N is: use -benchtime 1x.
func BenchmarkCheck(b *testing.B) {
	sunder := build(b, *program, func() string { return root })
	for _, in := range []input{oneKey, manyKeys, shortLines} {
		b.Run("sha256sum/"+in.name, func(b *testing.B) {
			file := in.file(b, *calls)
			compare(b, []string{sunder, "check", file}, []string{"sha256sum", file})
		})
	}
	b.Run("baseline/"+listAppend.name, func(b *testing.B) {
		old := build(b, *baseline, func() string { return checkout(b, baselineCommit) })
		file := listAppend.file(b, *calls)
		compare(b, []string{sunder, "check", file}, []string{old, "check", file})
	})
	b.Run("release", benchmarkRelease(sunder))
	b.Run("registers/"+manyBanks.name, func(b *testing.B) {
		compare(b, []string{sunder, "check", manyBanks.file(b, *calls)}, []string{sunder, "check", manyKeys.file(b, *calls)})
	})
	for _, in := range inputs {
		b.Run("tenth/"+in.name, func(b *testing.B) {
			whole, tenth := in.file(b, *calls), in.file(b, *calls/10)
			for _, checker := range in.checkers {
				b.Run(checker, func(b *testing.B) {
					compare(b,
						[]string{sunder, "check", "--checker", checker, whole},
						[]string{sunder, "check", "--checker", checker, tenth})
				})
			}
		})
	}
}

// benchmarkRelease compares a sunder with the last release, on the key-value APIs and on recorded runs. Both must find
// each history valid.
func benchmarkRelease(sunder string) func(*testing.B) {
	return func(b *testing.B) {
		old := build(b, *release, func() string { return checkout(b, releaseCommit) })
		both := func(b *testing.B, args ...string) {
			compare(b, append([]string{sunder, "check"}, args...), append([]string{old, "check"}, args...))
		}
		for _, in := range []input{etcdCalls, treeKeys} {
			b.Run(in.name, func(b *testing.B) { both(b, "--checker", strings.Join(in.checkers, ","), in.file(b, *calls)) })
		}
		for file := range strings.FieldsFuncSeq(*recorded, func(r rune) bool { return r == ',' }) {
			b.Run(filepath.Base(file), func(b *testing.B) { both(b, file) })
		}
	}
}
