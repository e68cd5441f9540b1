package io.kvorum.node.proxy.grpc;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.etcd.WatchCreateRequest;
import io.kvorum.node.proxy.grpc.MemberWatchStream.MemberWatch;

/// One watch of a client.
///
/// It starts as a watch of its own on a member. The member authorizes it, reports the current
/// revision and sends past events. Once it has caught up with the matching [SharedWatch], it joins
/// that one and cancels its own. If the client stops reading, the watch pauses and later resumes
/// after the last event sent.
final class ClientWatch {

  /// The measured size of a watch, without its keys.
  private static final int BYTES = 500;

  private final ClientWatchStream stream;
  private final WatchCreateRequest request;
  private final Kind kind;
  private long id;
  private byte[] idField = RawMessage.NOTHING;
  private Place place = new Place.Opening();

  /// Whether the client has received its `created` response.
  private boolean announced;

  /// The client has received all its events up to this revision.
  private long through;

  /// The newest store revision that this watch has seen. It is less than `through` if the watch
  /// starts in the future.
  private long newest;

  /// Whether some fragments of a revision were sent, and more will follow.
  private boolean betweenFragments;

  /// The revision that is being sent in fragments.
  private long partRevision;

  /// Whether the shared watch has failed, so that this one stays on its own.
  private boolean alone;

  /// The key for sharing: equal credentials and an equal request, ignoring the start revision.
  record Kind(CallerCredentials identity, ByteString request) {
    static Kind of(CallerCredentials identity, WatchCreateRequest request) {
      return new Kind(
          identity,
          request.toBuilder()
              .clearStartRevision()
              .clearWatchId()
              .clearProgressNotify()
              .build()
              .toByteString());
    }
  }

  /// Where events come from.
  sealed interface Place {
    /// The watch is waiting to be opened on a member.
    record Opening() implements Place {}

    /// A watch of its own.
    record Own(MemberWatch watch) implements Place {}

    record Shared(SharedWatch sharedWatch) implements Place {}

    /// Paused until the client has room.
    record Waiting() implements Place {}

    record Ended() implements Place {}
  }

  ClientWatch(ClientWatchStream stream, CallerCredentials identity, WatchCreateRequest request) {
    this.stream = stream;
    this.request = request;
    this.kind = Kind.of(identity, request);
  }

  ClientWatchStream stream() {
    return stream;
  }

  WatchCreateRequest request() {
    return request;
  }

  /// Its memory. The keys are in the request, the kind, and the request to a member.
  long bytes() {
    return BYTES + 3L * request.getSerializedSize() + (long) Long.BYTES * request.getFiltersCount();
  }

  Kind kind() {
    return kind;
  }

  long id() {
    return id;
  }

  Place place() {
    return place;
  }

  void setPlace(Place next) {
    place = next;
  }

  boolean isAnnounced() {
    return announced;
  }

  long through() {
    return through;
  }

  boolean isBetweenFragments() {
    return betweenFragments;
  }

  boolean isAlone() {
    return alone;
  }

  void setAlone() {
    alone = true;
  }

  /// Returns the request that resumes the watch at the client's position.
  WatchCreateRequest continued() {
    return announced ? request.toBuilder().setStartRevision(through + 1).build() : request;
  }

  /// Records that a member has created this watch.
  void opened(long revision) {
    heard(revision);
    if (!announced) {
      through = request.getStartRevision() == 0 ? revision : request.getStartRevision() - 1;
    }
  }

  /// Records a member's current revision. The watch may still be far behind it.
  void heard(long revision) {
    newest = Math.max(newest, revision);
  }

  /// Assigns the id that the client sees.
  void announce(long given) {
    announced = true;
    id = given;
    idField = WatchReply.id(given);
  }

  /// Returns a response with this watch's id.
  RawMessage addressed(WatchReply reply) {
    return reply.to(idField);
  }

  /// Records that events were sent to the client.
  ///
  /// @param last the revision of the last event
  /// @param more whether more fragments of it follow
  void sent(long last, boolean more) {
    betweenFragments = more;
    partRevision = last;
    heard(last);
    if (!more) {
      through = Math.max(through, last);
    }
  }

  /// Completes a fragmented revision whose last fragment has no events.
  void completed() {
    sent(partRevision, false);
  }

  /// Records that there are no more events up to a revision.
  void reached(long revision) {
    heard(revision);
    through = Math.max(through, revision);
  }

  /// The lowest revision from which a shared watch of its kind may start.
  long shareableFrom() {
    return Math.min(through, newest) + 1;
  }

  /// Whether the watch is close enough to the newest revision to start a shared watch, which reads
  /// without back pressure.
  boolean isNearlyCurrent(long gap) {
    return newest - through <= gap;
  }
}
