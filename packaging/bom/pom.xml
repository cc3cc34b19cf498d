<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- Without the parent: a project that imports this file must not get the versions of our other libraries. -->
  <groupId>org.flotilladb</groupId>
  <artifactId>flotilla-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Flotilla :: BOM</name>
  <description>The versions of all artifacts of Flotilla, which belong together.</description>
  <licenses>
    <license>
      <name>Apache License, Version 2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <url>${publisher.url}</url>
  <developers><developer><name>${publisher.name}</name><email>${publisher.email}</email></developer></developers>
  <scm>
    <url>${publisher.scm}</url>
    <connection>scm:git:${publisher.scm}</connection>
  </scm>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-driver</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-junit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-testcontainers</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-region</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-proto</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-raft</artifactId><version>${project.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <plugins>
      <!-- Without the parent, Maven would not find the plugin that `mvn spotless:apply` names. -->
      <plugin>
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
        <configuration><skip>true</skip></configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The published pom has the values of the publisher's properties. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
          <plugin>
            <groupId>org.codehaus.mojo</groupId><artifactId>flatten-maven-plugin</artifactId><version>1.10.2</version>
            <executions><execution><phase>package</phase><goals><goal>flatten</goal></goals></execution></executions>
            <configuration>
              <flattenMode>ossrh</flattenMode>
              <pomElements><dependencyManagement>expand</dependencyManagement></pomElements>
              <outputDirectory>${project.build.directory}</outputDirectory>
              <updatePomFile>true</updatePomFile>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
