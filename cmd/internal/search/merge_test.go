package search

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/memory"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/harness/history"
)

// An overlappingSystem adds one try of an overlap to the history of each run.
type overlappingSystem struct{ record.System }

func (s overlappingSystem) Run(ctx context.Context, dir string, args []string) (child.Ended, error) {
	const try = `{"at":1,"process":-3,"kind":"note","f":"phase","value":"load"}
{"at":1,"process":-1,"kind":"invoke","f":"freeze","value":{"id":0,"takes":{"frozen":["n1"]},` +
		`"fault":{"family":"freeze","deeds":[{"deed":"freeze","nodes":["n1"],` +
		`"with":{"during":"compact","then":["crash"]}}]}}}
{"at":1,"process":-1,"kind":"info","f":"freeze","value":{"id":0,"nothing":true}}
{"at":1,"process":-1,"kind":"invoke","f":"heal","value":{"id":0}}
{"at":1,"process":-1,"kind":"ok","f":"heal","value":{"id":0}}
`
	end, err := s.System.Run(ctx, dir, args)
	return end, errors.Join(err, s.Append(filepath.Join(dir, history.File), []byte(try)))
}

func TestShardsAddTheirTriesToTheMemory(t *testing.T) {
	path := filepath.Join(t.TempDir(), "memory")
	require.NoError(t, os.Mkdir(path, 0o755))
	sys := &recordtest.System{}
	open := func(readOnly bool) *memory.Memory {
		return memory.Open(t.Context(), sys, path, memory.Options{Limit: 100 << 20, ReadOnly: readOnly})
	}
	tries := func(l *ledger.Ledger) int { return l.Inside["compact"][""]["crash"] }

	for night := 1; night <= 2; night++ {
		var dirs []string
		for shard := 1; shard <= 2; shard++ {
			s := scripted(t.TempDir(), repeat("valid", shard)...)
			s.System = overlappingSystem{s.System}
			s.Shard = shard
			s.Shards = 2
			m := open(true)
			s.Nights.Memory = m
			s.Earlier = m.Ledger(s.Target)
			finish(t, s)
			m.Close()
			dirs = append(dirs, s.Out)
		}

		for range 2 { // the merge is retried
			out := t.TempDir()
			parts, err := record.LoadParts(t.Context(), sys, dirs)
			require.NoError(t, err)
			m := open(false)
			_, err = Merge(t.Context(), sys, record.Nights{Memory: m}, out, parts, nil)
			require.NoError(t, err)

			merged, err := ledger.Read(out)
			require.NoError(t, err)
			require.Equal(t, 3*night, tries(merged))
			require.Equal(t, 3*night, tries(m.Ledger("raft")))
			m.Close()
			dirs = []string{out}
		}
	}
}
