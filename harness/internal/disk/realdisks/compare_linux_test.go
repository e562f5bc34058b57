//go:build integration

// Package realdisks compares the power failures of the simulated disk with those of ext4, XFS and btrfs. A copy of a
// loop device's image stands for a real power failure: it has what the file system had sent to the disk.
package realdisks

import (
	"bufio"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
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
	"golang.org/x/sys/unix"

	"github.com/sunder-dev/sunder/harness/internal/disk"
)

var (
	seed     = flag.Uint64("disks.seed", 1, "the seed of the random programs")
	programs = flag.Int("disks.programs", 40, "the number of random programs")
)

// roleEnv says what a child process of the test binary is for.
const roleEnv = "SUNDER_TEST_ROLE"

// noNamespace is the reason why this process has no mount namespace of its own, or nil.
var noNamespace error

// The tests run in a mount namespace, so that the kernel removes their mounts and loop devices even after a kill. A
// user namespace would not do, because it cannot mount these file systems.
func TestMain(m *testing.M) {
	switch os.Getenv(roleEnv) {
	case "programs":
		unix.Umask(0)
		serve(os.Stdin, os.Stdout)
		return
	case "tests":
		unix.Umask(0)
		os.Exit(m.Run())
	}
	runtime.LockOSThread() // the child's signal comes when this thread ends
	tests := exec.Command(os.Args[0], os.Args[1:]...)
	tests.Env = append(os.Environ(), roleEnv+"=tests")
	tests.Stdout, tests.Stderr = os.Stdout, os.Stderr
	tests.SysProcAttr = &syscall.SysProcAttr{Unshareflags: unix.CLONE_NEWNS, Pdeathsig: unix.SIGKILL}
	if noNamespace = tests.Start(); noNamespace != nil {
		os.Exit(m.Run())
	}
	if tests.Wait() != nil {
		os.Exit(1)
	}
}

// A bench runs programs on the real file systems and on the simulated disk.
type bench struct {
	*testing.T
	dir  string
	real []fileSystem
	// These lead to the process that runs programs on the simulated disk, which never loses its own process's names.
	requests io.Writer
	answers  *bufio.Reader
}

func newBench(t *testing.T) *bench {
	need := func(what string, err error) {
		if err != nil && os.Getenv("CI") != "true" {
			t.Skipf("the comparison needs %s: %v", what, err)
		}
		require.NoError(t, err, "the comparison needs %s", what)
	}
	need("root, for a mount namespace", noNamespace)
	need("FUSE", disk.Try())
	b := &bench{T: t, dir: t.TempDir()}
	require.NoError(t, unix.Mount("images", b.dir, "tmpfs", 0, "mode=0700"))
	t.Cleanup(func() { require.NoError(t, unix.Unmount(b.dir, unix.MNT_DETACH)) })

	probe := filepath.Join(b.dir, "probe")
	require.NoError(t, os.WriteFile(probe, make([]byte, pageSize), 0o600))
	device, err := attach(probe)
	need("loop devices", err)
	require.NoError(t, device.Close())
	for _, f := range fileSystems {
		err := f.available()
		if f.name == "ext4" {
			need("ext4", err)
		}
		if err != nil {
			t.Logf("%s is left out: %v", f.name, err)
			continue
		}
		f.format(t, b.dir)
		b.real = append(b.real, f)
	}

	server := exec.CommandContext(t.Context(), os.Args[0])
	server.Env = append(os.Environ(), roleEnv+"=programs")
	b.requests, err = server.StdinPipe()
	require.NoError(t, err)
	answers, err := server.StdoutPipe()
	require.NoError(t, err)
	b.answers = bufio.NewReader(answers)
	require.NoError(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the end of the test kills it
	return b
}

// simulate runs a program on a new simulated disk, and returns the state after a power failure. The first choices of
// the disk are given, and it loses the rest. asked is the number of its choices.
func (b *bench) simulate(p program, choices []bool) (after state, asked int) {
	dir, err := os.MkdirTemp(b.dir, simulated)
	require.NoError(b, err)
	defer os.RemoveAll(dir)
	require.NoError(b, initial.run(dir, 1))
	d, err := disk.Mount(dir)
	require.NoError(b, err)
	defer func() { require.NoError(b, d.Close()) }()
	require.NoError(b, d.KeepNames(time.Time{}))

	began := time.Now()
	fmt.Fprintf(b.requests, "%s\t%s\n", dir, p)
	answer, err := b.answers.ReadString('\n')
	require.NoError(b, err)
	require.Equal(b, "<nil>\n", answer, p)
	_, err = readState(dir) // fills the kernel's caches, which must not hide a loss
	require.NoError(b, err)
	_, err = d.LoseMetadata(func() bool {
		asked++
		return asked <= len(choices) && choices[asked-1]
	})
	require.NoError(b, err, p)
	_, err = d.LoseUnsynced(nil)
	require.NoError(b, err, p)
	if time.Since(began) > 4*time.Second { // changes may have become durable by their age
		return b.simulate(p, choices)
	}
	after, err = readState(dir)
	require.NoError(b, err, p)
	return after, asked
}

// unreachable tries all choices of the simulated disk, and returns the states that none of them leaves.
func (b *bench) unreachable(p program, states []string) []string {
	for queue := [][]bool{nil}; len(queue) > 0 && len(states) > 0; queue = queue[1:] {
		choices := queue[0]
		after, asked := b.simulate(p, choices)
		states = slices.DeleteFunc(states, func(s string) bool { return s == after.String() })
		for lost := range asked - len(choices) {
			queue = append(queue, slices.Concat(choices, make([]bool, lost), []bool{true}))
		}
	}
	return states
}

// An outcome says what a power failure after a program has lost, by file system.
type outcome struct {
	names map[string][]string
	data  map[string]bool
	// excess has the names that only the simulated disk can lose.
	excess []string
}

const simulated = "simulated"

// knownDifferences match the programs after which a file system may leave a state that the simulated disk cannot.
var knownDifferences = map[string]func(program) bool{"btrfs": program.movesOn, "ext4": program.takesBack}

// compare checks that the simulated disk can leave each state that a real file system has left.
func (b *bench) compare(p program) outcome {
	o := outcome{names: map[string][]string{}, data: map[string]bool{}}
	var before, after state
	var states, lost []string
	for _, f := range b.real {
		before, after = f.crash(b.T, p)
		o.names[f.name] = after.lostNames(before)
		o.data[f.name] = after.lostData(before)
		states = append(states, after.String())
		lost = append(lost, o.names[f.name]...)
	}
	for _, s := range b.unreachable(p, slices.Clone(states)) {
		f := b.real[slices.Index(states, s)]
		if known := knownDifferences[f.name]; known != nil && known(p) {
			b.Logf("%s\nknown difference: %s left %s", p, f.name, s)
			continue
		}
		// A commit by a timer or by another process can come between two calls, but hardly twice between the same.
		if _, again := f.crash(b.T, p); again.String() != s {
			b.Logf("%s\n%s left %s only once, which the simulated disk cannot", p, f.name, s)
			if len(b.unreachable(p, []string{again.String()})) == 0 {
				continue
			}
		}
		b.Errorf("%s\n%s left %s, which the simulated disk cannot", p, f.name, s)
	}
	worst, _ := b.simulate(p, nil)
	o.names[simulated] = worst.lostNames(before)
	o.data[simulated] = worst.lostData(before)
	o.excess = slices.DeleteFunc(worst.lostNames(before), func(path string) bool { return slices.Contains(lost, path) })
	return o
}

func (b *bench) hasAll() bool { return len(b.real) == len(fileSystems) }

// replaced is how servers replace a file, up to the sync of the directory.
const replaced program = "create x; append x; fsync x; rename x a"

// The cases of the table in docs/reference/runs.md; -v prints the results. In each, the simulated disk loses a name
// only if a real file system does.
func TestKnownLosses(t *testing.T) {
	b := newBench(t)
	for _, c := range []struct {
		program    program
		losesNames bool
	}{
		{"append a; overwrite b", false},
		{"truncate a", false},
		{"append a; overwrite b; append d/c; fsync d/c", false},
		{"truncate a; append b; fsync b", false},
		{"create x", true},
		{"mkdir x", true},
		{"delete a", true},
		{"rename a x", true},
		{"rename a d/x", true},
		{"rename d x", true},
		{"create x; fsync x", false},
		{"create x; fdatasync x", false},
		{"create x; rename x y; fdatasync y", false},
		{"mkdir x; create x/y; fsync x/y", false},
		{"rename a x; fsync x", false},
		{"rename a x; append x; fdatasync x", false},
		{"rename a x; overwrite x; fdatasync x", true},
		{"rename a d/x; fsync d", true},
		{"rename a d/x; fsync .", false},
		{"create x; append b; fsync b", true},
		{"rename a x; append b; fsync b", true},
		{"delete a; append b; fsync b", true},
		{"append d/c; fsync d/c; delete d/c; create x; fsync .", true},
		{"create d/x; create e/y; fsync e", true},
		{"create x; append x; rename x a; fsync .", false},
		{"create x; append x; rename x y; fsync .", false},
		{replaced, true},
		{replaced + "; overwrite b; fdatasync b", true},
		{replaced + "; append b; fdatasync b", false},
		{"create x; append x; append b; fsync b; fsync x; rename x a; append b; fsync b", false},
		{replaced + "; fsync .", false},
		{replaced + "; fdatasync .", false},
		{"mkdir x; create x/y; append x/y; fsync x/y; fsync x; rename x z", true},
	} {
		o := b.compare(c.program)
		// A commit by a timer or by another process hides a loss. One sighting is enough, so try until a deadline.
		for began := time.Now(); b.hasAll() && len(o.excess) > 0 && time.Since(began) < patience; {
			o = b.compare(c.program)
		}
		t.Logf("%s\n\tnames %v\n\tdata %v", c.program, o.names, o.data)
		assert.Equal(t, c.losesNames, len(o.names[simulated]) > 0, c.program)
		if b.hasAll() {
			assert.Empty(t, o.excess, "only the simulated disk loses these names: %s", c.program)
		}
	}
}

// ext4 leaves this state only if it commits its journal before the writeback that the rename has begun is complete.
// That needs a busy machine, so the test does not wait for it.
func TestAReplacementCanEndInZeros(t *testing.T) {
	const seen = "map[a:{10 [0]} b:{6 [7]} d:{1 []} d/c:{8 [9]} e:{2 []}]"
	require.Empty(t, newBench(t).unreachable("create x; append x; rename x a; fsync .", []string{seen}))
}

// patience is how long a case looks for a loss that it expects.
const patience = 20 * time.Second

func TestRandomPrograms(t *testing.T) {
	b := newBench(t)
	r := rand.New(rand.NewPCG(*seed, 0))
	lostNames, lostData := map[string]int{}, map[string]int{}
	var excess []string
	for range *programs {
		p := randomProgram(r)
		o := b.compare(p)
		for name, paths := range o.names {
			if len(paths) > 0 {
				lostNames[name]++
			}
			if o.data[name] {
				lostData[name]++
			}
		}
		if b.hasAll() && len(o.excess) > 0 {
			excess = append(excess, fmt.Sprint(p, ": ", o.excess))
		}
	}
	t.Logf("seed %d, %d programs; lost names: %v; lost data: %v", *seed, *programs, lostNames, lostData)
	t.Logf("in %d, only the simulated disk lost some name:\n%s", len(excess), strings.Join(excess, "\n"))
}
