package io.kvorum.node.server.cluster.peer;

import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.server.status.LocalStatus;

/// gRPC's health service on the client port. It also answers a peer's [QuorumProbe], with no more
/// than `/readyz` tells anybody.
public final class HealthService extends HealthGrpc.HealthImplBase {
  private final HealthGrpc.AsyncService standard;
  private final HealthCheckRequest question;
  private final LocalStatus member;

  public HealthService(long clusterId, LocalStatus member, HealthStatusManager statuses) {
    this.standard = (HealthGrpc.AsyncService) statuses.getHealthService();
    this.question = question(clusterId);
    this.member = member;
  }

  /// Asks whether a member serves with a quorum. It names the cluster, because addresses are
  /// reused.
  static HealthCheckRequest question(long clusterId) {
    return HealthCheckRequest.newBuilder()
        .setService("kvorum.quorum." + Long.toHexString(clusterId))
        .build();
  }

  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> client) {
    if (!request.equals(question)) {
      standard.check(request, client);
      return;
    }
    // Without a handler, an answer to a cancelled call would throw.
    ((ServerCallStreamObserver<HealthCheckResponse>) client).setOnCancelHandler(() -> {});
    var _ =
        member
            .probeReadiness()
            .thenAccept(probe -> {
              ServingStatus status =
                  probe instanceof LocalStatus.Probe.Healthy
                      ? ServingStatus.SERVING
                      : ServingStatus.NOT_SERVING;
              client.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
              client.onCompleted();
            });
  }

  @Override
  public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> client) {
    standard.watch(request, client);
  }
}
