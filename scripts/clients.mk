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

# The oldest runtimes that the libraries support, and the newest, as packages of conda-forge.
RUNTIMES_oldest := python=3.9 nodejs=18 openjdk=17
RUNTIMES_newest := python=3.15 nodejs=26 openjdk=25

.PHONY: client-runtimes
client-runtimes: clients-on-oldest clients-on-newest ## run the scenarios on the oldest and the newest Python, Node and JDK; it needs micromamba

# Java's classes are compiled once, by the machine's JDK, as those of a released jar are.
.PHONY: clients-on-oldest clients-on-newest
clients-on-oldest clients-on-newest: clients-on-%:
	@command -v micromamba >/dev/null || { echo "$@ needs micromamba on the PATH, to install the runtimes" >&2; exit 1; }; \
	dir=$(CURDIR)/bin/tools/runtimes/$$(tr ' =' '_-' <<<"$(RUNTIMES_$*)"); \
	[ -e "$$dir/installed" ] || micromamba create --quiet --yes --prefix "$$dir" --override-channels --channel conda-forge $(RUNTIMES_$*); \
	touch "$$dir/installed"; \
	CLIENT_PYTHON=$$dir/bin/python3 CLIENT_NODE=$$dir/bin/node CLIENT_JAVA=$$dir/bin/java \
	  $(MAKE) --no-print-directory clients LANGUAGES="$(or $(LANGUAGES),python asyncio node java)"

.PHONY: bench-clients
bench-clients: build bin/java ## measure the client libraries, beside python-etcd and the Go client
	CGO_ENABLED=0 go run -trimpath ./scripts/bench/clientbench $(ARGS)
