package search

import (
	"cmp"
	"embed"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sunder-dev/sunder/cmd/internal/coverage"
	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

//go:embed templates
var templates embed.FS

var pageTemplate = view.Parse("search.html.tmpl", templates)

// page is the data of the template.
type page struct {
	*ledger.Ledger
	Result  record.Result
	dir     string
	Charts  []chart
	Latest  []ledger.Search // newest first
	Seconds []string        // the columns of Pairs
	Pairs   []pairRow
	Groups  []group
	// Ran has the packages of which some code ran, and NeverRan the others.
	Ran, NeverRan []coverage.Package
}

// A chart shows a total over the runs of all searches.
type chart struct {
	Title  string
	Points string // of a polyline, chartWidth by chartHeight
	Last   int
}

const chartWidth, chartHeight = 300, 80

// pairRow has, for one held operation and each second one, the number of failpoints at which they met.
type pairRow struct {
	First  string
	Points []int
}

// A group has related features.
type group struct {
	Name   string
	All    int
	Missed []string
}

// Reached returns how many of the group were reached.
func (g group) Reached() int { return g.All - len(g.Missed) }

// writePage writes the page of a search, or of merged searches, in the directory dir.
func writePage(w io.Writer, dir string, l *ledger.Ledger, ran coverage.Sum, result record.Result) error {
	const mostSearches = 30
	p := page{Ledger: l, Result: result, dir: dir, Charts: charts(l)}
	p.Ran, p.NeverRan = ran.Packages()
	p.Latest = slices.Clone(l.Searches[max(0, len(l.Searches)-mostSearches):])
	slices.Reverse(p.Latest)
	p.Result.Findings = slices.Clone(result.Findings)
	for i, f := range result.Findings {
		if p.Link(f.Dir) == "" {
			p.Result.Findings[i].Dir = ""
		}
		if p.Link(f.Report) == "" {
			p.Result.Findings[i].Report = ""
		}
	}
	p.Seconds, p.Pairs = pairs(l)
	for _, name := range slices.Sorted(maps.Keys(l.Features)) {
		p.Groups = append(p.Groups, groupOf(name, l.Features[name]))
	}
	return pageTemplate.Execute(w, p)
}

// Link returns the URL of the report of a run, or "" if that is not in this directory.
func (p page) Link(dir string) string {
	link := dir + "/" + reports.HTMLFile
	if _, err := os.Stat(filepath.Join(p.dir, link)); err != nil || !filepath.IsLocal(link) {
		return ""
	}
	return link
}

// Found returns the outcomes that stand for the findings of this search. They say what its further tries have shown.
func (p page) Found() []reports.Outcome {
	return slices.DeleteFunc(slices.Clone(p.Result.Outcomes), func(o reports.Outcome) bool {
		return o.Class != record.FindingsClass
	})
}

// Headlines returns the outcomes that no section of the page has.
func (p page) Headlines() []reports.Outcome {
	return slices.DeleteFunc(slices.Clone(p.Result.Outcomes), func(o reports.Outcome) bool {
		return o.Class == record.FindingsClass || slices.Contains(p.Result.Inconclusive, o)
	})
}

// Inconclusive groups the runs that are unknown or have an error, by their reason.
func (p page) Inconclusive() map[string][]reports.Outcome {
	groups := map[string][]reports.Outcome{}
	for _, o := range p.Result.Inconclusive {
		reason := cmp.Or(string(o.Reason), string(o.Status))
		groups[reason] = append(groups[reason], o)
	}
	return groups
}

// Round rounds a duration for the template.
func (page) Round(d time.Duration) time.Duration { return d.Round(time.Second) }

// charts draws the totals. Shards are drawn one after the other, and each knows only its own gains, so a curve never
// falls, and ends at the total of the merged ledger.
func charts(l *ledger.Ledger) (all []chart) {
	totals := l.Totals()
	for _, c := range []struct {
		title string
		of    func(ledger.Sample) int
	}{
		{"blocks of code reached", func(s ledger.Sample) int { return s.Blocks }},
		{"different overlaps", func(s ledger.Sample) int { return s.Overlaps }},
	} {
		last, highest, runs := c.of(totals), 0, 0
		var points strings.Builder
		point := func(runs, value int) {
			highest = min(max(highest, value), last)
			fmt.Fprintf(&points, "%d,%d ", chartWidth*runs/max(1, totals.Runs), chartHeight-chartHeight*highest/max(1, last))
		}
		point(0, 0)
		for _, s := range l.Searches {
			for _, sample := range s.Samples {
				point(runs+sample.Runs, c.of(sample))
			}
			runs += s.Runs()
		}
		point(runs, last)
		all = append(all, chart{c.title, points.String(), last})
	}
	return all
}

// pairs returns the table of the operations that runs have tried, which are only those that the target has.
func pairs(l *ledger.Ledger) (seconds []string, rows []pairRow) {
	met := l.Met()
	var firsts []string
	for pair := range met {
		firsts = append(firsts, pair[0])
		seconds = append(seconds, pair[1])
	}
	slices.Sort(firsts)
	slices.Sort(seconds)
	seconds = slices.Compact(seconds)
	for _, first := range slices.Compact(firsts) {
		row := pairRow{First: first}
		for _, second := range seconds {
			row.Points = append(row.Points, met[[2]string{first, second}])
		}
		rows = append(rows, row)
	}
	return seconds, rows
}

func groupOf(name string, reached map[string]bool) group {
	missed := slices.DeleteFunc(slices.Sorted(maps.Keys(reached)), func(one string) bool { return reached[one] })
	return group{name, len(reached), missed}
}
