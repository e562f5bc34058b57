// Package lists filters slices without changing them.
package lists

import "slices"

// Filter returns a copy of list with only the elements that keep accepts.
func Filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(e T) bool { return !keep(e) })
}

// Without returns a copy of list without the given elements.
func Without[T comparable](list []T, drop ...T) []T {
	return Filter(list, func(e T) bool { return !slices.Contains(drop, e) })
}
