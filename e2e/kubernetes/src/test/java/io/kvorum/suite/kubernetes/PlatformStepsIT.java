package io.kvorum.suite.kubernetes;

import static io.kvorum.suite.kubernetes.AutoscalerRules.CLUSTER_AUTOSCALER;
import static io.kvorum.suite.kubernetes.AutoscalerRules.KARPENTER;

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
    live(CLUSTER_AUTOSCALER, "local", Step.INSTALL, Step.SPOT_NODE);
  }

  @Test
  void spotNodeWithKarpenter() throws Exception {
    live(KARPENTER, ZonalDisks.STORAGE_CLASS, Step.SPOT_NODE);
  }

  @Test
  void emptyPoolWithKarpenter() throws Exception {
    live(KARPENTER, "local", Step.EMPTY_POOL);
  }

  @Test
  void surgeUpgrade() throws Exception {
    live(KARPENTER, ZonalDisks.STORAGE_CLASS, Step.SURGE_UPGRADE);
  }

  @Test
  void blueGreenUpgrade() throws Exception {
    live(CLUSTER_AUTOSCALER, "local", Step.BLUE_GREEN_UPGRADE);
  }

  @Test
  void newPoolAndLostZone() throws Exception {
    live(CLUSTER_AUTOSCALER, ZonalDisks.STORAGE_CLASS, Step.NEW_POOL, Step.LOST_ZONE);
  }

  @Test
  void outagesOfTheControlPlane() throws Exception {
    live(CLUSTER_AUTOSCALER, "local", Step.OPERATOR_UPGRADE, Step.WEBHOOK_OUTAGE);
  }

  private void live(AutoscalerRules rules, String storageClass, Step... steps) throws Exception {
    PlatformDayIT.live(rules, List.of(steps), List.of(storageClass), directory, "platform-steps");
  }
}
