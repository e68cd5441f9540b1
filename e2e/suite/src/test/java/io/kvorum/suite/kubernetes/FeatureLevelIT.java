package io.kvorum.suite.kubernetes;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// A user caps the feature level in the spec, and sees it in the status.
@ExtendWith(SharedKubernetes.class)
@AnyKubernetes
@Tag("kubernetes")
final class FeatureLevelIT {

  private static final String NAME = "held";
  private static final int HELD = 1;

  @Test
  void heldLevel_isInTheStatus(Kubernetes kubernetes) {
    try {
      kubernetes.applyCluster(NAME, "replicas: 1, config: {maxFeatureLevel: %d}".formatted(HELD));
      Kubernetes.await("the level is held", TrialCluster.SETTLES, () -> level(kubernetes) == HELD);
    } finally {
      kubernetes.kubectl("delete", "kvc", NAME, "--ignore-not-found");
    }
  }

  private static int level(Kubernetes kubernetes) {
    return kubernetes.storeCluster(NAME).at("/status/featureLevel").asInt();
  }
}
