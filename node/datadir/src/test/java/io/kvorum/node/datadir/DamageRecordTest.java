package io.kvorum.node.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.config.ExitCode;
import io.kvorum.node.config.StartFailure;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which later starts a damage stops. `ProcessIT` and `DamageIT` have real processes.
final class DamageRecordTest {
  @TempDir Path tempDir;

  @Test
  void damage_stopsOnlyTheVersionThatFoundIt() throws IOException {
    try (var directory = DataDirectory.open(tempDir, tempDir.resolve("member/log"))) {
      var finder = new DamageRecord(directory, "1.0.0");
      finder.maybeWrite(new StartFailure(ExitCode.DAMAGED_LOG, "entry 7 is lost"));
      assertThatThrownBy(finder::check)
          .hasMessage("entry 7 is lost")
          .isInstanceOfSatisfying(
              StartFailure.class,
              failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.DAMAGED_LOG));

      new DamageRecord(directory, "1.1.0").check();
      assertThat(tempDir.resolve("member/DAMAGED")).doesNotExist();
    }
  }
}
