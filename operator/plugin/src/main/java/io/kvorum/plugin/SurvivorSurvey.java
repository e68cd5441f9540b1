package io.kvorum.plugin;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.cluster.Observer;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.recovery.VolumeJobs;
import io.kvorum.plugin.RecoveryView.Survivor;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Finds out what each volume of a cluster holds, by Jobs that mount it read-only.
final class SurvivorSurvey {

  /// Kubernetes deletes the Jobs of an interrupted command after this time.
  private static final int TTL_SECONDS = 60;

  private final PluginClient api;
  private final StoreCluster cluster;
  private final ClusterSettings settings;
  private final ClusterRecord record;
  private final Jobs jobs;

  /// The names of the Jobs that were created, by member.
  private final Map<String, String> started = new TreeMap<>();

  private final Map<String, Survivor> found = new TreeMap<>();

  SurvivorSurvey(PluginClient api, StoreCluster cluster) {
    this.api = api;
    this.cluster = cluster;
    this.settings = new ApiSnapshot(api, cluster, List.of()).settings(cluster);
    this.record =
        Observer.clusterRecord(
            StoreStates.get(
                api.client(), settings.naming().namespace(), settings.naming().cluster()),
            settings.uid());
    this.jobs = new Jobs(api.client(), cluster);
  }

  RecoveryView take(Duration limit) throws InterruptedException {
    if (settings.runsEtcd()) {
      throw new PluginException(
          "the volumes of upstream etcd cannot be compared; choose a survivor yourself, and create a StoreOperation of type RecoverQuorum");
    }
    for (var member : StatusView.members(cluster.getStatus())) {
      found.put(member.name(), Survivor.gone(member.name()));
    }
    try {
      List<Pod> pods = api.objects(Pod.class, cluster);
      api.objects(PersistentVolumeClaim.class, cluster).stream()
          .filter(claim -> Labels.hasClusterLabels(settings, claim))
          .forEach(claim -> start(claim, pods, limit));
      await(limit);
    } finally {
      started.values().forEach(jobs::delete);
    }
    var survivors = new ArrayList<>(found.values());
    survivors.sort(
        Comparator.comparingInt(each -> settings.naming().serial(each.member()).orElse(0)));
    return RecoveryView.of(cluster, record.lastSeen().highestRevision(), survivors, schedules());
  }

  private void start(PersistentVolumeClaim claim, List<Pod> pods, Duration limit) {
    String member = PluginClient.name(claim);
    if (claim.getStatus() != null && "Lost".equals(claim.getStatus().getPhase())) {
      found.put(member, Survivor.gone(member));
      return;
    }
    if (claim.isMarkedForDeletion()) {
      unreadable(member, "its volume is being deleted");
      return;
    }
    String name = member + "-scan-" + UUID.randomUUID().toString().substring(0, 5);
    Job job = new VolumeJobs(api.client(), settings).inspect(member).build(cluster, name);
    job.getSpec().setActiveDeadlineSeconds(limit.toSeconds() + TTL_SECONDS);
    job.getSpec().setTtlSecondsAfterFinished(TTL_SECONDS);
    // A volume that a Pod uses can be mounted only on that Pod's node.
    nodeOf(member, pods).ifPresent(job.getSpec().getTemplate().getSpec()::setNodeName);
    jobs.create(job);
    started.put(member, name);
  }

  private static Optional<String> nodeOf(String member, List<Pod> pods) {
    return pods.stream()
        .filter(pod -> PluginClient.name(pod).equals(member))
        .findFirst()
        .map(pod -> pod.getSpec().getNodeName());
  }

  private void await(Duration limit) throws InterruptedException {
    Instant end = Instant.now().plus(limit);
    var open = new TreeMap<>(started);
    open.keySet().removeIf(this::hasEnded);
    while (!open.isEmpty() && Instant.now().isBefore(end)) {
      Polling.pause();
      open.keySet().removeIf(this::hasEnded);
    }
  }

  /// Notes what is known of the member's volume by now.
  private boolean hasEnded(String member) {
    JobState state = jobs.state(started.getOrDefault(member, ""), Instant.now());
    switch (state) {
      case JobState.Succeeded(JsonNode result) -> found.put(member, Survivor.of(member, result));
      case JobState.Failed failed -> unreadable(member, failed.message());
      case JobState.Absent() -> unreadable(member, "its Job was deleted");
      case JobState.Running _ -> unreadable(member, "it was not read in time; raise --timeout");
      case JobState.Waiting waiting ->
          unreadable(
              member, "its volume was not reached in time; check its node: " + waiting.message());
    }
    return !(state instanceof JobState.Running || state instanceof JobState.Waiting);
  }

  private void unreadable(String member, String why) {
    found.put(member, new Survivor(member, null, why));
  }

  /// The schedules; empty if the caller may not read them.
  private Optional<List<StoreBackupSchedule>> schedules() {
    try {
      return Optional.of(VolumeJobs.schedules(api.client(), settings.naming()));
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
        return Optional.empty();
      }
      throw e;
    }
  }
}
