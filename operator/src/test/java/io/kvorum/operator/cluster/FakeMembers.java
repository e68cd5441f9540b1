package io.kvorum.operator.cluster;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.node.proto.etcd.ClusterGrpc;
import io.kvorum.node.proto.etcd.KVGrpc;
import io.kvorum.node.proto.etcd.MaintenanceGrpc;
import io.kvorum.node.proto.etcd.Member;
import io.kvorum.node.proto.etcd.MemberAddRequest;
import io.kvorum.node.proto.etcd.MemberAddResponse;
import io.kvorum.node.proto.etcd.MemberListRequest;
import io.kvorum.node.proto.etcd.MemberListResponse;
import io.kvorum.node.proto.etcd.MemberPromoteRequest;
import io.kvorum.node.proto.etcd.MemberPromoteResponse;
import io.kvorum.node.proto.etcd.MemberRemoveRequest;
import io.kvorum.node.proto.etcd.MemberRemoveResponse;
import io.kvorum.node.proto.etcd.MemberUpdateRequest;
import io.kvorum.node.proto.etcd.MemberUpdateResponse;
import io.kvorum.node.proto.etcd.MoveLeaderRequest;
import io.kvorum.node.proto.etcd.MoveLeaderResponse;
import io.kvorum.node.proto.etcd.RangeRequest;
import io.kvorum.node.proto.etcd.RangeResponse;
import io.kvorum.node.proto.etcd.ResponseHeader;
import io.kvorum.node.proto.etcd.StatusRequest;
import io.kvorum.node.proto.etcd.StatusResponse;
import io.kvorum.operator.model.Naming;
import io.kvorum.operator.model.Scheme;
import io.kvorum.testkit.Loopback;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;

/// The members of `default/demo` as gRPC servers without TLS, for the operator's real client. They
/// keep only a member list and a leader. A member's ID is its serial.
final class FakeMembers implements AutoCloseable {
  static final long CLUSTER_ID = 0xc1;

  private static final Naming NAMING = new Naming("demo", "default");

  private final List<Server> servers = new ArrayList<>();
  private final Map<Long, String> addresses = new ConcurrentSkipListMap<>();
  private final Map<Long, Member> members = new ConcurrentSkipListMap<>();

  /// What every member reports.
  volatile long revision = 7;

  private volatile long leader;

  /// Forgets the cluster. The servers stay, because each needs an address.
  void reset() {
    members.clear();
    leader = 0;
  }

  /// Starts the member, and returns its address. The first forms the cluster.
  String start(String name) {
    long id = NAMING.serial(name).orElseThrow();
    if (members.isEmpty()) {
      members.put(id, member(id, NAMING.peerUrl(name, Scheme.HTTP)).build());
      leader = id;
    }
    members.computeIfPresent(
        id,
        (_, member) ->
            member.toBuilder()
                .setName(name)
                .clearClientURLs()
                .addClientURLs("http://" + NAMING.host(name) + ":" + Naming.CLIENT_PORT)
                .build());
    return addresses.computeIfAbsent(id, this::listen);
  }

  int voters() {
    return (int) members.values().stream().filter(each -> !each.getIsLearner()).count();
  }

  private static Member.Builder member(long id, String peerUrl) {
    return Member.newBuilder().setID(id).addPeerURLs(peerUrl);
  }

  private String listen(long id) {
    String address = Loopback.next(Naming.CLIENT_PORT);
    try {
      servers.add(
          NettyServerBuilder.forAddress(new InetSocketAddress(address, Naming.CLIENT_PORT))
              .directExecutor()
              .addService(new Cluster(id))
              .addService(new Maintenance(id))
              .addService(new Keys(id))
              .build()
              .start());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return address;
  }

  private <T> void answer(long id, StreamObserver<T> client, Supplier<T> response) {
    if (members.containsKey(id)) {
      client.onNext(response.get());
      client.onCompleted();
    } else {
      client.onError(Status.UNAVAILABLE.asException());
    }
  }

  private ResponseHeader header(long id) {
    return ResponseHeader.newBuilder()
        .setClusterId(CLUSTER_ID)
        .setMemberId(id)
        .setRevision(revision)
        .build();
  }

  private final class Cluster extends ClusterGrpc.ClusterImplBase {
    private final long id;

    Cluster(long id) {
      this.id = id;
    }

    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> client) {
      var list = MemberListResponse.newBuilder().setHeader(header(id));
      answer(id, client, list.addAllMembers(members.values())::build);
    }

    @Override
    public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> client) {
      String url = request.getPeerURLs(0);
      long added = NAMING.serialOfPeerUrl(url).orElseThrow();
      members.put(added, member(added, url).setIsLearner(true).build());
      answer(id, client, MemberAddResponse::getDefaultInstance);
    }

    @Override
    public void memberPromote(
        MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> client) {
      members.computeIfPresent(
          request.getID(), (_, learner) -> learner.toBuilder().setIsLearner(false).build());
      answer(id, client, MemberPromoteResponse::getDefaultInstance);
    }

    @Override
    public void memberUpdate(
        MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> client) {
      members.computeIfPresent(
          request.getID(),
          (_, member) -> member.toBuilder().setPeerURLs(0, request.getPeerURLs(0)).build());
      answer(id, client, MemberUpdateResponse::getDefaultInstance);
    }

    @Override
    public void memberRemove(
        MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> client) {
      members.remove(request.getID());
      answer(id, client, MemberRemoveResponse::getDefaultInstance);
    }
  }

  private final class Maintenance extends MaintenanceGrpc.MaintenanceImplBase {
    private final long id;

    Maintenance(long id) {
      this.id = id;
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> client) {
      answer(
          id,
          client,
          () ->
              StatusResponse.newBuilder()
                  .setHeader(header(id))
                  .setLeader(leader)
                  .setIsLearner(Objects.requireNonNull(members.get(id)).getIsLearner())
                  .build());
    }

    @Override
    public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> client) {
      leader = request.getTargetID();
      answer(id, client, MoveLeaderResponse::getDefaultInstance);
    }
  }

  private final class Keys extends KVGrpc.KVImplBase {
    private final long id;

    Keys(long id) {
      this.id = id;
    }

    @Override
    public void range(RangeRequest request, StreamObserver<RangeResponse> client) {
      answer(id, client, RangeResponse.newBuilder().setHeader(header(id))::build);
    }
  }

  @Override
  public void close() {
    servers.forEach(Server::shutdownNow);
  }
}
