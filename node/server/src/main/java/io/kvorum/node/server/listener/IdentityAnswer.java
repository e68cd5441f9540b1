package io.kvorum.node.server.listener;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.config.NodeConfig;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;

/// Tells a client who this member is, before the client sends a password or a request that is meant
/// for another. It answers MemberList with only this member if the call has the header
/// `kvorum-identity`, also on a learner and without a login.
///
/// The URLs are those of the flags. The member list may come from another member's volume.
record IdentityAnswer(long clusterId, long memberId, NodeConfig.Cluster flags)
    implements ServerInterceptor {

  private static final Metadata.Key<String> ASKED =
      Metadata.Key.of("kvorum-identity", Metadata.ASCII_STRING_MARSHALLER);
  private static final String METHOD = ClusterGrpc.getMemberListMethod().getFullMethodName();

  @Override
  public <Q, S> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
    return headers.containsKey(ASKED)
            && call.getMethodDescriptor().getFullMethodName().equals(METHOD)
        ? ServerCalls.<Q, S>asyncUnaryCall((_, client) -> answer(client)).startCall(call, headers)
        : next.startCall(call, headers);
  }

  @SuppressWarnings("unchecked") // The method is MemberList.
  private <S> void answer(StreamObserver<S> client) {
    Member.Builder own = Member.newBuilder().setID(memberId);
    flags.advertiseClientUrls().forEach(url -> own.addClientURLs(url.toString()));
    flags.advertisePeerUrls().forEach(url -> own.addPeerURLs(url.toString()));
    client.onNext(
        (S)
            MemberListResponse.newBuilder()
                .setHeader(
                    ResponseHeader.newBuilder().setClusterId(clusterId).setMemberId(memberId))
                .addMembers(own)
                .build());
    client.onCompleted();
  }
}
