<?xml version="1.0" encoding="UTF-8"?>
<!-- Builds the Java library and the Spring Boot starter together. It is not their parent. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>

  <groupId>io.github.witan-kv</groupId>
  <artifactId>witan-kv-build</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <maven.install.skip>true</maven.install.skip>
  </properties>

  <modules>
    <module>java</module>
    <module>spring</module>
  </modules>
</project>
