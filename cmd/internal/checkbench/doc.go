// Package checkbench measures `sunder check` as a whole process, beside a reference in the same run. It has only
// benchmarks and their seeded generators of histories; docs/measurements.md has the aims and the current figures.
package checkbench
