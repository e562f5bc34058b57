# Benchmarks, and the figures and pictures of the manual. They need an idle machine.

.PHONY: bench bench-process bench-check bench-fleets benchmarks gallery

bench: ## benchmarks of the performance-critical packages
	$(GO) test -run '^$$' -bench . -benchmem -tags integration ./harness/history ./checkers/consistency ./checkers/coordination ./reports/page \
		./cmd/internal/record ./cmd/internal/memory

bench-process: ## sunder check end to end, against references; BASELINE=path to the earlier sunder skips building it
	$(GO) test -run '^$$' -bench . -benchtime 1x -timeout 60m ./cmd/internal/checkbench \
		-check.baseline '$(abspath $(BASELINE))'

bench-check: bench-process ## bench-process, the linearizability engines against porcupine, and the history codec
	$(GO) test -run '^$$' -bench . -benchtime 3x -timeout 60m ./checkers/internal/register
	$(GO) test -run '^$$' -bench Leader ./checkers/coordination
	$(GO) test -run '^$$' -bench 'Decode|Encode|Memory' ./harness/history

bench-fleets: ## the docker and ssh fleets against netns; needs root and images
	$(GO) test -tags release -run '^$$' -bench 'Containers|SSH' -benchtime 1x ./cmd/cli

benchmarks: ## measures what the manual quotes, into docs/benchmarks.txt; needs an idle machine
	mkdir -p runs
	$(GO) test -run '^$$' -bench 'Check/tenth/^(many-keys|50-clients|list-append|revisions|trees)$$' -benchtime 1x \
		-timeout 30m ./cmd/internal/checkbench -check.rounds 1 >runs/benchmarks.txt
	$(GO) test -run '^$$' -bench 'Check//c=(5|10)$$/n=1e[34]' -benchtime 1x ./checkers/internal/register >>runs/benchmarks.txt
	$(MAKE) -s bench-fleets >>runs/benchmarks.txt
	grep -E '^(cpu:|pkg:|Benchmark)' runs/benchmarks.txt >docs/benchmarks.txt

gallery: ## reruns the suite gallery, and retakes its pictures and those of the morning's page
	$(GO) test ./cmd/cli -run 'TestGallery|TestTenRecordedNights|TestAGreenNight' -gallery -v -timeout 30m
