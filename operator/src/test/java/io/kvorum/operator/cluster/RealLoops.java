package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.IndexerResourceCache;
import io.kvorum.crds.StoreBackup;
import io.kvorum.crds.StoreBackupSchedule;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreOperation;
import io.kvorum.crds.StoreUser;
import io.kvorum.operator.backup.BackupClusters;
import io.kvorum.operator.backup.BackupMetrics;
import io.kvorum.operator.backup.BackupReconciler;
import io.kvorum.operator.backup.ScheduleReconciler;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.InstalledCrds;
import io.kvorum.operator.kubernetes.WriteGuard;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.operator.users.UserReconciler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// The real reconcilers of all kinds, with their observer and executor, in one thread under one
/// clock. They talk to an [InMemoryApi] and to [FakeMembers]. This class plays the SDK, the
/// scheduler, the kubelet and the Job controller.
final class RealLoops implements AutoCloseable {
  static final String CLUSTER = "storeclusters/demo";

  private static final Duration ROUND = Duration.ofSeconds(5);
  private static final int MAX_ROUNDS = 2_000;

  private final FakeMembers members;
  private final List<AdminClient> connections = new ArrayList<>();
  private final List<Runnable> controllers = new ArrayList<>();

  /// Certificates are checked by the real time, and some reconcilers keep to it.
  Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);

  private final InstantSource clock = () -> now;
  final InMemoryApi api = new InMemoryApi(clock);

  /// It has no gaps until a test refreshes it.
  final InstalledCrds crds = new InstalledCrds(api.client());

  /// Whether the scheduler finds a node for a new Pod.
  boolean hasNodes = true;

  boolean mayStall;

  /// Runs each pass. Without faults no pass throws.
  Consumer<Runnable> aroundPass = Runnable::run;

  RealLoops(FakeMembers members) {
    this.members = members;
    members.reset();
    restartOperator();
  }

  /// The new operator remembers nothing.
  void restartOperator() {
    close();
    var guard = new WriteGuard(api.client(), null, System::nanoTime);
    guard.openWhile(() -> true);
    KubernetesClient client = guard.client();
    var revisions = new SeenRevisions();
    var events = new EventRecorder(client, "test");
    var metrics = new OperatorMetrics(clock);
    var users = new UserReconciler(client, events);
    var clusters = new BackupClusters(client, PodPolicy.DEFAULT, revisions, Optional::empty);
    register(
        StoreCluster.class,
        new ClusterReconciler(
            new Informers(false),
            ClusterReconciler.STALE_AFTER,
            (_, count) ->
                new ManagedCluster.Shared(
                    client,
                    api,
                    crds,
                    users,
                    PodPolicy.DEFAULT,
                    () -> {
                      connections.add(new AdminClient(revisions, guard::check));
                      return connections.getLast();
                    },
                    events,
                    metrics,
                    count,
                    clock.withZone(ZoneOffset.UTC))));
    register(StoreUser.class, users);
    register(StoreOperation.class, new OperationReconciler(client));
    register(StoreBackup.class, new BackupReconciler(client, clusters, events, clock));
    register(
        StoreBackupSchedule.class,
        new ScheduleReconciler(
            client, clusters, events, new BackupMetrics(metrics.registry()), clock));
  }

  /// From now on a [Judge] of this model takes the cluster's steps, in place of the reconcilers.
  Judge judge(Judge.Model model) {
    close();
    connections.add(new AdminClient(new SeenRevisions(), () -> {}));
    var judge = new Judge(model, api, connections.getLast(), clock.withZone(ZoneOffset.UTC));
    controllers.add(judge::pass);
    return judge;
  }

  @SuppressWarnings("unchecked") // The proxies answer for objects of this type.
  private <T extends HasMetadata> void register(Class<T> type, Reconciler<T> reconciler) {
    Object cache =
        proxy(
            IndexerResourceCache.class,
            (method, arguments) ->
                method.equals("get")
                    ? api.get(type, "default", ((ResourceID) arguments[0]).getName())
                    : api.list(type));
    var context =
        (Context<T>)
            proxy(Context.class, (method, _) -> method.equals("getPrimaryCache") ? cache : false);
    controllers.add(() ->
        api.list(type).forEach(each -> aroundPass.accept(() -> pass(reconciler, each, context))));
  }

  private static Object proxy(Class<?> face, BiFunction<String, Object[], Object> answer) {
    return Proxy.newProxyInstance(
        face.getClassLoader(),
        new Class<?>[] {face},
        (_, method, arguments) -> answer.apply(method.getName(), arguments));
  }

  private <T extends HasMetadata> void pass(Reconciler<T> loop, T object, Context<T> context) {
    try {
      loop.reconcile(object, context);
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new AssertionError(e);
    } finally {
      requireNoStall();
    }
  }

  private void requireNoStall() {
    api.conditions()
        .forEach((key, conditions) -> {
          if (!mayStall && isTrue(find(conditions, "Stalled"))) {
            throw new AssertionError(key + " is Stalled: " + find(conditions, "Stalled"));
          }
        });
  }

  // ---- time

  void runUntil(BooleanSupplier done) {
    for (int round = 0; !done.getAsBoolean(); round++) {
      assertThat(round).as(() -> "the rounds until " + api.conditions()).isLessThan(MAX_ROUNDS);
      controllers.forEach(Runnable::run);
      now = now.plus(ROUND);
      runPlatform();
    }
  }

  void runFor(Duration time) {
    Instant end = now.plus(time);
    runUntil(() -> !now.isBefore(end));
  }

  /// Waits as Helm does.
  void awaitReady(String key) {
    runUntil(() ->
        holds(key, "Ready")
            && condition(key, "Ready").path("observedGeneration").asLong() == api.generation(key));
  }

  void edit(String fields) {
    api.patch(StoreCluster.class, "demo", "spec: {%s}".formatted(fields));
  }

  JsonNode condition(String key, String type) {
    return find(api.conditions().getOrDefault(key, MissingNode.getInstance()), type);
  }

  private static JsonNode find(JsonNode conditions, String type) {
    return conditions
        .valueStream()
        .filter(each -> each.path("type").asText().equals(type))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  boolean holds(String key, String type) {
    return isTrue(condition(key, type));
  }

  private static boolean isTrue(JsonNode condition) {
    return condition.path("status").asText().equals("True");
  }

  // ---- the platform

  private void runPlatform() {
    api.list(Pod.class).stream().filter(Pod::isMarkedForDeletion).forEach(api::remove);
    for (PersistentVolumeClaim claim : api.list(PersistentVolumeClaim.class)) {
      String name = claim.getMetadata().getName();
      Map<String, Quantity> size = claim.getSpec().getResources().getRequests();
      if (claim.isMarkedForDeletion() && api.get(Pod.class, "default", name).isEmpty()) {
        api.remove(claim);
      } else if (claim.getStatus() == null || !claim.getStatus().getCapacity().equals(size)) {
        api.patch(
            PersistentVolumeClaim.class,
            name,
            "status: {phase: Bound, capacity: {storage: '%s'}}".formatted(size.get("storage")));
      }
    }
    for (Job job : api.list(Job.class)) {
      api.create(
          Pod.class,
          "metadata: {name: %s, labels: {job-name: %1$s}, ownerReferences: [{uid: %s}]}\nspec: {}"
              .formatted(job.getMetadata().getName(), job.getMetadata().getUid()));
    }
    api.list(Pod.class).stream()
        .filter(pod -> pod.getSpec().getNodeName() == null)
        .forEach(pod -> api.patch(Pod.class, pod.getMetadata().getName(), next(pod)));
  }

  /// A Pod takes one round to get a node, and one to start.
  private String next(Pod pod) {
    String name = pod.getMetadata().getName();
    if (!hasNodes) {
      return "status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: no nodes available}]}";
    }
    if (pod.getStatus() == null || !pod.getStatus().getConditions().isEmpty()) {
      return "status: {phase: Pending, conditions: []}";
    }
    if (!pod.getMetadata().getLabels().containsKey(Labels.ROLE)) {
      String result =
          """
          {"kind": "Full", "name": "7-a", "clusterID": "c1", "timeline": "c1-2", "revision": %d}\
          """
              .formatted(members.revision);
      return "spec: {nodeName: any}\nstatus: {containerStatuses: [{name: store, state: {terminated: {exitCode: 0, message: '%s'}}}]}"
          .formatted(result);
    }
    return "spec: {nodeName: %s}\nstatus: {phase: Running, podIP: %s, conditions: [{type: Ready, status: 'True'}]}"
        .formatted("node-of-" + name, members.start(name));
  }

  @Override
  public void close() {
    controllers.clear();
    connections.forEach(AdminClient::close);
    connections.clear();
  }
}
