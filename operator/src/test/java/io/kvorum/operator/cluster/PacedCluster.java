package io.kvorum.operator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.crds.StoreState;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.EventRecorder;
import io.kvorum.operator.kubernetes.InstalledCrds;
import io.kvorum.operator.kubernetes.KubernetesClients;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.operator.users.UserReconciler;
import io.kvorum.operator.workarounds.CheckedHttpClient;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The loop of one among a thousand clusters. It gets a pass only when its pause is over, a Pod has
/// changed, or a check has found a change. The clock jumps to the next of those.
final class PacedCluster implements AutoCloseable {
  private static final int CLUSTERS = 1_000;
  private static final int MAX_TURNS = 1_000;
  private static final KubernetesClient UNCONNECTED = KubernetesClients.of(Config.empty());

  Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private final InstantSource clock = () -> now;
  final InMemoryApi api = new InMemoryApi(clock);
  final CheckedMembers members = new CheckedMembers();

  /// Whether the scheduler finds a node for a new Pod.
  boolean hasNodes = true;

  int passes;
  int checks;

  /// Each has the method and the path, and ends with `LIST` if it is one.
  final List<String> requests = new ArrayList<>();

  private final KubernetesClient client = CheckedHttpClient.wrap(UNCONNECTED, api);
  private @Nullable ManagedCluster managed;
  private Instant nextPass = now;
  private Instant nextCheck = now;
  private Duration betweenChecks = Duration.ZERO;
  private List<Pod> pods = List.of();

  PacedCluster() {
    api.faults =
        request -> {
          boolean lists = String.valueOf(request.uri().getQuery()).contains("limit=");
          requests.add(request.method() + " " + request.uri().getPath() + (lists ? " LIST" : ""));
          return Optional.empty();
        };
  }

  void create(String fields) {
    api.create(
        StoreCluster.class,
        "metadata: {name: demo}\nspec: {tls: {peer: {source: None}, client: {source: None}}, %s}"
            .formatted(fields));
    managed =
        new ManagedCluster(
            new ManagedCluster.Shared(
                client,
                api,
                new InstalledCrds(client),
                new UserReconciler(client, new EventRecorder(client, "test")),
                PodPolicy.DEFAULT,
                () -> new AdminClient(new SeenRevisions(), () -> {}),
                new EventRecorder(client, "test"),
                new OperatorMetrics(clock),
                () -> CLUSTERS,
                clock.withZone(ZoneOffset.UTC)),
            object());
  }

  void form(String fields) {
    create(fields);
    runUntil(() -> ConditionList.holds(status().conditions(), ConditionType.READY));
  }

  void edit(String fields) {
    api.patch(StoreCluster.class, "demo", "spec: {%s}".formatted(fields));
    nextPass = now;
  }

  void forgetWork() {
    passes = 0;
    checks = 0;
    requests.clear();
  }

  StoreClusterStatus status() {
    return Objects.requireNonNullElse(object().getStatus(), StoreClusterStatus.EMPTY);
  }

  ClusterRecord record() {
    return Observer.clusterRecord(
        api.get(StoreState.class, "default", "demo").orElse(null), object().getMetadata().getUid());
  }

  private StoreCluster object() {
    return api.list(StoreCluster.class).getFirst();
  }

  void runFor(Duration time) {
    Instant end = now.plus(time);
    runUntil(() -> next().isAfter(end));
    now = end;
  }

  void runUntil(BooleanSupplier done) {
    for (int turn = 0; !done.getAsBoolean(); turn++) {
      assertThat(turn).as(() -> "the turns until " + status()).isLessThan(MAX_TURNS);
      now = next();
      takeTurn(Objects.requireNonNull(managed));
    }
  }

  private Instant next() {
    if (!pods.equals(api.list(Pod.class))) {
      nextPass = now;
    }
    return nextCheck.isBefore(nextPass) ? nextCheck : nextPass;
  }

  private void takeTurn(ManagedCluster loop) {
    if (now.isBefore(nextPass)) {
      checks++;
      nextCheck = now.plus(betweenChecks);
      nextPass = loop.memberCheck().findsChange() ? now : nextPass;
      return;
    }
    passes++;
    pods = api.list(Pod.class);
    Pace.Pause pause = loop.reconcile(object(), this::save);
    betweenChecks = pause.betweenChecks();
    nextCheck = now.plus(betweenChecks);
    nextPass = now.plus(pause.length());
    api.list(Pod.class).stream().filter(pod -> pod.getStatus() == null).forEach(this::schedule);
  }

  private boolean save(StoreClusterStatus status) {
    var changed = new StoreCluster();
    changed.setMetadata(object().getMetadata());
    changed.setStatus(status);
    client.resource(changed).updateStatus();
    return true;
  }

  private void schedule(Pod pod) {
    String name = pod.getMetadata().getName();
    api.patch(
        Pod.class,
        name,
        hasNodes
            ? """
            spec: {nodeName: node-of-%s}
            status: {phase: Running, podIP: %s, conditions: [{type: Ready, status: 'True'}]}
            """
                .formatted(name, members.start(name))
            : """
            status:
              phase: Pending
              conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable}]
            """);
  }

  @Override
  public void close() {
    Optional.ofNullable(managed).ifPresent(ManagedCluster::close);
    members.close();
  }
}
