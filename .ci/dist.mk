# What users download or deploy.

# The name of the image that suite-image builds, its base, and the servers in it.
IMAGE = sunder-suite
BASE = scratch
SERVERS = etcd

.PHONY: release suite-image

release: ## archives and checksums, in dist/
	.ci/release

suite-image: ## the image for suites on Kubernetes, on Linux; IMAGE, BASE and SERVERS change it
	rm -rf bin/image
	mkdir -p bin/image/tmp bin/image/home/.cache/sunder/programs
	CGO_ENABLED=0 $(GO) build -trimpath -o bin/image/ ./cmd/sunder
	for server in $(SERVERS); do \
		program=$$(bin/image/sunder build $$server) && \
		cp -R "$${program%/*}" bin/image/home/.cache/sunder/programs/ || exit; \
	done
	docker build --build-arg 'BASE=$(BASE)' -t '$(IMAGE)' -f docs/examples/kubernetes/Dockerfile bin/image
