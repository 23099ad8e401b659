# The targets for the Java library. scripts/clients.mk includes this file. They need neither Maven nor the network.

GSON ?= /usr/share/java/gson.jar
JAVAC := javac --release 25 -encoding UTF-8
JAVA_SOURCES := $(wildcard openapi/java/src/main/java/io/github/witan_kv/witan/*.java)
JAVA_DRIVER := $(wildcard scripts/tests/clienttest/drivers/*.java)
JAVA_VERSION = $(shell sed -n 's|^  <version>\(.*\)</version>|\1|p' openapi/java/pom.xml)
JAVA_METADATA := bin/java/jar/META-INF/maven/io.github.witan-kv/witan-kv

.PHONY: bin/java
bin/java: bin/java/compiled

# The directory is a prerequisite so that removing a source counts as a change.
bin/java/compiled: $(JAVA_SOURCES) $(JAVA_DRIVER) openapi/java/src/main/java/io/github/witan_kv/witan
	rm -rf bin/java/classes bin/java/driver
	$(JAVAC) -cp $(GSON) -d bin/java/classes $(JAVA_SOURCES)
	$(JAVAC) -cp $(GSON):bin/java/classes -d bin/java/driver $(JAVA_DRIVER)
	touch $@

.PHONY: lint-java
lint-java:
	$(JAVAC) -Xlint:all -Xdoclint:all,-missing -Werror -cp $(GSON) -d bin/java/lint \
		$(JAVA_SOURCES) $(JAVA_DRIVER) openapi/java/examples/*.java

# The fixed date and the sorted list of files make the jar reproducible.
.PHONY: package-java
package-java: bin/java
	rm -rf bin/java/jar
	mkdir -p $(JAVA_METADATA) $(PACKAGES)
	cp -R bin/java/classes/. bin/java/jar
	cp openapi/java/LICENSE bin/java/jar/META-INF
	cp openapi/java/pom.xml $(JAVA_METADATA)
	printf 'groupId=io.github.witan-kv\nartifactId=witan-kv\nversion=$(JAVA_VERSION)\n' >$(JAVA_METADATA)/pom.properties
	echo 'Automatic-Module-Name: io.github.witan_kv.witan' >bin/java/manifest
	cd bin/java/jar && jar --create --date 2025-01-01T00:00:00Z --manifest ../manifest \
		--file $(abspath $(PACKAGES))/witan-kv-$(JAVA_VERSION).jar $$(find * -type f | LC_ALL=C sort)
