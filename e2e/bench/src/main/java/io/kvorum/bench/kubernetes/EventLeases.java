package io.kvorum.bench.kubernetes;

import io.grpc.Channel;
import io.kvorum.bench.load.FutureCall;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrantResponse;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// The leases of the stored events, oldest first. They outlast a trial.
///
/// A store expires a lease by revoking it. The generator does that in the store's place, so that no
/// events expire while it fills the store or rests between trials.
final class EventLeases {
  /// Longer than any run.
  private static final long TTL_SECONDS = 7 * 24 * 3_600;

  private final ArrayDeque<SharedLease> leases = new ArrayDeque<>();

  /// The events that are an hour old, and whose lease also has younger ones.
  private int overdue;

  /// A lease and the number of its events.
  static final class SharedLease {
    final CompletableFuture<Long> id;
    final long grantedNanos = System.nanoTime();
    int events;

    private SharedLease(CompletableFuture<Long> id) {
      this.id = id;
    }
  }

  SharedLease grant(Channel channel) {
    var request = LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build();
    leases.add(
        new SharedLease(
            FutureCall.start(channel, LeaseGrpc.getLeaseGrantMethod(), request)
                .thenApply(LeaseGrantResponse::getID)));
    return leases.getLast();
  }

  /// Lets one more event reach its age. The last event of a lease revokes it.
  CompletableFuture<?> expireEvent(Channel channel) {
    if (++overdue < leases.element().events) {
      return CompletableFuture.completedFuture(0);
    }
    overdue = 0;
    CompletableFuture<Long> granted = leases.remove().id;
    // The end of an earlier trial may have cancelled the grant.
    if (granted.state() != Future.State.SUCCESS) {
      return CompletableFuture.completedFuture(0);
    }
    var request = LeaseRevokeRequest.newBuilder().setID(granted.resultNow()).build();
    return FutureCall.start(channel, LeaseGrpc.getLeaseRevokeMethod(), request);
  }
}
