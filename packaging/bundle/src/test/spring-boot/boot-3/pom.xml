<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>org.springframework.boot</groupId>
    <artifactId>spring-boot-starter-parent</artifactId>
    <version>3.5.16</version>
    <relativePath />
  </parent>
  <groupId>harbor</groupId>
  <artifactId>harbor</artifactId>
  <version>1</version>
  <properties>
    <java.version>25</java.version>
    <flotilla.version>0.1.0-SNAPSHOT</flotilla.version>
  </properties>
  <dependencies>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla</artifactId><version>${flotilla.version}</version></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-data-jpa</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-actuator</artifactId></dependency>
    <dependency><groupId>org.flywaydb</groupId><artifactId>flyway-core</artifactId></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-test</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.flotilladb</groupId><artifactId>flotilla-junit</artifactId><version>${flotilla.version}</version><scope>test</scope></dependency>
    <dependency><groupId>org.springframework.retry</groupId><artifactId>spring-retry</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
  </dependencies>
  <build>
    <plugins>
      <plugin><groupId>org.springframework.boot</groupId><artifactId>spring-boot-maven-plugin</artifactId></plugin>
    </plugins>
  </build>
  <profiles>
    <profile>
      <id>h2</id>
      <dependencies><dependency><groupId>com.h2database</groupId><artifactId>h2</artifactId></dependency></dependencies>
    </profile>
  </profiles>
</project>
