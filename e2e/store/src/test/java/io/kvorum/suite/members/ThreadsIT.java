package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Cpus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that members really have the threads that the number of their CPUs calls for.
@Tag("store")
@Cpus(8)
final class ThreadsIT {
  private static final Duration BOUND = Duration.ofMinutes(3);
  private static final Pattern LOOP = Pattern.compile("(?m)^\"(client-io|peer-io)-");

  @Test
  void raft_hasAThreadOfItsOwn_withTheCpusOfTheTest(@TempDir Path directory) throws Exception {
    try (var member = MemberProcess.named("infra0", directory, "localhost")) {
      member.start("infra0=" + member.peerUrl(), "new");
      member.awaitHealthy();

      assertThat(loopsOf(member))
          .containsExactlyInAnyOrder("peer-io", "client-io", "client-io", "client-io", "client-io");
    }
  }

  @ParameterizedTest
  @CsvSource({"2, client-io", "32, peer-io client-io client-io client-io client-io"})
  void loops_followTheCpus_upToFourForClients(int cpus, String loops, @TempDir Path directory)
      throws Exception {
    try (var member = MemberProcess.named("infra0", directory, "localhost")) {
      List<String> flags = member.flags("--", true, "infra0=" + member.peerUrl(), "new");
      member.start(
          member
              .launch()
              .environment("KVORUM_JAVA_OPTS", "-XX:ActiveProcessorCount=" + cpus)
              .with(flags.toArray(String[]::new)));
      member.awaitHealthy();

      assertThat(loopsOf(member)).containsExactlyInAnyOrder(loops.split(" ", -1));
    }
  }

  /// A loop's thread starts with its first connection, so this makes several.
  private static List<String> loopsOf(MemberProcess member) throws Exception {
    for (int i = 0; i < 8; i++) {
      try (var client = new StoreClient(member.endpoint(), BOUND)) {
        client.put("key", "value");
      }
    }
    return LOOP.matcher(member.threads()).results().map(found -> found.group(1)).toList();
  }
}
