// Package score is the command 'sunder score'. It plans a run for each planted bug, seed and profile, and control runs
// without a bug. It then makes those runs, merges shards and their attempts, and prints the result.
//
// Package record observes, recovers and classifies the runs, as it does those of suites and searches. But a score
// measures a rate, which the worst of several attempts would bias, so [scoreRecord] has its own rule for combining
// them.
package score
