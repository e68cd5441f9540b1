package io.kvorum.node.sim;

import io.kvorum.node.core.fakes.MemoryStore;
import io.kvorum.node.core.fakes.SimulatedDisk;
import io.kvorum.node.core.health.DrainAction;
import io.kvorum.node.core.kv.apply.ApplyBounds;
import io.kvorum.node.core.kv.apply.KvStateMachine;
import io.kvorum.node.core.kv.store.KvStore;
import io.kvorum.node.core.kv.store.KvStore.Space;
import io.kvorum.node.core.log.DamagedLogException;
import io.kvorum.node.core.log.DiskFailedException;
import io.kvorum.node.core.log.SegmentFile;
import io.kvorum.node.core.raft.LogPosition;
import io.kvorum.node.core.raft.LostEntriesException;
import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.replica.MemberRecord;
import io.kvorum.node.core.replica.OtherHistoryException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A member's machine: the storage that outlives its process, and the faults of both.
///
/// A power loss may drop, tear or reorder the log's unsynced writes. The store keeps what was
/// flushed, and possibly some later batches, in order.
final class SimulatedMachine {
  /// A process that exited on its own is restarted after this time.
  private static final int RESTART_AFTER = 10 * Simulation.TICK;

  final MemberId id;
  final Simulation simulation;

  /// The cluster's initial members; empty for a member that joins later.
  final List<MemberRecord> initialMembers;

  final SimulatedDisk disk;
  final RandomGenerator random;

  /// If not, the member acts like a version that sends no health reports.
  boolean assessesHealth;

  /// What each sync takes in addition.
  int syncDelay;

  /// The peers that get only its small messages.
  final List<MemberId> losesEntriesTo = new ArrayList<>();

  Consumer<DrainAction> onDrain = _ -> {};

  /// How far the clock of the health readings has jumped.
  long clockJump;

  long applyStalledUntil;
  int reportsSent;

  private MemoryStore store = new MemoryStore();

  /// The store that a snapshot replaced, while a crash could still bring it back.
  private @Nullable MemoryStore replaced;

  /// The position of the installed snapshot, until the log is restarted after it. It is as durable
  /// as the store.
  private @Nullable LogPosition installed;

  private @Nullable SimulatedProcess process;
  private int starts;
  private boolean gone;

  /// The byte of its log in which a bit has flipped, as it was before.
  private @Nullable LogByte altered;

  /// Whether it has stopped for good, because of a flipped bit or a replaced directory.
  private boolean broken;

  /// Whether it has said that its directory and another member's do not fit.
  private boolean complained;

  private boolean repaired;
  private long pausedUntil;
  private long stalledUntil;
  private int downFor = RESTART_AFTER;

  /// The highest commit index that is known to be on its disk.
  private long durableCommit;

  private record LogByte(String file, int offset, byte value) {}

  /// A copy of a data directory.
  record Directory(
      SortedMap<String, byte[]> log, MemoryStore store, @Nullable LogPosition installed) {}

  SimulatedMachine(MemberId id, List<MemberRecord> initialMembers, Simulation simulation) {
    this.id = id;
    this.initialMembers = List.copyOf(initialMembers);
    this.simulation = simulation;
    this.assessesHealth = simulation.plan.assessesHealth();
    this.disk =
        new SimulatedDisk(simulation.randomness.stream(Randomness.Purpose.DISK, id.value()));
    this.random = simulation.randomness.stream(Randomness.Purpose.DRIVER, id.value());
  }

  @Nullable SimulatedProcess process() {
    return process;
  }

  boolean isCurrentProcess(SimulatedProcess asked) {
    return process == asked;
  }

  /// Whether the process would answer now.
  boolean isActing() {
    return process != null && pausedUntil <= simulation.schedule.now();
  }

  boolean isGone() {
    return gone;
  }

  MemoryStore store() {
    return store;
  }

  @Nullable LogPosition installed() {
    return installed;
  }

  long pausedFor() {
    return Math.max(0, pausedUntil - simulation.schedule.now());
  }

  long stalledFor() {
    return Math.max(0, stalledUntil - simulation.schedule.now());
  }

  // Starting and stopping.

  void start() {
    if (gone || broken || process != null) {
      return;
    }
    starts++;
    guard(() -> {
      try {
        SimulatedProcess started = new SimulatedProcess(this, starts);
        process = started;
        started.begin();
      } catch (DamagedLogException damaged) {
        onDamagedLog(damaged);
      }
    });
  }

  /// A member may detect a corrupted log at once, later or never, but must stop when it does. A log
  /// that was not corrupted must never be reported as damaged.
  private void onDamagedLog(DamagedLogException damaged) {
    if (altered == null) {
      throw damaged;
    }
    simulation.timeline.add(id, "does not start:", damaged);
    broken = true;
    if (simulation.bug == PlantedBug.LOSES_KEYS_WITH_DAMAGED_LOG) {
      var empty = new MemoryStore();
      copyNumbers(store, empty);
      store = empty;
    }
  }

  /// Flips the bit back, and starts the member that had stopped for it.
  void repairLog() {
    LogByte original = Objects.requireNonNull(altered);
    simulation.timeline.add(id, "has its log repaired", "");
    disk.corrupt(original.file(), original.offset(), new byte[] {original.value()});
    altered = null;
    broken = false;
    repaired = true;
    start();
  }

  boolean wasRepaired() {
    return repaired;
  }

  boolean isBroken() {
    return broken;
  }

  /// Runs an action during which the power or the disk may fail. Either kills the process.
  void guard(Runnable action) {
    try {
      action.run();
    } catch (SimulatedDisk.PowerLost lost) {
      simulation.timeline.add(id, "loses power:", lost);
      losePower(downFor);
    } catch (DamagedLogException damaged) {
      onDamagedLog(damaged);
      disk.kill();
      end(RESTART_AFTER);
    } catch (OtherHistoryException | LostEntriesException misfit) {
      if (!simulation.plan.mixesDirectories()) {
        throw misfit;
      }
      complain(misfit);
      broken = true;
      kill(RESTART_AFTER);
    } catch (DiskFailedException failure) {
      simulation.timeline.add(id, "stops:", failure);
      boolean pagesDropped = random.nextBoolean();
      if (pagesDropped) {
        losePower(downFor);
      } else {
        kill(downFor);
      }
    }
  }

  /// Kills the process. Its file writes survive, but its memory does not.
  void kill(int restartAfter) {
    simulation.timeline.add(id, "is killed", "");
    disk.kill();
    end(restartAfter);
  }

  void losePower(int restartAfter) {
    simulation.timeline.add(id, "loses power", "");
    disk.powerLoss();
    end(restartAfter);
  }

  /// Stops cleanly: transfers leadership, closes the log and flushes the state.
  void stop(int restartAfter) {
    stop(restartAfter, () -> {});
  }

  private void stop(int restartAfter, Runnable whenClosed) {
    SimulatedProcess stopping = process;
    if (stopping == null) {
      return;
    }
    simulation.timeline.add(id, "stops on request", "");
    stopping.handOver();
    stopping.later(
        Simulation.ELECTION_TICKS * Simulation.TICK / 2,
        () -> {
          stopping.close();
          store.flush();
          kill(restartAfter);
          whenClosed.run();
        });
  }

  private void end(int restartAfter) {
    SimulatedProcess ended = process;
    process = null;
    pausedUntil = 0;
    if (ended != null) {
      simulation.clients.lost(ended);
    }
    store = survivor();
    replaced = null;
    downFor = RESTART_AFTER;
    simulation.schedule.in(restartAfter, this::start);
  }

  private MemoryStore survivor() {
    if (replaced != null && simulation.bug == PlantedBug.LEAVES_SNAPSHOT_VOLATILE) {
      return replaced.crash();
    }
    MemoryStore survivor = store.crash(random);
    if (simulation.bug == PlantedBug.APPLIED_INDEX_AHEAD_OF_DATA && random.nextBoolean()) {
      copyNumbers(store, survivor);
    }
    return survivor;
  }

  /// Copies the META rows, which include the applied index.
  private static void copyNumbers(MemoryStore from, MemoryStore to) {
    KvStore.Batch batch = to.newBatch();
    try (KvStore.Cursor rows = from.latest().cursor(Space.META, new byte[0], null)) {
      while (rows.next()) {
        batch.put(Space.META, rows.key(), rows.value());
      }
    }
    to.write(batch);
    to.flush();
  }

  /// Stops permanently, once the other members know of this member's removal.
  void retire() {
    simulation.timeline.add(id, "was removed and stops", "");
    SimulatedProcess ended = process;
    process = null;
    gone = true;
    if (ended != null) {
      simulation.clients.lost(ended);
    }
  }

  // Faults.

  void losePowerDuring(int operations, int restartAfter) {
    downFor = restartAfter;
    disk.losePowerAfter(operations);
  }

  void failDisk(int operations, int restartAfter) {
    downFor = restartAfter;
    disk.failAfter(operations);
  }

  /// Stops cleanly first, because only then can recovery tell every flaw from a torn tail.
  void flipBit(int where, int restartAfter) {
    stop(
        restartAfter,
        () -> {
          List<String> files = disk.names();
          String file = files.get(where % files.size());
          byte[] content = disk.content(file);
          if (content.length > 0) {
            int offset = where % content.length;
            simulation.timeline.add(id, "has a flipped bit in", file, offset);
            altered = new LogByte(file, offset, content[offset]);
            disk.corrupt(file, offset, new byte[] {(byte) (content[offset] ^ 1 << where % 8)});
          }
        });
  }

  void fillDisk(long duration) {
    simulation.timeline.add(id, "disk is full for", duration);
    disk.limitCapacity(0);
    simulation.schedule.in(duration, disk::unlimitCapacity);
  }

  void pause(long duration) {
    simulation.timeline.add(id, "pauses for", duration);
    pausedUntil = simulation.schedule.now() + duration;
  }

  void stall(long duration) {
    simulation.timeline.add(id, "disk stalls for", duration);
    stalledUntil = simulation.schedule.now() + duration;
  }

  /// Copies the directory as a kill would leave it.
  Directory copyDirectory() {
    var log = new TreeMap<String, byte[]>();
    disk.names().forEach(name -> log.put(name, disk.content(name)));
    return new Directory(log, store.crash(), installed);
  }

  void replaceDirectory(Directory directory, int restartAfter) {
    kill(restartAfter);
    simulation.timeline.add(id, "gets another directory", "");
    disk.names().forEach(disk::lose);
    directory
        .log()
        .forEach((name, content) -> {
          SegmentFile file = disk.create(name);
          file.write(0, ByteBuffer.wrap(content));
          file.sync();
        });
    disk.syncDirectory();
    store = directory.store().checkpoint();
    installed = directory.installed();
    broken = false;
    complained = false;
  }

  void complain(Object reason) {
    simulation.timeline.add(id, "says:", reason);
    complained = true;
  }

  boolean hasComplained() {
    return complained;
  }

  /// A member that has stopped gets another start, because its peers may fit it now.
  void forgetComplaints() {
    broken = false;
    complained = false;
    start();
  }

  /// Ends all faults and starts the process if it is down.
  void recover() {
    pausedUntil = 0;
    stalledUntil = 0;
    disk.losePowerAfter(Integer.MAX_VALUE);
    disk.failAfter(Integer.MAX_VALUE);
    disk.unlimitCapacity();
    start();
  }

  // Calls from the process.

  /// Replaces the state with a snapshot's content, durably and atomically.
  void install(MemoryStore content, LogPosition position) {
    replaced = store;
    store = content;
    installed = simulation.bug == PlantedBug.INSTALLS_WITHOUT_MARK ? null : position;
  }

  /// The log begins after the snapshot now.
  void logFollows(LogPosition position) {
    if (position.equals(installed)) {
      installed = null;
    }
  }

  void committedDurably(long index) {
    durableCommit = Math.max(durableCommit, index);
  }

  /// Whether the member would still know after a crash that this index is committed.
  boolean remembers(long index) {
    return durableCommit >= index;
  }

  /// Members differ in what they keep in LIVE, so that short runs meet every kind of row.
  KvStateMachine open(MemoryStore content) {
    return KvStateMachine.open(
        content,
        new ApplyBounds(
            16 << 20,
            32 << 20,
            64 << 20,
            (int) (id.value() % 3 * 10),
            (int) (id.value() % 2 * 1_000)));
  }
}
