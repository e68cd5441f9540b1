package io.kvorum.node.transport.logging;

import io.kvorum.node.net.json.LogText;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Counts and logs failed authentication on all ports, with the address and the cause. The log is
/// rate-limited, so that an attacker cannot fill the disk.
public final class RejectionLog {
  /// Connections rejected by TLS.
  public static final RejectionLog CONNECTIONS = new RejectionLog("connection");

  /// Logins with a wrong name or password.
  public static final RejectionLog LOGINS = new RejectionLog("login");

  /// The limit per ten seconds: more than a person reads, but little for a disk.
  private static final int MAX_LINES = 100;

  /// A longer cause is cut off. Clients control the names and certificates in it.
  private static final int MAX_CAUSE_LENGTH = 500;

  private final String what;
  private final LongAdder count = new LongAdder();
  private final RateLimitedLog log =
      new RateLimitedLog(LoggerFactory.getLogger("security"), MAX_LINES);

  private RejectionLog(String what) {
    this.what = what;
  }

  /// The metric's label for this kind of rejection.
  public String what() {
    return what;
  }

  public long count() {
    return count.sum();
  }

  /// Counts a rejection, and logs it within the rate limit.
  ///
  /// @param remote null if the connection was already closed
  public void record(@Nullable SocketAddress remote, String cause) {
    count.increment();
    String from = remote == null ? "an unknown address" : text(remote);
    String start = cause.substring(0, Math.min(cause.length(), MAX_CAUSE_LENGTH));
    log.warn(
        "rejected %s from %s: %s"
            .formatted(what, from, LogText.UNPRINTABLE.matcher(start).replaceAll("?")));
  }

  private static String text(SocketAddress remote) {
    return remote instanceof InetSocketAddress network && !network.isUnresolved()
        ? network.getAddress().getHostAddress() + " port " + network.getPort()
        : remote.toString();
  }
}
