package io.kvorum.node.transport.logging;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Every reason to reject, disconnect or delay a client that etcd would serve. Each is a label of
/// `kvorum_protections_total`, and has a row in `docs/run/limits.md`.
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

  /// Registers a constant error. Each call that ends with this instance is then recorded.
  public Status register(Status error) {
    BY_ERROR.put(error, this);
    return error;
  }

  /// The protection for which this error, or the one that is its cause, is registered.
  static @Nullable Protection of(Status status) {
    if (status.isOk()) {
      return null;
    }
    return BY_ERROR.get(
        status.getCause() instanceof StatusRuntimeException cause ? cause.getStatus() : status);
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
