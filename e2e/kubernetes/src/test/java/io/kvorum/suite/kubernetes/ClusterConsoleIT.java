package io.kvorum.suite.kubernetes;

import io.kvorum.suite.charts.Chart;
import io.kvorum.suite.charts.KubernetesTools;
import io.kvorum.suite.console.BrowserTests;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The console with a kubeconfig, and as the chart deploys it. The values are silent about TLS, so
/// the chart's console starts before it can know that it needs a certificate. See
/// `clusters.test.js`.
@ExtendWith(SharedKubernetes.class)
@Tag("kubernetes")
final class ClusterConsoleIT {
  @Test
  void cluster_isWatchedAndActedOn(LocalKubernetes kubernetes) {
    String values =
        """
        name: shown
        spec: {storage: {size: 1Gi, retention: {whenDeleted: Delete}}}
        auth: {enabled: true}
        users: {team: {permissions: [{prefix: /team/}]}}
        console: {enabled: true}
        """;
    kubernetes.apply(
        Chart.CLUSTER.render(values).replaceAll("default(?=\"?\n|\\.svc)", kubernetes.namespace()));
    kubernetes.awaitSettled("shown", 3, ClusterFixture.SETTLES);
    kubernetes.apply(
        "StoreBackupSchedule",
        "nightly",
        "clusterRef: {name: shown}, schedule: '0 2 * * *', firstBackup: Immediate, "
            + BackupFixture.claim(kubernetes, "backups"));
    try {
      BrowserTests.run(
          "clusters",
          Map.of(
              "KUBECONFIG",
              kubernetes.kubeconfig().toString(),
              "NAMESPACE",
              kubernetes.namespace(),
              "KUBECTL",
              KubernetesTools.directory().resolve("kubectl").toString()));
    } finally {
      kubernetes.kubectl("delete", "deploy,kvbs,kvu,kvc", "--all");
    }
  }
}
