//go:build integration

package search

import (
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/record"
	"github.com/sunder-dev/sunder/cmd/internal/record/recordtest"
	"github.com/sunder-dev/sunder/reports"
)

// The second run has a violation, and all others are valid. Each write of the job, and of its merge, fails in turn.
func TestAFaultAtEveryWrite(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind record.Kind
		jobs int
	}{{record.Suite, 1}, {record.Search, 1}, {record.Search, 3}} {
		for _, faultKind := range []faultKind{kill, fullDisk} {
			for write, more := 1, true; more; write++ {
				more = false
				f := fault{faultKind, write}
				test := func(t *testing.T) {
					s := newSimulation(t, 0, c.kind)
					s.jobs = c.jobs
					s.next = func() (run recordtest.Run) {
						if s.runs == 1 {
							run.Signatures = []string{"log/a"}
						}
						return run
					}
					dir := filepath.Join(s.root, "job")
					shown, hitJob := s.job(dir, 0, f)
					s.retryInPlace(dir, shown)
					shown, _ = s.job(dir, 0, fault{})
					if faultKind == kill {
						require.Zero(t, shown.Count(reports.Broken), "a kill alone causes no error")
					}
					_, _, hitMerge := s.merge([]string{dir}, f)
					require.True(t, s.violated)
					more = hitJob || hitMerge
				}
				t.Run(fmt.Sprint(c, f), func(t *testing.T) {
					if c.jobs > 1 {
						synctest.Test(t, test)
					} else {
						test(t)
					}
				})
			}
		}
	}
}
