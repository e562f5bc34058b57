package reports

import (
	"cmp"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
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
	// Noise is the standard deviation of the figure within each side: among the runs of the same test case in the same
	// directory. Runs is their number. Noise is 0 if there are fewer than three. It leaves out an outlier, such as a
	// run that collapsed, whose value is then in Caveat.
	Noise float64 `json:"noise,omitempty"`
	Runs  int     `json:"runs"`
	// Caveat qualifies the values. Incomparable says that they were not measured alike, or that one is missing.
	Caveat       string `json:"caveat,omitempty"`
	Incomparable bool   `json:"incomparable,omitempty"`
}

// leastNoise is the number of runs needed to estimate the noise.
const leastNoise = 3

// HasNoise reports whether there were enough runs to estimate the noise.
func (f Figure) HasNoise() bool { return f.Runs >= leastNoise }

// Beyond reports whether the two runs differ by more than two standard deviations.
func (f Figure) Beyond() bool { return f.HasNoise() && math.Abs(f.B-f.A) > 2*f.Noise }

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
	{"a write after a fault", "s", func(s Summary) float64 { return s.Availability.AfterFault.Median.Seconds() }},
	{"all serving after a heal", "s", func(s Summary) float64 { return s.Availability.AfterHeal.Median.Seconds() }},
	{"longest time without a write", "s", func(s Summary) float64 { return s.Availability.Longest.Seconds() }},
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

	sides := [][]Summary{siblings(a, x)}
	if !sameFile(filepath.Dir(a), filepath.Dir(b)) || !sameCase(x, y) {
		sides = append(sides, siblings(b, y))
	}
	return x, y, compareRuns([]Summary{x}, []Summary{y}, sides), nil
}

func sameCase(x, y Summary) bool {
	return x.Workload == y.Workload && Found{Summary: x}.TestCaseKey() == Found{Summary: y}.TestCaseKey()
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

// siblings returns the runs of the same test case in the parent of a run's directory, including that run.
func siblings(dir string, run Summary) (all []Summary) {
	parent := filepath.Dir(dir)
	entries, _ := os.ReadDir(parent) // without siblings, the noise is unknown
	for _, e := range entries {
		if s, err := ReadSummary(filepath.Join(parent, e.Name())); e.IsDir() && err == nil && sameCase(s, run) {
			all = append(all, s)
		}
	}
	return all
}

// compareRuns compares the means of two nonempty groups of runs. sides has the runs that show the noise.
func compareRuns(a, b []Summary, sides [][]Summary) (all []Figure) {
	for _, f := range figures {
		figure := Figure{Name: f.name, Unit: f.unit, A: mean(a, f.of), B: mean(b, f.of)}
		figure.estimateNoise(sides, f.of)
		all = append(all, figure)
	}
	return append(all,
		compareFailover("failover, median", a, b, sides, func(s Summary) float64 { return s.Failover().Median.Seconds() }),
		compareFailover("failover, max", a, b, sides, func(s Summary) float64 { return s.Failover().Most.Seconds() }),
	)
}

// compareFailover compares a statistic of the failover time. Only runs with the same clocks and timeouts are alike.
func compareFailover(name string, a, b []Summary, sides [][]Summary, of func(Summary) float64) Figure {
	i := slices.IndexFunc(a, func(s Summary) bool { return s.Failover().N > 0 && len(timedLike(s, b)) > 0 })
	if i < 0 {
		return Figure{
			Name: name, Unit: "s", A: of(a[0]), B: of(b[0]),
			Incomparable: true, Caveat: "A " + failoverTiming(a[0]) + ", B " + failoverTiming(b[0]),
		}
	}

	model := a[i]
	f := Figure{Name: name, Unit: "s", Caveat: model.TimingCaveat}
	f.A = mean(timedLike(model, a), of)
	f.B = mean(timedLike(model, b), of)

	var alike [][]Summary
	for _, side := range sides {
		alike = append(alike, timedLike(model, side))
	}
	f.estimateNoise(alike, of)
	return f
}

func failoverTiming(s Summary) string {
	if s.Failover().N == 0 {
		return "not measured"
	}
	return cmp.Or(s.TimingCaveat, "with real timing")
}

func timedLike(model Summary, runs []Summary) []Summary {
	timing := failoverTiming(model)
	return slices.DeleteFunc(slices.Clone(runs), func(s Summary) bool { return failoverTiming(s) != timing })
}

func mean(runs []Summary, of func(Summary) float64) float64 {
	m := 0.0
	for i, s := range runs {
		m += (of(s) - m) / float64(i+1) // unlike a sum, this is exact for equal values
	}
	return m
}

// An outlier is more than outlierDeviations standard deviations of all other runs away from the median of its side.
// A few runs often agree by chance, so it must also be below outlierFall or above outlierRise times that median. The
// rise is the larger factor, because durations have long tails.
const (
	outlierDeviations = 6
	outlierFall       = 0.5
	outlierRise       = 3
)

// estimateNoise sets Noise and Runs. One collapsed run among three raises the standard deviation by more than it moves
// the mean, and so would hide itself. An outlier therefore counts only for the mean.
func (f *Figure) estimateNoise(sides [][]Summary, of func(Summary) float64) {
	for _, side := range sides {
		f.Runs += len(side)
	}
	if !f.HasNoise() {
		return
	}
	f.Noise = pooledDeviation(sides, of)

	step := 0.0
	if f.Unit == "" {
		step = 1 // small counts are often equal
	}
	for i, side := range sides {
		if len(side) < leastNoise {
			continue
		}
		side = slices.SortedFunc(slices.Values(side), func(x, y Summary) int { return cmp.Compare(of(x), of(y)) })
		median := of(side[len(side)/2])
		for _, end := range []int{0, len(side) - 1} {
			others := slices.Clone(sides)
			others[i] = slices.Delete(slices.Clone(side), end, end+1)
			noise := pooledDeviation(others, of)

			value := of(side[end])
			large := value < outlierFall*median || value > outlierRise*median
			if large && math.Abs(value-median) > outlierDeviations*max(noise, step) {
				f.Noise = noise
				f.Caveat = strings.TrimPrefix(f.Caveat+"; one run is an outlier, with "+f.Text(value), "; ")
				return
			}
		}
	}
}

// pooledDeviation returns the standard deviation of runs from the mean of their own side, so that a difference between
// the sides does not count as noise. Some side must have two runs.
func pooledDeviation(sides [][]Summary, of func(Summary) float64) float64 {
	squares := 0.0
	freedom := 0
	for _, side := range sides {
		freedom += max(len(side)-1, 0)

		m := mean(side, of)
		for _, s := range side {
			d := of(s) - m
			squares += d * d
		}
	}
	return math.Sqrt(squares / float64(freedom))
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
