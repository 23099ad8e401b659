# The tests beyond make test: the tiers make check and make long, and their parts. The Makefile includes this file.

# With make test, these are the jobs of .github/workflows/ci.yml.
.PHONY: check
check: generated check-source check-processes e2e-main test-whole ## run all checks that a change must pass, beside make test

# These have no short time-outs, so .ci/run lets them use the CPU that check-processes leaves.
.PHONY: check-source
check-source:
	@BASE=$(RELEASE) scripts/parts.sh fmt shellcheck console lint-clients lint-generators lint-etcd-clients lint lint-modules apidiff

# These wait much of the time. The binaries are compiled like the tests, which saves compiling everything once more.
# make long builds the shipped ones.
.PHONY: check-processes
check-processes: export BUILD_FLAGS := $(QUICK_GCFLAGS)
check-processes:
	@scripts/parts.sh test-scripts conformance v3test torture

# These parts run weekly, and when their subject changes (docs/internals/contributing.md).
WEEKLY := every-step firefox fuzz torture-soak

# The parts of make long. The scenarios come from torture's own table, so that none can be forgotten.
# CI runs quick.
PARTS = actionlint spec race-short race e2e clients-asyncio spring generators schemathesis \
  etcd-clients programs \
  test-bench kubernetes kube-apiserver kubeadm deploytest deadclients simulate mutants \
  $$(bin/torture list | awk '$$1 != "soak" && $$1 != "quick" { print "torture-" $$1 }')

.PHONY: long
long: bin/torture ## run the checks that are too long for CI, and list their results (PARTS="race torture-partition" for some)
	@parts="$(PARTS)"; scripts/parts.sh $$parts

.PHONY: long-parts
long-parts: bin/torture ## list the parts of make long; each is a target too
	@parts="$(PARTS)"; printf '%s\n' $$parts

.PHONY: weekly
weekly: ## run the slowest checks, which make long leaves out
	@scripts/parts.sh $(WEEKLY)

.PHONY: weekly-parts
weekly-parts: ## list the parts of make weekly; each is a target too
	@printf '%s\n' $(WEEKLY)

# The race detector needs cgo. With that Pebble compiles zstd, which it never uses here, so C is not optimised.
RACE_ENV := $(REUSE_MEMORY) $(TMP_IN_MEMORY) CGO_CFLAGS=-O0 GORACE=atexit_sleep_ms=0
RACE     := -race '-gcflags=all=-dwarf=false -c=1'

# Without -short these packages mostly repeat their work on more data, which takes four times as long under the
# race detector. So make race-short runs their short form with it, and make test-whole their whole form without.
LARGE := ./store/... ./cmd/witanctl/internal/plan

# The slowest packages start first, or one of them would run alone at the end.
SLOWEST := ./cluster ./cmd/witan ./httpapi
.PHONY: race
race: PKG = $(call EXCEPT,$(SLOWEST) $(PRODUCT),$(LARGE))
race: bin/test/etcd-3.7 ## run the tests of the product with the race detector; those of the store only with PKG=./store/...
	$(RACE_ENV) go test $(RACE) -vet=off -p 3 -timeout 45m $(PKG) $(ARGS)

.PHONY: race-short
race-short: ## run the short tests of the store with the race detector
	$(RACE_ENV) go test $(RACE) -vet=off -p 3 -short $(LARGE) $(ARGS)

.PHONY: test-whole
test-whole: PKG = $(SLOWEST) ./store $(TESTED)
test-whole: bin/test/etcd-3.7 ## run in full the tests that make test leaves out, skips or shortens
	selection=$$($(TEST_ENV) go run ./scripts/gen/shortened -whole "$(WITH_RAFT)" $(PKG)); \
	$(TEST_ENV) go test -timeout 20m -p 3 -parallel 4 -vet=off $$selection $(ARGS)

.PHONY: test-scripts
test-scripts: bin/test/etcd-3.7 ## run the tests of the programs under scripts, which open each release's samples
	$(QUICK_BUILD) $(REUSE_MEMORY) go test -vet=off $(call EXCEPT,./scripts/...,$(TESTED) ./scripts/bench/...) $(ARGS)

.PHONY: test-bench
test-bench: bin/test/etcd-3.7 ## run the tests of the benchmark
	$(QUICK_BUILD) $(REUSE_MEMORY) go test -vet=off ./scripts/bench/... $(ARGS)

# The arguments of go test for the tests with the tag e2e whose names begin with $(1).
# The packages with the most files of such tests start first.
TAGGED = -tags e2e -vet=off -v -run '^$(1)' $$(grep -rl --include='*_test.go' '^func $(1)' $(patsubst %/...,%,$(PKG)) | \
  xargs dirname | sort | uniq -c | sort -rn | awk '{ print $$2 }') $(ARGS)

.PHONY: e2e
e2e: bin/test/etcd-3.7 bin/test/etcdutl-3.7 ## run the end-to-end tests, which take longer or need other programs (.ci/install lists those)
	BUILD_FLAGS= $(QUICK_BUILD) go test -p 1 -timeout 20m $(call TAGGED,TestE2E)

# The headless shell has Chromium's engine without its user interface, and needs a third less CPU.
.PHONY: e2e-main
e2e-main: bin/test/etcd-3.7 bin/test/etcdutl-3.7 ## the same without the tests in scripts/long-tests.txt, and with only the last release
	WITANTEST_RELEASE=$(RELEASE) WITANTEST_SCRIPTS=edited WITANTEST_CHROMIUM=chromium-headless-shell BUILD_FLAGS= $(QUICK_BUILD) \
	  go test -p 2 -timeout 20m \
	  -skip "$$(sed -n 's/^Test.*/^&$$/p' scripts/long-tests.txt | paste -sd '|' -)" $(call TAGGED,TestE2E)

.PHONY: deadclients
deadclients: ## check that waiters whose machines have died are dropped, in half a minute of real time
	BUILD_FLAGS= $(QUICK_BUILD) go test -tags e2e -vet=off -v -run '^TestDeadClients$$' ./httpapi $(ARGS)

.PHONY: firefox
firefox: ## run the tests of the console in Firefox (Debian's firefox-esr)
	BUILD_FLAGS= $(QUICK_BUILD) go test -timeout 20m -tags e2e -vet=off -v -run '^TestE2E' -parallel 1 ./httpapi/internal/api/console -firefox $(ARGS)

SIMULATE := $(QUICK_BUILD) $(REUSE_MEMORY) go test -count=1 -vet=off -v -timeout 0 ./scripts/torture/simulation

# Without -artifacts, go test deletes the history of a failure, which a second run may not bring back.
.PHONY: simulate
simulate: ## check the guarantees under random faults, for hours of simulated time (ARGS="-seed 7 -seeds 1 -simulate 10m")
	@mkdir -p bin
	$(SIMULATE) -artifacts -outputdir "$(CURDIR)/bin" -run 'TestPromises|TestMajority|TestArchive' -archive -seeds 4 -simulate 1h $(ARGS)

.PHONY: every-step
every-step: ## restart each member at each step of each change of members, in simulated time (ARGS="-groups 4")
	$(TEST_ENV) go test -count=1 -vet=off -timeout 0 ./cluster/internal/changetest -all-steps $(ARGS)

.PHONY: mutants
mutants: ## put faults into the server, and fail unless the simulation finds each
	$(SIMULATE) -run TestMutants -mutants

# The duration, or number of runs (1000000x), of each fuzz target.
FUZZTIME ?= 1m
# The inputs that earlier runs found, thousands of small files. make fuzz starts from them and adds to them.
CORPUS    := scripts/fuzz-corpus.tar.gz
FUZZCACHE  = $(shell go env GOCACHE)/fuzz/github.com/witan-kv/witan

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

# The size of the random comparisons with etcd.
SEEDS     ?= 2
REQUESTS  ?= 1500
KEYGROUPS ?= 1 4

.PHONY: conformance
conformance: conformance-v2 conformance-v3 ## compare with etcd, scripted and random (SEEDS=2 REQUESTS=1500)

.PHONY: conformance-v2
conformance-v2: build bin/conformance ## the v2 API with etcd 3.4 (KEYGROUPS="1 4")
	for groups in $(KEYGROUPS); do \
	  $(TMP_IN_MEMORY) bin/conformance --groups $$groups --seeds $(SEEDS) --requests $(REQUESTS) $(ARGS); \
	done

.PHONY: conformance-v3
conformance-v3: build bin/conformance bin/test/etcd-3.7 ## the v3 API with etcd 3.7, over gRPC and JSON
	$(TMP_IN_MEMORY) bin/conformance --api v3 -j 4 --seeds $(SEEDS) --requests $(REQUESTS) $(ARGS)

# scripts/tests/v3test is a module of its own. Most of its time goes into compiling Kubernetes, which is faster without optimisation.
V3TEST := cd scripts/tests/v3test && CGO_ENABLED=0 GOFLAGS="$$(go env GOFLAGS) $(QUICK_GCFLAGS) '-gcflags=k8s.io/...=-dwarf=false -l -c=1 -N'"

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

# The linter has to compile Kubernetes and the compiler of protocols for two packages, so it skips each if it is as in LINTED.
# The API server gets only the linters that need no types, which compile nothing. make kubernetes runs the others.
LINTED := 8aeade6e
.PHONY: lint-modules
lint-modules: $(LINT) ## run golangci-lint on the modules scripts/tests/v3test and scripts/gen/protogen
	$(V3TEST) $(REUSE_MEMORY) $(TMP_IN_MEMORY) $(CURDIR)/$(LINT) run . $$(printf './%s...\n' */ | grep -v apiserver | if git diff --quiet $(LINTED) -- kubernetes; then grep -v kubernetes; else cat; fi)
	$(V3TEST) $(REUSE_MEMORY) $(TMP_IN_MEMORY) $(CURDIR)/$(LINT) run --fast-only ./apiserver
	cd scripts/gen/protogen && { git diff --quiet $(LINTED) -- . || $(TEST_ENV) $(CURDIR)/$(LINT) run; }

.PHONY: torture
torture: build bin/torture bin/witan-torture ## a quick round of clusters under load and faults
	bin/torture quick $(ARGS)

# Runs any scenario, such as make torture-partition. lived-in only has to start, because it checks nothing.
torture-lived-in: ARGS = --duration 2m
torture-long: ARGS = --duration 0
torture-drills: bin/test/etcd-3.7 bin/test/etcdutl-3.7
torture-rolling-upgrade: override ARGS := --other-binary bin/witan-$(RELEASE) $(ARGS)
torture-rolling-upgrade: bin/witan-$(RELEASE)
torture-%: build bin/torture bin/witan-torture
	@bin/torture list | grep '^$* SKIPPED' || bin/torture $* $(ARGS)

.PHONY: drills
drills: build bin/torture bin/test/etcd-3.7 bin/test/etcdutl-3.7 ## keep real programs running through six disasters, and test the alerts and doctor (ARGS="--only restore,full-disk")
	bin/torture drills $(ARGS)

.PHONY: soak
soak: bin/torture bin/witan-torture ## an hour of faults on one cluster, with TLS and the users of both APIs
	bin/torture soak $(ARGS)

.PHONY: rewrite
rewrite: ## rewrite the expected results of script tests; read the diff before you commit it
	go test $(sort $(dir $(shell grep -rl --include='*_test.go' '"rewrite"' store watch cluster httpapi cmd 2>/dev/null | sed 's,^,./,'))) -rewrite

# Programs under scripts are built each time; the go command knows what changed.
.PHONY: bin/conformance bin/torture
bin/conformance bin/torture: bin/%:
	$(TEST_ENV) go build -o $@ ./scripts/$*

# etcd 3.7 and etcdutl for the checks, with the flags under which their libraries are compiled already.
bin/test/etcd-3.7 bin/test/etcdutl-3.7: bin/test/%-3.7: scripts/tests/v3test/go.mod scripts/tests/v3test/%/main.go
	$(V3TEST) $(REUSE_MEMORY) $(TMP_IN_MEMORY) go build -o $(CURDIR)/$@ ./$*

.PHONY: bin/test/apiserver
bin/test/apiserver:
	$(V3TEST) $(REUSE_MEMORY) $(TMP_IN_MEMORY) go build -o $(CURDIR)/$@ ./apiserver

# Releases contain none of the code that -tags torture adds (docs/internals/design.md §9).
.PHONY: bin/witan-torture
bin/witan-torture:
	$(GO_BUILD) -tags torture -o $@ ./cmd/witan
