package search

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sunder-dev/sunder/cmd/child"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/reports"
)

// updateLedger makes the ledger's account of this search agree with its result.
func (s *state) updateLedger(result record.Result) {
	s.ledger.Findings = copyFindings(s.Out, result)

	s.this.Found = map[string]int{}
	for _, f := range result.Searched {
		if own := f.Runs - f.Carried; own > 0 {
			s.this.Found[f.Signature] = own
		}
	}

	s.this.Valid = result.Tally.Valid
	s.this.Invalid = result.Tally.Invalid
	s.this.Unknown = result.Tally.Unknown
	s.this.Errors = result.Tally.Errors
	s.this.Caveats = result.Tally.Caveats
	s.this.Took = result.Took
	s.ledger.PutSearch(s.this)
}

// copyFindings returns the findings of the search in the directory out, for the scripts that read them in its ledger.
func copyFindings(out string, result record.Result) map[string]ledger.Finding {
	all := map[string]ledger.Finding{}
	for _, f := range result.Findings {
		if f.HitsTonight == 0 {
			continue
		}
		entry := ledger.Finding{
			First: f.First.At, Last: f.Last.At, Why: f.Sentence, Command: f.Command, Dir: f.Dir, With: f.With,
			Replay: reproducerOf(out, f),
		}

		// The result may name a reproducer or a remembered run, but scripts expect a run of this search.
		own := slices.IndexFunc(result.Searched, func(own record.Finding) bool { return own.Signature == f.Signature })
		if own >= 0 {
			entry.Why = result.Searched[own].Why
			entry.Command = result.Searched[own].Attempt.Command
			entry.Dir = result.Searched[own].Attempt.Dir
			entry.With = result.Searched[own].With
		}
		all[f.Signature] = entry
	}
	return all
}

// findingOf returns the finding of a result that has a signature, or the zero value.
func findingOf(result record.Result, signature string) (f reports.SuiteFinding) {
	i := slices.IndexFunc(result.Findings, func(f reports.SuiteFinding) bool { return f.Signature == signature })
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
	if err != nil || r.Rate.Hits == 0 || !reproducer.SameBug(r.Finding, f.Signature) {
		return nil
	}
	return &ledger.Replay{
		At: info.ModTime(), Command: "sunder repeat " + child.Quote(dir), Tries: r.Rate.Tries, Reproduced: r.Rate.Hits,
		Server: strings.TrimSpace(f.Last.Server + " " + r.Flags["bug"]), Files: []string{path},
	}
}
