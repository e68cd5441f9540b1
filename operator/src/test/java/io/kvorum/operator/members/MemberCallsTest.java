package io.kvorum.operator.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.server.mock.EnableKubernetesMockClient;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.operator.Demo;
import io.kvorum.operator.SharedJson;
import io.kvorum.operator.certificates.CertificateObserver;
import io.kvorum.operator.model.ClusterRecord;
import io.kvorum.operator.model.MemberHealth;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.objects.ClusterSettings;
import io.kvorum.operator.store.AdminClient;
import io.kvorum.operator.store.SeenRevisions;
import io.kvorum.testkit.Await;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Members that name a leader, but serve no read.
@EnableKubernetesMockClient(https = false, kubernetesClientBuilderCustomizer = SharedJson.class)
final class MemberCallsTest {
  private static final ClusterSettings SETTINGS = Demo.settings("");
  private static final ClusterRecord RECORD = ClusterRecord.NONE.formed("c1");

  private final List<Server> servers = new ArrayList<>();
  private final Map<String, Pod> pods = new TreeMap<>();

  @SuppressWarnings("NullAway.Init") // The extension sets it.
  private KubernetesClient client;

  @AfterEach
  void stop() {
    servers.forEach(Server::shutdownNow);
  }

  /// An outcast may hear the leader that rejects its answers. If it counted as healthy, the next
  /// restart would take the quorum.
  @Test
  void bothSidesOfAnIncompatibility_mustProveTheirLeader() throws IOException {
    start(1, new Metadata());
    start(2, new Metadata());
    var report = new Metadata();
    report.put(
        Metadata.Key.of("kvorum-incompatible-peer", Metadata.ASCII_STRING_MARSHALLER),
        "2 unknown a cause");
    start(3, report);

    List<MemberHealth.Up> members = answers();

    assertThat(members).map(MemberHealth.Up::leaderId).containsExactly("1", "", "");
    assertThat(members.getLast().incompatiblePeers())
        .containsExactly(new MemberHealth.IncompatiblePeer("2", "unknown", "a cause"));
  }

  private List<MemberHealth.Up> answers() {
    var members = new ArrayList<MemberHealth.Up>();
    try (var stores = new AdminClient(new SeenRevisions(), () -> {})) {
      var calls =
          new MemberCalls(new CertificateObserver(client, () -> 1), stores, Clock.systemUTC());
      Await.until(
          "all members answer",
          Duration.ofMinutes(2),
          () -> {
            members.clear();
            for (var outcome : calls.ask(SETTINGS, RECORD, List.of(), pods).statuses().values()) {
              if (MemberCalls.health(RECORD, outcome) instanceof MemberHealth.Up up) {
                members.add(up);
              }
            }
            return members.size() == pods.size();
          });
    }
    return members;
  }

  private void start(long id, Metadata trailers) throws IOException {
    String name = "demo-" + id;
    String address = Loopback.next(Naming.CLIENT_PORT);
    var header = ResponseHeader.newBuilder().setClusterId(0xc1).setMemberId(id).build();
    var own = Member.newBuilder().setID(id).addClientURLs("http://" + SETTINGS.naming().host(name));
    var identity =
        new ClusterGrpc.ClusterImplBase() {
          @Override
          public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> to) {
            to.onNext(MemberListResponse.newBuilder().setHeader(header).addMembers(own).build());
            to.onCompleted();
          }
        };
    var status =
        new MaintenanceGrpc.MaintenanceImplBase() {
          @Override
          public void status(StatusRequest request, StreamObserver<StatusResponse> to) {
            to.onNext(StatusResponse.newBuilder().setHeader(header).setLeader(1).build());
            to.onCompleted();
          }
        };
    servers.add(
        NettyServerBuilder.forAddress(new InetSocketAddress(address, Naming.CLIENT_PORT))
            .addService(identity)
            .addService(status)
            .intercept(new Trailers(trailers))
            .build()
            .start());
    pods.put(
        name,
        new PodBuilder()
            .withNewSpec()
            .endSpec()
            .withNewMetadata()
            .withName(name)
            .endMetadata()
            .withNewStatus()
            .withPodIP(address)
            .endStatus()
            .build());
  }

  private record Trailers(Metadata added) implements ServerInterceptor {
    @Override
    public <Q, S> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, S> call, Metadata headers, ServerCallHandler<Q, S> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
              trailers.merge(added);
              super.close(status, trailers);
            }
          },
          headers);
    }
  }
}
