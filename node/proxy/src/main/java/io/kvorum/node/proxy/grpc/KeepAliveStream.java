package io.kvorum.node.proxy.grpc;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.node.proto.etcd.LeaseKeepAliveResponse;

/// A keep-alive stream to a member. The member answers its requests in order.
final class KeepAliveStream {

  private final ClientCall<RawMessage, RawMessage> call;
  private final Owner owner;
  private boolean over;

  /// Receives the stream's events.
  interface Owner {
    /// The member has answered the renewal; the lease may have expired.
    ///
    /// @param bytes the member's response
    void answered(KeepAliveStream stream, long lease, byte[] bytes);

    /// The member has ended the stream, or the connection is lost.
    void lost(KeepAliveStream stream, Status status, Metadata trailers);
  }

  KeepAliveStream(
      MemberWatchStream.Dependencies dependencies, CallerCredentials identity, Owner owner) {
    this.owner = owner;
    this.call =
        dependencies
            .members()
            .newCall(
                ProxiedServices.unread(LeaseGrpc.getLeaseKeepAliveMethod()),
                CallOptions.DEFAULT.withExecutor(dependencies.hub()));
    call.start(new Answers(), identity.headers());
    // The member sends one small response for each request.
    call.request(Integer.MAX_VALUE);
  }

  void renew(long lease) {
    call.sendMessage(
        RawMessage.of(LeaseKeepAliveRequest.newBuilder().setID(lease).build().toByteArray()));
  }

  /// Closes the stream. The owner gets no more events.
  void close(String why) {
    over = true;
    call.cancel(why, null);
  }

  /// Receives the member's responses, on the hub thread.
  private final class Answers extends ClientCall.Listener<RawMessage> {
    @Override
    public void onMessage(RawMessage raw) {
      if (over) {
        return;
      }
      long lease;
      try {
        lease = LeaseKeepAliveResponse.parseFrom(raw.bytes()).getID();
      } catch (InvalidProtocolBufferException e) {
        call.cancel("its answer cannot be read", e);
        return;
      }
      owner.answered(KeepAliveStream.this, lease, raw.bytes());
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!over) {
        over = true;
        owner.lost(KeepAliveStream.this, status, trailers);
      }
    }
  }
}
