<?xml version="1.0" encoding="UTF-8"?>
<!-- Maven only downloads jetcd and its dependencies. targets.mk compiles the story. -->
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>witan</groupId>
  <artifactId>story</artifactId>
  <version>0</version>
  <dependencies>
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-core</artifactId>
      <version>0.8.7</version>
    </dependency>
  </dependencies>
</project>
