package search

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// Merge merges suites or searches into the directory out, and passes the result to show. Searches also get a ledger, a
// profile and a page. An error means that nothing was merged.
func Merge(
	ctx context.Context, sys record.System, nights record.Nights, out string, parts []record.Part,
	show func(record.Result),
) (reports.Suite, error) {
	l, err := mergeLedgers(parts)
	if err != nil {
		return reports.Suite{}, err
	}
	d, err := record.Open(ctx, sys, out)
	if err != nil {
		return reports.Suite{}, err
	}
	defer d.Close()
	d.Nights = nights
	if l == nil {
		return d.Merge(ctx, parts, nil, show).Suite, nil
	}

	ran := mergeCoverage(parts)
	d.SearchPage = func(w io.Writer, result record.Result) error { return writePage(w, out, l, ran, result) }
	writeLedger := func() error {
		return errors.Join(sys.Replace(filepath.Join(out, ledger.File), l.Encode), saveCoverage(sys, out, ran))
	}
	return d.Merge(ctx, parts, writeLedger, show).Suite, nil
}

// mergeLedgers merges the ledgers of the searches among the parts, and returns nil if there are none. A ledger that
// cannot be read becomes a problem of its part.
func mergeLedgers(parts []record.Part) (merged *ledger.Ledger, _ error) {
	for i, p := range parts {
		l, err := ledger.Read(p.Dir)
		if errors.Is(err, history.ErrNewer) {
			return nil, err
		}
		if err != nil && !p.Has(record.Search) {
			continue
		}
		if err != nil {
			l = emptyLedger(p.Record)
			neverWritten := errors.Is(err, fs.ErrNotExist) && len(p.Jobs[0].Attempts) == 0
			if !neverWritten {
				err = fmt.Errorf("the merged ledger lacks what this shard has tried: %w", err)
				parts[i].Problems = append(p.Problems, record.Damage(filepath.Join(p.Dir, ledger.File), err))
			}
		}

		if merged == nil {
			merged = l
		} else if err := merged.Merge(l); err != nil {
			return nil, fmt.Errorf("%s: %w; merge the searches of each target apart", p.Dir, err)
		}
	}
	return merged, nil
}
