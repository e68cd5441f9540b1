package io.kvorum.operator.observe;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.Naming;
import io.kvorum.operator.plan.ObservedMember;
import io.kvorum.operator.plan.RecoveryRecord;
import io.kvorum.operator.plan.RescueState;
import io.kvorum.operator.plan.RestoreJobState;
import io.kvorum.operator.plan.RestoreRecord;
import io.kvorum.operator.plan.RestoredData;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import java.time.Clock;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Observes what restores, recoveries and holds need. It makes no call while none is in progress.
final class RescueObserver {

  private record Seen(String clusterId, long revision) {}

  private final KubernetesClient client;
  private final ObjectCache caches;
  private final Clock clock;

  /// The highest revision by UID of the StoreCluster. It is written to the status only once the
  /// quorum is lost, so that a busy store costs no writes.
  private final Map<String, Seen> revisions = new ConcurrentHashMap<>();

  RescueObserver(KubernetesClient client, ObjectCache caches, Clock clock) {
    this.clock = clock;
    this.caches = caches;
    this.client = client;
  }

  RescueState observe(
      StoreCluster cluster,
      @Nullable ObservedMember candidate,
      Collection<StatusOutcome> statuses,
      Map<String, Pod> pods) {
    Instant now = clock.instant();
    ClusterRecord clusterRecord = StatusMapper.clusterRecord(cluster.getStatus());
    RecoveryRecord recovery = clusterRecord.origin().recovery();
    RestoreRecord restore = clusterRecord.bootstrapped() ? null : clusterRecord.origin().restore();
    String filled = recovery != null ? recovery.member() : restore != null ? restore.member() : "";
    RestoreJobState job =
        filled.isEmpty() ? new RestoreJobState.Absent() : job(cluster, filled, now);
    long highest = remember(cluster, Objects.toString(clusterRecord.clusterId(), ""), statuses);
    if (recovery != null && job instanceof RestoreJobState.Succeeded) {
      highest = Math.max(highest, highestInBackups(cluster, recovery.formerClusterId()));
    }
    return new RescueState(
        job,
        candidate,
        Labels.holds(cluster),
        PodMapper.annotation(cluster, Labels.DATA_LOSS_ACKNOWLEDGED),
        highest,
        nodes(pods),
        recovery == null ? Set.of() : ready(recovery.shortfall().lostNodes()));
  }

  private static Map<String, String> nodes(Map<String, Pod> pods) {
    var nodes = new TreeMap<String, String>();
    pods.forEach((name, pod) -> nodes.put(name, Objects.toString(pod.getSpec().getNodeName(), "")));
    return nodes;
  }

  private Set<String> ready(List<String> nodes) {
    return nodes.stream()
        .filter(name -> caches.node(name).filter(node -> PodMapper.isReady(node)).isPresent())
        .collect(Collectors.toUnmodifiableSet());
  }

  void forget(String uid) {
    revisions.remove(uid);
  }

  private RestoreJobState job(StoreCluster cluster, String member, Instant now) {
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
          ? state(job.getMetadata().getUid(), new Jobs(client, cluster).state(name, now))
          : new RestoreJobState.Unsettled("Job " + name + " belongs to something else; delete it");
    } catch (KubernetesClientException e) {
      return new RestoreJobState.Unsettled("cannot read Job " + name + ": " + e.getMessage());
    }
  }

  private static RestoreJobState state(String uid, JobState job) {
    return switch (job) {
      case JobState.Absent() -> new RestoreJobState.Absent();
      case JobState.Waiting waiting ->
          new RestoreJobState.Active(uid, waiting.stuck() ? waiting.message() : "");
      case JobState.Running() -> new RestoreJobState.Active(uid, "");
      case JobState.Succeeded(JsonNode result) ->
          result.hasNonNull("clusterID") && result.hasNonNull("revision")
              ? new RestoreJobState.Succeeded(uid, data(result))
              : new RestoreJobState.Failed(
                  uid, "NoResult", "ctl reported no cluster ID or revision");
      case JobState.Failed failed ->
          new RestoreJobState.Failed(uid, failed.reason(), failed.message());
    };
  }

  private static RestoredData data(JsonNode result) {
    return new RestoredData(
        result.path("uri").asText(),
        result.path("revision").asLong(),
        result.path("time").asText(),
        result.path("clusterID").asText(),
        result.path("restoreSeconds").asDouble(),
        result.path("warning").asText());
  }

  private long remember(StoreCluster cluster, String id, Collection<StatusOutcome> statuses) {
    Long recorded = cluster.getStatus() == null ? null : cluster.getStatus().highestRevision();
    long highest = Objects.requireNonNullElse(recorded, 0L);
    for (StatusOutcome outcome : statuses) {
      if (outcome instanceof StatusOutcome.Replied(var reply) && reply.clusterId().equals(id)) {
        highest = Math.max(highest, reply.revision());
      }
    }
    return revisions
        .merge(
            Objects.toString(cluster.getMetadata().getUid(), ""),
            new Seen(id, highest),
            (old, next) ->
                old.clusterId().equals(id) && old.revision() > next.revision() ? old : next)
        .revision();
  }

  /// A schedule keeps its newest StoreBackups, so these cover the scheduled backups too.
  private long highestInBackups(StoreCluster cluster, String clusterId) {
    return client
        .resources(StoreBackup.class)
        .inNamespace(cluster.getMetadata().getNamespace())
        .list()
        .getItems()
        .stream()
        .map(StoreBackup::getStatus)
        .filter(status -> status != null && clusterId.equals(status.clusterID()))
        .mapToLong(status -> Objects.requireNonNullElse(status.revision(), 0L))
        .reduce(0, Math::max);
  }
}
