package upstreambugs

import (
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"
	"github.com/hashicorp/raft-wal/types"
)

// A log must accept entries after a crash, even if that came between filling a segment and beginning the next one.
func TestSealedSegment(t *testing.T) {
	const segmentSize = 4096
	dir, afterCrash := t.TempDir(), t.TempDir()
	meta := &observedMetaStore{}
	log, err := wal.Open(dir, wal.WithSegmentSize(segmentSize), wal.WithMetaStore(meta))
	must(t, err)
	defer log.Close()

	// 1. An entry fills the segment, which seals it. A background goroutine is then about to record the next segment.
	// 2. The process is killed at that moment. A copy of the directory has the files that it would leave.
	copied := make(chan error, 1)
	meta.beforeCommit = func() { copied <- os.CopyFS(afterCrash, os.DirFS(dir)) }
	must(t, log.StoreLog(&raft.Log{Index: 1, Term: 1, Data: make([]byte, segmentSize)}))
	must(t, <-copied)

	// 3. The log opens without an error, and has the entry.
	restarted, err := wal.Open(afterCrash, wal.WithSegmentSize(segmentSize))
	must(t, err)
	defer restarted.Close()
	must(t, restarted.GetLog(1, &raft.Log{}))

	// 4. It refuses the next one.
	var violation error
	if err := restarted.StoreLog(&raft.Log{Index: 2, Term: 1}); errors.Is(err, types.ErrSealed) {
		violation = fmt.Errorf("the log cannot append after a restart: %w", err)
	} else {
		must(t, err)
	}
	conclude(t, violation)
}

// An observedMetaStore is the library's default store, but calls a function before it records the list of segments.
type observedMetaStore struct {
	metadb.BoltMetaDB
	beforeCommit func() // may be nil
}

func (s *observedMetaStore) CommitState(state types.PersistentState) error {
	if s.beforeCommit != nil {
		s.beforeCommit()
	}
	return s.BoltMetaDB.CommitState(state)
}
