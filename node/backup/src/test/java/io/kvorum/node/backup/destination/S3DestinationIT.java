package io.kvorum.node.backup.destination;

import static io.kvorum.node.backup.destination.DestinationContract.bytes;
import static io.kvorum.node.backup.destination.DestinationContract.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.node.backup.destination.DestinationException.Kind;
import io.kvorum.testkit.Certificates;
import io.kvorum.testkit.Golden;
import io.kvorum.testkit.Loopback;
import io.kvorum.testkit.s3.S3Call;
import io.kvorum.testkit.s3.S3Filter.ConditionalWrites;
import io.kvorum.testkit.s3.S3Rejection;
import io.kvorum.testkit.s3.S3Server;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;

/// The S3 destination against a real server that has the quirks of different stores.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("tools")
final class S3DestinationIT {

  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(3);
  private static final S3Attempts.Timing NO_PAUSES =
      new S3Attempts.Timing(Duration.ofNanos(100), LONG_TIMEOUT, LONG_TIMEOUT, Duration.ZERO);

  private static final AwsBasicCredentials CREDENTIALS =
      AwsBasicCredentials.create(S3Server.ACCESS_KEY, S3Server.SECRET_KEY);

  private final S3Server server;
  private final Path bucket;
  private final S3Options options;
  private final AtomicInteger tests = new AtomicInteger();
  private Destination destination;

  /// Where the server keeps the objects of the running test.
  private Path objects;

  S3DestinationIT(@TempDir Path directory) throws IOException {
    server = new S3Server(directory);
    bucket = server.createBucket("backups");
    options = at(server.endpoint());
    destination = open("s3://backups", options);
    objects = bucket;
  }

  @BeforeEach
  void openAnEmptyDirectory() throws IOException {
    server.filter().strict(false);
    server.filter().full(false);
    server.filter().fail(0, 0);
    server.filter().reject(_ -> Optional.empty());
    String prefix = "test" + tests.incrementAndGet();
    objects = Files.createDirectory(bucket.resolve(prefix));
    destination.close();
    destination = open("s3://backups/" + prefix, options);
  }

  @AfterAll
  void stop() {
    destination.close();
    server.close();
  }

  @Nested
  final class AsAws implements DestinationContract {
    @Override
    public Destination destination() {
      return destination;
    }
  }

  @Nested
  final class IgnoringConditionsAndFaulty implements DestinationContract {
    @BeforeEach
    void misbehave(TestInfo test) {
      server.filter().conditionalWrites(ConditionalWrites.IGNORED);
      server.filter().fail(0.5, test.getDisplayName().length());
    }

    @Override
    public Destination destination() {
      return destination;
    }
  }

  @Nested
  final class StrictAndFaulty implements DestinationContract {
    @BeforeEach
    void misbehave(TestInfo test) {
      server.filter().strict(true);
      server.filter().fail(0.3, test.getDisplayName().hashCode());
    }

    @Override
    public Destination destination() {
      return destination;
    }
  }

  @Test
  void writerThatComesBetweenReadAndWrite_isNotOverwritten() {
    for (int length : List.of(1, S3Upload.partBytes(1))) {
      Path file = objects.resolve("raced" + length);
      server
          .filter()
          .reject(call -> {
            if (call.createsObject()) {
              write(file, "the other");
            }
            return Optional.empty();
          });

      assertThat(create("raced" + length, new byte[length])).isFalse();
      assertThat(file).hasContent("the other");
    }
  }

  @Test
  void endOfAnUpload_survivesEveryFault() throws IOException {
    // Each seed fails the calls after the last part in other ways.
    byte[] content = new byte[S3Upload.partBytes(1)];
    int faults = server.filter().faults();
    for (int seed = 0; seed < 3; seed++) {
      long chosen = seed * 7919L;
      server.filter().fail(0, 0);
      server
          .filter()
          .reject(call -> {
            if (call.has("partNumber")) {
              server.filter().fail(0.5, chosen);
            }
            return Optional.empty();
          });

      assertThat(create("large", content)).isTrue();
      assertThat(objects.resolve("large")).hasSize(content.length);
      Files.delete(objects.resolve("large"));
    }
    assertThat(server.filter().faults()).isGreaterThan(faults);
  }

  @Test
  void objectThatIsReplacedWhileItIsRead_isNotSpliced() {
    assertThat(create("a", bytes(100_000, 1))).isTrue();
    server.filter().fail(0.5, 1);
    server
        .filter()
        .reject(call -> {
          if (call.headers().containsKey("Range")) {
            write(objects.resolve("a"), "x".repeat(100_000));
          }
          return Optional.empty();
        });

    DestinationException failure =
        failure(() -> IntStream.range(0, 200).forEach(_ -> readFirstVersion()));

    assertThat(failure.kind()).isEqualTo(Kind.MISSING);
    assertThat(failure).hasMessageContaining("/a was replaced while it was read");
  }

  private void readFirstVersion() {
    try (InputStream in = destination.read("a")) {
      assertThat(in.readAllBytes()).isEqualTo(bytes(100_000, 1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void lockedObject_isNotHiddenByADelete() {
    assertThat(create("a", new byte[1])).isTrue();
    server.filter().lock("/backups/" + objects.getFileName() + "/a");

    assertThat(destination.delete("a")).isFalse();

    assertThat(objects.resolve("a")).exists();
  }

  @Test
  void list_readsEveryPage() {
    List<String> names = IntStream.range(1_000, 2_001).mapToObj(Integer::toString).toList();
    names.forEach(name -> write(objects.resolve(name), ""));

    assertThat(destination.list("")).extracting(StoredObject::name).isEqualTo(names);
  }

  @Test
  void abortUploads_removesOnlyOldUploads() {
    reject(call -> call.method().equals("DELETE"), new S3Rejection(500, "InternalError", ""));
    var content = DestinationContract.failingAfter(S3Upload.partBytes(1), new IOException("lost"));
    assertThatThrownBy(() -> destination.create("killed", content))
        .isInstanceOf(UncheckedIOException.class);
    List<S3Call> calls = record(server);

    destination.abortUploads("", Duration.ofHours(1));
    // s3proxy says of every upload that it began just now.
    destination.abortUploads("other/", Duration.ofHours(-1));
    assertThat(calls).extracting(S3Call::method).containsExactly("GET", "GET");

    calls.clear();
    destination.abortUploads("", Duration.ofHours(-1));
    destination.abortUploads("", Duration.ofHours(-1));
    assertThat(calls).extracting(S3Call::method).containsExactly("GET", "DELETE", "GET");
  }

  /// Without this, [IgnoringConditionsAndFaulty] could not notice a write over an object.
  @Test
  void storeThatIgnoresConditions_overwrites() throws IOException {
    Path object = Files.writeString(objects.resolve("taken"), "old");
    server.filter().conditionalWrites(ConditionalWrites.IGNORED);

    try (var client = S3Clients.create(options, () -> CREDENTIALS)) {
      client.putObject(
          request ->
              request.bucket("backups").key(bucket.relativize(object).toString()).ifNoneMatch("*"),
          RequestBody.fromString("new"));
    }

    assertThat(object).hasContent("new");
  }

  @Test
  void writes_carryDigestAndKmsKey(@TempDir Path directory) throws IOException {
    List<S3Call> calls;
    try (var inMemory = new S3Server(directory, S3Server.Storage.MEMORY);
        var client = S3Clients.create(at(inMemory.endpoint()), () -> CREDENTIALS);
        var encrypting =
            open(
                "s3://backups/kms",
                new S3Options(inMemory.endpoint(), null, true, null, "key-1"))) {
      client.createBucket(request -> request.bucket("backups"));
      calls = record(inMemory);
      for (int length : List.of(1, S3Upload.partBytes(1))) {
        assertThat(encrypting.create("o" + length, new ByteArrayInputStream(new byte[length])))
            .isTrue();
      }
    }

    assertThat(calls)
        .filteredOn(call -> call.method().equals("PUT"))
        .hasSize(2)
        .allMatch(call -> call.headers().containsKey("Content-MD5"));
    assertThat(calls)
        .filteredOn(call -> call.has("uploads") || (call.createsObject() && !call.has("uploadId")))
        .extracting(call -> call.headers().getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
        .containsExactly("key-1", "key-1");
  }

  @Test
  void parts_holdOver100Gigabytes() {
    assertThat(destination.maxObjectBytes()).isBetween(195L << 30, 196L << 30);
  }

  @Test
  void policyThatAllowsListingOnlyThePrefix_isEnough() {
    reject(S3Call::readsObject, new S3Rejection(403, "AccessDenied", "Access Denied"));

    assertThat(failure(() -> destination.read("a")).kind()).isEqualTo(Kind.MISSING);
    assertThat(create("a", new byte[1])).isTrue();
    assertThat(failure(() -> create("a", new byte[2])).kind()).isEqualTo(Kind.ACCESS_DENIED);
    assertThat(objects.resolve("a")).hasSize(1);
  }

  @Test
  void ownCa_isTrustedOnlyWhenGiven(@TempDir Path directory) throws Exception {
    var certificates = new Certificates(directory);
    certificates.authority("other");
    String url = server.serveTls(certificates);

    try (var trusting = open("s3://backups/tls", trusting(url, directory.resolve("ca.crt")))) {
      assertThat(trusting.create("a", new ByteArrayInputStream(new byte[1]))).isTrue();
    }
    for (S3Options wrong : List.of(at(url), trusting(url, directory.resolve("other.crt")))) {
      assertThat(listing("s3://backups", wrong))
          .startsWith("ACCESS_DENIED")
          .contains("certificate is not trusted", "give the CA");
    }
  }

  @Test
  void wrongSettings_areNamed() {
    assertThat(listing("s3://absent", options))
        .startsWith("NO_SUCH_BUCKET cannot list s3://absent at " + server.endpoint());
    assertThat(listing(signing("nobody", S3Server.SECRET_KEY)))
        .startsWith("ACCESS_DENIED")
        .contains("InvalidAccessKeyId", "check AWS_ACCESS_KEY_ID");
    assertThat(listing(signing(S3Server.ACCESS_KEY, "wrong")))
        .startsWith("ACCESS_DENIED")
        .contains("SignatureDoesNotMatch", "check AWS_SECRET_ACCESS_KEY");
    assertThat(listing("s3://backups", at("http://" + Loopback.next(9000) + ":9000")))
        .startsWith("UNAVAILABLE")
        .contains("in 20 attempts", "Connection refused");
  }

  @Test
  void silentEndpoint_isGivenUp() throws IOException {
    var hasty =
        new S3Attempts.Timing(
            Duration.ofNanos(100), Duration.ofMillis(50), LONG_TIMEOUT, Duration.ZERO);
    try (var silent = new ServerSocket(0, 10, InetAddress.ofLiteral("127.0.0.1"))) {
      S3Options there = at("http://127.0.0.1:" + silent.getLocalPort());
      var credentials = AwsBasicCredentials.create("a", "b");

      assertThat(
              listing(
                  new S3Destination(
                      BucketAddress.parse("s3://b"), there, () -> credentials, hasty)))
          .startsWith("UNAVAILABLE")
          .contains("in 3 attempts: no answer within");
    }
  }

  @Test
  void missingCredentials_areNamed() {
    var none = AwsCredentialsProviderChain.of(SystemPropertyCredentialsProvider.create());

    assertThat(listing(new S3Destination(BucketAddress.parse("s3://b"), options, none, NO_PAUSES)))
        .startsWith("ACCESS_DENIED")
        .contains("found no credentials; set AWS_ACCESS_KEY_ID");
  }

  @Test
  void fullBucket_isSaidSo() {
    server.filter().full(true);

    for (int length : List.of(1, S3Upload.partBytes(1))) {
      assertThat(failure(() -> create("a", new byte[length])).kind()).isEqualTo(Kind.FULL);
    }
    assertThat(destination.list("")).isEmpty();
  }

  /// MinIO answers after the head of a request, and closes the connection.
  @Test
  void rejectionBeforeTheBody_keepsTheStoresWords() throws IOException {
    try (var store = new ServerSocket(0, 10, InetAddress.ofLiteral("127.0.0.1"));
        var early = open("s3://b", at("http://127.0.0.1:" + store.getLocalPort()))) {
      Thread.startVirtualThread(() -> rejectEarly(store));
      var content = new ByteArrayInputStream(new byte[S3Upload.partBytes(1) - 1]);

      assertThat(describe(failure(() -> early.create("a", content))))
          .startsWith("FULL")
          .contains("400 XMinioAdminBucketQuotaExceeded");
    }
  }

  private static void rejectEarly(ServerSocket store) {
    while (!store.isClosed()) {
      try (Socket socket = store.accept()) {
        boolean put = socket.getInputStream().read() == 'P';
        var _ = socket.getInputStream().read(new byte[8_192]);
        String code = put ? "XMinioAdminBucketQuotaExceeded" : "NoSuchKey";
        String body = "<Error><Code>" + code + "</Code></Error>";
        String answer =
            "HTTP/1.1 %d No\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(put ? 400 : 404, body.length(), body);
        socket.getOutputStream().write(answer.getBytes(StandardCharsets.UTF_8));
      } catch (IOException _) {
        // The client has gone, or the test has ended.
      }
    }
  }

  /// A case is a method and a status, and then the store's code and message.
  @Test
  void rejections_areExplained() throws Exception {
    try (var rejecting = open("s3://backups/p", options)) {
      Golden.script(
          Path.of("src/test/resources/golden/s3-rejections.txt"),
          test -> {
            String[] words = test.input().strip().split(" ", 2);
            int status = Integer.parseInt(test.args().getFirst());
            reject(
                call -> call.method().equals(test.name()),
                new S3Rejection(status, words[0], words[1]));
            try {
              return test.name().equals("DELETE")
                  ? "deleted: " + rejecting.delete("a")
                  : "created: " + rejecting.create("a", InputStream.nullInputStream());
            } catch (DestinationException e) {
              return describe(e).replace(server.endpoint(), "URL");
            }
          });
    }
  }

  private boolean create(String name, byte[] content) {
    return destination.create(name, new ByteArrayInputStream(content));
  }

  private void reject(Predicate<S3Call> calls, S3Rejection rejection) {
    server.filter().reject(call -> calls.test(call) ? Optional.of(rejection) : Optional.empty());
  }

  private static List<S3Call> record(S3Server server) {
    var calls = new CopyOnWriteArrayList<S3Call>();
    server
        .filter()
        .reject(call -> {
          calls.add(call);
          return Optional.empty();
        });
    return calls;
  }

  private static void write(Path file, String text) {
    try {
      // s3proxy keeps the ETag in an attribute of the file.
      Files.deleteIfExists(file);
      Files.writeString(file, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static S3Options at(String endpoint) {
    return new S3Options(endpoint, "us-east-1", true, null, null);
  }

  private static S3Options trusting(String endpoint, Path caFile) {
    return new S3Options(endpoint, "us-east-1", true, caFile, null);
  }

  private static Destination open(String uri, S3Options options) {
    return new S3Destination(BucketAddress.parse(uri), options, () -> CREDENTIALS, NO_PAUSES);
  }

  private Destination signing(String accessKey, String secretKey) {
    var credentials = AwsBasicCredentials.create(accessKey, secretKey);
    return new S3Destination(
        BucketAddress.parse("s3://backups"), options, () -> credentials, NO_PAUSES);
  }

  private static String listing(String uri, S3Options options) {
    return listing(open(uri, options));
  }

  /// Returns how listing fails, and closes the destination.
  private static String listing(Destination failing) {
    try (failing) {
      return describe(failure(() -> failing.list("")));
    }
  }

  private static String describe(DestinationException failure) {
    return failure.kind() + " " + failure.getMessage();
  }
}
