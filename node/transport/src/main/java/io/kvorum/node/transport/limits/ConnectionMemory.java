package io.kvorum.node.transport.limits;

import io.grpc.Attributes;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.transport.internals.channel.ForcedClose;
import io.kvorum.node.transport.logging.Protections;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufHolder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// One connection's part of [ClientMemory]. Its counters change on the connection's event loop. As
/// a handler in the pipeline, it counts what is written until the socket has taken it.
public final class ConnectionMemory extends ChannelOutboundHandlerAdapter {
  /// The key of a call's connection in the transport's attributes.
  public static final Attributes.Key<ConnectionMemory> OF_TRANSPORT =
      Attributes.Key.create("memory");

  static final AttributeKey<ConnectionMemory> OF_CHANNEL =
      AttributeKey.valueOf(ConnectionMemory.class, "memory");

  /// The memory of a call, without its headers and its request.
  public static final int CALL_BYTES = 6 << 10;

  /// Smaller changes are not reported, so that most requests avoid the shared lock.
  static final long STEP_BYTES = 16 << 10;

  /// Longer writes are split, so that a slow client's progress shows.
  private static final int SLICE_BYTES = 128 << 10;

  /// The unit of a client's delay. It is counted on the event loop, so a busy member adds none.
  static final long TICK_MILLIS = 100;

  /// A client is slow if it has not moved a quarter of its bytes in this time.
  static final int SLOW_TICKS = 20;

  /// A client is stalled after this many ticks. A shorter pause may be its garbage collector, or
  /// lost packets. A faster client frees its memory within [ClientMemory#MAX_WAIT].
  static final int STALL_TICKS = 100;

  /// Bytes that have only just been written weigh as if they had waited this many ticks. With no
  /// weight, an overrun that they cause would close a connection that holds little.
  private static final double FRESH_TICKS = 0.2;

  private static final long RETRY_MILLIS = 10;
  private static final long KEPT_BYTES_PER_MILLI = 64 << 10;

  final ClientMemory memory;
  private final @Nullable Channel channel;

  private final Flow alone = Flow.of(this);
  private final Flow anonymous;

  /// The flow of the last call with an authenticated user.
  private volatile @Nullable Flow authenticated;

  private volatile Flow flow;

  private volatile long largestHeadBytes;

  private long kept;
  private long unsent;

  /// `kept` and `unsent` at the last report to the pool.
  private long lastKept;

  private long lastUnsent;

  /// Reserved for requests that have not arrived completely.
  private long awaited;

  /// The length of the responses that are being sent in chunks; see [#owe].
  private long owed;

  /// The number of large requests that have arrived completely and are not released yet.
  private int arrivedRequests;

  /// The ticks spent waiting for the client since its last progress. It makes progress when
  /// `movedBytes` reaches a quarter of the bytes that it has yet to send or read.
  private volatile int ticks;

  private long movedBytes;
  private boolean isTicking;

  /// Whether `kept` may include a part of a large request.
  private volatile boolean isUploading;

  /// Guarded by the pool's lock.
  long reserved;

  long reservedForChunks;
  long reportedKept;

  /// The [Flow#group] for which `reportedUnsent` counts.
  Object reportedGroup = "";

  volatile long reportedUnsent;
  boolean isGone;

  /// @param channel null for callers in this process
  ConnectionMemory(ClientMemory memory, @Nullable Channel channel) {
    this.memory = memory;
    this.channel = channel;
    anonymous = Flow.ofAddress(remote(), this);
    flow = anonymous;
  }

  /// Who pays for a call's cancelled work: its tenant or user, else its address.
  Object sender(Flow ofCall) {
    return (ofCall.isAuthenticated() ? ofCall : anonymous).owner();
  }

  /// Returns the memory of a connection that a [ConnectionLimit] has accepted.
  public static ConnectionMemory of(Channel connection) {
    return connection.attr(OF_CHANNEL).get();
  }

  public Machine machine() {
    return memory.machine();
  }

  public Protections protections() {
    return machine().protections();
  }

  /// The flow that pays for reading this connection: that of its calls' owner. It is the address's
  /// flow until an owner is known, and if there are several, as behind a proxy. Thread-safe.
  public Flow flow() {
    return flow;
  }

  /// Notes a call while auth is off, and returns its flow.
  public Flow calledWithoutAuth() {
    flow = alone;
    return alone;
  }

  /// Notes a call while auth is on, and returns its flow.
  ///
  /// @param user empty unless it is authenticated
  public Flow calledBy(String user, String tenant) {
    Flow last = authenticated;
    if (user.isEmpty()) {
      flow = last == null ? anonymous : flow;
      return anonymous;
    }
    Flow next =
        last != null && last.user().equals(user) && last.tenant().equals(tenant)
            ? last
            : Flow.ofUser(user, tenant, this);
    authenticated = next;
    flow =
        last == null || flow.user().equals(user) || flow.owner().equals(next.owner())
            ? next
            : anonymous;
    return next;
  }

  /// Returns an empty permit in the connection's flow. Thread-safe.
  public Permit permit() {
    return permit(flow);
  }

  /// Returns an empty permit in a call's flow. Thread-safe.
  public Permit permit(Flow ofCall) {
    return new Permit(this, ofCall);
  }

  /// Whether a new call in this flow may queue work; see [QueuedWork]. Thread-safe.
  public boolean admits(Flow ofCall) {
    return memory.admits(sender(ofCall));
  }

  /// Whether even small writes should wait: memory is short, and this connection has a backlog.
  /// Thread-safe.
  public boolean isCongested() {
    return memory.isFull() && reportedUnsent > ClientMemory.FREE_BYTES;
  }

  /// Whether memory may be spent on speed, because most of it is free. Thread-safe.
  public boolean isMemoryAmple() {
    return memory.isAmple();
  }

  /// How many of these bytes a response may buffer for speed. It is few unless memory is ample.
  public long affordable(long bytes) {
    return isMemoryAmple() ? Math.min(bytes, memory.capacity() / 16) : ClientMemory.FREE_BYTES;
  }

  /// Whether the client has moved less than a quarter of its bytes in ten seconds. Thread-safe.
  boolean isStalled() {
    return ticks >= STALL_TICKS;
  }

  /// Whether the client has stopped for this long, as opposed to being slow. The kernel sends only
  /// while the client's TCP and HTTP/2 windows let it. Thread-safe.
  public boolean hasStopped(long millis) {
    try {
      return (isStalled() || ticks * TICK_MILLIS >= millis)
          && !(channel instanceof EpollSocketChannel socket
              && (isUploading ? socket.tcpInfo().lastDataRecv() : socket.tcpInfo().lastDataSent())
                  < millis);
    } catch (ChannelException _) {
      // The socket is closed.
      return true;
    }
  }

  boolean isSlow() {
    return ticks >= SLOW_TICKS;
  }

  /// Null for callers in this process.
  public @Nullable SocketAddress remote() {
    return channel == null ? null : channel.remoteAddress();
  }

  public ByteBufAllocator allocator() {
    return channel == null ? ByteBufAllocator.DEFAULT : channel.alloc();
  }

  /// Counts memory that is not reserved. A negative number releases it.
  public void keep(long bytes) {
    kept += bytes;
    changed();
  }

  /// Notes the memory of a call's headers.
  public void sawHead(long bytes) {
    if (bytes > largestHeadBytes) {
      largestHeadBytes = bytes;
    }
  }

  /// The most that one of its calls holds beside its request. Thread-safe.
  long callBytes() {
    return CALL_BYTES + largestHeadBytes;
  }

  /// Adds to the memory that is reserved for request bytes still to come. A negative number
  /// subtracts.
  void expect(long bytes) {
    awaited += bytes;
    isUploading = awaited > 0;
    changed();
  }

  /// Counts a large request that has arrived completely: 1, and -1 when it is released.
  void countArrived(int requests) {
    arrivedRequests += requests;
    changed();
  }

  /// Adds to the length of the responses that are being sent in chunks. A negative number
  /// subtracts. The client's progress is measured against that whole length.
  public void owe(long bytes) {
    owed += bytes;
    followStall();
  }

  /// Notes that the client has sent or taken bytes.
  void moved(long bytes) {
    movedBytes += bytes;
    if (movedBytes >= (unsent + awaited + owed) / 4) {
      progressed();
      followStall();
    }
  }

  private void progressed() {
    movedBytes = 0;
    if (ticks > 0) {
      ticks = 0;
    }
  }

  /// Whether the member waits for the client to send or read. Even a short response holds a permit.
  private boolean isClientsTurn() {
    return unsent + awaited >= STEP_BYTES || (unsent > 0 && (arrivedRequests > 0 || owed > 0));
  }

  private void tick() {
    isTicking = false;
    int before = ticks;
    ticks = before + 1;
    followStall();
  }

  private void followStall() {
    if (!isClientsTurn()) {
      if (owed == 0) {
        progressed();
      }
    } else if (!isTicking && !isStalled() && channel != null && channel.isOpen()) {
      isTicking = true;
      schedule(this::tick, TICK_MILLIS);
    }
  }

  private void changed() {
    followStall();
    if (Math.abs(kept - lastKept) >= STEP_BYTES + kept / 8
        || Math.abs(unsent - lastUnsent) >= STEP_BYTES
        || (unsent == 0 && lastUnsent > 0)) {
      lastKept = kept;
      lastUnsent = unsent;
      memory.report(this, kept, unsent);
    }
  }

  /// Writes a buffer in slices, and counts it until the last one is written.
  ///
  /// @param writer writes one slice; the promise that it is given with the last is `written`
  public void write(
      ByteBuf bytes, ChannelPromise written, BiConsumer<ByteBuf, ChannelPromise> writer) {
    countUntil(written, bytes.capacity(), (bytes.readableBytes() - 1) % SLICE_BYTES + 1);
    while (bytes.readableBytes() > SLICE_BYTES) {
      // If a slice fails, the last one fails too.
      writer.accept(
          bytes.readRetainedSlice(SLICE_BYTES),
          written.channel().newPromise().addListener(_ -> moved(SLICE_BYTES)));
    }
    writer.accept(bytes, written);
  }

  private void countUntil(ChannelPromise written, long bytes, long movedAtLast) {
    unsent += bytes;
    changed();
    var _ =
        written.addListener(_ -> {
          moved(movedAtLast);
          unsent -= bytes;
          changed();
        });
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    ChannelPromise written = promise.unvoid();
    if (message instanceof ByteBuf bytes) {
      write(
          bytes,
          written,
          (slice, done) -> {
            var _ = ctx.write(slice, done);
          });
      return;
    }
    if (message instanceof ByteBufHolder frame) {
      countUntil(written, frame.content().capacity(), frame.content().capacity());
    }
    var _ = ctx.write(message, written);
  }

  /// Runs a task on the connection's event loop, after the writes that are queued there.
  public void execute(Runnable task) {
    try {
      (channel == null ? ImmediateEventExecutor.INSTANCE : channel.eventLoop()).execute(task);
    } catch (RejectedExecutionException _) {
      // The process is ending.
    }
  }

  /// Runs a task on the connection's event loop after a delay.
  public Timers.Timer schedule(Runnable task, long millis) {
    return Timers.forClient(
        channel == null ? GlobalEventExecutor.INSTANCE : channel.eventLoop(),
        millis,
        TimeUnit.MILLISECONDS,
        task);
  }

  /// Schedules another attempt at a request that has met a full queue. The delay grows with the
  /// memory of the connection's open calls, so a connection with many calls retries no more often
  /// than one with few.
  public void retry(Runnable attempt) {
    execute(() -> schedule(attempt, RETRY_MILLIS + kept / KEPT_BYTES_PER_MILLI));
  }

  // ---- For the pool, under its lock

  long inTransit() {
    return reserved + reportedUnsent;
  }

  /// The bytes that other clients cannot use while this connection is stalled.
  long blocked() {
    return inTransit() + (isUploading ? reportedKept : 0);
  }

  /// The bytes that a close would free. Unsent ones weigh more the longer they have waited, and
  /// count fully once the client is slow. So a client that reads fast is not closed for its volume.
  double weight() {
    return reportedKept + reportedUnsent * (ticks + FRESH_TICKS) / SLOW_TICKS;
  }

  /// Closes the connection without its handlers, which would wait for the streams to end.
  void close() {
    Channel open = Objects.requireNonNull(channel);
    execute(() -> ForcedClose.bypassingHandlers(open));
  }

  @Override
  public String toString() {
    return channel == null ? "this process" : String.valueOf(remote()).replaceFirst("^/", "");
  }
}
