package memory

import (
	"cmp"
	"embed"
	"html/template"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/reproducer"
	"github.com/sunder-dev/sunder/cmd/internal/tracking"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

//go:embed templates
var templates embed.FS

var (
	pageTemplate       = view.Parse("memory.html.tmpl", templates)
	script, scriptHash = view.Script(templates, "templates/memory.js")
)

// pageStart tells the page of a memory from other files.
const pageStart = "<!doctype html>\n<html lang=\"en\" class=\"sunder-memory\">"

// These bound the page. A closed finding stays at the top for recentNights of its job.
const (
	maxRows      = 300
	maxCases     = 400
	recentNights = 3
)

// page is the data of the template.
type page struct {
	// Findings are open, accepted or recently closed, and Ended are the others. Omitted counts those beyond the limit.
	Findings, Ended []reports.SuiteFinding
	Omitted         int
	// Jobs has the one with the latest night first.
	Jobs              []job
	SizeMiB, LimitMiB float64
	Script            template.JS
	ScriptHash        template.HTMLAttr
}

// A job is a suite or search with its latest nights.
type job struct {
	reports.Suite
	Last    nightLink
	Nights  []nightLink // oldest first
	Classes []string
	Omitted int // classes
	// Overdue is when its next night is missing. It is zero for a job that has run only once, and not last.
	Overdue time.Time
	// Superseded says that it has failed only for findings, whose rows have since had nights of their own.
	Superseded bool
}

type nightLink struct {
	night
	Link string // empty if its reports are gone
}

func (m *Memory) writePage(w io.Writer) error {
	p := page{
		SizeMiB: float64(m.size()) / (1 << 20), LimitMiB: float64(m.Limit) / (1 << 20),
		Script: script, ScriptHash: scriptHash,
	}
	var current, ended tracking.Rows
	for _, r := range rowsOf(m.Rows) {
		justClosed := r.State == tracking.Closed && m.nightsSince(r.Night) < recentNights
		if r.State.Open() || justClosed {
			current = append(current, r)
		} else {
			ended = append(ended, r)
		}
	}
	p.Findings, p.Omitted = m.listing(current)
	p.Ended, _ = m.listing(ended)

	for _, name := range slices.Sorted(maps.Keys(m.Latest)) {
		p.Jobs = append(p.Jobs, m.job(m.Latest[name]))
	}
	slices.SortStableFunc(p.Jobs, func(a, b job) int { return b.Started.Compare(a.Started) })
	return pageTemplate.Execute(w, p)
}

// nightsSince counts the later nights of the job that has had the most.
func (m *Memory) nightsSince(t time.Time) (most int) {
	counts := map[string]int{}
	for _, n := range m.Nights {
		if n.Started.After(t) {
			counts[n.Name]++
			most = max(most, counts[n.Name])
		}
	}
	return most
}

// listing returns the first findings of some rows, and the number of the others.
func (m *Memory) listing(rows tracking.Rows) (listed []reports.SuiteFinding, omitted int) {
	all := tracking.Listing(rows, findingsDir)
	listed = all[:min(len(all), maxRows)]
	for i, f := range listed {
		if !m.has(f.Dir, reports.HTMLFile) {
			listed[i].Dir = ""
		}
		if !m.has(f.Report, reports.HTMLFile) {
			listed[i].Report = listed[i].Dir
		}
		if !m.has(f.Reproducer, reproducer.File) {
			listed[i].Reproducer = ""
		}
	}
	return listed, len(all) - len(listed)
}

// overdue returns when the next of some nights is missing: half as late again as after the longest of their recent
// breaks, so that a weekend or a weekly job raises no alarm.
func overdue(nights []nightLink) time.Time {
	const recent = 7
	longest := 24 * time.Hour
	for i := max(1, len(nights)-recent); i < len(nights); i++ {
		longest = max(longest, nights[i].Started.Sub(nights[i-1].Started))
	}
	return nights[len(nights)-1].Started.Add(min(longest*3/2, retired))
}

// hasRow reports whether a row stands for an outcome.
func (m *Memory) hasRow(o reports.Outcome) bool {
	signature, _, _ := strings.Cut(o.Signatures, " ")
	has := func(r row) bool { return tracking.Rows{r.Row}.Has(tracking.TargetOf(o.Server), signature) }
	return o.Status == reports.Failed && slices.ContainsFunc(m.Rows, has)
}

func (m *Memory) job(s reports.Suite) job {
	j := job{Suite: s}
	for _, n := range m.Nights {
		if n.Name == s.Name {
			j.Nights = append(j.Nights, nightLink{night: n})
		}
	}
	j.Nights = j.Nights[max(0, len(j.Nights)-detailedNights):]
	for i, n := range j.Nights {
		if m.Sizes[n.dir()] > 0 {
			j.Nights[i].Link = filepath.Join(n.dir(), reports.IndexFile)
		}
		if len(n.Cases) > 0 {
			j.Classes = slices.Sorted(maps.Keys(n.Cases))
		}
		j.Last = j.Nights[i]
	}
	j.Omitted = max(0, len(j.Classes)-maxCases)
	j.Classes = j.Classes[:len(j.Classes)-j.Omitted]

	later := m.nightsSince(s.Started)
	if len(j.Nights) > 1 || len(j.Nights) == 1 && later == 0 {
		j.Overdue = overdue(j.Nights)
	}
	withoutRow := func(o reports.Outcome) bool { return !m.hasRow(o) }
	j.Superseded = later > 1 && j.Last.Status == reports.Failed && !slices.ContainsFunc(s.Outcomes, withoutRow)

	j.Outcomes = slices.Clone(s.Outcomes)
	for i, o := range j.Outcomes {
		j.Outcomes[i].Dir = filepath.Join(j.Last.dir(), o.Dir)
		if !m.has(j.Outcomes[i].Dir, reports.HTMLFile) {
			j.Outcomes[i].Dir = ""
		}
	}
	return j
}

// Statuses is [reports.Statuses] for the template.
func (page) Statuses() []reports.Status { return reports.Statuses() }

// Title returns the name of a job. A merge without shards has none.
func (j job) Title() string { return cmp.Or(j.Name, "the merge") }

// NotStarted reports whether its last night could not start.
func (j job) NotStarted() bool { return notStarted(j.Suite) }

// Result says how its last night ended, as in "passed".
func (j job) Result() string {
	switch status := j.Last.Status; {
	case j.NotStarted():
		return "could not start"
	case !j.Done && status == reports.Failed:
		return "failed, and did not finish"
	case !j.Done:
		return "did not finish"
	case status == reports.Broken:
		return "had an error"
	case status == reports.Unknown:
		return "is inconclusive"
	case status == reports.NotRun:
		return "left tests out"
	}
	return string(j.Last.Status)
}

// Failure returns the error that kept its last night from running, if any.
func (j job) Failure() string {
	const maxFailure = 1000
	for _, o := range j.Outcomes {
		if o.Part && o.Status == reports.Broken {
			return view.Clip(o.Why, maxFailure)
		}
	}
	return ""
}

// Troubled returns the latest job whose last night proves little, because it has neither passed nor failed, or nil.
func (p page) Troubled() *job {
	for _, j := range p.Jobs {
		if j.Last.Status != reports.Passed && j.Last.Status != reports.Failed {
			return &j
		}
	}
	return nil
}

// Colour returns the class of the header. It is green only if the page is calm, and the last nights had no violation.
func (p page) Colour() string {
	failed := func(j job) bool { return j.Last.Status == reports.Failed && !j.Superseded }
	urgent := func(f reports.SuiteFinding) bool {
		return f.State == reports.StateNew || f.State == reports.StateReturned
	}
	switch {
	case slices.ContainsFunc(p.Jobs, failed), slices.ContainsFunc(p.Findings, urgent):
		return "invalid"
	case !p.Calm() || p.Violated():
		return "unknown"
	}
	return "valid"
}

// Calm reports whether the last nights passed, and no finding is open.
func (p page) Calm() bool {
	needsAttention := func(j job) bool { return j.Last.Status != reports.Passed && !j.Superseded }
	open := slices.ContainsFunc(p.Findings, reports.SuiteFinding.Open)
	return len(p.Jobs) > 0 && !slices.ContainsFunc(p.Jobs, needsAttention) && !open
}

// Violated reports whether a run of the last nights was invalid.
func (p page) Violated() bool {
	return slices.ContainsFunc(p.Jobs, func(j job) bool { return !j.Superseded && view.Violated(j.Suite) != "" })
}
