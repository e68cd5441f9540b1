package io.kvorum.node.server.status;

import java.util.concurrent.atomic.LongAdder;

/// The counters of the traffic with one peer.
public final class PeerCounters {
  public final LongAdder bytesSent = new LongAdder();
  public final LongAdder bytesReceived = new LongAdder();
  public final LongAdder messagesDropped = new LongAdder();
  public final LongAdder disconnections = new LongAdder();

  /// 1 while there is a connection, else 0.
  public final LongAdder connections = new LongAdder();

  /// Heartbeat round-trip times, with etcd's buckets from 0.1 ms to 3.3 s.
  public final DurationHistogram roundTrips = new DurationHistogram(0.0001, 16);

  public final LongAdder snapshotsSent = new LongAdder();
  public final LongAdder snapshotsReceived = new LongAdder();
  public final LongAdder snapshotsLost = new LongAdder();
}
