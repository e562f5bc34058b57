//go:build !race && integration

package sim

const defaultSeeds = 1000 // make sim has more
