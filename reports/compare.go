package reports

import (
	"cmp"
	"maps"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// Figure is one measurement of two runs. The JSON output of "sunder compare" lists these in "figures", and has each
// run's [Summary] in "a" and "b".
type Figure struct {
	Name string  `json:"name"` // the quantity that was measured
	A    float64 `json:"a"`    // its value in the first run
	B    float64 `json:"b"`    // its value in the second run
	// Unit is "s", "/s" or empty.
	Unit string `json:"unit,omitempty"`
	// Noise is the standard deviation of the figure across similar runs: all runs of the same test cases in the same
	// directories. Runs is their number. Noise is 0 if there are fewer than three.
	Noise float64 `json:"noise,omitempty"`
	Runs  int     `json:"runs"`
	// Caveat qualifies the values. Incomparable says that they were not measured alike, or that one is missing.
	Caveat       string `json:"caveat,omitempty"`
	Incomparable bool   `json:"incomparable,omitempty"`
	// Superseded marks a figure that is kept only for programs that read it.
	Superseded bool `json:"superseded,omitempty"`
}

// leastNoise is the number of runs needed to estimate the noise.
const leastNoise = 3

// Beyond reports whether the two runs differ by more than two standard deviations.
func (f Figure) Beyond() bool { return f.Runs >= leastNoise && math.Abs(f.B-f.A) > 2*f.Noise }

// supersededFigure leaves out the slowest failovers.
const supersededFigure = "a new leader after a fault"

// figures are the measurements that [Compare] compares.
var figures = []struct {
	name, unit string
	of         func(Summary) float64
}{
	{"operations that succeeded", "", func(s Summary) float64 { return float64(s.OK) }},
	{"operations in doubt", "", func(s Summary) float64 { return float64(s.Info) }},
	{"operations per second", "/s", func(s Summary) float64 { return s.Rate }},
	{"99th percentile of latency", "s", func(s Summary) float64 { return s.P99.Seconds() }},
	{"faults", "", func(s Summary) float64 { return float64(s.Faults) }},
	{supersededFigure, "s", func(s Summary) float64 { return s.NewLeader.Seconds() }},
	{"a success after a fault", "s", func(s Summary) float64 { return s.Availability.AfterFault.Median.Seconds() }},
	{"a success after a heal", "s", func(s Summary) float64 { return s.Availability.AfterHeal.Median.Seconds() }},
	{"longest time without a success", "s", func(s Summary) float64 { return s.Availability.Longest.Seconds() }},
	{"checking", "s", func(s Summary) float64 { return s.Check.Seconds() }},
	{"faults that were maintenance", "", func(s Summary) float64 { return float64(s.Maintenance) }},
}

// Compare compares the runs in two directories. Sibling directories with runs of the same test cases show how much each
// figure varies by chance.
func Compare(a, b string) (x, y Summary, all []Figure, err error) {
	for _, one := range []struct {
		dir *string
		to  *Summary
	}{{&a, &x}, {&b, &y}} {
		if *one.dir, err = filepath.EvalSymlinks(*one.dir); err != nil { // it may be runs/latest
			return x, y, nil, err
		}
		if *one.to, err = ReadSummary(*one.dir); err != nil {
			return x, y, nil, err
		}
	}
	others := map[string]Summary{}
	for _, one := range []struct {
		dir string
		of  Summary
	}{{a, x}, {b, y}} {
		parent := filepath.Dir(one.dir)
		entries, _ := os.ReadDir(parent) // without siblings, the noise is unknown
		for _, e := range entries {
			dir := filepath.Join(parent, e.Name())
			if s, err := ReadSummary(dir); e.IsDir() && err == nil &&
				(Found{Summary: s}).Cell() == (Found{Summary: one.of}).Cell() {
				others[dir] = s
			}
		}
	}
	for _, f := range figures {
		figure := Figure{Name: f.name, Unit: f.unit, A: f.of(x), B: f.of(y), Runs: len(others)}
		if len(others) >= leastNoise {
			figure.Noise = deviation(others, f.of)
		}
		figure.Superseded = f.name == supersededFigure
		all = append(all, figure)
	}
	return x, y, append(all,
		compareFailover("failover, median", x, y, others, func(s Summary) float64 { return s.Failover().Median.Seconds() }),
		compareFailover("failover, max", x, y, others, func(s Summary) float64 { return s.Failover().Most.Seconds() }),
	), nil
}

// compareFailover compares a statistic of the failover time. Only runs with the same clocks and timeouts are alike.
func compareFailover(name string, x, y Summary, others map[string]Summary, of func(Summary) float64) Figure {
	f := Figure{Name: name, Unit: "s", A: of(x), B: of(y), Caveat: x.TimingCaveat}
	measured := func(s Summary) string {
		if s.Failover().N == 0 {
			return "not measured"
		}
		return cmp.Or(s.TimingCaveat, "with real timing")
	}
	if x.Failover().N == 0 || measured(x) != measured(y) {
		f.Incomparable, f.Caveat = true, "A "+measured(x)+", B "+measured(y)
		return f
	}
	alike := maps.Clone(others)
	maps.DeleteFunc(alike, func(_ string, s Summary) bool { return measured(s) != measured(x) })
	f.Runs = len(alike)
	if f.Runs >= leastNoise {
		f.Noise = deviation(alike, of)
	}
	return f
}

func deviation(runs map[string]Summary, of func(Summary) float64) float64 {
	sum, squares, n := 0.0, 0.0, float64(len(runs))
	for _, s := range runs {
		v := of(s)
		sum += v
		squares += v * v
	}
	return math.Sqrt(max(0, (squares-sum*sum/n)/(n-1)))
}

// Text formats a value of the figure with its unit.
func (f Figure) Text(v float64) string {
	if f.Unit != "s" {
		return strconv.FormatFloat(math.Round(v), 'f', -1, 64) + f.Unit
	}
	d := time.Duration(v * float64(time.Second))
	if d >= time.Second {
		return d.Round(10 * time.Millisecond).String()
	}
	return d.Round(100 * time.Microsecond).String()
}
