package io.kvorum.node.server.cluster.revisionclock;

import io.kvorum.node.core.raft.Membership;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Finds the median of the voters' clocks. A voter that does not answer counts as the latest.
///
/// A minority of wrong clocks cannot make it too early. They make it too late only while sound
/// members do not answer.
final class ClockPoll {
  /// If a majority is this close together, the poll does not wait for the others.
  private static final long AGREEMENT_MILLIS = 1_000;

  private final int quorum;
  private final List<Long> readings = new ArrayList<>();
  private final CompletableFuture<OptionalLong> result = new CompletableFuture<>();
  private int outstanding;

  ClockPoll(Membership membership) {
    quorum = membership.quorum();
    outstanding = membership.voters().size();
  }

  /// The time, or nothing if no majority has answered.
  CompletableFuture<OptionalLong> result() {
    return result;
  }

  /// Takes one voter's time; null if it did not answer.
  void add(@Nullable Long unixMillis) {
    outstanding--;
    if (unixMillis != null) {
      readings.add(unixMillis);
      readings.sort(Comparator.naturalOrder());
    }
    if (readings.size() >= quorum
        && (outstanding == 0 || readings.getLast() - readings.getFirst() <= AGREEMENT_MILLIS)) {
      result.complete(OptionalLong.of(readings.get(quorum - 1)));
    } else if (outstanding == 0) {
      result.complete(OptionalLong.empty());
    }
  }
}
