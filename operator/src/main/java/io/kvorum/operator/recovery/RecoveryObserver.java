package io.kvorum.operator.recovery;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.Reason;
import io.kvorum.crds.RestoredData;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.jobs.JobFields;
import io.kvorum.operator.jobs.JobProgress;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.kubernetes.ApiOutage;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ReadResult;
import io.kvorum.operator.model.RecoveryRecord;
import io.kvorum.operator.model.RecoveryState;
import io.kvorum.operator.model.RestoreJobState;
import io.kvorum.operator.model.RestoreRecord;
import io.kvorum.operator.model.VolumeState;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.ObjectCache;
import io.kvorum.operator.store.AdminClient.StatusOutcome;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Observes what the restore and the recoveries of one cluster need.
public final class RecoveryObserver {

  /// Reads that fail for longer block a recovery, so that it gives way to repairs.
  private static final Duration UNKNOWN_LIMIT = Duration.ofMinutes(2);

  private record Seen(String clusterId, long revision) {}

  private final KubernetesClient client;
  private final ObjectCache caches;
  private final Clock clock;
  private final JobProgress progress;

  /// The highest revision that a member has reported.
  private Seen seen = new Seen("", 0);

  private @Nullable Instant unknownSince;

  /// When the Job was last seen not to have succeeded. The clock of its node may differ from ours.
  private Instant unfinishedAt = Instant.EPOCH;

  public RecoveryObserver(KubernetesClient client, ObjectCache caches, Clock clock) {
    this.clock = clock;
    this.caches = caches;
    this.client = client;
    this.progress = new JobProgress(client);
  }

  /// Reads the state of a restore or a recovery.
  ///
  /// @param hasSeedPod whether the first member has a Pod. Retired volumes matter only until then
  public RecoveryState observe(
      StoreCluster cluster,
      ClusterRecord clusterRecord,
      @Nullable ObservedMember candidate,
      Collection<StatusOutcome> statuses,
      Map<String, Pod> pods,
      boolean hasSeedPod) {
    Instant now = clock.instant();

    RecoveryRecord recovery = clusterRecord.origin().recovery();
    RestoreRecord restore = clusterRecord.bootstrapped() ? null : clusterRecord.origin().restore();
    String filled =
        recovery != null ? recovery.member() : restore != null ? restore.member() : null;
    if (filled == null && clusterRecord.origin().keepsClientsOut()) {
      filled = cluster.getMetadata().getName();
    }
    RestoreJobState job =
        filled == null
            ? new RestoreJobState.Absent()
            : job(
                cluster,
                filled,
                recovery == null || LateRestoreRules.isLate(recovery)
                    ? JobFields.RESTORE
                    : recovery.inPlace() ? JobFields.IN_PLACE : JobFields.RECOVERY,
                now);
    long highest = remember(clusterRecord, statuses);
    if (recovery != null && job instanceof RestoreJobState.Succeeded) {
      try {
        highest = Math.max(highest, highestInBackups(cluster, recovery.formerClusterId()));
      } catch (KubernetesClientException e) {
        job =
            new RestoreJobState.Unknown("cannot list the StoreBackups: " + ApiRejection.message(e));
      }
    }
    if (candidate != null
        && candidate.volume() instanceof ReadResult.Unknown<VolumeState>(String why)
        && !(job instanceof RestoreJobState.Active)) {
      job = new RestoreJobState.Unknown(why);
    }
    return new RecoveryState(
        bounded(job, now),
        candidate,
        highest,
        nodes(pods),
        recovery == null ? Set.of() : ready(recovery.shortfall().lostNodes()),
        clusterRecord.equals(ClusterRecord.NONE)
            ? fencedVolumes(cluster)
            : unlabelledVolumes(cluster, clusterRecord),
        clusterRecord.equals(ClusterRecord.NONE) ? strayJobs(cluster) : List.of(),
        clusterRecord.bootstrapped() || hasSeedPod ? List.of() : retiredVolumes(cluster));
  }

  private List<RecoveryState.RetiredVolume> retiredVolumes(StoreCluster cluster) {
    var naming = new Naming(cluster.getMetadata().getName(), cluster.getMetadata().getNamespace());
    return Pages.list(
            client
                .persistentVolumeClaims()
                .inNamespace(naming.namespace())
                .withLabel(Labels.RETIRED_FROM, naming.cluster()))
        .filter(claim -> !claim.isMarkedForDeletion())
        .map(claim ->
            new RecoveryState.RetiredVolume(
                claim.getMetadata().getName(),
                PodMapper.label(claim, Labels.SURVIVOR),
                naming.serial(PodMapper.label(claim, Labels.SUCCESSOR)).orElse(0),
                PodMapper.label(claim, Labels.SUCCESSOR_CLUSTER_ID)))
        .toList();
  }

  private RestoreJobState bounded(RestoreJobState job, Instant now) {
    if (!(job instanceof RestoreJobState.Unknown(String why))) {
      unknownSince = null;
      return job;
    }
    unknownSince = Objects.requireNonNullElse(unknownSince, now);
    return Duration.between(unknownSince, now).abs().compareTo(UNKNOWN_LIMIT) < 0
        ? job
        : new RestoreJobState.Unsettled(why);
  }

  /// A StoreMember leads to its claim. Without any, only the name is left to go by.
  private List<String> unlabelledVolumes(StoreCluster cluster, ClusterRecord record) {
    var naming = new Naming(cluster.getMetadata().getName(), cluster.getMetadata().getNamespace());
    if (!record.bootstrapped()
        || record.origin().recovery() != null
        || !caches.list(StoreMember.class, naming).isEmpty()) {
      return List.of();
    }
    return Pages.list(
            client
                .persistentVolumeClaims()
                .inNamespace(naming.namespace())
                .withoutLabel(Labels.CLUSTER))
        .filter(claim ->
            !claim.isMarkedForDeletion() && PodMapper.label(claim, Labels.RETIRED_FROM).isEmpty())
        .map(claim -> claim.getMetadata().getName())
        .filter(name -> naming.serial(name).isPresent())
        .toList();
  }

  private List<String> strayJobs(StoreCluster cluster) {
    String namespace = cluster.getMetadata().getNamespace();
    String suffix = Naming.restoreJob("");
    var jobs = client.batch().v1().jobs().inNamespace(namespace);
    return Pages.list(jobs.withLabel(Labels.OWNER_UID, cluster.getMetadata().getUid()))
        .filter(job -> !job.isMarkedForDeletion())
        .map(job -> job.getMetadata().getName())
        .filter(name -> name.endsWith(suffix))
        .map(name -> name.substring(0, name.length() - suffix.length()))
        .filter(member -> {
          var claim = client.persistentVolumeClaims().inNamespace(namespace).withName(member).get();
          return claim == null || claim.isMarkedForDeletion();
        })
        .toList();
  }

  private List<String> fencedVolumes(StoreCluster cluster) {
    return Pages.list(
            client
                .persistentVolumeClaims()
                .inNamespace(cluster.getMetadata().getNamespace())
                .withLabel(Labels.CLUSTER_UID, cluster.getMetadata().getUid())
                .withoutLabel(Labels.CLUSTER))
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
        unfinishedAt = now;
        return new RestoreJobState.Absent();
      }
      if (job.isMarkedForDeletion()) {
        return new RestoreJobState.Unsettled("Job " + name + " is being deleted");
      }
      if (!cluster.getMetadata().getUid().equals(PodMapper.label(job, Labels.OWNER_UID))) {
        return new RestoreJobState.Unsettled(
            "Job " + name + " belongs to something else; delete it");
      }
      var jobs = new Jobs(client, cluster);
      JobState state = jobs.state(name, now);
      unfinishedAt = state instanceof JobState.Succeeded ? unfinishedAt : now;
      if (state instanceof JobState.Waiting waiting) {
        Optional<RestoreJobState.Fallback> fallback = RecoverySteps.fallback(jobs, name, now);
        if (fallback.isPresent()) {
          return new RestoreJobState.Active(
              job.getMetadata().getUid(),
              waiting.stuck() ? waiting.message() : null,
              "",
              fallback.get());
        }
      }
      return state(job.getMetadata(), state, fields, () -> room(job, jobs));
    } catch (ApiOutage e) {
      throw e;
    } catch (RuntimeException e) {
      return new RestoreJobState.Unknown("cannot read Job " + name + ": " + e.getMessage());
    }
  }

  private RestoreJobState.Room room(Job job, Jobs jobs) {
    return new RestoreJobState.Room(
        jobs.node(job),
        PodMapper.label(job, Labels.TEMPLATE),
        !PodMapper.label(job, Labels.BESIDE_MEMBER).isEmpty(),
        unfinishedAt);
  }

  private RestoreJobState state(
      ObjectMeta metadata, JobState job, JobFields fields, Supplier<RestoreJobState.Room> room) {
    String uid = metadata.getUid();
    return switch (job) {
      case JobState.Absent() -> new RestoreJobState.Absent();
      case JobState.Waiting waiting ->
          waiting.stuck()
              ? new RestoreJobState.Active(uid, waiting.message(), "")
              : new RestoreJobState.Active(uid, null, ": " + waiting.message());
      case JobState.Running _ ->
          new RestoreJobState.Active(uid, null, progress.of(metadata.getNamespace(), job));
      case JobState.Succeeded(JsonNode result) ->
          result.hasNonNull("clusterID") && result.hasNonNull("revision")
              ? new RestoreJobState.Succeeded(uid, data(result, fields), room.get())
              : new RestoreJobState.Failed(
                  uid, Reason.JOB_FAILED, "ctl reported no cluster ID or revision");
      case JobState.Failed failed ->
          new RestoreJobState.Failed(uid, failed.reason(), fields.translate(failed.message()));
    };
  }

  private static RestoredData data(JsonNode result, JobFields fields) {
    List<String> ancestors =
        Stream.of("ancestor", "ancestorSite", "earlierTimelines")
            .filter(result::hasNonNull)
            .flatMap(field -> Stream.of(result.path(field).asText().split(",", -1)))
            .toList();
    return new RestoredData(
        result.path("uri").asText(),
        result.path("revision").asLong(),
        Jobs.time(result, "time"),
        result.path("clusterID").asText(),
        Jobs.restoreDuration(result),
        result.hasNonNull("warning") ? fields.translate(result.path("warning").asText()) : null,
        ancestors.isEmpty() ? null : ancestors);
  }

  /// Notes the revisions in replies that came between two observations.
  public void note(Collection<StatusOutcome> statuses) {
    for (StatusOutcome outcome : statuses) {
      if (outcome instanceof StatusOutcome.Replied(var reply)
          && reply.clusterId().equals(seen.clusterId())) {
        seen = new Seen(seen.clusterId(), Math.max(seen.revision(), reply.revision()));
      }
    }
  }

  private long remember(ClusterRecord clusterRecord, Collection<StatusOutcome> statuses) {
    String id = Objects.toString(clusterRecord.clusterId(), "");
    long highest =
        Math.max(
            clusterRecord.lastSeen().highestRevision(),
            seen.clusterId().equals(id) ? seen.revision() : 0);
    seen = new Seen(id, highest);
    note(statuses);
    return seen.revision();
  }

  /// A schedule keeps its newest StoreBackups, so these cover the scheduled backups too.
  private long highestInBackups(StoreCluster cluster, String clusterId) {
    return Pages.list(
            client.resources(StoreBackup.class).inNamespace(cluster.getMetadata().getNamespace()))
        .map(SavedStatus::of)
        .filter(status -> status.unconfirmed() == null && clusterId.equals(status.clusterID()))
        .mapToLong(status -> Objects.requireNonNullElse(status.revision(), 0L))
        .reduce(0, Math::max);
  }
}
