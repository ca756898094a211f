# Run `make help` to list the everyday targets. Everything works offline once the modules
# are in the module cache.

RELEASE     := $(shell awk -F '"' '/&release/ { print $$2 }' charts/kraftside/Chart.yaml)
GO          ?= go
FUZZTIME    ?= 20s
KAFKA       ?= 4.4.0
E2E         ?= ./internal/serve/admin/internal/acl ./internal/config/clientprops ./internal/kafkaclient ./metadatalog ./groups/offsetslog ./internal/cli/command ./internal/cli/dump ./test/harness/realkafka ./test/harness/jvm ./test/harness/recorder ./test/live/jaeger ./test/live/mcp ./test/live/e2e
OLDER       ?= 4.0.2,4.1.2,4.2.1,4.3.1
KAFKA3      ?= 3.3.2,3.6.2,3.7.2,3.9.1
BENCHFLAGS  ?=
CLUSTERS    ?= 2
SEED        ?= 1
SEEDS       ?= 10000
IMAGE_DIR   ?= bin/image
IMAGE_NAME  ?= kraftside/kraftside:$(RELEASE)
DIST_DIR    ?= bin/dist
NFPM        ?= $(GO) run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1
STATICCHECK ?= GOGC=300 $(GO) run honnef.co/go/tools/cmd/staticcheck@v0.8.2
GOVULNCHECK ?= $(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0
ACTIONLINT  ?= $(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
HELM        ?= $(GO) run helm.sh/helm/v4/cmd/helm@v4.3.3
PLATFORMS   ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
HELM_DOCS   ?= $(GO) run github.com/norwoodj/helm-docs/cmd/helm-docs@v1.14.2

# Omitting gRPC's trace pages, which kraftside does not serve, saves the sidecar 7 MB
# of memory. All targets use this tag, so that packages are compiled only once.
TAGS ?= grpcnotrace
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
build binaries image image-local image-test dist bench exporters: GOFLAGS = $(BASE_GOFLAGS)

# Waits have their own deadlines (test/harness/await); this timeout is the last resort. make lint runs go vet.
TEST ?= $(GO) test -vet=off -timeout 60m
# Tests without a real Kafka have small heaps, which the default setting collects very often.
UNIT_TEST = GOGC=400 $(TEST) -tags $(TAGS),detectors

# Some tests wait for real time to pass, so one package more than there are CPUs keeps them busy.
PACKAGES_AT_ONCE = $(shell expr $$(getconf _NPROCESSORS_ONLN) + 1)

# The gate replays these scenarios from recordings, so make e2e-live skips them.
REPLAYED = ^Test(Causes|Hashes|WithoutHashes|Upgraded|Roll|StreamsUpgraded|Predictions|Runbooks|LiveBrokerLog)$$

# This live test needs a Kerberos KDC. The gate omits it, and make e2e runs it.
KERBEROS = ^TestKerberos$$

# The packages that make e2e-live runs on Kafka. Apart from test/live/jaeger and test/live/mcp, the rest of E2E tests the test harness, or regenerates the vectors that make test reads.
INTEGRATION = ./test/live/e2e ./metadatalog ./groups/offsetslog ./internal/cli/command ./internal/cli/dump

# The packages of E2E with tests that depend on the Kafka version.
VERSIONED = ./test/live/e2e ./metadatalog ./groups/offsetslog ./internal/cli/dump ./test/harness/realkafka

# $(call live,PACKAGES) matches the tests that have the e2e build tag, so that unit tests do not run a second time.
live = ^($(shell grep -l '^//go:build e2e' $(addsuffix /*_test.go,$(1)) | xargs sed -n 's/^func \(Test[[:alnum:]_]*\).*/\1/p' | paste -sd '|'))$$

# The packages in which the product or its tests start goroutines.
CONCURRENT = $(filter-out ./test/% ./dist/%,$(sort $(dir $(shell grep -rlE --include='*.go' '^\s*go [[:alpha:]]|\.Go\b|inflight\.Set' .))))

# Kubernetes' generated clients and API server are only linked into the chart tests. They compile much faster unoptimized.
KUBE_FLAGS = $(foreach p,client-go/informers client-go/kubernetes client-go/listers apiserver,'-gcflags=k8s.io/$(p)/...=-N -l -dwarf=false')

comma := ,

.DEFAULT_GOAL := help
.PHONY: $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' Makefile)

EVERYDAY = build test lint answer score suites ui generate chart test-all
# $(call describe,WIDTH) prints the targets that have a description.
describe = awk -F ':.*\#\# ' '/^[a-z0-9-]+:.*\#\# / { printf "  %-$(1)s %s\n", $$1, $$2 }'

help: ## describe the everyday targets
	@for target in $(EVERYDAY); do grep "^$$target:" Makefile; done | $(call describe,9)
	@printf '\nRun .ci/run before you submit a change. make help-all describes all targets.\n'

help-all: ## describe all targets
	@$(call describe,19) Makefile

build: ## build the full binary in bin, and the sidecar binary in bin/beside
	$(GO) build -tags $(TAGS) ./...
	$(call binaries,bin,-tags $(TAGS))
	$(call binaries,bin/beside,-tags $(BESIDE_TAGS))

install: ## install kraftside and kraftside-run in Go's bin directory, built like a release
	$(call binaries,$(or $(shell $(GO) env GOBIN),$(shell $(GO) env GOPATH)/bin),-ldflags '-s -w' -tags $(TAGS))

# -rewrite turns sampling off, so that it regenerates every golden file.
test: ## run the tests that need only Go, sampling the slow ones (PKG=./internal/collect/lag FLAGS='-run TestX')
	$(UNIT_TEST) $(if $(filter -rewrite,$(FLAGS)),,-short) -p $(PACKAGES_AT_ONCE) $(or $(PKG),./...) $(FLAGS)

test-unsampled: unsampled-real-time unsampled-simulated ## run in full the tests that make test samples or skips

# The sampled tests of these packages run entirely in simulated time, so .ci/run can run them at the lowest priority.
SIMULATED = ./test/replay/scenarios ./internal/alerting/alerts ./test/replay/manybrokers ./test/replay/simquorum ./test/replay/backpressure
UNSAMPLED = $(or $(shell .ci/unsampled),$(error .ci/unsampled failed))

unsampled-real-time:
	$(UNIT_TEST) -p $(PACKAGES_AT_ONCE) '$(firstword $(UNSAMPLED))' $(filter-out -run=% $(SIMULATED),$(UNSAMPLED))

unsampled-simulated:
	$(UNIT_TEST) '$(firstword $(UNSAMPLED))' $(SIMULATED)

test-all: ## run every suite, which takes hours; a rerun resumes where it stopped (SUITES='lint race')
	.ci/all $(SUITES)

answer: SHELL = bash -o pipefail
answer: ## print kraftside's answer in a scenario (SCENARIO=name AT=2m MODE=polling FLAGS='-o json')
	@$(TEST) -tags $(TAGS),detectors -c -o bin/scenarios.test ./test/replay/scenarios
	@cd test/replay/scenarios && GOGC=400 ../../../bin/scenarios.test -test.run '^TestAnswer$$' -test.cpu 1 \
		-scenario "$${SCENARIO:-*}" -at "$$AT" -mode "$$MODE" -- $(FLAGS) | sed '/^PASS$$/d'

suites: ## print the slow suites that your changes call for (BASE=commit)
	@.ci/suites $(BASE)

prerequisites: ## check that the tools for .ci/run are installed, and install Chromium on Debian
	.ci/prerequisites

e2e: ## run all live tests on one Kafka version (KAFKA=4.4.0, E2E=packages)
	KRAFTSIDE_KAFKA_VERSIONS=$(KAFKA) $(TEST) -tags $(TAGS),e2e,detectors -count 1 -p 1 -parallel 20 -run '$(call live,$(E2E))' $(E2E)

# The first run of the Jaeger tests builds Jaeger, which must not compete with Kafka for the CPU.
e2e-live: ## run the live tests that no recording can replace
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 ./test/live/jaeger ./test/live/mcp
	KRAFTSIDE_KAFKA_VERSIONS=$(KAFKA) $(TEST) -tags $(TAGS),e2e,detectors -count 1 -p 2 -parallel 20 -run '$(call live,$(INTEGRATION))' -skip '$(REPLAYED)|$(KERBEROS)' $(INTEGRATION)

e2e-auth: ## run the live tests of Kerberos and AWS IAM, which make e2e also runs
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -run '$(KERBEROS)|^TestIAMAgainstJava$$' ./test/live/e2e ./internal/kafkaclient

e2e-admin: ## compare the Admin API endpoint with real brokers, and run the printed commands, which the gate also does
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -parallel 20 -run '^Test(Admin|AdminAccess|AdminClients|PrintedCommands)$$' ./test/live/e2e -kafka $(KAFKA)

e2e-older: ## run the live tests that depend on the Kafka version on older versions, one version at a time (OLDER)
	for version in $(subst $(comma), ,$(OLDER)); do $(MAKE) e2e KAFKA=$$version E2E='$(VERSIONED)' || exit; done

e2e-kafka3: ## run the live tests on Kafka 3.x, including ZooKeeper mode and a migration to KRaft (15 minutes; KAFKA3)
	KRAFTSIDE_KAFKA_VERSIONS=$(KAFKA3) $(TEST) -tags $(TAGS),e2e,detectors -count 1 -p 1 \
		-run '^Test(Kafka3|RealQuorum|RealDirectories|LiveBrokerLog)$$' ./test/harness/realkafka ./metadatalog ./internal/cli/command

record-kafka3: ## re-record the Kafka 3.x logs that make test replays (10 minutes)
	KRAFTSIDE_KAFKA_VERSIONS=$(KAFKA3) $(TEST) -tags $(TAGS),e2e,detectors -count 1 -run '^TestKafka3$$' ./internal/cli/command -record-kafka3

record-broker-logs: ## check the broker's application log on Kafka 3.3, 3.9, 4.0 and 4.4, and re-record the logs that the gate reads (6 minutes)
	KRAFTSIDE_KAFKA_VERSIONS=all $(TEST) -tags $(TAGS),e2e,detectors -count 1 -run '^TestLiveBrokerLog$$' ./internal/cli/command -record-broker-logs

record-scenarios: ## re-record the scenarios that the gate replays, on every Kafka version (20 minutes)
	for version in $(subst $(comma), ,$(OLDER)) $(KAFKA); do \
		$(TEST) -tags $(TAGS),e2e,detectors -count 1 -parallel 20 -run '$(REPLAYED)' ./test/live/e2e -kafka $$version -record || exit; \
	done
	$(TEST) -tags $(TAGS),detectors -count 1 ./test/live/e2e

simulate: ## run the seeded pipeline simulation on all recorded clusters (SEEDS=10000 seeds, starting at SEED=1)
	$(UNIT_TEST) -count 1 -timeout 0 -run 'TestSimulation$$' ./internal/cli/command -simulation.seed $(SEED) -simulation.seeds $(SEEDS)

situations: ## check kraftside's output against Kafka's own tools in 30 operational scenarios (30 minutes; REPORT=file for the full output)
	$(TEST) -tags $(TAGS),e2e -count 1 -v ./test/live/situations $(if $(REPORT),-report $(abspath $(REPORT)))

access: ## check the three access levels on real Kafka, and measure their traffic (9 minutes; REPORT=file for the output of every command)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v -skip '^Test(Storms|Writes)$$' ./test/live/access $(if $(REPORT),-report $(abspath $(REPORT)))

storms: ## check a producer ID storm and a topic storm on real Kafka, at each access level (18 minutes)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v -run '^TestStorms$$' ./test/live/access

writes: ## break Java, librdkafka and franz-go producers on real Kafka, and watch at each access level (28 minutes; transcripts go to bin/writes)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v -run '^TestWrites$$' ./test/live/access $(FLAGS)

many-producers: ## measure the write latency of a partition with 200,000 producer IDs next to a sidecar (5 minutes; FLAGS='-compare BINARY')
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v -run '^TestManyProducers$$' ./test/replay/backpressure $(FLAGS)

notifications: ## count the notifications of three sidecars at a real Alertmanager and a webhook, during incidents on real Kafka (31 minutes; logs go to bin/notifications)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v ./test/live/notifications

paging: ## compare the notifications of kraftside and Prometheus during faults on real Kafka (35 minutes; EXPORTER=path to kafka_exporter; ONLY=events; results go to bin/paging)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -timeout 2h -v ./test/live/paging -only '$(ONLY)' \
		-kafka-exporter $(if $(EXPORTER),$(abspath $(EXPORTER)),kafka_exporter) $(FLAGS)

scenarios: ## play the scenarios of test/replay/scenarios with real clients on real Kafka, and discard the recordings (needs root; 400 minutes; BATCH=name for one batch)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -timeout 8h -v -run '^TestRecord$$/^$(or $(BATCH),.*)$$' ./test/replay/scenarios $(RECORD)

remedies: ## follow the printed remedies with real clients on real Kafka, and check that each problem ends (needs root; 70 minutes; WARD=name for one cluster)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -timeout 2h -v -run '^TestRemedies$$/^$(or $(WARD),.*)$$' ./test/replay/scenarios

routine: ## check that deployments, scaling, new partitions and a rolling restart send nothing and record no incident (26 minutes)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v -run '^TestRoutineEvents$$' ./test/replay/scenarios

score: ## grade the recorded scenarios in every mode, and explain every miss (FLAGS=-rewrite)
	$(UNIT_TEST) -count 1 -v -run '^Test(Score|ClientLogs|Fortnight)$$' ./test/replay/scenarios ./internal/alerting/alerts $(FLAGS)

properties: ## check on the recordings that no claim is false, or is changed by less input or by noise, which the gate also does (FLAGS='-batches twins' for one recording)
	$(UNIT_TEST) -count 1 -timeout 1h -run '^TestProperties$$' ./test/replay/scenarios $(FLAGS)

record-score: ## like scenarios, but save each batch as test/replay/scenarios/testdata/BATCH.zip, which make test replays
	$(MAKE) scenarios RECORD='-record testdata'

soak: ## check three sidecars against real Kafka during random faults (DURATION=1h, SEED=1; logs and heap profiles go to bin/soak)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -timeout 0 -v ./test/live/soak -duration $(or $(DURATION),1h) -seed $(SEED)

soak-short: ## run the soak test for two minutes, which the gate also does
	$(MAKE) soak DURATION=2m

members-check: ## type-check the Python and JavaScript group members of test/replay/scenarios
	python3 -m pip install --quiet --upgrade --target bin/mypy mypy==2.5.0
	PYTHONPATH=bin/mypy python3 -m mypy --strict --no-namespace-packages --no-site-packages --ignore-missing-imports --cache-dir bin/mypy-cache test/replay/scenarios/members/member.py test/replay/scenarios/members/quix/counter.py test/replay/scenarios/members/services/python/*.py test/replay/scenarios/members/backoffice/ingest.py test/replay/scenarios/members/fleet/capture.py test/live/mcp/client.py
	PYTHONPATH=bin/mypy python3 -m mypy --strict --no-site-packages --ignore-missing-imports --cache-dir bin/mypy-cache test/live/node/testdata/consumer.py
	@echo "FastStream's decorators and base classes have no types without its packages:"
	PYTHONPATH=bin/mypy python3 -m mypy --strict --allow-subclassing-any --allow-untyped-decorators --no-site-packages --ignore-missing-imports --cache-dir bin/mypy-cache test/replay/scenarios/members/services/unseen/faststream/*.py
	cd test/replay/scenarios/members && npm ci --ignore-scripts --no-audit --no-fund && npx tsc

judge: ## check whatif against real Kafka on CLUSTERS=2 random clusters, starting at SEED=1, with about 50 plans each (KAFKA, PLANS=plan types, SCORES=directory to resume from)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -timeout 4h -v -run TestPredictions ./test/live/e2e -kafka $(KAFKA) -clusters $(CLUSTERS) -seed $(SEED) \
		$(if $(PLANS),-plans $(PLANS)) $(if $(SCORES),-scores $(abspath $(SCORES)))

safety: ## check whatif's verdicts against clients on real Kafka, and run the manual's rolling restart (needs root; 30 minutes; SEED; ONLY=pattern of state/plan)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -timeout 2h -v ./test/live/safety -seed $(SEED) $(if $(ONLY),-run '^TestVerdicts$$' -only '$(ONLY)')

exporter: ## compare the series that kafka_exporter collects from brokers with those it collects from sidecars, and with kraftside's own (EXPORTER=path to kafka_exporter)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v -run TestAdminClients ./test/live/e2e -kafka $(KAFKA) -kafka-exporter $(if $(EXPORTER),$(abspath $(EXPORTER)),kafka_exporter)

exporters: ## compare the CPU, memory and scrape time with other lag exporters (23 minutes; KMINION and EXPORTER=paths to their binaries; BENCHFLAGS)
	$(GO) run ./test/bench/cost -groups 1000,10000 -members 0 -warm-up 2m -for 75s -kminion $(or $(KMINION),kminion) \
		-kafka-exporter $(or $(EXPORTER),kafka_exporter) $(BENCHFLAGS)

internal/serve/ui/node_modules: internal/serve/ui/package-lock.json
	cd internal/serve/ui && npm ci --ignore-scripts --no-audit --no-fund && touch node_modules

ui: internal/serve/ui/node_modules ## format the web UI sources and build internal/serve/ui/dist
	cd internal/serve/ui && npm run -s format && npm run -s build

ui-check: internal/serve/ui/node_modules ## type-check and lint the web UI, rebuild it, and compare the result with internal/serve/ui/dist
	cd internal/serve/ui && npm run -s check && rm -rf ../../../bin/ui && node build.mjs ../../../bin/ui/built
	cp -r internal/serve/ui/dist bin/ui/committed && gunzip -r bin/ui && diff -rq bin/ui/committed bin/ui/built

browser: ui-check ## test the web UI in Chromium
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -skip '^TestLastNight$$' ./test/live/browser

last-night: internal/serve/ui/node_modules ## break and repair a group on real Kafka, then check the CLI, the alert's link, the dashboard and a rollback (needs Debian; 11 minutes; screenshots go to bin/last-night)
	$(TEST) -tags $(TAGS),e2e,detectors -count 1 -v -run '^TestLastNight$$' ./test/live/browser

screenshots: internal/serve/ui/node_modules ## regenerate the screenshots in docs, save every page in bin/gallery, and print the measurements that docs/ui.md quotes
	$(TEST) -tags $(TAGS),e2e,detectors -run - -bench . -benchtime 1x ./test/live/browser

chart: ## test the Helm chart's rendering and admission policy, using Kubernetes' own code
	$(GO) test -C test/kube -vet=off $(KUBE_FLAGS) .

alerts: ## test the chart's alerts with promtool
	$(GO) test -C test/kube -vet=off $(KUBE_FLAGS) -tags e2e -run '^TestAlerts$$' .

test-kube: ## vet and test the chart on a real control plane, and the container against real Kafka (needs root; builds Kubernetes once)
	$(GO) vet -C test/kube -tags kube ./...
	$(GO) test -C test/kube -tags kube -count 1 -timeout 40m .

test-node: ## run the chart and three brokers under a real kubelet, with failing sidecars (needs root, Debian and micromamba; 20 minutes; DURATION=10m of failures; logs go to bin/node)
	$(TEST) -tags node -count 1 -v -run '^TestNode$$' ./test/live/node $(if $(DURATION),-duration $(DURATION))

test-pods: ## break consumers under a real kubelet, and check explain --pods (needs what test-node needs; 30 minutes; FLAGS=-record replaces the recordings)
	$(TEST) -tags node -count 1 -v -run '^TestPods$$' ./test/live/node $(FLAGS)

test-platform: ## like test-pods, with a second node, Argo Rollouts and KEDA (needs what test-node needs; 15 minutes, and builds both controllers once)
	$(TEST) -tags node -count 1 -v -run '^TestPlatform$$' ./test/live/node -platform $(FLAGS)

test-cgroup2: ## test the supervisor on a kernel with cgroup v2, in a virtual machine (needs Debian on amd64, and root to install QEMU; 4 minutes)
	command -v qemu-system-x86_64 >/dev/null || apt-get install -qq -y --no-install-recommends qemu-system-x86
	$(TEST) -tags node -count 1 -v -run '^TestCgroupV2$$' ./test/live/supervision

# The race detector needs cgo, which would make Pebble use the C implementation of
# zstd. pebblegozstd keeps the Go implementation that the released binary uses.
RACE = -tags $(TAGS),detectors,pebblegozstd -race

# The properties' modes start the same goroutines on every recording, so one recording is enough for the detector.
race: ## run all tests under the race detector
	CGO_ENABLED=1 $(TEST) $(RACE) -timeout 2h -skip '^TestProperties$$' ./...
	CGO_ENABLED=1 $(TEST) $(RACE) -run '^TestProperties$$' ./test/replay/scenarios -batches trial

# The following tests are very slow under the race detector. The gate runs them without it, and make race with it.
# These run on one goroutine.
SEQUENTIAL = ^TestSimulation|^Test(BackfillSimulation|EverySplitGivesTheSameImage|Fortnight|TopicFortnight|TopicsMatchModel)$$
# These replay recordings or released stores, through code that other tests also run concurrently.
REPLAYS = ^Test(Gaps|Recorded|Stored)|^Test(PodFaults|PodProperties|DemoOnce|GroupsOrder|SurfaceCommands|InvisibleCharactersAreEscaped|NoClaimsWithoutData|Reports|Tutorial)$$
# These check a limit or a format with large inputs.
BULKY = ^Test(LagSeriesAreBounded|ExportRequestsAreBounded|StreamFormats|RateLimit|DecompressionIsBounded|ReaderReadsLargeBatches|DamagedFiles)$$

race-concurrent: ## run the race detector on the packages that start goroutines
	CGO_ENABLED=1 GOGC=400 $(TEST) $(RACE) -short -skip '$(SEQUENTIAL)|$(REPLAYS)|$(BULKY)' $(CONCURRENT)

lint: ## run gofmt, go vet and staticcheck, with every build tag
	@unformatted=$$(gofmt -l .); if [ -n "$$unformatted" ]; then \
		echo "not formatted, run gofmt -w on:"; echo "$$unformatted"; exit 1; fi
	$(GO) vet -tags $(TAGS),e2e,detectors,node ./...
	$(STATICCHECK) -tags $(TAGS),e2e,detectors,node ./...
	$(GO) vet -C test/kube $(KUBE_FLAGS) -tags kube .
	$(GO) vet -C test/replay/scenarios/members . ./services/...
	$(GO) vet -C test/replay/scenarios/members/services/unseen/watermill .
	cd test/replay/scenarios/members && $(STATICCHECK) . ./services/...
	cd test/replay/scenarios/members/services/unseen/watermill && $(STATICCHECK) .
	@echo "Checking the other build tags, for files and helpers that the tags above exclude:"
	$(GO) vet -tags $(TAGS) ./image/loader ./internal/platform/fault
	$(STATICCHECK) -tags $(TAGS) ./image/loader ./internal/platform/fault
	$(GO) vet -tags $(BESIDE_TAGS),detectors ./internal/cli/command
	$(STATICCHECK) -tags $(BESIDE_TAGS),detectors ./internal/cli/command
	$(STATICCHECK) -tags $(TAGS),detectors $(filter-out ./test/%,$(E2E))

vulncheck: ## report known vulnerabilities in the code that the binary uses (needs access to vuln.go.dev)
	$(GOVULNCHECK) -tags $(TAGS) ./cmd/kraftside

workflows: ## check the GitHub Actions workflows
	$(ACTIONLINT)

fuzz: ## run every fuzz test for FUZZTIME (20s) each
	GO=$(GO) .ci/fuzz $(FUZZTIME)

bench: ## benchmark the metadata image against Kafka's implementation, and regenerate the plots in docs/performance.md (25 minutes; BENCHFLAGS)
	$(GO) run ./test/bench/compare $(BENCHFLAGS)

bench-smoke: ## run the benchmark on a small cluster, to check that it still works
	mkdir -p bin/plots
	$(MAKE) bench BENCHFLAGS="-size 20000,10,300 -cold 1 -runs 1 -grow 1000,10000 -wide 1000 -plots bin/plots"

generate: ## regenerate the record codecs from their field tables
	$(GO) generate ./...

record-demo: ## re-record the demo on real Kafka and under a real kubelet (needs what test-node needs; 15 minutes)
	$(TEST) -tags node -count 1 -v -run '^TestPods$$/^demo$$' ./test/live/node -record
	$(UNIT_TEST) -run '^Test(DemoOutput|Tutorial)$$' ./internal/cli/command -rewrite

BUILD_IMAGE = $(GO) run -C dist/image . -source ../.. -tags $(BESIDE_TAGS) -version $(RELEASE) -name $(IMAGE_NAME) -o $(abspath $(IMAGE_DIR))

image: ## build the container image in IMAGE_DIR without Docker, as an OCI layout and as archives for docker load (IMAGE_NAME, IMAGE_PLATFORMS)
	$(BUILD_IMAGE) -platforms '$(IMAGE_PLATFORMS)'

image-local: ## like image, but only for this machine's architecture, and with the build cache of make build (not reproducible)
	$(BUILD_IMAGE) -platforms linux/$(shell $(GO) env GOHOSTARCH) -keep-paths

# -count 1 disables the test cache, which does not notice changes to sources
# outside the test's module.
image-test: ## build the container image twice and inspect it (1 minute; 4 minutes on the first run)
	$(GO) test -C dist/image -count 1 -timeout 40m ./...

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

dist-test: dist ## install, upgrade and remove the dist packages on a clean Debian system (needs root; 3 minutes)
	dist/package/test $(DIST_DIR)

binaries: ## write the full kraftside binary for each of PLATFORMS to DIST_DIR
	for platform in $(PLATFORMS); do \
		GOOS=$${platform%/*} GOARCH=$${platform#*/} $(GO) build -trimpath -ldflags "-s -w" -tags $(TAGS) \
			-o $(DIST_DIR)/kraftside-$${platform%/*}-$${platform#*/} ./cmd/kraftside || exit; \
	done

chart-package: ## write the Helm chart as an archive to DIST_DIR
	$(HELM) package charts/kraftside --destination $(DIST_DIR)

release: binaries image chart-package ## write all release artifacts to DIST_DIR: binaries, Debian packages, tarballs, image archives and the chart
	$(MAKE) dist GOARCH=amd64
	$(MAKE) dist GOARCH=arm64
	cp $(IMAGE_DIR)-linux-*.tar $(DIST_DIR)/
	rm -rf $(DIST_DIR)/tree-*

chart-docs: ## regenerate the Helm chart's README
	cd charts/kraftside && $(HELM_DOCS) --sort-values-order file $(HELM_DOCS_FLAGS)
