# Tests that are in no tier. Run one after a change of the code that it covers.

.PHONY: sim agree settings mutations fuzz environments

sim: ## the simulations of Raft, of suites and searches, and of nights, over many more seeds than in test
	$(GO) test -tags integration ./targets/raft/sim -sim.seeds 20000 -timeout 60m
	$(GO) test ./cmd/internal/search -run TestSimulation -sim.seeds 10000 -timeout 60m
	$(GO) test -tags integration ./cmd/internal/memory -run TestSimulatedNights -sim.seeds 1000 -timeout 60m

agree: ## the engines against brute force and against porcupine, over millions of histories; SEED=n varies them
	$(GO) test ./checkers/internal/register -run Agrees -agree.small 2000000 -agree.medium 200000 -agree.seed $(or $(SEED),0) -v -timeout 60m

settings: ## generated configurations, given to sunder and to each supported series of etcd and to Consul; SEED=n varies them
	$(GO) test -tags integration ./targets/etcd -run AgreesWithEtcd -settings.all -settings.cases 500 -settings.seed $(or $(SEED),1) -timeout 60m
	$(GO) test -tags integration ./targets/consul -run AgreesWithConsul -settings.cases 500 -settings.seed $(or $(SEED),1) -timeout 60m

mutations: ## each checker of a safety property against its oracle, over 100,000 histories; 15,000 planted violations
	$(GO) test ./checkers/serial -run Mutations -serial.histories 100000 -timeout 60m
	$(GO) test ./checkers/internal/replay -run Mutations -replay.mutations 100000 -timeout 60m
	$(GO) test -tags integration ./checkers/internal/planting -violations 10000 -seed $(or $(SEED),1) -v -timeout 60m
	GOGC=1000 $(GO) test ./checkers -run Mutations -mutations 100000 -timeout 60m
	GOGC=1000 $(GO) test ./checkers/consistency -run Mutations -mutations 100000 -set.histories 100000 -timeout 60m
	GOGC=1000 $(GO) test ./checkers/coordination -run Mutations -mutations 100000 -lease.mutations 100000 -timeout 60m

fuzz: ## each fuzz test for ten minutes; FUZZTIME=10s for another time, SHARD=2/4 for one shard
	.ci/fuzz $(or $(FUZZTIME),10m) $(SHARD)

environments: ## short runs as other users, with other toolchains and engines, on arm64, Kubernetes and act; needs root
	$(GO) test ./cmd/internal/envtest -count=1 -tags environments -parallel 2 -timeout 150m
