package io.kvorum.suite.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.testkit.Pacing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/// Deletes the status of all objects of a random kind, at random moments until it is closed.
final class StatusWiper implements AutoCloseable {

  static final List<String> KINDS =
      List.of("storeclusters", "storeoperations", "storebackups", "storebackupschedules");

  private static final int LONGEST_PAUSE_MILLIS = 800;
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final AtomicInteger rounds = new AtomicInteger();
  private final CompletableFuture<Void> work;
  private volatile boolean closed;

  StatusWiper(Kubernetes kubernetes, RandomGenerator random) {
    work = CompletableFuture.runAsync(() -> run(kubernetes, random), Thread::startVirtualThread);
  }

  private void run(Kubernetes kubernetes, RandomGenerator random) {
    while (!closed) {
      Pacing.pause(Duration.ofMillis(random.nextInt(LONGEST_PAUSE_MILLIS)));
      wipe(kubernetes, KINDS.get(random.nextInt(KINDS.size())));
      rounds.incrementAndGet();
    }
  }

  static void wipeAll(Kubernetes kubernetes) {
    KINDS.forEach(kind -> wipe(kubernetes, kind));
  }

  private static void wipe(Kubernetes kubernetes, String kind) {
    for (JsonNode object : kubernetes.custom(kind).path("items")) {
      String url =
          "%s/apis/kvorum.io/v1beta1/namespaces/%s/%s/%s/status"
              .formatted(
                  kubernetes.api(),
                  kubernetes.namespace(),
                  kind,
                  object.at("/metadata/name").asText());
      HttpRequest patch =
          HttpRequest.newBuilder(URI.create(url))
              .timeout(Kubernetes.COMMAND_BOUND)
              .header("Content-Type", "application/merge-patch+json")
              .method("PATCH", HttpRequest.BodyPublishers.ofString("{\"status\": null}"))
              .build();
      HttpResponse<String> answer =
          CLIENT.sendAsync(patch, HttpResponse.BodyHandlers.ofString()).join();
      if (answer.statusCode() != HttpURLConnection.HTTP_OK
          && answer.statusCode() != HttpURLConnection.HTTP_NOT_FOUND) {
        throw new UncheckedIOException("PATCH " + url, new IOException(answer.body()));
      }
    }
  }

  /// Throws what has ended the wiping early.
  @Override
  public void close() {
    closed = true;
    work.join();
    System.out.println("the status of one kind was wiped " + rounds + " times");
  }
}
