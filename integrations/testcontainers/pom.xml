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
  <artifactId>flotilla-testcontainers</artifactId>
  <name>Flotilla :: Testcontainers</name>
  <description>Nodes and clusters in containers, for tests.</description>

  <properties>
    <test.forks>1</test.forks>
    <module.name>org.flotilladb.testcontainers</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla</artifactId></dependency>
    <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-jdbc</artifactId></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build><plugins><plugin><groupId>org.codehaus.mojo</groupId><artifactId>flatten-maven-plugin</artifactId></plugin></plugins></build>
</project>
