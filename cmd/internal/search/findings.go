package search

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
)

// updateLedger makes the ledger's account of this search agree with its result. It begins again from the earlier
// findings, because a finding disappears once the base has shown it.
func (s *state) updateLedger(result record.Result) {
	s.ledger.Findings = maps.Clone(s.earlier)
	addFindings(s.ledger, result.Searched)

	s.this.Found = map[string]int{}
	for _, f := range result.Searched {
		if own := f.Runs - f.Carried; own > 0 {
			s.this.Found[f.Signature] = own
		}
		if entry, ok := s.ledger.Findings[f.Signature]; ok {
			entry.Replay = cmp.Or(s.replays[f.Signature], entry.Replay)
			s.ledger.Findings[f.Signature] = entry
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

func addFindings(l *ledger.Ledger, findings []record.Finding) {
	for _, f := range findings {
		for _, former := range f.Formerly {
			current := slices.ContainsFunc(findings, func(other record.Finding) bool { return other.Signature == former })
			if old, ok := l.Findings[former]; ok && !current {
				old.Replay = nil // it may show another crash with that message
				delete(l.Findings, former)
				l.AddFinding(f.Signature, old)
			}
		}
		l.AddFinding(f.Signature, ledger.Finding{
			First: f.First, Last: f.Last, Why: f.Why, Command: f.Attempt.Command, Dir: f.Attempt.Dir, With: f.With,
		})
	}
}
