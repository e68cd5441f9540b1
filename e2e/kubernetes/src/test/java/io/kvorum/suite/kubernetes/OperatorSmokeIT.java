package io.kvorum.suite.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.suite.history.StoreClient;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// The operator's half of the smoke story, on Kubernetes' own control plane. The cluster has the
/// defaults, so it admits only clients with its certificate.
@ExtendWith(SharedKubernetes.class)
@Tag("smoke")
final class OperatorSmokeIT {

  private static final Duration BOUND = ClusterFixture.SETTLES;

  @Test
  void cluster_growsToThree_losesAVolume_andKeepsItsData(LocalKubernetes kubernetes)
      throws IOException {
    kubernetes.apply("StoreCluster", "demo", "replicas: 1");
    kubernetes.awaitEndpoints("demo", 1);
    try (var client = UserClient.ofApplication(kubernetes, "demo", kubernetes.service("demo"))) {
      assertThat(client.put("kept", "yes")).isEqualTo("OK");
    }

    kubernetes.kubectl("scale", "kvc/demo", "--replicas=3");
    kubernetes.awaitEndpoints("demo", 3);
    assertRejectsClientsWithoutACertificate(kubernetes);

    kubernetes.loseVolume("demo-1");
    Kubernetes.await(
        "a new member joins", BOUND, () -> kubernetes.members("demo").contains("demo-4"));
    for (String endpoint : kubernetes.awaitEndpoints("demo", 3)) {
      try (var client = UserClient.ofApplication(kubernetes, "demo", endpoint)) {
        assertThat(client.get("kept")).isEqualTo("yes");
      }
    }
    assertThat(kubernetes.members("demo")).containsExactly("demo-2", "demo-3", "demo-4");
  }

  /// The rest of the story shows that the key and the members have stayed.
  private static void assertRejectsClientsWithoutACertificate(LocalKubernetes kubernetes)
      throws IOException {
    String service = kubernetes.service("demo");
    String member = kubernetes.storeCluster("demo").at("/status/members/1/memberID").asText();
    var removal =
        MemberRemoveRequest.newBuilder().setID(Long.parseUnsignedLong(member, 16)).build();
    String authority = UserClient.secret(kubernetes, "demo-client-app").getOrDefault("ca.crt", "");
    var trust = new ByteArrayInputStream(authority.getBytes(StandardCharsets.UTF_8));
    for (NettyChannelBuilder channel :
        List.of(
            NettyChannelBuilder.forTarget(service).usePlaintext(),
            NettyChannelBuilder.forTarget(service)
                .overrideAuthority("demo-client")
                .sslContext(GrpcSslContexts.forClient().trustManager(trust).build()))) {
      try (var client = new StoreClient(channel.build())) {
        assertCannotConnect(() -> client.get("kept", false));
        assertCannotConnect(() -> client.put("kept", "no"));
        assertCannotConnect(() ->
            ClusterGrpc.newBlockingStub(client.channel())
                .withDeadlineAfter(BOUND)
                .memberRemove(removal));
      }
    }
  }

  private static void assertCannotConnect(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageStartingWith("UNAVAILABLE");
  }
}
