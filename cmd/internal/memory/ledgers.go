package memory

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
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
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		m.warn("the search does not know what earlier nights have tried: %v", err)
	}
	return l
}

// storeLedger merges the ledger of a search into that of its target.
func (m *Memory) storeLedger(dir string) error {
	own, err := ledger.Read(dir)
	if err != nil {
		return nil //nolint:nilerr // a suite has none, and a search reports a damaged one
	}
	l := m.Ledger(own.Target)
	if err := errors.Join(l.Merge(own), os.MkdirAll(filepath.Join(m.path, ledgersDir), 0o755)); err != nil {
		return err
	}
	return m.sys.Replace(m.ledgerPath(own.Target), l.Encode)
}
