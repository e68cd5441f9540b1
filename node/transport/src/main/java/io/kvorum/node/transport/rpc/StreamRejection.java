package io.kvorum.node.transport.rpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.kvorum.node.proto.etcd.LeaseGrpc;

/// Makes a client open a stream at another of its endpoints. An error would not do: etcd's Go
/// client with a password and two endpoints would log in at the other one, and come back each time.
public final class StreamRejection {
  /// Sends GOAWAY on the connection. Its open calls go on.
  public static final Attributes.Key<Runnable> DRAIN = Attributes.Key.create("drain");

  private static final String KEEP_ALIVE = LeaseGrpc.getLeaseKeepAliveMethod().getFullMethodName();

  private StreamRejection() {}

  /// Rejects the call that is just starting. Returns false, and does nothing, unless it is gRPC.
  public static boolean maybeReject(ServerCall<?, ?> call, Metadata headers) {
    var transport = call.getAttributes().get(ResponseChunks.OF_TRANSPORT);
    Runnable drain = call.getAttributes().get(DRAIN);
    if (transport == null || drain == null) {
      return false;
    }
    transport.apply(call, headers).reject();
    // gRPC repeats a rejected stream at the next endpoint, but not the Go client's keep-alives.
    // After a new connection it starts with a random endpoint.
    if (call.getMethodDescriptor().getFullMethodName().equals(KEEP_ALIVE)) {
      drain.run();
    }
    return true;
  }
}
