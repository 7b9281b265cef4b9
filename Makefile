# The commands for development. CI runs the same (.ci/run).

SHELL := bash
.SHELLFLAGS := -euo pipefail -c

# More flags for demo and cluster, such as -port 5525. bin/localcluster -help lists them.
ARGS ?=
# The time for each fuzz target.
FUZZTIME ?= 10s
# The languages for lint, the packages for test and race, or the names for suites.
# Only the command line sets it, so that a stray variable can't skip checks.
ONLY :=
# Flags for the test runner, such as -short. "go run ./internal/test/runtests -help" lists them.
RUNFLAGS :=
# The commit with which check compares the files. The default is the upstream branch, or else HEAD.
BASE :=
# The file that build writes.
BIN ?= bin/ticketing
# The commit of the last release.
RELEASED := 8513bb10
# Like a release, the program has no debug information. The quick tests use the same flags, and so share its compiled packages.
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false -ldflags=-w

.PHONY: help run demo cluster localcluster build packages dist dist-test crons-test upgrade-test soak appliance appliance-test kubernetes-test check release-check test test-all race suites runtests sim evidence fuzz lint bench bench-cluster bench-all

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-16s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

run: build ## start a server that only this machine can reach, with its data in .data
	TICKETING_DATA_DIR=$${TICKETING_DATA_DIR-.data} TICKETING_HTTP_LISTEN=$${TICKETING_HTTP_LISTEN:-127.0.0.1:5227} exec $(BIN) serve --print-link

demo: build localcluster ## start three nodes and an example shop that uses them, and print the console's address and admin token
	@exec bin/localcluster -demo -program $(BIN) $(ARGS)

cluster: build localcluster ## start a cluster of three nodes on this machine; ARGS=-fresh deletes its data first
	@exec bin/localcluster -program $(BIN) $(ARGS)

localcluster:
	CGO_ENABLED=0 GOGC=400 go build $(BUILD_FLAGS) -o bin/localcluster ./tools/localcluster

build: ## compile the program to bin/ticketing
	CGO_ENABLED=0 GOGC=400 go build $(BUILD_FLAGS) -o $(BIN) ./cmd/ticketing

packages: ## build the Linux packages and the container image for this machine's architecture in build/dist
	cd deploy/packaging && go run . ../../build/dist packages

dist: ## build a release in build/dist: programs, packages, container image, npm package, checksums
	cd deploy/packaging && go run . ../../build/dist

dist-test: dist build/debian.tar ## install the release on test machines, as root on Debian, for some minutes
	cd deploy/packaging && go test -tags dist -count=1 -timeout 30m ./...

# The root file system of the test machines, from the package source of this machine.
build/debian.tar:
	mkdir -p build
	mmdebstrap --variant=essential --include=systemd,procps,rpm,cron,tzdata,apt,sudo '' $@ - < /etc/apt/sources.list.d/debian.sources

crons-test: ## test wrapped lines under cronie, supercronic and Ansible, as root; CRONIE=FILE names cronie's crond
	CI=1 go test -tags e2e,crons -count=1 -run '^TestOthers' ./cmd/ticketing/internal/crontabcmd

upgrade-test: ## upgrade and roll back clusters of the last release with busy programs and a full history, as root
	CI=1 LONG_UPGRADES=1 go test -tags e2e -count=1 -p 1 -timeout 1h -run 'SurviveAnUpgradeAndARollback$$' \
		./internal/test/released ./internal/test/starved

soak: ## let all five libraries compete for locks through failovers, and fail if a call stands still; SOAK=10m sets the time
	CI=1 SOAK=$(or $(SOAK),10m) go test -tags e2e -count=1 -timeout 0 -v -run '^TestSoak' ./internal/test/starved

appliance: ## build the appliance's disk image in build/appliance, as root on Debian; SIGNING_KEY=FILE signs updates
	SIGNING_KEY=$(SIGNING_KEY) deploy/appliance/build.sh build/appliance

appliance-test: build build/appliance-released/ticketing ## boot the appliance's disks in qemu, as root; with four cores, add ARGS=-parallel=2
	go test -C web/browser -tags appliance -c -o $(abspath build/appliance-test/browser.test)
	BUILD=$(abspath build) SIGNING_KEY=$(APPLIANCE_KEY) TICKETING=$(abspath $(BIN)) go test -C deploy/appliance -tags appliance -count=1 \
		-parallel 1 -timeout 3h -v -exec testdata/isolate.sh $(ARGS)

# appliance-test updates an appliance of the last release, which its own sources build with the same key as "make appliance".
APPLIANCE_KEY = $(abspath $(or $(SIGNING_KEY),build/appliance/test-signing-key.pem))
build/appliance-released/ticketing: $(APPLIANCE_KEY)
	source=$$(mktemp -d) && trap 'rm -rf "$$source"' EXIT && git archive $(RELEASED) | tar -x -C "$$source" && cd "$$source" && \
		SIGNING_KEY=$< deploy/appliance/build.sh $(abspath $(@D)) && CGO_ENABLED=0 go build -trimpath -o $(abspath $@) ./cmd/ticketing

kubernetes-test: build/kubernetes/guest/disk.raw build/kubernetes/released/$(RELEASED) ## run bundles on a kubelet in qemu, as root, for up to an hour
	cd deploy/packaging && go run . ../../build/kubernetes/today image
	TODAY=$(abspath build/kubernetes/today) RELEASED=$(abspath build/kubernetes/released) go test -C deploy/kubelet -tags kubernetes \
		-count=1 -timeout 3h -v -exec "./cluster.sh $(abspath build/kubernetes/guest)" $(ARGS)

build/kubernetes/guest/disk.raw: deploy/kubelet/build.sh $(shell find deploy/kubelet/files -type f)
	deploy/kubelet/build.sh $(@D)

# kubernetes-test upgrades from the last release, whose own sources build its program and its image.
# The target is an empty file that says which commit is built.
build/kubernetes/released/$(RELEASED):
	rm -rf $(@D)
	source=$$(mktemp -d) && trap 'rm -rf "$$source"' EXIT && git archive $(RELEASED) | tar -x -C "$$source" && \
		cd "$$source/deploy/packaging" && SOURCE_DATE_EPOCH=0 go run . $(abspath $(@D)) image
	touch $@

check: ## run the linters and tests that your change can affect; BASE=COMMIT says where the change begins
	@go run ./internal/test/runtests -changed -base='$(BASE)'

# With CI set, a missing tool fails a test instead of skipping it.
release-check: ## run every check, as root, for hours; after an interruption or a failure, it resumes
	@CI=true go run ./internal/test/runtests -resume lint quick libraries system race timing release

lint: runtests ## run all linters and type checkers; ONLY=python selects a language
test: runtests ## run the quick tests, and list the skipped ones; ONLY=core/lock selects a package
test-all: runtests ## run the quick and the slow tests
race: runtests ## run the quick tests with the race detector
suites: runtests ## list all suites; ONLY='NAME ...' runs some of them
lint test test-all race suites:
	@:

# These targets share one run of the test runner, so that "make lint test test-all race" runs nothing twice and has one summary.
names.lint = $(or $(addprefix lint:,$(ONLY)),lint)
names.test = $(or $(addprefix quick:,$(ONLY)),quick)
names.test-all = quick libraries system timing
names.race = $(or $(addprefix race:,$(ONLY)),race)
names.suites = $(or $(ONLY),list)
names = $(sort $(foreach goal,$(MAKECMDGOALS),$(names.$(goal))))

# The quick tests alone compile with BUILD_FLAGS, and the runner shares their standard library.
runtests:
	@go run $(if $(filter-out quick%,$(names)),,$(BUILD_FLAGS)) ./internal/test/runtests $(strip $(RUNFLAGS) $(names))

# A seed doesn't reproduce the timers of raft, so a failed run saves its complete history in HISTORIES.
sim: ## simulate RUNS (100) clusters with random faults in fake time, starting with SEED
	SEED=$(or $(SEED),$$(date +%s)) RUNS=$(or $(RUNS),100) HISTORIES=$(HISTORIES) go test -count=1 -v -timeout 1h -run '^TestSimulations$$' ./core/coretest

evidence: ## test the promises of docs/reference/guarantees.md at length; PARTS selects parts
	go run ./internal/test/evidence

fuzz: ## run every fuzz target for FUZZTIME (10s)
	for f in $$(grep -rlE '^func Fuzz' --include='*_test.go' .); do \
	  for target in $$(sed -nE 's/^func (Fuzz[A-Za-z0-9_]*)\(.*/\1/p' "$$f"); do \
	    echo "== $$target in $${f%/*}"; \
	    (cd "$${f%/*}" && go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) .); \
	  done; \
	done

bench: ## compare a single server with Redis, for 2 minutes
	tools/benchmarks/bench.sh

bench-cluster: ## compare a cluster of three nodes with etcd and an earlier release, for 10 minutes
	tools/benchmarks/cluster.sh
	tools/benchmarks/release.sh

bench-all: ## measure the figures of docs/reference/performance.md on an idle machine, into build/benchmarks.md
	mkdir -p build
	tools/benchmarks/all.sh | tee build/benchmarks.md
