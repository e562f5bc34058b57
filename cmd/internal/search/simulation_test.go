package search

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/reports"
)

// This file tests suites, searches and merges as sunder tests others: it fails their writes, damages their files,
// retries them, and compares what they report with what their runs have recorded.

var (
	simSeeds = flag.Uint64("sim.seeds", 60, "number of seeds of TestSimulation")
	simFirst = flag.Uint64("sim.first", 1, "its first seed")
)

type faultKind string

const (
	kill      faultKind = "kill"      // no write succeeds any more, and no result is displayed
	interrupt faultKind = "interrupt" // the context ends
	fullDisk  faultKind = "full disk" // only removals succeed from then on
	ioError   faultKind = "I/O error" // one write fails
)

var faultKinds = []faultKind{kill, interrupt, fullDisk, ioError}

// A fault hits a command at one of its writes, counting from 1. The zero value never does.
type fault struct {
	kind  faultKind
	write int
}

// A simulation is one suite or search, with all its shards, retries and merges.
type simulation struct {
	*testing.T
	rand   *rand.Rand
	root   string
	kind   record.Kind
	shards int
	base   bool
	// jobs is that of a search. With several, the simulation needs a synctest bubble.
	jobs int
	// next chooses the runs of the server under test.
	next func() recordtest.Run

	// owed has, by directory, the signatures and exits that its runs have recorded and its result must show.
	owed map[string][]string
	// violated says that some run had a violation, and troubled that anything else may rightly prevent a pass.
	violated, troubled bool
	// damaged says that a file was truncated, so an error may stand for a violation.
	damaged bool
	// runs counts the histories.
	runs, merges int
}

const (
	lastWords = "fatal: last words"
	inBase    = "log/base"
)

func newSimulation(t *testing.T, seed uint64, kind record.Kind) *simulation {
	return &simulation{T: t, rand: rand.New(rand.NewPCG(seed, 0)), root: t.TempDir(), kind: kind, owed: map[string][]string{}}
}

func (s *simulation) randomRun() (run recordtest.Run) {
	switch s.rand.IntN(24) {
	case 0, 1:
		run.Signatures = []string{fmt.Sprint("log/", s.rand.IntN(3))}
	case 2:
		run.Signatures = []string{inBase}
	case 3:
		run.Reason = checking.NodeExited
	case 4:
		run.Reason = checking.TestedTooLittle
	case 5:
		run.CannotStart = true
	}
	run.Dies = s.rand.IntN(24) == 0
	s.troubled = s.troubled || run.Reason != "" || run.CannotStart || run.Dies
	return run
}

// command is a suite, a search or a merge.
type command func(ctx context.Context, sys record.System, show func(record.Result)) error

// execute runs a command in a directory under a fault, and checks what it leaves. It returns the result that the
// command displayed, if any, and whether the fault hit it.
func (s *simulation) execute(dir string, f fault, c command) (shown *reports.Suite, hit bool) {
	s.Logf("in %s: %v", filepath.Base(dir), f)
	ctx, cancel := context.WithCancel(s.Context())
	defer cancel()
	writes := 0
	sys := &recordtest.System{Recorded: func(run recordtest.Run) { s.recorded(dir, run) }}
	sys.Next = func(args []string) recordtest.Run {
		if slices.Contains(args, "--pin=base") {
			return recordtest.Run{Signatures: []string{inBase}}
		}
		return s.next()
	}
	sys.BeforeWrite = func(grows bool) error {
		writes++
		hit = hit || writes == f.write
		switch {
		case !hit:
		case f.kind == interrupt:
			cancel()
		case f.kind == kill:
			return errors.New("killed")
		case f.kind == fullDisk && grows:
			return syscall.ENOSPC
		case f.kind == ioError && writes == f.write:
			return syscall.EIO
		}
		return nil
	}

	err := c(ctx, sys, func(r record.Result) {
		if !hit || f.kind != kill {
			shown = &r.Suite
		}
	})
	failedWrite := hit && (f.kind == fullDisk || f.kind == ioError)
	s.troubled = s.troubled || failedWrite
	if !s.damaged {
		require.NoError(s, err)
	}
	if shown != nil {
		s.checkResult(dir, *shown)
		s.checkOutputs(dir, *shown, !failedWrite)
	}
	if len(s.owed[dir]) > 0 {
		s.requireNothingGreen(dir)
	}
	return shown, hit
}

func (s *simulation) recorded(dir string, run recordtest.Run) {
	s.Logf("    recorded %+v", run)
	s.runs++
	s.requireNothingGreen(dir) // this run has not ended
	for _, signature := range run.Signatures {
		s.violated = true
		if signature != inBase || !s.base {
			s.owed[dir] = append(s.owed[dir], signature)
		}
	}
	if run.Reason == checking.NodeExited {
		s.owed[dir] = append(s.owed[dir], lastWords)
	}
}

func (s *simulation) checkResult(dir string, result reports.Suite) {
	text := fmt.Sprintf("%+v", result.Outcomes)
	if !s.violated {
		require.Zero(s, result.Count(reports.Failed), "a false alarm: %s", text)
	}
	for _, owed := range s.owed[dir] {
		require.NotEqual(s, reports.Passed, result.Worst(), "%s was lost", owed)
		switch {
		case s.damaged:
		case owed == lastWords:
			require.Contains(s, fmt.Sprint(text, result.Warnings), owed)
		case s.kind == record.Search:
			require.True(s, slices.ContainsFunc(result.Outcomes, func(o reports.Outcome) bool {
				return o.Status == reports.Failed && slices.Contains(strings.Fields(o.Signatures), owed)
			}), "%s was lost: %s", owed, text)
		default:
			require.Equal(s, reports.Failed, result.Worst(), "%s was lost: %s", owed, text)
		}
	}
}

// greenMarks has, for each output, the text that it has exactly if it shows a pass.
var greenMarks = map[string]string{
	reports.JUnitFile: `failures="0" errors="0"`, reports.SummaryFile: "## ✅",
	reports.IndexFile: `<header class="valid"`, record.SearchPageFile: `<header class="valid"`,
}

func (s *simulation) requireNothingGreen(dir string) {
	for name, mark := range greenMarks {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		require.False(s, strings.Contains(string(text), mark), "%s is green", name) //nolint:testifylint // it would print the page
	}
	if stored, err := reports.ReadSuite(dir); err == nil {
		require.NotEqual(s, reports.Passed, stored.Worst())
	}
}

// checkOutputs requires that the outputs agree with a result. Unless all is set, they may be missing.
func (s *simulation) checkOutputs(dir string, result reports.Suite, all bool) {
	passed, failed, total := result.Count(reports.Passed), result.Count(reports.Failed), len(result.Outcomes)
	unknown, broken := result.Count(reports.Unknown), result.Count(reports.Broken)
	counts := map[string][]string{
		reports.JUnitFile:   {fmt.Sprintf(`tests="%d" failures="%d" errors="%d"`, total, failed, total-failed-passed)},
		reports.SummaryFile: {fmt.Sprintf("%d passed, %d failed, %d unknown, %d errors", passed, failed, unknown, broken)},
		reports.IndexFile: {
			fmt.Sprintf("✓ %d passed<", passed), fmt.Sprintf("✗ %d failed<", failed), fmt.Sprintf("? %d unknown<", unknown),
			fmt.Sprintf("! %d error<", broken),
		},
	}
	if strings.HasPrefix(result.Name, record.SearchPrefix) {
		counts[record.SearchPageFile] = nil
		if failed > 0 && !s.damaged {
			counts[record.SearchPageFile] = []string{fmt.Sprintf(`"verdict">%d finding`, failed)}
		}
	}

	for name, wanted := range counts {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !all {
			continue
		}
		require.NoError(s, err)
		_, body, isPage := strings.Cut(string(text), "<body>")
		if !isPage {
			body = string(text)
		}
		require.Equal(s, result.Worst() == reports.Passed, strings.Contains(body, greenMarks[name]), name)
		for _, want := range wanted {
			require.Contains(s, body[:min(len(body), 1000)], want, name)
		}
	}
	if stored, err := reports.ReadSuite(dir); all {
		require.NoError(s, err)
		require.Equal(s, result.Outcomes, stored.Outcomes)
	} else if err == nil {
		require.Equal(s, result.Worst(), stored.Worst())
	}
}

// job runs or continues a shard.
func (s *simulation) job(dir string, shard int, f fault) (shown *reports.Suite, hit bool) {
	if s.kind == record.Suite {
		return s.execute(dir, f, s.suite(dir, shard))
	}
	return s.execute(dir, f, s.search(dir, shard))
}

func (s *simulation) suite(dir string, shard int) command {
	plan := record.Plan{Kind: record.Suite, Name: "night", Started: time.Now(), Shard: shard, Shards: s.shards, Tested: tested}
	for i := range 3 {
		plan.Cases = append(plan.Cases, reports.Outcome{Name: fmt.Sprint("case ", shard, i), Expect: "valid"})
	}
	runner := record.Runner{Jobs: 1, Args: func(int) []string { return nil }, AtMost: func(int) time.Duration { return time.Hour }}
	return func(ctx context.Context, sys record.System, show func(record.Result)) error {
		d, err := record.Open(ctx, sys, dir)
		require.NoError(s, err)
		defer d.Close()
		if err := d.CheckResume(plan); err != nil {
			return err
		}
		d.Finish(ctx, runner.Run(ctx, d, plan), show)
		return nil
	}
}

func (s *simulation) search(dir string, shard int) command {
	search := scripted(dir, "", "")
	search.Shard = shard
	search.Shards = s.shards
	if s.base {
		search = withBase(search, nil)
	}
	return func(ctx context.Context, sys record.System, show func(record.Result)) error {
		search.System = sys
		if s.jobs > 1 {
			seed := s.rand.Uint64()
			takes := func(number int) time.Duration {
				return time.Duration(rand.New(rand.NewPCG(seed, uint64(number))).Int64N(int64(30 * time.Second)))
			}
			search.Jobs = s.jobs
			search.System = &pacedSystem{System: sys.(*recordtest.System), takes: takes}
			defer time.Sleep(time.Second) // searches are told apart by their starts, even one without a run
		}
		search.Show = show
		_, err := search.Run(ctx)
		return err
	}
}

// retryInPlace prepares a retry in the same directory. A search need not repeat what it has displayed, unless it is
// a shard.
func (s *simulation) retryInPlace(dir string, shown *reports.Suite) {
	if s.kind == record.Search && shown != nil && s.shards == 0 {
		s.owed[dir] = nil
	}
}

// merge merges directories into a new one, which it returns.
func (s *simulation) merge(dirs []string, f fault) (out string, shown *reports.Suite, hit bool) {
	s.merges++
	out = filepath.Join(s.root, fmt.Sprint("merged-", s.merges))
	for _, dir := range dirs {
		s.owed[out] = append(s.owed[out], s.owed[dir]...)
		s.troubled = s.troubled || !record.Exists(dir)
	}
	shown, hit = s.execute(out, f, func(ctx context.Context, sys record.System, show func(record.Result)) error {
		parts, err := record.LoadParts(ctx, sys, dirs)
		if err == nil {
			_, err = Merge(ctx, sys, record.Nights{}, out, parts, show)
		}
		return err
	})
	return out, shown, hit
}

// report does what 'sunder report' does.
func (s *simulation) report(dir string) {
	if !record.Exists(dir) {
		return
	}
	s.execute(dir, fault{}, func(ctx context.Context, sys record.System, show func(record.Result)) error {
		d, err := record.Open(ctx, sys, dir)
		require.NoError(s, err)
		defer d.Close()
		require.NoError(s, Refresh(ctx, d))
		show(d.Result())
		return nil
	})
}

// truncate shortens a file that sunder reads. It prefers the record, and the ends of lines, where a cut leaves no trace.
func (s *simulation) truncate(dir string) {
	var files []string
	require.NoError(s, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if strings.Contains(d.Name(), ".json") {
			files = append(files, path)
		}
		return err
	}))
	path := filepath.Join(dir, reports.RecordFile)
	if len(files) > 0 && s.rand.IntN(2) == 0 {
		path = files[s.rand.IntN(len(files))]
	}
	text, _ := os.ReadFile(path)
	if len(text) == 0 {
		return
	}
	size := s.rand.IntN(len(text))
	if s.rand.IntN(2) == 0 {
		size = strings.LastIndex(string(text[:size]), "\n") + 1
	}
	s.Logf("truncating %s to %d lines", path, strings.Count(string(text[:size]), "\n"))
	require.NoError(s, os.Truncate(path, int64(size)))
	s.damaged = true
}

func (s *simulation) randomFault(writes int) fault {
	return fault{append(faultKinds, kill, kill)[s.rand.IntN(len(faultKinds)+2)], 1 + s.rand.IntN(writes)}
}

// runShard runs a shard under faults and then without, and returns the directories of its attempts.
func (s *simulation) runShard(shard int, truncates bool) (dirs []string) {
	var shown *reports.Suite
	for faults := s.rand.IntN(4); faults >= 0; faults-- {
		if dirs == nil || s.shards > 0 && s.rand.IntN(2) == 0 {
			dirs = append(dirs, filepath.Join(s.root, fmt.Sprint("shard-", shard, "-", faults)))
		}
		dir := dirs[len(dirs)-1]
		s.retryInPlace(dir, shown)
		var f fault
		if faults > 0 {
			f = s.randomFault(60 * max(1, s.jobs-1))
		}
		shown, _ = s.job(dir, shard, f)
		if truncates && s.rand.IntN(2) == 0 {
			s.truncate(dir)
		}
		if s.rand.IntN(4) == 0 {
			s.report(dir)
		}
	}
	return dirs
}

func TestSimulation(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	t.Parallel()
	for seed := *simFirst; seed < *simFirst+*simSeeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			newSimulation(t, seed, []record.Kind{record.Suite, record.Search}[seed%2]).random()
		})
		if seed%2 == 0 {
			continue
		}
		t.Run(fmt.Sprint(seed, " with jobs"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSimulation(t, seed, record.Search)
				s.jobs = 2 + s.rand.IntN(3)
				s.random()
			})
		})
	}
}

// random runs and merges shards under random faults.
func (s *simulation) random() {
	s.next = s.randomRun
	s.shards = 2 * s.rand.IntN(2)
	s.base = s.kind == record.Search && s.rand.IntN(2) == 0
	truncates := s.rand.IntN(3) == 0

	var dirs []string
	for shard := min(1, s.shards); shard <= s.shards; shard++ {
		dirs = append(dirs, s.runShard(shard, truncates)...)
	}
	s.rand.Shuffle(len(dirs), func(i, j int) { dirs[i], dirs[j] = dirs[j], dirs[i] })
	out, shown, _ := s.merge(dirs, fault{})
	if !s.violated && !s.troubled && !s.damaged {
		require.Equal(s, reports.Passed, shown.Worst(), "kills and interrupts alone fail nothing: %+v", shown)
	}

	if truncates {
		s.truncate(out)
	}
	out, _, _ = s.merge([]string{out}, s.randomFault(20))
	s.report(out)
}
