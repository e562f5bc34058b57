// Package consistency checks the answers that clients got from a store: registers, sets, transactions, revisions,
// watches and trees of keys. [Checkers] lists the checkers.
//
// Users select these checkers by name in package checkers, and need this package only to decode a [Cycle].
package consistency
