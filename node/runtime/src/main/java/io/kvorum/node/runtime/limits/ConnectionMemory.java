package io.kvorum.node.runtime.limits;

import io.kvorum.node.runtime.logging.RateLimitedLog;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.util.AttributeKey;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.LoggerFactory;

/// Tracks the memory held for connections: streams, incomplete or unanswered requests, and unread
/// responses. Each of these is bounded, but their number is not. If the total exceeds the capacity,
/// the connection that holds the most is closed.
public final class ConnectionMemory {

  private static final AttributeKey<Account> ACCOUNT =
      AttributeKey.valueOf(ConnectionMemory.class, "account");

  /// Smaller changes are not reported, so that most requests avoid the shared lock.
  private static final long STEP_BYTES = 16 << 10;

  private final RateLimitedLog log = new RateLimitedLog(LoggerFactory.getLogger("front"));
  private final long capacity;

  /// The last report of each connection. Invariant: their sum is `total`.
  private final Map<Account, Long> reports = new HashMap<>();

  private long total;

  /// @param capacity the limit for all connections, in bytes
  public ConnectionMemory(long capacity) {
    this.capacity = capacity;
  }

  /// Starts tracking a newly accepted connection.
  public void open(Channel connection) {
    var account = new Account(connection);
    connection.attr(ACCOUNT).set(account);
    synchronized (this) {
      reports.put(account, 0L);
    }
    connection.closeFuture().addListener(_ -> forget(account));
  }

  /// Returns the account of a connection that a [ConnectionLimit] has accepted.
  public static Account of(Channel connection) {
    return connection.attr(ACCOUNT).get();
  }

  /// Whether memory is short, so that writers should pause if they can.
  public synchronized boolean isShort() {
    return total > capacity / 2;
  }

  private synchronized void forget(Account account) {
    Long bytes = reports.remove(account);
    total -= bytes == null ? 0 : bytes;
  }

  private synchronized void report(Account account, long bytes) {
    Long before = reports.replace(account, bytes);
    total += before == null ? 0 : bytes - before;
    while (total > capacity) {
      var largest = Collections.max(reports.entrySet(), Map.Entry.comparingByValue());
      Channel connection = largest.getKey().connection;
      log.warn(
          ("closing the connection of %s: its streams, requests and unread responses"
                  + " use %d KiB of the %d MiB that all connections share; fix that client or"
                  + " raise the memory limit")
              .formatted(connection.remoteAddress(), largest.getValue() >> 10, capacity >> 20));
      forget(largest.getKey());
      // Bypass the handlers, which would wait for the streams to end.
      connection.eventLoop().execute(() -> connection.unsafe().close(connection.voidPromise()));
    }
  }

  /// The memory held for one connection. Confined to its event loop. As the last handler of a
  /// pipeline it also counts outgoing messages.
  public final class Account extends ChannelOutboundHandlerAdapter {

    private final Channel connection;
    private long held;
    private long reported;

    private Account(Channel connection) {
      this.connection = connection;
    }

    /// Adds bytes to the account; a negative number releases them.
    public void add(long bytes) {
      held += bytes;
      if (Math.abs(held - reported) >= STEP_BYTES) {
        reported = held;
        report(this, held);
      }
    }

    /// Charges bytes until their write completes.
    public void addUntil(ChannelPromise written, long bytes) {
      add(bytes);
      var _ = written.addListener(_ -> add(-bytes));
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      ChannelPromise written = promise.unvoid();
      if (message instanceof ByteBufHolder data) {
        addUntil(written, data.content().capacity());
      }
      var _ = ctx.write(message, written);
    }
  }
}
