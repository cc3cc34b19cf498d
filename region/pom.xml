<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.flotilladb</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>flotilla-region</artifactId>
  <name>Flotilla :: region</name>
  <description>Everything below SQL: Stores, Regions, placement and the transaction client.</description>

  <properties>
    <!-- Many of its tests wait for a disk, and most other modules wait for it. -->
    <test.forks>3</test.forks>
    <module.name>org.flotilladb.region</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-raft</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-proto</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId></dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

</project>
