package io.kvorum.operator.recovery;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreMember;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.RestoreJobState.Fallback;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodTemplate;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Performs the steps of restores and recoveries.
public final class RecoverySteps {

  private final KubernetesClient client;
  private final ClusterSettings settings;
  private final String namespace;
  private final Map<String, Set<Fallback>> fallbacks;

  /// @param fallbacks what each member's Job has given up. After a restart of the operator, it only
  ///   waits once more
  public RecoverySteps(
      KubernetesClient client, ClusterSettings settings, Map<String, Set<Fallback>> fallbacks) {
    this.fallbacks = fallbacks;
    this.client = client;
    this.settings = settings;
    this.namespace = settings.naming().namespace();
  }

  public StepOutcome create(Step.CreateJob step) {
    Set<Fallback> taken = fallbacks.getOrDefault(step.member(), Set.of());
    Step.CreateJob placed = taken.contains(Fallback.ANY_NODE) ? step.anywhere() : step;
    return switch (new VolumeJobs(client, settings).fill(placed)) {
      case VolumeJobs.Draft.Impossible(String why) -> StepOutcome.Rejected.permanently(why);
      case VolumeJobs.Draft.Ready(CtlJob job) -> {
        if (!taken.contains(Fallback.EMPTY_DIR)) {
          job.maybeClaimWorkVolume(client);
        }
        new Jobs(client, owner()).create(job.build(owner(), Naming.restoreJob(step.member())));
        yield new StepOutcome.Applied();
      }
    };
  }

  public StepOutcome create(Step.CreateCheck step) {
    CtlJob job = CheckJobs.of(settings, step);
    String subject = step.member().isEmpty() ? settings.naming().cluster() : step.member();
    return job.rejection()
        .<StepOutcome>map(StepOutcome.Rejected::permanently)
        .orElseGet(() -> {
          new Jobs(client, owner()).create(job.build(owner(), Naming.restoreJob(subject)));
          return new StepOutcome.Applied();
        });
  }

  public StepOutcome delete(Step.DeleteJob step) {
    var jobs = new Jobs(client, owner());
    String name = Naming.restoreJob(step.member());
    fallback(jobs, name, Instant.now()).ifPresent(next -> take(step.member(), next));
    jobs.delete(name);
    return new StepOutcome.Applied();
  }

  static Optional<Fallback> fallback(Jobs jobs, String name, Instant now) {
    return jobs.awaitsRoomBesideMember(name, now)
        ? Optional.of(Fallback.ANY_NODE)
        : Optional.of(Fallback.EMPTY_DIR).filter(_ -> jobs.awaitsDefaultClaim(name, now));
  }

  /// The claim may have been all that kept the Job from the old members' nodes, so it tries those
  /// again without it.
  private void take(String member, Fallback next) {
    Set<Fallback> taken = fallbacks.computeIfAbsent(member, _ -> EnumSet.noneOf(Fallback.class));
    taken.remove(Fallback.ANY_NODE);
    taken.add(next);
  }

  private StoreCluster owner() {
    var cluster = new StoreCluster();
    cluster.getMetadata().setName(settings.naming().cluster());
    cluster.getMetadata().setNamespace(namespace);
    cluster.getMetadata().setUid(settings.uid());
    return cluster;
  }

  public StepOutcome createFenced(Step.CreateVolume step) {
    return createFenced(
        ClusterObjects.volume(settings, step.member(), step.bytes(), step.peerScheme()));
  }

  public StepOutcome createFenced(Step.CreatePod step) {
    return PodTemplate.fault(settings)
        .<StepOutcome>map(StepOutcome.Rejected::new)
        .orElseGet(() ->
            createFenced(
                MemberArguments.awaitingAuth(settings, ClusterObjects.pod(settings, step))));
  }

  /// The cluster owns a fenced claim too, because nothing else would ever delete it.
  private StepOutcome createFenced(HasMetadata object) {
    object.getMetadata().getLabels().remove(Labels.CLUSTER);
    object.getMetadata().setOwnerReferences(List.of(ClusterObjects.owner(settings)));
    client.resource(object).create();
    return new StepOutcome.Applied();
  }

  /// Throws if Kubernetes would reject one of [RecoveryRules#dryRuns].
  public void dryRun(Step step) {
    var member = client.resources(StoreMember.class).inNamespace(namespace).withName(step.member());
    PatchContext options = KubernetesClients.patch(PatchType.JSON_MERGE);
    options.setDryRun(List.of("All"));
    switch (step) {
      case Step.CreateStoreMember create ->
          client.resource(ClusterObjects.record(settings, create)).dryRun().create();
      case Step.UpdateMemberState _ ->
          Optional.ofNullable(member.get())
              .ifPresent(there -> client.resource(there).dryRun().update());
      case Step.DeleteStoreMember _ -> member.dryRun().delete();
      case Step.RetireVolume retire -> retire(retire, options);
      case Step.FencePod fence -> fence(fence, options);
      default -> throw new IllegalArgumentException(step + " has no dry run");
    }
  }

  public StepOutcome fence(Step.FencePod step, PatchContext options) {
    var labels = new TreeMap<String, @Nullable String>();
    labels.put(Labels.CLUSTER, step.fenced() ? null : settings.naming().cluster());
    client
        .pods()
        .inNamespace(namespace)
        .withName(step.member())
        .patch(options, relabel(step.uid(), labels));
    return new StepOutcome.Applied();
  }

  public StepOutcome retire(Step.RetireVolume step, PatchContext options) {
    var claim = client.persistentVolumeClaims().inNamespace(namespace).withName(step.member());
    HasMetadata there = claim.get();
    if (there == null || !Labels.areOf(settings, there.getMetadata().getLabels())) {
      return new StepOutcome.NotApplied(step.member() + " is no longer a volume of this cluster");
    }
    var labels = new TreeMap<String, @Nullable String>();
    labels.put(Labels.CLUSTER, null);
    labels.put(Labels.CLUSTER_UID, null);
    labels.put(Labels.RETIRED_FROM, settings.naming().cluster());
    if (step.member().equals(step.recovery().survivor())) {
      labels.put(Labels.FORMER_CLUSTER_ID, step.recovery().formerClusterId());
    }
    labels.put(Labels.SURVIVOR, step.recovery().survivor());
    labels.put(Labels.SUCCESSOR, step.recovery().member());
    Optional.ofNullable(step.recovery().data())
        .ifPresent(data -> labels.put(Labels.SUCCESSOR_CLUSTER_ID, data.clusterID()));
    claim.patch(options, relabel(there.getMetadata().getUid(), labels));
    return new StepOutcome.Applied();
  }

  /// A merge patch that removes the labels whose value is null. The UID guards against races.
  private static String relabel(String uid, Map<String, @Nullable String> labels) {
    var patch = JsonNodeFactory.instance.objectNode();
    var changed = patch.putObject("metadata").put("uid", uid).putObject("labels");
    labels.forEach(changed::put);
    return patch.toString();
  }
}
