package reproducer

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/cmd/internal/child"
	"github.com/sunder-dev/sunder/reports"
)

func TestARateBelongsToItsStepsAndSettings(t *testing.T) {
	const text = `
finding: linear/stale-read
target: etcd@v3.7.5
flags: {nodes: 3, target-flag: "a=1,b=2"}
schedule:
  every: 2s
  faults:
    - at 1s isolate n1 for 1s
    - {at: 2s, fault: {family: loss, deeds: [{deed: loss, with: {share: 0.0000001}}]}}
`
	read := func(text string) Reproducer {
		r, err := Read(writeFile(t, filepath.Join(t.TempDir(), File), text))
		require.NoError(t, err)
		return r
	}
	measured := read(text)
	measured.Rate = Rate{Hits: 5, Tries: 5, Of: measured.checksum()}
	written, err := measured.encode()
	require.NoError(t, err)
	require.True(t, read(string(written)).IsMeasured())
	require.Contains(t, string(written), "0.0000001")
	require.False(t, read(text+"rate: {hits: 5, tries: 5}").IsMeasured(), "an earlier release did not say what it measured")

	for _, c := range []struct {
		old, changed string
		holds        bool
	}{
		{"isolate n1", "isolate n2", false},
		{"0.0000001", "0.1", false},
		{"every: 2s", "every: 3s", false},
		{"nodes: 3", "nodes: 5", false},
		{"nodes: 3", "nodes: 3, rate: 10", false},
		{"b=2", "b=3", false},
		{"stale-read", "lost-write", false},
		{`"a=1,b=2"`, "[b=2, a=1]", true},
		{"for 1s", "for  1s # a comment", true},
		{"v3.7.5", "v3.7.6", false},
		{"nodes: 3", "nodes: 3, bug: other", false},
	} {
		edited := read(strings.Replace(text, c.old, c.changed, 1))
		edited.Rate = measured.Rate
		require.Equal(t, c.holds, edited.IsMeasured(), c.changed)
	}
}

func TestARateIsMeasuredAgainOnAnotherFleet(t *testing.T) {
	tester := Tester{Runner: inTurn(t, clean(func(s *reports.Summary) { s.Fleet = "docker" }))}
	r := Reproducer{Finding: finding, Rate: Rate{Hits: 5, Tries: 5, Fleet: "netns"}}
	var fleets []string
	answer, err := tester.Repeat(t.Context(), []Reproducer{r}, 20, func(fleet string) (Rate, error) {
		fleets = append(fleets, fleet)
		return Rate{Tries: 5, Fleet: fleet}, nil
	})
	require.NoError(t, err)
	require.Equal(t, []string{"docker"}, fleets)
	require.Contains(t, answer.String(), "cannot tell: 5 clean runs, but the reproducer does not work here")
}

func TestAllTriesAreMadeOnRequest(t *testing.T) {
	for tries, want := range map[int]string{5: "rates above 46 %", 39: "rates above 8 %", 100: "reproduced: try 40"} {
		tester := Tester{Runner: inTurn(t, append(slices.Repeat([]child.Ended{clean(nil)}, 39), invalid(finding))...)}
		tester.Persistent = true
		answer, err := tester.Repeat(t.Context(), []Reproducer{{Finding: finding, Rate: Rate{Hits: 5, Tries: 5}}}, tries, nil)
		require.NoError(t, err)
		require.Contains(t, answer.String(), want)
	}
}

func TestARareBugIsMeasuredUntilItHasHits(t *testing.T) {
	rare := append(slices.Repeat([]child.Ended{clean(nil)}, 9), invalid(finding))
	tester := Tester{Runner: inTurn(t, slices.Repeat(rare, 10)...)}
	rate, _, err := tester.Measure(t.Context(), []Reproducer{{Finding: finding}}, FreshTries, 100)
	require.NoError(t, err)
	require.Equal(t, "3 of 30 tries", rate.String())
}

func TestARateBelongsToTheContentOfItsFiles(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "consul.hcl"), "a = 1")
	r, err := Read(writeFile(t, filepath.Join(dir, File), "finding: a/b\nflags: {server-config: consul.hcl}"))
	require.NoError(t, err)
	r = r.WithRate(Rate{Hits: 5, Tries: 5, Fleet: "netns"})
	require.Empty(t, r.Doubts(r.RunFlags("").with("fleet", "auto")))

	writeFile(t, filepath.Join(dir, "consul.hcl"), "a = 2")
	require.False(t, r.IsMeasured())
	require.Equal(t, []string{
		"it differs from its reproducer in --consistency-model, --target-flag and --fleet",
		"its reproducer was edited after its rate was measured",
	}, r.Doubts(r.RunFlags("").Merge(Flags{"fleet": "docker", "target-flag": "a=1", "consistency-model": "sequential"})))
}

func TestOnlyABuiltInExampleIsTrusted(t *testing.T) {
	require.Empty(t, Reproducer{Target: "example:galera"}.Starts())
	require.Equal(t, []string{"the target file example:t.yaml"}, Reproducer{Target: "example:t.yaml"}.Starts())
}
