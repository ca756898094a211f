# Run `make help` to list the targets. The test suites are declared in .ci/suites.txt. Everything works offline once the
# modules are in the module cache.

RELEASE    := $(shell awk -F '"' '/&release/ { print $$2 }' charts/kraftside/Chart.yaml)
export GO  ?= go
IMAGE_DIR  ?= bin/image
IMAGE_NAME ?= kraftside/kraftside:$(RELEASE)
DIST_DIR   ?= bin/dist
NFPM       ?= $(GO) run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1
HELM       ?= $(GO) run helm.sh/helm/v4/cmd/helm@v4.3.3
HELM_DOCS  ?= $(GO) run github.com/norwoodj/helm-docs/cmd/helm-docs@v1.14.2
PLATFORMS  ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
MODULES    ?= . dist/image test/replay/scenarios/members test/replay/scenarios/members/services/unseen/watermill test/kube

# Omitting gRPC's trace pages, which kraftside does not serve, saves the sidecar 7 MB
# of memory. All targets use this tag, so that packages are compiled only once.
export TAGS ?= grpcnotrace
# The sidecar binary also omits the Kubernetes client.
BESIDE_TAGS ?= $(TAGS),beside
# $(call binaries,DIRECTORY,FLAGS) builds both binaries. `kraftside run` executes the kraftside-run in its directory, which
# needs less memory, if both have the same flags.
binaries = $(GO) build $(2) -o $(1)/kraftside ./cmd/kraftside && $(GO) build $(2) -o $(1)/kraftside-run ./cmd/sidecar

# The project has no C code. Disabling cgo also avoids compiling the C code of dependencies.
export CGO_ENABLED ?= 0

# All tests and linters use the same compiler flags, so that they share one build cache. Omitting debug information and
# collecting garbage less often make the toolchain faster. -toolexec applies GOGC to the toolchain alone.
ifeq ($(origin BASE_GOFLAGS),undefined)
export BASE_GOFLAGS := $(shell $(GO) env GOFLAGS)
endif
export GOFLAGS = $(BASE_GOFLAGS) -gcflags=all=-dwarf=false '-toolexec=env GOGC=400'
# Binaries for users and benchmarks are built with the default flags.
build image image-local dist release bench: GOFLAGS = $(BASE_GOFLAGS)

# Waits have their own deadlines (test/harness/await); the timeout is the last resort. make lint runs go vet. Tests without a
# real Kafka have small heaps, which the default setting collects very often.
TEST = GOGC=400 $(GO) test -vet=off -timeout 60m -tags $(TAGS),detectors

# Some tests wait for real time to pass, so one package more than there are CPUs keeps them busy.
PACKAGES_AT_ONCE = $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)

.DEFAULT_GOAL := help
.PHONY: $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' Makefile)

help: ## describe the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  %-11s %s\n", $$1, $$2 }' Makefile
	@printf '\nRun .ci/run before you submit a change.\n'

build: ## build the full binary in bin, and the sidecar binary in bin/beside
	$(GO) build -tags $(TAGS) ./...
	$(call binaries,bin,-tags $(TAGS))
	$(call binaries,bin/beside,-tags $(BESIDE_TAGS))

install: ## install kraftside and kraftside-run in Go's bin directory, built like a release
	$(call binaries,$(or $(shell $(GO) env GOBIN),$(shell $(GO) env GOPATH)/bin),-ldflags '-s -w' -tags $(TAGS))

# -rewrite turns sampling off, so that it regenerates every golden file.
SAMPLING ?= $(if $(filter -rewrite,$(FLAGS)),off,on)
PKG      ?= $(if $(EXCEPT),$$($(GO) list ./... | grep -v '/$(EXCEPT)$$'),./...)

test: ## run the tests that need only Go, sampling the slow ones (SAMPLING=off PKG=./internal/collect/lag FLAGS='-run TestX')
	$(TEST) $(if $(filter off,$(SAMPLING)),,-short) -p $(PACKAGES_AT_ONCE) $(PKG) $(FLAGS)

lint: ## run gofmt, go vet, go fix and staticcheck on all Go code, and Biome and tsc on the web UI (MODULES=.)
	.ci/lint $(filter-out $(EXCEPT),$(MODULES))

score: ## replay the recordings, check the scoreboards and properties, and explain every miss (BATCH=pattern, FLAGS=-rewrite)
	$(TEST) -count 1 -v -run '^TestRecordings$$' ./test/replay/scenarios -batches '$(BATCH)' $(FLAGS)
	$(if $(BATCH),,$(TEST) -count 1 -v -run '^TestFortnight$$' ./internal/alerting/alerts $(filter -rewrite,$(FLAGS)))

answer: SHELL = bash -o pipefail
answer: ## print kraftside's answer in a scenario (SCENARIO=name AT=2m MODE=polling FLAGS='-o json')
	@$(TEST) -c -o bin/scenarios.test ./test/replay/scenarios
	@cd test/replay/scenarios && GOGC=400 ../../../bin/scenarios.test -test.run '^TestAnswer$$' -test.cpu 1 \
		-scenario "$${SCENARIO:-*}" -at "$$AT" -mode "$$MODE" -- $(FLAGS) | sed '/^PASS$$/d'

suites: ## print the slow suites that your changes call for (BASE=commit)
	@.ci/suites $(BASE)

live: ## run one suite, or list the suites (SUITE=name)
	@.ci/suite live $(SUITE)

record: ## replace recordings or screenshots, or list what can be recorded (WHAT=name)
	@.ci/suite record $(WHAT)

access: ## measure the traffic that docs/cost.md reports for each access level; short for make live SUITE=access
	@.ci/suite live access

test-all: ## run every suite, which takes hours; a rerun resumes where it stopped (SUITES='lint race', OMIT=soak)
	.ci/all $(SUITES)

bench: ## benchmark the metadata image against Kafka's implementation, and regenerate the plots in docs/performance.md (25 minutes; BENCHFLAGS)
	$(GO) run ./test/bench/compare $(BENCHFLAGS)

generate: ## regenerate the record codecs from their field tables
	$(GO) generate ./...

internal/serve/ui/node_modules: internal/serve/ui/package-lock.json
	cd internal/serve/ui && npm ci --ignore-scripts --no-audit --no-fund && touch node_modules

ui: internal/serve/ui/node_modules ## format the web UI sources, type-check its tests, and build internal/serve/ui/dist
	cd internal/serve/ui && npm run -s format && npx tsc -p tests && npm run -s build

chart-docs: ## regenerate the Helm chart's README
	cd charts/kraftside && $(HELM_DOCS) --sort-values-order file $(HELM_DOCS_FLAGS)

BUILD_IMAGE = $(GO) run -C dist/image . -source ../.. -tags $(BESIDE_TAGS) -version $(RELEASE) -name $(IMAGE_NAME) -o $(abspath $(IMAGE_DIR))

image: ## build the container image in IMAGE_DIR without Docker, as an OCI layout and as archives for docker load (IMAGE_NAME, IMAGE_PLATFORMS)
	$(BUILD_IMAGE) -platforms '$(IMAGE_PLATFORMS)'

image-local: ## like image, but only for this machine's architecture, and with the build cache of make build (not reproducible)
	$(BUILD_IMAGE) -platforms linux/$(shell $(GO) env GOHOSTARCH) -keep-paths

# Packages from commits without the release's tag sort before the release, in the order of their commit times.
dist: export VERSION ?= $(RELEASE)$(shell git tag --points-at HEAD 2>/dev/null | grep -qxF v$(RELEASE) || git log -1 --format=~%cd.%h --date=format:%Y%m%d%H%M%S 2>/dev/null)
dist: export SOURCE_DATE_EPOCH ?= $(shell git log -1 --format=%ct 2>/dev/null || echo 0)
dist: export ARCH = $(or $(GOARCH),$(shell $(GO) env GOHOSTARCH))
dist: export TREE = $(DIST_DIR)/tree-$(ARCH)
dist: ## build a Debian package and a tarball in DIST_DIR (GOARCH=arm64 to cross-compile)
	rm -rf $(TREE)
	export GOOS=linux GOARCH=$(ARCH) && $(call binaries,$(TREE)/bin,-trimpath -ldflags '-s -w' -tags $(BESIDE_TAGS))
	install -D -m 0644 dist/systemd/kraftside.service $(TREE)/lib/systemd/system/kraftside.service
	install -D -m 0644 dist/package/kraftside.yaml $(TREE)/share/kraftside/kraftside.yaml
	tar -C $(TREE) --sort=name --mtime=@$(SOURCE_DATE_EPOCH) --owner=0 --group=0 --numeric-owner -czf $(DIST_DIR)/kraftside-$(VERSION)-linux-$(ARCH).tar.gz bin lib share
	GOARCH= $(NFPM) package --config dist/package/nfpm.yaml --packager deb --target $(DIST_DIR)/

release: image ## write all release artifacts to DIST_DIR: binaries for PLATFORMS, Debian packages, tarballs, image archives and the chart
	for platform in $(PLATFORMS); do \
		GOOS=$${platform%/*} GOARCH=$${platform#*/} $(GO) build -trimpath -ldflags "-s -w" -tags $(TAGS) \
			-o $(DIST_DIR)/kraftside-$${platform%/*}-$${platform#*/} ./cmd/kraftside || exit; \
	done
	$(HELM) package charts/kraftside --destination $(DIST_DIR)
	$(MAKE) dist GOARCH=amd64
	$(MAKE) dist GOARCH=arm64
	cp $(IMAGE_DIR)-linux-*.tar $(DIST_DIR)/
	rm -rf $(DIST_DIR)/tree-*
