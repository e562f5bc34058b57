// Package checkers is the registry of checkers. A checker is a pure function from a history to a result. It needs no
// cluster, so a stored history can be checked again at any time.
//
// These are the names that matter:
//
//   - [Default] returns the built-in checkers, as a [Registry].
//   - [Registry.Run] checks a finished history, with the checkers that [ForHistory] chooses.
//   - [Registry.Watch] checks a growing one.
//
// To add a checker, implement [checking.Checker], and put a [checking.Entry] into the registry. A run uses it if its
// workload or target names it. Nearly all other names here are deprecated aliases of names in the packages below.
//
// # Packages
//
// Package [checking] has the contract: checkers, options, results, findings and anomalies. The built-in checkers are in
// one package for each subject, with the types of their attachments:
//
//	consistency    stores: linear, sequential, eventual, session, cycles, kv, watch, tree, wakeup, restore
//	               and aggregates: set, counter, bank
//	coordination   leaders and locks: leader, mutex, fencing, lease
//	raftrules      Raft's rules: wire, stored, state, monotonic
//	liveness       liveness, and whether a run tested enough: log, recovery, upgrade, progress, stats
//
// The threshold checker, in package liveness, has no entry: it runs whenever there are thresholds.
//
// Package [precondition] names the evidence that a known bug can require.
//
// The algorithms behind them are implementation details:
//
//	register   decides whether the operations on one register are linearizable
//	referee    verifies the evidence of package register, and shares no code with it
//	replay     replays the answers of a store with revisions
//	serial     finds dependency cycles among transactions
//	ddmin      minimizes a counterexample
//
// # Optional features
//
// A checker has no optional interfaces. It declares its optional features as fields of its entry:
//
//	field           enables                                       if unset
//	Entry.Models    variants, selected as in "linear:register"    the name takes no model
//	Entry.Live      checking during the run                       only the finished history is checked
//	Entry.Members   leaving the checker out of smaller clusters   any size will do
//	Entry.Facts     answers in reports, and verified signatures   it judges clients, and answers no question
//	Entry.Refine    facts that depend on the model                all models have the same facts
package checkers
