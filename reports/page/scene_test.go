package page

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/sunder-dev/sunder/checkers"
	"github.com/sunder-dev/sunder/checkers/checking"
	"github.com/sunder-dev/sunder/harness/history"
	"github.com/sunder-dev/sunder/reports/story"
)

// sceneOf draws the story of a recorded history.
func sceneOf(t *testing.T, path string) (*story.Story, *drawing) {
	h, _, err := history.ReadFile(path)
	require.NoError(t, err)
	results, err := checkers.Default().Run(t.Context(), h, checkers.ForHistory(h), checking.Options{})
	require.NoError(t, err)
	s := story.Of(h, results)
	p := Page{Results: results, leaders: leadersOf(h), faults: h.Notes().Faults}
	return s, p.drawScene(h, s)
}

// Most of these runs have the default nemesis, whose faults overlap.
func TestScenesAreLegible(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join("..", "story", "testdata", "recorded", "*"))
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			s, d := sceneOf(t, path)
			extent := func(l label) (from, to float64) {
				from = l.X - map[string]float64{"middle": 0.5, "end": 1}[l.Anchor]*widthOf(l.Text)
				return from, from + widthOf(l.Text)
			}
			for i, a := range d.Texts {
				from, to := extent(a)
				require.True(t, from >= 0 && to <= d.W, "%q is outside", a.Text)
				for _, b := range d.Texts[:i] {
					begin, end := extent(b)
					require.False(t, max(a.Y-b.Y, b.Y-a.Y) < 10 && from < end && begin < to, "%q overprints %q", a.Text, b.Text)
				}
			}
			for i, f := range s.Facts {
				require.True(t, slices.ContainsFunc(d.Texts, func(l label) bool {
					return l.Class == "onnumber" && l.Text == strconv.Itoa(i+1)
				}), "%s: not drawn", f.Text)
			}
			culprit := s.Facts[slices.IndexFunc(s.Facts, func(f story.Fact) bool { return f.Culprit })]
			drawn, explained := map[string]bool{}, map[string]bool{}
			for _, r := range d.Rects {
				class, inLegend := strings.CutSuffix(r.Class, " legend")
				switch kind := strings.Fields(class)[0]; {
				case inLegend:
					explained[class] = true
					continue
				case class != "number" && kind != "op" && kind != "ground" && kind != "instant":
					drawn[class] = true
				}
				if strings.Contains(class, "culprit") {
					require.Equal(t, culprit.Text, r.Title, "only the culprit is marked")
				}
			}
			require.Equal(t, drawn, explained, "the legend explains what is drawn, and nothing else")
		})
	}
}

func TestADeposedLeaderAndItsFaultsAreDrawn(t *testing.T) {
	_, d := sceneOf(t, filepath.Join("..", "story", "testdata", "recorded", "read-unconfirmed.jsonl.zst"))
	count := make(map[string]int)
	for _, r := range d.Rects {
		// The scene begins with the last restart of n4, so it also has an earlier deposed leader.
		if r.Class != classDeposed || strings.HasPrefix(r.Title, "n4 ") {
			count[r.Class]++
		}
	}
	for _, class := range []string{classDeposed, classCut, classPaused} {
		require.Equal(t, 1, count[class], "%s: in the lane of n4 only", class)
	}
}
