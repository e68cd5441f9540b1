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

/// Tells clients up to which revision they have all events: on request, and periodically for idle
/// watchers.
final class ProgressNotifier {

  private final Watchers watchers;
  private final WatchResponses responses;
  private final WatchSource source;
  private final long intervalNanos;
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();

  private record Pending(WatchStream stream, long revision) {}

  ProgressNotifier(Watchers watchers, WatchResponses responses, WatchSource source, long intervalNanos) {
    this.watchers = watchers;
    this.responses = responses;
    this.source = source;
    this.intervalNanos = intervalNanos;
  }

  void request(WatchStream stream) {
    if (stream.isClosed() || stream.watchers().isEmpty()) {
      // There is nothing to report, and without watchers the hub may never reach the revision.
      return;
    }
    pending.add(new Pending(stream, source.revision()));
    answer();
  }

  /// Answers each request once the hub has reached the revision at which it was made. A stream
  /// with a watcher that is behind gets no answer; its client asks again.
  void answer() {
    while (!pending.isEmpty() && pending.getFirst().revision() <= watchers.revision()) {
      WatchStream stream = pending.removeFirst().stream();
      if (!stream.isClosed() && !stream.watchers().isEmpty() && isUpToDate(stream)) {
        responses.send(stream, responses.response(WatchResponses.NO_WATCHER, watchers.revision()));
      }
    }
  }

  private boolean isUpToDate(WatchStream stream) {
    for (Watcher watcher : stream.watchers()) {
      if (!watcher.isSynced() || watcher.next() > watchers.revision() + 1) {
        return false;
      }
    }
    return true;
  }

  void notifyIdle() {
      long now = System.nanoTime();
      for (Watcher watcher : watchers.notified) {
        boolean due = now - watcher.lastSentNanos() > intervalNanos;
        // Notifications would pile up for a client that does not read.
        if (due && watcher.isSynced() && watcher.stream().hasRoomForEvents()) {
          watcher.sent(now);
          responses.send(watcher.stream(), responses.response(watcher.id(), watchers.revision()));
        }
      }
  }

  void forget(WatchStream stream) {
    pending.removeIf(asked -> asked.stream() == stream);
  }

  int pendingRequests() {
    return pending.size();
  }
}
