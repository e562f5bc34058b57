package record

import (
	"cmp"
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/foreign"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/story"
)

// causeOf returns the most likely cause of one finding of a run, from the same facts with which the run's report
// begins. knownBug has the sentences about the bugs that the finding may be.
func (r Results) causeOf(f checking.Finding, knownBug string) reports.Cause {
	cause := func(kind reports.CauseKind, id, text string) reports.Cause {
		return reports.Cause{Kind: kind, ID: id, Text: foreign.Clip(text, maxWhy)}
	}
	s := cmp.Or(r.Summary.Story, &story.Story{})
	isUpstream := f.Known != nil && f.Known.Ref != "" && knownBug != ""
	rule, brokeRule := r.firstBrokenRule()

	switch {
	case isUpstream && f.Known.Identifiable():
		return cause(reports.CauseKnownBug, f.Known.Name(), "Most likely a known bug of the server. "+knownBug)
	case len(s.Settings) > 0:
		var names, sentences []string
		for _, h := range s.Settings {
			names = append(names, h.Setting)
			sentences = append(sentences, "The servers ran with "+h.String()+".")
		}
		return cause(reports.CauseSetting, strings.Join(names, " "),
			"Most likely a dangerous setting. "+strings.Join(sentences, " "))
	case s.Clue != "":
		return cause(reports.CauseClue, s.ClueKind, "Most likely a bug in the server's consensus code: "+s.Clue)
	case brokeRule:
		return cause(reports.CauseClue, rule.Anomaly.Name, "Most likely a bug in the server's consensus code: "+
			strings.TrimSuffix(rule.Anomaly.Why, ".")+".")
	case isUpstream:
		return cause(reports.CauseSameSymptom, f.Known.Name(), "Perhaps a known bug of the server. "+knownBug)
	case f.Anomaly.Name == checking.ExceededThreshold:
		return cause(reports.CauseThreshold, "", "The cluster was slower than a threshold that you have set.")
	}
	return cause(reports.CauseUnexplained, "",
		"Probably a new bug in the server, because no dangerous setting or known bug explains it.")
}

// firstBrokenRule returns the earliest finding that names an error in the protocol, unless it is a known bug.
func (r Results) firstBrokenRule() (first checking.Finding, ok bool) {
	for _, result := range r.Results {
		for _, f := range result.Findings {
			if !f.Tolerated && story.BreaksProtocol(f.Anomaly) && (!ok || f.At < first.At) {
				first, ok = f, true
			}
		}
	}
	return first, ok
}
