// Package planting measures the checkers' blind spots. Its test plants certain violations at random places in
// recorded runs, which have real faults, elections and tolerated bugs, and counts those that are not found. It
// then plants more just after elections, injected errors and changes of members, where excuses apply.
//
// The first event of each history in testdata has the command that recorded it. To add one, copy the history of a short
// run there. The runs in testdata/situations consist of such events, and are used only for the second part.
package planting
