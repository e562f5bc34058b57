//go:build !race

package sim

const defaultSeeds = 1000 // make sim has more
