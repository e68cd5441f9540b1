package io.kvorum.node.server.watch;

import io.grpc.Status;
import io.kvorum.node.runtime.rpc.ApiError;

/// Every reason why a member refuses or cancels a watch.
///
/// A watch is refused at creation for [#EMPTY_RANGE], [#NEGATIVE_REVISION], [#DUPLICATE_ID],
/// [#NO_MEMORY] or [#denied]. A running watch is cancelled when:
///
/// - its client asks for it ([WatchRequests#cancel]);
/// - its user loses the permission to read the keys: [#denied];
/// - the next revision it needs has been compacted ([Watchers#maybeCancelCompacted]; as in etcd,
///   the response carries the compact revision and no reason);
/// - a revision does not fit in memory and the client does not accept fragments: [#tooWide]. The
///   response also names a compact revision, because some clients drop the reason.
///
/// A slow client is never cancelled for being slow: its watchers stall and catch up later. The
/// whole stream ends when the client disconnects or the server ends it, see [WatchService].
final class CancelReason {

  static final String EMPTY_RANGE = "mvcc: watcher range is empty";
  static final String NEGATIVE_REVISION = "etcdserver: mvcc: required revision has been compacted";
  static final String DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
  static final String NO_MEMORY =
      "kvorum: too many watchers for this member's memory, cancel some or raise its memory limit";

  private CancelReason() {}

  /// Auth refuses the watch. The format is etcd's, because clients match parts of it.
  static String denied(ApiError refusal) {
    Status status = refusal.status();
    String code =
        switch (status.getCode()) {
          case PERMISSION_DENIED -> "PermissionDenied";
          case UNAUTHENTICATED -> "Unauthenticated";
          default -> "InvalidArgument";
        };
    return "rpc error: code = " + code + " desc = " + status.getDescription();
  }

  static String tooWide(long revision) {
    return ("kvorum: revision %d has more events than this member has memory for; set"
            + " the watch's fragment option, or read the keys again")
        .formatted(revision);
  }
}
