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
  <artifactId>flotilla</artifactId>
  <name>Flotilla :: bundle</name>
  <description>The one dependency of an application: driver, embedded databases and nodes, with H2, Netty and protobuf relocated.</description>

  <properties>
    <!-- This module rewrites classes. -->
    <test.verification />
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-server</artifactId></dependency>
    <!-- The two libraries that stay outside the jar. -->
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- The scope keeps this out of the published pom. -->
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <resources>
      <resource><directory>../..</directory><includes><include>LICENSE</include></includes><targetPath>META-INF</targetPath></resource>
      <resource>
        <directory>..</directory><targetPath>META-INF</targetPath>
        <includes>
          <include>NOTICE</include>
          <include>licenses/h2.txt</include>
          <include>licenses/netty.txt</include>
          <include>licenses/protobuf.txt</include>
        </includes>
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
        <executions>
          <execution>
            <phase>package</phase>
            <goals><goal>shade</goal></goals>
            <configuration>
              <dependencyReducedPomLocation>${project.build.directory}/reduced.pom</dependencyReducedPomLocation>
              <createSourcesJar>${sources.jar}</createSourcesJar>
              <shadeSourcesContent>true</shadeSourcesContent>
              <artifactSet><excludes><exclude>org.rocksdb:*</exclude><exclude>org.slf4j:*</exclude></excludes></artifactSet>
              <filters>
                <filter>
                  <!-- The application may have H2 too: its driver registers itself. -->
                  <artifact>com.h2database:h2</artifact>
                  <excludes><exclude>META-INF/services/**</exclude></excludes>
                </filter>
                <filter>
                  <!-- BlockHound would apply Netty's rules for the application's threads to ours. Without its classes for other
                       logging libraries, Netty uses java.util.logging, which by default has no DEBUG lines. -->
                  <artifact>io.netty:*</artifact>
                  <excludes>
                    <exclude>META-INF/services/**</exclude>
                    <exclude>META-INF/io.netty.versions.properties</exclude>
                    <exclude>io/netty/util/internal/logging/*Slf4J*</exclude>
                    <exclude>io/netty/util/internal/logging/Log4J*</exclude>
                    <exclude>io/netty/handler/codec/http/multipart/**</exclude>
                    <exclude>io/netty/handler/codec/http/websocketx/**</exclude>
                    <exclude>io/netty/handler/codec/rtsp/**</exclude>
                    <exclude>io/netty/handler/codec/spdy/**</exclude>
                  </excludes>
                </filter>
                <filter>
                  <artifact>org.flotilladb:flotilla-region</artifact>
                  <excludes><exclude>org/flotilladb/region/simulated/**</exclude></excludes>
                </filter>
                <filter>
                  <artifact>com.google.protobuf:*</artifact>
                  <excludes><exclude>google/protobuf/**</exclude></excludes>
                </filter>
                <filter>
                  <!-- META-INF/versions has module descriptors, and a class for the threads of H2's own servers on Java 21. -->
                  <artifact>*:*</artifact>
                  <excludes>
                    <exclude>META-INF/MANIFEST.MF</exclude>
                    <exclude>META-INF/INDEX.LIST</exclude>
                    <exclude>META-INF/native-image/**</exclude>
                    <exclude>META-INF/versions/**</exclude>
                    <exclude>module-info.class</exclude>
                  </excludes>
                </filter>
              </filters>
              <relocations>
                <!-- The first prefix that matches decides, so the first four keep their names. The plugin would match
                     a list of excludes as globs against each name in each class, which takes most of a minute. -->
                <!-- Names inside org/h2/util/data.zip. -->
                <relocation><pattern>org.h2.res.</pattern><shadedPattern>org.h2.res.</shadedPattern></relocation>
                <!-- What an application's triggers and aggregates implement, with AggregateFunction. -->
                <relocation><pattern>org.h2.api.Aggregate</pattern><shadedPattern>org.h2.api.Aggregate</shadedPattern></relocation>
                <relocation><pattern>org.h2.api.Trigger</pattern><shadedPattern>org.h2.api.Trigger</shadedPattern></relocation>
                <relocation><pattern>org.h2.tools.TriggerAdapter</pattern><shadedPattern>org.h2.tools.TriggerAdapter</shadedPattern></relocation>
                <relocation><pattern>org.h2</pattern><shadedPattern>org.flotilladb.shaded.h2</shadedPattern></relocation>
                <relocation><pattern>io.netty</pattern><shadedPattern>org.flotilladb.shaded.netty</shadedPattern></relocation>
                <relocation><pattern>com.google.protobuf</pattern><shadedPattern>org.flotilladb.shaded.protobuf</shadedPattern></relocation>
              </relocations>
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
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions><execution><id>module-info</id><phase>package</phase><goals><goal>exec</goal></goals></execution></executions>
        <configuration>
          <executable>${java.home}/bin/java</executable>
          <arguments>
            <argument>-XX:TieredStopAtLevel=1</argument>
            <argument>${project.basedir}/src/build/AddModuleInfo.java</argument>
            <argument>${project.build.directory}/${project.build.finalName}.jar</argument>
          </arguments>
        </configuration>
      </plugin>
      <plugin>
        <!-- After shading: the published pom has no parent, and only the dependencies outside the jar. -->
        <groupId>org.codehaus.mojo</groupId><artifactId>flatten-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The jar has no sources of its own. Its Javadoc is that of the public types. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-javadoc-plugin</artifactId>
            <configuration>
              <sourcepath>${project.basedir}/../../driver/src/main/java;${project.basedir}/../../raft/src/main/java</sourcepath>
              <sourceFileIncludes>
                <include>org/flotilladb/*.java</include>
                <include>org/flotilladb/micrometer/*.java</include>
                <include>org/flotilladb/spring/OnChange.java</include>
                <include>org/flotilladb/raft/**/*.java</include>
              </sourceFileIncludes>
              <doctitle>Flotilla ${project.version}</doctitle>
              <windowtitle>Flotilla ${project.version}</windowtitle>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
