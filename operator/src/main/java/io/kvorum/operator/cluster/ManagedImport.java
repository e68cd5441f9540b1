package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.apps.StatefulSetBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.crds.BootstrapSpec;
import io.kvorum.crds.Defaults;
import io.kvorum.crds.Finding;
import io.kvorum.crds.ObjectRef;
import io.kvorum.crds.OperationType;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreOperationSpec;
import io.kvorum.node.net.time.GoDuration;
import io.kvorum.node.proto.archive.ArchiveGrpc;
import io.kvorum.node.proto.archive.StandbyRequest;
import io.kvorum.node.proto.archive.StandbyState;
import io.kvorum.node.proto.archive.StandbyState.Phase;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.jobs.JobState;
import io.kvorum.operator.jobs.Jobs;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.OperationRequest;
import io.kvorum.operator.model.OperationRequest.Progress;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.MemberEndpoint;
import io.kvorum.operator.store.StoreException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps the follower of a standby running, and runs its cut-overs. One thread at a time calls it.
///
/// It remembers nothing that matters: the record is in the store, which replaces it only in order.
/// The follower raises and lifts the fence. This class asks for that, and finishes what the
/// follower has done. It changes no member.
final class ManagedImport {
  private static final Logger LOG = LoggerFactory.getLogger(ManagedImport.class);

  /// A standby that is further behind is not Ready, and its source may be lost.
  private static final Duration MAX_LAG = Duration.ofSeconds(15);

  private static final Set<Reason> SOURCE_ANSWERS =
      Set.of(
          Reason.CATCHING_UP, Reason.SOURCE_REFUSED, Reason.SOURCE_COMPACTED, Reason.STORE_REFUSED);

  /// Each new copy leaves the old volumes, so only so many are made in this time.
  private static final int MAX_COPIES = 3;

  private static final Duration COPIES_TIME = Duration.ofHours(6);

  /// The annotation that says what the follower's Job was made from.
  private static final String SETTINGS = "kvorum.io/import-settings";

  private final KubernetesClient client;
  private final AdminClient stores;
  private final InstantSource clock;

  /// The record as it was last read, and of which cluster ID.
  private @Nullable StandbyState state;

  private String clusterId = "";
  private boolean mayHaveJob = true;
  private @Nullable Finding jobProblem;
  private Instant nextJob = Instant.EPOCH;

  /// What one look knows.
  ///
  /// @param leader null if there is none
  record Look(
      StoreCluster cluster,
      ClusterSettings settings,
      ClusterView view,
      @Nullable MemberEndpoint leader,
      List<StoreOperation> operations) {}

  ManagedImport(KubernetesClient client, AdminClient stores, InstantSource clock) {
    this.client = client;
    this.stores = stores;
    this.clock = clock;
  }

  /// Whether the cluster is a standby, or may be one.
  boolean isStandby(ClusterSettings settings) {
    return state == null ? settings.importFrom() != null : state.getPhase() != Phase.OPEN;
  }

  /// Returns whether a cut-over is under way, so that the next look is soon.
  boolean sync(Look look) {
    ClusterRecord record = look.view().observed().clusterRecord();
    if (!clusterId.equals(Objects.toString(record.clusterId(), ""))) {
      clusterId = Objects.toString(record.clusterId(), "");
      state = null;
    }
    List<StoreOperation> cutOvers =
        OperationMapper.unfinished(look.operations(), OperationType.CUT_OVER);
    try {
      if (!look.settings().hasAdminPort()) {
        state = StandbyState.newBuilder().setPhase(Phase.OPEN).build();
      } else if (look.leader() != null
          && look.leader().port() == Naming.ADMIN_PORT
          && !clusterId.isEmpty()
          && (state == null || state.getPhase() != Phase.OPEN)) {
        state = call(look, StandbyRequest.getDefaultInstance());
      }
      if (state != null && look.leader() != null && !look.settings().spec().paused()) {
        cancelIfDeleted(look, cutOvers);
        keepFollower(look);
      }
      for (StoreOperation operation : cutOvers) {
        var _ =
            OperationMapper.write(client, operation, progress(look, operation), clock.instant());
      }
    } catch (StoreException | KubernetesClientException e) {
      LOG.warn(
          "{}: cannot manage the import: {}", look.settings().naming().cluster(), e.getMessage());
    }
    return !cutOvers.isEmpty() && state != null && state.getPhase() != Phase.FOLLOWING;
  }

  private StandbyState call(Look look, StandbyRequest request) {
    return stores.call(
        Objects.requireNonNull(look.leader()), ArchiveGrpc.getStandbyMethod(), request);
  }

  private StandbyState change(Look look, StandbyState.Builder next) {
    state = call(look, StandbyRequest.newBuilder().setNext(next).build());
    return state;
  }

  private void cancelIfDeleted(Look look, List<StoreOperation> cutOvers) {
    StandbyState now = Objects.requireNonNull(state);
    if ((now.getPhase() == Phase.REQUESTED || now.getPhase() == Phase.FENCED)
        && cutOvers.stream().noneMatch(each -> isOf(now, each))) {
      var _ =
          change(
              look,
              now.toBuilder()
                  .setPhase(now.getPhase() == Phase.FENCED ? Phase.GIVING_BACK : Phase.FOLLOWING)
                  .setResult("its StoreOperation was deleted"));
    }
  }

  private static boolean isOf(StandbyState state, StoreOperation operation) {
    return state.getRequest().equals(operation.getMetadata().getUid());
  }

  /// After the cut-over the Job ends by itself, once no client renews a lease at the source.
  private void keepFollower(Look look) {
    boolean isOpen = !isStandby(look.settings());
    if (isOpen
        && (!mayHaveJob || look.view().observed().clusterRecord().origin().restore() == null)) {
      return;
    }
    var jobs = new Jobs(client, look.cluster());
    String name = look.settings().naming().cluster() + "-follow";
    JobState found = jobs.state(name, clock.instant());
    mayHaveJob = !(found instanceof JobState.Absent) || !isOpen;
    jobProblem =
        switch (found) {
          case JobState.Waiting waiting when waiting.stuck() ->
              new Finding(Reason.JOB_CANNOT_START, waiting.message());
          case JobState.Failed failed ->
              new Finding(Reason.JOB_FAILED, failed.message() + "; it is restarted");
          case JobState.Absent _, JobState.Running _, JobState.Succeeded _, JobState.Waiting _ ->
              null;
        };
    BootstrapSpec.Import source = look.settings().importFrom();
    if (found instanceof JobState.Failed
        || found instanceof JobState.Succeeded
        || (!isOpen && isOutdated(look, name))) {
      var _ = jobs.delete(name);
    } else if (found instanceof JobState.Absent
        && !isOpen
        && source != null
        && !voters(look).isEmpty()
        && clock.instant().isAfter(nextJob)) {
      nextJob = clock.instant().plusSeconds(3);
      createFollower(look, source, name);
    } else if (!isOpen
        && Objects.requireNonNull(state).getReason().equals(Reason.SOURCE_COMPACTED.text())) {
      startOver(look);
    }
  }

  private boolean isOutdated(Look look, String name) {
    Job job =
        client
            .batch()
            .v1()
            .jobs()
            .inNamespace(look.settings().naming().namespace())
            .withName(name)
            .get();
    String made = job == null ? "" : job.getMetadata().getAnnotations().getOrDefault(SETTINGS, "");
    // While the members change, those that the Job knows will do.
    boolean isSettled = look.view().observed().clusterRecord().operation() == null;
    return job != null && !made.startsWith(settingsOfJob(look) + (isSettled ? voters(look) : ""));
  }

  private static List<String> voters(Look look) {
    return look.view().observed().members().stream()
        .filter(member -> member.record().phase().votes())
        .map(ObservedMember::name)
        .toList();
  }

  private String settingsOfJob(Look look) {
    return clusterId + " " + look.settings().desired().restore();
  }

  private void createFollower(Look look, BootstrapSpec.Import source, String name) {
    var job =
        new CtlJob(
            look.settings(),
            source.job(),
            List.of("standby", String.join(",", source.endpoints())));
    job.reach(source);
    job.connect(voters(look));
    job.flag("work-dir", CtlJob.WORK_DIR);
    jobProblem = job.refusal().map(why -> new Finding(Reason.JOB_REFUSED, why)).orElse(null);
    if (jobProblem == null) {
      Job built = job.build(look.cluster(), name);
      built.getMetadata().getAnnotations().put(SETTINGS, settingsOfJob(look) + voters(look));
      // The source may be fenced, so a new Job is better than Kubernetes' back-off.
      built.getSpec().setBackoffLimit(0);
      built.getSpec().setActiveDeadlineSeconds(null);
      new Jobs(client, look.cluster()).create(built);
    }
  }

  /// The operation's name has the cluster ID, so there is one for each copy.
  private void startOver(Look look) {
    String prefix = look.settings().naming().cluster() + "-reimport-";
    List<StoreOperation> copies =
        look.operations().stream()
            .filter(each -> each.getMetadata().getName().startsWith(prefix))
            .toList();
    StoreOperation last =
        copies.stream()
            .filter(each -> each.getMetadata().getName().endsWith(clusterId))
            .findFirst()
            .orElse(null);
    if (last != null) {
      Instant failed = SavedStatus.of(last).completionTime();
      if (failed != null && failed.plusSeconds(60).isBefore(clock.instant())) {
        client.resource(last).delete();
      }
    } else if (copies.size() < MAX_COPIES) {
      var operation = new StoreOperation();
      operation.setMetadata(
          new ObjectMetaBuilder()
              .withName(prefix + clusterId)
              .withNamespace(look.settings().naming().namespace())
              .withOwnerReferences(CtlJob.reference(look.cluster()))
              .build());
      operation.setSpec(
          new StoreOperationSpec(
              new ObjectRef(look.settings().naming().cluster()),
              OperationType.RESTORE,
              null,
              null,
              null,
              new StoreOperationSpec.Restore(clusterId, null, null, null, null, null, true, null),
              null,
              (int) COPIES_TIME.toSeconds()));
      client.resource(operation).create();
    }
  }

  private Progress progress(Look look, StoreOperation operation) {
    Progress before = OperationMapper.progress(operation);
    StoreOperationSpec.CutOver asked =
        Objects.requireNonNull(
            Defaults.apply(operation.getSpec(), StoreOperationSpec.class).cutOver());
    StandbyState now = state;
    boolean isBlocked =
        look.leader() == null
            || look.settings().spec().paused()
            || look.view().observed().clusterRecord().origin().recovery() != null
            || !OperationMapper.unfinished(look.operations(), OperationType.RESTORE).isEmpty();
    if (now == null || (isBlocked && !isOf(now, operation))) {
      return before.to(
          OperationRequest.Phase.WAITING,
          Reason.QUEUED,
          "waiting until the cluster has a leader, and is neither paused nor being restored");
    }
    // An earlier cut-over may have been deleted before it changed these objects.
    if (now.getPhase() == Phase.OPEN
        && (isOf(now, operation)
            || (!now.getRequest().isEmpty()
                && (asked.serviceRef() != null || asked.statefulSetRef() != null)))) {
      String result = "the cluster takes writes; " + now.getResult();
      return redirect(look, asked, List.of())
          .map(left ->
              before.to(
                  OperationRequest.Phase.RUNNING,
                  Reason.STEP_REFUSED,
                  "the cluster takes writes, but " + left))
          .orElseGet(() -> before.to(OperationRequest.Phase.SUCCEEDED, Reason.SUCCEEDED, result));
    }
    if (!isOf(now, operation)) {
      Optional<Finding> refusal = refusal(look, now, asked);
      if (refusal.isPresent()) {
        return before.to(
            OperationRequest.Phase.FAILED, refusal.get().reason(), refusal.get().message());
      }
      now = change(look, begin(now, asked).setRequest(operation.getMetadata().getUid()));
    }
    if (!isOf(now, operation)) {
      return before.to(OperationRequest.Phase.WAITING, Reason.QUEUED, "asking the follower");
    }
    return switch (now.getPhase()) {
      case REQUESTED, UNRECOGNIZED ->
          before.to(
              OperationRequest.Phase.RUNNING,
              Reason.RUNNING,
              "comparing all keys and copying the passwords; the source still takes writes");
      case FENCED ->
          before.to(
              OperationRequest.Phase.RUNNING,
              Reason.RUNNING,
              "the source is fenced; copying the rest");
      case GIVING_BACK ->
          before.to(
              OperationRequest.Phase.RUNNING,
              Reason.RUNNING,
              "giving the source back, because "
                  + now.getResult()
                  + "; if the follower cannot reach it, run etcdctl alarm disarm there");
      case FOLLOWING ->
          before.to(
              OperationRequest.Phase.FAILED,
              Reason.GIVEN_BACK,
              "the source takes writes, and the standby does not: " + now.getResult());
      case OPEN -> progress(look, operation);
    };
  }

  private Optional<Finding> refusal(Look look, StandbyState now, StoreOperationSpec.CutOver asked) {
    boolean isLost = asked.fence() == StoreOperationSpec.Fence.SOURCE_IS_LOST;
    Optional<Finding> problem = problem(look.settings(), now);
    boolean follows =
        (now.getReason().isEmpty() && lag(now).compareTo(MAX_LAG) < 0)
            || problem.map(Finding::reason).filter(SOURCE_ANSWERS::contains).isPresent();
    if (now.getPhase() == Phase.OPEN) {
      return Optional.of(new Finding(Reason.NOT_A_STANDBY, "the cluster takes writes already"));
    }
    if (isLost && follows) {
      return Optional.of(
          new Finding(
              Reason.SOURCE_AVAILABLE,
              "the source answers, so both would take writes; use fence: Alarm, or first remove spec.bootstrap.importFrom"));
    }
    if (!isLost && now.getPhase() != Phase.FOLLOWING) {
      return Optional.of(new Finding(Reason.SUPERSEDED, "another cut-over is under way"));
    }
    return problem
        .filter(found -> !isLost && found.reason() != Reason.CATCHING_UP)
        .or(() ->
            redirect(look, asked, List.of("All"))
                .map(why -> new Finding(Reason.STEP_REFUSED, why)));
  }

  private StandbyState.Builder begin(StandbyState now, StoreOperationSpec.CutOver asked) {
    return asked.fence() == StoreOperationSpec.Fence.ALARM
        ? now.toBuilder()
            .setPhase(Phase.REQUESTED)
            .clearResult()
            .setMaxPauseMillis(GoDuration.parse(asked.maxPause()).toMillis())
        : now.toBuilder()
            .setPhase(Phase.OPEN)
            .setResult(
                "it has the source's data up to revision %d%s; any later writes are lost"
                    .formatted(
                        now.getRevision(),
                        now.getCompleteUnixMillis() == 0
                            ? ""
                            : ", with all writes before "
                                + Instant.ofEpochMilli(now.getCompleteUnixMillis())));
  }

  /// Points the Service at the members, and then stops the source. Returns what has failed.
  private Optional<String> redirect(
      Look look, StoreOperationSpec.CutOver asked, List<String> dryRun) {
    String namespace = look.settings().naming().namespace();
    var json = client.getKubernetesSerialization();
    PatchContext patch =
        new PatchContext.Builder().withPatchType(PatchType.JSON).withDryRun(dryRun).build();
    if (asked.serviceRef() != null || asked.statefulSetRef() != null) {
      Optional<String> forbidden =
          look.settings().policy().refusalOfOverrides(List.of("serviceRef and statefulSetRef"));
      if (forbidden.isPresent()) {
        return forbidden;
      }
    }
    try {
      if (asked.serviceRef() != null) {
        var service = client.services().inNamespace(namespace).withName(asked.serviceRef().name());
        Service found = service.get();
        if (found == null
            || found.getMetadata().getOwnerReferences().stream()
                .anyMatch(owner -> Boolean.TRUE.equals(owner.getController()))) {
          return Optional.of(
              "Service %s %s; change serviceRef"
                  .formatted(
                      asked.serviceRef().name(),
                      found == null
                          ? "does not exist"
                          : "has a controller, which would undo the change"));
        }
        List<ServicePort> ports = found.getSpec().getPorts();
        int port =
            IntStream.range(0, ports.size())
                .filter(at ->
                    ports.get(at).getPort() == Naming.CLIENT_PORT
                        || String.valueOf(ports.get(at).getName()).contains("client"))
                .findFirst()
                .orElse(0);
        service.patch(
            patch,
            json.asJson(
                List.of(
                    Map.of(
                        "op",
                        "add",
                        "path",
                        "/spec/selector",
                        "value",
                        ClusterObjects.clientService(look.settings()).getSpec().getSelector()),
                    Map.of(
                        "op",
                        "add",
                        "path",
                        "/spec/ports/" + port + "/targetPort",
                        "value",
                        Naming.CLIENT_PORT))));
      }
      if (asked.statefulSetRef() != null) {
        // With the object given, the client does not read it first.
        client
            .resource(
                new StatefulSetBuilder()
                    .withNewMetadata()
                    .withNamespace(namespace)
                    .withName(asked.statefulSetRef().name())
                    .endMetadata()
                    .build())
            .subresource("scale")
            .patch(patch, "[{\"op\": \"add\", \"path\": \"/spec/replicas\", \"value\": 0}]");
      }
      return Optional.empty();
    } catch (KubernetesClientException e) {
      return Optional.of(
          "serviceRef or statefulSetRef cannot be changed: " + ApiRejection.message(e));
    }
  }

  private Duration lag(StandbyState now) {
    return Duration.between(Instant.ofEpochMilli(now.getCompleteUnixMillis()), clock.instant());
  }

  private Optional<Finding> problem(ClusterSettings settings, StandbyState now) {
    if (settings.importFrom() == null) {
      return Optional.of(
          new Finding(
              Reason.IMPORT_REMOVED,
              "spec.bootstrap.importFrom was removed before the cut-over; put it back, or promote the cluster with a CutOver"));
    }
    return Optional.ofNullable(jobProblem)
        .or(() ->
            Reason.of(now.getReason())
                .map(reason ->
                    new Finding(
                        reason,
                        now.getMessage()
                            + (reason == Reason.SOURCE_COMPACTED
                                ? "; the import starts over, up to three times in six hours"
                                : "; see spec.bootstrap.importFrom"))))
        .or(() ->
            Optional.of(
                    new Finding(Reason.CATCHING_UP, "the standby is catching up with its source"))
                .filter(_ -> lag(now).compareTo(MAX_LAG) > 0));
  }

  /// What the status says of a standby; null if the cluster is none.
  StepResult.@Nullable Following report(ClusterSettings settings) {
    StandbyState now = state;
    if (now == null || now.getPhase() == Phase.OPEN) {
      return null;
    }
    boolean isKnown = now.getCompleteUnixMillis() > 0;
    return new StepResult.Following(
        new StoreClusterStatus.StandbyStatus(
            now.getRevision(),
            isKnown ? Instant.ofEpochSecond(now.getCompleteUnixMillis() / 1_000) : null,
            Math.max(0, now.getSourceRevision() - now.getRevision()),
            isKnown ? Math.max(0, lag(now).toSeconds()) : null),
        problem(settings, now).orElse(null));
  }
}
