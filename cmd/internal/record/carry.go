package record

import (
	"strings"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/reports"
)

// successor returns the record with which a search begins in the directory of r. What r has shown but never reported is
// carried over, provided that both test the same thing. Otherwise it is named in a warning.
func (r Record) successor(p Plan) Record {
	next := Record{Jobs: []Job{{Plan: p, State: Running}}}
	for _, problem := range r.Problems {
		if problem.Reason == Damaged && !r.Reported {
			next.Problems = append(next.Problems, problem)
		}
	}
	for _, j := range r.Jobs {
		// The merge reports for a shard, and will see only the retry. The command of a search includes its seed.
		isShard := j.Shards > 0 && !r.Merged
		sameCommand := len(j.Cases) > 0 && len(p.Cases) > 0 && j.Cases[0].Command == p.Cases[0].Command
		retried := isShard && (j.State != Finished || sameCommand)
		if r.Reported && !retried {
			if isShard && p.Shards > 0 && r.Result().Worst() == reports.Failed {
				next.warn("the last search in the directory of shard %d had findings. They do not count, because it had "+
					"another seed or other flags", j.Shard)
			}
			continue
		}
		conflict := j.Tested.conflict(p.Tested)
		inBase := j.InBase()
		for _, a := range j.Attempts {
			end := a.End.Without(inBase)
			switch {
			case a.Role == OfCase:
			case a.Role == OfBase:
				if conflict == nil && len(a.End.Violations) > 0 {
					next.Jobs[0].carry(a)
				}
			case !end.mustBeReported(a.Role):
			case conflict == nil:
				next.Jobs[0].carry(a)
			case a.Dir != "":
				next.warn("an earlier search did not get to report the run in %s (%s). It does not count here, "+
					"because the two searches differ: %v", a.Dir, end.brief(), conflict)
			}
		}
	}
	return next
}

// mustBeReported reports whether a run says something against the server. Errors of the machine may have been fixed.
func (e End) mustBeReported(role Role) bool {
	if len(e.Violations) > 0 || e.Exits != "" || e.Reason == Damaged {
		return true
	}
	return role != Replay && e.Status == reports.Unknown && !e.harmless(role)
}

// harmless reports whether the reason for an unknown verdict casts no doubt on the server. A repeat may end at
// another finding.
func (e End) harmless(role Role) bool {
	tooLittle := e.Reason == "" || e.Reason.TooFewCalls() || e.Reason == checking.BugMissed
	return tooLittle || role == Repeat && e.Reason == checking.StoppedAtFinding
}

// Troubled reports whether a repeat has hung or crashed, or could not be made.
func (e End) Troubled() bool {
	return e.Exits != "" || e.Status == reports.Broken || e.Status == reports.Unknown && !e.harmless(Repeat)
}

func (e End) brief() string {
	if len(e.Violations) == 0 {
		return string(e.Reason)
	}
	return strings.Join(e.Signatures(), ", ")
}

func (j *Job) carry(a Attempt) {
	a.FromEarlierSearch = true
	ofEarlierCase := a.Role == Repeat || a.Role == Replay && j.Kind == Suite // this job may not have that test case
	if a.Role == Unplanned || ofEarlierCase {
		a.Role = OfSearch
	}
	j.add(a)
}
