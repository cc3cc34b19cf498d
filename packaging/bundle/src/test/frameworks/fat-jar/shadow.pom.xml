<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>harbor</groupId>
  <artifactId>shadow</artifactId>
  <version>1</version>
  <dependencies>
    <dependency><groupId>com.gradleup.shadow</groupId><artifactId>shadow-gradle-plugin</artifactId><version>9.6.1</version></dependency>
  </dependencies>
</project>
