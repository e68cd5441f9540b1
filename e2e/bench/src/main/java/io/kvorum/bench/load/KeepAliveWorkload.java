package io.kvorum.bench.load;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Renews leases, with one lease and one stream per client.
public final class KeepAliveWorkload implements BenchWorkload {

  private final List<Renewed> leases = new ArrayList<>();

  /// Grants a lease for each client.
  public KeepAliveWorkload(Connections connections, int clients, long ttlSeconds) {
    long[] ids = ClientLeases.grant(connections, clients, ttlSeconds);
    for (int client = 0; client < clients; client++) {
      leases.add(new Renewed(connections, client, ids[client]));
    }
  }

  @Override
  public void send(int client, long sequence, Reply reply) {
    leases.get(client).renew(reply);
  }

  /// One lease and its stream. The stream opens on the first renewal and reopens after a failure.
  private static final class Renewed {
    private final Connections connections;
    private final int client;
    private final LeaseKeepAliveRequest request;
    private @Nullable ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream;
    private @Nullable Reply waiting;

    Renewed(Connections connections, int client, long id) {
      this.connections = connections;
      this.client = client;
      this.request = LeaseKeepAliveRequest.newBuilder().setID(id).build();
    }

    void renew(Reply reply) {
      waiting = reply;
      var open = stream != null ? stream : open();
      open.request(1);
      open.sendMessage(request);
    }

    private ClientCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> open() {
      var call =
          connections
              .channel(client)
              .newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
      stream = call;
      call.start(
          new ClientCall.Listener<>() {
            @Override
            public void onMessage(LeaseKeepAliveResponse response) {
              if (response.getTTL() > 0) {
                taken().succeeded(0);
              } else {
                taken().failed("the lease has expired");
              }
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              stream = null;
              if (waiting != null) {
                taken().failed(status.getCode() + ": " + status.getDescription());
              }
            }
          },
          new Metadata());
      return call;
    }

    private Reply taken() {
      Reply reply = waiting;
      if (reply == null) {
        throw new IllegalStateException("a keep-alive response arrived without a request");
      }
      waiting = null;
      return reply;
    }
  }
}
