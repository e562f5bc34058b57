package page

import (
	"math"
	"slices"
	"time"
)

// fold is a time axis that compresses quiet periods, because relevant events may last a millisecond and lie seconds
// apart. The distance between two points grows with the logarithm of the time between them.
type fold struct {
	points []time.Duration
	xs     []float64
}

func newFold(points []time.Duration, left, right float64) fold {
	f := fold{points: slices.Compact(slices.Sorted(slices.Values(points)))}
	weights := make([]float64, len(f.points))
	total := 0.0
	for i := 1; i < len(f.points); i++ {
		total += 1 + math.Log2(1+float64(f.points[i]-f.points[i-1])/float64(5*time.Millisecond))
		weights[i] = total
	}
	for _, w := range weights {
		f.xs = append(f.xs, left+(right-left)*w/max(total, 1))
	}
	return f
}

// x returns the position of a time, clamped to the ends of the axis.
func (f fold) x(t time.Duration) float64 {
	i, found := slices.BinarySearch(f.points, t)
	switch {
	case found:
		return f.xs[i]
	case i == 0:
		return f.xs[0]
	case i == len(f.points):
		return f.xs[i-1]
	}
	from, to := f.points[i-1], f.points[i]
	return f.xs[i-1] + (f.xs[i]-f.xs[i-1])*float64(t-from)/float64(to-from)
}
