package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The Secrets with which the plugin and the console get into a cluster.
final class MemberAccessTest {

  /// A status without `access` is that of an operator of 0.1.0.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          access: {clientTLS: {source: Operator}}                     | demo-client-app
          access: {clientTLS: {source: Operator}, auth: {}}           | demo-root demo-client-app
          access: {clientTLS: {source: Secret, secretRef: {name: a}}} | demo-client-bundle
          access: {clientTLS: {source: None}}                         | ''
          health: Healthy                                             | ''
          """)
  void silentSpec_needsTheSecretsOfWhatTheClusterHas(String status, String secrets) {
    StoreCluster cluster =
        Serialization.unmarshal(
            "metadata: {name: demo, namespace: team, uid: u}\nspec: {}\nstatus: {clusterID: c1, %s}"
                .formatted(status),
            StoreCluster.class);

    assertThat(String.join(" ", MemberAccess.secrets(cluster))).isEqualTo(secrets);
  }
}
