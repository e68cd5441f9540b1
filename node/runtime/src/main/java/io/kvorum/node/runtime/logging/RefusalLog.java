package io.kvorum.node.runtime.logging;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Those who could not prove who they are, at all ports of this process: each one counts, and the
/// log has the address and the cause. Whoever tries on and on fills no disk.
public final class RefusalLog {
  /// By TLS.
  public static final RefusalLog CONNECTIONS = new RefusalLog("connection");

  /// By name and password.
  public static final RefusalLog LOGINS = new RefusalLog("login");

  /// In ten seconds: more than a person reads, and few for a disk.
  private static final int MAX_LINES = 100;

  /// Names and certificates are as long as a stranger likes, and have ends of lines in them.
  private static final int MAX_CAUSE_LENGTH = 500;

  private final String what;
  private final LongAdder count = new LongAdder();
  private final RateLimitedLog log =
      new RateLimitedLog(LoggerFactory.getLogger("security"), MAX_LINES);

  private RefusalLog(String what) {
    this.what = what;
  }

  /// What was refused, as the metric calls it.
  public String what() {
    return what;
  }

  public long count() {
    return count.sum();
  }

  /// Counts one, and tells the log if it has room.
  ///
  /// @param remote null: the connection was gone before anybody asked
  public void note(@Nullable SocketAddress remote, String cause) {
    count.increment();
    String from = remote == null ? "an unknown address" : text(remote);
    String start = cause.substring(0, Math.min(cause.length(), MAX_CAUSE_LENGTH));
    log.warn("rejected %s from %s: %s".formatted(what, from, start.replaceAll("\\p{Cntrl}", "?")));
  }

  private static String text(SocketAddress remote) {
    return remote instanceof InetSocketAddress network && !network.isUnresolved()
        ? network.getAddress().getHostAddress() + " port " + network.getPort()
        : remote.toString();
  }
}
