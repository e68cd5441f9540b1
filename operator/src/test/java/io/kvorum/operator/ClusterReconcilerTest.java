package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.javaoperatorsdk.operator.Operator;
import io.kvorum.crds.StoreCluster;
import io.kvorum.operator.cluster.ClusterReconciler;
import io.kvorum.operator.cluster.status.OperatorMetrics;
import io.kvorum.operator.model.Scheme;
import io.kvorum.operator.objects.ClusterObjects;
import io.kvorum.operator.objects.PodPolicy;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.testkit.Await;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The whole operator, with its caches, against an API server that fails.
final class ClusterReconcilerTest {
  private static final Duration BOUND = Duration.ofMinutes(2);
  private static final String WATCH = "GET .*/storeclusters\\?.*watch=true.*";
  private static final String STATUS = "PUT .*/storeclusters/demo/status";

  /// Answers that are given once, each to the first request that matches.
  private final Queue<Mishap> mishaps = new ConcurrentLinkedQueue<>();

  private final KubernetesMockServer server =
      new KubernetesMockServer(
          new Context(), new MockWebServer(), new HashMap<>(), new Api(), false);

  private final OperatorMetrics metrics = new OperatorMetrics(InstantSource.system());

  record Mishap(String request, MockResponse answer) {}

  private final class Api extends KubernetesCrudDispatcher {
    Api() {
      super(
          List.of(
              new CustomResourceDefinitionContext.Builder()
                  .withGroup("kvorum.io")
                  .withVersion("v1beta1")
                  .withKind("StoreCluster")
                  .withPlural("storeclusters")
                  .withStatusSubresource(true)
                  .build()));
    }

    @Override
    public MockResponse dispatch(RecordedRequest request) {
      String line = request.getMethod() + " " + request.getPath();
      for (Mishap mishap : List.copyOf(mishaps)) {
        if (line.matches(mishap.request()) && mishaps.remove(mishap)) {
          return mishap.answer();
        }
      }
      if (line.contains("watch=true")) {
        return line.matches(WATCH) ? news() : endedWatch();
      }
      return line.startsWith("PATCH") ? failure(422) : super.dispatch(request);
    }

    /// A watch tells the cluster as it is, and ends.
    private MockResponse news() {
      MockResponse found =
          handleGet("/apis/kvorum.io/v1beta1/namespaces/default/storeclusters/demo");
      return found.code() == 200 ? event("MODIFIED", found.getBody().readUtf8()) : endedWatch();
    }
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

  private static MockResponse endedWatch() {
    return new MockResponse().setResponseCode(200);
  }

  private static MockResponse event(String type, String object) {
    return endedWatch().setBody("{\"type\":\"%s\",\"object\":%s}\n".formatted(type, object));
  }

  static Stream<Named<Mishap>> mishaps() {
    return Stream.of(
        Named.of("a conflict", new Mishap(STATUS, failure(409))),
        Named.of(
            "too many requests", new Mishap(STATUS, failure(429).setHeader("Retry-After", "1"))),
        Named.of(
            "a slow failure",
            new Mishap(
                "GET .*/services/demo-peer", failure(503).setBodyDelay(Duration.ofSeconds(1)))),
        Named.of("a watch that ends", new Mishap(WATCH, endedWatch())),
        Named.of("a watch that is too old", new Mishap(WATCH, event("ERROR", status(410)))));
  }

  @ParameterizedTest
  @MethodSource("mishaps")
  void cluster_isSeen_andTheRefusalIsTold(Mishap mishap) {
    mishaps.add(mishap);
    awaitStalled("{}", "words of 422", _ -> {});
    assertThat(mishaps).isEmpty();
  }

  @Test
  void passThatFails_isTold() throws IOException {
    awaitStalled("{size: much}", "NumberFormatException", _ -> {});

    assertThat(new String(metrics.page(), StandardCharsets.UTF_8))
        .containsPattern("reconcile_duration_seconds_count.*\"demo\".*\"error\"} [1-9]")
        .containsPattern("reconcile_duration_seconds_count.*\"demo\".*\"success\"} 0");
  }

  @Test
  void copyOfAVolume_isNoDataOfAnEarlierCluster() {
    var earlier = Demo.settingsWithUid("earlier");
    awaitStalled(
        "{}",
        "words of 422",
        client ->
            client
                .resource(ClusterObjects.volume(earlier, "demo-1-backup", 1, Scheme.HTTP))
                .create());
  }

  private void awaitStalled(String storage, String words, Consumer<KubernetesClient> before) {
    server.init();
    try (KubernetesClient client = server.createClient()) {
      client.getConfiguration().setRequestRetryBackoffLimit(0);
      client.getConfiguration().setOnlyHttpWatches(true);
      client.getConfiguration().setWatchReconnectInterval(200);
      before.accept(client);
      Operator operator = start(client, metrics);
      try {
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

        Await.until(
            "Stalled says " + words,
            BOUND,
            () ->
                Objects.requireNonNull(cluster.get().getStatus().conditions()).stream()
                    .anyMatch(each ->
                        each.getType().equals("Stalled") && each.getMessage().contains(words)));
      } finally {
        operator.stop();
      }
    } finally {
      server.destroy();
    }
  }

  static Operator start(KubernetesClient client, OperatorMetrics metrics) {
    OperatorOptions options = OperatorOptions.parse(List.of("--leader-elect=false"), Map.of());
    var reconciler =
        new ClusterReconciler(
            client,
            new SeenRevisions(),
            options.reconcilerConfig(PodPolicy.DEFAULT, true),
            metrics);
    Operator operator =
        Main.operator(client, reconciler, new LeaderElection(client, options), options, metrics);
    operator.start();
    return operator;
  }
}
