# Builds, tests and runs witan. `make` without arguments lists the targets.
# This file has the everyday targets, and includes the others at its end.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

# The commit of the last release.
RELEASE := $(shell awk '/^[0-9a-f]/ { last = $$1 } END { print last }' scripts/releases.txt 2>/dev/null)

# Arguments of the targets: make run ARGS="--groups 4", make test PKG=./store
ARGS ?=
PKG  ?= ./...

.PHONY: help
help: ## print this list
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# Running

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

EXAMPLES := settings service-discovery publish-subscribe load-balancing coordination locks-queues leader-election mistaken-delete spring
EXAMPLE   = $(and $(filter 1,$(words $(NAME))),$(filter $(EXAMPLES),$(NAME)))

.PHONY: example
example: $(if $(EXAMPLE),build) $(if $(filter spring,$(EXAMPLE)),spring-example) ## run one of the examples (NAME=locks-queues); without NAME, list them
ifeq ($(EXAMPLE),)
	@printf 'make example NAME=%s\n' $(EXAMPLES)
	@$(if $(filter command line,$(origin NAME)),echo "NAME must be one of these" >&2; exit 2)
else
	exec scripts/examples/$(EXAMPLE).sh
endif

# Building

VERSION ?= $(shell sed -n 's/^const Version = "\(.*\)"/\1/p' internal/buildinfo/buildinfo.go)
COMMIT  ?= $(shell git describe --always --dirty --exclude '*' 2>/dev/null || echo unknown)
LDFLAGS := -s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)

# The CPU profile for profile-guided optimisation (make profile).
PROFILE := cmd/witan/default.pgo

# Go would apply the profile to tests and tools too, and compile every library once more. BUILD_FLAGS overrides this.
export GOFLAGS := $(filter-out -pgo=off,$(shell go env GOFLAGS 2>/dev/null)) -pgo=off

# These tags disable two library features that call methods by name. With either feature, the linker keeps every
# exported method, and each member has 5 MiB more in memory.
TAGS := grpcnotrace,validator_novalidatefn

BUILD_FLAGS ?= -trimpath -pgo=$(PROFILE) -tags $(TAGS)
GO_BUILD = CGO_ENABLED=0 $(REUSE_MEMORY) go build $(BUILD_FLAGS) -ldflags '$(LDFLAGS)'

.PHONY: build
build: ## build static binaries into bin/
	$(GO_BUILD) -o bin/ ./cmd/...

.PHONY: install
install: build ## put witan and witanctl on the PATH (BINDIR=/opt/bin for another directory)
	@scripts/install.sh "$(patsubst ~/%,$(HOME)/%,$(BINDIR))"

.PHONY: clean
clean: ## remove bin/ and the data of make run and make cluster
	rm -rf bin run.witan cluster.witan

# Testing
#
# make test is "go test -short" on most packages. The settings below only make it faster, and the other checks share them.

# A first run spends much of its time compiling, so tests are built without cgo, debug information (-dwarf) and
# inlining (-l), and with one compiler thread per package (-c). The standard library keeps its inlining, because
# tests spend most of their time in its allocator and garbage collector.
QUICK_GCFLAGS := '-gcflags=all=-dwarf=false -l -c=1' '-gcflags=std=-dwarf=false -c=1'
QUICK_BUILD := CGO_ENABLED=0 GOFLAGS="$$(go env GOFLAGS) $(QUICK_GCFLAGS)"

# The compiler starts thousands of times, and the tests open thousands of databases. Both are faster with fewer
# garbage collections and page faults.
REUSE_MEMORY := GOGC=200 GODEBUG=madvdontneed=0

# An fsync costs nothing in /dev/shm, so temporary files go there if it has 4 GB free and you have not set TMPDIR.
TMP_IN_MEMORY := $(if $(TMPDIR),,$(shell findmnt -bno AVAIL,OPTIONS /dev/shm 2>/dev/null | awk '$$1 > 4e9 && $$2 ~ /^rw/ && !/noexec/ { print "TMPDIR=/dev/shm"; exit }'))

# Property tests draw the same inputs in each run, so that a change is not blamed for a rare input. make race draws new ones.
RAPID_SEED ?= 1

TEST_ENV := $(QUICK_BUILD) $(REUSE_MEMORY) $(TMP_IN_MEMORY) RAPID_SEED=$(RAPID_SEED)

# The simulation, and every package outside scripts. The slowest come first, so that no core is idle at the end.
PRODUCT := ./scripts/torture/simulation ./cluster/... ./cmd/... ./httpapi/... ./store/... ./watch/... ./openapi/... ./internal/...
TESTED  := ./scripts/tests/repotest $(PRODUCT)

# The packages of $(1) that are not in $(2).
EXCEPT = $$(go list $(1) | grep -vxF "$$(go list $(2))")

# The packages whose tests link the Raft library. They are the slowest to build, and many start whole clusters, so
# make test leaves them to make test-whole. It keeps two that go through all layers: the simulation and the server.
WITH_RAFT = $$(go list -test -f '{{.ImportPath}} {{.Deps}}' $(PRODUCT) | \
  awk '/dragonboat/ && sub(/\.test$$/, "", $$1) && $$1 !~ /\/(simulation|cmd\/witan)$$/ { print $$1 }')

compile: PKG = $(TESTED)
test: PKG = $(call EXCEPT,$(TESTED),$(WITH_RAFT))

# -short          skips the largest inputs and most tests with real processes, which make test-whole runs
# -p, -parallel   keep two cores busy while some tests wait
# -vet=off        leaves go vet to make lint
.PHONY: test
test: compile ## run most unit tests, a short simulation and a short run of the binaries (PKG=./httpapi for any one package)
	$(TEST_ENV) go test -short -p 4 -parallel 4 -vet=off $(PKG) $(ARGS)

# Compiling is a separate step, because it is fastest with one process per core, and -p would override that.
.PHONY: compile
compile:
	$(TEST_ENV) go list -export $(PKG) >/dev/null

include scripts/outside.mk scripts/lint.mk scripts/tests.mk scripts/bench.mk scripts/clients.mk deployments/targets.mk
include scripts/tests/generatortest/targets.mk scripts/tests/schematest/targets.mk scripts/tests/programtest/targets.mk
include scripts/tests/etcdclients/targets.mk scripts/tests/v3test/controlplane/targets.mk
