package io.kvorum.console;

import com.google.protobuf.ByteString;
import io.kvorum.node.client.cluster.Client;
import io.kvorum.node.client.compat.ClientFailure;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseLeasesRequest;
import io.kvorum.node.proto.etcd.LeaseRevokeRequest;
import io.kvorum.node.proto.etcd.LeaseStatus;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.node.proto.etcd.LeaseTimeToLiveResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The leases of a store. Their IDs are hexadecimal.
record LeaseListing(Client client, ConsoleCall call) {
  private static final int MAX_LISTED = 100;

  /// @param seconds the time left; -1 if the lease has ended
  /// @param keys the first of its `count` keys
  record Lease(String id, long seconds, long granted, int count, List<ByteString> keys) {}

  /// A page of the leases, from the one at `offset` on.
  Map<String, Object> list() throws ClientFailure, IOException {
    List<LeaseStatus> all =
        client
            .read(LeaseGrpc.getLeaseLeasesMethod(), LeaseLeasesRequest.getDefaultInstance())
            .getLeasesList();
    var leases = new ArrayList<Lease>();
    for (long id :
        all.stream()
            .map(LeaseStatus::getID)
            .sorted()
            .skip(call.number("offset"))
            .limit(MAX_LISTED)
            .toList()) {
      leases.add(read(id, false));
    }
    return Map.of("count", all.size(), "leases", leases);
  }

  Lease read() throws ClientFailure, IOException {
    return read(id(), call.isSet("keys"));
  }

  private Lease read(long id, boolean withKeys) throws ClientFailure, IOException {
    LeaseTimeToLiveResponse lease =
        client.read(
            LeaseGrpc.getLeaseTimeToLiveMethod(),
            LeaseTimeToLiveRequest.newBuilder().setID(id).setKeys(withKeys).build());
    return new Lease(
        Long.toHexString(id),
        lease.getTTL(),
        lease.getGrantedTTL(),
        lease.getKeysCount(),
        lease.getKeysList().stream().limit(MAX_LISTED).toList());
  }

  long revoke() throws ClientFailure, IOException {
    long revision =
        client
            .write(
                LeaseGrpc.getLeaseRevokeMethod(),
                LeaseRevokeRequest.newBuilder().setID(id()).build())
            .getHeader()
            .getRevision();
    call.audit("revoke", client.user(), Map.of("lease", call.text("id"), "revision", revision));
    return revision;
  }

  private long id() {
    try {
      return Long.parseUnsignedLong(call.text("id"), 16);
    } catch (NumberFormatException _) {
      throw new Rejection(Rejection.Kind.BAD_REQUEST, "a lease ID is hexadecimal");
    }
  }
}
