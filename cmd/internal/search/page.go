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

	"github.com/sunder-dev/sunder/cmd/internal/ledger"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/view"
)

// PageFile is the name of a search's page.
const PageFile = "search.html"

//go:embed templates
var templates embed.FS

var pageTemplate = view.Parse("search.html.tmpl", templates)

// page is the data of the template.
type page struct {
	*ledger.Ledger
	Result reports.Suite
	// Current has the findings of the result, and Earlier the other ones of the ledger.
	Current, Earlier []findingRow
	Charts           []chart
	Latest           []ledger.Search // newest first
	Seconds          []string        // the columns of Pairs
	Pairs            []pairRow
	Packages, Groups []group
}

type findingRow struct {
	ledger.Finding
	Signature string
	Runs      int    // in the searches that the ledger remembers
	Link      string // to the report of a run, if it is in this directory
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

// A group has the failpoints of a package, or related features.
type group struct {
	Name   string
	All    int
	Missed []string
}

// Reached returns how many of the group were reached.
func (g group) Reached() int { return g.All - len(g.Missed) }

// WritePage writes the page of a search, or of merged searches, into its directory.
func WritePage(dir string, l *ledger.Ledger, result reports.Suite) error {
	const mostSearches = 30
	p := page{Ledger: l, Result: result, Charts: charts(l), Packages: packages(l.Failpoints)}
	p.Latest = slices.Clone(l.Searches[max(0, len(l.Searches)-mostSearches):])
	slices.Reverse(p.Latest)
	for _, signature := range slices.Sorted(maps.Keys(l.Findings)) {
		row := findingRow{Finding: l.Findings[signature], Signature: signature}
		for _, s := range l.Searches {
			row.Runs += s.Found[signature]
		}
		if link := row.Dir + "/" + reports.HTMLFile; filepath.IsLocal(link) {
			if _, err := os.Stat(filepath.Join(dir, link)); err == nil {
				row.Link = link
			}
		}
		if slices.ContainsFunc(result.Outcomes, func(o reports.Outcome) bool { return o.Name == signature }) {
			p.Current = append(p.Current, row)
		} else {
			p.Earlier = append(p.Earlier, row)
		}
	}
	p.Seconds, p.Pairs = pairs(l)
	for _, name := range slices.Sorted(maps.Keys(l.Features)) {
		p.Groups = append(p.Groups, groupOf(name, l.Features[name]))
	}
	return reports.ReplaceFile(filepath.Join(dir, PageFile), func(w io.Writer) error { return pageTemplate.Execute(w, p) })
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
		{"failpoints reached", func(s ledger.Sample) int { return s.Failpoints }},
		{"different overlaps", func(s ledger.Sample) int { return s.Overlaps }},
		{"findings", func(s ledger.Sample) int { return s.Findings }},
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

func pairs(l *ledger.Ledger) (seconds []string, rows []pairRow) {
	if len(l.Failpoints) == 0 {
		return nil, nil
	}
	firsts, seconds := l.Overlaps.Operations()
	for _, first := range firsts {
		row := pairRow{first, make([]int, len(seconds))}
		for point, counts := range l.Overlaps[first] {
			for i, second := range seconds {
				if point != "" && counts[second] > 0 {
					row.Points[i]++
				}
			}
		}
		rows = append(rows, row)
	}
	return seconds, rows
}

// packages groups failpoints by package, those with the most missed ones first.
func packages(passed map[string]bool) (all []group) {
	byPackage := map[string]map[string]bool{}
	for point, ok := range passed {
		name := packageOf(point)
		if byPackage[name] == nil {
			byPackage[name] = map[string]bool{}
		}
		byPackage[name][point] = ok
	}
	for name, points := range byPackage {
		all = append(all, groupOf(name, points))
	}
	slices.SortFunc(all, func(a, b group) int { return cmp.Or(len(b.Missed)-len(a.Missed), cmp.Compare(a.Name, b.Name)) })
	return all
}

func groupOf(name string, reached map[string]bool) group {
	missed := slices.DeleteFunc(slices.Sorted(maps.Keys(reached)), func(one string) bool { return reached[one] })
	return group{name, len(reached), missed}
}

// packageOf returns the top-level package in the name of a generated failpoint, such as "storage" in
// "storage.mvcc.store.Compact.1". The rest of the name does not say where a deeper package ends and a type begins.
func packageOf(point string) string {
	name, _, generated := strings.Cut(point, ".")
	if !generated {
		return "placed by the server's authors"
	}
	return name
}
