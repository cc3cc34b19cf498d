<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.flotilladb</groupId>
    <artifactId>flotilla-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>flotilla-driver</artifactId>
  <name>Flotilla :: driver</name>
  <description>JDBC: driver, URLs, DataSources.</description>

  <properties>
    <test.forks>1</test.forks>
    <module.name>org.flotilladb.driver</module.name>
    <permitted.dependencies>org.flotilladb,com.h2database:h2,com.google.protobuf:protobuf-java,io.netty,org.slf4j:slf4j-api</permitted.dependencies>
  </properties>

  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-engine</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-region</artifactId></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-proto</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- For the classes that Flyway, Liquibase, Micrometer, Quarkus and Spring Boot find in our jar. An application without them needs none. -->
    <dependency>
      <groupId>org.flywaydb</groupId><artifactId>flyway-core</artifactId><scope>provided</scope><optional>true</optional>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>org.liquibase</groupId><artifactId>liquibase-core</artifactId><scope>provided</scope><optional>true</optional>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>io.micrometer</groupId><artifactId>micrometer-core</artifactId><scope>provided</scope><optional>true</optional>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>io.smallrye.config</groupId><artifactId>smallrye-config-core</artifactId><scope>provided</scope><optional>true</optional></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-jdbc</artifactId><scope>provided</scope><optional>true</optional></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-base</artifactId><type>test-jar</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin><groupId>org.apache.maven.plugins</groupId><artifactId>maven-enforcer-plugin</artifactId></plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId>
        <executions><execution><id>large-methods</id><phase>process-classes</phase><goals><goal>exec</goal></goals></execution></executions>
        <configuration>
          <executable>${java.home}/bin/java</executable>
          <arguments>
            <argument>-XX:TieredStopAtLevel=1</argument>
            <argument>-classpath</argument>
            <classpath />
            <argument>${project.basedir}/src/build/ListLargeMethods.java</argument>
            <argument>${project.build.outputDirectory}/org/flotilladb/driver/large-methods.txt</argument>
          </arguments>
        </configuration>
      </plugin>
    </plugins>
  </build>

</project>
