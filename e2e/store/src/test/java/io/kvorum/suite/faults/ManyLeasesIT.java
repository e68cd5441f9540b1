package io.kvorum.suite.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.node.proto.tenancy.SetTenantRequest;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.node.proto.tenancy.TenantLimits;
import io.kvorum.suite.history.StoreClient;
import io.kvorum.suite.members.MemberProcess;
import io.kvorum.suite.members.ProxyProcess;
import io.kvorum.testkit.Effort;
import io.kvorum.testkit.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// etcd's Go client keeps many leases on one stream to a follower. The members are 5 ms apart, and
/// the leader dies meanwhile.
///
/// It runs alone, because a soak's renewals need most of two cores. The gate has a fifth of the
/// leases. That is still more than a follower renews if it waits for the leader after each.
@Isolated
@Tag("store")
final class ManyLeasesIT {
  private static final Duration BOUND = Duration.ofMinutes(10);

  @TempDir private Path directory;

  /// A tenant may have 20,000 leases.
  @ParameterizedTest
  @CsvSource({"50000, true, ''", "20000, false, tenant", "50000, false, ''"})
  void noLeaseIsLost(int inSoak, boolean proxied, String user) throws IOException {
    int count = Effort.choose(inSoak / 5, inSoak);
    try (var cluster = new FaultyCluster(directory, 3);
        var proxy = new ProxyProcess(directory)) {
      cluster.start();
      for (int i = 0; i < cluster.size(); i++) {
        cluster.network().outbound(cluster.member(i).name(), link -> link.delay(5));
      }
      MemberProcess leader = cluster.leader();
      String follower = cluster.follower().endpoint();
      if (!user.isEmpty()) {
        addTenant(follower);
      }
      String endpoint = proxied ? proxy.start(follower).endpoint() : follower;
      try (Program client =
          Program.command(
                  "goclient", "leases", "-endpoint=" + endpoint, "-count=" + count, "-user=" + user)
              .start()) {
        client.awaitLine("granted", BOUND);
        leader.program().kill();
        client.awaitLine("left: ", BOUND);

        assertThat(client.output())
            .as(client.errors())
            .contains("left: %d, given up: 0".formatted(count));
      }
    }
  }

  private static void addTenant(String endpoint) {
    etcdctl(
        endpoint,
        "user add root:root",
        "user grant-role root root",
        "user add tenant:tenant",
        "role add app",
        "role grant-permission app readwrite /app/ --prefix",
        "user grant-role tenant app");
    try (var client = new StoreClient(endpoint)) {
      var limits = TenantLimits.newBuilder().setPrefix(ByteString.copyFromUtf8("/app/"));
      var _ =
          TenancyGrpc.newBlockingStub(client.channel())
              .setTenant(SetTenantRequest.newBuilder().setRole("app").setTenant(limits).build());
    }
    etcdctl(endpoint, "auth enable");
  }

  private static void etcdctl(String endpoint, String... commands) {
    for (String command : commands) {
      Program.Result result =
          Program.command("etcdctl", "--endpoints=" + endpoint)
              .with(command.split(" ", -1))
              .withLongTimeouts()
              .run(BOUND);
      assertThat(result.exitCode()).as(result.errors()).isZero();
    }
  }
}
