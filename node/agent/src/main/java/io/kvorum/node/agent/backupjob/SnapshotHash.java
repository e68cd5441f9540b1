package io.kvorum.node.agent.backupjob;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.proto.etcd.HashKVRequest;
import io.kvorum.node.proto.etcd.HashKVResponse;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import java.util.Optional;
import java.util.concurrent.Future;

/// A member's hash of the revision of its last snapshot. The call begins with the snapshot, and the
/// member's view keeps that revision however long both take.
final class SnapshotHash {

  private final Client client;
  private boolean isEnabled;
  private long revision;
  private Future<HashKVResponse> call = Futures.immediateCancelledFuture();

  SnapshotHash(Client client) {
    this.client = client;
  }

  void enable() {
    isEnabled = true;
  }

  void maybeBegin(long ofSnapshot) {
    if (isEnabled) {
      call.cancel(false);
      revision = ofSnapshot;
      call =
          MaintenanceGrpc.newFutureStub(client.stream())
              .hashKV(HashKVRequest.newBuilder().setRevision(revision).build());
    }
  }

  /// Empty if the last snapshot has another revision, or the call has failed.
  Optional<HashKVResponse> await(long wanted) {
    try {
      return wanted == revision ? Optional.of(Futures.getUnchecked(call)) : Optional.empty();
    } catch (UncheckedExecutionException _) {
      return Optional.empty();
    }
  }
}
