// Package planting measures the checkers' blind spots. Its test plants certain violations at random places in
// recorded runs, which have real faults, elections and tolerated bugs, and counts those that are not found.
//
// The first event of each history in testdata has the command that recorded it. To add one, copy the history of a short
// run there.
package planting
