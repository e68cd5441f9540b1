package io.kvorum.node.core.disk;

import io.kvorum.node.core.raft.MemberId;
import io.kvorum.node.core.raft.Membership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/// All thresholds of disk space, and one member's account of the voters' disks. Any thread may call
/// it.
///
/// Clients are limited by the [#cluster]'s disk, so a minority never limits them. A member that is
/// short uses up its margin, and then is out of room.
public final class DiskBudget {
  /// Enough for a start. A running member leaves this much of its reserve.
  public static final long START_BYTES = 3 << 20;

  private static final long MAX_MARGIN_BYTES = 512 << 20;

  /// Within this many periods, a running voter reports its disk, with the effect of a deletion.
  private static final int REPORT_PERIODS = 5;

  /// A write reaches the disk within this time. The next report then shows it.
  private static final long WRITE_MILLIS = 1_000;

  private static final long TICK_MILLIS = 100;

  /// A deletion writes each key to LIVE, VERSIONS, LEASE_KEYS and HISTORY.
  private static final int ROWS_PER_DELETION = 4;

  /// The log's current segment takes this much on a full disk, so locks can still be released.
  private static final long MIN_DELETION_BYTES = 64 << 10;

  private final MemberId self;
  private final long periodMillis;

  /// How long a report counts.
  private final long reportNanos;

  private final Map<MemberId, Report> reports = new TreeMap<>();
  private Disk cluster = Disk.PLENTY;
  private long deletionBytes = cluster.deletionBytes();
  private boolean hearsQuorum;
  private boolean isOutOfRoom;
  private int voters = 1;
  private long nowNanos;

  /// The space that the deletion of all keys would take.
  private long allKeysBytes;

  /// The charges for deletions in this period of [#reportNanos], and in the one before.
  private Charges charges = new Charges();

  private Charges earlierCharges = new Charges();

  private static final class Charges {
    final Map<Object, Long> byOwner = new HashMap<>();
    long bytes;
  }

  private record Report(Disk disk, long nanos) {}

  /// The space of a file system, and how a member divides it.
  public record Disk(long freeBytes, long totalBytes) {
    /// Stands for a disk of unknown size.
    public static final Disk PLENTY = new Disk(1L << 50, 1L << 50);

    public Disk plus(long bytes) {
      return new Disk(Math.max(0, freeBytes + bytes), totalBytes);
    }

    /// Enough for the log, a flush and a RocksDB compaction. A disk with less is short.
    public long marginBytes() {
      return Math.min(totalBytes / 8, MAX_MARGIN_BYTES);
    }

    /// The free space beyond the margin; negative if the disk is short.
    public long spareBytes() {
      return freeBytes - marginBytes();
    }

    /// The free space beyond the level at which NOSPACE ends. Only this is kept for others.
    public long ampleBytes() {
      return spareBytes() - marginBytes() / 2;
    }

    /// The part of the margin that is for flushes and the log.
    public long flushBytes() {
      return marginBytes() / 4;
    }

    /// A member with less is out of room, until it has twice as much.
    public long floorBytes() {
      return marginBytes() / 32;
    }

    /// The largest flush, and the largest segment of the log.
    public long fileBytes() {
      return totalBytes / 64;
    }

    public long reserveBytes(long stateBytes) {
      return Math.min(START_BYTES + 2 * stateBytes, flushBytes());
    }

    /// The log that is kept for slow followers.
    public long logBytes() {
      return Math.min(Math.clamp(ampleBytes(), flushBytes(), totalBytes / 16), freeBytes / 2);
    }

    /// The largest state beside which a snapshot fits.
    public long maxStateBytes() {
      return totalBytes / 5 * 2;
    }

    /// The largest input of a RocksDB compaction. If all retained data fits, so does any output.
    public long compactionBytes(long retainedBytes) {
      long room = freeBytes - Math.min(flushBytes(), freeBytes / 4);
      return 2 * retainedBytes < room ? totalBytes : room;
    }

    /// The compacted history that may stay in the files. It never keeps NOSPACE raised.
    public long deadHistoryBytes(long retainedBytes, long stateBytes) {
      long share = retainedBytes / (freeBytes < stateBytes * 3 / 2 ? 8 : 2);
      return Math.min(share, freeBytes - 4 * marginBytes());
    }

    /// Deletions leave room for RocksDB compactions, or the deleted values would stay.
    long deletionBytes() {
      return Math.max(freeBytes / 4, spareBytes() + flushBytes());
    }
  }

  /// @param periodMillis the time between two reports of a voter
  public DiskBudget(MemberId self, long periodMillis) {
    this.self = self;
    this.periodMillis = periodMillis;
    this.reportNanos = REPORT_PERIODS * periodMillis * 1_000_000;
  }

  /// Takes what a peer has reported as its [#own] disk.
  public synchronized void reported(MemberId from, Disk disk, long arrivalNanos) {
    reports.put(from, new Report(disk, arrivalNanos));
  }

  /// Takes a measurement of this member's disk.
  ///
  /// @param keyBytes the size of the current keys, without their values
  public synchronized void measured(Disk disk, long keyBytes, Membership members, long nanos) {
    if (nanos / reportNanos != nowNanos / reportNanos) {
      earlierCharges = charges;
      charges = new Charges();
    }
    nowNanos = nanos;
    allKeysBytes = ROWS_PER_DELETION * keyBytes;
    voters = Math.max(1, members.voters().size());
    isOutOfRoom = disk.freeBytes() < (isOutOfRoom ? 2 : 1) * disk.floorBytes();
    reports.keySet().retainAll(members.voters());
    reported(self, disk, nanos);
    cluster = limiting(members);
  }

  /// The cluster is short when a majority is. A voter that every running quorum needs cannot step
  /// aside, so it also limits the cluster, but only by the last quarter of its margin.
  private Disk limiting(Membership members) {
    var known = new ArrayList<Disk>();
    var running = new ArrayList<Disk>();
    for (MemberId voter : members.voters()) {
      Disk disk = diskOf(voter);
      known.add(disk);
      if (isHeard(voter)) {
        running.add(disk);
      }
    }
    hearsQuorum = running.size() >= members.quorum();
    if (!hearsQuorum) {
      deletionBytes = Disk.PLENTY.deletionBytes();
      return Disk.PLENTY;
    }
    known.sort(Comparator.comparingLong(Disk::spareBytes));
    running.sort(Comparator.comparingLong(Disk::spareBytes).reversed());
    Disk ofMajority = known.get(members.quorum() - 1);
    Disk needed = running.get(members.quorum() - 1);
    deletionBytes = needed.deletionBytes();
    // The margin is four times flushBytes. Counting that quarter four times makes this disk short
    // just when less than the quarter is free, and leaves a full disk full.
    Disk lenient = needed.plus(3 * Math.min(needed.freeBytes(), needed.flushBytes()));
    return lenient.spareBytes() < ofMajority.spareBytes() ? lenient : ofMajority;
  }

  private Disk diskOf(MemberId member) {
    Report report = reports.get(member);
    return report == null ? Disk.PLENTY : report.disk();
  }

  private boolean isHeard(MemberId member) {
    Report report = reports.get(member);
    return report != null && nowNanos - report.nanos() < reportNanos;
  }

  /// This member's disk, as measured.
  public synchronized Disk own() {
    return diskOf(self);
  }

  /// This member's space for new data.
  public synchronized Disk usable() {
    return isOutOfRoom ? new Disk(0, own().totalBytes()) : forNewData(own());
  }

  /// The cluster's space for new data. It is known only while the member [#hearsQuorum].
  public synchronized Disk cluster() {
    return forNewData(cluster);
  }

  /// What each member's clients may store in a tick of 100 ms. A write takes space in the log and
  /// in the state, and the space must last until reports show it. It is positive unless the
  /// [#cluster]'s disk is short.
  public synchronized long bytesPerTick() {
    long unreportedTicks = (WRITE_MILLIS + periodMillis) / TICK_MILLIS;
    return Math.ceilDiv(cluster().spareBytes() + 1, 2 * unreportedTicks * voters);
  }

  /// A full store must have room to be emptied. A large one may have to be emptied in parts.
  private Disk forNewData(Disk disk) {
    return disk.plus(-Math.min(allKeysBytes, 2 * disk.marginBytes()));
  }

  public synchronized boolean hearsQuorum() {
    return hearsQuorum;
  }

  public synchronized boolean isOutOfRoom() {
    return isOutOfRoom;
  }

  /// Whether a voter runs, and has room to apply entries.
  public synchronized boolean isWorking(MemberId voter) {
    return isHeard(voter) && diskOf(voter).freeBytes() >= diskOf(voter).floorBytes();
  }

  /// The size of the keys that a tenant, a user or the lessor may still have deleted. There is no
  /// limit if all keys fit, because none is deleted twice. Otherwise each voter has an equal share,
  /// and each owner leaves a quarter of what it finds to the others.
  public synchronized long deletableBytes(Object owner) {
    long share = Math.max(MIN_DELETION_BYTES, deletionBytes / voters);
    long left = share - charges.bytes - earlierCharges.bytes;
    long own =
        charges.byOwner.getOrDefault(owner, 0L) + earlierCharges.byOwner.getOrDefault(owner, 0L);
    // Its own charges count as found. Otherwise it could take three quarters again and again.
    long forOthers = (left + own) / 4;
    return allKeysBytes <= deletionBytes
        ? Long.MAX_VALUE
        : Math.max(0, left - forOthers) / ROWS_PER_DELETION;
  }

  /// Charges a deletion or a revocation until the reports show it. Returns false if it does not
  /// fit.
  public synchronized boolean maybeDelete(Object owner, long keyBytes) {
    boolean fits = keyBytes <= deletableBytes(owner);
    if (fits) {
      charges.bytes += ROWS_PER_DELETION * keyBytes;
      charges.byOwner.merge(owner, ROWS_PER_DELETION * keyBytes, Long::sum);
    }
    return fits;
  }
}
