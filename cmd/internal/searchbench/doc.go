// Package searchbench measures how many different planted bugs a search finds in a given time. It has only a benchmark.
//
// As in Magma (Hazimeh et al., SIGMETRICS 2021), one build of a server has all bugs, and each run switches on a group
// of them. A run *triggers* a bug if the server logs that the bug has changed its behaviour. The run *finds* the bug if
// a violation follows that this bug can cause, and no other triggered one. The *exposure* of a bug is the time of the
// runs that had it switched on. Its finds and its exposure give the chance that a search of some length finds it, and
// the figure is the sum of these chances. It is a lower bound while a bug without a find has less exposure than that
// length. A violation that the unmodified server can show too is credited all the same, unless the run has identified
// it as a known bug.
//
// One invocation makes one search, and stores its runs as a *part* in testdata. The figure covers all parts of a
// *design*, which is a name for a version of the search, so a long measurement can be split over days and machines:
//
//	go test ./cmd/internal/searchbench -run '^$' -bench Search/etcd/hard -timeout 0 \
//		-search.design NAME -search.time 30m
//
// Without -search.time, it only prints the figures. Parts store what a run showed and not its finds, so a corrected
// symptom also corrects the earlier parts.
//
// The design "baseline" is the search of commit d2ea1358, and "experiment" that of commit ab8f53bd with
// testdata/experiment.patch and SUNDER_EXPERIMENT=1. Each of its runs lacks a random half of the search's doubtful
// mechanisms, and its part says which, and what scenarios it played. The design "final" is the search of commit
// 2ca0e9a6 in its part 118807024, and that of commit 332294bb in the others. The baseline's part 3895070070 kept a bug
// on until its fourth find.
//
// Each bug that the baseline has not found has a reproducer in testdata/chosen. If that shows the bug, the search is
// only slow. The test binary is also the sunder command, with the bugs that only the benchmark has:
//
//	CGO_ENABLED=0 go test -c -o bin/searchbench ./cmd/internal/searchbench
//	bin/searchbench repeat cmd/internal/searchbench/testdata/chosen/etcd-renewal-not-found.yaml
package searchbench
