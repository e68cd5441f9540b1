<configuration>
  <appender name="STDERR" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSX} %-5level %logger{0} %msg%n</pattern>
    </encoder>
  </appender>
  <logger name="io.fabric8" level="WARN"/>
  <logger name="io.javaoperatorsdk" level="WARN"/>
  <!-- It warns at each start that our own API is called v1beta1. -->
  <logger name="io.fabric8.kubernetes.client.dsl.internal.VersionUsageUtils" level="ERROR"/>
  <root level="INFO">
    <appender-ref ref="STDERR"/>
  </root>
</configuration>
