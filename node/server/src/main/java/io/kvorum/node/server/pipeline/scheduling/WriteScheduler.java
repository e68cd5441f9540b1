package io.kvorum.node.server.pipeline.scheduling;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.transport.limits.FairQueue;
import io.kvorum.node.transport.limits.Flow;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.logging.Protections;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/// The queue in which writes wait before they are proposed. Any thread may call it.
///
/// A flow is the writes of one [WriteCost.Kind] by one tenant or user. Clients without a user count
/// as one. Flows do not wait for each other, and the connections of a flow take turns. A write
/// starts when [WritePacer] allows it and its flow's window has room.
///
/// The window limits what is proposed and not answered. Nothing can overtake in the log, on the way
/// to the leader or in the apply stage, so a flood must wait here instead. Every flow's window
/// begins wide. It shrinks only while its writes take so long that they might time out.
///
/// While nobody waits and space is ample, small writes start on credit, without the lock.
public final class WriteScheduler<T> {
  public static final long TICK_MILLIS = 100;

  /// About a hundred small writes, which still share a sync, or one large write.
  private static final long MIN_WINDOW_BYTES = 256 << 10;

  /// Enough for the largest batches. More would only add delay.
  private static final long MAX_BYTES_IN_FLIGHT = 40 << 20;

  /// A window holds what is answered in this time, which is far less than a request's timeout.
  static final int MAX_DELAY_TICKS = 20;

  /// An idle flow keeps its savings and its shrunken window for this long.
  static final int KEPT_TICKS = 600;

  /// Writes on credit may take one part in this many of a tick's space, and of the windows' total.
  private static final int CREDIT_PARTS = 16;

  /// Additions that are in flight do not count as accounts yet, so they are few.
  private static final int MAX_ADDITIONS = 8;

  /// Copies in flight must fit into the burst even if each value has grown to this size.
  private static final long COPY_BYTES = 1 << 20;

  private static final int MIN_COPIES = 4;

  private final long maxBytes;
  private final Protections protections;
  private final WritePacer pacer = new WritePacer();
  private final Map<Key, WriteFlow<T>> flows = new LinkedHashMap<>();

  /// What writes on credit may still store in this tick, and their work in flight.
  private final AtomicLong creditBytes = new AtomicLong();

  private final AtomicLong bytesOnCredit = new AtomicLong();

  /// The work in flight of all flows.
  private long bytesInFlight;

  private int members = 1;
  private volatile long tick;
  private boolean hasWindows = true;

  private record Key(Object owner, WriteCost.Kind kind) {}

  private static final class WriteFlow<T> {
    final FairQueue<Ticket<T>> queue = new FairQueue<>(ticket -> ticket.cost.workBytes());
    final Set<Ticket<T>> waiting = new LinkedHashSet<>();
    final WritePacer.Bucket bucket = new WritePacer.Bucket();
    int inFlight;
    int copiesInFlight;

    long bytesInFlight;
    long windowBytes = Integer.MAX_VALUE;

    /// Its savings wait for a retry. Otherwise a costly write would time out every time.
    long keptUntilTick;

    /// Whether Raft has had no room, and neither an answer nor a tick has come since.
    boolean isPaused;
  }

  /// A write's place in the scheduler.
  public static final class Ticket<T> {
    public final T write;
    public final WriteCost cost;
    private final Flow client;
    private final Key key;
    private boolean isInFlight;
    private long queuedTick;
    private long startTick;
    private long borrowedBytes;
    private boolean isOnCredit;

    /// Its flow's work in flight when it started.
    private long backlogBytes;

    public Ticket(T write, Flow client, WriteCost cost) {
      this.write = write;
      this.client = client;
      this.cost = cost;
      key = new Key(cost.kind() == WriteCost.Kind.ACCOUNTS ? "" : client.group(), cost.kind());
    }
  }

  /// What becomes of a new write.
  public enum Offer {
    STARTS,
    WAITS_IN_QUEUE,
    WAITS_FOR_SPACE
  }

  /// @param maxBytes the limit for all writes in flight
  public WriteScheduler(long maxBytes, Protections protections) {
    this.protections = protections;
    this.maxBytes = Math.min(maxBytes, MAX_BYTES_IN_FLIGHT);
  }

  public Offer offer(Ticket<T> ticket) {
    WriteCost cost = ticket.cost;
    ticket.startTick = tick;
    ticket.isOnCredit =
        cost.kind() == WriteCost.Kind.SMALL
            && cost.copies() == 0
            && bytesOnCredit.get() < maxBytes / CREDIT_PARTS
            && creditBytes.addAndGet(-cost.storedBytes()) >= 0;
    if (!ticket.isOnCredit) {
      return schedule(ticket);
    }
    bytesOnCredit.addAndGet(cost.workBytes());
    return Offer.STARTS;
  }

  private synchronized Offer schedule(Ticket<T> ticket) {
    WriteFlow<T> flow = flow(ticket.key);
    if (flow.waiting.isEmpty() && maybeStart(flow, ticket)) {
      return Offer.STARTS;
    }
    enqueue(flow, ticket);
    return pacer.allows(flow.bucket, ticket.cost) ? Offer.WAITS_IN_QUEUE : Offer.WAITS_FOR_SPACE;
  }

  /// Ends a write that has started, and returns those that start now.
  public List<T> finish(Ticket<T> ticket, long storedBytes, long copiedBytes) {
    if (ticket.isOnCredit && tick - ticket.startTick <= MAX_DELAY_TICKS) {
      bytesOnCredit.addAndGet(-ticket.cost.workBytes());
      return List.of();
    }
    return finishInFlow(ticket, storedBytes, copiedBytes);
  }

  private synchronized List<T> finishInFlow(Ticket<T> ticket, long storedBytes, long copiedBytes) {
    WriteFlow<T> flow = settle(ticket, storedBytes, copiedBytes);
    long delayTicks = tick - ticket.startTick;
    if (delayTicks > MAX_DELAY_TICKS) {
      flow.windowBytes =
          Math.min(flow.windowBytes, ticket.backlogBytes * MAX_DELAY_TICKS / delayTicks);
      flow.keptUntilTick = tick + KEPT_TICKS;
    } else {
      flow.windowBytes += ticket.cost.workBytes();
    }
    flow.isPaused = false;
    var started = new ArrayList<T>();
    startWaiting(flow, started);
    return started;
  }

  /// Takes back a write for which Raft had no room. It starts again later.
  public synchronized void requeue(Ticket<T> ticket) {
    WriteFlow<T> flow = settle(ticket, 0, 0);
    flow.isPaused = true;
    enqueue(flow, ticket);
  }

  /// Removes the waiting writes that match, and returns them.
  public synchronized List<T> removeIf(Predicate<Ticket<T>> matches) {
    var removed = new ArrayList<T>();
    for (WriteFlow<T> flow : flows.values()) {
      for (Ticket<T> ticket : flow.waiting.stream().filter(matches).toList()) {
        flow.queue.cancel(ticket.client, ticket);
        flow.keptUntilTick = flow.bucket.hasSavings() ? tick + KEPT_TICKS : flow.keptUntilTick;
        removed.add(dequeued(flow, ticket));
      }
    }
    return removed;
  }

  /// Advances the time, and returns the writes that start now.
  ///
  /// @param writtenBytes what all members have stored since the last tick
  /// @param isServing false without a leader or at a stop. Writes then wait in Raft instead of for
  ///   the window, so that they get its error in time
  public synchronized List<T> tick(Allowance allowance, long writtenBytes, boolean isServing) {
    long last = tick;
    tick = last + 1;
    members = allowance.members();
    hasWindows = isServing;
    flows
        .values()
        .removeIf(flow ->
            flow.inFlight == 0
                && flow.waiting.isEmpty()
                && flow.bucket.isEmpty()
                && tick >= flow.keptUntilTick);
    for (WriteFlow<T> flow : flows.values()) {
      Ticket<T> next = flow.queue.peek();
      flow.bucket.wantedBytes = next == null ? 0 : next.cost.storedBytes();
      flow.isPaused = false;
    }
    pacer.tick(allowance, writtenBytes, flows.values().stream().map(flow -> flow.bucket).toList());
    var started = new ArrayList<T>();
    // The first flow may take all that the disk or Raft has room for.
    var order = new ArrayList<>(flows.values());
    Collections.rotate(order, (int) tick);
    order.forEach(flow -> startWaiting(flow, started));
    boolean isContended = order.stream().anyMatch(flow -> !flow.waiting.isEmpty());
    creditBytes.set(
        isContended ? 0 : Math.min(allowance.maxBytes(), pacer.burstBytes()) / CREDIT_PARTS);
    return started;
  }

  /// Whether only writes on credit have come lately, and more of them can.
  public synchronized boolean isIdle() {
    return flows.isEmpty() && creditBytes.get() > MIN_WINDOW_BYTES;
  }

  private WriteFlow<T> flow(Key key) {
    return flows.computeIfAbsent(key, _ -> new WriteFlow<>());
  }

  private void enqueue(WriteFlow<T> flow, Ticket<T> ticket) {
    flow.queue.add(ticket.client, ticket);
    flow.waiting.add(ticket);
    ticket.queuedTick = tick;
    creditBytes.set(0);
  }

  private T dequeued(WriteFlow<T> flow, Ticket<T> ticket) {
    if ((tick - ticket.queuedTick) * TICK_MILLIS > Protection.NOTICEABLE_WAIT.toMillis()) {
      protections.record(Protection.WRITE_WAIT, ticket.client, "a write has waited for its turn");
    }
    flow.waiting.remove(ticket);
    return ticket.write;
  }

  private void startWaiting(WriteFlow<T> flow, List<T> started) {
    for (Ticket<T> next = flow.queue.peek();
        next != null && maybeStart(flow, next);
        next = flow.queue.peek()) {
      started.add(dequeued(flow, flow.queue.remove()));
    }
  }

  private boolean maybeStart(WriteFlow<T> flow, Ticket<T> ticket) {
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
    flow.bytesInFlight += cost.workBytes();
    bytesInFlight += cost.workBytes();
    ticket.backlogBytes = flow.bytesInFlight;
    return true;
  }

  private boolean hasRoom(WriteFlow<T> flow, Ticket<T> ticket) {
    WriteCost cost = ticket.cost;
    if (cost.kind() == WriteCost.Kind.ACCOUNTS) {
      return flow.inFlight < MAX_ADDITIONS;
    }
    if (cost.copies() > 0 && flow.copiesInFlight >= MIN_COPIES + pacer.burstBytes() / COPY_BYTES) {
      return false;
    }
    // A flow leaves room for the others, also for those of other members at the leader.
    long window =
        Math.min(
            flow.windowBytes,
            (maxBytes - bytesInFlight + flow.bytesInFlight) / Math.max(2, members));
    return !hasWindows || flow.bytesInFlight < Math.max(MIN_WINDOW_BYTES, window);
  }

  private WriteFlow<T> settle(Ticket<T> ticket, long storedBytes, long copiedBytes) {
    if (ticket.isOnCredit) {
      ticket.isOnCredit = false;
      ticket.backlogBytes = bytesOnCredit.getAndAdd(-ticket.cost.workBytes());
      return flow(ticket.key);
    }
    Invariant.check(ticket.isInFlight, "a write ends after it has started");
    ticket.isInFlight = false;
    WriteCost cost = ticket.cost;
    WriteFlow<T> flow = flow(ticket.key);
    flow.inFlight--;
    flow.copiesInFlight -= cost.copies();
    flow.bytesInFlight -= cost.workBytes();
    bytesInFlight -= cost.workBytes();
    // A deletion does not wait for space, so its owner's puts pay for its history.
    WriteFlow<T> payer =
        cost.storedBytes() > 0
            ? flow
            : flow(new Key(ticket.key.owner(), WriteCost.Kind.storing(storedBytes)));
    pacer.settle(payer.bucket, cost, ticket.borrowedBytes, storedBytes, copiedBytes);
    return flow;
  }
}
