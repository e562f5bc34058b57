// Package checkbench measures `sunder check` as a whole process, beside a reference in the same run. It has only
// benchmarks and their seeded generators of histories; docs/project/results.md has the current figures.
//
// The goals are at most twice the CPU time of sha256sum for registers, and at most 12 times the cost for 10 times the
// input.
package checkbench
