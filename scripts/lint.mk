# The targets that check, format and generate source code. The Makefile includes this file.

GENERATED := openapi/client/api/api.gen.go openapi/client/v3keys/v3keys.gen.go openapi/client/usesapi/usesapi.gen.go openapi/openapi-app.json docs/api.md docs/cli.md docs/commands.md docs/configuration.md

LINT_VERSION := 2.16.0
LINT := bin/tools/golangci-lint

.PHONY: fmt
fmt: ## list files that are not formatted (make format repairs them)
	@unformatted=$$(gofmt -l $(filter-out bin/,$(wildcard */))); if [ -n "$$unformatted" ]; then echo "not formatted:" $$unformatted; exit 1; fi

.PHONY: format
format: $(LINT) ## format all files
	$(LINT) fmt

.PHONY: vet
vet: ## run go vet, which make lint includes
	$(QUICK_BUILD) go vet -tags e2e ./...

.PHONY: lint
lint: $(LINT) ## run golangci-lint
	$(TEST_ENV) $(LINT) run

.PHONY: shellcheck
shellcheck: ## check the shell scripts of the examples, of CI and of some targets
	shellcheck scripts/examples/*.sh scripts/tests/clienttest/install/*.sh .ci/install .ci/run scripts/install.sh scripts/parts.sh scripts/tags.sh

.PHONY: actionlint
actionlint: bin/tools/actionlint ## check the workflows in .github
	$< .github/workflows/*.yml

.PHONY: govulncheck
govulncheck: bin/tools/govulncheck ## look for known vulnerabilities in the programs and the Go client; it needs the internet
	CGO_ENABLED=0 $< -tags $(TAGS) ./cmd/... ./openapi/...

# Debian's ESLint finds its own modules only through NODE_PATH, and its default format needs more packages.
.PHONY: console
console: ## check the types and the style of the JavaScript of the console and of /docs, with tsc and ESLint
	tsc -p httpapi/internal/api/console
	tsc -p httpapi/internal/api/apidocs
	cd httpapi/internal/api/console && NODE_PATH=/usr/share/nodejs eslint --no-eslintrc -c eslintrc.js -f unix ui
	NODE_PATH=/usr/share/nodejs eslint --no-eslintrc -c httpapi/internal/api/console/eslintrc.js -f unix httpapi/internal/api/apidocs

.PHONY: imports
imports: ## check which package imports which, and what comments and pages cite
	$(QUICK_BUILD) go test -count=1 -vet=off ./scripts/tests/repotest

.PHONY: spec
spec: apidiff ## validate the OpenAPI documents, and run make apidiff
	$(QUICK_BUILD) go test -count=1 -vet=off -run '^TestDocument' ./httpapi ./scripts/gen/appspec

.PHONY: apidiff
apidiff: bin/tools/oasdiff bin/tools/apidiff ## fail if an OpenAPI document or a Go name breaks users of the last release (BASE=commit for another)
	$(TEST_ENV) scripts/apidiff.sh $(BASE)

.PHONY: generated
generated: ## regenerate the Go client, openapi-app.json, docs/api.md, docs/cli.md and the table of flags, and fail if that changes them
	@before=$$(cksum $(GENERATED)); $(TEST_ENV) go generate ./...; \
	diff <(echo "$$before") <(cksum $(GENERATED)) || { echo "these files were out of date; commit the new ones"; exit 1; }

.PHONY: protos
protos: ## regenerate the Go code of the Lock and Election services from their .proto files
	go -C scripts/gen/protogen run . $(abspath $(wildcard httpapi/internal/api/v3api/*/*.proto))

.PHONY: tools
tools: $(LINT) ## install the linter into bin/tools

bin/tools/actionlint:
	$(TEST_ENV) GOBIN="$(CURDIR)/$(@D)" go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

bin/tools/govulncheck:
	$(TEST_ENV) GOBIN="$(CURDIR)/$(@D)" go install golang.org/x/vuln/cmd/govulncheck@v1.11.0

bin/tools/oasdiff:
	$(TEST_ENV) GOBIN="$(CURDIR)/$(@D)" go install github.com/oasdiff/oasdiff@v1.46.0

bin/tools/apidiff:
	$(TEST_ENV) GOBIN="$(CURDIR)/$(@D)" go install golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f

$(LINT):
	@mkdir -p $(@D)
	@found=$$(command -v golangci-lint || true); \
	if [ -n "$$found" ] && "$$found" version | grep -qF "version $(LINT_VERSION) "; then \
	  ln -sf "$$found" $@; \
	else \
	  $(TEST_ENV) GOBIN=$(CURDIR)/$(@D) go install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v$(LINT_VERSION); \
	fi
