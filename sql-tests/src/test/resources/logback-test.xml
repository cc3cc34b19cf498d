<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <charset>UTF-8</charset>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{0}: %msg%n</pattern>
    </encoder>
  </appender>
  <!-- Hibernate logs each duplicate that a test expects. -->
  <logger name="org.hibernate.orm.jdbc.error" level="OFF" />
  <root level="${FLOTILLA_LOG_LEVEL:-WARN}">
    <appender-ref ref="STDERR" />
  </root>
</configuration>
