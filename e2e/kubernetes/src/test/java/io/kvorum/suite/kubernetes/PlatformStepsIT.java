package io.kvorum.suite.kubernetes;

import io.kvorum.suite.kubernetes.PlatformDay.Step;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The faults and upgrades of [PlatformDayIT] with one cluster, in parts that fit a slice.
@Tag("kubernetes")
@Order(1) // It waits for minutes: no run shall end with it alone.
final class PlatformStepsIT {
  @TempDir private Path directory;

  @Test
  void spotNode() throws Exception {
    live("local", Step.INSTALL, Step.SPOT_NODE);
  }

  @Test
  void surgeUpgrade() throws Exception {
    live(ZonalDisks.STORAGE_CLASS, Step.SURGE_UPGRADE);
  }

  @Test
  void blueGreenUpgrade() throws Exception {
    live("local", Step.BLUE_GREEN_UPGRADE);
  }

  @Test
  void newPoolAndLostZone() throws Exception {
    live(ZonalDisks.STORAGE_CLASS, Step.NEW_POOL, Step.LOST_ZONE);
  }

  @Test
  void outagesOfTheControlPlane() throws Exception {
    live("local", Step.OPERATOR_UPGRADE, Step.WEBHOOK_OUTAGE);
  }

  private void live(String storageClass, Step... steps) throws Exception {
    PlatformDayIT.live(List.of(steps), List.of(storageClass), directory, "platform-steps");
  }
}
