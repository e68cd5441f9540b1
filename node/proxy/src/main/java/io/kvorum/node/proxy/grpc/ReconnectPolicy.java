package io.kvorum.node.proxy.grpc;

import io.grpc.Status;
import java.util.concurrent.TimeUnit;

/// Decides whether and when a stream reconnects after its member is lost. It gives up if no member
/// is found soon.
///
/// A new stream counts as healthy only after it has lasted for a while. Otherwise a member that
/// accepts watches and then fails would be retried fifty times a second without end.
final class ReconnectPolicy {

  /// Longer than an election. After this the client gets the error, and may try another endpoint.
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long FIRST_PAUSE_MILLIS = 20;
  private static final long LONGEST_PAUSE_MILLIS = 500;

  /// A stream counts as healthy this long after its first response.
  private static final long STEADY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final String NO_LEADER = "etcdserver: no leader";

  /// Returned instead of a pause when there should be no retry.
  static final long GIVE_UP = -1;

  private long firstNanos;
  private int inARow;

  /// When the current stream got its first response, if it has.
  private long answeredNanos;

  private boolean answered;

  /// A member has answered.
  void heard(long nowNanos) {
    if (!answered) {
      answered = true;
      answeredNanos = nowNanos;
    }
  }

  /// How many milliseconds to wait before another member is asked, or [#GIVE_UP].
  long pauseMillis(Status status, long nowNanos) {
    if (!isOfTheMember(status)) {
      return GIVE_UP;
    }
    if (answered && nowNanos - answeredNanos >= STEADY_NANOS) {
      inARow = 0;
    }
    answered = false;
    if (inARow++ == 0) {
      firstNanos = nowNanos;
      return FIRST_PAUSE_MILLIS;
    }
    return nowNanos - firstNanos > TIMEOUT_NANOS
        ? GIVE_UP
        : Math.min(FIRST_PAUSE_MILLIS << Math.min(inARow, 10), LONGEST_PAUSE_MILLIS);
  }

  /// Returns the status for the client after giving up. A lost member becomes Unavailable, so that
  /// the client retries. Some clients would mistake Cancelled for their own cancellation.
  static Status statusForClient(Status status) {
    return isOfTheMember(status) && status.getCode() != Status.Code.UNAVAILABLE
        ? Status.UNAVAILABLE.withDescription(
            "lost the connection to the member: "
                + status.getCode()
                + ": "
                + status.getDescription())
        : status;
  }

  /// Whether the member was lost, rather than the call rejected. "No leader" is passed on at once
  /// to clients that require one.
  static boolean isOfTheMember(Status status) {
    return switch (status.getCode()) {
      case UNAVAILABLE -> !NO_LEADER.equals(status.getDescription());
      case INTERNAL, CANCELLED, OK -> true;
      default -> false;
    };
  }
}
