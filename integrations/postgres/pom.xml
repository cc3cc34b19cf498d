<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.flotilladb</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>flotilla-postgres</artifactId>
  <name>Flotilla :: postgres</name>
  <description>The port for PostgreSQL's clients, for the command line.</description>

  <properties>
    <test.forks>1</test.forks>
    <module.name>org.flotilladb.postgres</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-server</artifactId></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
