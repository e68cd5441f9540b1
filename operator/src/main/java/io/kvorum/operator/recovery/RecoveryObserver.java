package io.kvorum.operator.recovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.jobs.JobFields;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.ObjectCache;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import java.time.Clock;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Observes what the restore and the recoveries of one cluster need.
public final class RecoveryObserver {

  private record Seen(String clusterId, long revision) {}

  private final KubernetesClient client;
  private final ObjectCache caches;
  private final Clock clock;

  /// The highest revision that a member has reported.
  private Seen seen = new Seen("", 0);

  public RecoveryObserver(KubernetesClient client, ObjectCache caches, Clock clock) {
    this.clock = clock;
    this.caches = caches;
    this.client = client;
  }

  public RecoveryState observe(
      StoreCluster cluster,
      ClusterRecord clusterRecord,
      @Nullable ObservedMember candidate,
      Collection<StatusOutcome> statuses,
      Map<String, Pod> pods) {
    Instant now = clock.instant();

    RecoveryRecord recovery = clusterRecord.origin().recovery();
    RestoreRecord restore = clusterRecord.bootstrapped() ? null : clusterRecord.origin().restore();
    String filled =
        recovery != null ? recovery.member() : restore != null ? restore.member() : null;
    RestoreJobState job =
        filled == null
            ? new RestoreJobState.Absent()
            : job(
                cluster,
                filled,
                recovery == null
                    ? JobFields.RESTORE
                    : recovery.inPlace() ? JobFields.IN_PLACE : JobFields.RECOVERY,
                now);
    long highest = remember(clusterRecord, statuses);
    if (recovery != null && job instanceof RestoreJobState.Succeeded) {
      highest = Math.max(highest, highestInBackups(cluster, recovery.formerClusterId()));
    }
    return new RecoveryState(
        job,
        candidate,
        highest,
        nodes(pods),
        recovery == null ? Set.of() : ready(recovery.shortfall().lostNodes()),
        clusterRecord.equals(ClusterRecord.NONE) ? fencedVolumes(cluster) : List.of());
  }

  private List<String> fencedVolumes(StoreCluster cluster) {
    return client
        .persistentVolumeClaims()
        .inNamespace(cluster.getMetadata().getNamespace())
        .withLabel(Labels.CLUSTER_UID, cluster.getMetadata().getUid())
        .withoutLabel(Labels.CLUSTER)
        .list()
        .getItems()
        .stream()
        .filter(claim -> claim.hasOwnerReferenceFor(cluster) && !claim.isMarkedForDeletion())
        .map(claim -> claim.getMetadata().getName())
        .toList();
  }

  private static Map<String, String> nodes(Map<String, Pod> pods) {
    var nodes = new TreeMap<String, String>();
    pods.forEach((name, pod) -> nodes.put(name, Objects.toString(pod.getSpec().getNodeName(), "")));
    return nodes;
  }

  private Set<String> ready(List<String> nodes) {
    return nodes.stream()
        .filter(name ->
            caches.nodes().stream()
                .anyMatch(
                    node -> node.getMetadata().getName().equals(name) && PodMapper.isReady(node)))
        .collect(Collectors.toUnmodifiableSet());
  }

  private RestoreJobState job(StoreCluster cluster, String member, JobFields fields, Instant now) {
    String name = Naming.restoreJob(member);
    String namespace = cluster.getMetadata().getNamespace();
    try {
      Job job = client.batch().v1().jobs().inNamespace(namespace).withName(name).get();
      if (job == null) {
        return new RestoreJobState.Absent();
      }
      if (job.isMarkedForDeletion()) {
        return new RestoreJobState.Unsettled("Job " + name + " is being deleted");
      }
      return cluster.getMetadata().getUid().equals(PodMapper.label(job, Labels.OWNER_UID))
          ? state(job.getMetadata().getUid(), new Jobs(client, cluster).state(name, now), fields)
          : new RestoreJobState.Unsettled("Job " + name + " belongs to something else; delete it");
    } catch (KubernetesClientException e) {
      return new RestoreJobState.Unsettled("cannot read Job " + name + ": " + e.getMessage());
    }
  }

  private static RestoreJobState state(String uid, JobState job, JobFields fields) {
    return switch (job) {
      case JobState.Absent() -> new RestoreJobState.Absent();
      case JobState.Waiting waiting ->
          new RestoreJobState.Active(uid, waiting.stuck() ? waiting.message() : null);
      case JobState.Running() -> new RestoreJobState.Active(uid, null);
      case JobState.Succeeded(JsonNode result) ->
          result.hasNonNull("clusterID") && result.hasNonNull("revision")
              ? new RestoreJobState.Succeeded(uid, data(result))
              : new RestoreJobState.Failed(
                  uid, Reason.NO_RESULT, "ctl reported no cluster ID or revision");
      case JobState.Failed failed ->
          new RestoreJobState.Failed(uid, failed.reason(), fields.translate(failed.message()));
    };
  }

  private static RestoredData data(JsonNode result) {
    return new RestoredData(
            result.path("uri").asText(),
            result.path("revision").asLong(),
            Jobs.time(result, "time"),
            result.path("clusterID").asText(),
            Jobs.restoreDuration(result),
            result.path("warning").textValue(),
            null)
        .succeeding(
            Stream.of(
                (result.path("sourceClusterID").asText() + "," + result.path("ancestors").asText())
                    .split(",", -1)));
  }

  private long remember(ClusterRecord clusterRecord, Collection<StatusOutcome> statuses) {
    String id = Objects.toString(clusterRecord.clusterId(), "");
    long highest =
        Math.max(
            clusterRecord.lastSeen().highestRevision(),
            seen.clusterId().equals(id) ? seen.revision() : 0);
    for (StatusOutcome outcome : statuses) {
      if (outcome instanceof StatusOutcome.Replied(var reply) && reply.clusterId().equals(id)) {
        highest = Math.max(highest, reply.revision());
      }
    }
    seen = new Seen(id, highest);
    return highest;
  }

  /// A schedule keeps its newest StoreBackups, so these cover the scheduled backups too.
  private long highestInBackups(StoreCluster cluster, String clusterId) {
    return client
        .resources(StoreBackup.class)
        .inNamespace(cluster.getMetadata().getNamespace())
        .list()
        .getItems()
        .stream()
        .map(SavedStatus::of)
        .filter(status -> clusterId.equals(status.clusterID()))
        .mapToLong(status -> Objects.requireNonNullElse(status.revision(), 0L))
        .reduce(0, Math::max);
  }
}
