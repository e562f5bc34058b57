package memory

import (
	"embed"
	"io"
	"maps"
	"path/filepath"
	"slices"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

//go:embed templates
var templates embed.FS

var pageTemplate = view.Parse("memory.html.tmpl", templates)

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
	// Findings are open, accepted or recently closed. Omitted counts those beyond the limit.
	Findings, Closed  []reports.SuiteFinding
	Omitted           int
	Jobs              []job
	SizeMiB, LimitMiB float64
}

// A job is a suite or search with its latest nights.
type job struct {
	reports.Suite
	Last    nightLink
	Nights  []nightLink // oldest first
	Classes []string
	Omitted int // classes
}

type nightLink struct {
	night
	Link string // empty if its reports are gone
}

func (m *Memory) writePage(w io.Writer) error {
	p := page{SizeMiB: float64(m.size()) / (1 << 20), LimitMiB: float64(m.Limit) / (1 << 20)}
	var current, closed []record.Tracked
	for _, f := range m.Findings {
		if f.State == reports.StateClosed && m.nightsSince(f) >= recentNights {
			closed = append(closed, f.Tracked)
		} else {
			current = append(current, f.Tracked)
		}
	}
	p.Findings = m.listing(current)
	p.Closed = m.listing(closed)
	p.Omitted = len(current) - len(p.Findings)

	for _, name := range slices.Sorted(maps.Keys(m.Latest)) {
		p.Jobs = append(p.Jobs, m.job(m.Latest[name]))
	}
	return pageTemplate.Execute(w, p)
}

// nightsSince counts the later nights of the job that has had the most.
func (m *Memory) nightsSince(f finding) (most int) {
	counts := map[string]int{}
	for _, n := range m.Nights {
		if n.Started.After(f.Night) {
			counts[n.Name]++
			most = max(most, counts[n.Name])
		}
	}
	return most
}

func (m *Memory) listing(findings []record.Tracked) []reports.SuiteFinding {
	listed := record.Listing(findings, findingsDir)
	listed = listed[:min(len(listed), maxRows)]
	for i, f := range listed {
		if !m.has(f.Dir, reports.HTMLFile) {
			listed[i].Dir = ""
		}
	}
	return listed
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
		j.Last = j.Nights[i]
	}
	j.Classes = slices.Sorted(maps.Keys(j.Last.Cases))
	j.Omitted = max(0, len(j.Classes)-maxCases)
	j.Classes = j.Classes[:len(j.Classes)-j.Omitted]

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

// Worst returns the worst status of the jobs' latest nights.
func (p page) Worst() reports.Status {
	var all reports.Suite
	for _, j := range p.Jobs {
		all.Outcomes = append(all.Outcomes, reports.Outcome{Status: j.Last.Status})
	}
	return all.Worst()
}

// Unfinished reports whether a job is still running, or was killed.
func (p page) Unfinished() bool {
	return slices.ContainsFunc(p.Jobs, func(j job) bool { return !j.Done })
}

// Trouble says why the last night proves little. It is empty if that passed or failed.
func (p page) Trouble() string {
	switch worst := p.Worst(); {
	case worst == reports.Passed || worst == reports.Failed:
		return ""
	case p.Unfinished():
		return "The last night did not finish"
	case worst == reports.Broken:
		return "The last night had an error"
	case worst == reports.Unknown:
		return "The last night is inconclusive"
	}
	return "The last night left tests out"
}

// Colour returns the class of the header. It is green only if the last nights passed and no finding is open.
func (p page) Colour() string {
	switch {
	case p.Worst() == reports.Failed:
		return "invalid"
	case p.Worst() != reports.Passed || slices.ContainsFunc(p.Findings, reports.SuiteFinding.Open):
		return "unknown"
	}
	return "valid"
}
