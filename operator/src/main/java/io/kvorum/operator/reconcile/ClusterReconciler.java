package io.kvorum.operator.reconcile;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.ErrorStatusUpdateControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.RetryInfo;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.act.EventRecorder;
import io.kvorum.operator.act.Ownership;
import io.kvorum.operator.act.RejectedSteps;
import io.kvorum.operator.act.StepExecutor;
import io.kvorum.operator.act.StepOutcome;
import io.kvorum.operator.metrics.ClusterFigures;
import io.kvorum.operator.metrics.OperatorMetrics;
import io.kvorum.operator.observe.AppliedObjects;
import io.kvorum.operator.observe.ClusterView;
import io.kvorum.operator.observe.MemberCalls;
import io.kvorum.operator.observe.Observer;
import io.kvorum.operator.observe.OpenShift;
import io.kvorum.operator.plan.ClusterRecord;
import io.kvorum.operator.plan.Decision;
import io.kvorum.operator.plan.ObservedState;
import io.kvorum.operator.plan.Planner;
import io.kvorum.operator.plan.Step;
import io.kvorum.operator.pods.ClusterSettings;
import io.kvorum.operator.pods.Labels;
import io.kvorum.operator.pods.PodPolicy;
import io.kvorum.operator.status.ErrorStatus;
import io.kvorum.operator.status.StatusBuilder;
import io.kvorum.operator.status.StepResult;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.tls.CertificateBundles;
import io.kvorum.operator.tls.TlsState;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reconciles one StoreCluster: observe, plan, perform one step, update the status.
///
/// It is also called for clusters that are being deleted, and manages their finalizer itself.
@ControllerConfiguration(
    name = "storecluster",
    fieldManager = StepExecutor.FIELD_MANAGER,
    triggerReconcilerOnAllEvents = true)
public final class ClusterReconciler implements Reconciler<StoreCluster> {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterReconciler.class);

  /// After a write, the next step follows immediately.
  private static final Duration AFTER_A_WRITE = Duration.ofMillis(1);

  /// The polling interval while the planner waits.
  private static final Duration WHILE_WAITING = Duration.ofMillis(500);

  /// A member whose image is already pulled starts within seconds, and that triggers no event.
  private static final Duration WHILE_STARTING = Duration.ofMillis(100);

  private static final Duration QUICK_START = Duration.ofSeconds(5);

  /// The store intentionally rejects membership changes for a few seconds after a change.
  private static final Duration AFTER_A_REFUSAL = Duration.ofSeconds(1);

  /// A hung member causes no Kubernetes event, so a stable cluster is polled too.
  private static final Duration STABLE_POLL_INTERVAL = Duration.ofSeconds(5);

  /// The number of consecutive failures before the status reports them. Brief API errors are
  /// normal.
  private static final int QUIET_FAILURES = 3;

  /// What the reconciler needs to know of the operator's flags and permissions.
  ///
  /// @param identity the operator's name in Events
  public record Config(
      String identity, PodPolicy podPolicy, int maxRollingRestarts, boolean watchesNodes) {}

  private final KubernetesClient client;
  private final Clock clock = Clock.systemUTC();
  private final Informers informers;
  private final PodPolicy podPolicy;
  private final OpenShift openShift;
  private final Observer observer;
  private final StepExecutor actor;
  private final Ownership ownership;
  private final EventRecorder events;
  private final OperatorMetrics metrics;

  /// The last status written for each cluster, until the informer catches up.
  private final Map<ResourceID, StoreCluster> written = new ConcurrentHashMap<>();

  private final Map<ResourceID, String> logged = new ConcurrentHashMap<>();

  private final Map<ResourceID, RejectedSteps> refusals = new ConcurrentHashMap<>();

  private final Map<ResourceID, CertificateBundles> bundles = new ConcurrentHashMap<>();
  private final Map<ResourceID, ClusterSettings> lastSettings = new ConcurrentHashMap<>();
  private final RollingRestartLimit renewals;

  public ClusterReconciler(
      KubernetesClient client, AdminClient stores, Config config, OperatorMetrics metrics) {
    this.client = client;
    this.metrics = metrics;
    this.openShift = new OpenShift(client);
    this.informers = new Informers(config.watchesNodes());
    this.podPolicy = config.podPolicy();
    this.renewals = new RollingRestartLimit(config.maxRollingRestarts());
    var applied = new AppliedObjects();
    this.observer =
        new Observer(client, informers, new MemberCalls(client, stores), applied, clock);
    this.actor = new StepExecutor(client, stores, informers, applied);
    this.ownership = new Ownership(client, informers);
    this.events = new EventRecorder(client, config.identity());
  }

  @Override
  public List<EventSource<?, StoreCluster>> prepareEventSources(
      EventSourceContext<StoreCluster> context) {
    return informers.start(context);
  }

  @Override
  public UpdateControl<StoreCluster> reconcile(StoreCluster cached, Context<StoreCluster> context) {
    renewals.takeOver(() -> context.getPrimaryCache().list());
    ResourceID id = ResourceID.fromResource(cached);
    StoreCluster cluster = newest(id, cached);
    String namespace = cluster.getMetadata().getNamespace();
    ClusterSettings settings = ClusterSettings.of(cluster).under(podPolicy);
    if (context.isPrimaryResourceDeleted() || cluster.isMarkedForDeletion()) {
      forget(id);
      observer.forget(settings.uid());
      if (!context.isPrimaryResourceDeleted() && cluster.hasFinalizer(Labels.FINALIZER)) {
        ownership.finalizeDeletion(settings);
      } else if (!cluster.isMarkedForDeletion() && !context.isPrimaryResourceFinalStateUnknown()) {
        // An orphaning deletion would have set a deletion timestamp on the cluster.
        ownership.collectVolumes(settings);
      }
      return UpdateControl.noUpdate();
    }
    RejectedSteps refused = refusals.computeIfAbsent(id, _ -> new RejectedSteps());
    // This includes the Pods of a previous cluster with the same name, which may be adopted.
    List<Pod> pods = informers.pods(namespace, id.getName());
    TlsState encryption =
        bundles
            .computeIfAbsent(id, _ -> new CertificateBundles(client))
            .keep(settings, pods, clock.instant());
    settings = settings.onOpenShift(openShift.isDetected());
    settings =
        lastSettings.merge(
            id, settings.trusting(encryption.authorities()), ClusterSettings::orIfChanged);
    ClusterView view = observer.observe(cluster, settings, encryption, refused.at(clock.instant()));
    Decision decision = decide(id, settings, view.observed());
    Step step = decision.step();
    StoreClusterStatus before = cluster.getStatus();
    StepOutcome outcome =
        refused.record(
            step,
            actor.perform(settingsFor(step, settings, view, before), view, step),
            clock.instant());
    StepResult taken = taken(decision, outcome);
    StoreClusterStatus status =
        StatusBuilder.of(settings, view, taken, cluster.getMetadata().getGeneration(), before);
    metrics.reconciled(id, ClusterFigures.of(settings.desired(), view, status), step, outcome);
    log(id, step, outcome);
    events.recordStep(cluster, step, outcome);
    // After a write, the next reconciliation starts immediately and can save minor changes.
    boolean canWait =
        outcome instanceof StepOutcome.Made
            && before != null
            && (step instanceof Step.SaveRequest || essentials(status).equals(essentials(before)));
    boolean saved = canWait || status.equals(before) || save(id, cluster, status);
    if (saved) {
      events.warn(cluster, status);
    }
    return UpdateControl.<StoreCluster>noUpdate()
        .rescheduleAfter(
            isStarting(view.observed(), step) ? WHILE_STARTING : pause(step, outcome, saved));
  }

  /// Marks the status as stale when reconciliation keeps failing.
  @Override
  public ErrorStatusUpdateControl<StoreCluster> updateErrorStatus(
      StoreCluster cached, Context<StoreCluster> context, Exception cause) {
    if (context.getRetryInfo().map(RetryInfo::getAttemptCount).orElse(0) >= QUIET_FAILURES) {
      ResourceID id = ResourceID.fromResource(cached);
      StoreCluster cluster = newest(id, cached);
      StoreClusterStatus status = ErrorStatus.of(cluster, cause, clock.instant());
      metrics.failed(id, status);
      if (!status.equals(cluster.getStatus()) && save(id, cluster, status)) {
        events.warn(cluster, status);
      }
    }
    return ErrorStatusUpdateControl.defaultErrorProcessing();
  }

  /// While the spec would produce an invalid Pod, a missing Pod is created from the last accepted
  /// settings.
  private static ClusterSettings settingsFor(
      Step step, ClusterSettings wanted, ClusterView view, @Nullable StoreClusterStatus status) {
    String accepted = status == null ? null : status.acceptedPod();
    boolean fails = step instanceof Step.CreatePod && !view.observed().refused().pod().isEmpty();
    return fails && accepted != null ? wanted.ofPodText(accepted) : wanted;
  }

  /// The parts of the status that users and tools act on.
  private static List<?> essentials(StoreClusterStatus status) {
    return Arrays.asList(
        status.observedGeneration(),
        status.phase(),
        status.verdict(),
        status.readyReplicas(),
        status.votingMembers(),
        status.acceptedPod(),
        status.highestRevision(),
        Objects.requireNonNullElse(status.conditions(), List.<Condition>of()).stream()
            .map(each -> each.getStatus() + each.getReason())
            .toList());
  }

  private static boolean isStarting(ObservedState observed, Step step) {
    ClusterRecord.Operation operation = observed.clusterRecord().operation();
    return step instanceof Step.Wait
        && operation != null
        && Duration.between(operation.startedAt(), observed.now()).abs().compareTo(QUICK_START) < 0;
  }

  private Decision decide(ResourceID id, ClusterSettings settings, ObservedState observed) {
    Decision decision = Planner.next(settings.desired(), observed);
    return new Decision(
        renewals.admit(id, observed.clusterRecord(), decision.step()), decision.objections());
  }

  private void forget(ResourceID id) {
    renewals.forget(id);
    metrics.forget(id);
    written.remove(id);
    logged.remove(id);
    refusals.remove(id);
    bundles.remove(id);
    lastSettings.remove(id);
  }

  private static StepResult taken(Decision decision, StepOutcome outcome) {
    return switch (outcome) {
      case StepOutcome.Refused(String why) -> {
        var objections = new ArrayList<>(decision.objections());
        objections.add(new Decision.Objection(decision.step(), why));
        yield new StepResult(decision.step(), objections, "");
      }
      case StepOutcome.Conflict(String why) ->
          new StepResult(decision.step(), decision.objections(), why);
      case StepOutcome.NotMade(String why) ->
          new StepResult(decision.step(), decision.objections(), why);
      case StepOutcome.Made _, StepOutcome.Nothing _ ->
          new StepResult(decision.step(), decision.objections(), "");
    };
  }

  private StoreCluster newest(ResourceID id, StoreCluster cached) {
    StoreCluster last = written.get(id);
    if (last == null || !last.getMetadata().getUid().equals(cached.getMetadata().getUid())) {
      return cached;
    }
    return version(last) > version(cached) ? last : cached;
  }

  private static long version(StoreCluster cluster) {
    return Long.parseLong(cluster.getMetadata().getResourceVersion());
  }

  /// Uses optimistic locking, so a decision that was based on a stale version writes nothing.
  private boolean save(ResourceID id, StoreCluster cluster, StoreClusterStatus status) {
    var changed = new StoreCluster();
    changed.setMetadata(cluster.getMetadata());
    changed.setSpec(cluster.getSpec());
    changed.setStatus(status);
    try {
      written.put(id, client.resource(changed).updateStatus());
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_CONFLICT
          || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        written.remove(id);
        return false;
      }
      throw e;
    }
  }

  private static Duration pause(Step step, StepOutcome outcome, boolean saved) {
    if (!saved) {
      return WHILE_WAITING;
    }
    return switch (outcome) {
      case StepOutcome.Made _ -> AFTER_A_WRITE;
      case StepOutcome.Refused _ -> AFTER_A_WRITE;
      case StepOutcome.Conflict _, StepOutcome.NotMade _ -> AFTER_A_REFUSAL;
      case StepOutcome.Nothing _ ->
          step instanceof Step.SaveClusterRecord
              ? AFTER_A_WRITE
              : step instanceof Step.Done ? STABLE_POLL_INTERVAL : WHILE_WAITING;
    };
  }

  /// Logs one line per step. A repeated wait is logged once.
  private void log(ResourceID id, Step step, StepOutcome outcome) {
    String text = step.getClass().getSimpleName() + ": " + step.reason();
    String result =
        switch (outcome) {
          case StepOutcome.Refused(String why) -> "; rejected by Kubernetes: " + why;
          case StepOutcome.Conflict(String why) -> "; failed: " + why;
          case StepOutcome.NotMade(String why) -> "; failed: " + why;
          case StepOutcome.Made _, StepOutcome.Nothing _ -> "";
        };
    boolean quiet = step instanceof Step.Wait || step instanceof Step.Done || !result.isEmpty();
    if (!(text + result).equals(logged.put(id, text + result)) || !quiet) {
      LOG.info(
          "{}/{} {}{}", id.getNamespace().orElse(""), id.getName(), subject(step) + text, result);
    }
  }

  private static String subject(Step step) {
    String member = step.member();
    return member.isEmpty() ? "" : member + " ";
  }
}
