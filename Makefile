# "make help" lists the targets, and docs/project/contributing.md describes the tiers of tests.

GO ?= go
# The linters are tools, not dependencies: the installed Go builds them.
LINT = $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
ACTIONLINT = $(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
TAGS = integration,release,environments
EXAMPLES = $(dir $(wildcard docs/examples/*/go.mod))
PLATFORMS = darwin/arm64 darwin/amd64 linux/arm64

# Most tests wait for timers, so more of them run at once than there are cores. lint runs go vet.
# The timeout only ends a test that hangs. On a slow machine, harness needs go test's default of ten minutes under the
# race detector, and cmd/cli needs more for its integration tests.
TESTFLAGS = -count=1 -vet=off -timeout 30m
# With the default of 100, the compiler, the linker and the checkers' tests spend much of their time collecting garbage.
test race test-integration lint: export GOGC ?= 400
# By default, each process that is built with the race detector sleeps for a second before it exits.
race: export GORACE ?= atexit_sleep_ms=0
# The seed of property tests. 0 chooses a random seed, which is printed on failure.
export RAPID_SEED ?= 1

.PHONY: build help test race test-integration lint test-release examples release-tests race-all bugs soak \
	images servers docs clean

build: ## the binary, in bin/; static, so that it runs in any container
	CGO_ENABLED=0 $(GO) build -trimpath -o bin/ ./cmd/sunder

help: ## this list
	@awk -F ':.*## ' 'FNR == 1 && NR > 1 { print "" } /^[a-z-]+:.*## / { printf "%-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

test: ## unit, simulation, recorded-history and local-fleet tests
	$(GO) test $(TESTFLAGS) -p 3 ./...

race: ## the same under the race detector, without the tests that say that they are slow
	$(GO) test -race $(TESTFLAGS) -p 3 -short ./...

test-integration: ## conformance suites, a short run for each fleet and server, and the browser tests; needs images
	.ci/tier integration $(TESTFLAGS) -p 2 -parallel 4

lint: ## format, go vet for every supported platform and for the examples, the linter, and the workflows
	@test -z "$$(gofmt -l .)" || { gofmt -l .; echo 'these files are not gofmt-ed'; exit 1; }
	$(GO) vet -tags $(TAGS) ./...
	for platform in $(PLATFORMS); do \
		GOOS=$${platform%/*} GOARCH=$${platform#*/} $(GO) vet -tags $(TAGS) ./... || exit; \
	done
	for example in $(EXAMPLES); do $(GO) -C $$example vet ./... || exit; done
	$(LINT) run
	$(ACTIONLINT) .github/workflows/*.yml docs/examples/*/sunder.yml

test-release: ## the next five targets, before a release; continues an earlier attempt; needs servers
	.ci/release-tier

examples: build ## the tests of the example modules
	ETCD=$$(bin/sunder build etcd) || exit; export ETCD PATH="$(CURDIR)/bin:$$PATH"; \
	for example in $(EXAMPLES); do $(GO) -C $$example test -count=1 -short ./... || exit; done

release-tests: ## real servers under each kind of fault, and the demos
	.ci/tier release -count=1 -p 1 -parallel 2 -timeout 90m

# cmd/cli runs alone, for the reason in .ci/tier.
race-all: ## all packages and the integration tier under the race detector, with random seeds for property tests
	for packages in '$(filter-out %/cmd/cli,$(shell $(GO) list -tags integration ./...))' ./cmd/cli; do \
		RAPID_SEED=0 $(GO) test -race -count=1 -tags integration -p 2 -parallel 2 -timeout 60m $$packages || failed=1; \
	done; exit $${failed:-0}

bugs: ## each planted bug must be found by its reproduction command; SEEDS=5 measures how often
	$(GO) test ./cmd/cli -count=1 -run TestEveryBug -bugs.seeds $(or $(SEEDS),1) -v -timeout 3h

soak: ## the correct Raft must be valid in 20 runs of 20 s, or in RUNS; test-release makes three
	$(GO) test ./cmd/cli -count=1 -run TestSoak -soak.runs $(or $(RUNS),20) -v -timeout 3h

images: ## programs and images of etcd, Consul, NATS and sunder itself; builds only what is missing
	$(GO) run ./cmd/sunder images build etcd consul nats raft

servers: images ## also the builds of etcd that test-release needs
	$(GO) run ./cmd/sunder build etcd@v3.6.15 etcd@v3.6.16+bugs
	$(GO) run ./cmd/sunder images build etcd@v3.6.16

docs: ## rewrites the generated pages, figures and golden files
	$(GO) test ./nemesis/internal/scheduler -run Reference -update
	$(GO) test ./cmd/cli -run 'GeneratedTables|Golden' -update
	$(GO) test ./checkers/internal/excuse ./checkers/liveness ./cmd/internal/fieldref ./cmd/internal/figures -update

clean: ## removes build output and runs
	rm -rf bin dist runs

include .ci/long.mk .ci/bench.mk .ci/dist.mk
