package io.kvorum.node.transport.limits;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// Divides a limit among busy streams: by owner, then by connection, then by stream. Thread-safe.
public final class StreamShares {
  /// Each owner's streams, by connection.
  private final Map<Object, Amounts> owners = new HashMap<>();

  /// Counts a stream that has become busy. -1 ends that.
  public synchronized void count(Flow flow, int streams) {
    Amounts connections = owners.computeIfAbsent(flow.owner(), _ -> new Amounts());
    connections.add(flow.connection(), streams);
    if (connections.total() == 0) {
      owners.remove(flow.owner());
    }
  }

  /// A busy stream's part of a limit. It may be 0.
  public synchronized int partOf(int limit, Flow flow) {
    Amounts connections = Objects.requireNonNull(owners.get(flow.owner()));
    return (int) (limit / owners.size() / connections.keys() / connections.of(flow.connection()));
  }
}
