package io.kvorum.operator.cluster;

import com.google.common.base.Throwables;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.api.config.informer.Informer;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.ErrorStatusUpdateControl;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.RetryInfo;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.crds.Finding;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.node.net.background.Timers;
import io.kvorum.operator.cluster.status.ErrorStatus;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.kubernetes.ApiOutage;
import io.kvorum.operator.kubernetes.EditedOrStatusLost;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.InstalledCrds;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.users.UserReconciler;
import io.kvorum.operator.workarounds.Recreations;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Connects java-operator-sdk with one [ManagedCluster] for each StoreCluster.
///
/// It is also called for clusters that are being deleted, because only some need a finalizer.
@ControllerConfiguration(
    name = "storecluster",
    fieldManager = KubernetesClients.FIELD_MANAGER,
    triggerReconcilerOnAllEvents = true,
    generationAwareEventProcessing = false,
    informer = @Informer(onUpdateFilter = EditedOrStatusLost.class))
public final class ClusterReconciler implements Reconciler<StoreCluster> {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterReconciler.class);

  /// The number of consecutive failures before the status reports them. Brief API errors are
  /// normal.
  private static final int QUIET_FAILURES = 3;

  /// The same while the API server is away: three minutes, in which it may restart.
  private static final int QUIET_OUTAGES = 11;

  /// The time between the attempts of a cut-over while the API server is away.
  private static final Duration DURING_AN_OUTAGE = Duration.ofMillis(250);

  /// Twice the longest call to a member.
  public static final Duration STALE_AFTER = Duration.ofMinutes(1);

  /// Only a restart ends a pass that has been stale this many times over.
  private static final int HANG_FACTOR = 5;

  /// What the reconciler needs to know of the operator's flags and permissions.
  ///
  /// @param identity the operator's name in Events
  /// @param staleAfter how long a pass may run before the status is marked as stale
  public record Config(
      String identity, PodPolicy podPolicy, boolean watchesNodes, Duration staleAfter) {}

  private final Informers informers;
  private final ManagedCluster.Shared shared;
  private final Map<ResourceID, ManagedCluster> clusters = new ConcurrentHashMap<>();

  /// When each running pass began, by `System.nanoTime`.
  private final Map<ResourceID, Long> passes = new ConcurrentHashMap<>();

  /// The latest resource version of each cluster whose status was written, until the cache has it.
  /// The SDK could cache the write, but its cleanup after a new list can deadlock the controller.
  private final Map<ResourceID, String> latestVersions = new ConcurrentHashMap<>();

  private final ReconcileLimit limit = new ReconcileLimit();
  private final MemberChecks checks = new MemberChecks();
  private final Recreations<StoreCluster> recreations = new Recreations<>();

  /// Apart from the watchdog, which may wait for the API server.
  private final ScheduledThreadPoolExecutor progressChecks =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().name("passes").daemon().factory());

  private final ScheduledThreadPoolExecutor watchdog =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().name("watchdog").daemon().factory());
  private final long staleNanos;

  public ClusterReconciler(
      KubernetesClient client,
      Supplier<AdminClient> stores,
      Config config,
      OperatorMetrics metrics) {
    this(
        new Informers(config.watchesNodes()),
        config.staleAfter(),
        (caches, count) ->
            new ManagedCluster.Shared(
                client,
                caches,
                new InstalledCrds(client),
                new UserReconciler(client, new EventRecorder(client, config.identity())),
                config.podPolicy(),
                stores,
                new EventRecorder(client, config.identity()),
                metrics,
                count,
                Clock.systemUTC()));
  }

  /// @param shared gets the informers and the number of clusters. A test has its own caches and
  ///   clock.
  ClusterReconciler(
      Informers informers,
      Duration staleAfter,
      BiFunction<ClusterCaches, IntSupplier, ManagedCluster.Shared> shared) {
    this.informers = informers;
    this.staleNanos = staleAfter.toNanos();
    this.shared = shared.apply(informers, clusters::size);
    watchdog.setRemoveOnCancelPolicy(true);
  }

  /// The reconciler of these clusters' StoreUsers.
  public UserReconciler users() {
    return shared.users();
  }

  /// What the passes know of the CRDs. The caller keeps it up to date.
  public InstalledCrds crds() {
    return shared.crds();
  }

  @Override
  public List<EventSource<?, StoreCluster>> prepareEventSources(
      EventSourceContext<StoreCluster> context) {
    var sources = new ArrayList<>(informers.start(context));
    sources.add(recreations.eventSource(context));
    sources.add(checks);
    return sources;
  }

  @Override
  public UpdateControl<StoreCluster> reconcile(
      StoreCluster cluster, Context<StoreCluster> context) {
    recreations.passBegins(cluster, context);
    ResourceID id = ResourceID.fromResource(cluster);
    ManagedCluster known = clusters.get(id);
    ReconcileLimit.Permit permit =
        known != null && known.isTimeCritical() ? limit.bypass() : limit.acquire(known == null);
    checks.end(id);
    Thread thread = Thread.currentThread();
    long began = System.nanoTime();
    passes.put(id, began);
    Timers.Timer progress =
        Timers.every(
            progressChecks,
            ReconcileLimit.SILENCE.toNanos() / 2,
            TimeUnit.NANOSECONDS,
            () ->
                permit.maybeRelease(
                    Duration.ofNanos(System.nanoTime() - began), silence(id, thread)));
    Timers.Timer alarm =
        Timers.every(watchdog, staleNanos, TimeUnit.NANOSECONDS, () -> reportHang(cluster));
    try {
      return ApiOutage.guard(() -> pass(cluster, context));
    } catch (ApiOutage e) {
      if (known == null || !known.isTimeCritical()) {
        throw e;
      }
      // The SDK would back off, while the source's clients wait.
      return UpdateControl.<StoreCluster>noUpdate().rescheduleAfter(DURING_AN_OUTAGE);
    } catch (StackOverflowError e) {
      // After an Error the SDK would never call again for this cluster.
      throw new IllegalStateException(e);
    } finally {
      alarm.cancel();
      passes.remove(id);
      progress.cancel();
      permit.release();
    }
  }

  private Duration silence(ResourceID id, Thread pass) {
    ManagedCluster managed = clusters.get(id);
    return managed == null ? Duration.ZERO : managed.silence(pass);
  }

  /// Whether a pass has run for so long that the operator should be restarted.
  public boolean hangs() {
    return passes.values().stream()
        .anyMatch(began -> System.nanoTime() - began > HANG_FACTOR * staleNanos);
  }

  private void reportHang(StoreCluster seen) {
    try {
      StoreCluster cluster = shared.client().resource(seen).get();
      if (cluster != null) {
        reportStale(cluster, ErrorStatus.failure(new TimeoutException("a pass does not end")));
      }
    } catch (RuntimeException | StackOverflowError e) {
      // One cluster's object must not stop the operator.
      LOG.warn(
          "cannot mark the status of {} as stale: {}",
          seen.getMetadata().getName(),
          e.getMessage());
    }
  }

  private void reportStale(StoreCluster cluster, Finding why) {
    StoreClusterStatus status = ErrorStatus.of(cluster, why, shared.clock().instant());
    shared.metrics().failed(ResourceID.fromResource(cluster), status);
    ManagedCluster.report(shared, cluster, status, each -> save(cluster, each));
  }

  private UpdateControl<StoreCluster> pass(StoreCluster cached, Context<StoreCluster> context) {
    StoreCluster cluster = latest(cached).orElse(null);
    if (cluster == null || (context.isPrimaryResourceDeleted() && stored(cached).isPresent())) {
      // Its last spec is unknown, or the SDK has passed its successor. So nothing more is deleted.
      Optional.ofNullable(clusters.remove(ResourceID.fromResource(cached)))
          .ifPresent(ManagedCluster::close);
      shared.metrics().forget(ResourceID.fromResource(cached));
      return UpdateControl.noUpdate();
    }
    ManagedCluster managed = managed(cluster);
    if (context.isPrimaryResourceDeleted() || cluster.isMarkedForDeletion()) {
      Optional<Duration> delay =
          context.isPrimaryResourceDeleted() ? Optional.empty() : managed.rollBack(cluster);
      if (delay.isPresent()) {
        return UpdateControl.<StoreCluster>noUpdate().rescheduleAfter(delay.get());
      }
      clusters.remove(ResourceID.fromResource(cluster));
      try (managed) {
        managed.delete(
            cluster,
            !cluster.isMarkedForDeletion() && !context.isPrimaryResourceFinalStateUnknown());
      }
      if (!context.isPrimaryResourceDeleted()) {
        reportStale(cluster, ErrorStatus.DELETED);
      }
      return UpdateControl.noUpdate();
    }
    Pace.Pause pause = managed.reconcile(cluster, status -> save(cluster, status));
    checks.begin(ResourceID.fromResource(cluster), pause, managed.memberCheck()::findsChange);
    return UpdateControl.<StoreCluster>noUpdate().rescheduleAfter(pause.length());
  }

  /// A deletion follows the retention policy that the API server has now.
  private Optional<StoreCluster> latest(StoreCluster cached) {
    ResourceID id = ResourceID.fromResource(cached);
    String version = latestVersions.remove(id);
    if (cached.isMarkedForDeletion()) {
      return stored(cached);
    }
    if (version == null || version.equals(cached.getMetadata().getResourceVersion())) {
      return Optional.of(cached);
    }
    Optional<StoreCluster> stored = stored(cached);
    stored.ifPresent(there -> latestVersions.put(id, there.getMetadata().getResourceVersion()));
    return Optional.of(stored.orElse(cached));
  }

  private Optional<StoreCluster> stored(StoreCluster cached) {
    return Optional.ofNullable(shared.client().resource(cached).get())
        .filter(there -> there.getMetadata().getUid().equals(cached.getMetadata().getUid()));
  }

  /// A cluster may have been deleted and created again between two calls.
  private ManagedCluster managed(StoreCluster cluster) {
    ResourceID id = ResourceID.fromResource(cluster);
    ManagedCluster before = clusters.get(id);
    if (before != null && !before.manages(cluster)) {
      before.close();
      clusters.remove(id);
    }
    return clusters.computeIfAbsent(id, _ -> new ManagedCluster(shared, cluster));
  }

  /// Marks the status as stale when reconciliation keeps failing.
  @Override
  public ErrorStatusUpdateControl<StoreCluster> updateErrorStatus(
      StoreCluster cluster, Context<StoreCluster> context, Exception cause) {
    boolean isOutage =
        Throwables.getCausalChain(cause).stream().anyMatch(ApiOutage.class::isInstance);
    int quiet = isOutage ? QUIET_OUTAGES : QUIET_FAILURES;
    if (context.getRetryInfo().map(RetryInfo::getAttemptCount).orElse(0) >= quiet) {
      latest(cluster).ifPresent(there -> reportStale(there, ErrorStatus.failure(cause)));
    }
    return ErrorStatusUpdateControl.defaultErrorProcessing();
  }

  /// A conflict is not retried: the status may be that of an older spec.
  private boolean save(StoreCluster cluster, StoreClusterStatus status) {
    var changed = new StoreCluster();
    changed.setMetadata(cluster.getMetadata());
    changed.setSpec(cluster.getSpec());
    changed.setStatus(status);
    try {
      StoreCluster saved = shared.client().resource(changed).updateStatus();
      latestVersions.put(
          ResourceID.fromResource(cluster), saved.getMetadata().getResourceVersion());
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_CONFLICT
          || e.getCode() == HttpURLConnection.HTTP_NOT_FOUND) {
        return false;
      }
      throw e;
    }
  }
}
