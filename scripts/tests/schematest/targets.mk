# The run of Schemathesis in make long. The Makefile includes this file.

SCHEMATHESIS := bin/tools/schemathesis/bin/st

$(SCHEMATHESIS): scripts/tests/schematest/requirements.txt
	python3 -m venv --clear bin/tools/schemathesis
	bin/tools/schemathesis/bin/pip install --quiet --requirement $<

# Everything is downloaded and compiled first, because the test's network namespace has only loopback.
.PHONY: schemathesis
schemathesis: build $(SCHEMATHESIS) ## fuzz a cluster with requests derived from the OpenAPI document; needs root (ARGS="-seed 7 -examples 200")
	WITANTEST_BIN="$(CURDIR)/bin" $(TEST_ENV) go test -count=1 -tags e2e -vet=off -v -timeout 0 -run '^TestSchemathesis$$' \
	  $(WITHOUT_NETWORK) ./scripts/tests/schematest -schemathesis "$(CURDIR)/$(SCHEMATHESIS)" $(ARGS)
