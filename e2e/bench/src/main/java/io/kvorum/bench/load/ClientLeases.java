package io.kvorum.bench.load;

import io.grpc.StatusRuntimeException;
import io.kvorum.node.proto.etcd.LeaseGrantRequest;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Grants one lease per client.
final class ClientLeases {

  private static final long GRANT_SECONDS = 20;

  private ClientLeases() {}

  /// Returns the lease IDs, indexed by client.
  static long[] grant(Connections connections, int clients, long ttlSeconds) {
    var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
    try {
      return IntStream.range(0, clients)
          .mapToLong(client ->
              LeaseGrpc.newBlockingStub(connections.channel(client))
                  .withDeadlineAfter(GRANT_SECONDS, TimeUnit.SECONDS)
                  .leaseGrant(request)
                  .getID())
          .toArray();
    } catch (StatusRuntimeException e) {
      throw new IllegalStateException("cannot grant a lease: " + e.getStatus(), e);
    }
  }
}
