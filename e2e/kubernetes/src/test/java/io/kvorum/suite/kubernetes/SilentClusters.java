package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.testkit.Releases.Release;
import java.util.HashMap;
import java.util.Map;

/// The clusters of [UpgradeStoryIT] whose specs say nothing about TLS. One is open, as every such
/// cluster of 0.1.0, and the other is closed by default. No operator may change that, or restart
/// their members.
final class SilentClusters {
  private static final String OPEN = "open";
  private static final String CLOSED = "closed";

  private final Kubernetes kubernetes;
  private final Map<String, Kubernetes.Container> members = new HashMap<>();

  SilentClusters(Kubernetes kubernetes) {
    this.kubernetes = kubernetes;
  }

  /// Call it under the operator of 0.1.0.
  void createOpen() {
    create(OPEN, "replicas: 1");
    assertOpen();
  }

  /// Call it under the new operator. The member has the last release's version, so that the
  /// operator may be rolled back.
  void createClosed(Release last) {
    create(CLOSED, "replicas: 1, version: " + last.version());
    assertThat(warnings(CLOSED)).isEmpty();
    assertClosed();
  }

  private void create(String name, String spec) {
    kubernetes.apply("StoreCluster", name, spec);
    kubernetes.awaitEndpoints(name, 1);
    members.put(name, kubernetes.container(name + "-1"));
  }

  void assertOpen() {
    try (var client = new StoreClient(kubernetes.service(OPEN))) {
      assertThat(client.put("plain", "text")).isPositive();
    }
    assertNotRestarted(OPEN);
  }

  void assertOpenAndWarned() {
    Kubernetes.await(
        "the status gives the line to add",
        ClusterFixture.SETTLES,
        () -> warnings(OPEN).contains("tls: {client: {source: None}}"));
    kubernetes.awaitSettled(OPEN, 1, ClusterFixture.SETTLES);
    assertOpen();
  }

  /// The operator of 0.1.0 would open the cluster, so its record makes that operator fail. It says
  /// so in the status. Kubernetes rejects that status if it has a warning that 0.1.0 does not know,
  /// and then only the log tells.
  void assertClosedAndLeftAlone() {
    Kubernetes.await(
        "the old operator reports that its passes fail",
        ClusterFixture.SETTLES,
        () ->
            kubernetes.storeCluster(CLOSED).toString().contains("reconciliation keeps failing")
                || operatorLog().contains("storeclusters/" + CLOSED + "/status"));
    assertClosed();
  }

  private String operatorLog() {
    return kubernetes
        .tryKubectl("", "logs", "-n", Kubernetes.OPERATOR_NAMESPACE, "deploy/kvorum-operator")
        .output();
  }

  void assertClosedAndHealthy() {
    kubernetes.awaitSettled(CLOSED, 1, ClusterFixture.SETTLES);
    assertClosed();
  }

  private void assertClosed() {
    try (var client = new StoreClient(kubernetes.service(CLOSED))) {
      assertThatThrownBy(() -> client.put("plain", "text"))
          .isInstanceOf(StatusRuntimeException.class);
    }
    assertNotRestarted(CLOSED);
  }

  private void assertNotRestarted(String name) {
    assertThat(kubernetes.container(name + "-1")).as(name).isEqualTo(members.get(name));
  }

  private String warnings(String name) {
    return kubernetes.storeCluster(name).at("/status/warnings").toString();
  }
}
