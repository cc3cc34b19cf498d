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
  <artifactId>flotilla-standalone</artifactId>
  <name>Flotilla :: standalone</name>
  <description>The driver for SQL tools: the one jar with RocksDB and SLF4J inside. Only the profile release builds it.</description>

  <properties>
    <!-- It is a download like the archive. As a dependency it would hide RocksDB from Maven. -->
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.source.skip>true</maven.source.skip>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla</artifactId></dependency>
    <!-- Without a provider, SLF4J prints a warning and drops the log. -->
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId></dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>..</directory><targetPath>META-INF</targetPath>
        <includes><include>licenses/rocksdb.txt</include><include>licenses/slf4j.txt</include></includes>
      </resource>
    </resources>
    <plugins>
      <plugin>
        <!-- A second build would otherwise find the shaded jar up to date, and shade it again. -->
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId>
        <configuration><forceCreation>true</forceCreation></configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId>
        <executions><execution><phase>package</phase><goals><goal>shade</goal></goals></execution></executions>
        <configuration>
          <createDependencyReducedPom>false</createDependencyReducedPom>
          <!-- Within one build, Maven also lists the libraries that are already in the one jar. -->
          <artifactSet><includes><include>org.flotilladb:flotilla</include><include>org.rocksdb:*</include><include>org.slf4j:*</include></includes></artifactSet>
          <filters>
            <filter>
              <artifact>*:*</artifact>
              <excludes>
                <exclude>META-INF/LICENSE.txt</exclude>
                <exclude>META-INF/MANIFEST.MF</exclude>
                <exclude>META-INF/versions/**</exclude>
                <exclude>module-info.class</exclude>
              </excludes>
            </filter>
          </filters>
          <!-- The tool may have another version of SLF4J on the same class path. -->
          <relocations><relocation><pattern>org.slf4j</pattern><shadedPattern>org.flotilladb.shaded.slf4j</shadedPattern></relocation></relocations>
          <transformers>
            <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer" />
            <transformer implementation="org.apache.maven.plugins.shade.resource.ManifestResourceTransformer">
              <manifestEntries>
                <Implementation-Title>Flotilla</Implementation-Title>
                <Implementation-Version>${project.version}</Implementation-Version>
              </manifestEntries>
            </transformer>
          </transformers>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
