package io.kvorum.node.server.watch;

import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.server.watch.EventWriter.Written;
import io.kvorum.node.server.watch.Watcher.Place;
import java.util.ArrayList;

/// Sends the events of each applied batch to the synced watchers. A watcher whose stream is full
/// stalls at the first event that it missed.
final class LiveEvents {

  private final Watchers watchers;
  private final WatchResponses responses;
  private final CatchUp catchUp;
  private final ProgressNotifier progress;

  LiveEvents(
      Watchers watchers, WatchResponses responses, CatchUp catchUp, ProgressNotifier progress) {
    this.watchers = watchers;
    this.responses = responses;
    this.catchUp = catchUp;
    this.progress = progress;
  }

  void distribute(RecentEvents.Batch batch) {
    if (batch.revision() <= watchers.revision()) {
      return;
    }
    catchUp.remember(batch);
    watchers.advanceTo(batch.revision());
    var touched = new ArrayList<Watcher>();
    for (Event event : batch.events()) {
      var written = new Written(event);
      watchers.synced.forEachOf(
          event.current().key(),
          watcher -> {
            if (watcher.addToBatch(written)) {
              touched.add(watcher);
            }
          });
    }
    for (Watcher watcher : touched) {
      if (!responses.maybeSend(watcher, watcher.takeBatch(), watchers.revision())) {
        watchers.stall(watcher);
      }
    }
    progress.answer();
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
    watchers.advanceTo(to);
    catchUp.forgetRecent();
  }
}
