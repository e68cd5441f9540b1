package io.kvorum.node.server.cluster.peer;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.kvorum.node.server.cluster.peer.ClusterProbe.Answer.Bootstrapping;

/// Rejects all peer calls while the member bootstraps a new cluster, and tells the caller so. The
/// member has no data yet.
final class BootstrapInterceptor implements ServerInterceptor {
  private final Bootstrapping member;

  BootstrapInterceptor(Bootstrapping member) {
    this.member = member;
  }

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    String distrust = call.getAttributes().get(PeerCertificates.REJECTION);
    if (distrust != null) {
      call.close(Status.UNAUTHENTICATED.withDescription(distrust), new Metadata());
    } else {
      call.close(
          Status.UNAVAILABLE.withDescription("this member is still bootstrapping its cluster"),
          PeerHeaders.bootstrapping(member));
    }
    return new ServerCall.Listener<>() {};
  }
}
