package io.kvorum.node.proxy.grpc;

import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proto.etcd.WatchResponse;
import io.kvorum.node.proto.mvcc.Event;
import io.kvorum.node.proxy.grpc.ClientWatch.Place;
import io.kvorum.node.proxy.grpc.MemberWatchStream.MemberWatch;
import io.kvorum.node.proxy.grpc.MemberWatchStream.ReplyListener;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// One watch on a member whose events go to all client watches of the same [ClientWatch.Kind].
///
/// A client watch may join once it has seen every event that this watch has delivered. Later events
/// that it already has are skipped for it.
///
/// A client watch *lags* while its client is not reading. The events it lacks are buffered, since
/// most clients only wait for the network. When the buffer is full, lagging watches are detached
/// and resume on their own streams.
final class SharedWatch implements ReplyListener {

  /// The buffer limit for the lagging watches of one shared watch.
  private static final long MAX_KEPT_BYTES = 4 << 20;

  private static final String DENIED = "permission denied";

  private final SharedWatchStream sharedStream;
  private final ClientWatch.Kind kind;
  private final WatchCreateRequest request;
  private final Set<ClientWatch> members = new LinkedHashSet<>();
  private final Set<ClientWatch> candidates = new LinkedHashSet<>();

  /// The lagging watches, each with its position in the buffer.
  private final Map<ClientWatch, Integer> lagging = new LinkedHashMap<>();

  /// The responses since the first watch began to lag.
  private final List<EventBatch> kept = new ArrayList<>();

  private long keptBytes;

  /// A copy of `members` that is safe to iterate during changes; null after a change.
  private ClientWatch @Nullable [] order;

  private @Nullable MemberWatch watch;
  private boolean open;
  private boolean betweenFragments;

  /// The revision of the last delivered event, or the one before the start.
  private long last;

  /// All events up to this revision have arrived.
  private long through;

  /// The revision that is arriving in fragments.
  private long partRevision;

  /// A response with events, or the empty last fragment of a revision.
  ///
  /// @param newest the revision of the last event
  private record EventBatch(WatchReply reply, long newest) {
    long first() {
      return reply.message().getEventsCount() == 0
          ? newest
          : reply.message().getEvents(0).getKv().getModRevision();
    }
  }

  SharedWatch(SharedWatchStream sharedStream, ClientWatch first) {
    this.sharedStream = sharedStream;
    this.kind = first.kind();
    this.request = first.request().toBuilder().clearStartRevision().setProgressNotify(true).build();
    this.last = first.shareableFrom() - 1;
    this.through = last;
  }

  ClientWatch.Kind kind() {
    return kind;
  }

  /// Starts or resumes the watch on a member's stream.
  void openOn(MemberWatchStream stream) {
    open = false;
    skipUnneededRevisions();
    watch = stream.watch(request.toBuilder().setStartRevision(through + 1).build(), this);
  }

  /// Skips revisions that no client watch needs. After a long time without events, they may be
  /// compacted, and watches that joined later must not be cancelled for that.
  private void skipUnneededRevisions() {
    long needed = members.stream().mapToLong(ClientWatch::shareableFrom).min().orElse(0);
    if (needed > through + 1) {
      through = needed - 1;
      last = through;
    }
  }

  /// Adds a watch, now or once it has caught up.
  void take(ClientWatch asking) {
    candidates.add(asking);
    maybeAdd(asking);
  }

  private void takeReady() {
    List.copyOf(candidates).forEach(this::maybeAdd);
  }

  private void maybeAdd(ClientWatch candidate) {
    if (open
        && !betweenFragments
        && !candidate.isBetweenFragments()
        && candidate.through() >= last
        && candidates.remove(candidate)) {
      members.add(candidate);
      order = null;
      candidate.stream().shares(candidate, this);
    }
  }

  /// Called when a candidate has advanced on its own stream.
  void advanced(ClientWatch candidate) {
    maybeAdd(candidate);
  }

  /// Removes a watch, whether it has joined or is a candidate.
  void leave(ClientWatch leaving) {
    candidates.remove(leaving);
    if (lagging.remove(leaving) != null) {
      maybeForgetKept();
    }
    if (members.remove(leaving)) {
      order = null;
    }
    if (members.isEmpty() && candidates.isEmpty()) {
      sharedStream.close(this, watch);
    }
  }

  @Override
  public void created(WatchReply reply) {
    open = true;
    sharedStream.heard(reply.message().getHeader());
    takeReady();
  }

  /// The candidates stay on their own streams.
  @Override
  public void rejected(WatchReply reply) {
    sharedStream.heard(reply.message().getHeader());
    sharedStream.forget(this);
    for (ClientWatch candidate : List.copyOf(candidates)) {
      candidate.setAlone();
    }
    candidates.clear();
    // These were accepted earlier. Their clients learn what changed when they reconnect.
    sharedStream.endStreams(takeAll(), SharedWatches.LOST);
    sharedStream.maybeClose();
  }

  /// A compaction, or a revision that is too wide, cancels only the watches that need those events.
  /// The others resume on their own streams.
  @Override
  public void ended(WatchReply reply) {
    sharedStream.heard(reply.message().getHeader());
    sharedStream.forget(this);
    candidates.clear();
    long compacted = reply.message().getCompactRevision();
    boolean isOfHistory = compacted > 0 && !reply.message().getCancelReason().contains(DENIED);
    for (ClientWatch member : takeAll()) {
      if (!isHere(member)) {
        // Its stream ended while another of its watches was handled.
        continue;
      }
      if (isOfHistory && member.through() + 1 >= compacted) {
        member.stream().leaves(member);
      } else {
        member.stream().ended(member, reply);
      }
    }
    sharedStream.maybeClose();
  }

  @Override
  public void onReply(WatchReply reply) {
    WatchResponse message = reply.message();
    sharedStream.heard(message.getHeader());
    int count = message.getEventsCount();
    if (count == 0 && !betweenFragments) {
      progressed(reply);
      return;
    }
    long newest = count == 0 ? partRevision : message.getEvents(count - 1).getKv().getModRevision();
    if (newest <= through) {
      // Ignore a duplicate response.
      return;
    }
    var batch = new EventBatch(reply, newest);
    ClientWatch[] all = order();
    for (ClientWatch member : all) {
      if (isHere(member) && !lagging.containsKey(member) && !maybeDeliver(member, batch)) {
        lagging.put(member, kept.size());
        member.stream().lags(member);
      }
    }
    sharedStream.shared(count, all.length);
    maybeKeep(batch);
    betweenFragments = message.getFragment();
    partRevision = newest;
    if (!betweenFragments) {
      last = newest;
      through = newest;
      takeReady();
    }
  }

  private ClientWatch[] order() {
    ClientWatch[] all = order;
    if (all == null) {
      all = members.toArray(ClientWatch[]::new);
      order = all;
    }
    return all;
  }

  private boolean isHere(ClientWatch watch) {
    return watch.place() instanceof Place.Shared(SharedWatch sharedWatch)
        && sharedWatch.equals(this);
  }

  /// Sends a watch the events that it lacks. Returns false if its client has no room.
  private static boolean maybeDeliver(ClientWatch member, EventBatch batch) {
    if (batch.newest() <= member.through()) {
      return true;
    }
    // Its last event may be long ago. Resuming from there could meet a compaction.
    member.reached(batch.first() - 1);
    WatchResponse message = batch.reply().message();
    WatchReply lacking =
        batch.first() > member.through() ? batch.reply() : eventsAfter(message, member.through());
    return member.stream().maybeSendEvents(member, lacking, batch.newest());
  }

  /// Buffers a response for the lagging watches, and detaches them if the buffer is full.
  private void maybeKeep(EventBatch batch) {
    if (lagging.isEmpty()) {
      return;
    }
    kept.add(batch);
    long bytes = batch.reply().heapBytes();
    keptBytes += bytes;
    sharedStream.kept(bytes);
    if (keptBytes > MAX_KEPT_BYTES || sharedStream.keepsTooMuch()) {
      detachLagging();
    }
  }

  /// Sends buffered events to a lagging watch whose client has room again.
  ///
  /// @return whether the watch still lags
  boolean catchUp(ClientWatch watch) {
    Integer from = lagging.get(watch);
    if (from == null) {
      return false;
    }
    for (int next = from; next < kept.size(); next++) {
      if (!maybeDeliver(watch, kept.get(next))) {
        lagging.put(watch, next);
        return true;
      }
    }
    lagging.remove(watch);
    maybeForgetKept();
    return false;
  }

  private void maybeForgetKept() {
    if (lagging.isEmpty()) {
      sharedStream.kept(-keptBytes);
      keptBytes = 0;
      kept.clear();
    }
  }

  /// Detaches the lagging watches. Each resumes on its own stream when its client has room.
  private void detachLagging() {
    for (ClientWatch watch : List.copyOf(lagging.keySet())) {
      if (lagging.remove(watch) != null) {
        watch.stream().leaves(watch);
      }
    }
    maybeForgetKept();
  }

  /// Returns the response without the events up to `through`.
  private static WatchReply eventsAfter(WatchResponse message, long through) {
    List<Event> rest = new ArrayList<>();
    for (Event event : message.getEventsList()) {
      if (event.getKv().getModRevision() > through) {
        rest.add(event);
      }
    }
    return WatchReply.of(message.toBuilder().clearEvents().addAllEvents(rest).build());
  }

  private void progressed(WatchReply reply) {
    long revision = reply.message().getHeader().getRevision();
    through = Math.max(through, revision);
    for (ClientWatch member : order()) {
      if (isHere(member) && !lagging.containsKey(member)) {
        member.stream().progressed(member, reply, revision);
      }
    }
  }

  /// Handles the loss of the member. Watches in the middle of a fragmented revision are ended,
  /// because another member may fragment it differently.
  ///
  /// @return whether any watch is left
  boolean lost() {
    open = false;
    detachLagging();
    if (betweenFragments) {
      betweenFragments = false;
      List<ClientWatch> broken = members.stream().filter(ClientWatch::isBetweenFragments).toList();
      sharedStream.endStreams(broken, SharedWatches.LOST);
    }
    return !members.isEmpty() || !candidates.isEmpty();
  }

  /// Removes and returns all joined watches.
  List<ClientWatch> takeAll() {
    List<ClientWatch> all = List.copyOf(members);
    lagging.clear();
    maybeForgetKept();
    members.clear();
    order = null;
    return all;
  }

  /// Drops the candidates of a discarded shared watch. They stay on their own streams.
  void dropCandidates() {
    candidates.clear();
  }
}
