package io.kvorum.operator.backup;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.KeptAccess;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.SeenRevisions;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// Looks up the clusters that backups are made of.
public final class BackupClusters {

  /// A cluster, which may not exist, and the Jobs for it.
  record Found(
      BackupSource source,
      boolean exists,
      OptionalLong revision,
      BackupJobs commands,
      MetadataSpec inherited) {}

  private final KubernetesClient client;
  private final PodPolicy policy;
  private final SeenRevisions revisions;

  /// Tells this Kubernetes from all others.
  private final Supplier<Optional<String>> kubernetesId;

  public BackupClusters(
      KubernetesClient client,
      PodPolicy policy,
      SeenRevisions revisions,
      Supplier<Optional<String>> kubernetesId) {
    this.client = client;
    this.policy = policy;
    this.revisions = revisions;
    this.kubernetesId = kubernetesId;
  }

  Found find(String namespace, String name) {
    StoreCluster cluster =
        client.resources(StoreCluster.class).inNamespace(namespace).withName(name).get();

    var naming = new Naming(name, namespace);
    StoreCluster object = cluster == null ? standIn(naming) : cluster;
    ClusterRecord record = cluster == null ? ClusterRecord.NONE : clusterRecord(cluster);
    ClusterSettings settings =
        ClusterSettings.of(object, policy, KeptAccess.of(object, record, List.of(), List.of()));
    BackupSource source = BackupSource.of(settings, cluster, record);
    return new Found(
        source,
        cluster != null && !cluster.isMarkedForDeletion(),
        revisions.highest(source.clusterId(), source.members().stream().map(naming::host).toList()),
        new BackupJobs(settings, source),
        settings.inheritedMetadata());
  }

  private ClusterRecord clusterRecord(StoreCluster cluster) {
    var metadata = cluster.getMetadata();
    StoreState state = StoreStates.get(client, metadata.getNamespace(), metadata.getName());
    return StoreStates.read(state, metadata.getUid(), ClusterRecord.class)
        .orElse(ClusterRecord.NONE);
  }

  /// Adds the site, which tells a cluster from its drills.
  void addSite(CtlJob job, String namespace, String name) {
    kubernetesId.get().ifPresent(id -> job.flag("site", id + "/" + namespace + "/" + name));
  }

  /// Backups can be deleted after their cluster. That Job gets the image of the operator's version.
  private static StoreCluster standIn(Naming naming) {
    var cluster = new StoreCluster();
    cluster.getMetadata().setName(naming.cluster());
    cluster.getMetadata().setNamespace(naming.namespace());
    return cluster;
  }
}
