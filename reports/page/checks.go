package page

import "github.com/sunder-dev/sunder/checkers/checking"

// check is a row of "What was checked".
type check struct {
	checking.Result
	// Told is the finding that the story explains, if the result has others too. It takes the place of Why, which
	// usually describes the first finding and not the worst.
	Told *checking.Finding
}

// checks returns a row for each result.
func (p *Page) checks() []check {
	rows := make([]check, len(p.Results))
	var told *checking.Finding
	var row *check
	s := p.Summary.Story
	for i, r := range p.Results {
		rows[i].Result = r
		// A story explains the earliest finding of its anomaly. Its checker has one result for each workload.
		for _, f := range r.Findings {
			sameKind := s != nil && r.Checker == s.Checker && f.Anomaly.Name == s.Anomaly
			if sameKind && (told == nil || f.At < told.At) {
				told, row = &f, &rows[i]
			}
		}
	}
	if told != nil && len(row.Findings) > 1 {
		row.Told = told
	}
	return rows
}
