#!/usr/bin/env bash
# Installs the library with Maven, and builds the example in a project that depends on it. See examples_test.go.
set -euo pipefail

cache=$REPOSITORY/bin/tools/maven
maven() { mvn --batch-mode --quiet "-Dmaven.repo.local=$cache" "$@"; }

cp -R "$REPOSITORY/openapi/java" library
rm -rf library/target
maven --file library/pom.xml install
version=$(sed -n 's|^  <version>\(.*\)</version>|\1|p' library/pom.xml)
installed=$cache/io/github/witan-kv/witan-kv/$version/witan-kv-$version
jar --list --file "$installed-sources.jar" | grep '/Client.java$'
jar --list --file "$installed-javadoc.jar" | grep '/Client.html$'
jar --list --file "$installed.jar" | grep '^META-INF/LICENSE$'
java --module-path "$installed.jar" --describe-module io.github.witan_kv.witan

cat >pom.xml <<END
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>worker</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>io.github.witan-kv</groupId>
      <artifactId>witan-kv</artifactId>
      <version>$version</version>
    </dependency>
  </dependencies>
</project>
END
maven org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies -DoutputDirectory=lib
javac -cp 'lib/*' -d classes library/examples/Worker.java

printf '#!/bin/sh\nexec java -cp "classes:lib/*" Worker\n' >start
chmod +x start
