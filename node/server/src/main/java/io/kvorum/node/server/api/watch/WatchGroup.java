package io.kvorum.node.server.api.watch;

import io.netty.util.concurrent.EventExecutor;
import java.util.HashMap;
import java.util.Map;

/// The watches of one tenant or user, or all that have neither. Groups take turns in the hub and on
/// the event loops. It is guarded by the hub's lock.
final class WatchGroup {
  /// The live responses that a user's watchers get in one run of the hub: about a millisecond's
  /// work. The other watchers get their events from [CacheCatchUp], in turns.
  static final int MAX_LIVE_RESPONSES = 2_048;

  /// This many events cost as much as a response.
  private static final int EVENTS_PER_RESPONSE = 16;

  /// False while auth is off. There is no other group then, and nobody to yield to.
  private final boolean yields;

  final Map<EventExecutor, Delivery> deliveries = new HashMap<>();

  /// Whether its next read of whole revisions is for the watchers that are least behind.
  boolean newestNext;

  private long watcherBytes;
  private long run;
  private long liveResponses;

  WatchGroup(boolean yields) {
    this.yields = yields;
  }

  /// Counts a live response in a run of the hub, unless the group has had enough.
  boolean maybeSendLive(long currentRun, int events) {
    long before = run == currentRun ? liveResponses : 0;
    run = currentRun;
    liveResponses = before + 1 + events / EVENTS_PER_RESPONSE;
    return !yields || before < MAX_LIVE_RESPONSES;
  }

  int watchersPerPage() {
    return yields ? Watchers.MAX_PER_PAGE / 8 : Watchers.MAX_PER_PAGE;
  }

  void countWatcherBytes(long bytes) {
    watcherBytes += bytes;
  }

  /// The memory for which it must leave some free to other groups.
  long contestedBytes() {
    return yields ? watcherBytes : 0;
  }
}
