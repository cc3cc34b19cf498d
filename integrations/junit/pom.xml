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
  <artifactId>flotilla-junit</artifactId>
  <name>Flotilla :: JUnit</name>
  <description>A database for each test, and clusters in the process that a test can break.</description>

  <properties>
    <test.forks>1</test.forks>
    <module.name>org.flotilladb.junit</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla</artifactId></dependency>
    <!-- The project of the tests chooses these versions. -->
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><scope>provided</scope><optional>true</optional></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-context</artifactId><scope>provided</scope><optional>true</optional></dependency>
    <dependency><groupId>org.springframework</groupId><artifactId>spring-jdbc</artifactId><scope>provided</scope><optional>true</optional></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build><plugins><plugin><groupId>org.codehaus.mojo</groupId><artifactId>flatten-maven-plugin</artifactId></plugin></plugins></build>
</project>
