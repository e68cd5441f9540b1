package io.kvorum.node.agent.backupjob;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class EtcdUptimeTest {
  private static final String PROCESS =
      "# A comment\nprocess_start_time_seconds 1.7987616005e+09\n";
  private static final String MEMBER = PROCESS + "etcd_server_id{server_id=\"8e9e\"} 1\n";
  private static final String DATE = "Fri, 01 Jan 2027 00:01:00 GMT";

  @Test
  void uptime_isMeasuredByEtcdsClock_andRoundedDown() {
    assertThat(EtcdUptime.parse(MEMBER, DATE)).contains(Duration.ofMillis(58_500));
  }

  @Test
  void answerOfAProxy_orWithoutATime_tellsNothing() {
    assertThat(EtcdUptime.parse(PROCESS, DATE)).isEmpty();
    assertThat(EtcdUptime.parse(MEMBER, "")).isEmpty();
    assertThat(EtcdUptime.parse("404 page not found", DATE)).isEmpty();
  }
}
