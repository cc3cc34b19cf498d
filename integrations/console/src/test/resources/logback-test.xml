<!-- Tests of the command line read what it prints; what Stores in the same process log goes to a file. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <appender name="FILE" class="ch.qos.logback.core.FileAppender">
    <file>target/tests.log</file>
    <append>false</append>
    <encoder>
      <charset>UTF-8</charset>
      <pattern>%d{HH:mm:ss.SSS} [%thread] %-5level %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <root level="${FLOTILLA_LOG_LEVEL:-INFO}">
    <appender-ref ref="FILE" />
  </root>
</configuration>
