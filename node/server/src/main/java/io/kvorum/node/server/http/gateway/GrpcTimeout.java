package io.kvorum.node.server.http.gateway;

import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The client's timeout from the `Grpc-Timeout` header: a number and a unit.
sealed interface GrpcTimeout {

  /// A finite timeout. If negative, it has already expired.
  record Limited(long nanos) implements GrpcTimeout {}

  record Unlimited() implements GrpcTimeout {}

  /// A malformed header.
  record Unreadable(String text) implements GrpcTimeout {
    Status status() {
      return Status.INVALID_ARGUMENT.withDescription("invalid grpc-timeout: " + text);
    }
  }

  /// Parses the header. An empty or zero value means no timeout.
  static GrpcTimeout of(String text) {
    if (text.isEmpty()) {
      return new Unlimited();
    }
    TimeUnit unit = unit(text.charAt(text.length() - 1));
    if (unit == null) {
      return new Unreadable(text);
    }
    try {
      long nanos = unit.toNanos(Long.parseLong(text, 0, text.length() - 1, 10));
      boolean endless = nanos == 0 || nanos == Long.MAX_VALUE;
      return endless ? new Unlimited() : new Limited(nanos);
    } catch (NumberFormatException noNumber) {
      return new Unreadable(text);
    }
  }

  private static @Nullable TimeUnit unit(char letter) {
    return switch (letter) {
      case 'H' -> TimeUnit.HOURS;
      case 'M' -> TimeUnit.MINUTES;
      case 'S' -> TimeUnit.SECONDS;
      case 'm' -> TimeUnit.MILLISECONDS;
      case 'u' -> TimeUnit.MICROSECONDS;
      case 'n' -> TimeUnit.NANOSECONDS;
      default -> null;
    };
  }
}
