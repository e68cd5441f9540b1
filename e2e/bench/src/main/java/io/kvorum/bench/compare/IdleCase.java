package io.kvorum.bench.compare;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.bench.cluster.BenchCluster;
import io.kvorum.bench.load.Connections;
import io.kvorum.bench.load.LoadPlan;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/// A cluster without clients, with the operator's peer TLS, warm-up, probes and polls.
final class IdleCase {
  private static final int POLL_SECONDS = 5;
  private static final int LIVENESS_SECONDS = 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /// An idle member does so little that it is measured for as long as this many loads.
  private static final int DURATIONS = 20;

  private IdleCase() {}

  static void measure(ComparisonTurn turn) {
    // etcd ignores this variable.
    String warmUp = "ETCD_WARM_UP=" + (turn.options().settleSeconds > 0 ? "30s" : "0s");
    try (var cluster =
            new BenchCluster(
                turn.system().withPeerTls(),
                turn.members(),
                turn.directory(),
                _ -> List.of("env", warmUp));
        var operator = new Connections(cluster.endpoints(), turn.members(), cluster.security())) {
      cluster.awaitReady();
      idle(cluster, operator, LoadPlan.seconds(turn.options().settleSeconds));
      double before = cluster.cpuSeconds();
      long begun = System.nanoTime();
      idle(cluster, operator, turn.options().duration().multipliedBy(DURATIONS));
      double cores = (cluster.cpuSeconds() - before) / BenchCluster.secondsSince(begun);
      turn.add(
          "idle",
          Map.of(
              BenchMetric.MILLICORES,
              cores * 1e3,
              BenchMetric.RESIDENT,
              cluster.residentMegabytes()));
    }
  }

  private static void idle(BenchCluster cluster, Connections operator, Duration length) {
    long begun = System.nanoTime();
    for (long second = 0; second < length.toSeconds(); second++) {
      for (int member = 0; member < cluster.endpoints().size(); member++) {
        var _ = cluster.page(member, "/readyz", TIMEOUT);
        if (second % LIVENESS_SECONDS == 0) {
          var _ = cluster.page(member, "/livez", TIMEOUT);
        }
        if (second % POLL_SECONDS == 0) {
          poll(operator.channel(member));
        }
      }
      long due = begun + Duration.ofSeconds(second + 1).toNanos();
      while (due - System.nanoTime() > 0) {
        LockSupport.parkNanos(due - System.nanoTime());
      }
    }
  }

  private static void poll(Channel member) {
    StatusResponse status =
        MaintenanceGrpc.newBlockingStub(member)
            .withDeadlineAfter(TIMEOUT)
            .status(StatusRequest.getDefaultInstance());
    if (status.getLeader() == status.getHeader().getMemberId()) {
      var read = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("\0")).setCountOnly(true);
      var _ = KVGrpc.newBlockingStub(member).withDeadlineAfter(TIMEOUT).range(read.build());
      var list = MemberListRequest.newBuilder().setLinearizable(true);
      var _ =
          ClusterGrpc.newBlockingStub(member).withDeadlineAfter(TIMEOUT).memberList(list.build());
    }
  }
}
