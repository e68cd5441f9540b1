package io.kvorum.suite.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.LeaseGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.MemberPromoteResponse;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.node.proto.tenancy.AccountsResponse;
import io.kvorum.node.proto.tenancy.TenancyGrpc;
import io.kvorum.testkit.Loopback;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Plays the kubelet and the members for Pods that no scheduler takes. Each member has an admin
/// port with TLS. It serves what the operator needs to form a cluster and to observe it.
final class FakeMembers implements ResourceEventHandler<Pod>, AutoCloseable {
  /// The spec of a StoreCluster with such Pods.
  static final String SPEC =
      "tls: {client: {source: None}}, podTemplate: {spec: {schedulerName: none}}";

  private static final int ADMIN_PORT = 2382;
  private static final String RUNNING =
      """
      {"status": {"phase": "Running", "podIP": "ADDRESS", "conditions": [{"type": "Ready", "status": "True"}]}}
      """;

  private final KubernetesClient client;
  private final Map<String, Store> stores = new ConcurrentHashMap<>();
  private final Map<String, Server> servers = new ConcurrentHashMap<>();
  private final Map<String, CompletableFuture<Long>> awaited = new ConcurrentHashMap<>();
  private final List<ServerSocket> silentPorts = new ArrayList<>();
  private final SharedIndexInformer<Pod> pods;

  FakeMembers(KubernetesClient client) {
    this.client = client;
    pods = client.pods().inform(this);
  }

  /// Deletes a Pod, and returns the nanoseconds until its successor exists.
  long nanosToReplace(String pod) throws Exception {
    var created = new CompletableFuture<Long>();
    awaited.put(pod, created);
    long begun = System.nanoTime();
    client.pods().withName(pod).delete();
    return created.get(ClusterFixture.SETTLES.toSeconds(), TimeUnit.SECONDS) - begun;
  }

  /// How many clusters were asked for their members after this `System.nanoTime`.
  long clustersListedSince(long nanos) {
    return stores.values().stream().filter(store -> store.listedNanos - nanos > 0).count();
  }

  /// From now on the member's port neither answers nor refuses.
  void silence(String pod) throws IOException, InterruptedException {
    Server server = Objects.requireNonNull(servers.remove(pod));
    var address = (InetSocketAddress) server.getListenSockets().getFirst();
    server.shutdownNow().awaitTermination();
    Loopback.awaitFree(address.getHostString(), address.getPort());
    silentPorts.add(new ServerSocket(address.getPort(), 1, address.getAddress()));
  }

  @Override
  public void onAdd(Pod pod) {
    long seenNanos = System.nanoTime();
    String name = pod.getMetadata().getName();
    if (!isPlayed(pod)) {
      return;
    }
    String address = Loopback.next(ADMIN_PORT);
    try {
      servers.put(name, server(name, address).start());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot serve " + name, e);
    }
    client
        .resource(pod)
        .subresource("status")
        .patch(PatchContext.of(PatchType.JSON_MERGE), RUNNING.replace("ADDRESS", address));
    awaited.getOrDefault(name, new CompletableFuture<>()).complete(seenNanos);
  }

  @Override
  public void onUpdate(Pod before, Pod after) {}

  @Override
  public void onDelete(Pod pod, boolean isFinalStateUnknown) {
    if (isPlayed(pod)) {
      Objects.requireNonNull(servers.remove(pod.getMetadata().getName())).shutdownNow();
    }
  }

  private static boolean isPlayed(Pod pod) {
    return "none".equals(pod.getSpec().getSchedulerName());
  }

  private Server server(String name, String address) {
    String cluster = name.substring(0, name.lastIndexOf('-'));
    Store store = stores.computeIfAbsent(cluster, _ -> new Store());
    int id =
        store.start(
            name, "https://%s.%s-peer.%s.svc:2380".formatted(name, cluster, client.getNamespace()));
    Map<String, String> tls = client.secrets().withName(cluster + "-peer-bundle").get().getData();
    return NettyServerBuilder.forAddress(new InetSocketAddress(address, ADMIN_PORT))
        .directExecutor()
        .permitKeepAliveTime(1, TimeUnit.SECONDS)
        .useTransportSecurity(file(tls, "tls.crt"), file(tls, "tls.key"))
        .addService(service(MaintenanceGrpc.getStatusMethod(), unary(_ -> store.status(id))))
        .addService(
            service(KVGrpc.getRangeMethod(), unary(_ -> RangeResponse.getDefaultInstance())))
        .addService(
            service(
                TenancyGrpc.getAccountsMethod(), unary(_ -> AccountsResponse.getDefaultInstance())))
        .addService(
            service(LeaseGrpc.getLeaseKeepAliveMethod(), (_, _) -> new ServerCall.Listener<>() {}))
        .addService(
            ServerServiceDefinition.builder(ClusterGrpc.SERVICE_NAME)
                .addMethod(ClusterGrpc.getMemberListMethod(), unary(_ -> store.list()))
                .addMethod(ClusterGrpc.getMemberAddMethod(), unary(store::add))
                .addMethod(ClusterGrpc.getMemberPromoteMethod(), unary(store::promote))
                .build())
        .build();
  }

  private static InputStream file(Map<String, String> secret, String key) {
    return new ByteArrayInputStream(Base64.getDecoder().decode(secret.get(key)));
  }

  private static <Q, S> ServerServiceDefinition service(
      MethodDescriptor<Q, S> method, ServerCallHandler<Q, S> handler) {
    return ServerServiceDefinition.builder(method.getServiceName())
        .addMethod(method, handler)
        .build();
  }

  private static <Q, S> ServerCallHandler<Q, S> unary(Function<Q, S> answer) {
    return ServerCalls.asyncUnaryCall((request, response) -> {
      response.onNext(answer.apply(request));
      response.onCompleted();
    });
  }

  @Override
  public void close() throws IOException {
    pods.close();
    servers.values().forEach(Server::shutdownNow);
    for (ServerSocket port : silentPorts) {
      port.close();
    }
  }

  /// The member list of one cluster. A member's ID is its serial, and the first one leads.
  private static final class Store {
    private final MemberListResponse.Builder members = MemberListResponse.newBuilder();
    private volatile long listedNanos;

    synchronized int start(String name, String peerUrl) {
      int id = serial(name);
      if (members.getMembersCount() == 0) {
        members.addMembersBuilder().setID(id).addPeerURLs(peerUrl);
      }
      member(id).setName(name);
      return id;
    }

    synchronized StatusResponse status(int id) {
      return StatusResponse.newBuilder()
          .setHeader(
              ResponseHeader.newBuilder().setClusterId(hashCode()).setMemberId(id).setRevision(1))
          .setLeader(1)
          .setIsLearner(member(id).getIsLearner())
          .build();
    }

    synchronized MemberListResponse list() {
      listedNanos = System.nanoTime();
      return members.build();
    }

    synchronized MemberAddResponse add(MemberAddRequest request) {
      int id = serial(URI.create(request.getPeerURLs(0)).getHost().split("\\.", 2)[0]);
      members
          .addMembersBuilder()
          .setID(id)
          .addAllPeerURLs(request.getPeerURLsList())
          .setIsLearner(true);
      return MemberAddResponse.getDefaultInstance();
    }

    synchronized MemberPromoteResponse promote(MemberPromoteRequest request) {
      member(request.getID()).setIsLearner(false);
      return MemberPromoteResponse.getDefaultInstance();
    }

    private Member.Builder member(long id) {
      return members.getMembersBuilderList().stream()
          .filter(member -> member.getID() == id)
          .findFirst()
          .orElseThrow();
    }

    private static int serial(String name) {
      return Integer.parseInt(name.substring(name.lastIndexOf('-') + 1));
    }
  }
}
