// Package random has the random choices that faults and schedulers share.
package random

import (
	"math"
	"math/rand/v2"
	"slices"
)

// OneOf returns one of the choices, each with the same probability.
func OneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// Or returns given, or one of the choices if given is empty.
func Or(r *rand.Rand, given string, choices []string) string {
	if given != "" {
		return given
	}
	return OneOf(r, choices...)
}

// Shuffled returns a copy of list in random order.
func Shuffled[T any](r *rand.Rand, list []T) []T {
	s := slices.Clone(list)
	r.Shuffle(len(s), func(i, j int) { s[i], s[j] = s[j], s[i] })
	return s
}

// LogUniform returns a number between low and high whose logarithm is uniformly distributed.
func LogUniform(r *rand.Rand, low, high float64) float64 {
	return low * math.Pow(high/low, r.Float64())
}
