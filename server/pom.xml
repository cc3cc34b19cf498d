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
  <description>A node put together: endpoints, Store, placement, command line, shell.</description>

  <properties>
    <!-- Its tests mostly wait for nodes, not for the processor. -->
    <test.forks>3</test.forks>
    <module.name>org.flotilladb.server</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-driver</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-region</artifactId></dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- Only the command line uses these. They are optional, so that an application that embeds a node does not get them. -->
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-testkit</artifactId><optional>true</optional></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId><optional>true</optional></dependency>
    <dependency><groupId>de.siegmar</groupId><artifactId>fastcsv</artifactId><optional>true</optional></dependency>
    <dependency><groupId>com.fasterxml.jackson.core</groupId><artifactId>jackson-core</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><optional>true</optional></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><optional>true</optional></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><optional>true</optional></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><optional>true</optional></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory><filtering>false</filtering><excludes><exclude>**/version.properties</exclude></excludes></resource>
      <resource><directory>src/main/resources</directory><filtering>true</filtering><includes><include>**/version.properties</include></includes></resource>
    </resources>
  </build>

  <profiles>
    <profile>
      <!-- The archive for machines without Maven: the command line with its libraries. Repositories do not get it. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId>
            <executions><execution><id>archive</id><phase>package</phase><goals><goal>single</goal></goals></execution></executions>
            <configuration>
              <descriptors><descriptor>${maven.multiModuleProjectDirectory}/packaging/archive.xml</descriptor></descriptors>
              <finalName>flotilla-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <tarLongFileMode>posix</tarLongFileMode>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
