package io.kvorum.operator.backup;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.operator.client.OperatorVersion;
import io.kvorum.operator.observe.OpenShift;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.PodPolicy;
import io.kvorum.operator.schedule.BackupSource;
import io.kvorum.operator.store.SeenRevisions;
import java.util.Map;
import java.util.OptionalLong;

/// Looks up the clusters that backups are made of.
public final class BackupClusters {

  /// A cluster, which may not exist, and the Jobs for it.
  record Found(BackupSource source, boolean exists, OptionalLong revision, BackupJobs commands) {}

  private final KubernetesClient client;
  private final PodPolicy policy;
  private final SeenRevisions revisions;
  private final OpenShift openShift;

  public BackupClusters(KubernetesClient client, PodPolicy policy, SeenRevisions revisions) {
    this.client = client;
    this.policy = policy;
    this.revisions = revisions;
    this.openShift = new OpenShift(client);
  }

  Found find(String namespace, String name) {
    StoreCluster cluster =
        client.resources(StoreCluster.class).inNamespace(namespace).withName(name).get();
    BackupSource source = BackupSource.of(name, cluster, policy);
    var naming = new Naming(name, namespace);
    ClusterSettings settings = cluster == null ? standIn(naming) : ClusterSettings.of(cluster);
    return new Found(
        source,
        cluster != null && !cluster.isMarkedForDeletion(),
        revisions.highest(source.clusterId(), source.members().stream().map(naming::host).toList()),
        new BackupJobs(settings.under(policy).onOpenShift(openShift.isDetected()), source));
  }

  /// Backups can be deleted after their cluster. That Job gets the image of the operator's version.
  private static ClusterSettings standIn(Naming naming) {
    return new ClusterSettings(
        naming,
        "",
        Serialization.unmarshal(
            Serialization.asJson(Map.of("version", OperatorVersion.get())),
            StoreClusterSpec.class));
  }
}
