package io.kvorum.suite.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.suite.members.MemberCluster;
import io.kvorum.suite.members.Product;
import io.kvorum.testkit.Program;
import io.kvorum.testkit.SharedJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Runs Kubernetes' own storage tests on a member. The program is in `e2e/go/kubernetes`.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("store")
@SharedJvm
final class KubernetesStorageIT {

  /// `TestStorage` calls 65 tests. It repeats 13 of them without `RangeStream`.
  private static final int TESTS = 65 + 13;

  /// Lines that a good run prints too: Go's progress, and the logs of Kubernetes and etcd's client.
  private static final Pattern NOISE =
      Pattern.compile(
          "(?m)^ *(=== (RUN|PAUSE|CONT)|--- PASS|feature_gate|E\\d{4} |\\{\"level|,$).*\n");

  @Test
  void everyTest_passes(@TempDir Path directory) {
    List<String> lines = pass("TestStorage", directory);

    // Kubernetes defines these three cases only for its watch cache, and skips them on any etcd.
    assertThat(lines)
        .filteredOn(line -> line.contains("--- SKIP"))
        .hasSize(3)
        .allMatch(
            line -> line.matches(".*/WatchResync/.*sendInitialEvents=true,_RV=beforeResync .*"));
    assertThat(lines).filteredOn(line -> line.startsWith("    --- PASS")).hasSize(TESTS);
  }

  @Test
  void writesReadsAndWatches_matchKubernetesModel(@TempDir Path directory) {
    assertThat(pass("TestCorrectness", directory))
        .anyMatch(line -> line.startsWith("--- PASS: TestCorrectness"))
        .noneMatch(line -> line.contains("--- SKIP"));
  }

  /// Runs one Go test on a new member, and returns its output. The test must pass.
  private static List<String> pass(String test, Path directory) {
    try (var cluster = new MemberCluster(Product.KVORUM, directory, 1)) {
      cluster.start("--watch-progress-notify-interval=1s");
      // Go's timeout is the shorter one, because it names the test that hangs.
      Program.Result result =
          Program.command("kubernetes-storage-tests", "-test.v", "-test.timeout=5m")
              .with("-test.run=" + test, "-test.parallel=8", "-endpoint=" + cluster.endpoints())
              .run(Duration.ofMinutes(6));

      cluster.assertNoCrash();
      String problems = NOISE.matcher(result.output() + result.errors()).replaceAll("");
      assertThat(result.exitCode()).as("%s", problems).isZero();
      return result.output().lines().toList();
    }
  }
}
