<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.flotilladb</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>flotilla-cli</artifactId>
  <name>Flotilla :: cli</name>
  <description>The command line: server, shell, administration, import and export, benchmarks.</description>

  <properties>
    <!-- Its tests mostly wait for nodes, not for the processor. -->
    <test.forks>4</test.forks>
    <module.name>org.flotilladb.server.cli</module.name>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-server</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-console</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-postgres</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-tools</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId></dependency>
    <dependency><groupId>com.fasterxml.woodstox</groupId><artifactId>woodstox-core</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-core</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId></dependency>
    <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><type>test-jar</type><scope>test</scope></dependency>
    <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>src/main/resources</directory><filtering>false</filtering><excludes><exclude>**/version.properties</exclude></excludes></resource>
      <resource><directory>src/main/resources</directory><filtering>true</filtering><includes><include>**/version.properties</include></includes></resource>
    </resources>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId>
        <executions><execution><id>old-h2</id><phase>process-test-resources</phase></execution></executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- No test of this module has nodes in other processes. -->
      <id>tagged-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties><test.fastTimers>true</test.fastTimers></properties>
    </profile>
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
              <!-- The documented place of the archive, on which deployments rely. -->
              <outputDirectory>${maven.multiModuleProjectDirectory}/server/target</outputDirectory>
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
