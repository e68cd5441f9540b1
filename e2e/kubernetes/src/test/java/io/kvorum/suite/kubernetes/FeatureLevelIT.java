package io.kvorum.suite.kubernetes;

import static io.kvorum.testkit.Releases.NEXT_LEVEL;
import static io.kvorum.testkit.Releases.NEXT_LEVEL_OPTION;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// A user caps the feature level in the spec, and sees it in the status.
@ExtendWith(SharedKubernetes.class)
@AnyKubernetes
@Tag("kubernetes")
final class FeatureLevelIT {

  private static final String NAME = "held";
  private static final int CAP = NEXT_LEVEL - 1;
  private static final String SPEC =
      """
      replicas: 1, config: {maxFeatureLevel: %d}, podTemplate: {spec: {containers: \
      [{name: store, env: [{name: JAVA_TOOL_OPTIONS, value: '%s'}]}]}}\
      """
          .formatted(CAP, NEXT_LEVEL_OPTION);

  @Test
  void level_risesOnlyWhenTheCapIsRemoved(Kubernetes kubernetes) {
    try {
      kubernetes.applyCluster(NAME, SPEC);
      kubernetes.awaitSettled(NAME, 1, ClusterFixture.SETTLES);
      Kubernetes.await(
          "the status has a level", ClusterFixture.SETTLES, () -> level(kubernetes) > 0);
      assertThat(level(kubernetes)).as("the capped level").isEqualTo(CAP);

      kubernetes.patch(NAME, "{\"config\":{\"maxFeatureLevel\":null}}");
      Kubernetes.await(
          "the level rises", ClusterFixture.SETTLES, () -> level(kubernetes) == NEXT_LEVEL);
    } finally {
      kubernetes.kubectl("delete", "kvc", NAME, "--ignore-not-found");
    }
  }

  private static int level(Kubernetes kubernetes) {
    return kubernetes.storeCluster(NAME).at("/status/featureLevel").asInt();
  }
}
