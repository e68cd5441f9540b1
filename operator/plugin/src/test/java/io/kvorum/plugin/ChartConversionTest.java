package io.kvorum.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.testkit.Golden;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class ChartConversionTest {
  private static final Path GOLDEN = Path.of("src/test/resources/convert");

  @Test
  void values_becomeManifests_andTheRestIsListed() throws IOException {
    String values =
        """
        replicaCount: 3
        image: {repository: bitnamilegacy/etcd}
        auth:
          rbac: {rootPassword: hunter2}
          token: {type: jwt}
          client: {secureTransport: true, enableAuthentication: true, existingSecret: etcd-tls}
        persistence: {size: 20Gi, storageClass: fast}
        autoCompactionMode: revision
        autoCompactionRetention: "1000"
        podLabels: {team: "1"}
        nodeSelector: {}
        extraEnvVars: [{name: ETCD_QUOTA_BACKEND_BYTES, value: "4294967296"}, {name: ETCD_LOG_LEVEL, value: debug}]
        disasterRecovery: {enabled: true, cronjob: {snapshotHistoryLimit: 5}}
        """;
    String manifests =
        new ChartConversion((ObjectNode) ChartConversion.YAML.readTree(values), "apisix", "store")
            .manifests("prod");
    assertThat(manifests).doesNotContain("hunter2");
    Golden.file(GOLDEN.resolve("values.txt"), manifests);
  }

  @Test
  void statefulSet_isReadLikeValues() throws IOException {
    String set =
        """
        metadata: {name: etcd}
        spec:
          replicas: 5
          volumeClaimTemplates: [{spec: {resources: {requests: {storage: 4Gi}}}}]
          template:
            spec:
              tolerations: [{key: storage, operator: Exists}]
              containers:
                - name: etcd
                  args: [--name, $(NAME), --auto-compaction-retention=1, --max-txn-ops, "512", --snapshot-count=100]
                  env: [{name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: root, key: secret}}}]
        """;
    Golden.file(
        GOLDEN.resolve("statefulset.txt"),
        new ChartConversion(
                ConvertCommand.valuesOf(ChartConversion.YAML.readTree(set)), "etcd", "store")
            .manifests("prod"));
  }
}
