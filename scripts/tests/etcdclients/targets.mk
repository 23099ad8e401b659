# The targets for etcd's client libraries in other languages. The Makefile includes this file.

ETCD_CLIENTS := bin/tools/etcdclients
ETCD_STORIES := scripts/tests/etcdclients/testdata

# The libraries, in the test's names for them.
LIBRARIES ?= jetcd etcd3 etcd-client aetcd etcd3gw

# go list downloads and compiles the server, which the test links when it has no network.
.PHONY: etcd-clients
etcd-clients: bin/test/etcd-3.7 $(LIBRARIES:%=install-%) ## run etcd's clients for Java, Node, Rust and Python on etcd and witan (LIBRARIES="jetcd aetcd" for some)
	$(TEST_ENV) go list -export ./cmd/witan >/dev/null
	BUILD_FLAGS= $(TEST_ENV) go test -count=1 -timeout 30m -tags e2e -vet=off -v -parallel 3 $(WITHOUT_NETWORK) \
	  -run "TestStory/^($$(tr ' ' '|' <<<"$(strip $(LIBRARIES))"))\$$" ./scripts/tests/etcdclients $(ARGS)

# The stories in Java and Rust need their libraries, so make etcd-clients checks them as it compiles them.
.PHONY: lint-etcd-clients
lint-etcd-clients: $(PYTHON_TOOLS)/installed
	$(PYTHON_TOOLS)/bin/flake8 --max-line-length 120 $(ETCD_STORIES)/python
	NODE_PATH=/usr/share/nodejs eslint --no-eslintrc -c openapi/node/eslintrc.json -f unix $(ETCD_STORIES)/node

.PHONY: install-jetcd install-etcd3 install-etcd-client install-aetcd install-etcd3gw
install-etcd3: $(ETCD_CLIENTS)/node/installed
install-aetcd install-etcd3gw: $(ETCD_CLIENTS)/python/installed

install-jetcd: $(ETCD_CLIENTS)/java/installed
	$(JAVAC) -Xlint:all,-path,-processing -Werror -cp '$(<D)/lib/*' -d $(<D)/classes $(ETCD_STORIES)/java/*.java

# Cargo works on a copy, so that it writes no lock file into the repository.
install-etcd-client:
	@command -v protoc >/dev/null || { echo "etcd-client needs protoc, from Debian's protobuf-compiler and libprotobuf-dev" >&2; exit 1; }
	rm -rf $(ETCD_CLIENTS)/rust/src
	mkdir -p $(ETCD_CLIENTS)/rust
	cp -R $(ETCD_STORIES)/rust/. $(ETCD_CLIENTS)/rust
	cargo build --quiet --manifest-path $(ETCD_CLIENTS)/rust/Cargo.toml --target-dir $(ETCD_CLIENTS)/cargo

$(ETCD_CLIENTS)/java/installed: $(ETCD_STORIES)/java/pom.xml
	rm -rf $(@D)
	install -D -t $(@D) -m 644 $<
	mvn -B -q -f $(@D)/pom.xml dependency:copy-dependencies -DoutputDirectory=lib
	touch $@

$(ETCD_CLIENTS)/node/installed: $(ETCD_STORIES)/node/package.json
	rm -rf $(@D)
	install -D -t $(@D) -m 644 $<
	cd $(@D) && npm install --no-audit --no-fund --no-update-notifier --ignore-scripts
	touch $@

$(ETCD_CLIENTS)/python/installed: $(ETCD_STORIES)/python/requirements.txt
	rm -rf $(@D)
	python3 -m venv $(@D)
	$(@D)/bin/pip install --quiet --disable-pip-version-check --requirement $<
	touch $@
