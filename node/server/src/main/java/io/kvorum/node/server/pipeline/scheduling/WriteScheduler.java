package io.kvorum.node.server.pipeline.scheduling;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.transport.limits.FairQueue;
import io.kvorum.node.transport.limits.Share;
import io.kvorum.node.transport.logging.Protection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The queue in which writes wait before they are proposed. Any thread may call it.
///
/// A flow is the writes of one [WriteCost.Kind] by one tenant or user. Clients without a user count
/// as one. Flows do not wait for each other, and the connections of a flow take turns. A write
/// starts when [WritePacer] allows it and its flow's window has room.
///
/// The window limits what is proposed and not answered. Nothing can overtake in the log, on the way
/// to the leader or in the apply stage, so a flood must wait here instead. The window is small only
/// while the log shows another writer. Every member sees that, wherever the writers connect.
public final class WriteScheduler<T> {
  public static final long TICK_MILLIS = 100;

  /// About a hundred small writes, which still share a sync, or one large write.
  static final long SHARED_WINDOW_BYTES = 256 << 10;

  /// The window stays small for this long after another writer's last write.
  public static final int SHARED_TICKS = 600;

  /// A window without an answer for this long is emptied. Its writes may have been lost on the way
  /// to the leader, and would block the flow until they time out.
  static final int SILENT_TICKS = 10;

  /// Additions that are in flight do not count as accounts yet, so they are few.
  private static final int MAX_ADDITIONS = 8;

  /// Copies in flight must fit into the burst even if each value has grown to this size.
  private static final long COPY_BYTES = 1 << 20;

  private static final int MIN_COPIES = 4;

  /// A flow that has less waiting is never rejected.
  private static final long LIGHT_CLIENT_BYTES = 64 << 10;

  private final long loneWindowBytes;
  private final long maxWaitingBytes;
  private final WritePacer pacer = new WritePacer();
  private final Map<Key, Flow<T>> flows = new LinkedHashMap<>();
  private long waitingBytes;
  private long tick;
  private boolean hasWindows = true;

  private @Nullable String lastWriter;
  private long lastWriteTick;
  private long sharedUntilTick;

  private record Key(Object owner, WriteCost.Kind kind) {}

  private static final class Flow<T> {
    final FairQueue<Ticket<T>> queue = new FairQueue<>(ticket -> ticket.cost.workBytes());
    final Set<Ticket<T>> waiting = new LinkedHashSet<>();
    final WritePacer.Bucket bucket = new WritePacer.Bucket();
    long waitingBytes;
    int inFlight;
    int copiesInFlight;

    /// The work in flight that has started since the window was last emptied.
    long windowBytes;

    /// By how much its recent writes have exceeded their estimates. The next ones may do so too.
    long extraWorkBytes;

    long emptiedTick;
    int silentTicks;

    /// Its savings wait for a retry. Otherwise a costly write would time out every time.
    long keptUntilTick;

    /// Whether Raft has had no room, and neither an answer nor a tick has come since.
    boolean isPaused;
  }

  /// A write's place in the scheduler.
  public static final class Ticket<T> {
    public final T write;
    public final WriteCost cost;
    private final Share share;
    private final Key key;
    private boolean isInFlight;
    private long queuedTick;
    private long startTick;
    private long borrowedBytes;
    private long workBytes;

    public Ticket(T write, Share share, WriteCost cost) {
      this.write = write;
      this.share = share;
      this.cost = cost;
      key = new Key(cost.kind() == WriteCost.Kind.ACCOUNTS ? "" : share.group(), cost.kind());
    }
  }

  /// What becomes of a new write.
  public enum Offer {
    STARTS,
    WAITS_IN_QUEUE,
    WAITS_FOR_SPACE,
    REJECTED
  }

  /// @param loneWindowBytes the window while there is only one writer
  public WriteScheduler(long loneWindowBytes, long maxWaitingBytes) {
    this.loneWindowBytes = loneWindowBytes;
    this.maxWaitingBytes = maxWaitingBytes;
  }

  public synchronized Offer offer(Ticket<T> ticket) {
    Flow<T> flow = flow(ticket.key);
    if (flow.waiting.isEmpty() && maybeStart(flow, ticket)) {
      return Offer.STARTS;
    }
    if (isFullFor(flow, ticket)) {
      return Offer.REJECTED;
    }
    enqueue(flow, ticket);
    return pacer.allows(flow.bucket, ticket.cost) ? Offer.WAITS_IN_QUEUE : Offer.WAITS_FOR_SPACE;
  }

  /// Ends a write that has started, and returns those that start now.
  public synchronized List<T> finish(
      Ticket<T> ticket, long storedBytes, long copiedBytes, long returnedBytes) {
    Flow<T> flow = settle(ticket, storedBytes, copiedBytes);
    long extra = storedBytes + returnedBytes - ticket.cost.workBytes();
    flow.extraWorkBytes = Math.clamp(extra, flow.extraWorkBytes * 7 / 8, SHARED_WINDOW_BYTES);
    flow.isPaused = false;
    var started = new ArrayList<T>();
    startWaiting(flow, started);
    return started;
  }

  /// Takes back a write for which Raft had no room. It starts again later.
  public synchronized void requeue(Ticket<T> ticket) {
    Flow<T> flow = settle(ticket, 0, 0);
    flow.isPaused = true;
    enqueue(flow, ticket);
  }

  /// Removes the waiting writes that match, and returns them.
  public synchronized List<T> removeIf(Predicate<Ticket<T>> matches) {
    var removed = new ArrayList<T>();
    for (Flow<T> flow : flows.values()) {
      for (Ticket<T> ticket : flow.waiting.stream().filter(matches).toList()) {
        flow.queue.cancel(ticket.share, ticket);
        flow.keptUntilTick = flow.bucket.hasSavings() ? tick + SHARED_TICKS : 0;
        removed.add(dequeued(flow, ticket));
      }
    }
    return removed;
  }

  /// Notes that a write of this tenant or user was applied, whichever member has proposed it.
  ///
  /// @param writer the tenant's prefix, or else the user's name
  public synchronized void sawWriter(String writer) {
    sharedUntilTick = sharedUntilTickFor(writer);
    lastWriter = writer;
    lastWriteTick = tick;
  }

  /// Advances the time, and returns the writes that start now.
  ///
  /// @param writtenBytes what all members have stored since the last tick
  /// @param isServing false without a leader or at a stop. Writes then wait in Raft instead of for
  ///   the window, so that they get its error in time
  public synchronized List<T> tick(Allowance allowance, long writtenBytes, boolean isServing) {
    tick++;
    hasWindows = isServing;
    flows
        .values()
        .removeIf(flow ->
            flow.inFlight == 0
                && flow.waiting.isEmpty()
                && flow.bucket.isEmpty()
                && tick >= flow.keptUntilTick);
    for (Flow<T> flow : flows.values()) {
      Ticket<T> next = flow.queue.peek();
      flow.bucket.wantedBytes = next == null ? 0 : next.cost.storedBytes();
      flow.isPaused = false;
      if (flow.windowBytes > 0 && ++flow.silentTicks >= SILENT_TICKS) {
        flow.silentTicks = 0;
        flow.windowBytes = 0;
        flow.emptiedTick = tick;
      }
    }
    pacer.tick(allowance, writtenBytes, flows.values().stream().map(flow -> flow.bucket).toList());
    var started = new ArrayList<T>();
    // The first flow may take all that the disk or Raft has room for.
    var order = new ArrayList<>(flows.values());
    Collections.rotate(order, (int) tick);
    order.forEach(flow -> startWaiting(flow, started));
    return started;
  }

  /// Whether no write waits, is in flight or has left a debt or savings.
  public synchronized boolean isEmpty() {
    return flows.isEmpty();
  }

  private Flow<T> flow(Key key) {
    return flows.computeIfAbsent(key, _ -> new Flow<>());
  }

  /// The longer a flow's queue is, the sooner it ends. So a flood leaves room for the others.
  private boolean isFullFor(Flow<T> flow, Ticket<T> ticket) {
    // The additions of all owners are one flow.
    boolean isLightClient =
        flow.waitingBytes < LIGHT_CLIENT_BYTES
            || (ticket.cost.kind() == WriteCost.Kind.ACCOUNTS
                && flow.queue.sizeOfOwner(ticket.share) < MAX_ADDITIONS);
    return !isLightClient
        && waitingBytes - maxWaitingBytes >= (maxWaitingBytes - flow.waitingBytes) / 8;
  }

  private void enqueue(Flow<T> flow, Ticket<T> ticket) {
    flow.queue.add(ticket.share, ticket);
    flow.waiting.add(ticket);
    ticket.queuedTick = tick;
    flow.waitingBytes += ticket.cost.memoryBytes();
    waitingBytes += ticket.cost.memoryBytes();
  }

  private T dequeued(Flow<T> flow, Ticket<T> ticket) {
    if ((tick - ticket.queuedTick) * TICK_MILLIS > Protection.NOTICEABLE_WAIT.toMillis()) {
      Protection.WRITE_WAIT.record(ticket.share, "a write has waited for its turn");
    }
    flow.waiting.remove(ticket);
    flow.waitingBytes -= ticket.cost.memoryBytes();
    waitingBytes -= ticket.cost.memoryBytes();
    return ticket.write;
  }

  private void startWaiting(Flow<T> flow, List<T> started) {
    for (Ticket<T> next = flow.queue.peek();
        next != null && maybeStart(flow, next);
        next = flow.queue.peek()) {
      started.add(dequeued(flow, flow.queue.remove()));
    }
  }

  private boolean maybeStart(Flow<T> flow, Ticket<T> ticket) {
    WriteCost cost = ticket.cost;
    if (flow.isPaused || !hasRoom(flow, ticket) || !pacer.allows(flow.bucket, cost)) {
      return false;
    }
    Invariant.check(!ticket.isInFlight, "a write is in flight once");
    ticket.isInFlight = true;
    ticket.startTick = tick;
    ticket.borrowedBytes = pacer.charge(flow.bucket, cost);
    flow.inFlight++;
    flow.copiesInFlight += cost.copies();
    ticket.workBytes = cost.workBytes() + flow.extraWorkBytes;
    flow.windowBytes += ticket.workBytes;
    return true;
  }

  private boolean hasRoom(Flow<T> flow, Ticket<T> ticket) {
    WriteCost cost = ticket.cost;
    if (cost.kind() == WriteCost.Kind.ACCOUNTS) {
      return flow.inFlight < MAX_ADDITIONS;
    }
    boolean isShared = hasWindows && hasNeighbour(ticket.share);
    // A value may have grown since the estimate, so that one copy fills the shared window.
    long maxCopies = isShared ? 1 : MIN_COPIES + pacer.burstBytes() / COPY_BYTES;
    if (cost.copies() > 0 && flow.copiesInFlight >= maxCopies) {
      return false;
    }
    return !hasWindows || flow.windowBytes < (isShared ? SHARED_WINDOW_BYTES : loneWindowBytes);
  }

  /// Whether somebody else has written lately. A flood that begins is not in the log yet.
  private boolean hasNeighbour(Share share) {
    String writer = share.tenant().isEmpty() ? share.user() : share.tenant();
    return tick < sharedUntilTickFor(writer);
  }

  private long sharedUntilTickFor(String writer) {
    return lastWriter == null || lastWriter.equals(writer)
        ? sharedUntilTick
        : lastWriteTick + SHARED_TICKS;
  }

  private Flow<T> settle(Ticket<T> ticket, long storedBytes, long copiedBytes) {
    Invariant.check(ticket.isInFlight, "a write ends after it has started");
    ticket.isInFlight = false;
    WriteCost cost = ticket.cost;
    Flow<T> flow = flow(ticket.key);
    flow.inFlight--;
    flow.copiesInFlight -= cost.copies();
    flow.windowBytes -= ticket.startTick >= flow.emptiedTick ? ticket.workBytes : 0;
    flow.silentTicks = 0;
    // A deletion does not wait for space, so its owner's puts pay for its history.
    Flow<T> payer =
        cost.storedBytes() > 0
            ? flow
            : flow(new Key(ticket.key.owner(), WriteCost.Kind.storing(storedBytes)));
    pacer.settle(payer.bucket, cost, ticket.borrowedBytes, storedBytes, copiedBytes);
    return flow;
  }
}
