package page

import "github.com/sunder-dev/sunder/checkers/checking"

// check is a row of "What was checked".
type check struct {
	checking.Result
	// Explained is the finding that the story explains, if the result has others too. It takes the place of Why, which
	// usually describes the first finding and not the worst.
	Explained *checking.Finding
}

// checks returns a row for each result.
func (p *Page) checks() []check {
	rows := make([]check, len(p.Results))
	for i, r := range p.Results {
		rows[i].Result = r
	}
	if i, finding := p.Summary.Story.Source(p.Results); i >= 0 && len(rows[i].Findings) > 1 {
		rows[i].Explained = &rows[i].Findings[finding]
	}
	return rows
}
