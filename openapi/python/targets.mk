# The targets for the Python library. scripts/clients.mk includes this file.

.PHONY: lint-python
lint-python: $(PYTHON_TOOLS)/installed
	$(PYTHON_TOOLS)/bin/flake8 --max-line-length 160 openapi/python scripts/tests/clienttest/drivers
	$(PYTHON_TOOLS)/bin/mypy --strict --cache-dir bin/mypy openapi/python/witan_kv
	@# The examples' frameworks are not installed.
	MYPYPATH=openapi/python $(PYTHON_TOOLS)/bin/mypy --strict --ignore-missing-imports --allow-untyped-decorators \
	  --cache-dir bin/mypy --scripts-are-modules openapi/python/examples/*.py

# pip leaves files in the directory that it builds, so it gets a copy.
.PHONY: package-python
package-python:
	rm -rf bin/python
	mkdir -p bin
	cp -R openapi/python bin/python
	python3 -m pip wheel --quiet --no-deps --wheel-dir $(PACKAGES) bin/python
