package io.kvorum.node.transport.logging;

import io.grpc.Status;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Every reason to reject, disconnect or delay a client that etcd would serve. Each is a label of
/// `kvorum_protections_total`, and has a row in `docs/run/limits.md`.
@SuppressWarnings("ImmutableEnumChecker") // the counters are those of the process
public enum Protection {
  CONNECTIONS,
  STREAMS,
  FRAME_FLOOD,
  HEADER_SIZE,
  SLOW_REQUEST,
  REQUEST_SIZE,
  TRANSACTION_READS,
  RESPONSE_SIZE,
  WATCHERS,
  LEASES,
  ACCOUNTS,
  TOKENS,
  TENANT_QUOTA,
  QUEUE_FULL,
  BACKUPS,
  MEMORY_WAIT,
  WRITE_WAIT,
  SPACE_WAIT,
  SLOW_CLIENT,
  MEMORY_FULL,
  ACCESS_REVOKED,
  DELETION_TOO_LARGE,
  DRAINED,
  LEASES_NOT_RENEWED;

  /// A shorter wait does not count.
  public static final Duration NOTICEABLE_WAIT = Duration.ofSeconds(1);

  private static final Map<Status, Protection> BY_ERROR = new ConcurrentHashMap<>();

  private final LongAdder count = new LongAdder();
  private final RateLimitedLog log = new RateLimitedLog(LoggerFactory.getLogger("protection"));

  /// Counts one action, and logs one in ten seconds.
  ///
  /// @param client its user or address, as far as they are known
  public void record(@Nullable Object client, String what) {
    count.increment();
    log.atWarn()
        .addKeyValue("reason", label())
        .addKeyValue("client", () -> client == null ? "unknown" : client.toString())
        .log("limited a client: {}", what);
  }

  /// Registers a constant error. Each call that ends with this instance is then recorded.
  public Status register(Status error) {
    BY_ERROR.put(error, this);
    return error;
  }

  /// Records a call's error if it is registered, and returns whether it is.
  public static boolean maybeRecord(@Nullable Object client, String method, Status status) {
    Protection protection = status.isOk() ? null : BY_ERROR.get(status);
    if (protection != null) {
      protection.record(client, method + " failed with " + status.getDescription());
    }
    return protection != null;
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  public long count() {
    return count.sum();
  }
}
