package search

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// updateLedger makes the ledger's account of this search agree with its result.
func (s *state) updateLedger(result record.Result) {
	s.ledger.Findings = copyFindings(s.Out, result)

	s.entry.Found = map[string]int{}
	for _, row := range result.Rows {
		for _, f := range row.Findings {
			for _, h := range f.Tonight {
				if !h.Run.Carried {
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
	s.entry.Took = result.Took
	s.ledger.PutSearch(s.entry)
}

// copyFindings returns the findings of the search in the directory out, for the scripts that read them in its ledger.
func copyFindings(out string, result record.Result) map[string]ledger.Finding {
	all := map[string]ledger.Finding{}
	for _, row := range result.Rows {
		for _, f := range row.Findings {
			if len(f.Tonight) == 0 {
				continue
			}
			listed := findingOf(result, f.Signature)
			first := f.Tonight[0] // the result may name a reproducer or a remembered run, but scripts expect one of these
			all[f.Signature] = ledger.Finding{
				First: f.First.At, Last: f.Last.At, Why: first.Violation.Why, Command: first.Run.Command, Dir: first.Run.Dir,
				With: listed.With, Replay: reproducerOf(out, listed),
			}
		}
	}
	return all
}

// findingOf returns the finding of a result that has a signature, or the zero value.
func findingOf(result record.Result, name string) (f reports.SuiteFinding) {
	i := slices.IndexFunc(result.Findings, func(f reports.SuiteFinding) bool { return f.Signature == name })
	if i >= 0 {
		f = result.Findings[i]
	}
	return f
}

// reproducerOf describes the reproducer of a finding of the search in out. It returns nil if there is none.
func reproducerOf(out string, f reports.SuiteFinding) *ledger.Replay {
	dir := filepath.Join(out, f.Dir)
	path := filepath.Join(dir, reproducer.File)
	info, err := os.Stat(path)
	if err != nil || f.Dir == "" {
		return nil
	}
	r, err := reproducer.ReadStored(path)
	// Every try has such a file, but without a rate. It may be the first run with another finding.
	if err != nil || r.Rate.Hits == 0 || !history.RelatedSignatures(r.Finding, f.Signature) {
		return nil
	}
	return &ledger.Replay{
		At: info.ModTime(), Command: "sunder repeat " + child.Quote(dir), Tries: r.Rate.Tries, Reproduced: r.Rate.Hits,
		Server: strings.TrimSpace(f.Last.Server + " " + r.Flags["bug"]), Files: []string{path},
	}
}
