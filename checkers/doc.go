// Package checkers is the registry of checkers. A checker is a pure function from a history to a result. It needs no
// cluster, so a stored history can be checked again at any time.
//
// [Default] returns the built-in checkers. [Registry.Run] checks a finished history with those that [ForHistory]
// chooses, and [Registry.Watch] checks a growing one.
//
// To add a checker, implement [checking.Checker], and put a [checking.Entry] into the registry. A run uses it if its
// workload or target names it. The built-in ones are in one package for each subject:
//
//	consistency   stores: linear, sequential, eventual, session, cycles, kv,
//	              watch, tree, wakeup, restore, set, counter, bank
//	coordination  leaders and locks: leader, mutex, fencing, lease
//	raftrules     Raft's rules: wire, stored, state, monotonic
//	liveness      recovery, and enough testing: log, recovery, upgrade, progress, stats
//
// Package [precondition] names the evidence that a known bug can require, [serial] finds dependency cycles among
// transactions, and [ddmin] minimizes a counterexample.
package checkers
