package search

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
)

// MergeLedgers merges the ledgers of those directories that have one. It returns nil if none has.
func MergeLedgers(dirs []string) (merged *ledger.Ledger, err error) {
	for _, dir := range dirs {
		switch l, err := ledger.Read(dir); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return nil, err
		case merged == nil:
			merged = l
		default:
			if err := merged.Merge(l); err != nil {
				return nil, fmt.Errorf("%s: %w; merge the searches of each target apart", dir, err)
			}
		}
	}
	return merged, nil
}
