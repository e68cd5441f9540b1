package io.kvorum.node.server.watch;

import io.grpc.Status;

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

/// Every reason why a member refuses or cancels a watch.
///
/// A watch is refused at creation for [#EMPTY_RANGE], [#NEGATIVE_REVISION], [#DUPLICATE_ID],
/// [#NO_MEMORY] or [#denied]. A running watch is cancelled when:
///
/// - its client asks for it ([WatchRequests#cancel]);
/// - its user loses the permission to read the keys: [#denied];
/// - the next revision it needs has been compacted ([Watchers#maybeCancelCompacted]; as in etcd,
///   the response carries the compact revision and no reason);
/// - a revision does not fit in memory and the client does not accept fragments: [#tooWide].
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
    return ("kvorum: revision %d has more events than this member has memory for;"
            + " watch with fragments, or from revision %d on")
        .formatted(revision, revision + 1);
  }
}
