package search

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/failpoint"
	"github.com/sunder-dev/sunder/harness/programs"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/index"
)

// A countingSystem gives each run these passes of the functions a to d, which are the lines of a file.
type countingSystem struct {
	record.System
	passes []uint32
}

func (s countingSystem) Run(ctx context.Context, dir string, args []string) (child.Ended, error) {
	var blocks []failpoint.Block
	for i, name := range []string{"a", "b", "c", "d"} {
		blocks = append(blocks, failpoint.Block{
			Function: "kv." + name, File: "m/kv.go", ID: "1", Line: i + 1, EndLine: i + 1, Statements: 1,
		})
	}
	text, _ := json.Marshal(failpoint.Profile{Program: "p", Table: failpoint.Table(blocks), Passes: s.passes})
	end, err := s.System.Run(ctx, dir, args)
	return end, errors.Join(err, os.WriteFile(filepath.Join(dir, failpoint.ProfileFile), text, 0o644))
}

// ofChange returns a search of two runs, with a base that lacks all four lines.
func ofChange(out, path string) Search {
	s := withBase(scripted(out, "valid", "valid"), nil)
	s.Base.Change = coverage.NewChange([]programs.ChangedFile{{Name: "m/kv.go", Path: path, After: []byte("a\nb\nc\nd\n")}})
	return s
}

func TestShardsSayWhatNoneOfThemRan(t *testing.T) {
	var dirs []string
	for shard, passes := range [][]uint32{{1, 0, 0, 0}, {2, 5, 0, 0}} {
		path := []string{"/other/kv.go", "/src/kv.go"}[shard]
		s := ofChange(t.TempDir(), path)
		s.System = countingSystem{s.System, passes}
		s.Shard = shard + 1
		s.Shards = 2
		require.Equal(t, []reports.Lines{{File: path, First: shard + 2, Last: 4}}, finish(t, s).Unexecuted)
		dirs = append(dirs, s.Out)
	}

	out := t.TempDir()
	merged := merge(t, out, dirs...)
	require.Equal(t, reports.Passed, merged.Worst())
	require.Equal(t, []string{"no run executed these changed lines of /src/kv.go: 3-4"}, merged.Warnings)
	require.Contains(t, index.Annotations(merged), "::warning file=/src/kv.go,line=3,endLine=4,")
	require.Equal(t, "mode: count\nm/kv.go:1.0,1.0 1 6\nm/kv.go:2.0,2.0 1 10\nm/kv.go:3.0,3.0 1 0\nm/kv.go:4.0,4.0 1 0\n",
		read(t, out, coverage.File))
	page := read(t, out, record.SearchPageFile)
	require.Contains(t, page, "<li>kv.c</li>")
	require.NotContains(t, page, "<li>kv.b</li>")

	require.NoError(t, os.WriteFile(filepath.Join(dirs[1], failpoint.ProfileFile), []byte("{}"), 0o644))
	require.Contains(t, merge(t, t.TempDir(), dirs...).Warnings[0], "the merged coverage lacks "+dirs[1])
}

func TestCoverageIsOfOneSearchAndTheLedgerOfAll(t *testing.T) {
	out := t.TempDir()
	for _, passes := range [][]uint32{{1, 1, 1, 1}, {1, 0, 1, 1}} {
		s := ofChange(out, "/kv.go")
		s.System = countingSystem{s.System, passes}
		require.Len(t, finish(t, s).Unexecuted, 1-int(passes[1]))
	}
	l, err := ledger.Read(out)
	require.NoError(t, err)
	require.Equal(t, map[string]uint64{"kv.a~block.1": 4, "kv.b~block.1": 2, "kv.c~block.1": 4, "kv.d~block.1": 4}, l.Blocks)

	uncounted := finish(t, ofChange(out, "/kv.go"))
	require.Equal(t, []string{"no run of this search has counted its blocks, so the changed code may not have run"}, uncounted.Warnings)
	require.NoFileExists(t, filepath.Join(out, coverage.File))

	require.NoError(t, os.WriteFile(filepath.Join(out, coverage.File), []byte("of go test"), 0o644))
	_, err = ofChange(out, "/kv.go").Run(t.Context())
	require.ErrorContains(t, err, "would replace")
	require.Equal(t, "of go test", read(t, out, coverage.File))
}
