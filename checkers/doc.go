// Package checkers is the registry of checkers. A checker is a pure function from a history to a result. It needs no
// cluster, so a stored history can be checked again at any time.
//
// [Default] returns the built-in checkers. [Registry.Run] checks a finished history with those that [ForHistory]
// chooses, and [Registry.Watch] checks a growing one.
//
// To add a checker, implement [checking.Checker], and put a [checking.Entry] into the registry. A run uses it if its
// workload or target names it. The built-in ones are in one package for each subject:
//
//	consistency   stores, and aggregates such as sets and counters
//	coordination  leaders, locks and leases
//	raftrules     Raft's rules, on the wire and on disk
//	liveness      recovery, thresholds, and whether a run tested enough
package checkers
