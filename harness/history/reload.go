package history

import (
	"errors"
	"fmt"
	"time"
)

// FReload is a note of the Observer: what the event's node loaded when it was restarted, a [Reload].
const FReload = "reload"

// Reload has two views of the same files: the one that sunder read just before a process started, and the one that the
// process then logged.
type Reload struct {
	// Read is when the files were read.
	Read   time.Duration `json:"read_ns"`
	Stored LogState      `json:"stored"` // the state in the files
	Loaded LogState      `json:"loaded"` // the state that the process logged
}

// LogState is a node's term, and the end of its log.
type LogState struct {
	Term uint64 `json:"term"` // the node's term
	// LastIndex and LastTerm name the entry that was written last. A snapshot may stand for it in a loaded log.
	LastIndex uint64 `json:"last_index"`
	LastTerm  uint64 `json:"last_term"`
	// Snapshot is the index up to which the node has a snapshot in place of entries. Only a loaded state has it.
	Snapshot uint64 `json:"snapshot,omitempty"`
}

func (r *noteReader) reload(i int, rec *record, node string) error {
	l, err := Strictly[Reload](r.h.valueOf(rec).Text(), "read_ns", "stored", "loaded")
	if err == nil && (l.Read < 0 || l.Read > rec.at) {
		err = errors.New("its reading is not before its event")
	}
	if err != nil {
		return fmt.Errorf("the reload of %s: %w", quote(node), err)
	}
	r.Reloads = append(r.Reloads, Observed[Reload]{i, rec.at, node, l})
	return nil
}
