package io.kvorum.operator;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.status.ErrorStatus;
import io.kvorum.operator.kubernetes.CrdGaps;
import io.kvorum.operator.kubernetes.InstalledCrds;
import io.kvorum.operator.kubernetes.Pages;
import java.time.Instant;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Holds the operator's start back while a kind is not installed, because it cannot watch that.
///
/// The operator is not ready meanwhile, so during an upgrade the old one goes on. If no operator
/// leads, the clusters' status says why.
final class MissingCrds {
  private static final Logger LOG = LoggerFactory.getLogger(MissingCrds.class);

  private final KubernetesClient client;
  private final OperatorOptions options;
  private final LeaderElection leadership;

  /// @param client may write without the Lease
  MissingCrds(KubernetesClient client, OperatorOptions options, LeaderElection leadership) {
    this.client = client;
    this.options = options;
    this.leadership = leadership;
  }

  void await(InstalledCrds crds) throws InterruptedException {
    while (crds.refresh().lackAKind()) {
      try {
        if (!crds.gaps().all().contains(new CrdGaps.Gap.Kind(StoreCluster.class))
            && !leadership.hasLeader()) {
          clusters().forEach(cluster -> report(cluster, crds.gaps()));
        }
      } catch (KubernetesClientException e) {
        LOG.warn("cannot list the clusters that wait for the CRDs: {}", e.getMessage());
      }
      Thread.sleep(crds.interval());
    }
  }

  private Stream<StoreCluster> clusters() {
    var all = client.resources(StoreCluster.class);
    return options.namespaces().isEmpty()
        ? Pages.list(all.inAnyNamespace())
        : options.namespaces().stream().flatMap(name -> Pages.list(all.inNamespace(name)));
  }

  private void report(StoreCluster cluster, CrdGaps gaps) {
    StoreClusterStatus status =
        gaps.reportIn(ErrorStatus.of(cluster, gaps.finding().orElseThrow(), Instant.now()));
    if (status.equals(cluster.getStatus())) {
      return;
    }
    cluster.setStatus(status);
    try {
      client.resource(cluster).updateStatus();
    } catch (KubernetesClientException e) {
      LOG.warn(
          "cannot write the status of {}: {}", cluster.getMetadata().getName(), e.getMessage());
    }
  }
}
