package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.server.api.watch.Watcher.Place;
import java.util.ArrayList;
import java.util.List;

/// Sends the events of each applied batch to the synced watchers. A watcher whose stream is full
/// stalls at the first event that it missed.
final class LiveEvents {

  private final Watchers watchers;
  private final WatchResponses responses;
  private final ProgressNotifier progress;
  private long run;

  LiveEvents(Watchers watchers, WatchResponses responses, ProgressNotifier progress) {
    this.watchers = watchers;
    this.responses = responses;
    this.progress = progress;
  }

  /// Renews what each [WatchGroup] may be sent.
  void endRun() {
    run++;
  }

  /// Sends the events of a batch that ends at a revision. Returns whether a watcher has stalled.
  boolean distribute(List<Event> events, long revision) {
    if (revision <= watchers.revision()) {
      return false;
    }
    List<SharedEvent> shared = SharedEvent.allOf(events);
    watchers.advanceBy(shared, revision);
    // A watcher that was created while the batch was applied may have asked too late.
    boolean isIncomplete =
        events.stream()
            .anyMatch(event ->
                event.lacksPrevious() && watchers.previousWanted.wants(event.current().key()));
    if (isIncomplete) {
      watchers.recent.dropIncomplete();
    }
    var passedOver = new ArrayList<Watcher>();
    watchers.synced.forEachShare(
        shared,
        (watcher, share) -> {
          if ((isIncomplete && watcher.wantsPrevious())
              || !watcher.stream().group.maybeSendLive(run, share.size())) {
            watcher.advanceTo(share.getFirst().event().revision());
            passedOver.add(watcher);
          } else if (!responses.maybeSend(watcher, share, revision)) {
            passedOver.add(watcher);
          }
        });
    passedOver.forEach(watchers::stall);
    progress.answer();
    return !passedOver.isEmpty();
  }

  /// Skips to a revision whose events the hub did not get: after a snapshot, or because they did
  /// not fit in memory. Synced watchers fall behind and read them from history.
  void jumpTo(long to) {
    if (to <= watchers.revision()) {
      return;
    }
    for (WatchStream stream : watchers.streams) {
      for (Watcher watcher : stream.watchers()) {
        if (watcher.isSynced()) {
          watcher.advanceTo(watchers.revision() + 1);
          if (watcher.next() <= to) {
            watchers.move(watcher, Place.BEHIND);
          }
        }
      }
    }
    watchers.skipTo(to);
  }
}
