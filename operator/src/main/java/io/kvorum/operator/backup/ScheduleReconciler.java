package io.kvorum.operator.backup;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.NonNamespaceOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.DataPolicy;
import io.kvorum.crds.Finding;
import io.kvorum.crds.MetadataSpec;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreBackupScheduleStatus;
import io.kvorum.crds.StoreBackupStatus;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.jobs.CtlJob;
import io.kvorum.operator.kubernetes.ApiOutage;
import io.kvorum.operator.kubernetes.ApiRejection;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.EditedOrStatusLost;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.NewerRecordException;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.SavedStatus;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.kubernetes.Trimming;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.workarounds.Recreations;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reconciles one StoreBackupSchedule: observe, plan, save its state and status, create and delete
/// runs.
///
/// Caches only trigger it. It reads from the API server, because a stale read could repeat a run.
@ControllerConfiguration(
    name = "storebackupschedule",
    fieldManager = KubernetesClients.FIELD_MANAGER,
    triggerReconcilerOnAllEvents = true,
    generationAwareEventProcessing = false,
    informer = @Informer(onUpdateFilter = EditedOrStatusLost.class))
public final class ScheduleReconciler implements Reconciler<StoreBackupSchedule> {

  /// Bounds how late the schedule notices a new revision or a jump of the clock.
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(30);

  private static final Duration WHILE_WAITING = Duration.ofSeconds(5);

  private static final String STATUS_OF = "kvorum.io/status-of";

  /// The reasons of false conditions that need no warning.
  private static final Set<Reason> HARMLESS =
      Set.of(
          Reason.FIRST_BACKUP,
          Reason.FORMING,
          Reason.HIBERNATED,
          Reason.DISABLED,
          Reason.UNSCHEDULABLE);

  private final KubernetesClient client;
  private final BackupClusters clusters;
  private final EventRecorder events;
  private final BackupMetrics metrics;
  private final InstantSource clock;
  private final BackupObjects objects;
  private final Recreations<StoreBackupSchedule> recreations = new Recreations<>();

  public ScheduleReconciler(
      KubernetesClient client,
      BackupClusters clusters,
      EventRecorder events,
      BackupMetrics metrics,
      InstantSource clock) {
    this.client = client;
    this.clusters = clusters;
    this.events = events;
    this.metrics = metrics;
    this.clock = clock;
    this.objects = new BackupObjects(client, events);
  }

  @Override
  public List<EventSource<?, StoreBackupSchedule>> prepareEventSources(
      EventSourceContext<StoreBackupSchedule> context) {
    return List.of(
        recreations.eventSource(context),
        new InformerEventSource<>(
            InformerEventSourceConfiguration.from(StoreBackup.class, StoreBackupSchedule.class)
                .withLabelSelector(Labels.SCHEDULE)
                .withNamespacesInheritedFromController()
                .withInformerListLimit(Pages.SIZE)
                .build(),
            context));
  }

  @Override
  public UpdateControl<StoreBackupSchedule> reconcile(
      StoreBackupSchedule cached, Context<StoreBackupSchedule> context) {
    recreations.passBegins(cached, context);
    UpdateControl<StoreBackupSchedule> control = UpdateControl.noUpdate();
    if (context.isPrimaryResourceDeleted()) {
      forget(cached);
      return control;
    }
    return ApiOutage.guard(() -> pass(cached)).map(control::rescheduleAfter).orElse(control);
  }

  /// Takes one step, and returns the time until the next.
  Optional<Duration> pass(StoreBackupSchedule cached) {
    // Read first, so that no write restores an owner that an orphaning deletion has removed.
    StoreState state = state(cached);
    StoreBackupSchedule schedule = client.resource(cached).get();
    if (schedule == null) {
      return Optional.empty();
    }
    try {
      return schedule.isMarkedForDeletion() ? finish(schedule) : advance(schedule, state);
    } catch (NewerRecordException e) {
      stall(cached, new Finding(Reason.RECONCILE_ERROR, String.valueOf(e.getMessage())));
      return Optional.of(POLL_INTERVAL);
    }
  }

  /// Without this, the status would go on saying that all is saved, and no alert would fire.
  private void stall(StoreBackupSchedule cached, Finding why) {
    StoreBackupSchedule schedule = client.resource(cached).require();
    StoreBackupScheduleStatus before = schedule.getStatus();
    StoreBackupScheduleStatus status =
        ScheduleStatusBuilder.stalled(schedule, why, clock.instant());
    metrics.stalled(ResourceID.fromResource(schedule), new ScheduleSettings(schedule), status);
    if (!status.equals(before)) {
      schedule.setStatus(status);
      tell(
          client.resource(schedule).updateStatus(),
          before == null ? null : before.conditions(),
          status.conditions());
    }
  }

  private Optional<Duration> advance(StoreBackupSchedule seen, @Nullable StoreState state) {
    StoreBackupSchedule schedule = objects.setFinalizer(seen, deletesData(seen));
    var settings = new ScheduleSettings(schedule);
    BackupClusters.Found cluster = cluster(schedule);
    List<StoreBackupSchedule> ofCluster = ofCluster(schedule);
    var places = new FormerPlaces(client, events, clusters, cluster, schedule);
    var observed =
        new ObservedSchedule(
            clock.instant().truncatedTo(ChronoUnit.SECONDS),
            cluster.source(),
            cluster.revision(),
            runs(schedule),
            rival(schedule, settings, ofCluster).orElse(null));
    ScheduleDecision decision =
        perform(schedule, state, settings, observed, cluster.inherited(), places.warnings());
    if (deletesData(schedule) && !hasOwnStatus(schedule, settings)) {
      signStatus(schedule, settings);
    }
    Set<String> inUse =
        ofCluster.stream()
            .filter(each -> !Boolean.TRUE.equals(each.getSpec().paused()))
            .map(each -> CtlJob.location(each.getSpec().destination()))
            .collect(Collectors.toSet());
    boolean awaitsJob = places.advance(settings, decision.memory(), inUse, observed);
    boolean awaitsCluster =
        observed.source().obstacle() != null
            || (observed.source().growsAfterRestore()
                && decision.memory().coverage().newest() == null);
    Duration poll = awaitsCluster || awaitsJob ? WHILE_WAITING : POLL_INTERVAL;
    return Stream.concat(
            Stream.of(poll, settings.deltaInterval()),
            decision.wakeAt().map(time -> Duration.between(observed.now(), time)).stream())
        .min(Comparator.naturalOrder());
  }

  private ScheduleDecision perform(
      StoreBackupSchedule schedule,
      @Nullable StoreState state,
      ScheduleSettings settings,
      ObservedSchedule observed,
      MetadataSpec inherited,
      List<Finding> ofPlaces) {
    StoreBackupScheduleStatus before = schedule.getStatus();
    Optional<ScheduleState> memory = ScheduleState.of(state, schedule);
    ScheduleDecision decision = SchedulePlanner.next(settings, memory, observed);
    ScheduleState next = decision.memory();
    StoreState written = state;
    if (state == null
        || !memory.equals(Optional.of(next))
        || !Labels.inherit(state.getMetadata(), inherited).equals(state.getMetadata())) {
      written =
          StoreStates.write(
              client,
              state,
              metadata(schedule, ScheduleState.stateName(schedule), inherited),
              next);
    }
    long savedByHand = savedByHand(schedule, next.coverage());
    StoreBackupScheduleStatus status =
        ScheduleStatusBuilder.of(settings, observed, decision, savedByHand, before)
            .withWarnings(ofPlaces);
    schedule.setStatus(status);
    StoreBackupSchedule saved =
        status.equals(before) ? schedule : client.resource(schedule).updateStatus();
    metrics.reconciled(ResourceID.fromResource(schedule), settings, decision, status);
    tell(saved, before == null ? null : before.conditions(), status.conditions());
    List<Finding> told =
        Optional.ofNullable(before).map(StoreBackupScheduleStatus::warnings).orElse(List.of());
    Stream.concat(settings.warnings().stream(), ofPlaces.stream())
        .filter(warning -> !told.contains(warning))
        .forEach(warning -> events.record(saved, true, warning.reason(), warning.message()));
    decision.delete().forEach(name -> backups(schedule).withName(name).delete());
    Optional<ObservedSchedule.Run> rejected =
        decision.create().flatMap(run -> create(saved, settings, run, inherited));
    if (rejected.isEmpty()) {
      return decision;
    }
    // The rejection counts as a failed run. That type then backs off, which ends the recursion.
    List<ObservedSchedule.Run> runs =
        Stream.concat(observed.runs().stream(), rejected.stream()).toList();
    return perform(
        saved,
        written,
        settings,
        new ObservedSchedule(
            observed.now(), observed.source(), observed.revision(), runs, observed.rival()),
        inherited,
        ofPlaces);
  }

  /// Records an Event for each condition whose reason has changed, in the condition's words.
  private void tell(
      StoreBackupSchedule schedule,
      @Nullable List<Condition> before,
      @Nullable List<Condition> after) {
    var told = new HashSet<>(Set.of(Reason.NO_BACKUP, Reason.AS_EXPECTED));
    for (ConditionType type :
        List.of(ConditionType.READY, ConditionType.VERIFIED, ConditionType.CONTINUOUS)) {
      ConditionList.finding(after, type)
          .filter(finding ->
              !ConditionList.hasReason(before, type, finding.reason())
                  && told.add(finding.reason()))
          .ifPresent(finding ->
              events.record(
                  schedule,
                  !ConditionList.holds(after, type) && !HARMLESS.contains(finding.reason()),
                  finding.reason(),
                  finding.message()));
    }
  }

  private static ObjectMeta metadata(
      StoreBackupSchedule schedule, String name, MetadataSpec inherited) {
    return BackupObjects.metadata(
        schedule, name, Map.of(Labels.SCHEDULE, schedule.getMetadata().getName()), inherited);
  }

  private @Nullable StoreState state(StoreBackupSchedule schedule) {
    return StoreStates.get(
        client, schedule.getMetadata().getNamespace(), ScheduleState.stateName(schedule));
  }

  /// Creates a run. If Kubernetes rejects it, returns it as a run that failed.
  private Optional<ObservedSchedule.Run> create(
      StoreBackupSchedule schedule,
      ScheduleSettings settings,
      ScheduleState.Current run,
      MetadataSpec inherited) {
    var backup = new StoreBackup();
    backup.setSpec(settings.run(run.type()));
    backup.setMetadata(metadata(schedule, run.name(), inherited));
    try {
      client.resource(backup).create();
      return Optional.empty();
    } catch (KubernetesClientException e) {
      boolean taken = e.getCode() == HttpURLConnection.HTTP_CONFLICT;
      String why = taken ? ApiRejection.message(e) : ApiRejection.messageOf(e).orElseThrow(() -> e);
      var failure =
          new BackupStep.Fail(
              new Finding(Reason.REQUEST_REJECTED, "Kubernetes rejects the StoreBackup: " + why));
      return Optional.of(
          new ObservedSchedule.Run(
              run.name(), backup.getSpec(), BackupRules.status(backup, failure, run.startedAt())));
    }
  }

  private List<ObservedSchedule.Run> runs(StoreBackupSchedule schedule) {
    return Pages.list(
            backups(schedule).withLabel(Labels.SCHEDULE, schedule.getMetadata().getName()))
        .filter(each -> each.hasOwnerReferenceFor(schedule) && !each.isMarkedForDeletion())
        .sorted(BackupObjects.OLDEST_FIRST)
        .map(each ->
            new ObservedSchedule.Run(
                each.getMetadata().getName(), each.getSpec(), SavedStatus.withoutCopy(each)))
        .toList();
  }

  /// The highest revision that a StoreBackup of no schedule has added to the schedule's timeline.
  /// It is not remembered, because deleting that StoreBackup may delete its data.
  private long savedByHand(StoreBackupSchedule schedule, ArchiveCoverage coverage) {
    return Pages.list(backups(schedule).withoutLabel(Labels.SCHEDULE))
        .filter(coverage::isExtendedBy)
        .mapToLong(each -> Objects.requireNonNullElse(SavedStatus.withoutCopy(each).revision(), 0L))
        .max()
        .orElse(0);
  }

  /// Of the schedules with one cluster and destination, the one that has backups there goes on, or
  /// else the oldest.
  private Optional<String> rival(
      StoreBackupSchedule schedule,
      ScheduleSettings settings,
      List<StoreBackupSchedule> ofCluster) {
    return alike(ofCluster, settings)
        .min(
            Comparator.comparing((StoreBackupSchedule each) -> covered(each, settings).isEmpty())
                .thenComparing(BackupObjects.OLDEST_FIRST))
        .map(each -> each.getMetadata().getName())
        .filter(name -> !name.equals(schedule.getMetadata().getName()));
  }

  /// All schedules that save the cluster of this one.
  private List<StoreBackupSchedule> ofCluster(StoreBackupSchedule schedule) {
    return Pages.list(
            client
                .resources(StoreBackupSchedule.class)
                .inNamespace(schedule.getMetadata().getNamespace()))
        .filter(
            each -> Objects.equals(each.getSpec().clusterRef(), schedule.getSpec().clusterRef()))
        .toList();
  }

  private static Stream<StoreBackupSchedule> alike(
      List<StoreBackupSchedule> ofCluster, ScheduleSettings settings) {
    return ofCluster.stream()
        .filter(each -> CtlJob.location(each.getSpec().destination()).equals(settings.location()));
  }

  /// The timeline that a schedule has written to in the destination of `settings`. Once the
  /// schedule is deleted, its StoreState may be gone, and only its status tells.
  private Optional<String> covered(StoreBackupSchedule schedule, ScheduleSettings settings) {
    Optional<ScheduleState> memory = ScheduleState.of(state(schedule), schedule);
    return memory.isPresent()
        ? memory
            .map(ScheduleState::coverage)
            .filter(each -> each.isAt(settings.location()))
            .map(ArchiveCoverage::newest)
            .map(StoreBackupStatus::timeline)
        : Optional.ofNullable(schedule.getStatus())
            .map(StoreBackupScheduleStatus::lastBackup)
            .map(StoreBackupScheduleStatus.Point::timeline);
  }

  /// Deletes the data if the spec asks for it, once the last run has stopped.
  private Optional<Duration> finish(StoreBackupSchedule deleted) {
    var settings = new ScheduleSettings(deleted);
    Optional<String> covered = covered(deleted, settings);
    StoreState state = state(deleted);
    if (deleted.hasFinalizer(BackupObjects.FINALIZER)
        && deletesData(deleted)
        && BackupObjects.cascades(deleted, state)
        && (ScheduleState.of(state, deleted).isPresent() || hasOwnStatus(deleted, settings))
        && covered.isPresent()) {
      Instant now = clock.instant();
      boolean busy =
          runs(deleted).stream().anyMatch(run -> !BackupRules.phase(run.status()).isFinal())
              && !BackupObjects.isOverdue(deleted, now);
      CtlJob command = cluster(deleted).commands().deleteAll(settings, covered.get());
      if (busy || !objects.deleteData(deleted, command, now)) {
        return Optional.of(BackupObjects.JOB_POLL_INTERVAL);
      }
    }
    if (!deletesData(deleted)) {
      objects.stopDeleting(deleted);
    }
    objects.setFinalizer(deleted, false);
    return Optional.empty();
  }

  /// Notes that the status is about this object and destination. A copy has another UID.
  private void signStatus(StoreBackupSchedule schedule, ScheduleSettings settings) {
    Map<String, Object> metadata =
        Map.of("annotations", Map.of(STATUS_OF, signature(schedule, settings)));
    client
        .resource(schedule)
        .patch(
            KubernetesClients.patch(PatchType.JSON_MERGE),
            Serialization.asJson(Map.of("metadata", metadata)));
  }

  private static boolean hasOwnStatus(StoreBackupSchedule schedule, ScheduleSettings settings) {
    return signature(schedule, settings)
        .equals(schedule.getMetadata().getAnnotations().get(STATUS_OF));
  }

  private static String signature(StoreBackupSchedule schedule, ScheduleSettings settings) {
    return schedule.getMetadata().getUid() + " " + settings.location();
  }

  /// Ends the hold of a schedule that is gone. That is worth no finalizer: a hold that is left
  /// behind ends at its limit. So does that of a schedule too large to be cached whole.
  void forget(StoreBackupSchedule gone) {
    metrics.forget(ResourceID.fromResource(gone));
    objects.stopDeleting(gone);
    if (Trimming.isOutline(gone)) {
      return;
    }
    var settings = new ScheduleSettings(gone);
    if (covered(gone, settings).isEmpty()
        || alike(ofCluster(gone), settings).findAny().isPresent()) {
      return;
    }
    BackupClusters.Found cluster = cluster(gone);
    if (cluster.source().obstacle() == null && cluster.source().hasDeltas()) {
      objects.startAlone(gone, CtlJob.name(gone, "release"), cluster.commands().release(settings));
    }
  }

  private static boolean deletesData(StoreBackupSchedule schedule) {
    return schedule.getSpec().whenDeleted() == DataPolicy.DELETE;
  }

  private BackupClusters.Found cluster(StoreBackupSchedule schedule) {
    return clusters.find(
        schedule.getMetadata().getNamespace(), schedule.getSpec().clusterRef().name());
  }

  private NonNamespaceOperation<
          StoreBackup, KubernetesResourceList<StoreBackup>, Resource<StoreBackup>>
      backups(StoreBackupSchedule schedule) {
    return client.resources(StoreBackup.class).inNamespace(schedule.getMetadata().getNamespace());
  }
}
