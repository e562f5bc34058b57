// Package liveness checks that a cluster kept running and recovered, and that the run tested enough for a pass to mean
// something. [Checkers] lists the checkers.
//
// Users select these checkers by name in package checkers, and need this package only for the measurements
// of [Measure].
package liveness
