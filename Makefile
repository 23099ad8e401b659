# Builds, tests and runs witan. `make` without arguments lists the targets.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

VERSION ?= $(shell sed -n 's/^const Version = "\(.*\)"/\1/p' internal/buildinfo/buildinfo.go)
COMMIT  ?= $(shell git describe --always --dirty --exclude '*' 2>/dev/null || echo unknown)
LDFLAGS := -s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)

# The CPU profile for profile-guided optimisation (make profile).
PROFILE := cmd/witan/default.pgo

# Go would apply the profile to tests and tools too, and compile every library once more. BUILD_FLAGS overrides this.
export GOFLAGS := $(filter-out -pgo=off,$(shell go env GOFLAGS 2>/dev/null)) -pgo=off

# These tags leave out two features of libraries that call methods by name. With either, the linker keeps every
# exported method, and each member has 5 MiB more in memory.
TAGS := grpcnotrace,validator_novalidatefn

BUILD_FLAGS ?= -trimpath -pgo=$(PROFILE) -tags $(TAGS)
GO_BUILD = CGO_ENABLED=0 $(REUSE_MEMORY) go build $(BUILD_FLAGS) -ldflags '$(LDFLAGS)'

# A third of a first run of the checks is compiling, which is faster without cgo, debug information and inlining,
# and with one thread for each package. All that is neither shipped nor measured is compiled this way, and so only once.
# The standard library keeps its inlining, because the allocator and the collector are most of a test's time.
QUICK_GCFLAGS := '-gcflags=all=-dwarf=false -l -c=1' '-gcflags=std=-dwarf=false -c=1'
QUICK := CGO_ENABLED=0 GOFLAGS="$$(go env GOFLAGS) $(QUICK_GCFLAGS)"

# Tests open thousands of databases, and the compiler starts thousands of times. These settings let them reuse
# memory with fewer collections and page faults.
REUSE_MEMORY := GOGC=200 GODEBUG=madvdontneed=0

# Temporary files stay in memory if there is room, which spares the fsyncs. Real disks are left to make check-processes.
IN_MEMORY := $(if $(TMPDIR),,$(shell findmnt -bno AVAIL,OPTIONS /dev/shm 2>/dev/null | awk '$$1 > 4e9 && $$2 ~ /^rw/ && !/noexec/ { print "TMPDIR=/dev/shm"; exit }'))

LEAN := $(REUSE_MEMORY) $(IN_MEMORY)

GENERATED := openapi/client/api/api.gen.go openapi/client/v3keys/v3keys.gen.go openapi/client/usesapi/usesapi.gen.go docs/api.md docs/cli.md docs/commands.md docs/configuration.md

# The commit of the last release.
RELEASE := $(shell awk '/^[0-9a-f]/ { last = $$1 } END { print last }' scripts/releases.txt 2>/dev/null)

LINT_VERSION := 2.15.0
LINT := bin/tools/golangci-lint

# Arguments of the targets: make run ARGS="--groups 4", make test PKG=./store
ARGS ?=
PKG  ?= ./...

# The duration, or number of runs (1000000x), of each fuzz target.
FUZZTIME ?= 1m
# The inputs that earlier runs found, thousands of small files. make fuzz starts from them and adds to them.
CORPUS    := scripts/fuzz-corpus.tar.gz
FUZZCACHE  = $(shell go env GOCACHE)/fuzz/github.com/witan-kv/witan

# The size of the long-running parts of `make check`.
SEEDS     ?= 2
REQUESTS  ?= 1500
KEYGROUPS ?= 1 4

.PHONY: help
help: ## print this list
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: run
run: build ## run one member on 127.0.0.1:2379, its data in ./run.witan
	exec bin/witan --data-dir run.witan \
	  --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
	  --listen-peer-urls http://127.0.0.1:2380 --initial-advertise-peer-urls http://127.0.0.1:2380 $(ARGS)

.PHONY: cluster
cluster: build ## run three members on 127.0.0.1:2379, 22379 and 32379, their data in ./cluster.witan
	exec scripts/cluster.sh $(ARGS)

.PHONY: lived-in
lived-in: build bin/torture ## run a secure cluster with an application, an archive and Prometheus, for an hour (ARGS="--duration 10m")
	exec bin/torture lived-in $(ARGS)

EXAMPLES := settings service-discovery publish-subscribe load-balancing coordination locks-queues leader-election mistaken-delete
EXAMPLE   = $(and $(filter 1,$(words $(NAME))),$(filter $(EXAMPLES),$(NAME)))

.PHONY: example
example: $(if $(EXAMPLE),build) ## run one of the examples (NAME=locks-queues); without NAME, list them
ifeq ($(EXAMPLE),)
	@printf 'make example NAME=%s\n' $(EXAMPLES)
	@$(if $(filter command line,$(origin NAME)),echo "NAME must be one of these" >&2; exit 2)
else
	exec scripts/examples/$(EXAMPLE).sh
endif

.PHONY: build
build: ## build static binaries into bin/
	$(GO_BUILD) -o bin/ ./cmd/...

.PHONY: install
install: build ## put witan and witanctl on the PATH (BINDIR=/opt/bin for another directory)
	@scripts/install.sh "$(patsubst ~/%,$(HOME)/%,$(BINDIR))"

# The packages of $(1) that are not in $(2).
EXCEPT = $$(go list $(1) | grep -vxF "$$(go list $(2))")

# The tests of the product. Those of the programs under scripts are left to make test-large.
# The short packages of internal come last, so that no core is idle at the end.
PRODUCT := ./scripts/torture/simulation $(addsuffix /...,./cluster ./cmd ./httpapi ./store ./watch ./openapi ./internal)

test compile: PKG = ./scripts/repotest $(PRODUCT)

# Some tests wait, so more run at once than there are cores. -short draws fewer random cases, and skips
# the largest inputs and most tests with real processes; make check runs it all.
.PHONY: test
test: compile ## run the units, the simulated clusters and a short run of the binaries (PKG=./store for one package)
	$(QUICK) $(LEAN) go test -timeout 10m -short -p 4 -parallel 4 -vet=off $(PKG) $(ARGS)

# This is a step of its own, because the compiler is slower with more processes than cores.
.PHONY: compile
compile:
	$(QUICK) $(LEAN) go list -export $(PKG) >/dev/null

# The race detector needs cgo. With that Pebble compiles zstd, which it never uses here, so C is not optimised.
RACE_ENV := $(LEAN) CGO_CFLAGS=-O0 GORACE=atexit_sleep_ms=0
RACE_GO  := $(RACE_ENV) scripts/race.sh go
RACE     := -race '-gcflags=all=-dwarf=false -c=1'

# Without -short these packages mostly repeat their work on more data, which takes four times as long under the
# race detector. So make race-short runs their short form with it, and make test-large their whole form without.
LARGE := ./store/... ./cmd/witanctl/internal/plan

# The slowest packages start first, or one of them would run alone at the end.
.PHONY: race
race test-whole: PKG = $(call EXCEPT,./cluster ./cmd/witan ./httpapi $(PRODUCT),$(LARGE))
race: bin/test/etcd-3.7 ## run the tests of the product with the race detector; those of the store only with PKG=./store/...
	$(RACE_GO) test $(RACE) -vet=off -p 3 -timeout 25m $(PKG) $(ARGS)

.PHONY: race-short
race-short: ## run the short tests of the store with the race detector
	$(RACE_GO) test $(RACE) -vet=off -p 3 -short $(LARGE) $(ARGS)

.PHONY: test-whole
test-whole: bin/test/etcd-3.7 ## run the tests of the product without -short; those of the store are in make test-large
	$(QUICK) $(LEAN) go test -timeout 20m -p 3 -parallel 4 -vet=off $(PKG) $(ARGS)

.PHONY: test-large
test-large: bin/test/etcd-3.7 ## run all tests of the store and of the programs under scripts, which open each release's samples
	$(QUICK) $(REUSE_MEMORY) go test -vet=off $(call EXCEPT,$(LARGE) ./scripts/...,./scripts/torture/simulation ./scripts/bench/...) $(ARGS)

.PHONY: test-bench
test-bench: bin/test/etcd-3.7 ## run the tests of the benchmark
	$(QUICK) $(REUSE_MEMORY) go test -vet=off ./scripts/bench/... $(ARGS)

# The arguments of go test for the tests with the tag e2e whose names begin with $(1).
TAGGED = -tags e2e -vet=off -p 1 -v -run '^$(1)' \
  $$(grep -rl --include='*_test.go' '^func $(1)' $(patsubst %/...,%,$(PKG)) | xargs dirname | sort -u) $(ARGS)

.PHONY: e2e
e2e: bin/test/etcd-3.7 bin/test/etcdutl-3.7 ## run the end-to-end tests, which take longer or need other programs (.ci/install lists those)
	BUILD_FLAGS= $(QUICK) go test -timeout 20m $(call TAGGED,TestE2E)

.PHONY: e2e-main
e2e-main: bin/test/etcd-3.7 bin/test/etcdutl-3.7 ## the same without the tests in scripts/long-tests.txt, and with only the last release
	WITANTEST_RELEASE=$(RELEASE) BUILD_FLAGS= $(QUICK) go test -timeout 20m \
	  -skip "$$(sed -n 's/^Test.*/^&$$/p' scripts/long-tests.txt | paste -sd '|' -)" $(call TAGGED,TestE2E)

.PHONY: deadclients
deadclients: ## check that waiters whose machines have died are dropped, in half a minute of real time
	BUILD_FLAGS= $(QUICK) go test -tags e2e -vet=off -v -run '^TestDeadClients$$' ./httpapi $(ARGS)

.PHONY: firefox
firefox: ## run the tests of the console in Firefox (Debian's firefox-esr)
	BUILD_FLAGS= $(QUICK) go test -timeout 20m -tags e2e -vet=off -v -run '^TestE2E' -parallel 1 ./httpapi/internal/console -firefox $(ARGS)

SIMULATE := $(QUICK) $(REUSE_MEMORY) go test -count=1 -vet=off -v -timeout 0 ./scripts/torture/simulation

# Without -artifacts, go test deletes the history of a failure, which a second run may not bring back.
.PHONY: simulate
simulate: ## check the guarantees under random faults, for hours of simulated time (ARGS="-seed 7 -seeds 1 -simulate 10m")
	@mkdir -p bin
	$(SIMULATE) -artifacts -outputdir "$(CURDIR)/bin" -run 'TestPromises|TestMajority|TestArchive' -archive -seeds 4 -simulate 1h $(ARGS)

.PHONY: every-step
every-step: ## restart each member at each step of each change of members, in simulated time (ARGS="-groups 4")
	$(QUICK) $(LEAN) go test -count=1 -vet=off -timeout 0 ./cluster/internal/changetest -all-steps $(ARGS)

.PHONY: mutants
mutants: ## put faults into the server, and fail unless the simulation finds each
	$(SIMULATE) -run TestMutants -mutants

# By default Go may minimise each new input for a minute, which is all the time that a target has.
.PHONY: fuzz
fuzz: ## run each fuzz target in turn (FUZZTIME=1m)
	@mkdir -p "$(FUZZCACHE)" && tar -xzf $(CORPUS) -C "$(FUZZCACHE)"
	@grep -rl --include='*_test.go' '^func Fuzz' $(patsubst %/...,%,$(PKG)) | sort | while read -r file; do \
	  for target in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' "$$file"); do \
	    echo "== $$target"; go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 1s "./$$(dirname "$$file")"; \
	  done; \
	done
	tar -czf $(CORPUS) -C "$(FUZZCACHE)" .

.PHONY: check
check: generated check-source check-processes check-torture test-large test-whole ## run all checks that a change must pass, beside make test

# These have no time-outs, so .ci/run lets them use the CPU that check-processes leaves.
.PHONY: check-source
check-source:
	@BASE=$(RELEASE) scripts/parts.sh fmt shellcheck console lint lint-modules spec

# The binaries are compiled like the tests, which saves compiling everything once more. make long builds the shipped ones.
.PHONY: check-processes check-torture
check-processes check-torture: export BUILD_FLAGS := $(QUICK_GCFLAGS)
check-processes:
	@scripts/parts.sh e2e-main conformance v3test
check-torture: torture

# The parts of make long. The scenarios come from torture's own table, so that none can be forgotten.
PARTS = actionlint spec race-short race e2e test-bench kubernetes deploytest firefox deadclients simulate every-step mutants fuzz \
  $$(bin/torture list | awk '{ print "torture-" $$1 }')

.PHONY: long
long: bin/torture ## run all checks that are too long for CI, and list their results (PARTS="race torture-partition" for some)
	@parts="$(PARTS)"; scripts/parts.sh $$parts

.PHONY: long-parts
long-parts: bin/torture ## list the parts of make long; each is a target too
	@parts="$(PARTS)"; printf '%s\n' $$parts

.PHONY: fmt
fmt: ## list files that are not formatted (make format repairs them)
	@unformatted=$$(gofmt -l $(filter-out bin/,$(wildcard */))); if [ -n "$$unformatted" ]; then echo "not formatted:" $$unformatted; exit 1; fi

.PHONY: format
format: $(LINT) ## format all files
	$(LINT) fmt

.PHONY: vet
vet: ## run go vet, which make lint includes
	$(QUICK) go vet -tags e2e ./...

.PHONY: lint
lint: $(LINT) ## run golangci-lint
	$(QUICK) $(LEAN) $(LINT) run

.PHONY: shellcheck
shellcheck: ## check the shell scripts of the examples, of CI and of some targets
	shellcheck scripts/examples/*.sh .ci/install .ci/run scripts/install.sh scripts/parts.sh scripts/race.sh scripts/tags.sh

.PHONY: actionlint
actionlint: bin/tools/actionlint ## check the workflows in .github
	$< .github/workflows/*.yml

.PHONY: govulncheck
govulncheck: bin/tools/govulncheck ## look for known vulnerabilities in the programs and the Go client; it needs the internet
	CGO_ENABLED=0 $< -tags $(TAGS) ./cmd/... ./openapi/...

# Debian's ESLint finds its own modules only through NODE_PATH, and its default format needs more packages.
.PHONY: console
console: ## check the types and the style of the console's JavaScript, with tsc and ESLint
	tsc -p httpapi/internal/console
	cd httpapi/internal/console && NODE_PATH=/usr/share/nodejs eslint --no-eslintrc -c eslintrc.js -f unix ui

.PHONY: imports
imports: ## check which package imports which, and what comments and pages cite
	$(QUICK) go test -count=1 -vet=off ./scripts/repotest

.PHONY: spec
spec: bin/tools/oasdiff bin/tools/apidiff ## validate the OpenAPI document, and fail if it or a Go name breaks users of a release (BASE=commit for another)
	$(QUICK) go test -count=1 -vet=off -run '^TestDocument' ./httpapi
	$(QUICK) $(LEAN) scripts/apidiff.sh $(BASE)

.PHONY: generated
generated: ## regenerate the Go client, docs/api.md, docs/cli.md and the table of flags, and fail if that changes them
	@before=$$(cksum $(GENERATED)); $(QUICK) $(LEAN) go generate ./...; \
	diff <(echo "$$before") <(cksum $(GENERATED)) || { echo "these files were out of date; commit the new ones"; exit 1; }

.PHONY: protos
protos: ## regenerate the Go code of the Lock and Election services from their .proto files
	go -C scripts/protogen run . $(abspath $(wildcard httpapi/internal/v3api/*/*.proto))

.PHONY: conformance
conformance: conformance-v2 conformance-v3 ## compare with etcd, scripted and random (SEEDS=2 REQUESTS=1500)

.PHONY: conformance-v2
conformance-v2: build bin/conformance ## the v2 API with etcd 3.4 (KEYGROUPS="1 4")
	for groups in $(KEYGROUPS); do \
	  bin/conformance --groups $$groups --seeds $(SEEDS) --requests $(REQUESTS) $(ARGS); \
	done

.PHONY: conformance-v3
conformance-v3: build bin/conformance bin/test/etcd-3.7 ## the v3 API with etcd 3.7, over gRPC and JSON
	bin/conformance --api v3 -j 4 --seeds $(SEEDS) --requests $(REQUESTS) $(ARGS)

# scripts/v3test is a module of its own. Most of its time goes into compiling Kubernetes, which is faster without optimisation.
V3TEST := cd scripts/v3test && CGO_ENABLED=0 GOFLAGS="$$(go env GOFLAGS) $(QUICK_GCFLAGS) '-gcflags=k8s.io/...=-dwarf=false -l -c=1 -N'"

.PHONY: v3test
v3test: build ## run etcd's Go client against witan
	$(V3TEST) go test -count=1 -vet=off -parallel 4 -timeout 15m ./goclient $(ARGS)

.PHONY: kubernetes
kubernetes: build manifests controlplane $(LINT) ## run Kubernetes' storage tests and an API server against witan, and check the manifests
	$(V3TEST) go test -count=1 -vet=off -parallel 4 -timeout 15m ./kubernetes $(ARGS)
	$(V3TEST) $(CURDIR)/$(LINT) run

.PHONY: controlplane
controlplane: build bin/test/apiserver bin/test/etcd-3.7 bin/test/etcdutl-3.7 ## run only the API server, through a kill, restarts and an export into etcd
	$(V3TEST) go test -count=1 -vet=off -timeout 15m ./controlplane $(ARGS)

# The linter has to compile Kubernetes and the compiler of protocols for two packages, so it skips each if it is as in the last release.
# The API server gets only the linters that need no types, which compile nothing. make kubernetes runs the others.
.PHONY: lint-modules
lint-modules: $(LINT) ## run golangci-lint on the modules scripts/v3test and scripts/protogen
	$(V3TEST) $(LEAN) $(CURDIR)/$(LINT) run . $$(printf './%s...\n' */ | grep -v apiserver | if git diff --quiet $(RELEASE) -- kubernetes; then grep -v kubernetes; else cat; fi)
	$(V3TEST) $(LEAN) $(CURDIR)/$(LINT) run --fast-only ./apiserver
	cd scripts/protogen && { git diff --quiet $(RELEASE) -- . || $(QUICK) $(LEAN) $(CURDIR)/$(LINT) run; }

.PHONY: torture
torture: build bin/torture bin/witan-torture ## a quick round of clusters under load and faults
	bin/torture quick $(ARGS)

# Runs any scenario, such as make torture-partition. lived-in only has to start, because it checks nothing.
torture-lived-in: ARGS = --duration 2m
torture-drills: bin/test/etcd-3.7 bin/test/etcdutl-3.7
torture-%: build bin/torture bin/witan-torture
	@bin/torture list | grep '^$* SKIPPED' || bin/torture $* $(ARGS)

.PHONY: drills
drills: build bin/torture bin/test/etcd-3.7 bin/test/etcdutl-3.7 ## keep real programs running through six disasters, and test the alerts and doctor (ARGS="--only restore,full-disk")
	bin/torture drills $(ARGS)

.PHONY: soak
soak: bin/torture bin/witan-torture ## an hour of faults on one cluster, with TLS and the users of both APIs
	bin/torture soak $(ARGS)

.PHONY: bench
bench: build bin/bench ## compare the v2 API with etcd 3.4, in about five minutes
	bin/bench $(ARGS)

.PHONY: bench-release
bench-release: build bin/bench bin/witan-$(RELEASE) ## the same, and with the last release (ARGS=--v3 needs bin/etcd-3.7)
	bin/bench --against bin/witan-$(RELEASE) $(ARGS)

.PHONY: bench-v3
bench-v3: build bin/bench bin/etcd-3.7 ## compare the v3 API with etcd 3.7, in about ten minutes
	bin/bench --v3 $(ARGS)

.PHONY: bench-dns
bench-dns: build bin/bench ## measure DNS with 1,000 services, in under a minute
	bin/bench --dns $(ARGS)

.PHONY: bench-uses
bench-uses: build bin/bench bin/etcd-3.7 ## measure locks and queues over HTTP, in about five minutes (needs nats-server)
	bin/bench --uses $(ARGS)

.PHONY: sizing
sizing: build bin/bench ## measure stores of up to ten million keys, and clusters of up to seven members
	bin/bench --sizing $(ARGS)

.PHONY: gobench
gobench: ## run the Go benchmarks (PKG=./store for one package)
	go test -run '^$$' -bench . -benchmem $(PKG)

.PHONY: rewrite
rewrite: ## rewrite the expected results of script tests; read the diff before you commit it
	go test $(sort $(dir $(shell grep -rl --include='*_test.go' '"rewrite"' store watch cluster httpapi cmd 2>/dev/null | sed 's,^,./,'))) -rewrite

.PHONY: profile
profile: bin/bench bin/witan-torture ## record a new CPU profile for profile-guided optimisation
	scripts/profile.sh $(PROFILE)

include deployments/targets.mk

.PHONY: tools
tools: $(LINT) ## install the linter into bin/tools

.PHONY: clean
clean: ## remove bin/ and the data of make run and make cluster
	rm -rf bin run.witan cluster.witan

# Programs under scripts are built each time; the go command knows what changed.
.PHONY: bin/conformance bin/torture bin/bench
bin/conformance bin/torture: bin/%:
	$(QUICK) $(LEAN) go build -o $@ ./scripts/$*

bin/bench:
	CGO_ENABLED=0 go build -trimpath -o $@ ./scripts/bench

# The reference for the v3 API, optimised for the benchmark. The module scripts/v3test names its version.
bin/etcd-3.7: scripts/v3test/go.mod
	CGO_ENABLED=0 go -C scripts/v3test build -trimpath -o $(CURDIR)/$@ ./etcd

# The same and etcdutl for the checks, with the flags under which their libraries are compiled already.
bin/test/etcd-3.7 bin/test/etcdutl-3.7: bin/test/%-3.7: scripts/v3test/go.mod scripts/v3test/%/main.go
	$(V3TEST) $(LEAN) go build -o $(CURDIR)/$@ ./$*

.PHONY: bin/test/apiserver
bin/test/apiserver:
	$(V3TEST) $(LEAN) go build -o $(CURDIR)/$@ ./apiserver

# Releases contain none of the code that -tags torture adds (docs/internals/design.md §9).
.PHONY: bin/witan-torture
bin/witan-torture:
	$(GO_BUILD) -tags torture -o $@ ./cmd/witan

bin/witan-$(RELEASE):
	source=$$(scripts/release-source.sh $(RELEASE)); \
	make -C "$$source" build VERSION=$$(awk '/^$(RELEASE)/ { print $$2 }' scripts/releases.txt) COMMIT=$(RELEASE); \
	cp "$$source/bin/witan" $@

bin/tools/actionlint:
	$(QUICK) $(LEAN) GOBIN="$(CURDIR)/$(@D)" go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

bin/tools/govulncheck:
	$(QUICK) $(LEAN) GOBIN="$(CURDIR)/$(@D)" go install golang.org/x/vuln/cmd/govulncheck@v1.11.0

bin/tools/oasdiff:
	$(QUICK) $(LEAN) GOBIN="$(CURDIR)/$(@D)" go install github.com/oasdiff/oasdiff@v1.28.0

bin/tools/apidiff:
	$(QUICK) $(LEAN) GOBIN="$(CURDIR)/$(@D)" go install golang.org/x/exp/cmd/apidiff@v0.0.0-20261121134650-e1094eeca1b5

$(LINT):
	@mkdir -p $(@D)
	@found=$$(command -v golangci-lint || true); \
	if [ -n "$$found" ] && "$$found" version | grep -qF "version $(LINT_VERSION) "; then \
	  ln -sf "$$found" $@; \
	else \
	  $(QUICK) $(LEAN) GOBIN=$(CURDIR)/$(@D) go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINT_VERSION); \
	fi
