package io.kvorum.suite.charts;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.testkit.Program;
import io.kvorum.testkit.ProjectRoot;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The way back to etcd, against a fake kubectl. `MigrationRollbackIT` has the real one.
@Tag("tools")
final class RollbackScriptIT {
  @Test
  void killedAtAnyCall_itResumes_andLosesNoWrite(@TempDir Path directory) {
    Program.Result result =
        Program.command(
                "bash",
                Path.of("src/test/resources/rollback-faults.sh").toAbsolutePath().toString(),
                ProjectRoot.find().resolve("manifests/rollback.sh").toString())
            .in(directory)
            .run(Duration.ofMinutes(10));

    assertThat(result.output() + result.errors()).isEmpty();
    assertThat(result.exitCode()).isZero();
  }
}
