package harness

import "slices"

// filter returns a copy of list with only the elements that keep accepts.
func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(e T) bool { return !keep(e) })
}

// without returns a copy of list without the given elements.
func without[T comparable](list []T, drop ...T) []T {
	return filter(list, func(e T) bool { return !slices.Contains(drop, e) })
}
