package io.kvorum.node.agent.backupjob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.ArchiveException;
import io.kvorum.node.datadir.offline.OfflineFailure;
import io.kvorum.node.datadir.offline.OfflineProgress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// A run is given up for standing still, and never for its length.
final class RunProgressTest {
  private final RunProgress progress = new RunProgress();

  @Test
  void offlineCommand_keepsTheRunAlive_whileItsPercentageRises() {
    var stalled = new ArrayList<Boolean>();
    String last =
        progress.follow(offline -> {
          offline.begin("restoring", 1_000);
          for (int units : List.of(10, 10, 10, 0, 1)) {
            offline.advance(units);
            stalled.add(progress.hasStalled(RunProgress.STALL_LIMIT.multipliedBy(stalled.size())));
          }
          return progress.step();
        });
    assertThat(stalled).containsExactly(false, false, false, true, true);
    assertThat(last).isEqualTo("restoring: 3%");
  }

  @Test
  void cancelledCommand_reportsNoDamage() {
    assertInterrupted(offline -> {
      progress.cancel(Duration.ZERO);
      throw new OfflineFailure(OfflineFailure.Reason.DAMAGED, "a file is missing");
    });
  }

  @Test
  void cancelledCommand_hasNoResult_andNoOtherBegins() {
    var begun = new ArrayList<OfflineProgress>();
    assertInterrupted(offline -> {
      progress.cancel(Duration.ZERO);
      return begun.add(offline);
    });
    assertInterrupted(begun::add);
    assertThat(begun).hasSize(1);
    assertThatThrownBy(() -> begun.getFirst().advance(1)).isInstanceOf(CancellationException.class);
  }

  private void assertInterrupted(Function<OfflineProgress, Boolean> command) {
    assertThatThrownBy(() -> progress.follow(command))
        .isInstanceOfSatisfying(
            ArchiveException.class,
            failure -> assertThat(failure.reason()).isEqualTo(ArchiveException.Reason.INTERNAL));
  }
}
