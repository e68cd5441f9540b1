package io.kvorum.node.server.watch;

import io.kvorum.node.core.invariant.Invariant;
import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.apply.Applied;
import io.kvorum.node.core.kv.model.Bytes;
import io.kvorum.node.core.kv.model.Event;
import io.kvorum.node.core.kv.model.EventQuery;
import io.kvorum.node.core.kv.model.KeyFilter;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.core.kv.model.Outcome;
import io.kvorum.node.core.kv.read.ReadView;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.api.ClientIdentity;
import io.kvorum.node.server.stage.Mailbox;
import io.kvorum.node.server.stage.StageThread;
import io.kvorum.node.server.stage.StateObserver;
import io.kvorum.node.server.status.MemberCounters;
import io.kvorum.node.server.watch.EventWriter.Written;
import io.kvorum.node.server.watch.Watcher.Place;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends the events of each applied batch to the synced watchers. A watcher whose stream is full
/// stalls at the first event that it missed.
final class LiveEvents {

  private final Watchers watchers;
  private final WatchResponses responses;
  private final CatchUp catchUp;
  private final ProgressNotifier progress;

  LiveEvents(Watchers watchers, WatchResponses responses, CatchUp catchUp, ProgressNotifier progress) {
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
            if (watcher.note(written)) {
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
