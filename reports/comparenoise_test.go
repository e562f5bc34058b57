package reports

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// compareValues compares two nights whose runs have these values of the figure with a unit.
func compareValues(unit string, a, b []float64) Figure {
	of := func(s Summary) float64 { return s.Rate }
	sides := make([][]Summary, 2)
	for i, values := range [][]float64{a, b} {
		for _, v := range values {
			sides[i] = append(sides[i], Summary{Rate: v})
		}
	}
	f := Figure{Unit: unit, A: mean(sides[0], of), B: mean(sides[1], of)}
	f.estimateNoise(sides, of)
	return f
}

func TestAnOutlierIsNoNoise(t *testing.T) {
	steady := []float64{100, 103, 97}
	for name, tt := range map[string]struct {
		unit    string
		a, b    []float64
		outlier string
	}{
		"collapsed tonight":       {"/s", steady, []float64{101, 10, 98}, "10/s"},
		"collapsed yesterday":     {"/s", []float64{0, 101, 98}, steady, "0/s"},
		"two of three collapsed":  {"/s", steady, []float64{11, 10, 98}, "98/s"},
		"one run to compare with": {"/s", []float64{100}, []float64{101, 10, 98}, "10/s"},
		"a long outage":           {"s", []float64{1, 1.2, 0.9}, []float64{1.1, 30, 1}, "30s"},
		"many errors":             {"", []float64{0, 0, 0}, []float64{0, 500, 0}, "500"},
		"one error":               {"", []float64{0, 0, 0}, []float64{0, 1, 0}, ""},
		"a little slower":         {"/s", []float64{100, 100, 100}, []float64{100, 90, 100}, ""},
		"collapses every night":   {"/s", []float64{100, 12, 97}, []float64{101, 10, 98}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := compareValues(tt.unit, tt.a, tt.b)
			require.Equal(t, len(tt.a)+len(tt.b), f.Runs)
			require.Equal(t, tt.outlier != "", f.Beyond(), f)
			if tt.outlier == "" {
				require.Empty(t, f.Caveat)
			} else {
				require.Equal(t, "one run is an outlier, with "+tt.outlier, f.Caveat)
			}
		})
	}
}

// Both nights have three runs from one distribution. Two standard deviations alone mark 7 % of such normal pairs.
func TestFalseAlarmsOfCompareStayRare(t *testing.T) {
	if testing.Short() {
		t.Skip("slow under the race detector")
	}
	r := rand.New(rand.NewPCG(1, 2))
	normal := func(deviation float64) func() float64 {
		return func() float64 { return 100 + deviation*r.NormFloat64() }
	}
	skewed := func() float64 { return math.Exp(0.4 * r.NormFloat64()) }
	poisson := func() (n float64) {
		for at := r.ExpFloat64(); at < 2; at += r.ExpFloat64() {
			n++
		}
		return n
	}
	for _, tt := range []struct {
		name, unit  string
		next        func() float64
		maxOutliers float64
		minFound    float64 // of the nights in which one run has a tenth of its value
	}{
		{"steady rate", "/s", normal(5), 0, 0.98},
		{"noisy rate", "/s", normal(10), 0.001, 0.7},
		{"skewed latency", "s", skewed, 0.04, 0},
		{"small count", "", poisson, 0.005, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			const nights = 2000
			var marked, outliers, found float64
			for range nights {
				a := []float64{tt.next(), tt.next(), tt.next()}
				b := []float64{tt.next(), tt.next(), tt.next()}
				f := compareValues(tt.unit, a, b)
				if f.Beyond() {
					marked++
				}
				if f.Caveat != "" {
					outliers++
				}

				collapsed := slices.Clone(b)
				collapsed[0] /= 10
				if compareValues(tt.unit, a, collapsed).Beyond() {
					found++
				}
			}
			t.Logf("of %d nights: %.0f marked, %.0f with an outlier, %.0f collapses found", nights, marked, outliers, found)
			require.LessOrEqual(t, marked/nights, 0.09)
			require.LessOrEqual(t, outliers/nights, tt.maxOutliers)
			require.GreaterOrEqual(t, found/nights, tt.minFound)
		})
	}
}
