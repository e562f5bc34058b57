package page

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
)

// checkerLines returns the text of the first line of each row in "What was checked".
func checkerLines(page string) (lines []string) {
	tag := regexp.MustCompile(`<[^>]*>`)
	for _, m := range regexp.MustCompile(`<summary>(<b>.*?)</summary>`).FindAllStringSubmatch(page, -1) {
		lines = append(lines, tag.ReplaceAllString(m[1], ""))
	}
	return lines
}

func TestTheLineOfLinearDescribesTheKeyOfTheStory(t *testing.T) {
	b := reportstest.NewBuilder(t)
	for _, key := range []string{"a", "b"} {
		b.Op(0, "write", "n1", key, "1", "1", history.OK)
		b.Op(0, "write", "n1", key, "2", "2", history.OK)
	}
	b.Op(1, "read", "n2", "b", "", "1", history.OK)
	b.Op(1, "read", "n3", "a", "", "1", history.OK)
	for _, trouble := range []string{"", "out of paper"} {
		page := render(t, &b.History, trouble)
		require.Regexp(t, `</h1>\s*<p class="\w+">Stale read: n2 returned 1`, page)
		require.Contains(t, strings.Join(checkerLines(page), "\n"), "linear invalid key b: n2 returned 1")
		require.Contains(t, page, "all 2 findings</summary><p>key a is not linearizable")
	}
}

func TestTheLineOfAnyCheckerFollowsTheStory(t *testing.T) {
	finding := func(anomaly, key string, at time.Duration) checking.Finding {
		return checking.Finding{Anomaly: checking.Anomaly{Name: anomaly, Why: anomaly}, Key: key, At: at}
	}
	result := func(checker, workload string, findings ...checking.Finding) checking.Result {
		return checking.Result{
			Checker: checker, Workload: workload, Verdict: checking.Invalid, Why: "summary", Findings: findings,
		}
	}
	stale := finding(checking.StaleRead, "a", 1)
	lost := finding(checking.LostWrite, "b", 2)
	lostLater := finding(checking.LostWrite, "c", 3)

	for name, c := range map[string]struct {
		results []checking.Result
		want    []string
	}{
		"one finding": {
			[]checking.Result{result("kv", "", lost)},
			[]string{"kv invalid summary"},
		},
		"the earliest of the worst": {
			[]checking.Result{result("kv", "", stale, lostLater, lost)},
			[]string{"kv invalid key b: lost write"},
		},
		"no key": {
			[]checking.Result{result("kv", "", stale, finding(checking.LostWrite, "", 2))},
			[]string{"kv invalid lost write"},
		},
		"two checkers": {
			[]checking.Result{result("kv", "", stale, lostLater), result("own", "", stale, lost)},
			[]string{"kv invalid summary", "own invalid key b: lost write"},
		},
		"two workloads": {
			[]checking.Result{result("kv", "x", stale, lostLater), result("kv", "y", stale, lost)},
			[]string{"kv (x) invalid summary", "kv (y) invalid key b: lost write"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var page strings.Builder
			run := reports.Run{Dir: t.TempDir(), History: &history.History{}, Results: c.results}
			require.NoError(t, draw(&page, run, nil))
			require.Equal(t, c.want, checkerLines(page.String()))
		})
	}
}

func TestAPlantedBugIsFoundOrMissed(t *testing.T) {
	for read, want := range map[string]string{
		"1": "planted found the planted bug stale was found",
		"2": "planted missed the planted bug stale was not found",
	} {
		b := reportstest.NewBuilder(t)
		test := history.Test{Version: 1, Bug: "stale", Checkers: []string{"linear"}}
		b.Note(history.Controller, history.FTest, "", test)
		b.Op(0, "write", "n1", "k", "1", "1", history.OK)
		b.Op(0, "write", "n1", "k", "2", "2", history.OK)
		b.Op(1, "read", "n2", "k", "", read, history.OK)
		require.Contains(t, checkerLines(render(t, &b.History, "")), want)
	}
}
