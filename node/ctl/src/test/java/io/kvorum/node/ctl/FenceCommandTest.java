package io.kvorum.node.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.AlarmMember;
import io.kvorum.node.proto.etcd.AlarmRequest;
import io.kvorum.node.proto.etcd.AlarmResponse;
import io.kvorum.node.proto.etcd.AlarmType;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.standby.Phases;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// The way back starts with `migrate fence`, and must not start from a former cluster.
final class FenceCommandTest {
  private static final int PORT = 2379;

  @Test
  void sourceOfALaterCutOver_isRejected() throws IOException {
    var actions = new CopyOnWriteArrayList<AlarmRequest.AlarmAction>();
    var store =
        new MaintenanceGrpc.MaintenanceImplBase() {
          @Override
          public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> client) {
            actions.add(request.getAction());
            client.onNext(
                AlarmResponse.newBuilder()
                    .addAlarms(
                        AlarmMember.newBuilder()
                            .setAlarm(AlarmType.CORRUPT)
                            .setMemberID(Phases.fence(-1)))
                    .build());
            client.onCompleted();
          }
        };
    String address = Loopback.next(PORT);
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(address, PORT))
            .addService(store)
            .build()
            .start();
    try {
      CommandRun run =
          CommandRun.of(
              "--endpoints=" + address + ":" + PORT, "--command-timeout=2m", "migrate", "fence");

      assertThat(run.errors()).contains("its successor");
      assertThat(actions).containsExactly(AlarmRequest.AlarmAction.GET);
    } finally {
      server.shutdownNow();
    }
  }
}
