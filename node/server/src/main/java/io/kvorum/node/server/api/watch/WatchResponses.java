package io.kvorum.node.server.api.watch;

import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.server.status.MemberCounters;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Builds responses and hands them to the streams' event loops.
///
/// All responses of a stream take the same path, in order: one task for each group, event loop and
/// run of the hub. So an event never overtakes its `created` response, and a progress notification
/// never overtakes an event.
final class WatchResponses {

  /// The watch id of responses that concern no watcher, or all watchers of a stream.
  static final long NO_WATCHER = -1;

  /// Revisions share a response up to this size. Even as JSON, it stays below the 4 MiB that gRPC
  /// clients accept by default.
  private static final long MAX_MERGED_BYTES = 1 << 20;

  /// Fragments stay below those 4 MiB too, however large requests may be.
  private static final long MAX_FRAGMENT_BYTES = 3 << 20;

  private final WatchSource source;
  private final MemberCounters counters;
  private final WatchHub.Settings settings;
  private final Consumer<WatchStream> ready;
  private final LinkedHashSet<WatchStream> streamsToFlush = new LinkedHashSet<>();

  /// The streams that have waited for memory, and may not have used it.
  private final Set<WatchStream> waited = new HashSet<>();

  /// The last header since the last flush. The watchers of a batch share it.
  private @Nullable ResponseHeader header;

  WatchResponses(
      WatchSource source,
      MemberCounters counters,
      WatchHub.Settings settings,
      Consumer<WatchStream> ready) {
    this.source = source;
    this.counters = counters;
    this.settings = settings;
    this.ready = ready;
  }

  WatchResponse.Builder response(long id, long atRevision) {
    if (header == null || header.getRevision() != atRevision) {
      header = source.header(atRevision);
    }
    return WatchResponse.newBuilder().setHeader(header).setWatchId(id);
  }

  /// Sends events unless the watcher's stream is full.
  ///
  /// @param revision the watcher has no other events up to this one
  boolean maybeSend(Watcher watcher, List<SharedEvent> events, long revision) {
    if (!maybeReserve(watcher, events)) {
      watcher.advanceTo(events.getFirst().event().revision());
      return false;
    }
    for (int from = 0; from < events.size(); ) {
      int to = endOfResponse(events, from, watcher.wantsPrevious());
      long last = events.get(to - 1).event().revision();
      // Some clients resume after the header's revision, so no event up to it may follow.
      sendEvents(
          watcher, events.subList(from, to), last, false, to < events.size() ? last : revision);
      watcher.advanceTo(last + 1);
      from = to;
    }
    return true;
  }

  /// Returns the index after the whole revisions that fit into one response, at least one.
  private static int endOfResponse(List<SharedEvent> events, int from, boolean previous) {
    int end = from;
    long bytes = 0;
    for (int i = from; i < events.size(); i++) {
      if (events.get(i).event().revision() != events.get(end).event().revision()) {
        end = i;
      }
      bytes += events.get(i).bytes(previous);
      if (bytes > MAX_MERGED_BYTES && end > from) {
        return end;
      }
    }
    return events.size();
  }

  /// Reserves room and memory for events on the watcher's stream. Without the memory, the stream
  /// begins to wait for it at the next flush.
  boolean maybeReserve(Watcher watcher, List<SharedEvent> events) {
    WatchStream stream = watcher.stream();
    if (!watcher.hasRoom()) {
      return false;
    }
    long bytes = 0;
    for (SharedEvent event : events) {
      bytes += event.bytes(watcher.wantsPrevious());
    }
    boolean reserved = stream.maybeReserve(bytes);
    streamsToFlush.add(stream);
    return reserved;
  }

  /// Wakes the hub for a stream. Thread-safe.
  void wake(WatchStream stream) {
    ready.accept(stream);
  }

  void releaseUnusedMemory() {
    waited.removeIf(WatchStream::maybeReleaseUnusedMemory);
  }

  /// Sends a whole revision in one response.
  void sendWhole(Watcher watcher, List<EncodedEvent> events, long bytes, long revision) {
    send(watcher.stream(), response(watcher.id(), revision), events, bytes);
    sent(watcher, events.size());
  }

  /// Sends events whose newest revision is `last`.
  ///
  /// @param unfinished whether more of that revision follows
  void sendEvents(
      Watcher watcher, List<SharedEvent> events, long last, boolean unfinished, long revision) {
    WatchStream stream = watcher.stream();
    boolean previous = watcher.wantsPrevious();
    long atRevision = Math.max(revision, last);
    var encoded = new ArrayList<EncodedEvent>(events.size());
    long bytes = 0;
    for (SharedEvent event : events) {
      long eventBytes = event.bytes(previous);
      boolean full =
          bytes > 0 && bytes + eventBytes >= Math.min(settings.fragmentBytes(), MAX_FRAGMENT_BYTES);
      if (full && watcher.takesFragments()) {
        send(stream, response(watcher.id(), atRevision).setFragment(true), encoded, bytes);
        encoded = new ArrayList<>();
        bytes = 0;
      }
      encoded.add(event.encoded(previous));
      bytes += eventBytes;
    }
    send(stream, response(watcher.id(), atRevision).setFragment(unfinished), encoded, bytes);
    watcher.setResumesAt(last + 1);
    sent(watcher, events.size());
  }

  private void sent(Watcher watcher, int events) {
    if (!watcher.isSynced()) {
      watcher.stream().markHistory();
    }
    counters.events.add(events);
    watcher.sent(System.nanoTime());
  }

  void send(WatchStream stream, WatchResponse.Builder response) {
    send(stream, response, List.of(), 0);
  }

  private void send(
      WatchStream stream, WatchResponse.Builder head, List<EncodedEvent> events, long bytes) {
    if (stream.add(new WatchMessage(head.build(), events), bytes)) {
      streamsToFlush.add(stream);
    }
  }

  /// Runs `receipt` on the stream's event loop, after the responses so far have been written.
  void afterResponses(WatchStream stream, Runnable receipt) {
    stream.setReceipt(receipt);
    streamsToFlush.add(stream);
  }

  void forget(WatchStream stream) {
    streamsToFlush.remove(stream);
    waited.remove(stream);
  }

  /// Hands the collected responses to the event loops.
  void flush() {
    header = null;
    if (streamsToFlush.isEmpty()) {
      return;
    }
    Map<Delivery, List<WatchStream.Batch>> batches = new LinkedHashMap<>();
    for (WatchStream stream : streamsToFlush) {
      Delivery delivery =
          stream.group.deliveries.computeIfAbsent(
              stream.eventLoop(), eventLoop -> new Delivery(eventLoop, ready));
      batches.computeIfAbsent(delivery, _ -> new ArrayList<>()).add(stream.takeOutgoing());
      if (stream.maybeAwaitMemory(() -> wake(stream))) {
        waited.add(stream);
      }
    }
    streamsToFlush.clear();
    batches.forEach(Delivery::send);
  }
}
