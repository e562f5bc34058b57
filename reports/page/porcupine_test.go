package page

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports"
	"github.com/sunder-dev/sunder/reports/reportstest"
	"github.com/sunder-dev/sunder/reports/story"
)

func TestAReportLinksToTheRejectedKey(t *testing.T) {
	key := strings.Repeat("k", 300) // longer than a finding keeps it
	b := reportstest.NewBuilder(t)
	b.Op(0, "read", "n1", key, "", "null", history.OK)
	b.Op(0, "write", "n1", key, "1", "1", history.OK)
	b.Op(0, "read", "n1", key, "", "1", history.OK)

	dir := t.TempDir()
	report := func(initial string) string {
		options := checking.Options{Initial: []byte(initial)}
		results, err := checkers.Default().Run(t.Context(), &b.History, []string{"linear"}, options)
		require.NoError(t, err)
		require.NoError(t, Write(reports.Run{Dir: dir, History: &b.History, Results: results}, nil))
		text, err := os.ReadFile(filepath.Join(dir, reports.HTMLFile))
		require.NoError(t, err)
		return string(text)
	}

	require.Contains(t, report("0"), `href="porcupine.html"`)
	picture, err := os.ReadFile(filepath.Join(dir, reports.PorcupineFile))
	require.NoError(t, err)
	require.Contains(t, string(picture), "is NOT linearizable")

	require.NotContains(t, report(""), "porcupine.html")
	require.NoFileExists(t, filepath.Join(dir, reports.PorcupineFile))
}

func TestPorcupineTellsTheStory(t *testing.T) {
	b := reportstest.NewBuilder(t)
	b.Note(history.Observer, history.FClaim, "n1", history.Claim{Term: 1, Source: "log"})
	b.Fault(0, "earlier", `{}`, history.Info, "no effect was seen")
	b.Heal(0)
	for _, key := range []string{"first", "second", "legal"} {
		b.Op(0, "write", "n1", key, "1", "1", history.OK)
		b.Op(0, "write", "n1", key, "2", "2", history.OK)
	}
	b.Fault(1, "isolate", `{"nodes":["n2"]}`, history.OK, "")
	b.Op(1, "read", "n2", "second", "", "1", history.OK)
	b.Op(2, "read", "n3", "first", "", "1", history.OK)
	b.Heal(1)
	b.History.Remark("ignored fields: <x>")
	results, err := checkers.Default().Run(t.Context(), &b.History, []string{"linear"}, checking.Options{})
	require.NoError(t, err)
	headline := story.Of(&b.History, results).Headline
	require.Contains(t, headline, "n2 returned 1")

	for _, c := range []struct {
		key        *string
		shown      string
		note       string
		has, hasNo []string
	}{
		{nil, "second", "process 1 at n2). " + headline, []string{"isolate: ", "n1 leads term 1"}, []string{"earlier (not"}},
		{new("first"), "first", "The wrong call is read -> 1 (event 21, process 2 at n3)", []string{"n3: read"}, nil},
		{new("legal"), "legal", "another one. " + headline, nil, []string{"isolate: ", `"Tag":"wrong call"`}},
	} {
		t.Run(c.shown, func(t *testing.T) {
			v, err := Porcupine(t.Context(), &b.History, results, c.key, checking.Options{})
			require.NoError(t, err)
			require.Equal(t, c.shown, v.Key)
			require.Contains(t, v.Note, c.note)
			require.Contains(t, v.HTML, "Remark: ignored fields: &lt;x&gt;.")
			for _, text := range c.has {
				require.Contains(t, v.HTML, text)
			}
			for _, text := range c.hasNo {
				require.NotContains(t, v.HTML, text)
			}
		})
	}
}
