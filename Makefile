# docs/project/contributing.md describes the test tiers.

GO ?= go
# The linters are tools, not dependencies: the installed Go builds them.
LINT = $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0
ACTIONLINT = $(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

# Most tests wait for timers, so more of them run at once than there are cores. lint runs go vet.
TESTFLAGS = -count=1 -vet=off
# With the default of 100, the compiler, the linker and the checkers' tests spend much of their time collecting garbage.
test race test-integration lint: export GOGC ?= 400

# By default, each process that is built with the race detector sleeps for a second before it exits.
race: export GORACE ?= atexit_sleep_ms=0

# The seed of property tests. 0 chooses a random seed, which is printed on failure.
export RAPID_SEED ?= 1

# Packages that CI does not run under the race detector, which makes them up to ten times as slow: the command runs real
# clusters, and the others spend their time in simulations, oracles and parsers. race-all includes them.
SLOW_UNDER_RACE = cmd/cli cmd/internal/compat checkers/register checkers/replay checkers/serial checkers/internal/planting \
	targets/raft targets/raft/sim targets/paxos/core nemesis/internal/scheduler targets/internal/forms cmd/internal/ledger \
	cmd/internal/memory cmd/internal/bugreport
# Likewise for long tests of sequential code in the other packages, which test runs too.
SEQUENTIAL_TESTS = Test(.*AgainstAnOracle|CrowdedTreesAreDecided|Connections|PagesAreBounded|ReadIsBounded|$\
	InputBeyondTheLimitsIsRefused|ReadAcceptsEveryPrefix|KVKeepsLeasesInUse|KVMixesAll|ConfigBlocksAreMerged|RaceBuild|$\
	Simulation|AFaultAtEveryWrite|EveryExitIsListed|CgoPrograms|BuildChangesToTheKnownGo|ACheckoutIsBuiltAsTheGoCommandWould|$\
	AKilledRunOfACorrectSystemIsCutShort|SteadyReplicationIsNotRecorded|KVSparesPeriodsFromCompaction|$\
	.*Mutations.*|LiveAgreesWithFinalCheck|LiveGivesUpOnLongHistories|FalseAlarmsOfCompareStayRare|PinnedSeeds|$\
	AnEngineThatNeedsTenSecondsToWake)
EXAMPLES = $(dir $(wildcard docs/examples/*/go.mod))
PLATFORMS = darwin/arm64 darwin/amd64 linux/arm64

# The name of the image that suite-image builds, its base, and the servers in it.
IMAGE = sunder-suite
BASE = scratch
SERVERS = etcd

.PHONY: build images servers test race test-integration test-all nightly-tests environments examples race-all sim agree settings \
	mutations bugs soak fuzz lint api docs release bench bench-process bench-check bench-fleets benchmarks gallery suite-image clean

build: ## the binary, in bin/; static, so that it runs in any container
	CGO_ENABLED=0 $(GO) build -trimpath -o bin/ ./cmd/sunder

images: ## programs and images of etcd, Consul, NATS and sunder itself; builds only what is missing
	$(GO) run ./cmd/sunder images build etcd consul nats raft

servers: images ## also the builds of etcd that test-all needs
	$(GO) run ./cmd/sunder build etcd@v3.6.15 etcd@v3.6.16+bugs
	$(GO) run ./cmd/sunder images build etcd@v3.6.16

suite-image: ## the image for suites on Kubernetes, on Linux; IMAGE, BASE and SERVERS change it
	rm -rf bin/image
	mkdir -p bin/image/tmp bin/image/home/.cache/sunder/programs
	CGO_ENABLED=0 $(GO) build -trimpath -o bin/image/ ./cmd/sunder
	for server in $(SERVERS); do \
		program=$$(bin/image/sunder build $$server) && \
		cp -R "$${program%/*}" bin/image/home/.cache/sunder/programs/ || exit; \
	done
	docker build --build-arg 'BASE=$(BASE)' -t '$(IMAGE)' -f docs/examples/kubernetes/Dockerfile bin/image

test: ## unit, simulation, recorded-history and local-fleet tests
	$(GO) test $(TESTFLAGS) -p 3 ./...

race: ## the packages with concurrent code, under the race detector
	.ci/race '$(filter-out $(addprefix %/sunder/,$(SLOW_UNDER_RACE)),$(shell $(GO) list ./...))' \
		$(TESTFLAGS) -p 3 -skip '^$(SEQUENTIAL_TESTS)$$'

test-integration: ## conformance suites, a short run for each fleet and server, and the browser tests; needs images
	.ci/tier integration $(TESTFLAGS) -p 2 -parallel 4 -timeout 20m

test-all: ## every test, or only some PARTS; continues an earlier attempt; needs servers
	.ci/nightly $(PARTS)

nightly-tests: ## real servers under each kind of fault, and the demos
	.ci/tier nightly -count=1 -p 1 -parallel 2 -timeout 90m -skip '^TestEnvironment'

environments: ## short runs as other users, with other toolchains and engines, on arm64, Kubernetes and act; needs root
	$(GO) test ./cmd/cli -count=1 -tags nightly -run '^TestEnvironment' -parallel 2 -timeout 150m

examples: build ## the tests of the example modules
	export PATH="$(CURDIR)/bin:$$PATH" ETCD="$$(bin/sunder build etcd)"; \
	for example in $(EXAMPLES); do $(GO) -C $$example test -count=1 ./... || exit; done

race-all: ## all packages and the integration tier under the race detector, with random seeds for property tests
	RAPID_SEED=0 .ci/race ./... -count=1 -tags integration -p 1 -parallel 2 -timeout 60m

sim: ## the simulations of Raft, of suites and searches, and of nights, over many more seeds than in test
	$(GO) test ./targets/raft/sim -sim.seeds 20000 -timeout 60m
	$(GO) test ./cmd/internal/search -run TestSimulation -sim.seeds 10000 -timeout 60m
	$(GO) test ./cmd/internal/memory -run TestSimulation -sim.seeds 1000 -timeout 60m

agree: ## the engines against brute force and against porcupine, over millions of histories; SEED=n varies them
	$(GO) test ./checkers/register -run Agrees -agree.small 2000000 -agree.medium 200000 -agree.seed $(or $(SEED),0) -v -timeout 60m

settings: ## generated configurations, given to sunder and to each supported series of etcd and to Consul; SEED=n varies them
	$(GO) test -tags integration ./targets/etcd -run AgreesWithEtcd -settings.all -settings.cases 500 -settings.seed $(or $(SEED),1) -timeout 60m
	$(GO) test -tags integration ./targets/consul -run AgreesWithConsul -settings.cases 500 -settings.seed $(or $(SEED),1) -timeout 60m

mutations: ## each checker of a safety property against its oracle, over 100,000 histories; 15,000 planted violations
	$(GO) test ./checkers/serial -run Mutations -serial.histories 100000 -timeout 60m
	$(GO) test ./checkers/replay -run Mutations -replay.mutations 100000 -timeout 60m
	$(GO) test ./checkers/internal/planting -violations 10000 -seed $(or $(SEED),1) -v -timeout 60m
	GOGC=1000 $(GO) test ./checkers -run Mutations -mutations 100000 -timeout 60m
	GOGC=1000 $(GO) test ./checkers/consistency -run Mutations -mutations 100000 -set.histories 100000 -timeout 60m
	GOGC=1000 $(GO) test ./checkers/coordination -run Mutations -mutations 100000 -lease.mutations 100000 -timeout 60m

fuzz: ## each fuzz test for ten minutes; FUZZTIME=10s for another time, SHARD=2/4 for one shard
	.ci/fuzz $(or $(FUZZTIME),10m) $(SHARD)

bugs: ## each planted bug must be found by its reproduction command; SEEDS=5 measures how often
	$(GO) test ./cmd/cli -count=1 -run TestEveryBug -bugs.seeds $(or $(SEEDS),1) -v -timeout 3h

soak: ## the correct Raft must be valid in 20 runs of 20 s; RUNS=n for more
	$(GO) test ./cmd/cli -count=1 -run TestSoak -soak.runs $(or $(RUNS),20) -v -timeout 3h

lint: ## format, go vet for every supported platform and for the examples, the linter, and the workflows
	@test -z "$$(gofmt -l .)" || { gofmt -l .; echo 'these files are not gofmt-ed'; exit 1; }
	$(GO) vet -tags integration,nightly ./...
	for platform in $(PLATFORMS); do \
		GOOS=$${platform%/*} GOARCH=$${platform#*/} $(GO) vet -tags integration,nightly ./... || exit; \
	done
	for example in $(EXAMPLES); do $(GO) -C $$example vet ./... || exit; done
	$(LINT) run
	$(ACTIONLINT) .github/workflows/*.yml docs/examples/*/sunder.yml

api: ## rewrites the listings of the compatibility gate; review the diff
	$(GO) test ./cmd/internal/compat ./cmd/cli -run 'Listing$$' -compat.update

docs: ## rewrites the generated pages and figures
	$(GO) test ./cmd/cli -run GeneratedTables -update
	$(GO) test ./checkers/internal/excuse ./cmd/internal/fieldref ./cmd/internal/figures -update

release: ## archives and checksums, in dist/
	.ci/release

bench: ## benchmarks of the performance-critical packages
	$(GO) test -run '^$$' -bench . -benchmem -tags integration ./harness/history ./checkers/consistency ./checkers/coordination ./reports/page \
		./cmd/internal/record ./cmd/internal/memory

bench-process: ## sunder check end to end, against references; BASELINE=path to the earlier sunder skips building it
	$(GO) test -run '^$$' -bench . -benchtime 1x -timeout 60m ./cmd/internal/checkbench \
		-check.baseline '$(abspath $(BASELINE))'

bench-check: bench-process ## bench-process, the linearizability engines against porcupine, and the history codec
	$(GO) test -run '^$$' -bench . -benchtime 3x -timeout 60m ./checkers/register
	$(GO) test -run '^$$' -bench Leader ./checkers/coordination
	$(GO) test -run '^$$' -bench 'Decode|Encode|Memory' ./harness/history

bench-fleets: ## the docker and ssh fleets against netns; needs root and images
	$(GO) test -tags nightly -run '^$$' -bench 'Containers|SSH' -benchtime 1x ./cmd/cli

benchmarks: ## measures what the manual quotes, into docs/benchmarks.txt; needs an idle machine
	mkdir -p runs
	$(GO) test -run '^$$' -bench 'Check/tenth/^(many-keys|50-clients|list-append|revisions|trees)$$' -benchtime 1x \
		-timeout 30m ./cmd/internal/checkbench -check.rounds 1 >runs/benchmarks.txt
	$(GO) test -run '^$$' -bench 'Check//c=(5|10)$$/n=1e[34]' -benchtime 1x ./checkers/register >>runs/benchmarks.txt
	$(MAKE) -s bench-fleets >>runs/benchmarks.txt
	grep -E '^(cpu:|pkg:|Benchmark)' runs/benchmarks.txt >docs/benchmarks.txt

gallery: ## reruns the suite gallery, and retakes its pictures and those of the morning's page
	$(GO) test ./cmd/cli -run 'TestGallery|TestTenRecordedNights|TestAGreenNight' -gallery -v -timeout 30m

clean: ## removes build output and runs
	rm -rf bin dist runs
