# The targets for the client libraries in Python, JavaScript and Java, and the Spring Boot starter. The Makefile includes this file.

include openapi/python/targets.mk openapi/node/targets.mk openapi/java/targets.mk openapi/spring/targets.mk

.PHONY: lint-clients
lint-clients: lint-python lint-node lint-java lint-spring ## check the types and the style of the client libraries

.PHONY: client-packages
client-packages: package-python package-node package-java ## build the wheel, the npm tarball and the jar into bin/packages

# The tests of the other languages need no JDK.
JAVA_IF_CHOSEN := $(if $(filter java,$(or $(LANGUAGES),java)),bin/java)

e2e e2e-main: $(JAVA_IF_CHOSEN)

.PHONY: clients
clients: $(JAVA_IF_CHOSEN) ## run the fault scenarios of the client libraries (LANGUAGES="python node" for some)
	BUILD_FLAGS= $(QUICK_BUILD) go test -count=1 -timeout 40m -tags e2e -vet=off -parallel 4 ./scripts/tests/clienttest $(ARGS)

.PHONY: clients-asyncio
clients-asyncio: ## run those scenarios with Python's asyncio client, which make e2e leaves out
	$(MAKE) --no-print-directory clients LANGUAGES=asyncio

.PHONY: bench-clients
bench-clients: build bin/java $(PYTHON_TOOLS)/installed ## measure the client libraries, beside python-etcd and the Go client
	PATH="$(CURDIR)/$(PYTHON_TOOLS)/bin:$$PATH" CGO_ENABLED=0 go run -trimpath ./scripts/bench/clientbench $(ARGS)
