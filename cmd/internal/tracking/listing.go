package tracking

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
)

// This file prepares rows for display.

// stateNames has the name of each state but Settled, which has that of its claim.
var stateNames = []reports.FindingState{
	New: reports.StateNew, Returned: reports.StateReturned, Ongoing: reports.StateOngoing,
	Unseen: reports.StateNotSeen, Closed: reports.StateClosed,
}

var statesByUrgency = []reports.FindingState{
	reports.StateFound, reports.StateNew, reports.StateReturned, reports.StateOngoing, reports.StateAccepted,
	reports.StateClosed, reports.StateNotSeen, reports.StateFixed, reports.StateObsolete,
}

// Listing returns the findings of some rows as they are displayed, the most urgent row first. evidence is the directory
// of the remembered runs, and is empty if there is no memory.
func Listing(rows Rows, evidence string) []reports.SuiteFinding {
	var listed [][]reports.SuiteFinding
	for _, r := range rows {
		findings := r.list(evidence)
		for i, f := range findings {
			switch {
			case r.State.Open() && r.Accepted != "":
				findings[i].State = reports.StateAccepted
			case f.State == reports.StateNew && evidence == "":
				findings[i].State = reports.StateFound
			}
		}
		if r.State.Open() {
			findings[0].Entries = r.entries()
		}
		listed = append(listed, findings)
	}

	slices.SortStableFunc(listed, func(a, b []reports.SuiteFinding) int {
		urgency := slices.Index(statesByUrgency, a[0].State) - slices.Index(statesByUrgency, b[0].State)
		return cmp.Or(urgency, b[0].HitsTonight-a[0].HitsTonight, b[0].Hits-a[0].Hits)
	})
	return slices.Concat(listed...)
}

// list returns each finding with what it shares with its row.
func (r Row) list(evidence string) (all []reports.SuiteFinding) {
	shared := r.summary(evidence)
	for i, f := range r.Findings {
		listed := shared
		listed.Signature = f.Signature
		listed.First = f.First
		listed.Last = f.Last
		listed.Hits = f.Hits
		listed.HitsTonight = f.HitsTonight
		if i == 0 {
			listed.Others = strings.Join(r.signatures()[1:], " ")
		} else {
			listed.With = r.Findings[0].Signature
		}

		e := f.Example
		if best := r.bestSource().Example; best.Signature == f.Signature {
			e = best
		}
		listed.Sentence = e.Sentence
		listed.KnownBug = e.KnownBug
		if i == 0 {
			listed.KnownBug = cmp.Or(e.KnownBug, r.knownBug(shared.Cause))
		}
		listed.Command = e.Command
		listed.Dir = e.Path(evidence)
		all = append(all, listed)
	}
	return all
}

// knownBug returns the sentence about the first known bug that any of the row's findings may be, or "". Unless that is
// the row's cause, the sentence names the finding.
func (r Row) knownBug(cause reports.Cause) string {
	for _, f := range r.Findings {
		switch bug := f.Example.KnownBug; {
		case bug == "":
		case strings.Contains(cause.Text, bug):
			return bug
		default:
			return "Only about " + f.Signature + ": " + bug
		}
	}
	return ""
}

// clearest returns the example whose report explains the row best. A known bug that explains only a lesser symptom does
// not outweigh an error in the protocol.
func (r Row) clearest() Example {
	var all []Example
	for _, e := range r.Examples() {
		if r.has(e.Signature) || all == nil {
			all = append(all, *e)
		}
	}
	if slices.ContainsFunc(all, func(e Example) bool { return e.Cause.Kind == reports.CauseClue }) {
		all = slices.DeleteFunc(all, func(e Example) bool {
			return e.Cause.Kind == reports.CauseKnownBug && e.Signature != r.Findings[0].Signature
		})
	}
	return slices.MinFunc(all, byClarity)
}

func (r Row) signatures() (all []string) {
	for _, f := range r.Findings {
		all = append(all, f.Signature)
	}
	return all
}

// summary returns the fields that the findings of the row share.
func (r Row) summary(evidence string) reports.SuiteFinding {
	f := reports.SuiteFinding{
		Target: r.Target, State: r.Claim.Settles, Changed: r.Changed, Runs: r.Runs, RunsSinceHit: r.RunsSinceHit,
		NightsLeft: r.NightsLeft, Settled: r.Claim.Claim, Accepted: r.Accepted, Unchecked: r.Unchecked,
		Title:  reports.RowTitle(r.Target, r.signatures()),
		Change: r.Change, Cause: r.clearest().Cause, Report: r.clearest().Path(evidence),
	}
	f.RowHits = r.Hits
	for _, own := range r.Findings {
		f.RowHits = max(f.RowHits, own.Hits)
	}
	if r.State != Settled {
		f.State = stateNames[r.State]
	}
	f.CleanRepeats, f.NeededRepeats = r.cleanRepeats()

	best := r.bestSource()
	if best.RepeatHits > 0 {
		f.RateHits = best.Rate().Hits
		f.RateRuns = best.Rate().Tries
	}
	if best.Example.Measured {
		f.Reproducer = best.Example.Path(evidence)
	}

	var cleanOn, stillOn, foundBy []string
	for _, s := range r.Sources {
		foundBy = append(foundBy, s.place())
		if s.IsClean() {
			cleanOn = append(cleanOn, s.CleanOn)
		} else {
			f.Blocked = cmp.Or(f.Blocked, s.Blocked)
			stillOn = append(stillOn, cmp.Or(s.CleanOn, s.Server))
		}
	}
	cleanOn = slices.DeleteFunc(cleanOn, func(server string) bool { return slices.Contains(stillOn, server) })
	f.SeenOn = strings.TrimSpace(strings.Join(r.SeenOn, " "))
	f.CleanOn = strings.TrimSpace(strings.Join(distinct(cleanOn), " "))
	f.FoundBy = strings.Join(distinct(foundBy), "; ")
	return f
}

// bestSource returns the source whose example is of most use: one that is not clean, and has been shrunk.
func (r Row) bestSource() Source {
	rank := func(s Source) (worse int) {
		if s.IsClean() {
			worse += 2
		}
		if !s.Example.Measured {
			worse++
		}
		return worse
	}
	if len(r.Sources) == 0 {
		return Source{}
	}
	return slices.MinFunc(r.Sources, func(a, b Source) int { return rank(a) - rank(b) })
}

// entries returns the lines that a person can add to the file of findings, each after a comment.
func (r Row) entries() string {
	var lines []string
	add := func(comment, entry string) { lines = append(lines, "  # "+comment, entry) }

	ticket := `ticket: "NAME OR URL"`
	if !r.ReturnedAt.IsZero() { // the reason tells it from the outdated entry with the same ticket
		ticket = fmt.Sprintf(`reason: "returned %s", %s`, r.ReturnedAt.UTC().Format(time.DateTime), ticket)
	}
	if r.Accepted == "" {
		add("It has a ticket, and should not fail the job:", entry(r.Target, r.signatures(), ticket))
	}
	for _, longer := range r.Extensions {
		add("It is another symptom of the bug with this ticket:", longer)
	}
	add("It is fixed, by a commit or in a version such as v1.2.3:", entry(r.Target, r.signatures(), "fixed: COMMIT"))
	add("It no longer matters:", entry(r.Target, r.signatures(), `obsolete: "REASON"`))
	return strings.Join(lines, "\n")
}

// extensions returns the tickets that accept other findings of a row's checker or of its runs, with the row's
// signatures added.
func (n *Night) extensions(r Row) (entries []string) {
	hits := n.hitsOf(r)
	for _, t := range n.Tickets {
		accepts := func(name string) bool {
			together := slices.ContainsFunc(hits, func(h Hit) bool {
				_, shows := h.Run.violation(name)
				return shows
			})
			return (together || history.RelatedSignatures(name, r.Findings[0].Signature)) &&
				n.Reason(r.Target, Violation{Signature: name}) == t.About
		}
		if !t.isClaim() && !slices.ContainsFunc(t.Signatures, r.has) && slices.ContainsFunc(t.Signatures, accepts) {
			longer := entry(r.Target, slices.Concat(t.Signatures, r.signatures()), "ticket: "+strconv.Quote(t.About))
			entries = distinct(entries, []string{longer})
		}
	}
	return entries
}

func entry(target string, signatures []string, last string) string {
	var words []string
	for _, name := range signatures {
		words = append(words, yamlWord(name))
	}
	return fmt.Sprintf("  - {target: %s, signatures: [%s], %s}", yamlWord(target), strings.Join(words, ", "), last)
}

var plainWord = regexp.MustCompile(`^[A-Za-z][\w./+-]*$`)

func yamlWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return strconv.Quote(text)
}
