package io.kvorum.node.server.watch;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.runtime.rpc.ApiError;
import io.kvorum.node.server.api.ClientIdentity;
import io.kvorum.node.server.watch.Watcher.Place;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Creates and cancels watchers for clients, and enforces their permissions and memory limits.
final class WatchRequests {

  /// A stream leaves some memory free in proportion to its own, so that it cannot starve the
  /// others.
  private static final int USED_PER_FREE_BYTE = 15;

  private final Watchers watchers;
  private final WatchResponses responses;
  private final WatchSource source;
  private final ProgressNotifier progress;
  private final long memoryBytes;

  WatchRequests(
      Watchers watchers,
      WatchResponses responses,
      WatchSource source,
      ProgressNotifier progress,
      long memoryBytes) {
    this.watchers = watchers;
    this.responses = responses;
    this.source = source;
    this.progress = progress;
    this.memoryBytes = memoryBytes;
  }

  void create(WatchHub.Create create) {
    if (create.stream().isClosed()) {
      return;
    }
    if (!watchers.isActive()) {
      watchers.activate();
    }
    maybeAdd(create);
    watchers.maybeDeactivate();
  }

  private void maybeAdd(WatchHub.Create create) {
    WatchStream stream = create.stream();
    // Permissions may have changed since the request was read. Later changes cause a recheck.
    ApiError refusal = refusal(create.owner(), create.options().range(), source.accounts());
    if (refusal != null) {
      refuse(stream, CancelReason.denied(refusal));
      return;
    }
    if (create.requestedId() != 0 && stream.watcher(create.requestedId()) != null) {
      refuse(stream, CancelReason.DUPLICATE_ID);
      return;
    }
    if (watchers.bytes() + create.options().bytes()
        > memoryBytes - stream.watcherBytes() / USED_PER_FREE_BYTE) {
      refuse(stream, CancelReason.NO_MEMORY);
      return;
    }
    long now = watchers.now();
    long id = create.requestedId() != 0 ? create.requestedId() : stream.newId();
    long next = create.startRevision() == 0 ? now + 1 : create.startRevision();
    var watcher =
        new Watcher(stream, id, create.options(), create.owner(), next, System.nanoTime());
    watchers.add(watcher);
    responses.send(stream, responses.response(id, now).setCreated(true));
    if (next > now) {
      watchers.move(watcher, Place.SYNCED);
    } else {
      watchers.queueRead(watcher);
    }
  }

  void refuse(WatchStream stream, String reason) {
    if (!stream.isClosed()) {
      responses.send(
          stream,
          responses
              .response(WatchResponses.NO_WATCHER, watchers.now())
              .setCreated(true)
              .setCanceled(true)
              .setCancelReason(reason));
    }
  }

  void cancel(WatchStream stream, long id) {
    Watcher watcher = stream.remove(id);
    if (watcher != null) {
      watchers.end(watcher);
      responses.send(stream, responses.response(id, watchers.now()).setCanceled(true));
    }
  }

  void close(WatchStream stream) {
    if (stream.isClosed()) {
      return;
    }
    stream.setClosed();
    responses.forget(stream);
    progress.forget(stream);
    watchers.endAll(stream);
  }

  /// Cancels the watchers whose users may no longer read their keys.
  void recheckPermissions(Accounts accounts) {
    for (WatchStream stream : watchers.streams) {
      for (Watcher watcher : List.copyOf(stream.watchers())) {
        ApiError refusal = refusal(watcher.owner(), watcher.range(), accounts);
        if (refusal != null) {
          watchers.cancel(watcher, CancelReason.denied(refusal));
        }
      }
    }
  }

  private static @Nullable ApiError refusal(
      ClientIdentity owner, KeyRange range, Accounts accounts) {
    return owner.laterRefusal(accounts, access -> access.read(range));
  }
}
