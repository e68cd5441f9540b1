package io.kvorum.node.server.status;

import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;

/// A member's counters and gauges.
public final class MemberCounters {
  public final LongAdder proposalsFailed = new LongAdder();
  public final LongAdder applyCpuNanos = new LongAdder();
  public final LongAdder readsFailed = new LongAdder();
  public final LongAdder leaderChanges = new LongAdder();
  public final LongAdder healthSteps = new LongAdder();
  public final LongAdder heartbeatsFailed = new LongAdder();

  /// Reads that waited longer than etcd's retry interval for a read index.
  public final LongAdder readsSlow = new LongAdder();

  public final LongAdder leasesExpired = new LongAdder();
  public final LongAdder leasesGranted = new LongAdder();
  public final LongAdder leasesRevoked = new LongAdder();
  public final LongAdder leasesRenewed = new LongAdder();
  public final LongAdder holdsBroken = new LongAdder();
  public final LongAdder puts = new LongAdder();
  public final LongAdder putBytes = new LongAdder();
  public final LongAdder deletes = new LongAdder();
  public final LongAdder ranges = new LongAdder();
  public final LongAdder transactions = new LongAdder();
  public final LongAdder readOnlyTransactionsAnswered = new LongAdder();
  public final LongAdder events = new LongAdder();

  /// By the id of the other member.
  public final ConcurrentNavigableMap<Long, PeerCounters> peers = new ConcurrentSkipListMap<>();

  /// The latency of ranges, from request to response.
  public final DurationHistogram rangesAnswered = new DurationHistogram(0.0001, 20);

  public final DurationHistogram rangesRejected = new DurationHistogram(0.0001, 20);

  /// The latency of successful puts, deletes and write transactions, from request to response.
  public final DurationHistogram writesAnswered = new DurationHistogram(0.0001, 20);

  public final DurationHistogram backups = new DurationHistogram(0.01, 17);
  public final DurationHistogram defragmentations = new DurationHistogram(0.1, 13);
  public final DurationHistogram hashes = new DurationHistogram(0.01, 15);
  public final DurationHistogram hashesByRevision = new DurationHistogram(0.01, 15);

  /// The TTLs of granted leases.
  public final DurationHistogram leaseTtls = new DurationHistogram(1, 24);

  /// This field and the following ones are gauges.
  public final LongAdder defragmenting = new LongAdder();

  public final LongAdder warmingUp = new LongAdder();
  public final ClientLoad load = new ClientLoad();

  public final LongAdder watchers = new LongAdder();

  public final LongAdder watchStreams = new LongAdder();
  public final LongAdder slowWatchers = new LongAdder();

  /// The peers that this member cannot work with, as of the last second.
  public volatile List<IncompatiblePeer> incompatiblePeers = List.of();

  /// The reads and writes that clients have got an answer to.
  public long callsAnswered() {
    return LongStream.of(rangesAnswered.read().counts()).sum()
        + readOnlyTransactionsAnswered.sum()
        + LongStream.of(writesAnswered.read().counts()).sum();
  }

  /// The counters of the traffic with another member.
  public PeerCounters peer(long id) {
    return peers.computeIfAbsent(id, _ -> new PeerCounters());
  }
}
