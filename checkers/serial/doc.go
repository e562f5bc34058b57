// Package serial checks transactions on lists or registers against a consistency model. It follows Adya (Weak
// Consistency, 1999) for the anomalies and Elle (Kingsbury and Alvaro, VLDB 2020) for inferring dependencies from what
// clients observed. Every value must be written to a key at most once.
//
// A check has three steps:
//
//  1. Find the anomalies that need no graph, such as aborted reads and lost updates (reads.go).
//  2. Build the dependency graph (dependencies.go) and look for a cycle that the model forbids (cycle.go).
//  3. If reads leave the order of some writes open, search for an order that creates no such cycle (search.go).
//
// A finding always proves a violation. The absence of a finding proves that the model holds, unless the search of step
// 3 gave up; [Transactions.Loose] reports that.
package serial
