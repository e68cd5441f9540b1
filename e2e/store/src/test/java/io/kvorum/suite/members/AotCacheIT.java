package io.kvorum.suite.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Checks the AOT caches that the build creates. A JVM silently ignores a cache that does not
/// match, and members would then just start slowly.
@Tag("store")
final class AotCacheIT {

  private static final Duration BOUND = Duration.ofMinutes(1);

  @Test
  void cachesFitTheProgramsAndTheirFlags() {
    fits(Product.KVORUM.member().with("--version"));
    fits(Product.ctl().with("version"));
  }

  private static void fits(Program.Launch launch) {
    Program.Result result =
        launch.environment("KVORUM_JAVA_OPTS", "-XX:AOTMode=on -Xlog:aot=info:stderr").run(BOUND);
    assertThat(result.exitCode()).as(result.errors()).isZero();
    assertThat(result.errors()).contains("Using AOT-linked classes: true");
  }
}
