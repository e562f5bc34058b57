package tracking

import (
	"fmt"
	"slices"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/harness/prose"
	"github.com/sunder-dev/sunder/reports"
)

// A Night is what the runs of one record say about findings.
type Night struct {
	Known
	Started time.Time
	// Reports says that it has a final result. A shard leaves that to its merge. Done says that it has finished.
	Reports, Done bool
	// Remembered says that there is a memory.
	Remembered bool
	// Jobs names its suites and searches.
	Jobs      []string
	Runs      []Run
	Obstacles []Obstacle

	// showing has, by the key of a finding, the runs that count as its hits.
	showing map[string][]*Run
}

// Kind says why a run was made.
type Kind int

// The kinds of runs.
const (
	Planned Kind = iota // a test case, or a run of a search
	Repeat              // of an example
	Try                 // in making a reproducer
)

// A Run is a run that has ended. Its Example describes it, without what depends on a violation.
type Run struct {
	Example
	Kind    Kind
	Started time.Time
	// Server is the target with its version. Deployment adds the options that change it, and is empty if not known.
	Server, Deployment string
	// Violations are the unexpected ones, accepted or not.
	Violations []Violation
	// Unacceptable says that no ticket can let it pass, as when its test case forbids a signature.
	Unacceptable bool
	// Judged says that it has passed or has a violation.
	Judged bool
	// Stopped names the checkers that stopped at an accepted finding, in a history of so many Calls.
	Stopped []string
	Calls   int

	// Source, Of and Sought are the source, the example and the signatures that a repeat or a try is for.
	Source, Of string
	Sought     []string
	// Lacks has those that it has ruled out. Blind says why it has not, and Troubled that it hung or crashed.
	Lacks    []string
	Blind    string
	Troubled bool
	// Shrinks is the signature whose shrinking has ended with this try. If that has a Rate, it has the reproducer.
	Shrinks string
	Rate    reproducer.Rate
}

// An Obstacle says why a source was not repeated.
type Obstacle struct {
	Source string `json:"source"`
	// Cause is empty if another night may do better.
	Cause Cause  `json:"cause,omitempty"`
	Why   string `json:"why"`
	// Target and Signature are those of its example.
	Target    string `json:"target"`
	Signature string `json:"signature"`
}

// Cause is a lasting cause of an [Obstacle].
type Cause string

// The causes.
const (
	Unusable Cause = "unusable" // the example cannot be run
	Untested Cause = "untested" // the job does not test the target
)

func (r *Run) violation(signature string) (Violation, bool) {
	i := slices.IndexFunc(r.Violations, func(v Violation) bool { return v.Signature == signature })
	if i < 0 {
		return Violation{}, false
	}
	return r.Violations[i], true
}

// Track returns the findings as they stand after the night, except for those that nothing concerns any more.
func (n Night) Track() (all []Finding) {
	n.Runs = slices.Clone(n.Runs)
	slices.SortStableFunc(n.Runs, func(a, b Run) int { return a.Started.Compare(b.Started) })
	found := n.index()

	for _, r := range n.group(rowsOf(n.renamed(found)), found) {
		hits := n.hitsOf(r)
		if !r[0].Active() && len(hits) == 0 {
			continue
		}
		n.update(r, hits)
		for _, f := range r {
			all = append(all, *f)
		}
	}
	return all
}

// index sets showing, and returns a finding for each signature of the night.
func (n *Night) index() (found []Finding) {
	n.showing = map[string][]*Run{}
	for i := range n.Runs {
		run := &n.Runs[i]
		for _, v := range run.Violations {
			var f Finding
			f.Target = TargetOf(run.Server)
			f.Signature = v.Signature
			f.Formerly = v.Formerly
			f.First = run.sighting()
			f.Example = run.exampleOf(v)

			seen := n.showing[f.Key()] != nil
			if !seen {
				found = append(found, f)
			}
			if !seen || run.Kind != Try { // a try has other faults, and another rate
				n.showing[f.Key()] = append(n.showing[f.Key()], run)
			}
		}
	}
	return found
}

func (r *Run) sighting() reports.Sighting { return reports.Sighting{At: r.Started, Server: r.Server} }

// hitsOf returns the runs that have shown any finding of a row, in order.
func (n *Night) hitsOf(r row) (hits []*Run) {
	seen := map[*Run]bool{}
	for _, f := range r {
		for _, run := range n.showing[f.Key()] {
			if !seen[run] {
				hits = append(hits, run)
			}
			seen[run] = true
		}
	}
	slices.SortStableFunc(hits, func(a, b *Run) int { return a.Started.Compare(b.Started) })
	return hits
}

// update adds the night to a row. hits may include runs that an earlier record has already added.
func (n *Night) update(r row, hits []*Run) {
	leader := r[0]
	fresh := slices.DeleteFunc(slices.Clone(hits), r.counted)
	n.reopen(r, fresh)

	runs, cleanTonight := n.updateSources(r, fresh)
	leader.Foreign = len(hits) == 0 && !slices.ContainsFunc(leader.Sources, func(s Source) bool { return s.Due })
	n.count(r, hits, fresh, runs)
	r.summarize(cleanTonight)

	wasOpen := !leader.Ended()
	n.advance(leader)
	n.applyTicket(r, hits, fresh)
	if wasOpen && leader.Ended() {
		leader.Foreign = false // some night must say so
	}
	n.report(leader, fresh)
	if !n.Remembered && leader.State == reports.StateNew {
		leader.State = reports.StateFound
	}
	r.mirror()
}

// maxCounted limits [Finding].Counted.
const maxCounted = 20

// counted reports whether a hit is already part of a row's totals.
func (r row) counted(hit *Run) bool {
	return slices.ContainsFunc(r, func(f *Finding) bool { return f.counted(hit) })
}

func (f *Finding) counted(hit *Run) bool {
	forgotten := len(f.Counted) == maxCounted && hit.Started.Before(f.Counted[0])
	return forgotten || slices.ContainsFunc(f.Counted, hit.Started.Equal)
}

// count adds the night's hits and runs to the totals of a row.
func (n *Night) count(r row, hits, fresh []*Run, runs int) {
	leader := r[0]
	if leader.Foreign {
		return
	}
	leader.Runs += max(runs, len(fresh))
	leader.Unchecked = unchecked(hits)
	leader.addHits(hits, fresh)
	for _, f := range r[1:] {
		own := n.showing[f.Key()]
		f.addHits(own, slices.DeleteFunc(slices.Clone(own), f.counted))
	}
}

func (f *Finding) addHits(hits, fresh []*Run) {
	f.HitsTonight = len(hits)
	f.Hits += len(fresh)
	for _, hit := range fresh {
		f.Counted = append(f.Counted, hit.Started)
		if v, ok := hit.violation(f.Signature); ok {
			f.Formerly = v.Formerly
		}
		if hit.Started.Before(f.First.At) {
			f.First = hit.sighting()
		}
		if !hit.Started.Before(f.Last.At) {
			f.Last = hit.sighting()
		}
	}
	slices.SortFunc(f.Counted, time.Time.Compare)
	f.Counted = f.Counted[max(0, len(f.Counted)-maxCounted):]
}

// unchecked says how much the checkers left out in the runs that passed despite a finding.
func unchecked(hits []*Run) string {
	var checkers []string
	runs, calls := 0, 0
	for _, hit := range hits {
		if len(hit.Stopped) > 0 {
			runs++
			calls += hit.Calls
			checkers = append(checkers, hit.Stopped...)
		}
	}
	if runs == 0 {
		return ""
	}
	return fmt.Sprintf("In %s, %s stopped early, and left up to %s unchecked.",
		prose.Count(runs, "invalid run"), prose.List(distinct(checkers)), prose.Count(calls, "call"))
}

// distinct returns the different words of a list, in order.
func distinct(words []string) []string { return slices.Compact(slices.Sorted(slices.Values(words))) }
