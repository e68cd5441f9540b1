package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.testkit.Program;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `bench operator`, as short as can be. The bench's own tests run before `up` is assembled.
@Tag("kubernetes")
final class OperatorBenchIT {

  @TempDir private Path directory;

  @Test
  void idleTrial_timesEachChange_andKeepsOnlyItsLogs() throws Exception {
    JsonNode cases = run("--engines=etcd", "--rates=0");

    assertThat(cases.fieldNames())
        .toIterable()
        .containsExactly(
            "idle: form three members",
            "idle: 3 to 5",
            "idle: 5 to 3",
            "idle: replace a lost volume",
            "idle: restart all, one by one",
            "idle: together");
    assertThat(cases).allMatch(each -> each.at("/seconds/0/median").asDouble() > 0);
    assertThat(directory.resolve("operator-etcd-rate-0-round-1").toFile().list())
        .containsExactly("logs");
  }

  @Test
  void trialUnderLoad_reportsWhatTheClientsHaveSeen() throws Exception {
    JsonNode cases = run("--engines=kvorum", "--rates=10");

    JsonNode restart = cases.path("10 updates a second: restart all, one by one");
    assertThat(restart.fieldNames()).toIterable().containsExactly("p99 ms", "seconds", "failed");
    assertThat(restart.at("/p99 ms/0/median").asDouble()).isPositive();
  }

  private JsonNode run(String... flags) throws Exception {
    Program.needs("etcd", "goclient");
    var _ = KubernetesTools.directory();
    Program.Result result =
        Program.kvorum("bench", "operator", "--rounds=1", "--rest=0", "--write-out=json")
            .with("--dir=" + directory)
            .with(flags)
            .run(Duration.ofMinutes(15));
    assertThat(result.exitCode()).as(result.output() + result.errors()).isZero();
    return new ObjectMapper().readTree(result.output()).path("cases");
  }
}
