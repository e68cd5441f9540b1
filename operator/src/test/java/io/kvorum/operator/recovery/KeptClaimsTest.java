package io.kvorum.operator.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.kvorum.operator.Demo;
import io.kvorum.operator.SharedJson;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Which claims a restore in place may read.
@EnableKubernetesMockClient(
    https = false,
    crud = true,
    kubernetesClientBuilderCustomizer = SharedJson.class)
final class KeptClaimsTest {
  @SuppressWarnings("NullAway.Init") // The extension fills it in.
  private KubernetesClient client;

  @ParameterizedTest
  @ValueSource(strings = {"Retain", "Delete"})
  void ownClaim_isKept_withoutAMemberAndAPod(String whenDeleted) {
    ClusterSettings settings =
        Demo.settings("storage: {retention: {whenDeleted: %s}}".formatted(whenDeleted));
    var jobs = new VolumeJobs(client, settings);
    for (HasMetadata user : List.<HasMetadata>of(Demo.member(settings), Demo.pod(settings))) {
      HasMetadata claim =
          ClusterObjects.volume(settings, user.getMetadata().getName(), 1, Scheme.HTTP);
      client.resource(user).create();
      assertThat(jobs.isKept(claim)).isFalse();

      client.resource(user).delete();
      assertThat(jobs.isKept(claim)).isTrue();
    }
  }

  @Test
  void claimWithoutTheClustersLabel_isKept_onlyIfRetiredFromIt() {
    assertThat(isKept(Labels.RETIRED_FROM, "demo")).isTrue();
    assertThat(isKept(Labels.RETIRED_FROM, "other")).isFalse();
    assertThat(isKept(Labels.CLUSTER, "other")).isFalse();
    assertThat(isKept(Labels.CLUSTER_UID, Demo.UID)).as("the restore's own target").isFalse();
  }

  private boolean isKept(String label, String value) {
    ClusterSettings settings = Demo.settings("");
    HasMetadata claim = ClusterObjects.volume(settings, "demo-1", 1, Scheme.HTTP);
    claim.getMetadata().setLabels(Map.of(label, value));
    return new VolumeJobs(client, settings).isKept(claim);
  }
}
