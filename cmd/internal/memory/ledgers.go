package memory

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/harness/history"
)

func (m *Memory) ledgerPath(target string) string {
	return filepath.Join(m.path, ledgersDir, unsafe.ReplaceAllString(target, "-")+".json")
}

// Ledger returns the ledger of a target's searches, which is empty if there is none.
func (m *Memory) Ledger(target string) *ledger.Ledger {
	l := ledger.New(target)
	stored, err := ledger.Read(m.ledgerPath(target))
	if err == nil {
		err = l.Merge(stored)
	}
	if errors.Is(err, history.ErrNewer) {
		m.unusable = err
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.warn("the search does not know what earlier nights have tried: %v", err)
	}
	return l
}

// mergedLedger returns the ledger of the search in dir, merged with that of its target. It is nil if dir has none.
func (m *Memory) mergedLedger(dir string) *ledger.Ledger {
	own, err := ledger.Read(dir)
	if err != nil {
		return nil // a suite has none, and a search reports a damaged one
	}
	l := m.Ledger(own.Target)
	_ = l.Merge(own) // they have one target
	return l
}

// storeLedger replaces the ledger of a target, unless l is nil.
func (m *Memory) storeLedger(l *ledger.Ledger) error {
	if l == nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Join(m.path, ledgersDir), 0o755); err != nil {
		return err
	}
	return m.sys.Replace(m.ledgerPath(l.Target), l.Encode)
}
