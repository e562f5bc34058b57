package search

import (
	"slices"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
)

// updateLedger makes the ledger's account of this search agree with its result.
func (s *state) updateLedger(result record.Result) {
	s.entry.Found = map[string]int{}
	for _, row := range result.Rows {
		for _, f := range row.Findings {
			for _, h := range f.Tonight {
				if !h.Run.FromEarlierSearch {
					s.entry.Found[f.Signature]++
				}
			}
		}
	}

	s.entry.Valid = result.Tally.Valid
	s.entry.Invalid = result.Tally.Invalid
	s.entry.Unknown = result.Tally.Unknown
	s.entry.Errors = result.Tally.Errors
	s.entry.Caveats = result.Tally.Caveats
	s.entry.Elapsed = result.Elapsed
	s.ledger.PutSearch(s.entry)
}

// findingOf returns the finding of a result that has a signature, or the zero value.
func findingOf(result record.Result, name string) (f reports.SuiteFinding) {
	i := slices.IndexFunc(result.Findings, func(f reports.SuiteFinding) bool { return f.Signature == name })
	if i >= 0 {
		f = result.Findings[i]
	}
	return f
}
