package io.kvorum.node.backup.destination;

import static io.kvorum.node.backup.destination.DestinationContract.bytes;
import static io.kvorum.node.backup.destination.DestinationContract.failure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.auth.oauth2.ServiceAccountCredentials;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Ints;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.HttpRelay;
import io.kvorum.testkit.gcs.GcsServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/// The destination on Google Cloud Storage against fake-gcs-server. Answers that the emulator never
/// gives come from a filter.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("tools")
final class GcsDestinationIT {

  private static final String BUCKET = "gs://" + GcsServer.BUCKET;
  private static final Duration SHORT_PAUSE = Duration.ofMillis(32);

  private final GcsServer server;
  private final AtomicInteger tests = new AtomicInteger();
  private Destination destination;

  GcsDestinationIT() throws IOException {
    server = new GcsServer();
    destination = open(BUCKET, Map.of());
  }

  @BeforeEach
  void openAnEmptyDirectory() {
    server.filter(HttpRelay.Filter.NONE);
    destination = open(BUCKET + "/test" + tests.incrementAndGet(), Map.of());
  }

  @AfterAll
  void stop() throws IOException {
    server.close();
  }

  @Nested
  final class WithAKey implements DestinationContract {
    @Override
    public Destination destination() {
      return destination;
    }
  }

  @Nested
  final class WithFaults implements DestinationContract {
    /// An upload needs two good answers in a row: its status, and then its chunk.
    @BeforeEach
    void misbehave() {
      var calls = new AtomicInteger();
      server.filter((_, google) ->
          switch (calls.incrementAndGet() % 7) {
            case 1 -> GcsServer.rejection(503, "backendError", "Try again.");
            case 3 -> HttpRelay.cut(google.call());
            case 6 -> Arrays.copyOf(google.call(), 0);
            default -> google.call();
          });
    }

    @Override
    public Destination destination() {
      return destination;
    }
  }

  @Test
  void upload_resumesAfterEachLostAnswer_andEndsWithTheChecksumOfAll() throws IOException {
    byte[] content = bytes(GcsDestination.CHUNK_BYTES + 100, 1);
    var puts = new CopyOnWriteArrayList<String>();
    server.filter((head, google) -> {
      byte[] answer = google.call();
      if (!head.startsWith("PUT ")) {
        return answer;
      }
      String range = HttpRelay.header(head, "Content-Range").orElseThrow();
      puts.add(range + HttpRelay.header(head, "x-goog-hash").map(" "::concat).orElse(""));
      return range.equals("bytes */*") ? answer : new byte[0];
    });

    assertThat(create("a", content)).isTrue();

    byte[] checksum = Ints.toByteArray(Hashing.crc32c().hashBytes(content).asInt());
    assertThat(puts)
        .containsExactly(
            "bytes 0-8388607/*",
            "bytes */*",
            "bytes 8388608-8388707/8388708 crc32c=" + Base64.getEncoder().encodeToString(checksum),
            "bytes */*");
    assertThat(Arrays.mismatch(read("a"), content)).isEqualTo(-1);
  }

  @Test
  void uploadWhoseBytesArriveButWhichNeverEnds_isNoSuccess() {
    byte[] hasAllBytes =
        "HTTP/1.1 308 \r\nRange: bytes=0-8388707\r\nConnection: close\r\n\r\n".getBytes(UTF_8);
    server.filter((head, google) ->
        switch (HttpRelay.header(head, "Content-Range").orElse("")) {
          case "bytes 8388608-8388707/8388708" -> GcsServer.rejection(503, "backendError", "No.");
          case "bytes */*" -> hasAllBytes;
          default -> google.call();
        });
    byte[] content = bytes(GcsDestination.CHUNK_BYTES + 100, 1);

    assertThat(failure(() -> create("free", content))).hasMessageContaining("has not finished");
    assertThat(create("taken", new byte[1])).isTrue();
    assertThat(create("taken", content)).isFalse();
  }

  @Test
  void smallObjectWhoseAnswerIsLost_counts() {
    var writes = new AtomicInteger();
    server.filter((head, google) -> {
      byte[] answer = google.call();
      return head.startsWith("POST /upload/") && writes.incrementAndGet() == 1
          ? new byte[0]
          : answer;
    });

    assertThat(create("a", bytes(100, 1))).isTrue();

    assertThat(writes).hasValue(2);
  }

  @Test
  void brokenDownload_resumesWhereItBroke() throws IOException {
    byte[] content = bytes(5 << 20, 1);
    assertThat(create("a", content)).isTrue();
    List<String> ranges = breakTheNextDownload();

    assertThat(Arrays.mismatch(read("a"), content)).isEqualTo(-1);

    assertThat(ranges).hasSize(2).last().asString().matches("bytes=2\\d{6}-.*");
  }

  @Test
  void objectThatIsReplacedWhileItIsRead_isNotSpliced() throws IOException {
    assertThat(create("a", new byte[5 << 20])).isTrue();
    var _ = breakTheNextDownload();
    try (InputStream in = destination.read("a")) {
      assertThat(in.read()).isZero();
      assertThat(destination.delete("a")).isTrue();
      assertThat(create("a", bytes(5 << 20, 1))).isTrue();

      assertThatThrownBy(in::readAllBytes)
          .isInstanceOf(DestinationException.class)
          .hasMessageContaining("was deleted or replaced");
    }
  }

  /// Returns the ranges that downloads will ask for.
  private List<String> breakTheNextDownload() {
    var ranges = new CopyOnWriteArrayList<String>();
    server.filter((head, google) -> {
      if (!head.startsWith("GET /download/")) {
        return google.call();
      }
      ranges.add(HttpRelay.header(head, "Range").orElse(""));
      return ranges.size() == 1 ? HttpRelay.cut(google.call()) : google.call();
    });
    return ranges;
  }

  @Test
  void lockedObject_isComparedAndKept() {
    assertThat(create("a", bytes(100, 1))).isTrue();
    for (String reason : List.of("retentionPolicyNotMet", "objectUnderActiveHold")) {
      reject("POST /upload|DELETE", GcsServer.rejection(403, reason, "It is locked."));

      assertThat(create("a", bytes(100, 1))).isTrue();
      assertThat(create("a", bytes(100, 2))).isFalse();
      assertThat(destination.delete("a")).isFalse();
    }
  }

  @Test
  void lockedObject_isNotHiddenByADelete_untilItsRetentionHasEnded() {
    assertThat(create("a", new byte[1])).isTrue();
    for (String lock :
        List.of(
            "'temporaryHold': true",
            "'eventBasedHold': true",
            "'retentionExpirationTime': '2099-01-01T00:00:00Z'",
            "'retention': {'mode': 'Locked', 'retainUntilTime': '2099-01-01T00:00:00Z'}")) {
      describeObjectsWith(lock);

      assertThat(destination.delete("a")).as(lock).isFalse();
    }
    assertThat(destination.list("")).hasSize(1);

    describeObjectsWith(
        "'temporaryHold': false, 'retentionExpirationTime': '2020-01-01T00:00:00Z'");
    assertThat(destination.delete("a")).isTrue();
    assertThat(destination.list("")).isEmpty();
  }

  private void describeObjectsWith(String fields) {
    String object = "{'bucket': 'backups', 'name': 'a', %s}".formatted(fields).replace('\'', '"');
    reject("GET \\S*/o/", GcsServer.json(200, object));
  }

  @Test
  void key_cannotChooseWhereTokensComeFrom() {
    String key = server.key(GcsServer.WRITER);
    for (String endpoint : List.of("", server.endpoint().replaceFirst(".$", ""))) {
      Map<String, String> variables = Map.of(GcsClients.KEY, key, GcsClients.ENDPOINT, endpoint);

      assertThat(GcsClients.create(variables, SHORT_PAUSE).getOptions().getCredentials())
          .isInstanceOfSatisfying(
              ServiceAccountCredentials.class,
              account ->
                  assertThat(account.getTokenServerUri())
                      .hasToString("https://oauth2.googleapis.com/token"));
    }
  }

  /// A case gives settings, or else the requests to reject, with a status, a reason and a message.
  @Test
  void failures_areExplainedWithoutSecrets() throws Exception {
    Golden.script(
        Path.of("src/test/resources/golden/gcs-failures.txt"),
        test -> {
          server.filter(HttpRelay.Filter.NONE);
          String input = test.input().strip();
          List<String> args = test.args();
          String uri = test.name().equals("address") ? args.getFirst() : BUCKET + "/p";
          Map<String, String> variables =
              switch (test.name()) {
                case "variable" -> Map.of(args.getFirst(), input);
                case "account" -> Map.of(GcsClients.KEY, server.key(args.getFirst()));
                default -> Map.of();
              };
          if (test.name().equals("reject")) {
            reject(
                args.getFirst(),
                GcsServer.rejection(Integer.parseInt(args.get(1)), args.get(2), input));
          } else if (test.name().equals("drop")) {
            reject(args.getFirst(), new byte[0]);
          }
          // Only a resumable upload has a PUT.
          var content = new byte[args.contains("PUT") ? GcsDestination.CHUNK_BYTES : 1];
          String name = "a" + tests.incrementAndGet();
          DestinationException failure =
              failure(() -> {
                Destination failing = open(uri, variables);
                var _ = failing.list("");
                var _ = failing.create(name, new ByteArrayInputStream(content));
                var _ = failing.delete(name);
                var _ = failing.read(name);
              });
          assertThat(failure).hasNoCause();
          return (failure.kind() + " " + failure.getMessage()).replace("/" + name, "/a");
        });
  }

  /// Gives this answer to the requests whose line begins with a match of `regex`.
  private void reject(String regex, byte[] answer) {
    server.filter(
        (head, google) -> head.matches("(" + regex + ")(?s:.*)") ? answer : google.call());
  }

  private boolean create(String name, byte[] content) {
    return destination.create(name, new ByteArrayInputStream(content));
  }

  private byte[] read(String name) throws IOException {
    try (InputStream in = destination.read(name)) {
      return in.readAllBytes();
    }
  }

  private Destination open(String uri, Map<String, String> changes) {
    var variables = new HashMap<String, String>();
    variables.put(GcsClients.ENDPOINT, server.endpoint());
    variables.put(GcsClients.KEY, server.key(GcsServer.WRITER));
    variables.putAll(changes);
    return new GcsDestination(BucketAddress.parse(uri), variables, SHORT_PAUSE);
  }
}
