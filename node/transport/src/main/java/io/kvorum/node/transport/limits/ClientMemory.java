package io.kvorum.node.transport.limits;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.net.background.Timers;
import io.kvorum.node.net.limits.HeapBudget;
import io.kvorum.node.net.limits.HeapGrowth;
import io.kvorum.node.transport.logging.Protection;
import io.netty.channel.Channel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// The one pool of the memory that a process holds for its clients, whatever their protocol.
///
/// | memory | examples | when it is short |
/// |---|---|---|
/// | reserved | a large request; a response that is being built | the work waits for its turn |
/// | unsent | responses and events that a client has not taken | a stalled connection is closed |
/// | kept | open calls, the work of cancelled ones, watchers, leases | less is left for the other two |
///
/// Small work reserves nothing, so it never waits. If there is so much of it that the pool is over
/// its limit by a third, the tenant that holds most loses a connection. All methods are
/// thread-safe.
public final class ClientMemory {
  /// A connection may always reserve this much in all, so a light client waits for nobody.
  public static final long FREE_BYTES = 64 << 10;

  /// Work is rejected when it has waited this long. kube-apiserver gives its requests as long.
  public static final Duration MAX_WAIT = Duration.ofMinutes(1);

  /// How long other work may overtake a permit that is too large for now.
  private static final Duration MAX_PARKED = Duration.ofSeconds(15);

  /// In a half-full pool, one connection's backlog may be the free memory divided by this.
  private static final int SHARES = 64;

  private static final long CHECK_MILLIS = 100;

  private final long capacity;
  private final Machine machine;
  private final LongSupplier nanos;
  private final Executor later;
  private final BooleanSupplier isHeapFull;
  private final List<LongSupplier> keptByOthers = new CopyOnWriteArrayList<>();
  private final ConnectionMemory own = new ConnectionMemory(this, null);

  /// This object's lock guards the fields below, and the reported counters of each connection.
  private final LinkedHashSet<ConnectionMemory> connections = new LinkedHashSet<>();

  private final FairQueue<Permit> queue = new FairQueue<>(Permit::wanted);

  /// The same permits, oldest first.
  private final LinkedHashSet<Permit> waiting = new LinkedHashSet<>();

  /// The waiting permits outside `queue`: too large for now, or their connection has its share.
  private final LinkedHashSet<Permit> parked = new LinkedHashSet<>();

  /// The callbacks of the permits that the current [#change] has granted.
  private final List<Runnable> granted = new ArrayList<>();

  /// The reserved and unsent bytes, by [Flow#group].
  private final Amounts inTransit = new Amounts();

  /// The queued work of cancelled calls, by [ConnectionMemory#sender].
  private final Amounts abandoned = new Amounts();

  private long reserved;
  private long unsent;
  private long kept;

  /// What slow connections held at the last check; 0 while no work waits.
  private long slow;

  private boolean isCheckScheduled;
  private volatile boolean full;

  /// Whether [#admits] may reject anything.
  private volatile boolean isCrowded;

  /// @param capacity in bytes
  public ClientMemory(Machine machine, long capacity) {
    this(machine, capacity, () -> false);
  }

  private ClientMemory(Machine machine, long capacity, BooleanSupplier isHeapFull) {
    this(
        machine,
        capacity,
        check ->
            Timers.forClient(
                GlobalEventExecutor.INSTANCE, CHECK_MILLIS, TimeUnit.MILLISECONDS, check),
        isHeapFull);
  }

  /// @param later runs the next check of waiting work, after a pause
  ClientMemory(Machine machine, long capacity, Executor later, BooleanSupplier isHeapFull) {
    this.isHeapFull = isHeapFull;
    this.capacity = capacity;
    this.machine = machine;
    this.nanos = machine.clock();
    this.later = later;
  }

  /// Returns the pool of [HeapBudget#clientBytes].
  public static ClientMemory ofHeap(Machine machine) {
    return new ClientMemory(machine, machine.heap().clientBytes(), HeapGrowth::isNearlyFull);
  }

  public Machine machine() {
    return machine;
  }

  public long capacity() {
    return capacity;
  }

  /// Counts memory that belongs to no connection. Its owner keeps it below half of the capacity.
  public void count(LongSupplier keptBytes) {
    keptByOthers.add(keptBytes);
  }

  /// Starts counting for a newly accepted connection.
  public void open(Channel channel) {
    var connection = new ConnectionMemory(this, channel);
    channel.attr(ConnectionMemory.OF_CHANNEL).set(connection);
    synchronized (this) {
      connections.add(connection);
    }
    channel.closeFuture().addListener(_ -> change(() -> forget(connection)));
  }

  /// The connection that stands for the process's own work.
  public ConnectionMemory own() {
    return own;
  }

  /// The pool at one moment. The first three are in bytes.
  ///
  /// @param waiting how many permits wait
  public record Usage(long reserved, long unsent, long kept, int waiting) {}

  public synchronized Usage usage() {
    return new Usage(reserved, unsent, allKept(), waiting.size());
  }

  public synchronized boolean isAmple() {
    return reserved + unsent <= room() / 4;
  }

  boolean isFull() {
    return full;
  }

  long now() {
    return nanos.getAsLong();
  }

  private long allKept() {
    long bytes = kept + abandoned.total();
    for (LongSupplier other : keptByOthers) {
      bytes += other.getAsLong();
    }
    return bytes;
  }

  /// The bytes that may be reserved or unsent: at least a quarter of the pool, however much is
  /// kept.
  synchronized long room() {
    return Math.max(capacity - allKept(), capacity / 4);
  }

  /// The most bytes that one permit can get now. It leaves room for small work and slow clients.
  synchronized long largest() {
    return Math.max(room() - slow, room() / 8) / 8 * 7;
  }

  // ---- Permits

  /// Whether a sender's new call may queue work. The sender is rejected while its cancelled calls
  /// hold more than the capacity minus all cancelled work, and more than [#FREE_BYTES].
  boolean admits(Object sender) {
    if (!isCrowded) {
      return true;
    }
    synchronized (this) {
      return abandoned.of(sender) <= Math.max(FREE_BYTES, capacity - abandoned.total());
    }
  }

  /// Counts the queued work of a cancelled call. A negative number ends that.
  void abandon(Object sender, long bytes) {
    change(() -> abandoned.add(sender, bytes));
  }

  /// Reserves bytes for a permit if that needs no wait, and returns whether it did.
  ///
  /// @param wasGranted whether the permit has had its turn, and so may pass those that wait
  synchronized boolean tryAcquire(Permit work, long bytes, boolean wasGranted) {
    ConnectionMemory connection = work.connection;
    boolean taken =
        !connection.isGone
            && (isFree(connection, bytes)
                || ((wasGranted || queue.size() == 0) && fits(bytes) && !hasItsShare(connection))
                || fitsReserve(work.flow, bytes));
    if (taken) {
      take(work, bytes);
    }
    return taken;
  }

  private static boolean isFree(ConnectionMemory connection, long bytes) {
    return connection.reserved + connection.reportedUnsent + bytes <= FREE_BYTES;
  }

  /// Whether the bytes fit the eighth of the room that is set aside for authenticated users. What
  /// the heaviest other owner and anonymous callers hold does not count, so they block nobody.
  private boolean fitsReserve(Flow flow, long bytes) {
    if (!flow.isAuthenticated()) {
      return false;
    }
    Object heaviest = inTransit.largestExcept(Flow.ANONYMOUS);
    long ofUsers = inTransit.total() - inTransit.of(Flow.ANONYMOUS);
    long exempt = ofUsers == 0 || heaviest.equals(flow.group()) ? 0 : inTransit.of(heaviest);
    return ofUsers - exempt + bytes <= room() / 8;
  }

  /// Whether a connection's backlog may not grow. That is so if half of the room is used, and the
  /// backlog exceeds a small part of the rest. Slow clients thus leave room for the others.
  private boolean hasItsShare(ConnectionMemory connection) {
    long free = room() - reserved - unsent;
    return free < room() / 2
        && connection.reportedUnsent + connection.reservedForChunks
            > Math.max(FREE_BYTES, free / SHARES);
  }

  /// Whether the pool has room for the bytes. While the heap is full, only one permit may have any.
  private boolean fits(long bytes) {
    return reserved + unsent + bytes <= room() && (reserved == 0 || !isHeapFull.getAsBoolean());
  }

  synchronized void take(Permit work, long bytes) {
    ConnectionMemory connection = work.connection;
    connection.reservedForChunks += work.isForChunks ? bytes : 0;
    connection.reserved += bytes;
    inTransit.add(work.flow.group(), bytes);
    reserved += bytes;
    Invariant.check(connection.reserved >= 0, "memory is given back once", bytes);
  }

  /// Whether a permit would be too large even if all other clients left.
  synchronized boolean isEverTooLarge(long bytes) {
    return bytes > Math.max(capacity - allKept() + kept + abandoned.total(), capacity / 4) / 8 * 7;
  }

  void enqueue(Permit permit) {
    if (!permit.connection.isGone && fitsReserve(permit.flow, permit.wanted())) {
      take(permit, permit.wanted());
      granted.add(permit.grant(permit.wanted()));
    } else if (!permit.connection.isGone) {
      waiting.add(permit);
      if (mustStandAside(permit)) {
        parked.add(permit);
      } else {
        queue.add(permit.flow, permit);
      }
    }
  }

  private boolean mustStandAside(Permit permit) {
    return hasItsShare(permit.connection)
        || (permit.leastBytes() > largestFor(permit) && !permit.waitedForRoom);
  }

  /// The most bytes for this permit. After [#MAX_PARKED] that includes what slow clients hold.
  private long largestFor(Permit permit) {
    return now() - permit.sinceNanos() < MAX_PARKED.toNanos()
        ? largest()
        : Math.max(largest(), Math.min(permit.leastBytes(), room() / 8 * 7));
  }

  private void maybeUnpark(Permit permit) {
    if (!mustStandAside(permit)) {
      parked.remove(permit);
      queue.add(permit.flow, permit);
    }
  }

  void dequeue(Permit permit) {
    if (waiting.remove(permit) && !parked.remove(permit)) {
      queue.cancel(permit.flow, permit);
    }
  }

  /// Runs a change under the lock, and grants the permits that then fit. Their callbacks run after
  /// the lock is released.
  void change(Runnable change) {
    List<Runnable> told;
    synchronized (this) {
      change.run();
      for (Permit next = queue.peek(); next != null; next = queue.peek()) {
        if (mustStandAside(next)) {
          queue.cancel(next.flow, next);
          parked.add(next);
          continue;
        }
        long bytes = Math.min(next.wanted(), largestFor(next));
        if (!tryAcquire(next, bytes, true) && !next.connection.isGone) {
          break;
        }
        waiting.remove(queue.remove());
        if (!next.connection.isGone) {
          granted.add(next.grant(bytes));
        }
      }
      full = reserved + unsent > room();
      isCrowded = abandoned.total() > capacity / 2;
      slow = waiting.isEmpty() ? 0 : slow;
      if (!waiting.isEmpty() && !isCheckScheduled) {
        isCheckScheduled = true;
        later.execute(this::check);
      }
      told = List.copyOf(granted);
      granted.clear();
    }
    told.forEach(Runnable::run);
  }

  /// Rejects work that has waited too long, and makes room for the rest.
  private void check() {
    var rejected = new ArrayList<Runnable>();
    change(() -> {
      isCheckScheduled = false;
      long now = now();
      for (Permit overdue :
          waiting.stream()
              .takeWhile(each -> now - each.sinceNanos() >= MAX_WAIT.toNanos())
              .toList()) {
        overdue
            .reject()
            .ifPresent(rejection -> {
              dequeue(overdue);
              rejected.add(rejection);
            });
      }
      waiting.forEach(each -> each.maybeRecordWait(now));
      for (Permit large : List.copyOf(parked)) {
        large.waitedForRoom =
            large.leastBytes() > largestFor(large)
                && now - large.sinceNanos() >= MAX_WAIT.toNanos();
        maybeUnpark(large);
      }
      closeStalled();
      slow = heldBySlowClients();
    });
    rejected.forEach(Runnable::run);
  }

  /// The reserved and unsent bytes that will not be free soon: those of slow connections, and of
  /// connections that wait to send another chunk.
  private long heldBySlowClients() {
    return Stream.concat(
            connections.stream().filter(ConnectionMemory::isSlow),
            waiting.stream().filter(each -> each.isForChunks).map(each -> each.connection))
        .distinct()
        .mapToLong(ConnectionMemory::inTransit)
        .sum();
  }

  /// Closes stalled connections while the work of others waits. A client that still sends or reads
  /// a little is spared until that work has waited [#MAX_PARKED].
  private void closeStalled() {
    List<Permit> others =
        waiting.stream()
            .filter(each -> !each.connection.isStalled() && !hasItsShare(each.connection))
            .toList();
    if (others.isEmpty()) {
      return;
    }
    boolean isUrgent = now() - others.getFirst().sinceNanos() >= MAX_PARKED.toNanos();
    long wanted = others.stream().mapToLong(Permit::wanted).max().orElseThrow();
    List<Evictions.Holding> stalled =
        connections.stream()
            .filter(each ->
                each.isStalled()
                    && (isUrgent
                        || each.hasStopped(
                            ConnectionMemory.STALL_TICKS * ConnectionMemory.TICK_MILLIS)))
            .map(Evictions.Holding::of)
            .toList();
    for (Evictions.Holding each : Evictions.forWaitingWork(stalled, room(), wanted)) {
      close(
          each.connection(), Protection.SLOW_CLIENT, "it hardly reads or sends while others wait");
    }
  }

  // ---- Connections

  /// Updates a connection's kept and unsent bytes. Closes connections while the pool is overrun.
  void report(ConnectionMemory connection, long keptNow, long unsentNow) {
    change(() -> {
      if (!connection.isGone) {
        boolean hadItsShare = !parked.isEmpty() && hasItsShare(connection);
        set(connection, keptNow, unsentNow);
        if (hadItsShare && !hasItsShare(connection)) {
          parked.stream()
              .filter(each -> each.connection.equals(connection))
              .findFirst()
              .ifPresent(this::maybeUnpark);
        }
      }
      while (isOverrun(allKept() - abandoned.total())) {
        closeHeaviestOrNewest();
      }
      // Only its own sender pays for cancelled work.
      if (!connection.isGone
          && keptNow > FREE_BYTES
          && !admits(connection.sender(connection.flow()))
          && isOverrun(allKept())) {
        close(
            connection,
            Protection.MEMORY_FULL,
            "its client's cancelled calls hold most of the rest");
      }
    });
  }

  /// Whether a connection must be closed. A full heap counts too: calls may exceed their estimate.
  private boolean isOverrun(long keptBytes) {
    return kept + unsent > HeapBudget.whenHeapIsFull(capacity)
        && (unsent + keptBytes > HeapBudget.withOverrun(capacity) || isHeapFull.getAsBoolean());
  }

  private void closeHeaviestOrNewest() {
    Evictions.Holding chosen =
        Evictions.forOverrun(connections.stream().map(Evictions.Holding::of).toList());
    close(
        chosen.connection(),
        Protection.MEMORY_FULL,
        chosen.isHeavy() ? "no other holds as much" : "it is the newest of too many");
  }

  private void set(ConnectionMemory connection, long keptNow, long unsentNow) {
    kept += keptNow - connection.reportedKept;
    unsent += unsentNow - connection.reportedUnsent;
    inTransit.add(connection.reportedGroup, -connection.reportedUnsent);
    connection.reportedGroup = connection.flow().group();
    inTransit.add(connection.reportedGroup, unsentNow);
    connection.reportedKept = keptNow;

    connection.reportedUnsent = unsentNow;
  }

  private void forget(ConnectionMemory connection) {
    set(connection, 0, 0);
    connection.isGone = true;
    connections.remove(connection);
  }

  private void close(ConnectionMemory connection, Protection protection, String why) {
    machine
        .protections()
        .record(
            protection,
            connection.flow(),
            "its connection is closed: it holds %d KiB of the pool's %d MiB, and %s; fix that client or raise the memory limit"
                .formatted(
                    (connection.reportedKept + connection.inTransit()) >> 10, capacity >> 20, why));
    forget(connection);
    connection.close();
  }
}
