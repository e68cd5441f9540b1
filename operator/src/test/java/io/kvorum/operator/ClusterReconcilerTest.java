package io.kvorum.operator;

import static io.kvorum.operator.SdkTimers.skipUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.fabric8.mockwebserver.http.Response;
import io.fabric8.mockwebserver.http.WebSocket;
import io.fabric8.mockwebserver.http.WebSocketListener;
import io.javaoperatorsdk.operator.Operator;
import io.kvorum.crds.ConditionType;
import io.kvorum.crds.Health;
import io.kvorum.crds.Reason;
import io.kvorum.crds.StoreCluster;
import io.kvorum.crds.StoreClusterStatus;
import io.kvorum.operator.cluster.ClusterReconciler;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.kubernetes.ConditionList;
import io.kvorum.operator.kubernetes.StoreStates;
import io.kvorum.operator.kubernetes.WriteGuard;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.ObservedState.BootstrapState;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.objects.Labels;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.testkit.Await;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The whole operator, with its caches, against an API server that fails.
final class ClusterReconcilerTest {
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String WATCH = "GET .*/storeclusters\\?.*watch=true.*";
  private static final String STATUS = "PUT .*/storeclusters/demo/status";

  /// Answers that are given once, each to the first request that matches.
  private final Queue<Incident> incidents = new ConcurrentLinkedQueue<>();

  @AutoClose private final CrudServer server = new CrudServer(this::fault);

  private final OperatorMetrics metrics = new OperatorMetrics(InstantSource.system());

  private Duration staleAfter = ClusterReconciler.STALE_AFTER;

  /// Sees each request first, on the server's only thread.
  private volatile Consumer<RecordedRequest> onRequest = _ -> {};

  /// If not empty, the caches get this list of StoreClusters and no news.
  private volatile String staleList = "";

  /// Whether a status can be written although the list is stale.
  private volatile boolean acceptsStatus;

  /// The requests with such a path hang until the release. They do so in the client, because the
  /// server has one thread.
  private volatile String hanging = "";

  private final AtomicInteger held = new AtomicInteger();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();

  record Incident(String request, MockResponse answer) {}

  @BeforeEach
  void serveStatuses() {
    server.expectCustomResource(
        CustomResourceDefinitionContext.fromCustomResourceType(StoreCluster.class));
  }

  private Optional<MockResponse> fault(RecordedRequest request) {
    onRequest.accept(request);
    String line = request.getMethod() + " " + request.getPath();
    for (Incident incident : List.copyOf(incidents)) {
      if (line.matches(incident.request()) && incidents.remove(incident)) {
        return Optional.of(incident.answer());
      }
    }
    if (!staleList.isEmpty() && line.contains("/storeclusters?")) {
      return Optional.of(line.matches(WATCH) ? watch(_ -> {}) : ok(staleList));
    }
    if (!staleList.isEmpty() && !acceptsStatus && line.matches(STATUS)) {
      return Optional.of(failure(409));
    }
    return line.startsWith("PATCH") ? Optional.of(failure(422)) : Optional.empty();
  }

  private static String status(int code) {
    return Serialization.asJson(
        new StatusBuilder()
            .withStatus("Failure")
            .withCode(code)
            .withMessage("words of " + code)
            .build());
  }

  private static MockResponse failure(int code) {
    return new MockResponse().setResponseCode(code).setBody(status(code));
  }

  private static MockResponse ok(String body) {
    return new MockResponse().setResponseCode(200).setBody(body);
  }

  /// A watch that tells nothing but this.
  private static MockResponse watch(Consumer<WebSocket> news) {
    return new MockResponse()
        .withWebSocketUpgrade(
            new WebSocketListener() {
              @Override
              public void onOpen(WebSocket socket, Response opened) {
                news.accept(socket);
              }
            });
  }

  static Stream<Named<Incident>> incidents() {
    String tooOld = "{\"type\":\"ERROR\",\"object\":%s}".formatted(status(410));
    return Stream.of(
        Named.of("a conflict", new Incident(STATUS, failure(409))),
        Named.of(
            "too many requests", new Incident(STATUS, failure(429).setHeader("Retry-After", "1"))),
        Named.of(
            "a slow failure",
            new Incident(
                "GET .*/services/demo-peer", failure(503).setBodyDelay(Duration.ofMillis(50)))),
        Named.of("a watch that ends", new Incident(WATCH, watch(each -> each.close(1000, "")))),
        Named.of("a watch that is too old", new Incident(WATCH, watch(each -> each.send(tooOld)))));
  }

  @ParameterizedTest
  @MethodSource("incidents")
  void cluster_isSeen_andTheRejectionIsTold(Incident incident) {
    incidents.add(incident);
    awaitCause("{}", "words of 422", _ -> {});
    assertThat(incidents).isEmpty();
  }

  @Test
  void passThatFails_isTold() throws IOException {
    awaitCause("{size: much}", "NumberFormatException", _ -> {});

    assertThat(new String(metrics.page(), StandardCharsets.UTF_8))
        .containsPattern("reconcile_duration_seconds_count.*\"demo\".*\"error\"} [1-9]")
        .containsPattern("reconcile_duration_seconds_count.*\"demo\".*\"success\"} 0");
  }

  @Test
  void copyOfAVolume_isNoDataOfAnEarlierCluster() {
    var earlier = Demo.settingsWithUid("earlier");
    awaitCause(
        "{}",
        "words of 422",
        client ->
            client
                .resource(ClusterObjects.volume(earlier, "demo-1-backup", 1, Scheme.HTTP))
                .create());
  }

  /// The SDK empties its caches before it waits for the passes that still run.
  @Test
  void stop_letsNoRunningPassWrite() {
    hanging = ".*/secrets/.*";
    try (KubernetesClient client = client()) {
      ClusterSettings settings =
          ClusterSettings.of(
              client.resource(Demo.cluster("paused: true")).create(), PodPolicy.DEFAULT);
      client.resource(Demo.member(settings)).create();
      var writes = new ConcurrentLinkedQueue<String>();
      onRequest =
          request -> {
            if (!request.getMethod().equals("GET") && !request.getPath().contains("dryRun")) {
              writes.add(request.getPath() + " " + request.getUtf8Body());
            }
          };
      Operator operator = start(client, metrics);
      ExecutorService passes =
          operator.getConfigurationService().getExecutorServiceManager().reconcileExecutorService();
      Await.until("a pass runs", BOUND, () -> held.get() > 0);
      var stop = CompletableFuture.runAsync(operator::stop, Thread::startVirtualThread);
      Await.until("the caches are emptied", BOUND, passes::isShutdown);
      released.complete(true);
      stop.join();

      assertThat(writes).isEmpty();
    }
  }

  /// A Service that got its owner back would be collected, although the members go on running.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void orphaningDeletionThatTheCacheLacks_givesNoObjectAnOwner(boolean isOver) {
    StoreCluster cluster = Demo.cluster("");
    cluster.getMetadata().setFinalizers(isOver ? List.of() : List.of("orphan"));

    assertThat(
            patchesAfter(
                client -> client.resource(cluster).create(),
                client -> client.resource(cluster).delete()))
        .isEmpty();
  }

  @Test
  void editThatTheCacheLacks_stopsOnlyIrreversibleSteps() {
    assertThat(
            patchesAfter(
                client -> client.resource(Demo.cluster("")).create(),
                client -> client.resource(Demo.cluster("paused: true")).update()))
        .anyMatch(path -> path.contains("/services/"))
        .noneMatch(path -> path.contains("/configmaps/"));
  }

  @Test
  void retainThatTheCacheLacks_keepsTheVolumesOfADeletedCluster() {
    StoreCluster cluster = Demo.cluster("storage: {retention: {whenDeleted: Delete}}");
    cluster.addFinalizer(Labels.FINALIZER);

    List<String> patches =
        patchesAfter(
            client -> {
              var settings =
                  ClusterSettings.of(client.resource(cluster).create(), PodPolicy.DEFAULT);
              client.resource(ClusterObjects.volume(settings, "demo-1", 1, Scheme.HTTP)).create();
              client.resource(cluster).delete();
            },
            client -> {
              StoreCluster there = client.resource(cluster).get();
              there.setSpec(Demo.cluster("storage: {retention: {whenDeleted: Retain}}").getSpec());
              client.resource(there).update();
            });

    assertThat(patches).isNotEmpty().allMatch(path -> path.contains("/storeclusters/"));
  }

  @Test
  void cacheThatLacksTheOperatorsStatus_isBypassed() {
    acceptsStatus = true;
    run(
        client -> {
          client.resource(Demo.cluster("paused: true")).create();
          staleList =
              Serialization.asJson(client.resources(StoreCluster.class).inAnyNamespace().list());
        },
        (client, operator) -> {
          var cluster = client.resource(Demo.cluster("paused: true, replicas: 5"));
          skipUntil(operator, "it has a status", () -> cluster.get().getStatus() != null);
          Await.until("the edit meets no conflict", BOUND, () -> cluster.unlock().update() != null);

          skipUntil(
              operator,
              "the edit is observed",
              () -> Objects.equals(cluster.get().getStatus().observedGeneration(), 2L));
        });
  }

  /// What the first passes patch, if the StoreCluster changes just after it was cached.
  private List<String> patchesAfter(
      Consumer<KubernetesClient> before, Consumer<KubernetesClient> change) {
    var patches = new ConcurrentLinkedQueue<String>();
    run(
        client -> {
          before.accept(client);
          staleList =
              Serialization.asJson(client.resources(StoreCluster.class).inAnyNamespace().list());
          change.accept(client);
          onRequest =
              request -> {
                if (request.getMethod().equals("PATCH")) {
                  patches.add(request.getPath());
                }
              };
        },
        (_, operator) ->
            skipUntil(
                operator,
                "three passes have acted or ended",
                () ->
                    patches.size() >= 3
                        || new String(metrics.page(), StandardCharsets.UTF_8)
                            .lines()
                            .anyMatch(line ->
                                line.matches(
                                    ".*reconcile_duration_seconds_count.*demo.* ([3-9]|\\d\\d).*"))));
    return List.copyOf(patches);
  }

  /// More of them hang than may start at once, and they began first.
  @Test
  @Tag("slow")
  void clustersWhosePassesHang_holdUpNoOther() {
    int blocked = 5;
    hanging = ".*/secrets/blocked.*";
    run(
        client -> {
          for (int i = 0; i < blocked; i++) {
            StoreCluster cluster = Demo.cluster("");
            cluster.getMetadata().setName("blocked" + i);
            client.resource(cluster).create();
          }
        },
        (client, operator) -> {
          Await.until("all passes hang", BOUND, () -> held.get() == blocked);
          client.resource(Demo.cluster("")).create();
          skipUntil(operator, "the other has a status", () -> statusOf(client).health() != null);
          var threads = operator.getConfigurationService().getExecutorService();
          assertThat(threads.submit(() -> Thread.currentThread().isVirtual()))
              .as("no pool limits the passes that hang")
              .succeedsWithin(BOUND)
              .isEqualTo(true);
        });
  }

  @Test
  void passThatHangs_marksTheStatusAsStale() {
    hanging = ".*/secrets/.*";
    staleAfter = Duration.ofMillis(200);
    awaitCause("{}", "a pass does not end", _ -> {});
  }

  @Test
  void objectsThatTheCachesLack_areNotReportedAsLost() {
    run(
        client -> {
          StoreCluster cluster = client.resource(Demo.cluster("paused: true")).create();
          ClusterSettings settings = ClusterSettings.of(cluster, PodPolicy.DEFAULT);
          StoreStates.write(
              client,
              null,
              ClusterObjects.metadata(settings, "demo").build(),
              ClusterRecord.NONE.formed("a1"));
          client.resource(Demo.member(settings)).create();
          incidents.add(
              new Incident(
                  "GET .*/storemembers.*",
                  ok("{\"metadata\":{\"resourceVersion\":\"1\"},\"items\":[]}")));
          incidents.add(new Incident("GET .*/storemembers.*watch=true.*", watch(_ -> {})));
        },
        (client, operator) -> {
          skipUntil(operator, "there is a status", () -> statusOf(client).health() != null);
          assertThat(statusOf(client).replicas()).isEqualTo(1);
          assertThat(statusOf(client).toString()).doesNotContain("DataLost");
        });
  }

  @Test
  void deletedClusterThatAFinalizerKeeps_hasAnUnknownHealth() {
    run(
        client -> {
          StoreCluster cluster = Demo.cluster("");
          cluster.addFinalizer("example.com/other");
          client.resource(client.resource(cluster).create()).delete();
        },
        (client, operator) ->
            skipUntil(
                operator,
                "it is Unknown",
                () ->
                    statusOf(client).health() == Health.UNKNOWN
                        && ConditionList.hasReason(
                            statusOf(client).conditions(),
                            ConditionType.READY,
                            Reason.TERMINATING)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"lastSerial", "unknown"})
  void unreadableRecord_isRebuilt(String field) {
    run(
        client -> {
          ClusterSettings settings =
              ClusterSettings.of(client.resource(Demo.cluster("")).create(), PodPolicy.DEFAULT);
          StoreStates.write(
              client, null, ClusterObjects.metadata(settings, "demo").build(), Map.of(field, "x"));
          client
              .resource(ClusterObjects.bootstrapState(settings, BootstrapState.EXISTING))
              .create();
        },
        (client, operator) -> {
          skipUntil(operator, "there is a status", () -> statusOf(client).health() != null);
          assertThat(statusOf(client).toString()).doesNotContain("ReconcileError");
          skipUntil(
              operator,
              "it is rebuilt",
              () ->
                  Objects.requireNonNull(StoreStates.get(client, "default", "demo"))
                      .getSpec()
                      .data()
                      .path("bootstrapped")
                      .asBoolean());
          assertThat(
                  Objects.requireNonNull(StoreStates.get(client, "default", "demo"))
                      .getSpec()
                      .data()
                      .path("unparsable")
                      .has(field))
              .isTrue();
        });
  }

  /// Without leader election, one controller's passes begin while another one still starts.
  @Test
  void write_duringTheStart_waitsForIt() {
    try (KubernetesClient client = client()) {
      var guard = new WriteGuard(client, null, System::nanoTime);
      var write = new FutureTask<>(guard::check, true);
      var writer = new Thread(write);
      var isFirst = new AtomicBoolean(true);
      onRequest =
          request -> {
            if (request.getPath().contains("/storeclusters") && isFirst.getAndSet(false)) {
              writer.start();
              Await.until("it has asked", BOUND, () -> writer.getState() != Thread.State.RUNNABLE);
            }
          };
      Operator operator = start(guard, metrics, staleAfter);
      try {
        assertThat(write).succeedsWithin(BOUND);
      } finally {
        operator.stop();
      }
    }
  }

  private static StoreClusterStatus statusOf(KubernetesClient client) {
    return Objects.requireNonNullElse(
        client.resource(Demo.cluster("")).get().getStatus(), StoreClusterStatus.EMPTY);
  }

  private KubernetesClient client() {
    Interceptor hold =
        new Interceptor() {
          @Override
          public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
            if (request.uri().getPath().matches(hanging)) {
              held.incrementAndGet();
              released.join();
            }
          }
        };
    return server.createClient(
        new SharedJson()
            .andThen(builder ->
                builder.withHttpClientBuilderConsumer(
                    http -> http.addOrReplaceInterceptor("hold", hold))));
  }

  private void run(
      Consumer<KubernetesClient> before, BiConsumer<KubernetesClient, Operator> meanwhile) {
    try (KubernetesClient client = client()) {
      client.getConfiguration().setRequestRetryBackoffLimit(0);
      client.getConfiguration().setWatchReconnectInterval(200);
      before.accept(client);
      Operator operator =
          start(new WriteGuard(client, null, System::nanoTime), metrics, staleAfter);
      try {
        meanwhile.accept(client, operator);
      } finally {
        released.complete(true);
        operator.stop();
      }
    }
  }

  private void awaitCause(String storage, String words, Consumer<KubernetesClient> before) {
    run(
        before,
        (client, operator) -> {
          var cluster =
              client
                  .resources(StoreCluster.class)
                  .load(
                      new ByteArrayInputStream(
                          """
                          apiVersion: kvorum.io/v1beta1
                          kind: StoreCluster
                          metadata: {name: demo, namespace: default}
                          spec: {version: "1", storage: %s}
                          """
                              .formatted(storage)
                              .getBytes(StandardCharsets.UTF_8)));
          cluster.create();

          skipUntil(
              operator,
              "Ready says " + words,
              () ->
                  Objects.requireNonNull(cluster.get().getStatus().conditions()).stream()
                      .anyMatch(each ->
                          each.getType().equals("Ready") && each.getMessage().contains(words)));
        });
  }

  static Operator start(KubernetesClient client, OperatorMetrics metrics, String... flags) {
    return start(
        new WriteGuard(client, null, System::nanoTime),
        metrics,
        ClusterReconciler.STALE_AFTER,
        flags);
  }

  private static Operator start(
      WriteGuard guard, OperatorMetrics metrics, Duration staleAfter, String... flags) {
    var arguments = new ArrayList<>(List.of(flags));
    arguments.add("--leader-elect=false");
    OperatorOptions options = OperatorOptions.parse(arguments, Map.of());
    KubernetesClient client = guard.client();
    var reconciler =
        new ClusterReconciler(
            client,
            () -> new AdminClient(new SeenRevisions(), guard::check),
            new ClusterReconciler.Config("test", PodPolicy.DEFAULT, true, staleAfter),
            metrics);
    Operator operator =
        Main.operator(guard, reconciler, new LeaderElection(client, options), options, metrics);
    operator.start();
    return operator;
  }
}
