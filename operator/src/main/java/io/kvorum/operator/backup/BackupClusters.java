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
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.SeenRevisions;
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
    ClusterSettings settings =
        ClusterSettings.of(cluster == null ? standIn(naming) : cluster, policy);
    BackupSource source =
        BackupSource.of(
            settings,
            cluster,
            settings.replicas() == 0 ? clusterRecord(settings) : ClusterRecord.NONE);
    return new Found(
        source,
        cluster != null && !cluster.isMarkedForDeletion(),
        revisions.highest(source.clusterId(), source.members().stream().map(naming::host).toList()),
        new BackupJobs(settings, source),
        settings.inheritedMetadata());
  }

  private ClusterRecord clusterRecord(ClusterSettings settings) {
    Naming naming = settings.naming();
    StoreState state = StoreStates.get(client, naming.namespace(), naming.cluster());
    return StoreStates.read(state, settings.uid(), ClusterRecord.class).orElse(ClusterRecord.NONE);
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
