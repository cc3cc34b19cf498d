<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.flotilladb</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>flotilla-server</artifactId>
  <name>Flotilla :: server</name>
  <description>A node put together: endpoints, Store, placement.</description>

  <properties>
    <!-- Its tests mostly wait for nodes. More clusters with fast timers in a cold JVM would depose one another's leaders. -->
    <test.forks>1</test.forks>
    <test.mode>concurrent</test.mode>
    <test.threads>3</test.threads>
    <module.name>org.flotilladb.server</module.name>
    <permitted.dependencies>org.flotilladb,com.h2database:h2,com.google.protobuf:protobuf-java,io.netty,org.slf4j:slf4j-api,org.rocksdb:rocksdbjni</permitted.dependencies>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-driver</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-region</artifactId></dependency>
    <dependency>
      <groupId>io.netty</groupId><artifactId>netty-codec-http</artifactId>
      <exclusions><exclusion><groupId>io.netty</groupId><artifactId>netty-codec-compression</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-engine</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build><plugins><plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId></plugin></plugins></build>

  <profiles>
    <profile>
      <!-- These tests wait for production timers. -->
      <id>tagged-tests</id>
      <properties><test.threads>8</test.threads></properties>
    </profile>
  </profiles>
</project>
