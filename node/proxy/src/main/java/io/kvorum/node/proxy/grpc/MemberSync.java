package io.kvorum.node.proxy.grpc;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.kvorum.node.config.Endpoint;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Polls the member list and updates the proxy's endpoints.
final class MemberSync implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(MemberSync.class);
  private static final long CALL_SECONDS = 5;

  private final Upstream upstream;
  private final Duration interval;
  private final Thread thread;

  MemberSync(Upstream upstream, Duration interval) {
    this.upstream = upstream;
    this.interval = interval;
    this.thread = Thread.ofVirtual().name("member-sync").start(this::run);
  }

  private void run() {
    try {
      while (true) {
        TimeUnit.NANOSECONDS.sleep(interval.toNanos());
        sync();
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void sync() {
    try {
      List<Endpoint> found =
          endpoints(
              ClientCalls.blockingUnaryCall(
                      upstream.channel(),
                      ClusterGrpc.getMemberListMethod(),
                      CallOptions.DEFAULT.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS),
                      MemberListRequest.getDefaultInstance())
                  .getMembersList());
      if (!found.isEmpty() && !found.equals(upstream.members().endpoints())) {
        LOG.info("the member list changed: {}", found);
        upstream.members().follow(found);
      }
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
        LOG.warn("cannot fetch the member list: {}", e.getStatus());
      }
    }
  }

  /// Returns the voters' client URLs that have the proxy's scheme.
  private List<Endpoint> endpoints(List<Member> members) {
    var endpoints = new ArrayList<Endpoint>();
    for (Member member : members) {
      if (member.getIsLearner()) {
        continue;
      }
      for (String url : member.getClientURLsList()) {
        if (url.startsWith(upstream.isSecure() ? "https://" : "http://")) {
          try {
            endpoints.add(Endpoint.parse(url));
          } catch (IllegalArgumentException e) {
            LOG.warn("ignoring a member's invalid client URL {}: {}", url, e.getMessage());
          }
        }
      }
    }
    return endpoints;
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
