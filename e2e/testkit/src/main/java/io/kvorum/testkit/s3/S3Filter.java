package io.kvorum.testkit.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import io.kvorum.testkit.s3.S3Backend.Answer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/// Stands in front of s3proxy and gives it the quirks of other stores. They can be changed at any
/// time. At first it behaves as AWS does, and nothing fails.
public final class S3Filter {

  /// What a store does with `If-None-Match` on a write.
  public enum ConditionalWrites {
    HONOURED,
    IGNORED,
    REJECTED
  }

  /// How a call fails. "After" means that the store has done the work.
  private enum Fault {
    NONE,
    SLOW_DOWN,
    ERROR_BEFORE,
    ERROR_AFTER,
    RESET_BEFORE,
    RESET_AFTER,
    TRUNCATED_BODY
  }

  private static final S3Rejection INTERNAL_ERROR =
      new S3Rejection(500, "InternalError", "We encountered an internal error. Please try again.");

  private final S3Backend backend;
  private final Path buckets;

  private final Set<String> locked = new HashSet<>();
  private boolean strict;
  private boolean full;
  private ConditionalWrites conditionalWrites = ConditionalWrites.HONOURED;
  private Function<S3Call, Optional<S3Rejection>> rule = _ -> Optional.empty();
  private double failingShare;
  private Random random = new Random(0);
  private int faults;

  S3Filter(S3Backend backend, Path buckets) {
    this.backend = backend;
    this.buckets = buckets;
  }

  /// Rejects what the strictest stores reject: trailers, chunked signing, checksum headers, batch
  /// deletes and conditional writes. Parts under 5 MiB are always rejected.
  public synchronized void strict(boolean strict) {
    this.strict = strict;
    conditionalWrites = strict ? ConditionalWrites.REJECTED : ConditionalWrites.HONOURED;
  }

  public synchronized void conditionalWrites(ConditionalWrites conditionalWrites) {
    this.conditionalWrites = conditionalWrites;
  }

  /// Rejects all new data, as Ceph does when a quota is used up.
  public synchronized void full(boolean full) {
    this.full = full;
  }

  /// Reports an Object Lock on `/bucket/key`. As on AWS, a delete still makes the object vanish.
  public synchronized void lock(String path) {
    locked.add(path);
  }

  /// Fails a share of the calls, from 0 to 1: with an error or a closed connection, before or after
  /// the store did the work, or with a body that ends early.
  public synchronized void fail(double share, long seed) {
    failingShare = share;
    random = new Random(seed);
  }

  /// Shows each call to a rule that may reject it, in place of the previous rule.
  public synchronized void reject(Function<S3Call, Optional<S3Rejection>> rule) {
    this.rule = rule;
  }

  /// Returns how many calls [#fail] has hit so far.
  public synchronized int faults() {
    return faults;
  }

  /// Answers one call. The JDK's server closes the connection when this throws.
  void handle(HttpExchange exchange) throws IOException {
    URI uri = exchange.getRequestURI();
    String query = uri.getRawQuery() == null ? "" : uri.getRawQuery();
    var call =
        new S3Call(
            exchange.getRequestMethod(), uri.getRawPath(), query, exchange.getRequestHeaders());
    Fault fault = nextFault();
    if (fault == Fault.RESET_BEFORE) {
      throw new IOException("injected: " + fault);
    }
    Answer answer = answer(call, exchange.getRequestBody().readAllBytes(), fault);
    try (InputStream body = answer.body()) {
      if (fault == Fault.RESET_AFTER) {
        throw new IOException("injected: " + fault);
      }
      exchange.getResponseHeaders().putAll(answer.headers());
      exchange.getResponseHeaders().remove("Connection");
      boolean empty = answer.length() == 0 || call.method().equals("HEAD");
      if (fault == Fault.TRUNCATED_BODY && empty) {
        throw new IOException("injected: " + fault);
      }
      exchange.sendResponseHeaders(answer.status(), empty ? -1 : answer.length());
      if (fault == Fault.TRUNCATED_BODY) {
        exchange.getResponseBody().write(body.readNBytes(truncatedLength(answer.length())));
        exchange.getResponseBody().flush();
        throw new IOException("injected: " + fault);
      }
      if (!empty) {
        body.transferTo(exchange.getResponseBody());
      }
    }
    exchange.close();
  }

  private synchronized Fault nextFault() {
    if (random.nextDouble() >= failingShare) {
      return Fault.NONE;
    }
    faults++;
    return List.of(Fault.values()).get(random.nextInt(1, Fault.values().length));
  }

  /// A body that is cut before its first byte is the easiest to mistake for an empty one.
  private synchronized int truncatedLength(long length) {
    return random.nextInt(3) == 0 ? 0 : (int) random.nextLong(Math.min(length, 16 << 20));
  }

  /// One call at a time reaches s3proxy, whose lists would show half-written files.
  private synchronized Answer answer(S3Call call, byte[] body, Fault fault) throws IOException {
    Optional<S3Rejection> rejection =
        switch (fault) {
          case SLOW_DOWN -> rejection(503, "SlowDown", "Please reduce your request rate.");
          case ERROR_BEFORE -> Optional.of(INTERNAL_ERROR);
          case NONE, ERROR_AFTER, RESET_BEFORE, RESET_AFTER, TRUNCATED_BODY ->
              rule.apply(call).or(() -> byQuirk(call));
        };
    if (rejection.isPresent()) {
      return rejected(rejection.get().status(), rejection.get());
    }
    if (conditionalWrites == ConditionalWrites.IGNORED && call.createsObject()) {
      // s3proxy would honour the condition, and the header is signed, so it cannot be left out.
      Files.deleteIfExists(fileOf(call));
    }
    Answer answer = backend.send(call, body);
    if (locked.contains(call.path())) {
      answer.headers().add("x-amz-object-lock-retain-until-date", "2999-01-01T00:00:00Z");
    }
    if (fault != Fault.ERROR_AFTER) {
      return answer;
    }
    answer.body().close();
    // AWS sends the status of a multipart upload's end before it knows the outcome.
    return rejected(call.createsObject() && call.has("uploadId") ? 200 : 500, INTERNAL_ERROR);
  }

  private Optional<S3Rejection> byQuirk(S3Call call) {
    if (strict && (call.has("delete") || usesNewerChecksums(call.headers()))) {
      return rejection(400, "InvalidArgument", "No batch deletes, chunked signing or checksums.");
    }
    if (full && call.method().equals("PUT")) {
      return rejection(403, "QuotaExceeded", "The bucket has reached its quota.");
    }
    if (!call.createsObject() || !call.headers().containsKey("If-None-Match")) {
      return Optional.empty();
    }
    return switch (conditionalWrites) {
      case IGNORED -> Optional.empty();
      case REJECTED -> rejection(501, "NotImplemented", "A header implies a missing function.");
      case HONOURED ->
          Files.exists(fileOf(call))
              ? rejection(412, "PreconditionFailed", "A precondition did not hold.")
              : Optional.empty();
    };
  }

  private Path fileOf(S3Call call) {
    return buckets.resolve(URLDecoder.decode(call.path().substring(1), UTF_8));
  }

  private static boolean usesNewerChecksums(Headers headers) {
    return headers.entrySet().stream()
        .map(header -> (header.getKey() + ":" + header.getValue()).toLowerCase(Locale.ROOT))
        .anyMatch(header ->
            header.matches(
                "x-amz-(trailer|te|checksum-.*|sdk-checksum-.*):.*"
                    + "|x-amz-content-sha256:.*streaming.*|.*-encoding:.*chunked.*"));
  }

  private static Optional<S3Rejection> rejection(int status, String code, String message) {
    return Optional.of(new S3Rejection(status, code, message));
  }

  private static Answer rejected(int status, S3Rejection rejection) {
    var headers = Headers.of("Content-Type", "application/xml");
    return Answer.of(status, headers, rejection.xml().getBytes(UTF_8));
  }
}
