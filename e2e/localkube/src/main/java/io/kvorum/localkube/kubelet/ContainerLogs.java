package io.kvorum.localkube.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kvorum.localkube.api.WatchedResource;
import io.kvorum.localkube.json.Json;
import io.kvorum.localkube.json.PodJson;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/// Answers `kubectl logs`. It understands `--follow`, `--tail` and `--previous`.
final class ContainerLogs {

  private static final int BUFFER_BYTES = 64 << 10;

  /// The polling interval for `--follow`.
  private static final Duration FOLLOW = Duration.ofMillis(200);

  private final WatchedResource pods;
  private final Path stateDirectory;

  ContainerLogs(WatchedResource pods, Path stateDirectory) {
    this.pods = pods;
    this.stateDirectory = stateDirectory;
  }

  /// The log of one run of a container. `3.log` is the output after the third restart.
  static Path file(Path stateDirectory, JsonNode pod, String container, long restart) {
    String directory = Json.namespace(pod) + "_" + Json.name(pod) + "_" + Json.uid(pod);
    return stateDirectory.resolve("logs", directory, container, restart + ".log");
  }

  void serve(Exchange exchange, ObjectNode pod, String container)
      throws IOException, InterruptedException {
    JsonNode status = PodJson.containerStatus(pod, container);
    boolean previous = exchange.has("previous");
    long restart = Json.number(status, 0, "restartCount");
    // A container that waits for a restart has its last run as both its log and its previous one.
    boolean back = previous && !Json.has(status, "state", "waiting");
    Path file = file(stateDirectory, pod, container, back ? restart - 1 : restart);
    if (!file.toFile().exists()) {
      String reason = Json.text(status, "state", "waiting", "reason");
      String subject = "container \"%s\" in pod \"%s\"".formatted(container, Json.name(pod));
      exchange.reject(
          previous
              ? "previous terminated " + subject + " not found"
              : subject + " is waiting to start: " + reason);
      return;
    }
    boolean follow = exchange.has("follow") && !previous;
    try (var log = new RandomAccessFile(file.toFile(), "r")) {
      List<String> tail = exchange.values("tailLines");
      log.seek(start(log, tail.isEmpty() ? -1 : Long.parseLong(tail.getFirst())));
      copy(
          Channels.newInputStream(log.getChannel()),
          exchange.accept(),
          () -> follow && runs(pod, container, restart));
    }
  }

  private boolean runs(ObjectNode pod, String container, long restart) {
    return pods.get(Json.namespace(pod), Json.name(pod))
        .filter(now -> Json.uid(now).equals(Json.uid(pod)))
        .map(now -> PodJson.containerStatus(now, container))
        .filter(status -> Json.number(status, 0, "restartCount") == restart)
        .filter(status -> Json.has(status, "state", "running"))
        .isPresent();
  }

  private static void copy(InputStream in, OutputStream out, BooleanSupplier grows)
      throws IOException, InterruptedException {
    while (grows.getAsBoolean()) {
      in.transferTo(out);
      out.flush();
      Thread.sleep(FOLLOW);
    }
    in.transferTo(out);
  }

  /// The offset of the last `wanted` lines; 0 if `wanted` is negative.
  private static long start(RandomAccessFile in, long wanted) throws IOException {
    if (wanted <= 0) {
      return wanted == 0 ? in.length() : 0;
    }
    byte[] buffer = new byte[BUFFER_BYTES];
    long end = in.length();
    long lines = 0;
    for (long block = end; block > 0; block -= BUFFER_BYTES) {
      long from = Math.max(0, block - BUFFER_BYTES);
      int length = (int) (block - from);
      in.seek(from);
      in.readFully(buffer, 0, length);
      for (int i = length - 1; i >= 0; i--) {
        boolean last = from + i == end - 1;
        if (buffer[i] == '\n' && !last && ++lines == wanted) {
          return from + i + 1;
        }
      }
    }
    return 0;
  }
}
