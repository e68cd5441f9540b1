package io.kvorum.node.server.api.watch;

import io.grpc.Status;
import io.kvorum.node.transport.rpc.ApiError;

/// Every reason why a member rejects or ends a watch. `WatchEndsIT` needs a case for each.
///
/// Stock clients notice a rejection, a compact revision and the end of their stream. At any other
/// cancellation, the Go client closes its channel without an error. So a member sends none, unless
/// the client has asked for it.
enum CancelReason {
  // A new watch is rejected.
  EMPTY_RANGE("mvcc: watcher range is empty"),
  NEGATIVE_REVISION("etcdserver: mvcc: required revision has been compacted"),
  DUPLICATE_ID("mvcc: duplicate watch ID provided on the WatchStream"),
  NO_MEMORY(
      "kvorum: too many watchers for this member's memory, cancel some or raise its memory limit"),
  /// The format is etcd's, because clients match parts of it.
  DENIED("rpc error: code = %s desc = %s"),

  // A running watch is cancelled with a compact revision.
  COMPACTED(""),
  OVERSIZED(
      "kvorum: revision %d has more events than this member has memory for; set"
          + " the watch's fragment option, or read the keys again"),
  PERMISSION_LOST("rpc error: code = PermissionDenied desc = etcdserver: permission denied"),

  // The stream ends as unavailable. Its client logs in again, and resumes or is rejected.
  LOGIN_ENDED("kvorum: the watch's login is no longer valid; log in and watch again"),
  ALL_PERMISSIONS_LOST("kvorum: the watch's user may no longer read its keys");

  private final String format;

  CancelReason(String format) {
    this.format = format;
  }

  /// A reason with its details.
  static final class Text {
    final String value;

    private Text(String value) {
      this.value = value;
    }
  }

  Text text(Object... details) {
    return new Text(format.formatted(details));
  }

  /// The reason of a running watch whose history could not be read.
  static Text failed(ApiError error) {
    return new Text(error.text());
  }

  static Text denied(ApiError rejection) {
    Status status = rejection.status();
    String code =
        switch (status.getCode()) {
          case PERMISSION_DENIED -> "PermissionDenied";
          case UNAUTHENTICATED -> "Unauthenticated";
          default -> "InvalidArgument";
        };
    return DENIED.text(code, String.valueOf(status.getDescription()));
  }
}
