# The targets for the Spring Boot starter. scripts/clients.mk includes this file. They need Maven, which
# downloads into bin/tools/maven the first time.

# Maven runs for seconds, so the optimising compiler never pays off.
SPRING_MAVEN := MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC $${MAVEN_OPTS-}" \
  mvn --batch-mode --no-transfer-progress --strict-checksums "-Dmaven.repo.local=$(CURDIR)/bin/tools/maven" \
  -Dmaven.wagon.http.retryHandler.class=standard -Dmaven.wagon.http.serviceUnavailableRetryStrategy.class=standard

# $(call SPRING_BUILD,NAME,ARGUMENTS) runs Maven on a fresh copy of the library and the starter in
# bin/spring/NAME, so that no stale class survives and the targets can run at the same time.
define SPRING_BUILD
rm -rf bin/spring/$(1)
mkdir -p bin/spring/$(1)
tar -c -C openapi --exclude target pom.xml java spring | tar -x -C bin/spring/$(1)
$(SPRING_MAVEN) --file bin/spring/$(1)/pom.xml $(2)
endef

# With --quiet, Maven would fail without showing the warning.
.PHONY: lint-spring
lint-spring:
	$(call SPRING_BUILD,lint,-Dmaven.compiler.failOnWarning compile)

.PHONY: package-spring
package-spring:
	$(call SPRING_BUILD,package,--quiet -Dmaven.javadoc.skip package)
	mkdir -p $(PACKAGES)
	cp bin/spring/package/spring/target/witan-kv-spring-boot-starter-$(JAVA_VERSION).jar $(PACKAGES)

.PHONY: install-spring
install-spring:
	$(call SPRING_BUILD,install,--quiet -Dmaven.javadoc.skip install)

.PHONY: spring-example
spring-example: install-spring
	$(SPRING_MAVEN) --quiet --file bin/spring/install/spring/example/pom.xml package

# The versions of Spring Boot that the tests run, each with its release train of Spring Cloud.
SPRING_VERSIONS := 4.2.1_2026.0.1 4.1.3_2025.1.5

# bin/spring/boot-BOOT_CLOUD is the example for those versions, and three applications of the tests.
.PHONY: $(SPRING_VERSIONS:%=bin/spring/boot-%)
$(SPRING_VERSIONS:%=bin/spring/boot-%): bin/spring/boot-%: install-spring
	rm -rf $@
	mkdir -p $@
	tar -c -C openapi/spring/example --exclude target . | tar -x -C $@
	cp -R $(addprefix scripts/tests/springtest/testdata/,probe plain gateway) $@
	cp -R $@/shop/src $@/probe
	sed -i -e '/spring-boot-starter-parent/{n;s/>.*</>$(firstword $(subst _, ,$*))</}' \
	  -e '/spring-cloud-dependencies/{n;s/>.*</>$(lastword $(subst _, ,$*))</}' \
	  -e 's|<module>shop</module>|<module>probe</module><module>plain</module><module>gateway</module>|' \
	  $@/pom.xml $@/plain/pom.xml $@/gateway/pom.xml
	$(SPRING_MAVEN) -Dwitan.version=$(JAVA_VERSION) --quiet --file $@/pom.xml package

.PHONY: spring
spring: spring-example $(SPRING_VERSIONS:%=bin/spring/boot-%) ## test the Spring Boot starter and its example; it needs root and Maven
	$(QUICK_BUILD) go build -o bin/spring/witan/ ./cmd/witan ./cmd/witanctl
	SPRING_VERSIONS="$(SPRING_VERSIONS)" WITANTEST_BIN="$(CURDIR)/bin/spring/witan" $(QUICK_BUILD) \
	  go test $(WITHOUT_NETWORK) -count=1 -timeout 40m -tags e2e -vet=off -v -parallel 2 ./scripts/tests/springtest $(ARGS)
