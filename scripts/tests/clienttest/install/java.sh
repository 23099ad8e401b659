#!/usr/bin/env bash
# Checks the metadata of the jar, and runs the example with it. See packages_test.go.
set -euo pipefail

cp example Example.java
jars=("$PACKAGES"/witan-kv-*.jar)
path=${jars[0]}:/usr/share/java/gson.jar
jar --list --file "${jars[0]}" | grep META-INF/maven/io.github.witan-kv/witan-kv/pom.xml >&2
java --module-path "${jars[0]}" --describe-module io.github.witan_kv.witan >&2
javac -cp "${jars[0]}" Example.java # without Gson, which must not be part of the API
java -cp "$path:." Example
