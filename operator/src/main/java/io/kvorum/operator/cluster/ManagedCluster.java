package io.kvorum.operator.cluster;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.kvorum.crds.Access;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterSpec;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.cluster.Pace.Pause;
import io.kvorum.operator.cluster.status.ClusterStats;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.cluster.status.StatusBuilder;
import io.kvorum.operator.cluster.status.StepResult;
import io.kvorum.operator.kubernetes.CrdGaps;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.InstalledCrds;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.members.MemberCalls;
import io.kvorum.operator.members.MemberCheck;
import io.kvorum.operator.members.PodMapper;
import io.kvorum.operator.model.CertificateState;
import io.kvorum.operator.model.DataOrigin;
import io.kvorum.operator.model.Decision;
import io.kvorum.operator.model.ObservedMember;
import io.kvorum.operator.model.ObservedState;
import io.kvorum.operator.model.PodState;
import io.kvorum.operator.model.Situation;
import io.kvorum.operator.model.Step;
import io.kvorum.operator.model.StepOutcome;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.MemberArguments;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.recovery.RestoreRules;
import io.kvorum.operator.standby.StandbyRules;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.users.AuthRules;
import io.kvorum.operator.users.ClosingObserver;
import io.kvorum.operator.users.ClosingRules;
import io.kvorum.operator.users.ClusterAccounts;
import io.kvorum.operator.users.UserReconciler;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Everything that the operator keeps in memory for one cluster, and the loop that uses it:
/// observe, plan, perform one step, report. One thread at a time calls it.
final class ManagedCluster implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ManagedCluster.class);

  /// Far more steps than a deletion has volumes.
  private static final int MOST_DELETION_STEPS = 1_000;

  /// What all clusters have in common.
  record Shared(
      KubernetesClient client,
      ClusterCaches informers,
      InstalledCrds crds,
      UserReconciler users,
      PodPolicy policy,
      Supplier<AdminClient> stores,
      EventRecorder events,
      OperatorMetrics metrics,
      IntSupplier clusters,
      Clock clock) {}

  private final Shared shared;
  private final ResourceID id;
  private final AdminClient stores;
  private final CertificateObserver certificates;
  private final ConfirmingCache caches;
  private final MemberCalls members;
  private final Observer observer;
  private final StepExecutor executor;
  private final ClusterAccounts users;

  private final RejectedSteps rejections = new RejectedSteps();
  private final Pace pace = new Pace();

  /// Kept while the spec and the kept access are the same, because it caches the desired state.
  private ClusterSettings settings;

  private StoreClusterSpec spec;
  private CrdGaps gaps = CrdGaps.NONE;
  private @Nullable String logged;
  private boolean isTimeCritical;

  ManagedCluster(Shared shared, StoreCluster cluster) {
    KubernetesClient client = shared.client();
    var applied = new AppliedObjects();
    this.shared = shared;
    this.id = ResourceID.fromResource(cluster);
    this.spec = cluster.getSpec();
    this.settings = ClusterSettings.of(cluster, shared.policy());
    this.stores = shared.stores().get();
    this.certificates = new CertificateObserver(client, shared.clusters());
    this.caches = new ConfirmingCache(client, shared.informers(), settings.naming());
    this.members = new MemberCalls(certificates, stores, shared.clock());
    this.observer = new Observer(client, caches, members, applied, shared.clock());
    this.users = shared.users().attach(cluster, shared.stores().get(), certificates);
    this.executor =
        new StepExecutor(
            client,
            stores,
            shared.informers(),
            applied,
            certificates,
            isRestart ->
                users.awaitedByNewPod(shared.informers().users(id), memberPods(), isRestart));
    stores.logInWith(() -> users.logins(settings));
    users.onDemand(() -> shared.informers().wake(id));
    stores.onLeaderLoss(() -> shared.informers().wake(id));
  }

  boolean manages(StoreCluster cluster) {
    return settings.uid().equals(cluster.getMetadata().getUid());
  }

  /// How long the pass on this thread has been waiting for its members. Any thread may ask.
  Duration silence(Thread pass) {
    return stores.silence(pass);
  }

  /// Tells whether the members answer otherwise than in the last pass.
  MemberCheck memberCheck() {
    return members.check().orElseThrow();
  }

  /// Whether the last pass saw a cut-over for which clients wait.
  boolean isTimeCritical() {
    return isTimeCritical;
  }

  /// Takes one step, and returns the pause until the next.
  ///
  /// @param save writes the status, and returns false if the StoreCluster has changed
  Pause reconcile(StoreCluster cluster, Predicate<StoreClusterStatus> save) {
    ClusterView view = observe(cluster);
    Decision decision = plan(view.observed());
    if (AbsenceRules.mustConfirm(
        settings.desired(), view.observed(), decision.step(), cluster.getStatus())) {
      if (AbsenceRules.mustConfirmSecrets(
          new Situation(settings.desired(), view.observed()), decision.step())) {
        certificates.invalidate();
      }
      view = caches.bypassed(() -> observe(cluster));
      decision = plan(view.observed());
    }
    ObservedState observed = view.observed();
    Step step = decision.step();
    var situation = new Situation(settings.desired(), observed);
    isTimeCritical = StandbyRules.isTimeCritical(situation);
    if (!(step instanceof Step.Wait || step instanceof Step.Done)
        && !holds(situation, step, cluster)) {
      return pace.afterRefusal(observed.now());
    }
    // A standby has the users of its source.
    boolean hasOwnUsers = situation.importStage() != DataOrigin.ImportStage.STANDBY;
    users.publish(ofUsers(view, hasOwnUsers), observed.clusterRecord());
    ClusterView seen = view;
    StepOutcome outcome = perform(view, step);
    // After a step the observation is out of date, and the next one may be urgent.
    boolean isFresh = !(outcome instanceof StepOutcome.Applied);
    boolean usersWait =
        isFresh
            && hasOwnUsers
            && users.sync(
                shared.informers().users(id),
                memberPods(),
                next -> performForUsers(cluster, seen, next));
    // Whoever waits for Ready may revert the edit at once, so the record comes first.
    if (outcome instanceof StepOutcome.Nothing && rememberAccess(situation).isPresent()) {
      return Pause.NONE;
    }
    var result =
        new StepResult(
            decision,
            outcome,
            stores.takeAccessDenied().orElse(null),
            hasOwnUsers ? users.finding(settings) : null,
            users.warnings());
    StoreClusterStatus before = cluster.getStatus();
    StoreClusterStatus status =
        StatusBuilder.of(cluster, settings, observed, view.details(), result);
    shared
        .metrics()
        .reconciled(id, ClusterStats.of(settings.desired(), observed, status), step, outcome);
    reportStep(cluster, step, outcome);
    if (outcome instanceof StepOutcome.Applied) {
      RestoreRules.completion(situation, step, settings.importFrom() != null)
          .ifPresent(news -> shared.events().record(cluster, false, news.reason(), news.message()));
    }
    // After a write, the next reconciliation starts immediately and can save minor changes.
    boolean canWait =
        outcome instanceof StepOutcome.Applied
            && before != null
            && (step instanceof Step.UpdateOperationStatus
                || essentials(status).equals(essentials(before)));
    boolean isSaved = canWait || report(shared, cluster, status, save);
    if (isTimeCritical) {
      return isFresh ? Pause.DURING_A_FENCE : Pause.NONE;
    }
    if (!isSaved) {
      return pace.afterRefusal(observed.now());
    }
    if (usersWait) {
      return Pause.FOR_USERS;
    }
    if (isFresh && !observed.standby().cutOvers().isEmpty()) {
      return Pause.SHORT;
    }
    return switch (outcome) {
      case StepOutcome.Applied _, StepOutcome.Rejected _ -> pace.afterWrite();
      case StepOutcome.Conflict _ -> Pause.AFTER_A_CONFLICT;
      case StepOutcome.NotApplied _ -> pace.afterRefusal(observed.now());
      case StepOutcome.Nothing _ ->
          pace.atRest(
              situation,
              step,
              untilNeeded(status, observed.now()),
              time ->
                  time.equals(observed.now())
                      ? List.of(step, essentials(status), podStates(time))
                      : outcomeAt(time, cluster, seen, result));
    };
  }

  /// The time until the status, the certificates or the accounts need a pass.
  private Duration untilNeeded(StoreClusterStatus status, Instant now) {
    Instant confirmed = Objects.requireNonNullElse(status.observedTime(), now);
    return Collections.min(
        List.of(
            Duration.between(now, confirmed.plus(StatusBuilder.HEARTBEAT)),
            certificates.untilNextCheck(now),
            users.needsPolling(settings) ? Pace.POLL_INTERVAL : StatusBuilder.HEARTBEAT));
  }

  /// The step, the essentials of the status and the Pods' states at a later time, if nothing else
  /// changes.
  private List<?> outcomeAt(
      Instant time, StoreCluster cluster, ClusterView view, StepResult result) {
    ObservedState later = view.observed().withNow(time);
    return List.of(
        plan(later).step(),
        essentials(StatusBuilder.of(cluster, settings, later, view.details(), result)),
        podStates(time));
  }

  /// A Pod's state depends on the time too: it counts as stuck or unready after some minutes.
  private List<PodState.Present> podStates(Instant time) {
    return caches.list(Pod.class, settings.naming()).stream()
        .map(pod -> PodMapper.state(settings, pod, Map.of(), time))
        .toList();
  }

  private Decision plan(ObservedState observed) {
    Decision planned = Planner.next(settings.desired(), observed);
    return rememberAccess(new Situation(settings.desired(), observed))
        .map(step -> new Decision(step, planned.objections()))
        .orElse(planned);
  }

  private Optional<Step> rememberAccess(Situation s) {
    return AccessRules.remember(settings.access(), s, users.isAuthEnabled());
  }

  /// Whether a step still holds, given the StoreCluster that was read after the observation. After
  /// an orphaning deletion, a repair would give the objects their owner back, and so delete them.
  private boolean holds(Situation s, Step step, StoreCluster seen) {
    StoreCluster there = shared.client().resource(seen).get();
    return there != null
        && !there.isMarkedForDeletion()
        && there.getMetadata().getUid().equals(seen.getMetadata().getUid())
        && (!AbsenceRules.isIrreversible(s, step)
            || Objects.equals(
                there.getMetadata().getGeneration(), seen.getMetadata().getGeneration()));
  }

  /// Performs a step of [ClosingRules]. That happens only in a pass in which the planner makes
  /// none.
  private StepOutcome performForUsers(StoreCluster cluster, ClusterView view, Step step) {
    if (!holds(new Situation(settings.desired(), view.observed()), step, cluster)) {
      return new StepOutcome.Conflict("the StoreCluster changed in the meantime");
    }
    StepOutcome outcome = executor.perform(settings, view, step);
    reportStep(cluster, step, outcome);
    return outcome;
  }

  private List<ClosingRules.MemberPod> memberPods() {
    return ClosingObserver.pods(settings, caches.list(Pod.class, settings.naming()));
  }

  private ClusterAccounts.Cluster ofUsers(ClusterView view, boolean hasOwnUsers) {
    // A recovery sees its new Pod before the cache does, and only the Pod tells that it is closed.
    List<Pod> pods = caches.list(Pod.class, settings.naming());
    List<String> hosts =
        pods.stream().map(pod -> settings.naming().host(pod.getMetadata().getName())).toList();
    return new ClusterAccounts.Cluster(
        settings,
        view.observed().clusterRecord().clusterId(),
        view.leader().filter(leader -> hosts.contains(leader.host())).orElse(null),
        !hasOwnUsers,
        AuthRules.awaitsAuth(
            settings,
            pods.stream().anyMatch(MemberArguments::awaitsAuth),
            view.observed().clusterRecord().origin()),
        view.observed().certificates().authorities(),
        ClosingRules.awaited(ClosingObserver.pods(settings, pods)),
        view.observed().members().stream().anyMatch(ObservedMember::admitsClients));
  }

  private ClusterView observe(StoreCluster cluster) {
    members.check().ifPresent(check -> observer.note(check.replies()));
    return caches.snapshot(() -> observeSnapshot(cluster));
  }

  /// The settings follow from the record and the volumes, so a step must rest on the same ones.
  private ClusterView observeSnapshot(StoreCluster cluster) {
    followSpec(cluster);
    followCrds();
    // This includes the Pods of a previous cluster with the same name, which may be adopted.
    CertificateState found =
        certificates.observe(
            settings, caches.list(Pod.class, settings.naming()), shared.clock().instant());
    long volumeBytes = observer.smallestVolumeBytes(settings);
    settings = settings.withCaHash(found.authorities()).withSmallestVolume(volumeBytes);
    return observer.observe(
        cluster,
        settings,
        new Observer.Environment(found, rejections.at(shared.clock().instant())));
  }

  private StepOutcome perform(ClusterView view, Step step) {
    boolean isUrgent =
        StandbyRules.urgent(new Situation(settings.desired(), view.observed()))
            .anyMatch(step::equals);
    Optional<StepOutcome> held =
        step instanceof Step.RemoveMember || step.deletedCopy().isPresent()
            ? gaps.objectionToDeletions().map(StepOutcome.Rejected::new)
            : Optional.empty();
    return rejections.attempt(
        step,
        isUrgent,
        () -> held.orElseGet(() -> executor.perform(settings, view, step)),
        shared.clock());
  }

  /// Other CRDs may take what Kubernetes rejected, so everything is tried again.
  private void followCrds() {
    CrdGaps now = shared.crds().gaps();
    if (!now.equals(gaps)) {
      gaps = now;
      rejections.clear();
    }
  }

  /// An edit may be the fix for what Kubernetes rejected, so everything is tried again.
  private void followSpec(StoreCluster cluster) {
    Access kept = Observer.keptAccess(cluster, caches);
    boolean isEdited = !cluster.getSpec().equals(spec);
    if (isEdited || !kept.equals(settings.access().kept())) {
      settings = ClusterSettings.of(cluster, shared.policy(), kept);
    }
    if (isEdited) {
      spec = cluster.getSpec();
      rejections.clear();
    }
  }

  /// Takes one step to lift the fence of a deleted standby, and returns the time until the next.
  /// Empty if the deletion may go on.
  Optional<Duration> rollBack(StoreCluster cluster) {
    StoreState state =
        StoreStates.get(shared.client(), settings.naming().namespace(), id.getName());
    if (!cluster.hasFinalizer(Labels.FINALIZER)
        || Observer.clusterRecord(state, settings.uid()).origin().importStage()
            != DataOrigin.ImportStage.STANDBY) {
      return Optional.empty();
    }
    ClusterView view = caches.bypassed(() -> observe(cluster));
    Step step =
        StandbyRules.beforeDeletion(
                new Situation(settings.desired(), view.observed()),
                Instant.parse(cluster.getMetadata().getDeletionTimestamp()))
            .orElse(null);
    if (step == null) {
      return Optional.empty();
    }
    reportStep(cluster, step, perform(view, step));
    if (step instanceof Step.Done) {
      shared.events().record(cluster, true, Reason.TIMED_OUT, step.reason());
      return Optional.empty();
    }
    return Optional.of(Pause.SHORT.length());
  }

  /// Takes all steps of a deletion. Nothing calls again once the StoreCluster is gone.
  void delete(StoreCluster cluster, boolean vanished) {
    settings = ClusterSettings.of(cluster, shared.policy());
    var ownership = new Ownership(shared.client(), shared.informers());
    for (int steps = 0; steps < MOST_DELETION_STEPS; steps++) {
      Step step = Planner.next(settings.desired(), ownership.observeDeletion(settings, vanished));
      if (step instanceof Step.Done) {
        return;
      }
      reportStep(cluster, step, executor.perform(settings, step));
    }
  }

  static boolean report(
      Shared shared,
      StoreCluster cluster,
      StoreClusterStatus built,
      Predicate<StoreClusterStatus> save) {
    StoreClusterStatus status = shared.crds().gaps().reportIn(built);
    if (status.equals(cluster.getStatus())) {
      return true;
    }
    boolean saved = save.test(status);
    if (saved) {
      StatusBuilder.news(cluster.getStatus(), status)
          .forEach(problem ->
              shared.events().record(cluster, true, problem.reason(), problem.message()));
    }
    return saved;
  }

  /// The parts of the status that users and tools act on.
  private static List<?> essentials(StoreClusterStatus status) {
    return Arrays.asList(
        status.observedGeneration(),
        status.health(),
        status.clusterID(),
        status.readyReplicas(),
        status.votingReplicas(),
        Objects.requireNonNullElse(status.conditions(), List.<Condition>of()).stream()
            .map(each -> each.getStatus() + each.getReason())
            .toList());
  }

  /// Logs one line per step, and records its Event. A repeated wait is logged once.
  private void reportStep(StoreCluster cluster, Step step, StepOutcome outcome) {
    String line =
        (step.member() + " " + step.action().text()).strip()
            + ": "
            + step.reason()
            + switch (outcome) {
              case StepOutcome.Rejected(String why, var _, var _) ->
                  "; rejected by Kubernetes: " + why;
              case StepOutcome.Conflict(String why) -> "; failed: " + why;
              case StepOutcome.NotApplied(String why) -> "; failed: " + why;
              case StepOutcome.Applied _, StepOutcome.Nothing _ -> "";
            };
    boolean made = outcome instanceof StepOutcome.Applied;
    if (made || !line.equals(logged)) {
      LOG.info("{}/{} {}", id.getNamespace().orElse(""), id.getName(), line);
    }
    logged = line;
    if (made && step instanceof Step.UpdateOperationStatus(var request, var progress)) {
      progress.warnings().stream()
          .filter(warning -> !request.progress().warnings().contains(warning))
          .forEach(
              warning -> shared.events().record(cluster, true, Reason.PREFLIGHT_WARNING, warning));
    }
    if (made && step.action().hasEvent()) {
      shared.events().record(cluster, false, step.action(), step.text());
    }
  }

  /// Closes the connections, and removes the cluster from what all have in common.
  @Override
  public void close() {
    stores.close();
    shared.users().detach(id);
    shared.metrics().forget(id);
  }
}
