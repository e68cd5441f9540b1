package io.kvorum.node.server.api;

import io.kvorum.node.proto.etcd.ResponseHeader;

/// Builds response headers: cluster id, member id, term and revision.
public final class ResponseHeaders {
  private ResponseHeaders() {}

  public static ResponseHeader of(Backend backend, long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(backend.clusterId())
        .setMemberId(backend.memberId())
        .setRaftTerm(backend.leader().term())
        .setRevision(revision)
        .build();
  }

  /// At the current revision.
  public static ResponseHeader now(Backend backend) {
    return of(backend, backend.revision());
  }
}
