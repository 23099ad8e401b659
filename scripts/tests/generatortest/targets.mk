# The targets for the clients that outside programs generate from the OpenAPI document. The Makefile includes this file.

.PHONY: generators
generators: ## generate, compile and run the clients of docs/generators.md (ARGS="-run TestGeneratedClients/java" for one)
	WITANTEST_RELEASE=$(RELEASE) BUILD_FLAGS= $(QUICK_BUILD) go test -count=1 -timeout 60m -tags e2e -vet=off -v ./scripts/tests/generatortest $(ARGS)

# The stories in the other languages need their generated clients, so make generators checks them as it compiles them.
.PHONY: lint-generators
lint-generators: $(PYTHON_TOOLS)/installed
	$(PYTHON_TOOLS)/bin/flake8 --max-line-length 160 scripts/tests/generatortest/testdata
