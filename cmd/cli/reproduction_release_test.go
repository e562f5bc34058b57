//go:build release

package cli

import (
	"flag"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/search"
)

var reproducedBugs = flag.String("reproduction.bugs", "", "planted bugs for BenchmarkReproduction, joined by commas")

// BenchmarkReproduction searches for each bug until the first finding, and reports how often the command that the
// search ends with shows that finding again.
func BenchmarkReproduction(b *testing.B) {
	const budget, patience = 9 * time.Minute, 2 * time.Minute // a third of the budget is for shrinking
	a := app{Catalogue: Default()}
	for _, bug := range a.targets().Bugs() {
		if !strings.Contains(","+*reproducedBugs+",", ","+bug.Name+",") {
			continue
		}
		b.Run(bug.Name, func(b *testing.B) {
			args := []string{"--profile=search", "--time-limit=15s", "--fail-fast", "--target=" + bug.Target, "--bug=" + bug.Name}
			s, err := a.newSearch(args, budget)
			require.NoError(b, err)
			require.NoError(b, a.prepare(b.Context(), args, io.Discard))
			s.Out, s.Seed, s.Say = b.TempDir(), 1, b.Logf
			s.Enough = func(r search.Run) bool { return len(r.New) > 0 || r.Elapsed > patience }
			result, err := s.Run(b.Context())
			require.NoError(b, err)
			b.ReportMetric(float64(len(result.Findings)), "signatures")
			for _, f := range result.Findings {
				if f.Reproducer != "" {
					b.Log(f.Command)
					b.ReportMetric(float64(f.RateHits), "reproduced")
					b.ReportMetric(float64(f.RateRuns), "tries")
				}
			}
		})
	}
}
