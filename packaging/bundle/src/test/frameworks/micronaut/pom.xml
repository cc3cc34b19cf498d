<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.micronaut.platform</groupId>
    <artifactId>micronaut-parent</artifactId>
    <!-- With 5.2.5, Maven could not resolve three BOMs that this parent imports. -->
    <version>4.10.12</version>
    <relativePath />
  </parent>
  <groupId>harbor</groupId>
  <artifactId>harbor</artifactId>
  <version>1</version>
  <properties>
    <jdk.version>25</jdk.version>
    <release.version>25</release.version>
  </properties>
  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla</artifactId><version>0.1.0-SNAPSHOT</version></dependency>
    <dependency><groupId>io.micronaut.sql</groupId><artifactId>micronaut-jdbc-hikari</artifactId></dependency>
  </dependencies>
</project>
