// Package clients makes and records the calls of a run.
//
// A worker makes one call at a time, and never retries. After an indeterminate call it continues as a new process, as
// in Jepsen. A [Pool] divides the workers among the workloads, each of which is checked on its own view of the history.
package clients
