package io.kvorum.node.server.api.watch;

import io.kvorum.node.core.kv.auth.Accounts;
import io.kvorum.node.core.kv.model.KeyRange;
import io.kvorum.node.server.api.Login;
import io.kvorum.node.server.api.watch.Watcher.Place;
import io.kvorum.node.transport.logging.Protection;
import io.kvorum.node.transport.rpc.ApiError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Creates and cancels watchers for clients, and enforces their permissions and memory limits.
final class WatchRequests {

  /// A stream leaves some memory free in proportion to its own, so that it cannot starve the
  /// others. So does a tenant.
  private static final int USED_PER_FREE_BYTE = 15;

  /// A lost permission may return for this many sweeps, which are a second apart. Tools change a
  /// role by revoking and granting it.
  static final int GRACE_SWEEPS = 5;

  private final Watchers watchers;
  private final WatchResponses responses;
  private final WatchSource source;
  private final ProgressNotifier progress;
  private final long memoryBytes;

  /// The accounts against which the watchers were last checked.
  private @Nullable Accounts checked;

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
    Accounts accounts = source.accounts();
    Login owner = stream.intern(Login.of(create.owner(), accounts));
    ApiError rejection = rejection(owner, create.options().range(), accounts);
    if (rejection != null) {
      reject(stream, CancelReason.denied(rejection));
      return;
    }
    if (create.requestedId() != 0 && stream.watcher(create.requestedId()) != null) {
      reject(stream, CancelReason.DUPLICATE_ID.text());
      return;
    }
    if (watchers.bytes() + create.options().bytes()
        > memoryBytes
            - (stream.watcherBytes() + stream.group.contestedBytes()) / USED_PER_FREE_BYTE) {
      rejectForMemory(stream);
      return;
    }
    long now = watchers.now();
    long id = create.requestedId() != 0 ? create.requestedId() : stream.newId();
    long next = create.startRevision() == 0 ? now + 1 : create.startRevision();
    var watcher = new Watcher(stream, id, create.options(), owner, next, System.nanoTime());
    watchers.add(watcher);
    responses.send(stream, responses.response(id, now).setCreated(true));
    if (next > now) {
      watchers.move(watcher, Place.SYNCED);
    } else {
      watchers.queueRead(watcher);
    }
  }

  void rejectForMemory(WatchStream stream) {
    stream.protections().record(Protection.WATCHERS, stream.flow, "a watch is rejected");
    reject(stream, CancelReason.NO_MEMORY.text());
  }

  void reject(WatchStream stream, CancelReason.Text reason) {
    if (!stream.isClosed()) {
      responses.send(
          stream,
          responses
              .response(WatchResponses.NO_WATCHER, watchers.now())
              .setCreated(true)
              .setCanceled(true)
              .setCancelReason(reason.value));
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

  /// Checks all watchers if users or roles have changed, or auth was enabled.
  void maybeRecheckPermissions() {
    Accounts accounts = source.accounts();
    if (accounts != checked) {
      checked = accounts;
      List.copyOf(watchers.streams).forEach(stream -> recheck(stream, accounts));
    }
  }

  private void recheck(WatchStream stream, Accounts accounts) {
    for (Watcher watcher : stream.watchers()) {
      ApiError rejection = rejection(watcher.owner(), watcher.range(), accounts);
      if (rejection != null && rejection != ApiError.PERMISSION_DENIED) {
        // A stream keeps its credentials, so only a new one can go on.
        stream
            .protections()
            .record(Protection.ACCESS_REVOKED, stream.flow, "the login of a watch has ended");
        end(stream, CancelReason.LOGIN_ENDED);
        return;
      }
      boolean suspended = watcher.place() == Place.SUSPENDED;
      if (rejection != null && !suspended) {
        stream
            .protections()
            .record(Protection.ACCESS_REVOKED, stream.flow, "a watch has lost its permission");
        watchers.suspend(watcher);
      } else if (rejection == null && suspended) {
        watchers.queueRead(watcher);
      }
    }
  }

  /// Ends the watchers whose permission has not returned.
  void sweepSuspended() {
    for (WatchStream stream :
        watchers.streams.stream().filter(each -> !each.suspended.isEmpty()).toList()) {
      if (++stream.suspendedSweeps > GRACE_SWEEPS) {
        endSuspended(stream);
      }
    }
  }

  /// Ending the stream shows clients the true error, but would interrupt its other watchers.
  private void endSuspended(WatchStream stream) {
    if (stream.suspended.size() == stream.watchers().size()) {
      end(stream, CancelReason.ALL_PERMISSIONS_LOST);
      return;
    }
    for (Watcher watcher : stream.suspended) {
      if (stream.hasRoomForAnswer(watcher.id())) {
        watchers.cancelAsCompacted(watcher, watcher.next(), CancelReason.PERMISSION_LOST.text());
      }
    }
  }

  private void end(WatchStream stream, CancelReason reason) {
    close(stream);
    stream.end(reason);
  }

  private static @Nullable ApiError rejection(Login owner, KeyRange range, Accounts accounts) {
    return owner.under(accounts).rejection(accounts, access -> access.read(range));
  }
}
