package io.kvorum.operator;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.OperatorException;
import io.javaoperatorsdk.operator.api.config.ConfigurationServiceOverrider;
import io.javaoperatorsdk.operator.api.config.ControllerConfigurationOverrider;
import io.javaoperatorsdk.operator.processing.retry.GenericRetry;
import io.kvorum.node.net.background.BackgroundFailures;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.dns.NameCache;
import io.kvorum.node.net.limits.HeapGrowth;
import io.kvorum.operator.backup.BackupClusters;
import io.kvorum.operator.backup.BackupMetrics;
import io.kvorum.operator.backup.BackupReconciler;
import io.kvorum.operator.backup.ScheduleReconciler;
import io.kvorum.operator.cluster.ClusterReconciler;
import io.kvorum.operator.cluster.OperationReconciler;
import io.kvorum.operator.cluster.WarmUp;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.InformerClient;
import io.kvorum.operator.kubernetes.InstalledCrds;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.kubernetes.OpenShift;
import io.kvorum.operator.kubernetes.Pages;
import io.kvorum.operator.kubernetes.WriteGuard;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.operator.workarounds.MonotonicRateLimiter;
import io.kvorum.operator.workarounds.Watches;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.ParameterException;

/// Starts the operator.
public final class Main {

  private static final Logger LOG = LoggerFactory.getLogger(Main.class);

  private static final Duration SHUTDOWN_LIMIT = Duration.ofSeconds(5);

  /// Listing a flood of objects can take minutes, and a restart would only begin again.
  private static final Duration SYNC_LIMIT = Duration.ofMinutes(15);

  /// The rate limit per cluster. It is above what replacing all members takes, because a change
  /// that hits the limit pauses for the rest of the period.
  private static final int PASSES_PER_PERIOD = 500;

  private static final Duration RATE_PERIOD = Duration.ofSeconds(10);
  private static final Duration FIRST_RETRY = Duration.ofMillis(500);
  private static final Duration LONGEST_RETRY = Duration.ofSeconds(30);
  private static final double RETRY_GROWTH = 2;

  /// Client retries delay the reconciliation, which is retried anyway.
  private static final int CLIENT_RETRIES = 2;

  private Main() {}

  public static void main(String[] arguments) {
    BackgroundFailures.exitAfter(failure -> LOG.error("unexpected error", failure));
    NameCache.disable();
    try {
      OperatorOptions options = OperatorOptions.parse(List.of(arguments), System.getenv());
      if (!options.printHelpIfAsked()) {
        run(options);
      }
    } catch (ParameterException e) {
      fail(2, e.getMessage() + "; --help lists the flags");
    } catch (StartupChecks.Missing
        | IOException
        | InterruptedException
        | KubernetesClientException e) {
      fail(1, "cannot start: " + e.getMessage());
    } catch (OperatorException e) {
      LOG.error("the operator cannot start: {}", e.getMessage(), e);
      System.exit(1);
    }
  }

  private static void fail(int exitCode, String message) {
    System.err.println("kvorum operator: " + message.replaceAll("\\s+", " "));
    System.exit(exitCode);
  }

  private static void run(OperatorOptions options)
      throws IOException, InterruptedException, StartupChecks.Missing {
    org.slf4j.bridge.SLF4JBridgeHandler.removeHandlersForRootLogger();
    org.slf4j.bridge.SLF4JBridgeHandler.install();
    Timers.every(
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("heap").daemon().factory()),
        1,
        TimeUnit.SECONDS,
        HeapGrowth.ofProcess(() -> 0)::poll);
    KubernetesClient unguarded = client();
    Thread warmUp = Thread.ofPlatform().name("warm-up").daemon().start(() -> WarmUp.run(unguarded));
    var guard =
        new WriteGuard(
            unguarded,
            options.electLeader() ? LeaderElection.LEASE_DURATION : null,
            System::nanoTime);
    KubernetesClient client = guard.client();
    var prerequisites = new StartupChecks(client, options);
    try {
      prerequisites.check();
    } catch (StartupChecks.Missing e) {
      // The image's AOT cache has what a start without an API server has loaded.
      warmUp.join();
      throw e;
    }
    boolean watchesNodes = prerequisites.mayWatchNodes();
    if (!watchesNodes) {
      LOG.info(
          "no permission to watch Nodes: zones are unknown, and node failures are detected late");
    }
    var leadership = new LeaderElection(client, options);
    var metrics = new OperatorMetrics(InstantSource.system());
    PodPolicy policy = options.podPolicy(OpenShift.isDetected(client));
    var revisions = new SeenRevisions();
    var reconciler =
        new ClusterReconciler(
            client,
            () -> new AdminClient(revisions, guard::check),
            options.reconcilerConfig(policy, watchesNodes),
            metrics);
    Operator operator = operator(guard, reconciler, leadership, options, metrics);
    registerBackups(
        operator,
        client,
        new BackupClusters(client, policy, revisions, leadership::leaseUid),
        options,
        metrics);
    InstalledCrds crds = reconciler.crds();
    var started = new AtomicBoolean();
    var health =
        new HealthServer(
            options,
            () ->
                !started.get()
                    || // No restart brings back the watch of a kind that was deleted.
                    ((crds.gaps().lackAKind() || Watches.areAlive(operator))
                        && !reconciler.hangs()
                        && !prerequisites.mayWatchMore()),
            started::get);
    health.serve(metrics);
    new MissingCrds(unguarded, options, leadership).await(crds);
    crds.follow(
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("crds").daemon().factory()));
    operator.start();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(operator, leadership), "stop"));
    // Only the readiness waits for it. The passes have begun.
    warmUp.join();
    started.set(true);
    LOG.info(
        "operator {} started; health on port {}; namespaces: {}",
        options.identity(),
        health.port(),
        options.namespaces().isEmpty() ? "all" : String.join(", ", options.namespaces()));
  }

  private static void registerBackups(
      Operator operator,
      KubernetesClient client,
      BackupClusters clusters,
      OperatorOptions options,
      OperatorMetrics metrics) {

    var events = new EventRecorder(client, options.identity());
    InstantSource clock = InstantSource.system();
    operator.register(
        new BackupReconciler(client, clusters, events, clock),
        overrider -> configure(overrider, options));
    operator.register(
        new ScheduleReconciler(
            client, clusters, events, new BackupMetrics(metrics.registry()), clock),
        overrider -> configure(overrider, options));
  }

  /// A signal is the normal way to stop, so the exit code is 0.
  private static void stop(Operator operator, LeaderElection leadership) {
    // Work that the stop interrupts must not keep the Lease from being released.
    Thread.setDefaultUncaughtExceptionHandler(null);
    leadership.stop(operator);
    Runtime.getRuntime().halt(0);
  }

  /// Builds the operator without starting it.
  static Operator operator(
      WriteGuard guard,
      ClusterReconciler reconciler,
      LeaderElection leadership,
      OperatorOptions options,
      OperatorMetrics metrics) {
    KubernetesClient client = guard.client();
    var operator =
        new Operator(overrider -> configure(overrider.withMetrics(metrics), client, leadership)) {
          @Override
          public void stop() {
            guard.close();
            super.stop();
          }

          // Passes begin before `start` ends. It holds this lock, so their writes wait for it.
          synchronized boolean awaitStart() {
            return getRuntimeInfo().isStarted();
          }
        };
    // The start ends when all caches are synced. A watch that reconnects only makes one lag, and
    // must not stop the repairs of all clusters.
    guard.openWhile(operator::awaitStart);
    operator.register(reconciler, overrider -> configure(overrider, options));
    operator.register(new OperationReconciler(client), overrider -> configure(overrider, options));
    operator.register(reconciler.users(), overrider -> configure(overrider, options));
    return operator;
  }

  private static KubernetesClient client() {
    Config config = new ConfigBuilder().withRequestRetryBackoffLimit(CLIENT_RETRIES).build();
    // With HTTP/2, retries stay on the connection to a lost API server until a ping fails. By then
    // the Lease has expired.
    config.setHttp2Disable(true);
    return KubernetesClients.forOperator(config);
  }

  private static void configure(
      ConfigurationServiceOverrider overrider, KubernetesClient client, LeaderElection leadership) {
    leadership.configure(overrider);
    overrider
        .withKubernetesClient(InformerClient.of(client))
        // One thread at most for each object. Clusters whose members hang would fill a fixed pool.
        .withExecutorService(Executors.newVirtualThreadPerTaskExecutor())
        // The client is still needed after the stop, to release the Lease.
        .withCloseClientOnStop(false)
        .withCacheSyncTimeout(SYNC_LIMIT)
        .withReconciliationTerminationTimeout(SHUTDOWN_LIMIT)
        .withUseSSAToPatchPrimaryResource(false);
  }

  private static void configure(
      ControllerConfigurationOverrider<?> overrider, OperatorOptions options) {
    overrider
        .withInformerListLimit(Pages.SIZE)
        .withRateLimiter(new MonotonicRateLimiter(RATE_PERIOD, PASSES_PER_PERIOD, System::nanoTime))
        .withRetry(
            new GenericRetry()
                .setInitialInterval(FIRST_RETRY)
                .setIntervalMultiplier(RETRY_GROWTH)
                .setMaxInterval(LONGEST_RETRY.toMillis())
                .withoutMaxAttempts());
    if (options.namespaces().isEmpty()) {
      overrider.watchingAllNamespaces();
    } else {
      overrider.settingNamespaces(options.namespaces());
    }
  }
}
