<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd"
         child.project.url.inherit.append.path="false">
  <modelVersion>4.0.0</modelVersion>
  <groupId>org.flotilladb</groupId>
  <artifactId>flotilla-parent</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Flotilla</name>
  <description>A SQL database for Java applications: JDBC over Regions over Raft over RocksDB.</description>
  <licenses>
    <license>
      <name>Apache License, Version 2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0.txt</url>
    </license>
  </licenses>
  <!-- packaging/release asks for these properties. Other builds publish nothing, and leave them open. -->
  <url>${publisher.url}</url>
  <developers><developer><name>${publisher.name}</name><email>${publisher.email}</email></developer></developers>
  <scm child.scm.url.inherit.append.path="false" child.scm.connection.inherit.append.path="false">
    <url>${publisher.scm}</url>
    <connection>scm:git:${publisher.scm}</connection>
  </scm>

  <modules>
    <module>base</module>
    <module>raft</module>
    <module>proto</module>
    <module>region</module>
    <module>engine</module>
    <module>driver</module>
    <module>server</module>
    <module>tools</module>
    <module>integrations/console</module>
    <module>integrations/postgres</module>
    <module>cli</module>
    <module>sql-tests</module>
    <module>packaging/bundle</module>
    <module>integrations/junit</module>
    <module>integrations/testcontainers</module>
    <module>packaging/bom</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <surefire.failIfNoSpecifiedTests>false</surefire.failIfNoSpecifiedTests>
    <test.forks>2</test.forks>
    <!-- For the tests of one JVM whose execution mode is CONCURRENT. -->
    <test.threads>2</test.threads>
    <test.mode>same_thread</test.mode>
    <!-- For the nodes in the JVM of a test. Tests with a tag may have nodes in other processes, and run without it. -->
    <test.fastTimers>true</test.fastTimers>
    <test.warmUp>OFF</test.warmUp>

    <h2.version>2.6.260</h2.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <protobuf.version>4.37.1</protobuf.version>
    <netty.version>4.2.22.Final</netty.version>
    <hikari.version>7.1.0</hikari.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <jimfs.version>1.3.2</jimfs.version>
    <picocli.version>4.7.7</picocli.version>
    <jline.version>4.7.1</jline.version>
    <woodstox.version>7.4.0</woodstox.version>
    <jackson.version>3.3.1</jackson.version>
    <uplot.version>1.6.30</uplot.version>
    <!-- The number 6.65.7 is an older release of this series. CodeMirror 6 needs a bundler. -->
    <codemirror.version>5.65.20</codemirror.version>
    <selenium.version>4.55.0</selenium.version>
    <hdrhistogram.version>2.2.2</hdrhistogram.version>
    <bouncycastle.version>1.87</bouncycastle.version>
    <pgjdbc.version>42.7.15</pgjdbc.version>
    <derby.version>10.17.1.0</derby.version>
    <junit.version>6.1.3</junit.version>
    <archunit.version>1.5.1</archunit.version>
    <icu4j.version>79.1</icu4j.version>
    <testcontainers.version>2.0.5</testcontainers.version>
    <flyway.version>13.15.0</flyway.version>
    <!-- Version 5 is not open source. The tests of the frameworks run with it. -->
    <liquibase.version>4.33.0</liquibase.version>
    <hibernate.version>7.4.18.Final</hibernate.version>
    <spring-boot.version>4.2.1</spring-boot.version>
    <!-- That of this Spring Boot. -->
    <spring.version>7.1.1</spring.version>
    <micrometer.version>1.18.1</micrometer.version>
    <smallrye-config.version>4.3.1</smallrye-config.version>
    <jmh.version>1.37</jmh.version>
    <errorprone.version>2.54.0</errorprone.version>
    <nullaway.version>0.14.4</nullaway.version>
    <jspecify.version>1.0.1</jspecify.version>
    <checkstyle.version>14.6.0</checkstyle.version>
    <palantir.version>2.103.0</palantir.version>

    <!-- Each module sets its own. -->
    <module.name>org.flotilladb</module.name>
    <sources.jar>false</sources.jar>

    <!-- Most tests end before the optimizing compiler (level 4) pays off. Simulations and measurements use it. -->
    <test.compilerLevel>1</test.compilerLevel>
    <!-- To verify the classes that javac has just written takes a quarter of the start of a JVM. -->
    <test.verification>-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote</test.verification>
    <test.argLine>${test.verification} --enable-native-access=ALL-UNNAMED -Xmx1500m -Xms256m -XX:MetaspaceSize=128m -XX:+UseSerialGC -XX:ReservedCodeCacheSize=240m -XX:TieredStopAtLevel=${test.compilerLevel}</test.argLine>
    <!-- -Dtest.processors=8 tests the code for larger machines: the JVMs of tests and their children see that many processors. -->
    <test.processors />
    <test.processorOption />
    <!-- Further options for the JVMs of tests. -->
    <test.options />
    <!-- .ci/run and .ci/campaign run the tests with these tags. -->
    <test.excludedGroups>process,heavy,simulation,conformance,slow,container,history,figures,bugs,console,prometheus,sessions,migrations,buckets,heaps,postgres,manual</test.excludedGroups>
    <test.groups />
    <spotless.check.skip>true</spotless.check.skip>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-raft</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-proto</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-region</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-tools</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-engine</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-engine</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-driver</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-server</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-console</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-postgres</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-cli</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>${h2.version}</version></dependency>
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${rocksdb.version}</version></dependency>
      <dependency><groupId>com.google.protobuf</groupId><artifactId>protobuf-java</artifactId><version>${protobuf.version}</version></dependency>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.zaxxer</groupId><artifactId>HikariCP</artifactId><version>${hikari.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>${picocli.version}</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId><version>${jline.version}</version></dependency>
      <dependency><groupId>com.fasterxml.woodstox</groupId><artifactId>woodstox-core</artifactId><version>${woodstox.version}</version></dependency>
      <dependency><groupId>tools.jackson.core</groupId><artifactId>jackson-core</artifactId><version>${jackson.version}</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>uplot</artifactId><version>${uplot.version}</version></dependency>
      <dependency><groupId>org.webjars.npm</groupId><artifactId>codemirror</artifactId><version>${codemirror.version}</version></dependency>
      <dependency><groupId>org.seleniumhq.selenium</groupId><artifactId>selenium-chrome-driver</artifactId><version>${selenium.version}</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>${hdrhistogram.version}</version></dependency>
      <dependency><groupId>org.bouncycastle</groupId><artifactId>bcpkix-jdk18on</artifactId><version>${bouncycastle.version}</version></dependency>
      <dependency><groupId>org.apache.derby</groupId><artifactId>derby</artifactId><version>${derby.version}</version></dependency>
      <dependency><groupId>org.apache.derby</groupId><artifactId>derbytools</artifactId><version>${derby.version}</version></dependency>
      <dependency><groupId>org.postgresql</groupId><artifactId>postgresql</artifactId><version>${pgjdbc.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>com.google.jimfs</groupId><artifactId>jimfs</artifactId><version>${jimfs.version}</version></dependency>
      <dependency><groupId>com.ibm.icu</groupId><artifactId>icu4j</artifactId><version>${icu4j.version}</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>${archunit.version}</version></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers</artifactId><version>${testcontainers.version}</version></dependency>
      <dependency><groupId>org.testcontainers</groupId><artifactId>testcontainers-jdbc</artifactId><version>${testcontainers.version}</version></dependency>
      <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-core</artifactId><version>${flyway.version}</version></dependency>
      <dependency><groupId>org.liquibase</groupId><artifactId>liquibase-core</artifactId><version>${liquibase.version}</version></dependency>
      <dependency><groupId>org.hibernate.orm</groupId><artifactId>hibernate-core</artifactId><version>${hibernate.version}</version></dependency>
      <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-jdbc</artifactId><version>${spring-boot.version}</version></dependency>
      <dependency><groupId>org.springframework</groupId><artifactId>spring-context</artifactId><version>${spring.version}</version></dependency>
      <dependency><groupId>org.springframework</groupId><artifactId>spring-jdbc</artifactId><version>${spring.version}</version></dependency>
      <dependency><groupId>org.springframework</groupId><artifactId>spring-test</artifactId><version>${spring.version}</version></dependency>
      <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version></dependency>
      <dependency><groupId>io.smallrye.config</groupId><artifactId>smallrye-config-core</artifactId><version>${smallrye-config.version}</version></dependency>
      <dependency><groupId>org.openjdk.jmh</groupId><artifactId>jmh-core</artifactId><version>${jmh.version}</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <!-- Only the compiler reads the annotations for nullness, so applications do not get them. -->
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
          <configuration><archive><manifestEntries><Automatic-Module-Name>${module.name}</Automatic-Module-Name></manifestEntries></archive></configuration>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version>
          <executions>
            <execution>
              <!-- Tests start other processes with older versions of H2, which cannot share a class path. -->
              <id>old-h2</id><phase>none</phase><goals><goal>copy</goal></goals>
              <configuration>
                <skip>${maven.test.skip}</skip>
                <outputDirectory>${project.build.directory}/old-h2</outputDirectory>
                <artifactItems>
                  <artifactItem><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>1.4.200</version></artifactItem>
                  <artifactItem><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>2.1.214</version></artifactItem>
                  <!-- Spring Boot 4.2 selects it, and Flotilla must refuse it. -->
                  <artifactItem><groupId>com.h2database</groupId><artifactId>h2</artifactId><version>2.5.252</version></artifactItem>
                </artifactItems>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-shade-plugin</artifactId><version>3.6.2</version></plugin>
        <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId><version>3.8.0</version>
          <executions>
            <execution>
              <!-- Each dependency of these modules reaches the applications, so a module that uses this plugin lists all of them. -->
              <id>dependencies</id><goals><goal>enforce</goal></goals>
              <configuration>
                <rules>
                  <bannedDependencies>
                    <excludes><exclude>*:*:*:*:compile</exclude><exclude>*:*:*:*:runtime</exclude></excludes>
                    <includes>${permitted.dependencies}</includes>
                  </bannedDependencies>
                </rules>
              </configuration>
            </execution>
          </executions>
        </plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>flatten-maven-plugin</artifactId><version>1.10.2</version>
          <!-- A published pom has no parent, no properties and no dependencies of tests. -->
          <executions><execution><phase>package</phase><goals><goal>flatten</goal></goals></execution></executions>
          <configuration>
            <flattenMode>ossrh</flattenMode>
            <outputDirectory>${project.build.directory}</outputDirectory>
            <flattenedPomFilename>flotilla.pom</flattenedPomFilename>
            <updatePomFile>true</updatePomFile>
          </configuration>
        </plugin>
        <plugin>
          <groupId>io.github.ascopes</groupId><artifactId>protobuf-maven-plugin</artifactId><version>5.1.14</version>
          <configuration>
            <protoc>${protobuf.version}</protoc>
            <embedSourcesInClassOutputs>false</embedSourcesInClassOutputs>
            <!-- The default folder of a checkout that was built before may have a second copy of the sources. -->
            <outputDirectory>${project.build.directory}/generated-sources/messages</outputDirectory>
          </configuration>
          <executions><execution><goals><goal>generate</goal></goals></execution></executions>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId>
        <inherited>false</inherited>
        <executions>
          <execution><id>dependencies</id><phase>none</phase></execution>
          <execution>
            <id>tools</id><goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>25</version><message>Flotilla needs a JDK 25 or newer: set JAVA_HOME to one.</message></requireJavaVersion>
                <requireMavenVersion><version>3.10</version><message>Flotilla needs Maven 3.10 or newer: use ./mvnw, which fetches it.</message></requireMavenVersion>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId><version>3.16.0</version>
        <configuration>
          <parameters>true</parameters>
          <showWarnings>true</showWarnings>
          <!-- Texts joined by plain code instead of code made at run time: a database opens sooner. -->
          <compilerArgs><arg>-XDstringConcat=inline</arg></compilerArgs>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId><artifactId>maven-surefire-plugin</artifactId><version>3.7.0</version>
        <configuration>
          <argLine>${test.argLine} ${test.processorOption} ${test.options}</argLine>
          <forkCount>${test.forks}</forkCount>
          <reuseForks>true</reuseForks>
          <trimStackTrace>false</trimStackTrace>
          <groups>${test.groups}</groups>
          <excludedGroups>${test.excludedGroups}</excludedGroups>
          <properties>
            <configurationParameters>
              junit.jupiter.execution.parallel.enabled = true
              junit.jupiter.execution.parallel.mode.default = ${test.mode}
              junit.jupiter.execution.parallel.config.executor-service = worker_thread_pool
              junit.jupiter.execution.parallel.config.strategy = fixed
              junit.jupiter.execution.parallel.config.fixed.parallelism = ${test.threads}
            </configurationParameters>
          </properties>
          <systemPropertyVariables>
            <flotilla.root>${maven.multiModuleProjectDirectory}</flotilla.root>
            <flotilla.failPoints>true</flotilla.failPoints>
            <flotilla.fastTimers>${test.fastTimers}</flotilla.fastTimers>
            <user.timezone>UTC</user.timezone>
          </systemPropertyVariables>
          <!-- It also reaches the processes that tests start, each of which would warm up for some seconds. -->
          <environmentVariables><FLOTILLA_WARM_UP>${test.warmUp}</FLOTILLA_WARM_UP></environmentVariables>
        </configuration>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId><artifactId>spotless-maven-plugin</artifactId><version>3.12.0</version>
        <configuration>
          <java>
            <includes><include>src/main/java/**/*.java</include><include>src/test/java/**/*.java</include></includes>
            <palantirJavaFormat><version>${palantir.version}</version></palantirJavaFormat>
            <removeUnusedImports />
          </java>
        </configuration>
        <executions><execution><id>format-check</id><phase>process-sources</phase><goals><goal>check</goal></goals></execution></executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- The format, Error Prone and NullAway, for the classes that are compiled. `.ci/run lint` checks all of them. -->
      <id>lint</id>
      <properties>
        <spotless.check.skip>false</spotless.check.skip>
        <!-- Warnings fail no build and take a third of its time. -Derrorprone.warnings= shows them. -->
        <errorprone.warnings>-XepDisableAllWarnings</errorprone.warnings>
        <errorprone.plugin>-Xplugin:ErrorProne -XepExcludedPaths:.*/target/generated-sources/.* ${errorprone.warnings} -XepOpt:NullAway:OnlyNullMarked=true</errorprone.plugin>
      </properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-compiler-plugin</artifactId>
            <configuration>
              <compilerArgs combine.children="append">
                <arg>-XDcompilePolicy=simple</arg>
                <arg>--should-stop=ifError=FLOW</arg>
              </compilerArgs>
              <annotationProcessorPaths>
                <path><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>${errorprone.version}</version></path>
                <path><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>${nullaway.version}</version></path>
                <path><groupId>org.openjdk.jmh</groupId><artifactId>jmh-generator-annprocess</artifactId><version>${jmh.version}</version></path>
              </annotationProcessorPaths>
            </configuration>
            <executions>
              <!-- NullAway checks the packages that are @NullMarked, but not their tests, which pass null on purpose. -->
              <execution>
                <id>default-compile</id>
                <configuration><compilerArgs combine.children="append"><arg>${errorprone.plugin} -Xep:NullAway:ERROR</arg></compilerArgs></configuration>
              </execution>
              <execution>
                <id>default-testCompile</id>
                <configuration><compilerArgs combine.children="append"><arg>${errorprone.plugin} -Xep:NullAway:OFF</arg></compilerArgs></configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Sources and Javadoc beside each jar, the archive (in cli), and the jar for SQL tools. packaging/release uses it. -->
      <id>release</id>
      <modules><module>packaging/standalone</module></modules>
      <properties><sources.jar>true</sources.jar></properties>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-source-plugin</artifactId><version>3.5.0</version>
            <executions><execution><id>sources</id><goals><goal>jar-no-fork</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <!-- Each public type of the exported packages has Javadoc. The tool javadoc can only demand it of all members and parameters. -->
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-checkstyle-plugin</artifactId><version>3.6.0</version>
            <!-- The plugin's own Checkstyle cannot parse Java 25. -->
            <dependencies><dependency><groupId>com.puppycrawl.tools</groupId><artifactId>checkstyle</artifactId><version>${checkstyle.version}</version></dependency></dependencies>
            <executions><execution><id>documented-types</id><phase>prepare-package</phase><goals><goal>check</goal></goals></execution></executions>
            <configuration>
              <skip>${maven.javadoc.skip}</skip>
              <includes>org/flotilladb/*.java,**/flotilladb/spring/*,**/flotilladb/micrometer/*,**/flotilladb/raft/**,**/flotilladb/junit/*,**/flotilladb/testcontainers/*</includes>
              <includeResources>false</includeResources>
              <includeTestResources>false</includeTestResources>
              <checkstyleRules><module name="Checker"><module name="TreeWalker"><module name="MissingJavadocType" /></module></module></checkstyleRules>
            </configuration>
          </plugin>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId><artifactId>maven-javadoc-plugin</artifactId><version>3.12.0</version>
            <!-- Before the shade plugin replaces the pom, and with it the directory of the module. -->
            <executions><execution><id>javadoc</id><phase>prepare-package</phase><goals><goal>jar</goal></goals></execution></executions>
            <configuration>
              <doclint>reference</doclint>
              <additionalOptions>
                <option>-Xdoclint/package:org.flotilladb,org.flotilladb.spring,org.flotilladb.micrometer,org.flotilladb.raft,org.flotilladb.raft.*,org.flotilladb.junit,org.flotilladb.testcontainers</option>
              </additionalOptions>
              <additionalJOptions><option>-J-XX:TieredStopAtLevel=1</option><option>-J-XX:+UseSerialGC</option></additionalJOptions>
              <legacyMode>true</legacyMode>
              <!-- The plugin would link to pages below the project's URL, which do not exist. -->
              <detectOfflineLinks>false</detectOfflineLinks>
              <bottom>Flotilla is available under the Apache License, Version 2.0.</bottom>
              <locale>en</locale>
              <use>false</use>
              <quiet>true</quiet>
              <notimestamp>true</notimestamp>
              <!-- For the Javadoc of the one jar, whose pom must not name these libraries. -->
              <additionalDependencies>
                <dependency><groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><version>${micrometer.version}</version></dependency>
                <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>${jspecify.version}</version></dependency>
              </additionalDependencies>
            </configuration>
          </plugin>
          <plugin><groupId>org.codehaus.mojo</groupId><artifactId>flatten-maven-plugin</artifactId></plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- A test that is selected by name or by its tag runs. -->
      <id>tagged-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties><test.excludedGroups /><test.fastTimers>false</test.fastTimers></properties>
    </profile>
    <profile>
      <id>processors</id>
      <activation><property><name>test.processors</name></property></activation>
      <properties><test.processorOption>-XX:ActiveProcessorCount=${test.processors}</test.processorOption></properties>
    </profile>
  </profiles>
</project>
