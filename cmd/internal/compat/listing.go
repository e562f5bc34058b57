package compat

import (
	"slices"
	"strings"
)

// Listing joins lines in sorted order, without duplicates.
func Listing(lines []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(lines))), "\n") + "\n"
}

// Lines splits a listing.
func Lines(listing string) []string {
	return strings.FieldsFunc(listing, func(r rune) bool { return r == '\n' })
}

// Missing returns the lines of a released listing that the current one lacks.
func Missing(released, current string) []string { return without(Lines(released), Lines(current)) }

func without(all, some []string) []string {
	return slices.DeleteFunc(all, func(s string) bool { return slices.Contains(some, s) })
}
