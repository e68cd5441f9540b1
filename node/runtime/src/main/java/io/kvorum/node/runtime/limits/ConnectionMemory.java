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

/// The memory that a member holds for connections: their streams, requests that are unfinished or
/// unanswered, and answers that were not taken. Each of these is bounded, but a client can have any
/// number of them. When all together take too much, the connection that holds most is closed.
public final class ConnectionMemory {

  private static final AttributeKey<Account> ACCOUNT =
      AttributeKey.valueOf(ConnectionMemory.class, "account");

  /// Smaller changes are not reported, so that most requests share no counter.
  private static final long STEP_BYTES = 16 << 10;

  private final RateLimitedLog log = new RateLimitedLog(LoggerFactory.getLogger("front"));
  private final long capacity;

  /// What connections have reported last. Invariant: their sum is `total`.
  private final Map<Account, Long> reports = new HashMap<>();

  private long total;

  /// @param capacity bytes of all connections together
  public ConnectionMemory(long capacity) {
    this.capacity = capacity;
  }

  /// Begins to count for a connection that was just accepted.
  public void open(Channel connection) {
    var account = new Account(connection);
    connection.attr(ACCOUNT).set(account);
    synchronized (this) {
      reports.put(account, 0L);
    }
    connection.closeFuture().addListener(_ -> forget(account));
  }

  /// The account of a connection that a [ConnectionLimit] has let in.
  public static Account of(Channel connection) {
    return connection.attr(ACCOUNT).get();
  }

  /// Whether who can wait with writing should.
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
                  + " use %d KiB of the %d MiB for all connections; fix that client or raise"
                  + " the memory limit")
              .formatted(connection.remoteAddress(), largest.getValue() >> 10, capacity >> 20));
      forget(largest.getKey());
      // Past its handlers, which would wait for its streams to end.
      connection.eventLoop().execute(() -> connection.unsafe().close(connection.voidPromise()));
    }
  }

  /// What one connection holds; used on its event loop. At the end of a pipeline it counts the
  /// messages that are written.
  public final class Account extends ChannelOutboundHandlerAdapter {

    private final Channel connection;
    private long held;
    private long reported;

    private Account(Channel connection) {
      this.connection = connection;
    }

    /// Counts so many bytes more, or fewer if they are negative.
    public void add(long bytes) {
      held += bytes;
      if (Math.abs(held - reported) >= STEP_BYTES) {
        reported = held;
        report(this, held);
      }
    }

    /// Counts bytes until their write has ended.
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
