package io.kvorum.node.transport.limits;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// Chooses the connections that [ClientMemory] closes, from what they hold.
final class Evictions {
  /// A connection that holds no more than this is not to blame for an overrun.
  private static final long LIGHT_CLIENT_BYTES = 512 << 10;

  /// What a connection holds at one moment.
  ///
  /// @param group its [Flow#group]
  /// @param weight see [ConnectionMemory#weight]
  /// @param blockedBytes see [ConnectionMemory#blocked]
  record Holding(ConnectionMemory connection, Object group, double weight, long blockedBytes) {
    static Holding of(ConnectionMemory connection) {
      return new Holding(
          connection, connection.reportedGroup, connection.weight(), connection.blocked());
    }

    boolean isHeavy() {
      return weight > LIGHT_CLIENT_BYTES;
    }
  }

  private Evictions() {}

  /// Chooses stalled connections, the largest first, until the rest hold at most a quarter of the
  /// room. If the waiting work is large, they may keep half of what it leaves, and always a
  /// sixteenth.
  ///
  /// @param wantedBytes the size of the largest work that waits
  static List<Holding> forWaitingWork(List<Holding> stalled, long roomBytes, long wantedBytes) {
    // Closing only until the work fits would make the next piece of work wait again. The least
    // part spares clients whose few bytes would not help it.
    long tolerated = Math.clamp((roomBytes - wantedBytes) / 2, roomBytes / 16, roomBytes / 4);
    long held = stalled.stream().mapToLong(Holding::blockedBytes).sum();
    var largestFirst = new ArrayList<>(stalled);
    largestFirst.sort(Comparator.comparingLong(Holding::blockedBytes).reversed());
    int count = 0;
    while (held > tolerated) {
      held -= largestFirst.get(count++).blockedBytes();
    }
    return largestFirst.subList(0, count);
  }

  /// Chooses the heaviest connection of the heaviest group, or its newest if none is heavy.
  static Holding forOverrun(List<Holding> oldestFirst) {
    var weights = new Amounts();
    oldestFirst.forEach(each -> weights.add(each.group(), Math.max(1, (long) each.weight())));
    Object group = weights.largest();
    List<Holding> suspects =
        oldestFirst.stream().filter(each -> each.group().equals(group)).toList();
    Holding heaviest = Collections.max(suspects, Comparator.comparingDouble(Holding::weight));
    if (heaviest.isHeavy()) {
      return heaviest;
    }
    // Closing one that has reported nothing would free nothing.
    double least = Math.min(heaviest.weight(), ConnectionMemory.STEP_BYTES);
    return suspects.reversed().stream()
        .filter(each -> each.weight() >= least)
        .findFirst()
        .orElse(heaviest);
  }
}
